#!/bin/bash
# Usage: exec.sh runner|devcontainer COMMAND...
# Enters the engine's user namespace as "dev". Nothing that a user controls takes effect before that.
# shellcheck source=library.sh
. /opt/knot/library.sh

# Removing a previous owner's images can take minutes.
ENGINE_TIMEOUT_S=300

until read -r pid <$ROOTLESS/rootlesskit/child_pid; [ -S "/proc/$pid/root/run/docker.sock" ]; do
  ((SECONDS < ENGINE_TIMEOUT_S)) || { echo "knot: Docker did not start in the space. See the space's log" >&3; exit 126; }
  if ((SECONDS < 3)); then sleep 0.1; else sleep 1; fi
done 3>&2 2>/dev/null
exec nsenter --target "$pid" --user --mount --net --setuid 1000 --setgid 1000 /opt/knot/enter.sh "$@"
