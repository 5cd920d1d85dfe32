/**
 * The shell scripts that turn a bare process into a user's shell or command. Their steps share the arguments: the chosen
 * shell or "", the working directory, and the command.
 */
import { SHELLS } from "../../model/spaces/mod.ts";
import { LOCALE_VARIABLES } from "../agent/mod.ts";
import type { ExecRequest } from "./connection.ts";

const DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

const IDENTIFY_USER = `[ -n "$USER" ] || USER=$(id -un 2>/dev/null) || USER=$(id -u 2>/dev/null)
export USER LOGNAME="\${LOGNAME:-$USER}"`;

/**
 * Does what sshd and pam_env(8) would: finds the account's shell and reads the system's variables. The image's own
 * variables win over those. A client's locale applies only if the image has it, because a missing one disables UTF-8.
 */
const LOG_IN = `[ -r /etc/passwd ] && while IFS=: read -r knot_name _ _ _ _ _ knot_value; do
  [ "$knot_name" = "$USER" ] && case $knot_value in */nologin | */false) ;; *) knot_account_shell=$knot_value; esac
done </etc/passwd
for knot_file in /etc/default/locale /etc/locale.conf /etc/environment; do
  [ -r $knot_file ] && while read -r knot_line || [ -n "$knot_line" ]; do
    knot_line=\${knot_line#export }; knot_name=\${knot_line%%=*}; knot_value=\${knot_line#*=}
    case $knot_name in "" | "$knot_line" | [0-9]* | *[!A-Za-z0-9_]*) continue; esac
    case $knot_value in \\"*\\" | \\'*\\') knot_value=\${knot_value#?}; knot_value=\${knot_value%?}; esac
    eval "knot_old=\\$$knot_name"
    case $knot_old in "" | ${DEFAULT_PATH}) export "$knot_name=$knot_value"; esac
  done <$knot_file
done
knot_valid=C
for knot_name in ${LOCALE_VARIABLES.join(" ")}; do
  eval "knot_value=\\$KNOT_CLIENT_$knot_name"; unset KNOT_CLIENT_$knot_name
  case $knot_value in
  "") false ;;
  C | POSIX | C.UTF-8 | "$knot_valid") ;;
  "$knot_invalid") false ;;
  *) [ -z "$(env LC_ALL="$knot_value" locale 2>&1 >/dev/null)" ] && knot_valid=$knot_value || ! knot_invalid=$knot_value ;;
  esac && export "$knot_name=$knot_value"
done
export LANG="\${LANG:-C.UTF-8}"`;

/** Sets SHELL, and `knot_shells` to the names of the shells that exist, the user's first. */
const CHOOSE_SHELL = `knot_shells=
for knot_name in $1 $knot_account_shell ${SHELLS.join(" ")}; do
  case " $knot_shells" in *" \${knot_name##*/} "*) continue; esac
  command -v "$knot_name" >/dev/null || continue
  [ -n "$knot_shells" ] || SHELL=$(command -v "$knot_name")
  knot_shells="$knot_shells\${knot_name##*/} "
done
export SHELL`;

const PRINT_BANNER = `printf '\\033]knot;%s;%s\\007' $$ "\${knot_shells% }" >&2`;

/** sshd(8) shows the message of the day before a shell with a terminal. */
const PRINT_MOTD = `[ $# != 1 ] || [ -z "$SSH_TTY" ] || [ -e ~/.hushlogin ] || [ ! -s /etc/motd ] || cat /etc/motd`;

/** sshd(8) runs one of these files at each login. Users link their forwarded agent's socket in it. */
const RUN_SSH_RC = `[ -z "$SSH_CONNECTION" ] || for knot_file in ~/.ssh/rc /etc/ssh/sshrc; do
  [ -f "$knot_file" ] && { (cd; sh "$knot_file" </dev/null); break; }
done`;

/** A runner sets this variable if it runs a command in place of its dev container. */
const PRINT_WARNING = `[ -z "$KNOT_COMMAND_WARNING" ] || echo "knot: $KNOT_COMMAND_WARNING" >&2`;

const RUN_COMMAND_LINE = 'exec "$SHELL" -c "$1"';

/**
 * Runtimes set a terminal's size only after its command has started, so this waits up to 5 s for it. Without
 * `iutf8` and LANG, most programs mangle non-ASCII input.
 */
const PREPARE_TERMINAL = `export LANG="\${LANG:-C.UTF-8}"; knot_round=0
stty iutf8 2>/dev/null && while [ $((knot_round += 1)) -le 250 ]; do
  case $(stty size) in [1-9]*) break; esac
  sleep 0.02
done 2>/dev/null`;

/** Terminals start in the image's WORKDIR if it has one. */
const PREFER_IMAGE_WORKDIR = `[ "$PWD" = / ] || : "\${KNOT_WORKDIR:=$PWD}"`;

const CHANGE_DIRECTORY = `cd "\${KNOT_WORKDIR:-$HOME}" 2>/dev/null || cd ~ 2>/dev/null || cd /
case $2 in
"") ;;
"~") cd ~ || cd / ;;
"~/"*) cd "$HOME/\${2#??}" ;;
/*) cd "$2" ;;
*) cd "./$2" ;;
esac 2>/dev/null || {
  printf 'knot: cannot change to working directory "%s": no such directory, or permission denied\\n' "$2" >&2
  exit 126
}
shift 2`;

/** The shell's own messages would cite a line of this script. */
const RUN_PROGRAM = `knot_fail() { printf 'knot: cannot run "%s": %s\\n' "$1" "$2" >&2; exit $3; }
case $1 in */*) [ -e "$1" ] ;; *) command -v -- "$1" >/dev/null ;; esac || knot_fail "$1" "command not found" 127
case $1 in */*) [ -f "$1" ] && [ -x "$1" ] || knot_fail "$1" "permission denied" 126; esac
exec "$@"`;

const RESTORE_PATH = `case :$PATH: in *:"$KNOT_PATH":*) ;; *) PATH=$KNOT_PATH:$PATH; esac; unset KNOT_PATH`;

/** In POSIX mode, an interactive bash reads only the file in ENV. This one undoes that mode and reads the profiles. */
const BASH_STARTUP = `exec 3<&-; set +o posix; shopt -u inherit_errexit 2>/dev/null
ENV=$KNOT_ENV; unset KNOT_ENV; [ -n "$ENV" ] || unset ENV
[ "$HISTFILE" != ~/.sh_history ] || HISTFILE=~/.bash_history
[ ! -r /etc/profile ] || . /etc/profile
${RESTORE_PATH}
if [ -r ~/.bash_profile ]; then . ~/.bash_profile
elif [ -r ~/.bash_login ]; then . ~/.bash_login
elif [ -r ~/.profile ]; then . ~/.profile; fi`;

/**
 * Debian's and Alpine's /etc/profile overwrite PATH, so entries that the image has added must be restored afterwards.
 * bash does that during its own start, and keeps the profiles' functions and aliases. Any other login shell reads the
 * profiles and then starts the interactive shell. So does bash if the here-document fails on a read-only root.
 */
const LOGIN_SHELL = `case $SHELL:$PATH in */fish:* | *sh:${DEFAULT_PATH}) exec "$SHELL" -l; esac
export KNOT_PATH="$PATH"
knot_with_startup() { "$@" 3<<'KNOT'
${BASH_STARTUP}
KNOT
}
knot_bash() { KNOT_ENV=$ENV; ENV=/dev/fd/3; export ENV KNOT_ENV; exec "$SHELL" --posix -l; }
[ "\${SHELL##*/}" = bash ] && [ -t 0 ] && [ -t 2 ] && (knot_with_startup test -r /dev/fd/3) 2>/dev/null &&
  knot_with_startup knot_bash
exec "$SHELL" -lc '${RESTORE_PATH}; exec "$SHELL"'`;

/** The script of a `Login`. Commands start in the home directory, against which scp, rsync and git resolve paths. */
export const AGENT_LOGIN_SCRIPT: string = [
  'cd "$KNOT_IMAGE_WORKDIR" 2>/dev/null; unset KNOT_IMAGE_WORKDIR SHLVL',
  // The agent's runtime has raised its own limit.
  '[ -z "$KNOT_IMAGE_FILE_LIMIT" ] || ulimit -Sn "$KNOT_IMAGE_FILE_LIMIT" 2>/dev/null; unset KNOT_IMAGE_FILE_LIMIT',
  IDENTIFY_USER,
  LOG_IN,
  CHOOSE_SHELL,
  'echo "$knot_shells" >&3; exec 3>&-',
  PRINT_MOTD,
  RUN_SSH_RC,
  `if [ $# = 1 ]; then set -- "" ""; ${PREFER_IMAGE_WORKDIR}; else set -- "" "~" "$2"; fi`,
  CHANGE_DIRECTORY,
  "unset OLDPWD",
  `[ $# = 0 ] || ${PRINT_WARNING}`,
  `[ $# = 0 ] || ${RUN_COMMAND_LINE} "\${SHELL##*/}"`, // The shell's name in its error messages.
  LOGIN_SHELL,
].join("\n");

/** Builds the script for a process that a driver starts. It first prints a banner with its process ID and the shells. */
export function driverScript({ command, terminal, environment = [] }: ExecRequest): string {
  const isShell = typeof command !== "string" && command.length === 0;
  const isLogin = isShell || environment.some((entry) => entry.startsWith("SSH_CONNECTION="));
  const run = typeof command === "string" ? RUN_COMMAND_LINE : RUN_PROGRAM;
  return [
    IDENTIFY_USER,
    ...isLogin ? [LOG_IN] : [],
    CHOOSE_SHELL,
    PRINT_BANNER,
    ...terminal ? [PREPARE_TERMINAL] : [],
    ...isShell ? [PREFER_IMAGE_WORKDIR, CHANGE_DIRECTORY, LOGIN_SHELL] : [PRINT_WARNING, CHANGE_DIRECTORY, run],
  ].join("\n");
}
