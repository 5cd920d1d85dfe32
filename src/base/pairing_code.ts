/**
 * Derives the code that the CLI prints and the user types into the browser to authorize it. Typing it shows that the
 * user sees the terminal, so clicking a link from someone else is not enough to hand out a token.
 *
 * @param tokenHash SHA-256 in hex of the token that the CLI generated
 */
export function pairingCode(tokenHash: string): string {
  const digits = String(parseInt(tokenHash.slice(0, 12), 16) % 1e8).padStart(8, "0");
  return `${digits.slice(0, 4)}-${digits.slice(4)}`;
}
