import { searchKey } from "./line.ts";

/** Legacy Java abbreviations that ICU accepts but the tz database lacks. */
const ICU_ONLY =
  /^(?:ACT|AET|AGT|ART|AST|BET|BST|CAT|CNT|CST|CTT|EAT|ECT|IET|IST|JST|MIT|NET|NST|PLT|PNT|PRT|PST|SST|VST|SystemV\/.*|US\/Pacific-New)$/i;

/**
 * Normalizes an IANA time zone name: `america/new york` → `America/New_York`. Returns undefined for anything else,
 * including fixed offsets.
 */
export function normalizeTimezone(typed: string): string | undefined {
  const text = typed.replaceAll(" ", "_");
  if (!/^[A-Za-z]/.test(text) || ICU_ONLY.test(text)) return undefined;
  try {
    const { timeZone } = new Intl.DateTimeFormat("en", { timeZone: text }).resolvedOptions();
    if (timeZone.toLowerCase() === text.toLowerCase()) return timeZone;
    // The runtime resolved an older alias, such as Asia/Calcutta. Keep the user's name.
    return text === text.toLowerCase() ? text.replace(/(?<![a-z])(?!(?:au|es|of)\b)[a-z]/g, upperCase) : text;
  } catch {
    return undefined;
  }
}

function upperCase(letter: string): string {
  return letter.toUpperCase();
}

/** Suggests a time zone for invalid input, matching on the city if possible. */
export function suggestTimezone(text: string): string {
  const city = searchKey(text.split("/").at(-1) ?? "").replaceAll(" ", "_");
  return Intl.supportedValuesOf("timeZone").find((zone) => zone.toLowerCase().endsWith(`/${city}`)) ?? "Europe/London";
}
