/**
 * The shell scripts that turn a bare process into a user's shell or command. Their steps share the arguments: the chosen
 * shell or "", the working directory, and the command.
 */
import { SHELLS } from "../../model/spaces/mod.ts";
import { LOCALE_VARIABLES } from "../agent/mod.ts";
import type { ExecRequest } from "./connection.ts";
import { shellScript } from "../../base/mod.ts";
import logInScript from "./scripts/log_in.sh" with { type: "text" };
import chooseShellScript from "./scripts/choose_shell.sh" with { type: "text" };
import prepareTerminalScript from "./scripts/prepare_terminal.sh" with { type: "text" };
import changeDirectoryScript from "./scripts/change_directory.sh" with { type: "text" };
import runProgramScript from "./scripts/run_program.sh" with { type: "text" };
import greetLoginScript from "./scripts/greet_login.sh" with { type: "text" };
import bashStartupScript from "./scripts/bash_startup.sh" with { type: "text" };
import loadSecretsScript from "./scripts/load_secrets.sh" with { type: "text" };
import loginShellScript from "./scripts/login_shell.sh" with { type: "text" };

const DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

const IDENTIFY_USER = `[ -n "$USER" ] || USER=$(id -un 2>/dev/null) || USER=$(id -u 2>/dev/null)
export USER LOGNAME="\${LOGNAME:-$USER}"`;

const LOG_IN = shellScript(logInScript, { DEFAULT_PATH, LOCALE_VARIABLES: LOCALE_VARIABLES.join(" ") });

const CHOOSE_SHELL = shellScript(chooseShellScript, { SHELLS: SHELLS.join(" ") });

const PRINT_BANNER = `printf '\\033]knot;%s;%s\\007' $$ "\${knot_shells% }" >&2`;

/** A runner sets this variable if it runs a command in place of its dev container. */
const PRINT_WARNING = `[ -z "$KNOT_COMMAND_WARNING" ] || echo "knot: $KNOT_COMMAND_WARNING" >&2`;

const LOAD_SECRETS = shellScript(loadSecretsScript);

const RUN_COMMAND_LINE = 'exec "$SHELL" -c "$1"';

const PREPARE_TERMINAL = shellScript(prepareTerminalScript);

/** Terminals start in the image's WORKDIR if it has one. */
const PREFER_IMAGE_WORKDIR = `[ "$PWD" = / ] || : "\${KNOT_WORKDIR:=$PWD}"`;

const CHANGE_DIRECTORY = shellScript(changeDirectoryScript);

const RUN_PROGRAM = shellScript(runProgramScript);

const RESTORE_PATH = `case :$PATH: in *:"$KNOT_PATH":*) ;; *) PATH=$KNOT_PATH:$PATH; esac; unset KNOT_PATH`;

const LOGIN_SHELL = shellScript(loginShellScript, {
  DEFAULT_PATH,
  RESTORE_PATH,
  BASH_STARTUP: shellScript(bashStartupScript, { RESTORE_PATH }),
});

/** The script of a `Login`. Commands start in the home directory, against which scp, rsync and git resolve paths. */
export const AGENT_LOGIN_SCRIPT: string = [
  'cd "$KNOT_IMAGE_WORKDIR" 2>/dev/null; unset KNOT_IMAGE_WORKDIR SHLVL',
  // The agent runs with a higher limit, which breaks programs that use select(2).
  '[ -z "$KNOT_IMAGE_FILE_LIMIT" ] || ulimit -Sn "$KNOT_IMAGE_FILE_LIMIT" 2>/dev/null; unset KNOT_IMAGE_FILE_LIMIT',
  IDENTIFY_USER,
  LOG_IN,
  CHOOSE_SHELL,
  'echo "$knot_shells" >&3; exec 3>&-',
  shellScript(greetLoginScript),
  LOAD_SECRETS,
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
    LOAD_SECRETS,
    ...isShell ? [PREFER_IMAGE_WORKDIR, CHANGE_DIRECTORY, LOGIN_SHELL] : [PRINT_WARNING, CHANGE_DIRECTORY, run],
  ].join("\n");
}
