import { z } from "zod";
import { emptyAsOmitted, line, list, nullAsOmitted } from "../../base/mod.ts";
import { EgressInput, repositoryUrl } from "../resources/mod.ts";
import { SHELLS } from "./space.ts";

/** Upstream knot's limit. */
const DESCRIPTION_CHARACTERS_MAX = 1_024;
const NOTE_CHARACTERS_MAX = 16_384;
const CUSTOM_FIELDS_MAX = 100;
const VALUE_CHARACTERS_MAX = 4_096;

/** Names that would collide with routes under `/spaces/` and `/api/spaces/`. */
const RESERVED_NAMES = ["create", "deleted"];

const name = line.min(2).max(64).refine(
  (text) => /^[a-z][a-z\d-]*$/i.test(text) && !text.includes("--"),
  "must be letters, digits and single hyphens, with a letter first",
).refine((text) => !RESERVED_NAMES.includes(text.toLowerCase()), "is reserved: choose another name");

const customField = z.object({ name: line.min(1).max(64), value: z.string().max(VALUE_CHARACTERS_MAX).default("") });

/** Input of `PUT /api/spaces/{id}` and the edit form. Upstream's other fields are ignored. */
export const SpaceChange = z.object({
  name,
  description: nullAsOmitted(z.string().trim().max(DESCRIPTION_CHARACTERS_MAX)),
  note: nullAsOmitted(z.string().max(NOTE_CHARACTERS_MAX)),
  template_id: line.min(1).max(64),
  shell: emptyAsOmitted(z.enum(SHELLS)),
  icon_url: nullAsOmitted(line.max(512)),
  repo: nullAsOmitted(repositoryUrl),
  branch: nullAsOmitted(line.max(255)),
  custom_fields: list(customField, CUSTOM_FIELDS_MAX),
  egress: nullAsOmitted(EgressInput),
  /** The host server. Chosen automatically if omitted. */
  selected_node_id: emptyAsOmitted(line.max(64)),
}).partial();

/** Input of `POST /api/spaces` and the creation form. */
export const NewSpace = SpaceChange.required({ name: true, template_id: true }).extend({
  /** The owner's ID or name. Defaults to the caller. */
  user_id: emptyAsOmitted(line.max(320)),
  /** Defaults to this server's zone, or the nearest one that can run the template. */
  zone: emptyAsOmitted(line.max(64)),
  /** Runs the whole setup, even if the host has a prebuild of the repository. */
  no_prebuild: nullAsOmitted(z.boolean()),
});
