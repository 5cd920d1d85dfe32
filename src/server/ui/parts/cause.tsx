import type { Child, FC } from "hono/jsx";
import { asSentence } from "../form_errors.ts";

/** About one line of a list. */
const SUMMARY_CHARACTERS_MAX = 120;
/** A shorter clause, such as `Service "db"`, explains nothing by itself. */
const CLAUSE_CHARACTERS_MIN = 20;
const FIRST_CLAUSE = new RegExp(`^.{${CLAUSE_CHARACTERS_MIN},${SUMMARY_CHARACTERS_MAX}}?(?=[:;.]\\s|\\n)`, "u");

/**
 * Shortens a long error message to its first clause. Messages start with knot's own description and end with the raw
 * error, so `Cannot pull the image "a": Get "https://…": dial tcp …` becomes `Cannot pull the image "a"`.
 */
export function summarize(message: string): string {
  if (message.length <= SUMMARY_CHARACTERS_MAX && !message.includes("\n")) return message;
  return FIRST_CLAUSE.exec(message)?.[0] ??
    `${[...message.replace(/\s+/g, " ")].slice(0, SUMMARY_CHARACTERS_MAX).join("")}…`;
}

/** Returns the {@link summarize summary} of an error message as a sentence. */
export function briefCause(message: string): string {
  const summary = summarize(message);
  return summary.endsWith("…") ? summary : asSentence(summary);
}

/** The cause of a problem, followed by the children. With `isBrief`, a long message appears in full only on request. */
export const Cause: FC<{ message: string; isBrief?: boolean; children?: Child }> = ({ message, isBrief, children }) => {
  return (
    <>
      <span>{isBrief ? briefCause(message) : asSentence(message)}</span> {children}
      {isBrief && summarize(message) !== message && (
        <details class="cause">
          <summary>Details</summary>
          <pre>{message}</pre>
        </details>
      )}
    </>
  );
};
