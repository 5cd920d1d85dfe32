import type { Child, FC } from "hono/jsx";
import { withTimeout } from "../../../base/mod.ts";
import { ConnectError } from "../../../runtime/connect/mod.ts";
import {
  describeSetupFailure,
  devContainerOf,
  isDevContainerSpace,
  SETUP_STEP_TITLES,
  setupOf,
  type SetupSummary,
} from "../../../model/spaces/mod.ts";
import { asSentence } from "../form_errors.ts";
import type { SpaceProps } from "../space_view.ts";
import { Card } from "./card.tsx";
import { type Errors, TextField } from "./fields.tsx";
import { LOG_TIMEOUT_MS, readTail } from "./space_log.tsx";
import { State } from "./state.tsx";

/** Renders the status and output of a space's setup, if it has any. */
export async function setupCard(props: SpaceProps): Promise<Child> {
  const { space, status, can } = props.view, setup = setupOf(props.site.node, space);
  // A live page can only update elements that it already has.
  if (setup.status === "none") return <section id="setup" data-live="" hidden></section>;
  const hasEnded = setup.status === "failed" || setup.status === "succeeded";
  const { directory } = devContainerOf(space) ?? setup;
  const facts = space.repo === "" ? {} : { Repository: space.repo, Branch: space.branch, Directory: directory };
  const output = await readOutput(props);
  const advice = isDevContainerSpace(space) && devContainerOf(space) === undefined
    ? "No dev container is running, but a terminal still opens beside it, where you can fix the cause."
    : "You can still use the space.";
  const isInHeader = props.view.derived.reason === describeSetupFailure(setup);
  // A rebuild supersedes a running setup.
  const canRebuild = status === "running" && isDevContainerSpace(space) && can("manage") &&
    !props.view.conflictWith("rebuild");
  return (
    <Card id="setup" title="Setup" more={<SetupStatus setup={setup} isCancelled={space.setup.cancelled} />} live>
      <div class="body stack tight" data-said={`Setup ${setup.status}`}>
        {setup.status === "failed" && <p>{isInHeader ? advice : asSentence(describeSetupFailure(setup))}</p>}
        <div class="row">
          <dl class="facts grow">
            {Object.entries(facts).filter(([, value]) => value !== "").map(([label, value]) => (
              <>
                <dt>{label}</dt>
                <dd>
                  <code>{value}</code>
                </dd>
              </>
            ))}
          </dl>
          {canRebuild && <a class="button" href={`/spaces/${space.space_id}/rebuild`}>Rebuild</a>}
          {hasEnded && status === "running" && can("operate") && (
            <form method="post" action={`/spaces/${space.space_id}/setup`}>
              <button class="button" type="submit">{setup.status === "failed" ? "Retry setup" : "Run again"}</button>
            </form>
          )}
        </div>
      </div>
      {output !== "" && (
        <div class="screen">
          <div class="tail" tabindex={0} role="region" aria-label="Setup output">
            <pre>{output}</pre>
          </div>
        </div>
      )}
    </Card>
  );
}

const SetupStatus: FC<{ setup: SetupSummary; isCancelled: boolean }> = ({ setup: { status, step }, isCancelled }) => {
  if (status === "failed") {
    return isCancelled ? <State kind="warn" label="Cancelled" /> : <State kind="bad" label="Failed" />;
  }
  if (status === "succeeded") return <State kind="good" label="Done" />;
  return <State kind={step === "" ? "off" : "busy"} label={step === "" ? "Waiting" : `${SETUP_STEP_TITLES[step]}…`} />;
};

async function readOutput(props: SpaceProps): Promise<string> {
  const { can, server, space } = props.view;
  if (space.setup.start === "") return "";
  if (!can("logs")) return "Reading the output requires the View Logs permission.";
  if (server.reach !== "reached") return `The output is on ${server.name}, which is unreachable.`;
  const reading = readTail(props, { source: "setup" }).catch((error) => ConnectError.from(error).message);
  return await withTimeout(props.site.clock, LOG_TIMEOUT_MS, reading) ?? `Waiting for the output from ${server.name}…`;
}

/** The repository and branch fields of a space's forms. */
export const RepositoryFields: FC<{ repo: string; branch: string; errors: Errors }> = ({ repo, branch, errors }) => (
  <div class="stack tight">
    <div class="fields">
      <TextField
        name="repo"
        label="Repository"
        value={repo}
        autocomplete="off"
        errors={errors}
        hint="A Git URL to clone into the space."
      />
      <TextField
        name="branch"
        label="Branch"
        value={branch}
        autocomplete="off"
        errors={errors}
        hint="A branch or tag. Empty for the default."
      />
    </div>
    <p class="small quiet">
      For a private repository, add <a href="/account/git-key">your Git key</a> to the Git server, or store{" "}
      <a href="/account/git-credentials">an access token</a>. Setup may run the repository's code with them and with
      your secrets, so use only repositories that you trust.
    </p>
  </div>
);
