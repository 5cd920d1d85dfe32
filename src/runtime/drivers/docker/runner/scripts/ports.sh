#!/bin/bash
# Opens ports on the dev container's localhost, where its programs and knot's web ports expect them:
# - the ports that other containers publish, as with "docker run -p 8080:80";
# - the "forwardPorts" that name a host, such as "mail:8025".
# Each is a docker-proxy process in the dev container's network namespace. engine.sh starts this script as root of the
# user namespace. It compares the processes with the desired ones whenever a line arrives on $PORT_EVENTS, or
# the configuration has been read again.
# shellcheck source=library.sh disable=SC2016 # jq and an inner shell expand the quoted text.
. /opt/knot/library.sh

# Each port costs two processes.
PORTS_MAX=100
LAST_PASS=/run/knot-ports-updated
EVENT_FILTER='{"type":["container","network"],"event":["start","die","connect","disconnect"]}'

# Process IDs by "NAMESPACE_PID ADDRESS PROTOCOL PORT TARGET_ADDRESS TARGET_PORT".
declare -A proxies

api() {
  curl -qsfNG --noproxy '*' --unix-socket /run/docker.sock "http://localhost/$1" "${@:2}"
}

# Prints "PROTOCOL PORT TARGET_ADDRESS TARGET_PORT" for each forwarded port of another host that is up.
forwarded_ports() {
  local port host target address
  jq -r -L /opt/knot 'include "forwarded_ports"; forwarded_ports[] | select(.host) | "\(.port) \(.host) \(.target)"' \
    $STATE/result.json | while read -r port host target; do
    # The name means what it means in the dev container, so the lookup uses that container's network and files.
    read -r address _ < <(nsenter --target "$pid" --net unshare --mount sh -ec '
      mount --bind "$1" /etc/hosts; mount --bind "$2" /etc/resolv.conf
      exec timeout 2 getent ahostsv4 "$0"' "$host" "$hosts_file" "$resolver_file") || continue
    # A service that shares the dev container's network already listens on its localhost.
    [ "$port" = "$target" ] && nsenter --target "$pid" --net ip route get "$address" | grep -q ^local && continue
    echo "tcp $port $address $target"
  done
}

# Prints the same for published ports, which the gateway serves. The dev container's own Compose project is left out:
# its ports are meant for the host, and may be the very ones on which the dev container's programs will listen.
published_ports() {
  local gateway
  read -r _ _ gateway _ < <(nsenter --target "$pid" --net ip -4 route show default) || return 0
  api containers/json | jq -r --arg id "$container" --arg gateway "$gateway" '
    def project: .Labels["com.docker.compose.project"] // .Id;
    (.[] | select(.Id | startswith($id)) | project) as $own
    | .[] | select(project != $own).Ports[] | select(.PublicPort) | "\(.Type) \(.PublicPort) \($gateway) \(.PublicPort)"'
}

# Prints the keys that $proxies should have. Runs in a subshell, because it exits while Docker does not answer.
desired_proxies() {
  local pid hosts_file resolver_file port
  is_target_running || return 0
  read -r pid hosts_file resolver_file < <(jq -r '"\(.State.Pid) \(.HostsPath) \(.ResolvConfPath)"' <<<"$inspected")
  {
    forwarded_ports
    [ "/proc/$pid/ns/net" -ef /proc/self/ns/net ] || published_ports # With "--network host", they are on localhost.
  } | sort -su -k2,2n -k1,1 | head -n $PORTS_MAX | while read -r port; do
    printf '%s\n' "$pid "{127.0.0.1,::1}" $port"
  done
}

reconcile() {
  local desired key pid address protocol port target_address target_port
  desired=$(desired_proxies) || return
  for key in "${!proxies[@]}"; do
    # A proxy exits if its port is taken, and is then tried again.
    [[ $'\n'$desired$'\n' == *$'\n'$key$'\n'* ]] && kill -0 "${proxies[$key]}" && continue
    kill "${proxies[$key]}" && wait "${proxies[$key]}"
    unset 'proxies[$key]'
  done
  while read -r key; do
    [[ -n $key && -z ${proxies[$key]} ]] || continue
    read -r pid address protocol port target_address target_port <<<"$key"
    nsenter --target "$pid" --net docker-proxy -proto "$protocol" -host-ip "$address" -host-port "$port" \
      -container-ip "$target_address" -container-port "$target_port" </dev/null 3>/dev/null &
    proxies[$key]=$!
  done <<<"$desired"
}

exec <>$PORT_EVENTS 2>/dev/null
# "since" replays what happened before this subscription.
while :; do api "events?since=$((EPOCHSECONDS - 2))" --data-urlencode "filters=$EVENT_FILTER"; sleep 0.5; done >$PORT_EVENTS &
subscriber=$!
while :; do
  read -r -t 1
  status=$?
  # When Docker shuts down, it removes its socket and then waits 5 s for open requests, such as the subscription.
  [ -S /run/docker.sock ] || pkill -P $subscriber curl
  [ $status = 0 ] || [ $STATE/result.json -nt $LAST_PASS ] || continue
  while read -r -t 0.01; do :; done # One pass covers a burst of events.
  echo >$LAST_PASS
  reconcile
done
