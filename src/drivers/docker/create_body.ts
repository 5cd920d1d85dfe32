import type { ContainerSpec } from "../container_spec.ts";

/** Containers stay for months. Docker keeps all that they write, unless somebody sets a bound. */
const LOG_FILE = { Type: "json-file", Config: { "max-size": "50m", "max-file": "2" } };

/** What `POST /containers/create` takes. `hasLogFile`: the engine writes logs to files of its own. */
export function createBody(spec: ContainerSpec, { hasLogFile }: { hasLogFile: boolean }) {
  const ports = spec.ports.map((port) => ({ ...port, key: `${port.containerPort}/${port.protocol}` }));
  // Engines refuse a hostname in a network that has one.
  const hasOwnHostname = !spec.network.startsWith("container:");
  return {
    Image: spec.image,
    ...(hasOwnHostname ? { Hostname: spec.hostname } : {}),
    Labels: spec.labels,
    Env: spec.environment,
    ...(spec.command.length > 0 ? { Cmd: spec.command } : {}),
    ExposedPorts: Object.fromEntries(ports.map(({ key }) => [key, {}])),
    HostConfig: {
      Binds: spec.mounts.map(({ source, target, modes }) =>
        [source, target, modes.join(",")].filter(Boolean).join(":")
      ),
      PortBindings: Object.fromEntries(
        Map.groupBy(ports, ({ key }) => key).entries().map(([key, same]) => [
          key,
          // "" is every address. With "0.0.0.0", ports of Podman's netavark 1.4 lead nowhere.
          same.map(({ hostPort }) => ({ HostIp: "", HostPort: hostPort === 0 ? "" : String(hostPort) })),
        ]),
      ),
      Privileged: spec.privileged,
      NetworkMode: spec.network,
      ...(hasLogFile ? { LogConfig: LOG_FILE } : {}),
      // Without it, sshd and sudo in a container complain. The original adds it as well.
      CapAdd: [...new Set(["CAP_AUDIT_WRITE", ...spec.capAdd])],
      CapDrop: spec.capDrop,
      Devices: spec.devices.map(({ host, container }) => ({
        PathOnHost: host,
        PathInContainer: container,
        CgroupPermissions: "rwm",
      })),
      Dns: spec.dns,
      DnsSearch: spec.dnsSearch,
      ExtraHosts: spec.extraHosts,
      Memory: spec.memoryBytes,
      NanoCpus: Math.round(spec.cpus * 1e9),
      // Whoever made the container decides whether it runs, also after a restart of the engine.
      RestartPolicy: { Name: "no" },
    },
  };
}
