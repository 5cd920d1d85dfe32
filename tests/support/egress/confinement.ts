/** A list that uses every kind of entry, and what it must and must not let through. */
import { HOST_ADDRESS } from "./lab.ts";
import { ADDRESSES } from "./outside.ts";

export const LIST = [
  "shop.test",
  "*.cdn.shop.test",
  "git.shop.test:8080",
  "intranet.shop.test",
  `${ADDRESSES.lan}:8080`,
];

export const ALLOWED = [
  "http://shop.test",
  "https://shop.test",
  "http://eu.cdn.shop.test",
  "http://git.shop.test:8080",
  `http://${ADDRESSES.lan}:8080`,
];

/** Destinations that only `internet` adds. */
export const UNLISTED = [
  "http://elsewhere.test",
  "https://neighbor.test",
  "http://secret.shop.test",
  "http://cdn.shop.test",
  "http://git.shop.test",
  `http://${ADDRESSES.shared}`,
  `http://${ADDRESSES.elsewhere}`,
  `http://${ADDRESSES.elsewhere}:8080`,
];

/** Destinations that neither `internet` nor a name opens. */
export const INTERNAL = [
  "http://intranet.shop.test",
  ...[ADDRESSES.lan, ADDRESSES.mesh, ADDRESSES.linkLocal, ADDRESSES.balancer, HOST_ADDRESS].map((host) =>
    `http://${host}`
  ),
];

export const EVERYTHING = [...ALLOWED, ...UNLISTED, ...INTERNAL];

/** Checks whether {@link LIST} lets a lookup of this name through. */
export function isListed(name: string): boolean {
  return /^((git|intranet|.+\.cdn)\.)?shop\.test$/.test(name);
}
