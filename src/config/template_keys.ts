import { z } from "zod";
import { label } from "./value.ts";

/** Keys whose only purpose is to appear in templates as `.server` values. */
export const TEMPLATE_KEYS = {
  "server.agent_endpoint": {
    schema: label({ lengthMax: 512 }),
    form: "text",
    flag: "agent-endpoint",
    environment: "KNOT_AGENT_ENDPOINT",
    placeholder: "ADDRESS",
    help: "value of .server.agent_endpoint in templates; nothing listens there",
  },
  "server.base_image.registry_url": {
    schema: label({ lengthMax: 512 }),
    form: "text",
    flag: "base-image-registry",
    environment: "KNOT_BASE_IMAGE_REGISTRY",
    placeholder: "PREFIX",
    help: "value of .server.base_image_registry in templates (default upstream knot's images)",
  },
  "server.base_image.registry_user": {
    schema: label({ lengthMax: 512 }),
    form: "text",
    flag: "base-image-registry-user",
    environment: "KNOT_BASE_IMAGE_REGISTRY_USER",
    placeholder: "NAME",
    help: "value of .server.base_image_registry_user in templates",
  },
  "server.base_image.registry_password": {
    schema: z.string("must be a string"),
    form: "text",
    flag: "base-image-registry-password",
    environment: "KNOT_BASE_IMAGE_REGISTRY_PASSWORD",
    placeholder: "SECRET",
    help: "value of .server.base_image_registry_password in templates",
    secret: true,
  },
} as const;

type TemplateKeyValues = Record<keyof typeof TEMPLATE_KEYS, string>;

/** Defaults of {@link TEMPLATE_KEYS}, the same as upstream's. */
export const TEMPLATE_DEFAULTS: TemplateKeyValues = {
  "server.agent_endpoint": "",
  "server.base_image.registry_url": "registry-1.docker.io/paularlott",
  "server.base_image.registry_user": "",
  "server.base_image.registry_password": "",
};

/** The configured `.server` values, by their names in templates. */
export type TemplateConfig = Readonly<
  Record<"agent_endpoint" | "base_image_registry" | "base_image_registry_user" | "base_image_registry_password", string>
>;

/** Builds the section from validated values. */
export function templateConfig(values: TemplateKeyValues): TemplateConfig {
  return {
    agent_endpoint: values["server.agent_endpoint"],
    base_image_registry: values["server.base_image.registry_url"].replace(/^https?:\/\/|\/$/g, ""),
    base_image_registry_user: values["server.base_image.registry_user"],
    base_image_registry_password: values["server.base_image.registry_password"],
  };
}
