# Paths and functions that the runner's scripts share.
# shellcheck shell=bash disable=SC2034 # Those scripts use the variables.

export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ROOTLESS=/dev/shm/knot-engine
# Mounted into the dev container at the same path.
SHARED=/.knot-runner
# On the cache volume, so that it lasts exactly as long as the containers that it describes.
STATE=$SHARED/state
# Exists from the space's start until setup has tried to start an existing dev container.
RESUMING=$SHARED/run/resuming
# A pipe. Each line makes ports.sh look at the containers again.
PORT_EVENTS=/run/knot-port-events
# Configurations of the Docker CLI with the template's registry logins, which must stay off the volumes.
CLI_CONFIGS=$SHARED/docker-configs
[ ! -e $CLI_CONFIGS/runner/config.json ] || export DOCKER_CONFIG=$CLI_CONFIGS/runner

# Sets $container, $user, $folder, $built_workspace and $built_config, if a dev container was built.
read_target() {
  { read -r container; read -r user; read -r folder; read -r built_workspace; read -r built_config; } \
    2>/dev/null <$STATE/target
}

# Sets $inspected to the engine's description of $container, and fails if the engine has no such container. Any other
# failure ends the script: callers would replace the container, or run a command outside it.
inspect_target() {
  # curl starts several times faster than the Docker CLI.
  inspected=$(curl -qs -w '%{http_code}' --noproxy '*' --unix-socket /run/docker.sock \
    "http://localhost/containers/$container/json") || inspected=
  case $inspected in
  *200) inspected=${inspected%200} ;;
  *404) return 1 ;;
  *) echo "knot: Docker in the space does not answer. Try again, or restart the space" >&2 && exit 125 ;;
  esac
}

is_target_running() {
  read_target && inspect_target && [[ $inspected == *'"Running":true'* ]]
}

# Appends the KEY=value entries that the server has wrapped to $entries: first the job's, then the command's.
unwrap_environment() {
  local name
  for name in "${!KNOT_JOB_ENV_@}" "${!KNOT_EXEC_ENV_@}"; do
    entries+=("${!name}")
    unset "$name"
  done
}

# Becomes a command that has the KEY=value $entries in its environment. Every account on the host can read the arguments
# of "env", and "export" rejects names such as UID and would overwrite this script's variables.
exec_with_entries() {
  local index
  for index in "${!entries[@]}"; do export "KNOT_ENTRY_$index=${entries[index]}"; done
  PERL_BADLANG=0 exec perl -e '
    delete $ENV{PERL_BADLANG};
    while (defined($_ = delete $ENV{"KNOT_ENTRY_" . ($index++ + 0)})) { $ENV{$1} = $2 if /(.*?)=(.*)/s }
    exec { $ARGV[0] } @ARGV or warn "knot: cannot run $ARGV[0]: $!\n";
    exit 127' -- "$@"
}

# Usage: exec_in_target [OPTION...] CONTAINER COMMAND...
# Becomes a "docker exec" that passes on $entries, of which only the names appear in its arguments. The values are in its
# environment, or in a file if they would configure the Docker CLI itself. That file cannot hold line breaks.
exec_in_target() {
  local entry file='' names=() exported=()
  for entry in "${entries[@]}"; do
    if [[ $entry =~ ^(LD_|DOCKER_|HOME=|PATH=) && $entry != *$'\n'* ]]; then
      file+=$entry$'\n'
    else
      names+=(--env "${entry%%=*}") exported+=("$entry")
    fi
  done
  entries=("${exported[@]}")
  exec_with_entries docker exec --interactive --user "$user" --workdir "$folder" --env-file /dev/fd/3 "${names[@]}" "$@" \
    3<<<"$file"
}
