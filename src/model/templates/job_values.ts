import { Text, Unavailable, type Value, ValueMap } from "./language/value.ts";
import { identityToken } from "./volume_identity.ts";

const NAMES = {
  space: ["id", "name", "stack", "stack_prefix"],
  template: ["id", "name"],
  user: ["id", "username", "email", "timezone", "service_password"],
  server: [
    "url",
    "agent_endpoint",
    "wildcard_domain",
    "zone",
    "timezone",
    "base_image_registry",
    "base_image_registry_user",
    "base_image_registry_password",
  ],
  nomad: ["dc", "region"],
} as const;

type Strings<Group extends keyof typeof NAMES> = Readonly<Record<(typeof NAMES)[Group][number], string>>;

/**
 * The values available to a template, such as `${{ .space.id }}`. All of them are untrusted. An `Error` stands for a
 * secret that cannot be decrypted, and fails the rendering only if the template uses it.
 */
export interface JobValues {
  readonly space: Strings<"space"> & { readonly first_boot: boolean };
  readonly template: Strings<"template">;
  readonly user: Omit<Strings<"user">, "service_password"> & { readonly service_password: string | Error };
  readonly server: Strings<"server">;
  readonly nomad: Strings<"nomad">;
  /** The template variables that apply on this server. */
  readonly var: Readonly<Record<string, string | Error>>;
  /** The space's custom fields. Other names are empty. */
  readonly custom: Readonly<Record<string, string>>;
}

/** Converts a space's values to the root value of the template language. */
export function rootValue(values: JobValues): ValueMap {
  const groups = Object.entries(values).map(([group, members]): [string, Value] => {
    const entries = Object.entries<string | boolean | Error>(members).map(([key, text]): [string, Value] => {
      if (typeof text === "boolean") return [key, text];
      if (text instanceof Error) return [key, new Unavailable(text.message)];
      const path = `${group}.${key}`;
      return [
        key,
        new Text([{ text, name: `.${path}`, escapes: 0, identity: identityToken(path, values.template.id) }]),
      ];
    });
    return [group, new ValueMap(new Map(entries), group === "custom" ? { fallback: () => Text.EMPTY } : {})];
  });
  return new ValueMap(new Map(groups));
}

/** Creates a root value for validation. `sample` supplies each string by its name, such as `.custom.size`. */
export function sampleRootValue({ sample, firstBoot }: { sample(name: string): string; firstBoot: boolean }): ValueMap {
  const valueOf = (path: string) =>
    new Text([{
      text: sample(`.${path}`),
      name: `.${path}`,
      escapes: 0,
      identity: identityToken(path, ""),
      isSample: true,
    }]);
  const groups = new Map<string, Value>();
  for (const [group, keys] of Object.entries(NAMES)) {
    const members = new Map<string, Value>(keys.map((key) => [key, valueOf(`${group}.${key}`)]));
    if (group === "space") members.set("first_boot", firstBoot);
    groups.set(group, new ValueMap(members));
  }
  for (const group of ["var", "custom"]) {
    // One entry makes the body of a `range` run.
    const entry = new Map([["*", valueOf(`${group}.*`)]]);
    groups.set(group, new ValueMap(entry, { keys: entry, fallback: (key) => valueOf(`${group}.${key}`) }));
  }
  return new ValueMap(groups);
}
