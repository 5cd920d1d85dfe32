/** Characters of input kept for resending. Longer text belongs in a file. */
const LENGTH_MAX = 100_000;

/** Input that may not have arrived. The server counts the messages it receives, so each is delivered exactly once. */
export class ResendBuffer {
  /** @type {Array<string | Uint8Array<ArrayBuffer>>} */
  #messages = [];
  #length = 0;
  /** Number of messages before the first one kept. */
  #dropped = 0;

  /**
   * @param {string | Uint8Array<ArrayBuffer>} message
   *
   * @param {boolean} isSent false while disconnected; such input is discarded at the limit
   */
  add(message, isSent) {
    if (!isSent && this.#length + message.length > LENGTH_MAX) return;
    this.#messages.push(message);
    this.#length += message.length;
    while (this.#length > LENGTH_MAX) this.#dropFirst();
  }

  /** @param {number} count messages that the server has received */
  confirm(count) {
    while (this.#dropped < count && this.#messages.length > 0) this.#dropFirst();
  }

  /**
   * Returns the messages to resend after a reconnect.
   *
   * @param {number} count messages that the server has received
   */
  unconfirmed(count) {
    // Without its beginning, the input would be a different command.
    if (count < this.#dropped) this.clear();
    this.confirm(count);
    this.#dropped = count;
    return this.#messages;
  }

  /** Discards input that was meant for a session that has ended. */
  clear() {
    this.#messages = [];
    this.#length = this.#dropped = 0;
  }

  #dropFirst() {
    this.#length -= this.#messages.shift()?.length ?? 0;
    this.#dropped++;
  }
}
