import { printable } from "../../base/mod.ts";
import type { MemberServices, MemberStatus, NodeMetadata } from "../core/mod.ts";

/** Metadata objects are immutable, so each is sanitized only once. */
const printableMetadata = new WeakMap<NodeMetadata, NodeMetadata>();

/** Sanitizes all peer-controlled strings of a status, so that no view has to. */
export function printableStatus(member: MemberStatus): MemberStatus {
  const { metadata } = member;
  return {
    ...member,
    label: printable(member.label),
    metadata: metadata && metadataOf(metadata),
  };
}

function metadataOf(metadata: NodeMetadata): NodeMetadata {
  let shown = printableMetadata.get(metadata);
  if (shown === undefined) {
    shown = {
      ...metadata,
      address: printable(metadata.address),
      zone: printable(metadata.zone),
      hostname: printable(metadata.hostname),
      version: printable(metadata.version),
      apiEndpoint: printable(metadata.apiEndpoint),
      publicKey: printable(metadata.publicKey),
      clusterKeyId: printable(metadata.clusterKeyId),
      runtimes: metadata.runtimes?.map((name) => printable(name)),
      ...(metadata.websocketAddress && { websocketAddress: printable(metadata.websocketAddress) }),
      ...(metadata.services && { services: printableServices(metadata.services) }),
    };
    printableMetadata.set(metadata, shown);
  }
  return shown;
}

function printableServices(services: MemberServices): MemberServices {
  return JSON.parse(JSON.stringify(services), (_key, value) => typeof value === "string" ? printable(value) : value);
}
