import assert from "node:assert/strict";
import { until } from "../../../tools/local_cluster/deadline.ts";
import { freePorts } from "../../../tools/local_cluster/free_ports.ts";
import { memoryStore } from "../../../tests/fakes/memory_store.ts";
import { silentLogger as log, systemClock as clock, systemEntropy as entropy } from "../../base/mod.ts";
import { hostPortTransport } from "../transport/mod.ts";
import { deriveKeys, ServerKeys } from "../wire/mod.ts";
import { EncryptedMessenger } from "./encrypted_messenger.ts";
import { openServerIdentity } from "./identity.ts";

async function startPeer(knownKey?: Uint8Array) {
  const { nodeId, secretKey } = await openServerIdentity(memoryStore(), { entropy, wallMs: clock.wallMs() });
  const keys = new ServerKeys({ secretKey, cluster: deriveKeys("o".repeat(32)) });
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const senders: string[] = [], warnings: string[] = [];
  const messenger = new EncryptedMessenger({
    nodeId,
    bootId: entropy(8).toHex(),
    transport: hostPortTransport({ advertiseAddr: address, bindAddr: address, clock, log }),
    keys,
    compression: false,
    streamsOnly: false,
    keepConnections: true,
    clock,
    entropy,
    log: { ...log, warn: (message) => void warnings.push(message) },
  }, {
    publicKeyOf: () => knownKey,
    received: (from) => void senders.push(from),
    dialAddress: (address) => address,
    supportsPacing: () => false,
    impostor() {},
    progress() {},
    silent() {},
    receiving() {},
    unreachable() {},
    reachedSelf() {},
    disconnected() {},
  });
  await messenger.start();
  return { id: nodeId, address, keys, messenger, senders, warnings, [Symbol.asyncDispose]: () => messenger.close() };
}

for (const channel of ["packet", "stream"] as const) {
  Deno.test(`a key rotation ends the ${channel} session of a peer that never joined`, async () => {
    await using server = await startPeer();
    await using member = await startPeer(server.keys.own.publicKey);
    await using outsider = await startPeer(server.keys.own.publicKey);
    const sendFromBoth = () => {
      for (const { messenger } of [member, outsider]) messenger.send(server, channel, { kind: "link_request" });
    };
    await until("Both peers are connected", 30_000, () => (sendFromBoth(), new Set(server.senders).size === 2));

    server.keys.cluster = deriveKeys("n".repeat(32));
    server.messenger.disconnectOthers(new Set([member.id]));
    server.senders.length = 0;
    await until("The old key is rejected", 30_000, () => {
      sendFromBoth();
      return server.senders.length > 0 && server.warnings.some((text) => text.includes("different cluster key"));
    });
    assert.deepEqual(new Set(server.senders), new Set([member.id]));
  });
}
