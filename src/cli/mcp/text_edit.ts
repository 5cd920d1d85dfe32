/** The outcome of {@link replaceText}. */
export interface EditedText {
  readonly text: string;
  readonly matches: number;
}

/**
 * Replaces every occurrence of `oldText`, and keeps the file's line endings.
 *
 * Models write LF even if the file has CRLF, so the two match each other. A replacement gets the line ending of the text
 * that it replaces, or the file's commonest one if that text is a single line. The rest of the file is not changed. An
 * edit that changes nothing but carriage returns is a deliberate conversion, and is applied literally.
 */
export function replaceText(content: string, oldText: string, newText: string): EditedText {
  if (oldText.replaceAll("\r", "") === newText.replaceAll("\r", "")) {
    const parts = content.split(oldText);
    return { text: parts.join(newText), matches: parts.length - 1 };
  }
  // A page of `read_file` ends between CR and LF, so copied text can end with half a line ending.
  const normalize = (text: string): string => text.replaceAll("\r\n", "\n").replace(/(?<=[^])\r$/, "");
  const wanted = normalize(oldText), replacement = normalize(newText);
  const [first, ...rest] = content.replaceAll("\r\n", "\n").split(wanted);
  const isMostlyCrlf = content.split("\r\n").length > content.split(/(?<!\r)\n/).length;

  let position = 0;
  /** Consumes the original of a piece of normalized text, in which each CRLF counts as one character. */
  const take = ({ length }: string): string => {
    const start = position;
    for (let index = 0; index < length; index++) position += content.startsWith("\r\n", position) ? 2 : 1;
    return content.slice(start, position);
  };
  let text = take(first);
  for (const following of rest) {
    const replaced = take(wanted), isCrlf = replaced.includes("\n") ? replaced.includes("\r\n") : isMostlyCrlf;
    text += (isCrlf ? replacement.replaceAll("\n", "\r\n") : replacement) + take(following);
  }
  return { text, matches: rest.length };
}
