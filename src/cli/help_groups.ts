import { type Command, Help } from "commander";

/** The names of subcommands by heading, separated by spaces, in the order of the help. */
type Groups = Readonly<Record<string, string>>;

/** The headings in the help of commands that have many subcommands. An unlisted subcommand comes last. */
const GROUPS: Readonly<Record<string, Groups>> = {
  knot: {
    "Sign in": "connect whoami logout",
    "Work in spaces": "spaces secrets ssh-config forward mcp",
    "Manage resources": "templates variables users groups roles tokens",
    "Set up a server": "init server doctor validate scaffold genkey",
    "Operate a cluster": "cluster admin ping audit events",
    "About knot": "help version completion",
  },
  spaces: {
    "Create and run": "list show create start stop restart update edit extend delete undelete zones",
    "Connect": "open shell terminals exec cp logs ports egress",
    "Repository and setup": "setup rebuild git-key git-credentials",
    "Share": "share unshare transfer",
    "Snapshots and volumes": "snapshot snapshots restore fork recover move export import volumes dismiss-loss",
    "Follow operations": "wait cancel",
  },
  cluster: {
    "Add and remove servers": "members invite invitations revoke join leave forget",
    "Maintain a server": "cordon uncordon drain",
    "Cluster key": "key rotate-key",
  },
  admin: {
    "Recover access": "create-user set-password reset-totp sign-in-link",
    "Database": "backup restore check",
    "Secrets": "reseal snapshot-passwords",
  },
};

/** Help settings that list subcommands under the headings of {@link GROUPS}. */
export const GROUPED_HELP: Partial<Help> = {
  visibleCommands(parent: Command): Command[] {
    const groups = Object.entries(GROUPS[parent.name()] ?? {});
    const unlisted = new Map(Help.prototype.visibleCommands.call(this, parent).map((one) => [one.name(), one]));
    const listed = groups.flatMap(([heading, names]) =>
      names.split(" ").flatMap((name) => {
        const command = unlisted.get(name);
        unlisted.delete(name);
        return command?.helpGroup(`${heading}:`) ?? [];
      })
    );
    return [...listed, ...unlisted.values()];
  },
  groupItems: (_all, visible, headingOf) => Map.groupBy(visible, headingOf),
  // Almost every command has options, so "[options]" would only push the descriptions aside.
  subcommandTerm: (command) => Help.prototype.subcommandTerm(command).replace(" [options]", ""),
};
