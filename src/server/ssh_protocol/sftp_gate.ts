import type { ByteStream } from "../../channels/mod.ts";
import type { SshTarget } from "./forwarding.ts";

/**
 * Wraps a target so that SFTP can be blocked while an operation, such as a restore, would overwrite uploaded files. Only
 * the end of SSH can do that: to the space's host, SFTP looks like any other traffic of a session.
 */
export class SftpGate {
  readonly #open = new Set<ByteStream>();
  #conflict: Error | undefined;

  /** Ends the open SFTP sessions and rejects new ones with this reason. Undefined allows them again. */
  block(reason: string | undefined): void {
    this.#conflict = reason === undefined ? undefined : new Error(reason);
    if (this.#conflict) { for (const stream of this.#open) stream.reset(this.#conflict); }
  }

  /** Returns a target whose SFTP sessions pass this gate. */
  guard(target: SshTarget): SshTarget {
    return {
      exec: (request) => target.exec(request),
      dial: (address) => target.dial(address),
      listen: (address) => target.listen(address),
      sftp: async () => {
        if (this.#conflict) throw this.#conflict;
        const stream = await target.sftp();
        this.#open.add(stream);
        void stream.closed.then(() => this.#open.delete(stream));
        if (this.#conflict) stream.reset(this.#conflict);
        return stream;
      },
    };
  }
}
