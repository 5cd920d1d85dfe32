/** Opens a URL with `browser`, or else with the system's default program. */
export function openBrowser(url: string, browser: string | undefined): void {
  const openers: Record<string, string[]> = { darwin: ["open"], windows: ["rundll32", "url.dll,FileProtocolHandler"] };
  const [program, ...args] = browser ? [browser] : openers[Deno.build.os] ?? ["xdg-open"];
  try {
    new Deno.Command(program, { args: [...args, url], stdin: "null", stdout: "null", stderr: "null" }).spawn().unref();
  } catch {
    // No browser on this machine: the user opens the printed URL elsewhere.
  }
}
