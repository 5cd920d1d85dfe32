import { SPACE_MUTANTS } from "./spaces/mutants.ts";

/** One change to one source file. */
export interface Patch {
  /** Relative to the repository root. */
  readonly file: string;
  readonly pattern: RegExp;
  readonly replacement: string;
}

/** The production code with one injected bug. */
export interface Mutant {
  readonly name: string;
  /** The simulator that must detect it. Defaults to the cluster simulator. */
  readonly simulator?: "spaces";
  readonly patches: readonly Patch[];
}

const MEMBERSHIP_STATE = "src/cluster/membership/membership_state.ts";

const IMPORT_NEWEST: Patch = {
  file: "src/cluster/records/merge.ts",
  pattern: /^import/,
  replacement: 'import { newestTimestamp } from "./timestamp.ts";\nimport',
};

/** Bugs that the simulator must find, the classic ones of gossip membership first. */
export const MUTANTS: readonly Mutant[] = [
  ...SPACE_MUTANTS,
  {
    name: "incarnation compared with >=",
    patches: [{
      file: "src/cluster/membership/member.ts",
      pattern: /if \(update\.incarnation !== known\.incarnation\) return update\.incarnation > known\.incarnation;/,
      replacement: "if (update.incarnation >= known.incarnation) return true;",
    }],
  },
  {
    name: "refutation omitted",
    patches: [{
      file: MEMBERSHIP_STATE,
      pattern: /if \(verdict === "refute"\)/,
      replacement: 'if (verdict === "refute" && update.state === "alive")',
    }],
  },
  {
    name: "suspicion not cancelled by alive",
    patches: [{ file: MEMBERSHIP_STATE, pattern: /this\.suspicions\.clear\(member\.id\);/, replacement: "" }],
  },
  {
    name: "expired suspicion kills a live member",
    patches: [
      { file: MEMBERSHIP_STATE, pattern: /this\.suspicions\.clear\(member\.id\);/, replacement: "" },
      { file: MEMBERSHIP_STATE, pattern: / \|\| member\.state !== "suspect"\) return;/, replacement: ") return;" },
    ],
  },
  {
    name: "ack of an older probe accepted",
    patches: [{
      file: "src/cluster/membership/probe.ts",
      pattern: /const sent = this\.#sent\.get\(sequence\);\n(\s+if \(sent === undefined \|\|)/,
      replacement: "const sent = this.#sent.get(sequence) ?? " +
        "[...this.#sent.values()].filter(({ round }) => round.target === from).at(-1);\n$1",
    }],
  },
  {
    name: "leaving node retried as dead",
    patches: [{
      file: MEMBERSHIP_STATE,
      pattern: /if \(member\.state === "dead"\) \{\n(\s+if \(this\.#retries)/,
      replacement: 'if (member.state === "dead" || member.state === "leaving") {\n$1',
    }],
  },
  {
    name: "off-by-one range bound",
    patches: [{
      file: "src/cluster/replication/compare.ts",
      pattern: /for \(const entry of index\.entries\(from, upTo\)\) if/,
      replacement: "for (const entry of [...index.entries(from, upTo)].slice(0, -1)) if",
    }],
  },
  {
    name: "agreement without equal digests",
    patches: [{
      file: "src/cluster/replication/replication.ts",
      pattern: /kinds = \[\.\.\.differing\.keys\(\)\];/,
      replacement: "kinds = [...differing.keys()].slice(1);",
    }],
  },
  {
    name: "version = greatest timestamp",
    patches: [
      {
        file: "src/cluster/records/version.ts",
        pattern: /hash\("sha256", packed, "hex"\)/,
        replacement: 'hash("sha256", newestTimestamp(unpackRecord(packed)), "hex")',
      },
      {
        file: "src/cluster/records/version.ts",
        pattern: /^import/,
        replacement:
          'import { newestTimestamp } from "./timestamp.ts";\nimport { unpackRecord } from "./unpack.ts";\nimport',
      },
    ],
  },
  {
    name: "merge by record instead of by field",
    patches: [
      {
        file: "src/cluster/records/merge.ts",
        pattern: /( +)const fields = mergeMaps\(a\.fields/,
        replacement: "$1if (a !== b) return newestTimestamp(b) > newestTimestamp(a) ? b : a;\n$&",
      },
      IMPORT_NEWEST,
    ],
  },
  {
    name: "a later edit resurrects a deleted record",
    patches: [
      {
        file: "src/cluster/records/merge.ts",
        pattern: /return \(b\.deletedAt \?\? ""\) > \(a\.deletedAt \?\? ""\) \? b : a;/,
        replacement: "return newestTimestamp(b) > newestTimestamp(a) ? b : a;",
      },
      IMPORT_NEWEST,
    ],
  },
  {
    name: "timestamps by the wall clock alone",
    patches: [{
      file: "src/cluster/records/timestamp.ts",
      pattern: /if \(newest === undefined \|\| now > newest\) return now;/,
      replacement: "if (newest !== undefined) return now;\n$&",
    }],
  },
  {
    name: "sessions purged by the local clock",
    patches: [{
      file: "src/cluster/replication/sign_in_session_purger.ts",
      pattern: /const agreedMs = agreedWallMs\(this\.env\.now\.wallMs, this\.peers\);/,
      replacement: "const agreedMs = this.env.now.wallMs;",
    }],
  },
  {
    name: "records visible before they are durable",
    patches: [
      {
        file: "src/cluster/replication/commits.ts",
        pattern: /( +)for \(const change of draft\.changes\) this\.table\.apply\(change\);\n/,
        replacement: "",
      },
      {
        file: "src/cluster/replication/commits.ts",
        pattern: /this\.env\.emit\(\{ kind: "commit", rows \}\);/,
        replacement: "for (const change of draft.changes) this.table.apply(change);\n$&",
      },
    ],
  },
  {
    name: "gossiped death accepted without local suspicion",
    patches: [{
      file: MEMBERSHIP_STATE,
      pattern: /this\.#apply\(this\.#downgradeEarlyDeath\(update, from\)/,
      replacement: "this.#apply(update",
    }],
  },
];
