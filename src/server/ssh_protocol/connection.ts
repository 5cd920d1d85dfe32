import { CHANNEL_LIMIT_REASON, Forwarding, MAX_CHANNELS, type SshContext } from "./forwarding.ts";
import { SessionChannel } from "./session_channel.ts";

/** The channels of an authenticated connection (RFC 4254). */
export class SshConnection {
  readonly #channels = new Set<SessionChannel>();

  constructor(context: SshContext) {
    const { transport } = context, forwarding = new Forwarding(context);
    transport.allowLargePackets();
    transport.client.on("session", (accept, reject) => {
      if (transport.channelCount > MAX_CHANNELS) return transport.rejectChannel(reject, CHANNEL_LIMIT_REASON);
      const request = accept(), channel = new SessionChannel(request, context, forwarding);
      this.#channels.add(channel);
      request.once("close", () => this.#channels.delete(channel));
    });
  }

  /** Informs interactive users that an outage has ended. */
  reportResume(space: string): void {
    this.notify(`\r\nknot: Reconnected to space "${space}"\r\n`);
  }

  /** Shows text in the interactive session channels. */
  notify(text: string): void {
    for (const channel of this.#channels) channel.notify(text);
  }
}
