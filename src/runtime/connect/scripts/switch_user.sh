#!/bin/sh
# If this is root in one of upstream's images, runs $knot_script as the user that the image's entrypoint creates.
# Otherwise it does nothing. The entrypoint gets 60 s from the container's start, which is 6000 clock ticks.
# shellcheck disable=SC2015,SC2154 # Either failed test ends the wait, and the caller sets knot_script.

if [ -n "$KNOT_USER$KNOT_SERVER" ] && [ "$(id -u 2>/dev/null)" = 0 ]; then
  knot_ready() { if [ -n "$KNOT_SERVER" ]; then [ -e "${__READY_FILE__}" ]; else id -u "$KNOT_USER" >/dev/null; fi; }
  knot_started() { sed 's/.*) //' "/proc/$1/stat" | cut -d' ' -f20; }
  until knot_ready; do
    grep -q entrypoint /proc/1/cmdline && [ $(($(knot_started self) - $(knot_started 1))) -lt 6000 ] || break
    sleep 0.2 || sleep 1
  done 2>/dev/null
  knot_user=$(stat -c %U "${__READY_FILE__}" 2>/dev/null) || knot_user=$KNOT_USER
  while IFS=: read -r knot_name _ knot_uid knot_gid _ knot_home _; do
    [ "$knot_name" = "$knot_user" ] && break
  done 2>/dev/null </etc/passwd
  if [ -n "$knot_name" ] && [ "$knot_name" = "$knot_user" ] && [ "$knot_uid" != 0 ]; then
    export HOME="$knot_home" USER="$knot_user" LOGNAME="$knot_user"
    [ ! -t 0 ] || chown "$knot_uid" "$(tty)" 2>/dev/null
    set -- sh -c "$knot_script" "$0" "$@"
    for knot_tool in gosu su-exec; do command -v $knot_tool >/dev/null && exec $knot_tool "$knot_user" "$@"; done
    setpriv --reuid=0 true 2>/dev/null && exec setpriv --reuid="$knot_uid" --regid="$knot_gid" --init-groups "$@"
    shift
    exec su -p -s /bin/sh -- "$knot_user" "$@"
  fi
fi
