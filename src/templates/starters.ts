/** A template that an admin adds with one click, and changes as any other. */
export interface StarterTemplate {
  readonly name: string;
  readonly description: string;
  readonly platform: string;
  readonly job: string;
  readonly volumes: string;
  readonly ports: ReadonlyArray<{ readonly name: string; readonly port: number; readonly protocol: string }>;
  readonly with_terminal: boolean;
  readonly with_ssh: boolean;
  readonly with_code_server: boolean;
  readonly with_run_command: boolean;
}

/** `sleep` alone would ignore the request to stop, as any first process does without a handler, and be killed after 10 s. */
const UNTIL_STOPPED = `command: ["sh", "-c", "trap 'exit 0' TERM; sleep infinity & wait"]`;

/** The home folder of each space is a volume. */
function jobOf({ image, memory }: { image: string; memory: string }): string {
  return `image: ${image}
hostname: \${{ .space.name }}
${UNTIL_STOPPED}
volumes:
  - \${{ .space.id }}-home:/root
environment:
  - TZ=\${{ .user.timezone }}
memory: ${memory}
`;
}

const ACCESS = { with_terminal: true, with_ssh: true, with_code_server: true, with_run_command: true };

const HOME = `volumes:
  \${{ .space.id }}-home:
`;

/** For a cluster without templates. The home folder of each space is kept until the space is deleted. */
export const STARTER_TEMPLATES: readonly StarterTemplate[] = [
  {
    name: "Debian",
    description: "A plain system with a shell.",
    platform: "container",
    job: jobOf({ image: "debian:13", memory: "2G" }),
    volumes: HOME,
    ports: [],
    ...ACCESS,
  },
  {
    name: "Node.js",
    description: "Node.js 24 with npm, and a web port.",
    platform: "container",
    job: jobOf({ image: "node:24", memory: "4G" }),
    volumes: HOME,
    ports: [{ name: "Web", port: 3000, protocol: "http" }],
    ...ACCESS,
  },
];
