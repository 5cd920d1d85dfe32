import { resolve } from "node:path";
import { Command } from "commander";
import { CommandFailure, readable } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { tableOf, timeCell } from "../io/table.ts";
import { readServerConfig } from "../settings.ts";

/** Creates `knot admin snapshot-passwords FILE`. */
export function adminSnapshotPasswordsCommand(io: Io): Command {
  const command = new Command("snapshot-passwords")
    .description("print the snapshot repositories in a backup with their passwords, for use with restic")
    .argument("<FILE>", "backup file")
    .option("-i, --identity <FILE>", "age identity file that decrypts the backup")
    .option("-e, --encrypt-key <KEY>", "passphrase of the backup [KNOT_BACKUP_ENCRYPT_KEY]")
    .option("--json", "print as a JSON array")
    .addHelpText("after", "\nNeeds the backup's key in server.encrypt or server.encrypt_previous, but no server.");
  return command.action(async (file: string, flags: { identity?: string; encryptKey?: string; json?: true }) => {
    const { encrypt, encryptPrevious } = readServerConfig(command, io).config.server;
    const { readSnapshotPasswords } = await import("../../ops/backup/mod.ts");
    try {
      const found = await readSnapshotPasswords(await Deno.readFile(resolve(io.cwd, file)), {
        encrypt,
        encryptPrevious,
        passphrase: flags.encryptKey ?? io.env.KNOT_BACKUP_ENCRYPT_KEY,
        identityFile: flags.identity && io.readFile(resolve(io.cwd, flags.identity)),
      });
      if (flags.json) return printJson(io, found);
      const rows = found.map((
        row,
      ) => [row.username, row.name, timeCell(row.saved_at), row.repository, row.password ?? "(needs another key)"]);
      io.stdout(tableOf([["OWNER", "NAME", "SAVED", "REPOSITORY", "PASSWORD"], ...rows]));
    } catch (cause) {
      throw new CommandFailure(`Cannot read "${file}": ${readable(cause)}`, "failed", { cause });
    }
  });
}
