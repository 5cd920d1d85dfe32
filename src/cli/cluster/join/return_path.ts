import { isUrlAddress, printable, silentLogger, systemClock } from "../../../base/mod.ts";
import { listenForIssuer } from "../../../cluster/links/mod.ts";
import type { KnotConfig } from "../../../config/mod.ts";
import { readable } from "../../failure.ts";

/** A running test of whether the cluster can dial this machine. A server that cannot be dialed still joins. */
export interface ReturnPath extends AsyncDisposable {
  /** Explains the result, given what the issuer has reported about its attempt. */
  describe(report: { dialFailure: string | undefined; issuerAddress: string }): string;
}

/** Listens on the port on which the server will accept its peers. */
export async function watchReturnPath({ server }: KnotConfig): Promise<ReturnPath> {
  const { advertiseAddr, bindAddr, tcpOnly } = server.cluster, isWebsocket = isUrlAddress(advertiseAddr);
  const listener = await listenForIssuer({
    advertiseAddr: isWebsocket ? server.listen : advertiseAddr,
    bindAddr: isWebsocket ? server.listen : bindAddr,
    clock: systemClock,
    log: silentLogger,
  }).catch((error: Error) =>
    // Whatever has the port, such as the server itself, accepts the issuer's connection instead.
    error.cause instanceof Deno.errors.AddrInUse ? undefined : readable(error.cause ?? error)
  );
  return {
    describe({ dialFailure, issuerAddress }) {
      if (typeof listener === "string") {
        return `The path back to ${advertiseAddr} was not tested, because this command cannot listen on its port: ` +
          `${listener}. "knot doctor" tests it once the server runs.`;
      }
      if (dialFailure !== undefined) {
        return `The cluster cannot dial this server (${printable(dialFailure)}). Behind NAT that is expected: the ` +
          "server uses its own connections. Otherwise check the name, and open the port in the firewall.";
      }
      if (listener === undefined) return `The cluster reaches ${advertiseAddr}, where a server is already running.`;
      if (!listener.arrived.tcp) {
        return `Another program or machine accepts connections at ${advertiseAddr}. Unless that is a proxy for this ` +
          "server, correct server.cluster.advertise_addr.";
      }
      if (!listener.arrived.udp && !tcpOnly && !isWebsocket && !isUrlAddress(issuerAddress)) {
        return `The cluster reaches this server at ${advertiseAddr} over TCP, but not over UDP. Open the port for ` +
          "UDP too, or set server.cluster.tcp_only.";
      }
      return `The cluster reaches this server at ${advertiseAddr}.`;
    },
    async [Symbol.asyncDispose]() {
      if (typeof listener === "object") await listener[Symbol.asyncDispose]();
    },
  };
}
