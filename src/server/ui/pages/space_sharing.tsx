import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { type NamedShare, secretsWarning } from "../../../model/spaces/mod.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { pageBefore } from "../page_before.ts";
import { Card } from "../parts/card.tsx";
import { ErrorSummary, SelectField, TextField } from "../parts/fields.tsx";
import { Icon } from "../parts/icon.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { type FormErrors, formErrorsOf, rejectionText } from "../form_errors.ts";
import type { SignedIn, Site } from "../site.ts";
import type { SpaceView } from "../space_view.ts";

const LABELS = { shares: "Users", groups: "Group", user_id: "New owner" };

/** Renders the form that shares a space. */
export async function sharePage(
  c: Context<SignedIn>,
  site: Site,
  { space, path, template }: SpaceView,
  { users = "", group = "", formErrors }: { users?: string; group?: string; formErrors?: FormErrors } = {},
): Promise<Response> {
  const title = `Share “${space.name}”`;
  const errors = formErrors?.errors ?? {};
  const secrets = site.resources.personalSecrets.namesForSpace(space.space_id);
  const groups = (await site.resources.groups.list(c.var.principal)).map(({ id, name }) => ({
    value: id,
    label: name,
  }));
  const content = (
    <>
      <PageTitle title={title} up={{ label: space.name, path }} />
      <ErrorSummary message={formErrors?.message} errors={errors} labels={LABELS} />
      <form method="post" class="card">
        <p>Users you share with can start and stop the space, and use its terminal, SSH, editor and ports.</p>
        <p class="notice warn">
          <strong>Sharing exposes your generated Git SSH key</strong>{" "}
          and every other file and credential in the space. Removing a share does not take back what was copied.
        </p>
        {secrets.length > 0 && <p class="notice warn">{secretsWarning(secrets)}</p>}
        <p class="notice warn">
          <strong>Guests can also reach the ports of your other spaces</strong>{" "}
          from inside this one, including spaces that you have not shared.
        </p>
        {template?.groups.length
          ? <p>{`Only the groups of template “${template.name}” and their members can be added.`}</p>
          : null}
        <TextField
          name="shares"
          label={LABELS.shares}
          value={users}
          required={groups.length === 0}
          hint="Usernames or email addresses, separated by commas."
          autocomplete="off"
          errors={errors}
        />
        {groups.length === 0 ? null : (
          <SelectField
            name="groups"
            label={LABELS.groups}
            value={group}
            options={[{ value: "", label: "None" }, ...groups]}
            errors={errors}
          />
        )}
        <div class="row">
          <button class="button primary" type="submit">Share</button>
          <a class="button" href={path}>Cancel</a>
        </div>
      </form>
    </>
  );
  return await page(c, site, { title, active: "/spaces", status: formErrors?.status }, content);
}

/** Handles the form of {@link sharePage}. */
export async function shareSpace(c: Context<SignedIn>, site: Site, view: SpaceView): Promise<Response> {
  const form = await readForm(c);
  const users = form.line("shares"), group = form.line("groups");
  const input = { shares: users.split(/[\s,;]+/).filter(Boolean), groups: group === "" ? [] : [group] };
  const outcome = await site.spaces.sharing.share(c.var.principal, view.space, input);
  if (outcome.kind !== "updated") {
    return await sharePage(c, site, view, { users, group, formErrors: formErrorsOf(outcome, "space") });
  }
  setFlash(c, `Shared space “${view.space.name}”.`);
  return c.redirect(view.path, 303);
}

/** Handles the Remove and Leave buttons of {@link SharingCard}. */
export async function unshareSpace(c: Context<SignedIn>, site: Site, { space, path }: SpaceView): Promise<Response> {
  const form = await readForm(c);
  const input = form.line("group") === "" ? { shares: [form.line("user")] } : { groups: [form.line("group")] };
  const outcome = await site.spaces.sharing.unshare(c.var.principal, space, input);
  if (outcome.kind === "updated") setFlash(c, "Removed the share.");
  else setFlash(c, rejectionText(outcome, "space"), { problem: true });
  return c.redirect(site.spaces.service.get(c.var.principal, space.space_id) ? path : "/spaces", 303);
}

/** Handles a port's menus. */
export async function configurePort(c: Context<SignedIn>, site: Site, { space }: SpaceView): Promise<Response> {
  const form = await readForm(c);
  const chosen = ["visibility", "protocol", "host_header"].map((name) => [name, form.line(name)]);
  const request = { port: c.req.param("port") ?? "", input: Object.fromEntries(chosen.filter(([, value]) => value)) };
  const outcome = await site.spaces.sharing.configurePort(c.var.principal, space, request);
  if (outcome.kind !== "updated") setFlash(c, rejectionText(outcome, "space"), { problem: true });
  return c.redirect(pageBefore(c), 303);
}

/** Renders the form that transfers a space. */
export async function transferPage(
  c: Context<SignedIn>,
  site: Site,
  { space, path, status }: SpaceView,
  { user = "", formErrors }: { user?: string; formErrors?: FormErrors } = {},
): Promise<Response> {
  const title = `Transfer “${space.name}”`;
  const errors = formErrors?.errors ?? {};
  const content = (
    <>
      <PageTitle title={title} up={{ label: space.name, path }} />
      <ErrorSummary message={formErrors?.message} errors={errors} labels={LABELS} />
      <form method="post" class="card">
        <p class="notice warn">
          <strong>The new owner gets all files in the space's volumes, including any credentials.</strong>{" "}
          The container is recreated, so files outside volumes are lost. Shares end, ports become private, and personal
          secrets are removed. Custom fields are kept unless they look like credentials.
        </p>
        {status === "stopped" || status === "failed" ? null : <p>Stop the space before you transfer it.</p>}
        <TextField
          name="user_id"
          label={LABELS.user_id}
          value={user}
          hint="Username or email address."
          required
          autocomplete="off"
          errors={errors}
        />
        <div class="row">
          <button class="button bad" type="submit">Transfer space</button>
          <a class="button" href={path}>Cancel</a>
        </div>
      </form>
    </>
  );
  return await page(c, site, { title, active: "/spaces", status: formErrors?.status }, content);
}

/** Handles the form of {@link transferPage}. */
export async function transferSpace(c: Context<SignedIn>, site: Site, view: SpaceView): Promise<Response> {
  const user = (await readForm(c)).line("user_id");
  const outcome = await site.spaces.service.transfer(c.var.principal, view.space.space_id, { user_id: user });
  if (outcome.kind !== "updated") {
    return await transferPage(c, site, view, { user, formErrors: formErrorsOf(outcome, "space") });
  }
  const name = site.node.get("space", view.space.space_id)?.fields.name ?? view.space.name;
  const renamed = name === view.space.name ? "" : ` as “${name}”, because its name is taken`;
  setFlash(c, `Transferred space “${view.space.name}” to ${user}${renamed}.`);
  return c.redirect("/spaces", 303);
}

/** The users and groups that a space is shared with. `userId` is the viewer. */
export const SharingCard: FC<{ view: SpaceView; shares: readonly NamedShare[]; userId: string }> = (
  { view: { space, can }, shares, userId },
) => {
  if (shares.length === 0 && !can("share")) return <section id="sharing" data-live=""></section>;
  const more = can("share") ? <a href={`/spaces/${space.space_id}/share`}>Share</a> : undefined;
  return (
    <Card id="sharing" title="Shared with" more={more} live>
      {shares.length === 0 ? <p class="body quiet">This space is not shared.</p> : (
        <ul class="list">
          {shares.map(({ kind, id, name }) => (
            <li id={`share-${id}`}>
              <Icon name={kind === "group" ? "users" : "user"} />
              <span class="grow">{kind === "group" ? `${name} (group)` : name}</span>
              {id !== userId && !can("manage")
                ? null
                : (
                  <form method="post" action={`/spaces/${space.space_id}/unshare`}>
                    <button class="button" type="submit" name={kind} value={id}>
                      {id === userId ? "Leave" : (
                        <>
                          Remove<span class="visually-hidden">{` ${name}`}</span>
                        </>
                      )}
                    </button>
                  </form>
                )}
            </li>
          ))}
        </ul>
      )}
    </Card>
  );
};
