/**
 * Encrypted, multiplexed connections between servers, separate from gossip, with named services on top. The
 * connections on which new servers redeem invitations share their port and encryption.
 *
 * @module
 */
export { LinkEndpoint } from "./endpoint.ts";
export { Invitation, Invitations, INVITATIONS_MAX } from "./invitations/invitations.ts";
export { Issuer } from "./invitations/issuer.ts";
export { redeemToken, type Redemption } from "./invitations/joiner.ts";
export { dialJoiner, listenForIssuer, type ReturnPathListener } from "./invitations/return_path.ts";
export { decodeToken, encodeToken, type JoinToken } from "./invitations/token.ts";
export { LINK_PATHS, type LinkPath } from "./link_header.ts";
export { Links, type LinkStats } from "./links.ts";
export { type LinkChannel, type LinkService, parseLinkRequest, validatedService } from "./service.ts";
