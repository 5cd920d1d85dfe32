name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

env:
  DENO_VERSION: 2.9.6
  NO_COLOR: "1"

defaults:
  run:
    shell: bash

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: denoland/setup-deno@v2
        with:
          deno-version: ${{ env.DENO_VERSION }}
          cache: true
      - run: deno task check

  server:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: denoland/setup-deno@v2
        with:
          deno-version: ${{ env.DENO_VERSION }}
          cache: true
      - run: deno task test
      - name: Build the compiled form, without the fallback
        run: deno task compile --form compiled
      - name: Test real servers of the compiled form
        run: deno task test:e2e && deno task test:operations
        env:
          KNOT_BINARY: dist/knot
      - name: Run a space and its agent through a second server
        if: runner.os == 'Linux'
        run: |
          docker pull debian:stable-slim
          deno task demo --check --binary dist/knot --image debian:stable-slim | tee "$RUNNER_TEMP/demo.log"
          if grep "No space was started" "$RUNNER_TEMP/demo.log"; then exit 1; fi

  current-docker:
    # The other engine tests run on Debian's Docker 20.10. These start a private daemon of the runner's Docker.
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: denoland/setup-deno@v2
        with:
          deno-version: ${{ env.DENO_VERSION }}
          cache: true
      - run: sudo apt-get update && sudo apt-get install -y busybox-static
      - run: dockerd --version
      - name: Run the driver suite, the volume owners and the behavior of spaces
        run: |
          sudo -E "$(command -v deno)" test -A tests/engines/docker_test.ts
          sudo -E "$(command -v deno)" test -A tests/spaces/space_behavior_test.ts --filter "on docker"

  windows-client:
    runs-on: windows-2025
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: denoland/setup-deno@v2
        with:
          deno-version: ${{ env.DENO_VERSION }}
          cache: true
      - run: deno task install --dir dist
      - name: Run the CLI
        run: |
          dist/knot.exe version --verbose
          dist/knot.exe spaces --help
          dist/knot.exe genkey
      - name: Reject a server
        run: |
          if dist/knot.exe server 2>"$RUNNER_TEMP/server.log"; then exit 1; fi
          grep "only a client" "$RUNNER_TEMP/server.log"
