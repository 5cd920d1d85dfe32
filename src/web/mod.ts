/** What the API and the pages share: the web server, who sends a request and from where, bounded bodies, and cookies. */
export { askedPath } from "./asked_path.ts";
export { readParts, readWhole, WHOLE_BYTES_MAX } from "./body_bytes.ts";
export { callerOf } from "./caller.ts";
export {
  clearSessionCookie,
  cookieName,
  isHttps,
  SESSION_COOKIE,
  sessionCookie,
  sessionHeader,
  setBrowserCookie,
  setSessionCookie,
} from "./cookies.ts";
export { isCrossSite } from "./cross_site.ts";
export { serveWeb, type VirtualHosts, type WebOptions, type WebServer } from "./server.ts";
