import { escaped, type Typed } from "./language/value.ts";

/** Of all values in one text, together. */
export const VALUES_CHARACTERS_MAX = 256 * 1024;

/** A value where its mark stands. */
export interface Placed {
  /** As the template calls it. */
  readonly name: string;
  /** As it is written there. */
  readonly text: string;
  /** Characters before it. */
  readonly at: number;
}

/** A text that was read as YAML, marks and all. */
export interface Marked {
  readonly text: string;
  /** It stood between double quotes, which have taken off one level of escapes. */
  readonly hadEscapes: boolean;
}

/**
 * Stands words in for values while a text is read as YAML, so that no value can change how it is read. Nobody can guess the words, and YAML
 * takes them as any other.
 */
export class Marks {
  readonly #start = `v${crypto.randomUUID().replaceAll("-", "")}n`;
  readonly #pattern = new RegExp(`${this.#start}(\\d+)z`, "g");
  readonly #values: Typed[] = [];
  #charactersLeft = VALUES_CHARACTERS_MAX;

  /** The values are too many or too long: not all have a mark. */
  get isFull(): boolean {
    return this.#charactersLeft < 0;
  }

  /** The word for a value. */
  for(value: Typed): string {
    if (this.isFull) return "";
    this.#charactersLeft -= escaped(value.text, value.escapes).length;
    return `${this.#start}${this.#values.push(value) - 1}z`;
  }

  /** The values that belong into a text. */
  in({ text, hadEscapes }: Marked): Placed[] {
    if (!text.includes(this.#start)) return []; // Nearly all are done here.
    return [...text.matchAll(this.#pattern)].map(({ 1: index, index: at }) => (
      { name: this.#values[Number(index)].name, text: this.#written(index, hadEscapes), at }
    ));
  }

  /** The text with its values. */
  filled({ text, hadEscapes }: Marked): string {
    if (!text.includes(this.#start)) return text;
    return text.replace(this.#pattern, (_, index) => this.#written(index, hadEscapes));
  }

  /** The text with placeholders again: for messages, which must not show values. */
  shown(text: string): string {
    return text.replace(this.#pattern, (_, index) => `\${{ ${this.#values[Number(index)].name} }}`);
  }

  /** Replaces each placeholder with a form of its value that survives renames. */
  identity(text: string): string {
    return text.replace(this.#pattern, (_, index) => this.#values[index].identity ?? this.#values[index].text);
  }

  #written(index: string, hadEscapes: boolean): string {
    const { text, escapes } = this.#values[Number(index)];
    return escaped(text, hadEscapes ? escapes - 1 : escapes);
  }
}
