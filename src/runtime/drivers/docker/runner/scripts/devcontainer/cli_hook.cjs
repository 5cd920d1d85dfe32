// Node.js loads this file before the reference CLI, to adjust the Docker commands that the CLI starts. A wrapper program
// (--docker-path) would come too late for secrets, because it receives them in its own arguments.
const childProcess = require("node:child_process"), fs = require("node:fs"), process = require("node:process");
const { spawn } = childProcess;
let previous = process.env.KNOT_PREVIOUS_CONTAINER;
/** The previous container of a Compose configuration, once the CLI has tried to remove it. */
let replacedService = "";

/** Variables that would configure the Docker CLI itself. They hold paths and switches, and stay in the arguments. */
const DOCKER_SETTING =
  /^(HOME|PATH|TMPDIR|SSL_CERT_\w+|LD_(PRELOAD|LIBRARY_PATH)|BUILD(X|KIT)_\w+|DOCKER_(HOST|CONFIG|CONTEXT|TLS\w*|CERT_PATH|API_VERSION|BUILDKIT|DEFAULT_PLATFORM|CONTENT_TRUST))$/;

/**
 * The CLI gives the remote user the ID that owns the clone, unless another account has it, as "ubuntu" does in Ubuntu
 * 24.04. Then this lets the two share the ID. The remote user is listed first, so that the ID resolves to its name.
 */
const SHARE_USER_ID = `old=$(id -u "$REMOTE_USER"); \\
  if [ "\${old:-0}" != 0 ] && [ "$old" != "$NEW_UID" ] && grep -q "^[^:]*:[^:]*:$NEW_UID:" /etc/passwd; then \\
    find / -xdev -user "$old" -exec chown -h "$NEW_UID" {} +; \\
    accounts=$(grep "^$REMOTE_USER:" /etc/passwd | sed "s/:$old:/:$NEW_UID:/"; grep -v "^$REMOTE_USER:" /etc/passwd); \\
    printf '%s\\n' "$accounts" >/etc/passwd; \\
  fi; `;

/** Shortens `-e NAME=value` and `--build-arg NAME=value` to the name, and moves the value to `env`, where Docker looks. */
function hideValues(args, env) {
  const command = args.findIndex((arg) => arg.startsWith("echo Container started"));
  return args.map((arg, index) => {
    const [, option = "", name, value] = /^(-e=?|--env=|--build-arg=)?([^=-][^=]*)=(.*)$/s.exec(arg) ?? [];
    const isVariable = name && (option || /^(-e|--env|--build-arg)$/.test(args[index - 1]));
    if (!isVariable || DOCKER_SETTING.test(name) || (command >= 0 && index >= command)) return arg;
    env[name] = value;
    return option + name;
  });
}

/** Calls `before_docker_run` in container.sh with the sources of the bind mounts. Throws if that fails. */
function beforeRun(args) {
  const sources = args.filter((arg) => /(^|,|--mount=)type=bind(,|$)/.test(arg))
    .map((arg) => /(?:^|[,=])(?:"(?:source|src)=([^"]*)|(?:source|src)=([^,]*))/.exec(arg)?.slice(1).join("") ?? "");
  childProcess.execFileSync("bash", ["-c", 'before_docker_run "$@"', "bash", ...sources], { stdio: ["ignore", 2, 2] });
}

/** Calls `before_compose_up` in container.sh, and then starts `docker compose … up -d`. Throws if the former fails. */
function composeUp(args, options) {
  const index = args.lastIndexOf("-d") - 1, services = args.slice(index + 2).filter((arg) => !arg.startsWith("-"));
  const printModel = [...args.slice(0, index), "config", "--format=json", ...services];
  // The timestamp tells tidy_log in cli.sh that the CLI has finished quoting its command line.
  process.stderr.write(`[${new Date().toISOString()}] Starting the Compose services.\n`);
  childProcess.execFileSync("bash", ["-c", 'before_compose_up "$@"', "bash", replacedService, ...printModel], {
    ...options,
    stdio: ["ignore", 2, 2],
  });
  // The CLI discards the output of Compose, even if it fails.
  const up = spawn("docker", args, options);
  up.stderr.on("data", (text) => process.stderr.write(text));
  return up;
}

/** Starts the build with which the CLI changes the remote user's IDs, unless they are right already. */
function updateUserIds(args, options) {
  const { BASE_IMAGE, REMOTE_USER, NEW_UID, NEW_GID } = Object.fromEntries(args.map((arg) => arg.split("=")));
  // Asking takes a quarter of the time of a build that changes nothing.
  const query = ["run", "--rm", "--network=none", `--user=${REMOTE_USER}`, "--entrypoint=id", BASE_IMAGE];
  if (new RegExp(`^uid=${NEW_UID}\\b\\S* gid=${NEW_GID}\\b`).test(childProcess.spawnSync("docker", query).stdout)) {
    return spawn("docker", ["tag", BASE_IMAGE, args[args.indexOf("-t") + 1]], options);
  }
  fs.writeFileSync(args[2], fs.readFileSync(args[2], "utf8").replace(/^RUN /m, () => `RUN ${SHARE_USER_ID}`));
  // The CLI discards the output of this build, even if it fails.
  const build = spawn("docker", args, options);
  let output = "";
  build.stderr.on("data", (text) => output += text);
  return build.prependListener("close", (code) => {
    if (code === 0) return;
    const cause = [...output.matchAll(/^#\d+ [\d.]+ (.+)/gm)].at(-1)?.[1] ?? output.trim().split("\n").at(-1);
    process.stderr.write(
      `Error: The user ${REMOTE_USER} cannot be given ID ${NEW_UID}, which owns the clone: ${cause}\n`,
    );
  });
}

childProcess.spawn = (program, args, options) => {
  if (program !== "docker") return spawn(program, args, options);
  if (args[0] === "build" && args[2].includes("/updateUID.Dockerfile")) return updateUserIds(args, options);
  if (args[0] === "compose" && args[args.lastIndexOf("-d") - 1] === "up") return composeUp(args, options);
  if (args[0] === "rm" && args.at(-1) === process.env.KNOT_PREVIOUS_SERVICE) {
    replacedService = args.at(-1); // composeUp removes it, after its checks.
    return spawn("true", [], options);
  }
  const env = { ...options.env };
  // The CLI would remove the previous container before it builds. This keeps it from finding that one.
  if (args[0] === "ps" && previous) args = [...args, `--filter=since=${previous}`];
  if (args[0] === "run") {
    beforeRun(args);
    previous = undefined; // The new container is listed first, and one with "--rm" is gone.
  }
  return spawn(program, /^(run|build|buildx)$/.test(args[0]) ? hideValues(args, env) : args, { ...options, env });
};
