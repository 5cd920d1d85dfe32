#!/bin/sh
# Enters the working directory in $2, and leaves only the command in the arguments.
# shellcheck disable=SC2088,SC2164 # The patterns match a literal tilde, and the handler after esac covers every cd.

cd "${KNOT_WORKDIR:-$HOME}" 2>/dev/null || cd ~ 2>/dev/null || cd /
case $2 in
"") ;;
"~") cd ~ || cd / ;;
"~/"*) cd "$HOME/${2#??}" ;;
/*) cd "$2" ;;
*) cd "./$2" ;;
esac 2>/dev/null || {
  printf 'knot: cannot change to working directory "%s": no such directory, or permission denied\n' "$2" >&2
  exit 126
}
shift 2
