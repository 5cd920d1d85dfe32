# Login shells read this only in the runner.
# shellcheck shell=sh
[ ! -t 1 ] || cat <<'END'
knot: The dev container is not running, so this shell is outside it. The repository, git and docker are available.
      "knot spaces setup NAME" shows the build, and --retry starts a container that has exited.
      After changing the configuration, run "knot spaces rebuild NAME".
END
