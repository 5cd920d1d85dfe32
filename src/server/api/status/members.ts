/** Lets clients discover the other members and verify them before sending a token. */
import { Buffer } from "node:buffer";
import { createPublicKey, type KeyObject, sign } from "node:crypto";
import type { MiddlewareHandler } from "hono";
import { z } from "zod";
import { memberProofMessage, systemEntropy } from "../../../base/mod.ts";
import { hasCapability, isGone, type Node } from "../../../cluster/node/mod.ts";
import { ClusterSecret } from "../../../model/accounts/mod.ts";
import { shortHash } from "../../../model/spaces/mod.ts";
import { ed25519Key } from "../../ssh_protocol/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { ApiError } from "../response/api_error.ts";
import { route } from "../route.ts";

const VERSION_HEADER = "Knot-Members";

const Identity = z.object({ cluster: z.string(), public_key: z.string() });
const Member = z.object({ node_id: z.string(), url: z.string(), alive: z.boolean() });

/** Builds `/api/members` and `/api/members/proof`. */
export function memberRoutes({ node, spaces, url, zone }: ApiDeps, auth: AuthMiddleware) {
  const signingKey = (): KeyObject => {
    const { kind } = node.status().readiness, seed = kind === "ready" ? seedOf(node) : undefined;
    const code = kind === "joining" ? "server_joining" : kind === "ready" ? "unavailable" : "setup_required";
    if (seed === undefined) throw new ApiError(503, code, "This server is not ready", { retryAfterSeconds: 2 });
    return ed25519Key(seed);
  };
  const identity = (key: KeyObject) => ({
    cluster: shortHash(node.status().clusterId ?? ""),
    public_key: createPublicKey(key).export({ format: "jwk" }).x!,
  });

  return [
    route("GET /api/members", {
      access: auth.signedIn({ forEveryToken: true }),
      summary: "List the servers that a client can fail over to, and optionally the host of a space",
      query: ["space"],
      response: Identity.extend({
        version: z.string(),
        zone: z.string(),
        members: z.array(Member),
        host_id: z.string().optional(),
      }),
    }, async (c) => {
      await secretOf(node).ensure();
      const space = c.req.query("space");
      const hostId = space && spaces.service.get(c.var.principal, space)?.node_id;
      return { ...listMembers(node), ...identity(signingKey()), zone, ...hostId && { host_id: hostId } };
    }),
    route("GET /api/members/proof", {
      access: auth.open,
      summary: "Sign a nonce and this server's URL, to prove membership of the cluster",
      query: ["nonce"],
      response: Identity.extend({ signature: z.string() }),
    }, (c) => {
      const message = memberProofMessage({ nonce: c.req.query("nonce") ?? "", origin: new URL(url).origin });
      const key = signingKey();
      return { ...identity(key), signature: sign(null, message, key).toString("base64url") };
    }),
  ];
}

/** Reports the member list's version to clients that send theirs, so that they fetch the list only when it changes. */
export function memberListVersion(node: Node): MiddlewareHandler {
  return async (c, next) => {
    await next();
    if (c.req.header(VERSION_HEADER) && c.get("principal")) c.header(VERSION_HEADER, listMembers(node).version);
  };
}

function secretOf(node: Node): ClusterSecret {
  return new ClusterSecret({ node, entropy: systemEntropy });
}

function seedOf(node: Node): Buffer | undefined {
  return secretOf(node).keyFor("member proof");
}

function listMembers(node: Node): { version: string; members: z.infer<typeof Member>[] } {
  const members = node.status().members.flatMap((member) => {
    const { id, metadata, state } = member;
    if (state === "left" || !metadata || !hasCapability(metadata, "member_proof")) return [];
    return { node_id: id, url: metadata.apiEndpoint, alive: !isGone(member) };
  });
  return { version: shortHash([members, seedOf(node)]), members };
}
