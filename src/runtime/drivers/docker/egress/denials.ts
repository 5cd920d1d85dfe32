/** Reads what a gateway has denied: names from the files that `gateway.sh` writes, and addresses from an nftables set. */
import { z } from "zod";
import type { EgressDenial } from "../../driver.ts";
import { scriptOutput, type StartCommand } from "../../script.ts";

const DENIALS_MAX = 100;
/** The gateway keeps 1,000 lines of up to 320 bytes, and 256 addresses. */
const OUTPUT_BYTES_MAX = 512 * 1024;
const TIMEOUT_MS = 10_000;
/** An address leaves the set this long after its last packet. */
const ADDRESS_LIFETIME_SECONDS = 3_600;

const SCRIPT = "date +%s && nft --json list set inet egress denied && { cat /dev/shm/denied.old /dev/shm/denied; :; }";
/** The space chooses the names. Service lookups such as apt's `_http._tcp.NAME` and reverse lookups are left out. */
const NAME_LINE = /^(\d+) (dns|tcp) (\d+) ((?!_|.*\.arpa$)[\w.-]{1,253})$/;
const ADDRESS = z.object({
  elem: z.object({
    val: z.object({ concat: z.tuple([z.ipv4(), z.literal(["tcp", "udp", 6, 17]), z.number()]) }),
    expires: z.number(),
    counter: z.object({ packets: z.number() }),
  }),
});
const SET = z.object({
  nftables: z.array(z.object({ set: z.object({ elem: z.array(ADDRESS).optional() }).optional() })),
});

/** Queries a running gateway. */
export async function readDenials(start: StartCommand): Promise<EgressDenial[]> {
  const options = { operation: "list the denied connections", timeoutMs: TIMEOUT_MS, stdoutBytesMax: OUTPUT_BYTES_MAX };
  return parseDenials(await scriptOutput(start, SCRIPT, options));
}

/** Parses the gateway's time in seconds, its set as JSON, and its denied names. Sums up repeats, the latest first. */
export function parseDenials(output: string): EgressDenial[] {
  const [now, set, ...lines] = output.split("\n");
  const events: Array<{ atSeconds: number; denial: EgressDenial }> = [];
  for (const line of lines.reverse()) {
    const [, time, protocol, port, host] = NAME_LINE.exec(line.toLowerCase()) ?? [];
    if (host === undefined) continue;
    const target = protocol === "dns" ? { protocol } as const : { protocol: "tcp", port: Number(port) } as const;
    events.push({ atSeconds: Number(time), denial: { host, ...target, count: 1 } });
  }
  for (const { elem } of SET.parse(JSON.parse(set)).nftables.flatMap(({ set }) => set?.elem ?? [])) {
    const [host, protocol, port] = elem.val.concat;
    events.push({
      atSeconds: Number(now) + elem.expires - ADDRESS_LIFETIME_SECONDS,
      denial: {
        host,
        protocol: protocol === "tcp" || protocol === 6 ? "tcp" : "udp",
        port,
        count: elem.counter.packets,
      },
    });
  }
  const denials = events.sort((a, b) => b.atSeconds - a.atSeconds).map(({ denial }) => denial);
  return Map.groupBy(denials, ({ host, protocol, port }) => `${protocol} ${host} ${port}`).values().take(DENIALS_MAX)
    .map((same) => ({ ...same[0], count: same.reduce((sum, { count }) => sum + count, 0) })).toArray();
}
