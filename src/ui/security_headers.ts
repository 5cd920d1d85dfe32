import type { Context, MiddlewareHandler } from "hono";

/** Nothing inline, nothing from outside, no frames. Event streams and partial loads are same-origin fetches. */
const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "form-action 'self'",
  "base-uri 'none'",
  "frame-ancestors 'none'",
].join("; ");

/**
 * Headers of every page. `same-origin` as referrer policy and not `no-referrer`: the latter makes browsers send
 * `Origin: null` with our own forms, which the cross-site check would refuse.
 * They are prepared before there is an answer: a header that is added to one makes another of it each time, whose body is sent as a stream.
 */
export const securityHeaders: MiddlewareHandler = async (c, next) => {
  c.header("Content-Security-Policy", CONTENT_SECURITY_POLICY);
  c.header("X-Content-Type-Options", "nosniff");
  c.header("X-Frame-Options", "DENY");
  c.header("Referrer-Policy", "same-origin");
  c.header("Cross-Origin-Opener-Policy", "same-origin");
  c.header("Cross-Origin-Resource-Policy", "same-origin");
  c.header("Permissions-Policy", "camera=(), geolocation=(), microphone=()");
  // Pages show what only this visitor may see; a shared computer's history must not keep them. Files of our own say otherwise.
  c.header("Cache-Control", "no-store");
  await next();
};

/**
 * For a page whose script writes styles while it runs. Style elements need `nonce`; styles of single elements are free. Neither can load
 * anything from elsewhere, nor run a script.
 */
export function allowOwnStyles(c: Context, nonce: string): void {
  const styles = `style-src-elem 'self' 'nonce-${nonce}'; style-src-attr 'unsafe-inline'`;
  c.header("Content-Security-Policy", `${CONTENT_SECURITY_POLICY}; ${styles}`);
}

/** Lets the page's scripts request `urls` in addition to its own origin. */
export function allowConnections(c: Context, urls: readonly string[]): void {
  const own = "connect-src 'self'";
  c.header("Content-Security-Policy", CONTENT_SECURITY_POLICY.replace(own, [own, ...new Set(urls)].join(" ")));
}
