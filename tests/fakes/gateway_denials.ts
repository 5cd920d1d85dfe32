import { EchoShell } from "./echo_shell.ts";

/**
 * An `interpret` function for a simulated engine, with which every gateway reports these denials.
 *
 * @param names lines such as `dns 0 pypi.org` or `tcp 443 pypi.org`, the oldest first
 * @param addresses entries such as `["10.1.2.3", "tcp", 5432]`
 */
export function gatewayDenials(names: readonly string[], addresses: ReadonlyArray<[string, string, number]> = []) {
  const elem = addresses.map((concat) => ({ elem: { val: { concat }, expires: 3_600, counter: { packets: 3 } } }));
  const lines = ["0", JSON.stringify({ nftables: [{ set: { elem } }] }), ...names.map((line) => `1 ${line}`)];
  return ({ command }: { readonly command: readonly string[] }): EchoShell | undefined =>
    command.join(" ").includes("inet egress denied")
      ? new EchoShell([lines.map((line) => `echo ${line}`).join("; ")])
      : undefined;
}
