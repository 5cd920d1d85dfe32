import { Command } from "commander";
import type { Admin, MemberStatus as Member } from "../../ops/admin/mod.ts";
import type { WithServer } from "../admin/connection.ts";
import { CommandFailure } from "../failure.ts";
import { generateKey } from "../server/genkey.ts";
import type { Io } from "../io/io.ts";
import { poll } from "../spaces/progress.ts";
import { type CommandResult, formatResult, type JsonOption, jsonOption } from "../io/print_json.ts";
import { confirmOnTerminal, type YesOption, yesOption } from "../io/confirm.ts";

/** How long to wait for members to confirm the new key. Live members need a second or two. */
const PROGRESS_MS_MAX = 15_000;
const PROGRESS_POLL_MS = 200;

/** `knot cluster key`: prints the key that new servers need. */
export function clusterKeyCommand(atServer: WithServer): Command {
  const command = new Command("key")
    .description("print the current cluster key").addOption(jsonOption())
    .addHelpText("after", "\nExample:\n  KNOT_CLUSTER_KEY=$(knot cluster key)");
  return command.action(() =>
    atServer(command, async (admin) => {
      const outcome = await admin.clusterKey();
      if (outcome.kind === "failed") throw new CommandFailure(`Cannot show the cluster key: ${outcome.reason}`);
      return formatResult(command.opts(), { text: outcome.key, json: { key: outcome.key } });
    })
  );
}

/** `knot cluster rotate-key`: replaces the cluster key. */
export function clusterRotateKeyCommand(io: Io, atServer: WithServer): Command {
  const command = new Command("rotate-key")
    .description("rotate the cluster key on all servers without downtime").addOption(yesOption()).addOption(
      jsonOption(),
    )
    .addHelpText(
      "after",
      "\n" +
        "Members authenticate with their own key pairs, so they stay connected. Offline members receive the new " +
        "key\n" +
        "when they reconnect. New servers need the new key to join.\n\n" +
        "Example:\n" +
        "  knot cluster rotate-key",
    );
  return command.action((options: JsonOption & YesOption) =>
    atServer(command, async (admin) => {
      await confirmOnTerminal(io, options, "No new server can join with the current key afterwards. Rotate it?");
      return formatResult(options, await rotate(options.json ? { ...io, stdout: io.stderr } : io, admin));
    })
  );
}

async function rotate(io: Io, admin: Admin): Promise<CommandResult> {
  const outcome = await admin.changeClusterKey(generateKey());
  if (outcome.kind === "failed") throw new CommandFailure(`Cannot rotate the cluster key: ${outcome.reason}`);
  const waiting = await showProgress(io, admin, outcome.clusterKeyId);
  for (const member of waiting) {
    io.stdout(`${nameOf(member)} is ${member.state} and will receive the new key when it reconnects\n`);
  }
  return {
    text: 'Rotated the cluster key. Set server.cluster.key on each server to the output of "knot cluster key"',
    json: { cluster_key: outcome.clusterKeyId, waiting_for: waiting.map(({ id }) => id) },
  };
}

/** Prints each member as it confirms the key, and returns those that did not. */
async function showProgress(io: Io, admin: Admin, clusterKeyId: string): Promise<Member[]> {
  const reported = new Set<string>();
  const has = (member: Member) => member.metadata?.clusterKeyId === clusterKeyId;
  const interruptNote = 'The key is rotated, and continues to spread. Print it with "knot cluster key"';
  const options = { intervalMs: PROGRESS_POLL_MS, timeoutMs: PROGRESS_MS_MAX, isTransient: () => false, interruptNote };
  let waiting: Member[] = [];
  for await (const { members } of poll(io, () => admin.members(), options)) {
    for (const member of members.filter((one) => has(one) && !reported.has(one.id))) {
      reported.add(member.id);
      io.stdout(`${nameOf(member)} has the new key\n`);
    }
    waiting = members.filter((member) => !has(member));
    if (waiting.every(({ state }) => state !== "alive" && state !== "suspect")) break;
  }
  return waiting;
}

function nameOf({ label, metadata }: Member): string {
  return metadata?.address ? `${label} (${metadata.address})` : label;
}
