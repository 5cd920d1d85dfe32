import { Command } from "commander";
import type { Io } from "../io/io.ts";

/** Creates `knot cluster lost-edits`, which remains for scripts written against version 0.1. */
export function clusterLostEditsCommand(io: Io): Command {
  return new Command("lost-edits")
    .description("deprecated: use knot templates history, and the same for variables, roles and groups")
    .addHelpText("after", "\nExample:\n  knot cluster lost-edits")
    .action(() =>
      io.stdout(
        "This command is deprecated. When an edit is lost because its record was deleted elsewhere, the server\n" +
          'that accepted the edit logs a warning. Search the server log for "Discarded a local edit".\n' +
          "An edit of a template, variable, role or group that lost a merge is flagged in that kind's list, and\n" +
          'kept in its history. See "knot templates history --help".\n',
      )
    );
}
