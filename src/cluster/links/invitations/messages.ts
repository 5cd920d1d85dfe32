/** The one request and the one response that follow the handshake between a joiner and an issuer. */

import { z } from "zod";
import { type ByteStream, messagesOf, StreamError } from "../../../channels/mod.ts";

/** Allows for the longest lists that the single sign-on settings can have. */
const MESSAGE_BYTES_MAX = 1024 * 1024;

/** The joiner's request. */
export const JoinRequest = z.object({
  /** The issuer stores only the token's hash, so a copy of its database cannot redeem an invitation. */
  token: z.string(),
  hostname: z.string().max(253),
  /** The cluster address that the joiner will advertise, and that the issuer tries to dial. */
  address: z.string().max(2048),
});

/** Configuration values by their full key, such as `server.cluster.key`. */
const Settings = z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.array(z.string()).readonly()]));

/** The issuer's response. */
export const JoinResponse = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("admitted"),
    settings: Settings,
    /** Why the issuer could not dial the joiner. Absent if it could. */
    dialFailure: z.string().optional(),
  }),
  z.object({ kind: z.literal("rejected"), reason: z.string() }),
]);

export type JoinRequest = z.infer<typeof JoinRequest>;
export type JoinResponse = z.infer<typeof JoinResponse>;
export type JoinSettings = z.infer<typeof Settings>;

/** Reads one message. @throws if the stream ends first, or the message is invalid */
export async function readMessage<T>(stream: ByteStream, schema: z.ZodType<T>): Promise<T> {
  const { value: message } = await messagesOf(stream, MESSAGE_BYTES_MAX).next();
  const parsed = schema.safeParse(message?.value);
  if (!parsed.success) throw new StreamError("protocol", "The other server sent an invalid message");
  return parsed.data;
}
