import type { ContainerSpec } from "../../src/drivers/mod.ts";

/** A container of the image `box:1` that asks for nothing, but for what `more` says. */
export function containerSpec(name: string, more: Partial<ContainerSpec> = {}): ContainerSpec {
  return {
    name,
    image: "box:1",
    hostname: name,
    labels: {},
    command: [],
    environment: [],
    mounts: [],
    ports: [],
    privileged: false,
    network: "",
    capAdd: [],
    capDrop: [],
    devices: [],
    dns: [],
    dnsSearch: [],
    extraHosts: [],
    memoryBytes: 0,
    cpus: 0,
    ...more,
  };
}
