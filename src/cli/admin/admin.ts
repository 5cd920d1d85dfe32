import { Command } from "commander";
import type { KnotConfig } from "../../config/mod.ts";
import { adminCheckCommand } from "./check.ts";
import { adminCreateUserCommand } from "./create_user.ts";
import { type AdminConnector, noData, type WithAdmin } from "./connection.ts";
import { adminResetTotpCommand } from "./reset_totp.ts";
import { adminSetPasswordCommand } from "./set_password.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { addConfigOptions, readServerConfig } from "../settings.ts";
import { adminBackupCommand } from "./backup.ts";
import { adminResealCommand } from "./reseal.ts";
import { adminRestoreCommand } from "./restore.ts";
import { adminSignInLinkCommand } from "./sign_in_link.ts";
import { adminSnapshotPasswordsCommand } from "./snapshot_passwords.ts";
import { printResult } from "../io/print_json.ts";

const KEYS = ["server.encrypt", "server.encrypt_previous"] as const;

/** `knot admin …`: local administration without signing in. */
export function adminCommand(io: Io, connector: AdminConnector): Command {
  const withAdmin: WithAdmin = async (command, task, { mayCreate = false } = {}) => {
    const { config } = readServerConfig(command, io);
    const { dataDir } = config.server;
    await using connection = await connector.connect(dataDir) ??
      await openOffline(connector, config, { mayCreate }).catch(
        async (error) => { // A server that was still starting holds the lock and may be reachable by now.
          const started = await connector.connect(dataDir);
          if (started === undefined) throw error;
          return started;
        },
      );
    printResult(io, command.opts(), await task(connection.admin, config));
  };
  const command = new Command("admin")
    .description("administer the local server, running or stopped, without signing in")
    .addHelpText("after", NOTES)
    .addCommand(addConfigOptions(adminCreateUserCommand(io, withAdmin), ["server.data_dir"]))
    .addCommand(addConfigOptions(adminSetPasswordCommand(io, withAdmin), ["server.data_dir"]))
    .addCommand(addConfigOptions(adminResetTotpCommand(io, withAdmin), ["server.data_dir"]))
    .addCommand(addConfigOptions(adminSignInLinkCommand(io, connector), ["server.data_dir"]))
    .addCommand(addConfigOptions(adminBackupCommand(io, connector), ["server.data_dir"]))
    .addCommand(addConfigOptions(adminRestoreCommand(io), ["server.data_dir", ...KEYS, "server.zone"]))
    .addCommand(addConfigOptions(adminSnapshotPasswordsCommand(io), KEYS))
    .addCommand(addConfigOptions(adminResealCommand(io, withAdmin), ["server.data_dir", ...KEYS]))
    .addCommand(addConfigOptions(adminCheckCommand(io, connector), ["server.data_dir", ...KEYS]));
  for (const [name, instead] of Object.entries(REPLACEMENTS)) {
    const reject = () => {
      throw new CommandFailure(`"knot admin ${name}" is not supported: ${instead}`, "usage");
    };
    const unserved = new Command(name).description(instead).argument("[ARGUMENT...]").allowUnknownOption().action(
      reject,
    );
    command.addCommand(unserved, { hidden: true });
  }
  return command;
}

/** Alternatives to unsupported upstream commands. */
const REPLACEMENTS = {
  "rename-zone": "change server.zone and restart the server",
};

const NOTES = "\n" +
  "To rename a zone, change server.zone and restart the server.\n\n" +
  "Example:\n" +
  "  knot admin create-user ann ann@example.com --admin";

/** Opens the store. A directory without a database is probably a typo, so it is only created on request. */
async function openOffline(connector: AdminConnector, config: KnotConfig, { mayCreate }: { mayCreate: boolean }) {
  const { dataDir } = config.server;
  if (mayCreate || await connector.hasData(dataDir)) return await connector.openOffline(config);
  throw noData(dataDir);
}
