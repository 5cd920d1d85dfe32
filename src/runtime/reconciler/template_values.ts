import type { Node } from "../../cluster/node/mod.ts";
import { readFields } from "../../cluster/records/mod.ts";
import { SecretError } from "../../model/accounts/mod.ts";
import { PREBUILD_PASSWORD, type Template } from "../../model/resources/mod.ts";
import type { Space } from "../../model/spaces/mod.ts";
import type { JobValues } from "../../model/templates/mod.ts";

/** The `.server` values of templates. */
export interface ServerValues {
  readonly url: string;
  readonly zone: string;
  readonly timezone: string;
  /** With a leading dot and an optional port. */
  readonly wildcardDomain?: string;
  /** Further values from the configuration. */
  readonly configured?: Partial<JobValues["server"]>;
  /** The `.nomad` values. */
  readonly nomad?: { readonly dc: string; readonly region: string };
}

/** The fields of a space that a job can refer to. */
export type RenderableSpace = Pick<
  Space,
  "space_id" | "name" | "user_id" | "template_id" | "custom_fields" | "state" | "repo" | "setup" | "prebuild"
>;

const USER = { username: "", email: "", timezone: "UTC", service_password: "" };

/** Dependencies of {@link TemplateValues}. */
export interface TemplateValuesDeps {
  readonly node: Node;
  readonly server: ServerValues;
  /** Returns the variables that apply on this server, including protected ones. */
  readonly variables: () => JobValues["var"];
  /** Decrypts a secret field of a user record. */
  readonly decrypt: (ciphertext: string) => string | undefined;
}

/** The values that `${{ … }}` expressions can use on this server. */
export class TemplateValues {
  readonly #deps: TemplateValuesDeps;

  constructor(deps: TemplateValuesDeps) {
    this.#deps = deps;
  }

  /** Returns the values for one space, under upstream knot's names. */
  of(space: RenderableSpace, template: Pick<Template, "id" | "name" | "custom_fields">) {
    const { node, server: { wildcardDomain = "", nomad, configured, ...server }, variables, decrypt } = this.#deps;
    const user = readFields(node.get("user", space.user_id) ?? { fields: {} }, USER);
    const service_password = space.prebuild ? PREBUILD_PASSWORD : decrypt(user.service_password) ??
      SecretError.unreadableOn(node, `the service password of ${user.username}`);
    return {
      space: {
        id: space.space_id,
        name: space.name,
        stack: "",
        stack_prefix: "",
        first_boot: space.state?.has_started !== true,
      },
      template: { id: template.id, name: template.name },
      user: { id: space.user_id, ...user, service_password },
      server: {
        ...server,
        agent_endpoint: "",
        wildcard_domain: wildcardDomain,
        base_image_registry: "",
        base_image_registry_user: "",
        base_image_registry_password: "",
        ...configured,
      },
      nomad: { dc: nomad?.dc ?? "", region: nomad?.region ?? "" },
      var: variables(),
      // An omitted field is checked like an empty one. Otherwise "/srv/${{ .custom.team }}" would mount all of /srv.
      custom: Object.fromEntries([
        ...template.custom_fields.map(({ name }) => [name, ""]),
        ...space.custom_fields.map(({ name, value }) => [name, value]),
      ]),
    };
  }
}
