/** Tells the user what a restore had to leave out. */

import { printable } from "../../../base/mod.ts";
import type { Omission } from "../backend.ts";
import type { SavedVolume } from "../protocol.ts";

/** The notes are stored in the space's record, and an untrusted worker supplies the examples. */
const EXAMPLES_MAX = 3, EXAMPLE_LENGTH_MAX = 80;

const DESCRIPTIONS: Readonly<Record<Omission["kind"], string>> = {
  device: "Left out device files that this host may not create",
  attribute: "Left out extended attributes that this host may not set",
  owner: "Could not restore the owner of some files",
};

/** Collects the omissions of one restore. */
export class Omissions {
  readonly #examples = new Map<Omission["kind"], Set<string>>();

  /** Records an omission. `volumes` translate a path in the worker to the path in the space. */
  add({ kind, subject }: Omission, volumes: readonly SavedVolume[]): void {
    const examples = this.#examples.get(kind) ?? new Set<string>();
    const volume = volumes.find(({ path }) => `${subject}/`.startsWith(`${path}/`));
    const example = volume ? volume.directory + subject.slice(volume.path.length) : subject;
    // One more than is shown, to tell whether the list is complete.
    if (examples.size <= EXAMPLES_MAX) examples.add(printable(example.slice(0, EXAMPLE_LENGTH_MAX)));
    this.#examples.set(kind, examples);
  }

  /** Returns one sentence for each kind. `idRange` is the driver's, and explains missing owners. */
  notes(idRange: string | undefined): string[] {
    return [...this.#examples].map(([kind, examples]) => {
      const list = [...examples].slice(0, EXAMPLES_MAX).join(", ") +
        (examples.size > EXAMPLES_MAX ? " and others" : "");
      return `${DESCRIPTIONS[kind]}: ${list}${kind === "owner" && idRange ? `. ${idRange}` : ""}`;
    });
  }
}
