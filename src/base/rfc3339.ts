/** Formats Unix milliseconds as RFC 3339. Out-of-range values become the epoch. */
export function formatRfc3339(wallMs: number): string {
  const time = new Date(wallMs);
  return Number.isNaN(time.getTime()) ? new Date(0).toISOString() : time.toISOString();
}

/**
 * Parses an RFC 3339 date or timestamp to Unix milliseconds, or returns undefined. Unlike `Date`, it rejects February
 * 30 and ambiguous formats, and assumes UTC if there is no offset.
 */
export function parseRfc3339(text: string): number | undefined {
  const [day] = /^\d{4}-\d\d-\d\d/.exec(text) ?? [];
  const ms = Date.parse(/[T ][\d:.]+$/i.test(text) ? `${text}Z` : text);
  return day === undefined || Number.isNaN(ms) || !formatRfc3339(Date.parse(day)).startsWith(day) ? undefined : ms;
}
