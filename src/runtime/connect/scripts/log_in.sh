#!/bin/sh
# Does what sshd and pam_env(8) would: finds the account's shell and reads the system's variables. The image's own
# variables win over those. A client's locale applies only if the image has it, because a missing one disables UTF-8.
# shellcheck disable=SC2034,SC2154 # choose_shell.sh reads knot_account_shell, and eval assigns knot_old.

[ -r /etc/passwd ] && while IFS=: read -r knot_name _ _ _ _ _ knot_value; do
  [ "$knot_name" = "$USER" ] && case $knot_value in */nologin | */false) ;; *) knot_account_shell=$knot_value; esac
done </etc/passwd
for knot_file in /etc/default/locale /etc/locale.conf /etc/environment; do
  [ -r $knot_file ] && while read -r knot_line || [ -n "$knot_line" ]; do
    knot_line=${knot_line#export }; knot_name=${knot_line%%=*}; knot_value=${knot_line#*=}
    case $knot_name in "" | "$knot_line" | [0-9]* | *[!A-Za-z0-9_]*) continue; esac
    case $knot_value in \"*\" | \'*\') knot_value=${knot_value#?}; knot_value=${knot_value%?}; esac
    eval "knot_old=\$$knot_name"
    case $knot_old in "" | "${__DEFAULT_PATH__}") export "$knot_name=$knot_value"; esac
  done <$knot_file
done
knot_valid=C
for knot_name in ${__LOCALE_VARIABLES__}; do
  eval "knot_value=\$KNOT_CLIENT_$knot_name"; unset "KNOT_CLIENT_$knot_name"
  case $knot_value in
  "") false ;;
  C | POSIX | C.UTF-8 | "$knot_valid") ;;
  "$knot_invalid") false ;;
  *) [ -z "$(env LC_ALL="$knot_value" locale 2>&1 >/dev/null)" ] && knot_valid=$knot_value || ! knot_invalid=$knot_value ;;
  esac && export "$knot_name=$knot_value"
done
export LANG="${LANG:-C.UTF-8}"
