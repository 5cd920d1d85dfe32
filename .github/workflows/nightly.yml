name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  tests:
    # A disposable Debian 12 machine with root, Node.js and micromamba. The scheduler tests need cgroup v1, which
    # GitHub's own runners lack.
    runs-on: [self-hosted, linux]
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
          persist-credentials: false
      - name: Run all three tiers
        run: .ci/run check compile test test:system test:nightly
        env:
          KNOT_STEP_TIMEOUT: 200m
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs
          path: dist/test-logs
