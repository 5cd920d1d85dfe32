import { Command } from "commander";
import { type ClusterMode, clusterMode, type KnotConfig, loadConfig } from "../../config/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { flagsOf, printWarnings } from "../settings.ts";
import { type JsonOption, jsonOption, printJson } from "../io/print_json.ts";

/** `knot validate [FILE]`: validates and summarizes a configuration. Exits with 2 on errors. */
export function validateCommand(io: Io): Command {
  const command = new Command("validate")
    .description("validate a configuration file; exits with 2 if it has errors")
    .argument("[FILE]", "configuration file (default: the one knot server would read)")
    .option("-c, --config <FILE>", "alternative to the FILE argument")
    .addOption(jsonOption())
    .addHelpText(
      "after",
      "\n" +
        "KNOT_* environment variables are applied as they are for knot server.\n\n" +
        "Example:\n" +
        "  knot validate /etc/knot/knot.toml",
    );
  return command.action((file: string | undefined, { json }: JsonOption) => {
    const { env, cwd, home, readFile } = io;
    const flags = flagsOf(command);
    const loaded = loadConfig({ flags: { ...flags, config: file ?? flags.config }, env, cwd, home, readFile });
    if (json) {
      const { warnings } = loaded;
      printJson(
        io,
        loaded.kind === "invalid"
          ? { valid: false, problems: loaded.problems, warnings }
          : { valid: true, file: loaded.file ?? null, problems: [], warnings: [...warnings, ...loaded.advice] },
      );
    }
    printWarnings(loaded.warnings, io);
    if (loaded.kind === "invalid") throw new CommandFailure(loaded.problems, "usage");
    printWarnings(loaded.advice, io);
    if (!json) io.stdout(summary(loaded.config, loaded.file));
  });
}

const MODES: Record<ClusterMode, string> = {
  off: "off",
  host_port: "UDP and TCP",
  websocket: "websocket",
};

function summary(config: KnotConfig, file: string | undefined): string {
  const { zone, listen, dataDir, cluster } = config.server;
  const mode = clusterMode(config);
  const rows = [
    file === undefined ? "No configuration file: defaults and KNOT_* variables are valid." : `${file} is valid.`,
    `  zone     ${zone}`,
    `  listen   ${listen}`,
    `  data     ${dataDir}`,
    `  cluster  ${MODES[mode]}${mode === "off" ? "" : `, ${cluster.advertiseAddr}, ${peers(cluster.peers.length)}`}`,
  ];
  return `${rows.join("\n")}\n`;
}

function peers(count: number): string {
  return count === 1 ? "1 peer" : `${count} peers`;
}
