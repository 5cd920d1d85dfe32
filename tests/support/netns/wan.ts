import type { NetworkLab } from "./lab.ts";
import { inNamespace } from "./server.ts";
import { shell } from "./shell.ts";

const FIRST_ROUTING_TABLE = 1_000;
/** Holds a whole TCP window, so that a busy CPU causes no loss. */
const QUEUE_PACKETS = 20_000;

/** Delay lines so far. Each has its own device and routing table. */
let lines = 0;

/** The properties of a long-distance link. Its bandwidth is not limited. */
export interface WanLink {
  readonly roundTripMs: number;
  /** Applies to each direction. */
  readonly lossPercent?: number;
}

/**
 * Puts one host of a lab behind a long-distance link, as seen from the other hosts and from the test process, until
 * the result is disposed of.
 */
export function delayHost({ router }: NetworkLab, address: string, link: WanLink): Promise<AsyncDisposable> {
  return delay(router, [`from ${address}`, `to ${address}`], link);
}

/** Connects two hosts of a lab, by index, through a long-distance link until the result is disposed of. */
export function delayPath(
  { router, hosts }: NetworkLab,
  indexes: readonly [number, number],
  link: WanLink,
): Promise<AsyncDisposable> {
  const [a, b] = indexes.map((index) => hosts[index].address);
  return delay(router, [`from ${a} to ${b}`, `from ${b} to ${a}`], link);
}

/** Routes the packets that match one of the `ip rule` selectors through a delay line. */
async function delay(
  router: string,
  selectors: readonly string[],
  { roundTripMs, lossPercent = 0 }: WanLink,
): Promise<AsyncDisposable> {
  const device = `delay${lines}`, table = FIRST_ROUTING_TABLE + lines++;
  await using stack = new AsyncDisposableStack();
  const script = [import.meta.resolve("./delay_line.ts"), device, String(roundTripMs / 2), String(lossPercent)];
  const [command, ...args] = inNamespace(router, [Deno.execPath(), "run", "--no-config", "--allow-ffi", ...script]);
  const child = new Deno.Command(command, { args, stdin: "piped", stdout: "piped" }).spawn();
  stack.defer(async () => void await Promise.all([child.stdin.close(), child.status]));
  for await (const _ready of child.stdout) break;
  const rules = [
    `pref 1 iif ${device} lookup main`,
    ...selectors.map((selector) => `pref 2 ${selector} lookup ${table}`),
  ];
  await shell([
    `ip netns exec ${router} sh -c 'echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter'`,
    `ip -n ${router} link set ${device} txqueuelen ${QUEUE_PACKETS} up`,
    `ip -n ${router} route add default dev ${device} table ${table}`,
    ...rules.map((rule) => `ip -n ${router} rule add ${rule}`),
  ]);
  stack.defer(async () => void await shell(rules.map((rule) => `ip -n ${router} rule del ${rule}`)));
  return stack.move();
}
