/** Debian's builds. The headless shell is twice as fast. */
const PROGRAMS = ["/usr/bin/chromium-headless-shell", "/usr/bin/chromium"] as const;

/** The browser of the tests, or the one that KNOT_CHROMIUM names. */
export const CHROMIUM: string = Deno.env.get("KNOT_CHROMIUM") ?? PROGRAMS.find(isFile) ?? PROGRAMS[0];

function isFile(path: string): boolean {
  try {
    return Deno.statSync(path).isFile;
  } catch {
    return false;
  }
}
