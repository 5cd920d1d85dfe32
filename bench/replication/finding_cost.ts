import type { Message } from "../../src/cluster/core/mod.ts";
import { recordVersion, unpackRecord } from "../../src/cluster/records/mod.ts";
import { packMessage } from "../../src/cluster/wire/compression.ts";
import { messageBytes, PACKET_OVERHEAD_BYTES, PACKET_PAYLOAD_BYTES_MAX } from "../../src/cluster/wire/mod.ts";
import type { SimulatedServer, Simulation } from "../../tests/simulation/mod.ts";

/** Message kinds that membership sends regardless of data differences. */
const MEMBERSHIP_KINDS: ReadonlySet<string> = new Set<Message["kind"]>([
  "ping",
  "ack",
  "ping_req",
  "relayed_ack",
  "nack",
  "gossip",
  "members",
  "views_req",
  "views",
]);

/** The encrypted traffic of all servers during one measurement. */
export interface Sent {
  /** Packets by kind of message: how many, and their bytes. */
  readonly packets: ReadonlyMap<string, { readonly count: number; readonly bytes: number }>;
  /** All stream bytes, including handshakes and framing. */
  readonly streamBytes: number;
  /** Compressed size of the records that receivers lacked, counted once per receiver. */
  readonly bodyBytes: number;
}

/** Records all traffic of a simulation. */
export class SentWatch {
  readonly #simulation: Simulation;
  readonly #streamBefore: number;
  readonly #packets = new Map<string, { count: number; bytes: number }>();
  readonly #counted = new Set<string>();
  readonly #deaf: () => void;
  #bodyBytes = 0;

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
    this.#streamBefore = this.#streamBytes();
    this.#deaf = simulation.onMessage((server, way, message, { channel }) => {
      if (way === "received") this.#bodyBytes += this.#lackedBytes(server, message, channel);
      else if (channel === "packet") this.#packet(message);
    });
  }

  /** Stops recording and returns the totals. */
  read(): Sent {
    this.#deaf();
    return {
      packets: this.#packets,
      streamBytes: this.#streamBytes() - this.#streamBefore,
      bodyBytes: this.#bodyBytes,
    };
  }

  #packet(message: Message): void {
    const payloadBytes = messageBytes(message).length;
    if (payloadBytes > PACKET_PAYLOAD_BYTES_MAX) return; // Sent over the stream, and counted there.
    const bytes = payloadBytes + PACKET_OVERHEAD_BYTES;
    const { count, bytes: before } = this.#packets.get(message.kind) ?? { count: 0, bytes: 0 };
    this.#packets.set(message.kind, { count: count + 1, bytes: before + bytes });
  }

  #lackedBytes(receiver: SimulatedServer, message: Message, channel: string): number {
    if (!("records" in message)) return 0;
    const lacked: Uint8Array[] = [];
    for (const packed of message.records) {
      const { kind, id } = unpackRecord(packed);
      const version = recordVersion(packed);
      const key = `${receiver.name} ${kind} ${id} ${version}`;
      if (this.#counted.has(key) || receiver.node?.get(kind, id)?.version === version) continue;
      this.#counted.add(key);
      lacked.push(packed);
    }
    const bytes = new Uint8Array(lacked.reduce((sum, packed) => sum + packed.length, 0));
    let at = 0;
    for (const packed of lacked) {
      bytes.set(packed, at);
      at += packed.length;
    }
    // Batched records compress well, so subtracting their plain size would hide the comparison's cost.
    return channel === "stream" ? packMessage(bytes, { compression: true }).length - 1 : bytes.length;
  }

  #streamBytes(): number {
    const { servers, network } = this.#simulation;
    return servers.reduce((sum, { address }) => sum + network.traffic(address).stream.sentBytes, 0);
  }
}

/** The cost of finding a difference, in encrypted bytes in both directions. */
export interface FindingCost {
  readonly bytes: number;
  /** A readable breakdown. */
  readonly parts: string;
}

/**
 * Subtracts the missing records and membership's baseline from the traffic. The baseline is `control`, a run without a
 * difference. Its packets are compared by size only, because their count is random.
 */
export function findingCost(sent: Sent, control: Sent): FindingCost {
  const parts: string[] = [];
  let packetBytes = 0;
  for (const [kind, { count, bytes }] of sent.packets) {
    const baseline = control.packets.get(kind);
    const isUsual = MEMBERSHIP_KINDS.has(kind);
    if (isUsual && baseline === undefined) continue;
    const more = isUsual ? bytes - count * baseline!.bytes / baseline!.count : bytes;
    packetBytes += more;
    if (Math.round(more) !== 0) parts.push(`${count} ${kind} ${Math.round(more)}`);
  }
  const streamBytes = sent.streamBytes - control.streamBytes;
  parts.push(`streams ${streamBytes}`, `bodies −${sent.bodyBytes}`);
  return { bytes: packetBytes + streamBytes - sent.bodyBytes, parts: parts.join(", ") };
}
