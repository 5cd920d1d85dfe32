import type { JobContainer, Mount, PublishedPort, RegistryLogin } from "./container_spec.ts";
import { bytesOf, PULLS } from "./container_fields.ts";
import type { JobFields } from "./job_fields.ts";
import { ANY, IMAGE_PART, NONE, NUMBER, PATH_SEGMENT, WORD } from "./value_rules.ts";
import { fitted } from "./yaml_text.ts";

/** The space that a container is made for. */
export interface JobOwner {
  readonly spaceId: string;
  /** `USERNAME-SPACENAME` */
  readonly name: string;
  /** Names of the volumes that belong to the space. */
  readonly volumes: ReadonlySet<string>;
}

/** What a job says of its container, and of the pull of its image. */
export interface Job {
  readonly container: JobContainer;
  readonly pull: (typeof PULLS)[number];
  readonly login?: RegistryLogin;
}

const HOSTNAME_CHARACTERS_MAX = 64; // Of Linux.
const CONTAINER_NAME_CHARACTERS_MAX = 128;
/** sshd and sudo write to the kernel's audit log. Docker lets them by default, Podman does not. */
const AUDIT = "CAP_AUDIT_WRITE";

/** The container of a job. Use it only if `job` has no problems afterwards, and its fields have passed their check. */
export function jobContainer(job: JobFields, owner: JobOwner): Job {
  const pull = job.text("pull", ANY), login = job.inside("auth");
  const [username, password] = [login.text("username", ANY), login.text("password", ANY)];
  return {
    pull: PULLS.find((known) => known === pull) ?? "missing",
    ...(username === "" && password === "" ? {} : { login: { username, password } }),
    container: {
      name: validName(job.text("container_name", ANY)) ?? validName(owner.name) ?? owner.spaceId,
      image: imageOf(job),
      hostname: hostnameOf(job) || owner.spaceId,
      command: job.texts("command", ANY),
      environment: job.entries("environment", "=", [WORD, ANY]).map(({ parts: [key, value] }) =>
        `${key.trim()}=${value}`
      ),
      mounts: mountsOf(job, owner.volumes),
      ports: portsOf(job),
      privileged: fitted(job.text("privileged", NONE), true) === true,
      network: networkOf(job),
      ...capabilitiesOf(job),
      devices: job.entries("devices", ":", [NONE, NONE]).map(({ parts: [host, container] }) => ({ host, container })),
      dns: job.texts("dns", ANY),
      dnsSearch: job.texts("dns_search", WORD),
      extraHosts: job.entries("add_host", ":", [WORD, ANY])
        .map(({ parts: [name, address] }) => `${name}:${address.replace(/^\[(.*)\]$/, "$1")}`),
      memoryBytes: bytesOf(job.text("memory", ANY)),
      cpus: Number(job.text("cpus", ANY)),
    },
  };
}

function imageOf(job: JobFields): string {
  const image = job.text("image", IMAGE_PART);
  const isName = image === "" || image.split("/").every((part) => /[^.]/.test(part));
  if (!isName) job.complain("image", "image must be the name of an image, such as debian:13");
  return image;
}

function hostnameOf(job: JobFields): string {
  const hostname = job.text("hostname", WORD);
  if (hostname.length <= HOSTNAME_CHARACTERS_MAX) return hostname;
  job.complain("hostname", `hostname can have at most ${HOSTNAME_CHARACTERS_MAX} characters`);
  return "";
}

/** A value may name a network, and not turn the container into a part of the server. */
function networkOf(job: JobFields): string {
  const network = job.text("network", WORD);
  return network === "host" ? job.text("network", NONE) : network;
}

function mountsOf(job: JobFields, volumes: ReadonlySet<string>): Mount[] {
  return job.entries("volumes", ":", [PATH_SEGMENT, PATH_SEGMENT, NONE]).map(
    ({ at, shown, parts: [source, target, modes] }) => {
      const complain = (message: string) => job.problems.push({ at, message });
      if (/^[.~]/.test(source)) {
        complain(`${shown} must be a path that begins with "/", or the name of a volume`);
      } else if (!source.startsWith("/") && !volumes.has(source)) {
        complain(`there is no volume "${shown}": add "${shown}:" below "volumes:" in the template's volumes`);
      }
      if (!target.startsWith("/")) complain('in volumes, the folder in the container must begin with "/"');
      return { source, target, modes: modes.split(",").map((mode) => mode.trim()).filter((mode) => mode !== "") };
    },
  );
}

function portsOf(job: JobFields): PublishedPort[] {
  return job.entries("ports", ":", [NUMBER, NUMBER]).map(({ parts: [host, container] }) => ({
    hostPort: Number(host),
    containerPort: Number.parseInt(container),
    protocol: /\/udp$/i.test(container) ? "udp" : "tcp",
  }));
}

function capabilitiesOf(job: JobFields): Pick<JobContainer, "capAdd" | "capDrop"> {
  const [capAdd, capDrop] = [job.texts("cap_add", NONE), job.texts("cap_drop", NONE)];
  const isSettled = [...capAdd, ...capDrop].some((name) => name === AUDIT || name === "ALL");
  return { capAdd: isSettled ? capAdd : [...capAdd, AUDIT], capDrop };
}

/** The engines take letters, digits, `_`, `.` and `-`, and a letter or digit first. Undefined where too little is left. */
function validName(name: string): string | undefined {
  const valid = name.replace(/[^\w.-]+/g, "-").replace(/^[^a-z\d]+/i, "").slice(0, CONTAINER_NAME_CHARACTERS_MAX);
  return valid.length < 2 ? undefined : valid;
}
