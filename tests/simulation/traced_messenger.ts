import type { Channel, Destination, Message } from "../../src/cluster/core/mod.ts";
import type { Messenger, MessengerEvents } from "../../src/cluster/node/mod.ts";

/** A callback for each traced message. */
export type MessageTrace = (
  direction: "sent" | "received",
  message: Message,
  details: { readonly channel: Channel; readonly peer: string },
) => void;

/** Creates a messenger that reports every message to `trace`. */
export function tracedMessenger(
  events: MessengerEvents,
  make: (events: MessengerEvents) => Messenger,
  trace: MessageTrace,
): Messenger {
  const messenger = make({
    ...events,
    received(from, message, replyTo, channel) {
      trace("received", message, { channel, peer: from });
      events.received(from, message, replyTo, channel);
    },
  });
  return {
    start: () => messenger.start(),
    send(to: Destination, channel: Channel, message: Message) {
      trace("sent", message, { channel, peer: to.address });
      messenger.send(to, channel, message);
    },
    disconnect: (id) => messenger.disconnect(id),
    closeStreams: (id, silentMs) => messenger.closeStreams(id, silentMs),
    disconnectOthers: (members) => messenger.disconnectOthers(members),
    close: () => messenger.close(),
  };
}

/** Summarizes a message's kind and its member updates or records in one line. */
export function summaryOf(message: Message): string {
  const formatUpdates = "updates" in message ? message.updates : "members" in message ? message.members : [];
  const updates = formatUpdates.map(({ id, incarnation, state, by }) =>
    `${short(id)}:${state}/${incarnation}${by === undefined ? "" : `(by ${short(by)})`}`
  );
  const number = "sequence" in message ? ` #${message.sequence}` : "";
  const target = "target" in message && message.target !== undefined ? ` →${short(message.target)}` : "";
  const records = "records" in message ? ` ${message.records.length} records` : "";
  return `${message.kind}${number}${target}${records}${updates.length === 0 ? "" : ` [${updates.join(" ")}]`}`;
}

/** Returns an ID's suffix, because all servers of a simulation share the timestamp prefix. */
export function short(id: string): string {
  return id.slice(-4);
}
