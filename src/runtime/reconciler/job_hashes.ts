import type { Node } from "../../cluster/node/mod.ts";
import type { Template } from "../../model/resources/mod.ts";
import { shortHash, type Space } from "../../model/spaces/mod.ts";
import { type JobContainer, withoutRunnerHome } from "../../model/templates/mod.ts";
import { type ReadyJob, type RenderingDeps, tryRenderSpaceJob } from "./rendering.ts";

type Deps = RenderingDeps & { readonly node: Node };

/** Detects when a space's rendered job has changed. It renders a job again only after its inputs have changed. */
export class JobHashes {
  readonly #deps: Deps;
  /** The hash of each space's current job, and the inputs it was rendered from. */
  readonly #hashes = new Map<string, { readonly inputs: string; readonly hash: string | undefined }>();
  #variablesVersion = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Checks whether anything that the job depends on has changed since it was last rendered. */
  hasNewInputs(space: Space): boolean {
    return this.#hashes.get(space.space_id)?.inputs !== this.#inputsOf(space);
  }

  /** Marks all jobs for rendering again, after a variable has changed. */
  invalidate(): void {
    this.#variablesVersion++;
  }

  forget(spaceId: string): void {
    this.#hashes.delete(spaceId);
  }

  /** Returns the hash of a space's current job, or undefined if the job cannot be rendered. */
  async of(space: Space): Promise<string | undefined> {
    if (!this.hasNewInputs(space)) return this.#hashes.get(space.space_id)?.hash;
    const inputs = this.#inputsOf(space);
    const rendered = await tryRenderSpaceJob(this.#deps, space);
    const hash = rendered && hashJob(rendered.template, rendered.job);
    this.#hashes.set(space.space_id, { inputs, hash });
    return hash;
  }

  #inputsOf({ name, custom_fields, template_id, user_id, repo }: Space): string {
    const { node } = this.#deps;
    const versions = [node.get("template", template_id)?.version, node.get("user", user_id)?.version];
    return JSON.stringify([name, custom_fields, template_id, user_id, repo, versions, this.#variablesVersion]);
  }
}

/** Hashes a job independently of key order. The default container name is not part of the job. */
function hashJob(template: Template, job: ReadyJob): string {
  if ("nomad" in job) return shortHash(job.nomad);
  const { pull, podOverlay } = job, container = withoutRunnerHome(job.container);
  const services = job.services?.map((
    { name, container, pull, healthCheck },
  ) => [name, fieldsOf(container), pull, healthCheck]);
  const name = template.job.includes("container_name") && container.name;
  return shortHash([template.platform, fieldsOf(container), name, pull, ...[services, podOverlay].filter(Boolean)]);
}

function fieldsOf({ name: _, ...container }: JobContainer): unknown[] {
  return Object.entries(container).filter(([, value]) => value !== undefined).sort(([a], [b]) => a < b ? -1 : 1);
}
