import type { Page } from "playwright-core";
import { OPERATOR, type Principal } from "../../src/model/accounts/mod.ts";
import { ADMIN_ROLE_ID } from "../../src/cluster/records/mod.ts";
import { SESSION_COOKIE } from "../../src/server/http/mod.ts";
import { CALLER, PASSWORD } from "../support/in_process/accounts_fixture.ts";
import type { UiServer } from "../support/browser/ui_server.ts";

/** The user who submits a form, and an unused name. */
export interface Sender {
  readonly server: UiServer;
  readonly principal: Principal;
  readonly sessionToken: string;
  readonly name: string;
}

/** A form under test. */
export interface FilledForm {
  readonly title: string;
  /** Creates the form's prerequisites and returns its URL. */
  open(sender: Sender): Promise<string>;
  /** Input values by field ID. */
  typed?(name: string): Readonly<Record<string, string>>;
  /** The label of a choice to select. */
  readonly ticked?: string;
  readonly button: string;
  /** The success message. */
  readonly done: RegExp;
  /** The kind of record that the form creates or deletes. */
  readonly recordKind?: string;
  readonly deletes?: string;
  /** Edits the first field concurrently. */
  concurrentWrite?(sender: Sender): Promise<{ readonly kind: string }>;
}

let senders = 0;

/** A new administrator. */
export async function newSender(server: UiServer): Promise<Sender> {
  const name = `a${++senders}`;
  await server.user(name, { roles: [ADMIN_ROLE_ID] });
  return { server, name, ...await server.signIn(name) };
}

/** Signs in, replacing the browser's current session. */
export async function signInAs(page: Page, { server, sessionToken }: Sender): Promise<void> {
  await page.goto("about:blank"); // A live page would reload without its cookies, and delay the next navigation.
  await page.context().clearCookies();
  await page.context().addCookies([{ name: SESSION_COOKIE, value: sessionToken, url: server.url }]);
}

type Outcome = Promise<{ readonly kind: string; readonly id?: string }>;

async function idOf(created: Outcome): Promise<string> {
  const outcome = await created;
  if (outcome.id === undefined) throw new Error(JSON.stringify(outcome));
  return outcome.id;
}

/** The create and edit forms of a record kind. */
export interface RecordForms {
  readonly path: string;
  readonly singular: string;
  readonly kind: string;
  typed(name: string): Readonly<Record<string, string>>;
  /** Returns the edited field, its new value, and a conflicting value. */
  edited(name: string): readonly [field: string, typed: string, concurrentWrite: unknown];
  make(server: UiServer, name: string): Outcome;
  update(server: UiServer, id: string, input: object): Promise<{ readonly kind: string }>;
}

function formsOf(kind: RecordForms): FilledForm[] {
  const { path, singular, edited } = kind;
  const ids = new Map<string, string>();
  const open = (page: string) => async ({ server, name }: Sender) => {
    const id = await idOf(kind.make(server, `old${name}`));
    ids.set(name, id);
    return `${path}/${id}/${page}`;
  };
  return [
    {
      title: `new ${singular}`,
      open: () => Promise.resolve(`${path}/create`),
      typed: (name) => kind.typed(`new${name}`),
      button: `Create ${singular}`,
      done: new RegExp(`Created ${singular} “new`),
      recordKind: kind.kind,
    },
    {
      title: `edit of a ${singular}`,
      open: open("edit"),
      typed(name) {
        const [field, text] = edited(name);
        return { [field]: text };
      },
      button: "Save",
      done: new RegExp(`Saved ${singular} “old`),
      concurrentWrite({ server, name }) {
        const [field, , other] = edited(name);
        return kind.update(server, ids.get(name)!, { [field]: other });
      },
    },
    {
      title: `deletion of a ${singular}`,
      open: open("delete"),
      button: `Delete ${singular}`,
      done: new RegExp(`Deleted ${singular} “old|This ${singular} has been deleted`),
      deletes: kind.kind,
    },
  ];
}

/** All record kinds in the web UI. */
export const KINDS: readonly RecordForms[] = [
  {
    path: "/users",
    singular: "user",
    kind: "user",
    typed: (name) => ({ username: name, email: `${name}@example.com`, password: PASSWORD }),
    edited: () => ["github_username", "octocat", "hubot"],
    make: async ({ user }, name) => ({ kind: "created", id: await user(name) }),
    update: ({ resources }, id, input) => resources.users.update(OPERATOR, id, input),
  },
  {
    path: "/groups",
    singular: "group",
    kind: "group",
    typed: (name) => ({ name, max_spaces: "3" }),
    edited: () => ["max_spaces", "7", 8],
    make: ({ resources }, name) => resources.groups.create(OPERATOR, { name }),
    update: ({ resources }, id, input) => resources.groups.update(OPERATOR, id, input),
  },
  {
    path: "/roles",
    singular: "role",
    kind: "role",
    typed: (name) => ({ name }),
    edited: (name) => ["name", `oldtyped${name}`, `oldrival${name}`],
    make: ({ resources }, name) => resources.roles.create(OPERATOR, { name, permissions: [] }),
    update: ({ resources }, id, input) => resources.roles.update(OPERATOR, id, input),
  },
  {
    path: "/templates",
    singular: "template",
    kind: "template",
    typed: (name) => ({ name, job: "image: go\n\n# <b>&amp; text\n" }),
    edited: () => ["job", "image: node\n", "image: python\n"],
    make: ({ resources }, name) => resources.templates.create(OPERATOR, { name, platform: "docker" }),
    update: ({ resources }, id, input) => resources.templates.update(OPERATOR, id, input),
  },
  {
    path: "/variables",
    singular: "variable",
    kind: "template_variable",
    typed: (name) => ({ name, value: " two\nlines " }),
    edited: () => ["value", "typed", "rival"],
    make: ({ resources }, name) => resources.variables.create(OPERATOR, { name, value: "old\r\ntext\r\n", zones: [] }),
    update: ({ resources }, id, input) => resources.variables.update(OPERATOR, id, input),
  },
];

/** Creates the template for the space forms. */
async function template({ resources: { templates } }: UiServer): Promise<string> {
  const job = "image: box:1\n";
  return templates.get(OPERATOR, "Box")?.id ??
    await idOf(templates.create(OPERATOR, { name: "Box", platform: "container", job }));
}

const [newSpace, ...oldSpaces] = formsOf({
  path: "/spaces",
  singular: "space",
  kind: "space",
  typed: (name) => ({ name, description: "a trial" }),
  edited: () => ["description", "typed", "rival"],
  make: async (server, name) =>
    await server.spaces.service.create(OPERATOR, { name, user_id: "root", template_id: await template(server) }),
  update: ({ spaces }, id, input) => spaces.service.update(OPERATOR, id, input),
});

const account = (section: string) => () => Promise.resolve(`/account${section}`);

/** Creates another user with two sessions and two tokens, and returns their page. */
async function otherUser({ server, name }: Sender): Promise<string> {
  const id = await server.user(`other-${name}`);
  const { principal } = await server.signIn(`other-${name}`);
  await server.signIn(`other-${name}`);
  for (let count = 0; count < 2; count++) {
    await idOf(server.resources.tokens.create(principal, { name: "old", scopes: [], expires_after: "" }));
  }
  return `/users/${id}/edit`;
}

/** All forms that require sign-in and write data. */
export const FORMS: readonly FilledForm[] = [
  ...KINDS.flatMap(formsOf),
  {
    ...newSpace,
    open: async ({ server }) => `/spaces/create?template=${await template(server)}`,
    button: "Create and start",
  },
  ...oldSpaces,
  {
    title: "start of a space",
    async open({ server, name }) {
      const input = { name, user_id: "root", template_id: await template(server) };
      return `/spaces/${await idOf(server.spaces.service.create(OPERATOR, input))}`;
    },
    button: "Start",
    done: /Running/,
  },
  {
    title: "profile",
    open: account(""),
    typed: () => ({ github_username: "octocat" }),
    button: "Save profile",
    done: /Saved your profile/,
    concurrentWrite: ({ server, principal }) =>
      server.resources.users.update(OPERATOR, principal.userId, { github_username: "hubot" }),
  },
  {
    title: "new password",
    open: account("/security"),
    typed: () => ({ current_password: PASSWORD, password: "battery staple", password_again: "battery staple" }),
    button: "Change password",
    done: /Changed your password/,
  },
  {
    title: "new token",
    open: account("/tokens"),
    typed: (name) => ({ name: `token of ${name}` }),
    ticked: "Full access",
    button: "Create token",
    done: /Created token “token of/,
    recordKind: "api_token",
  },
  {
    title: "deletion of a token",
    async open({ server, principal }) {
      const id = await idOf(server.resources.tokens.create(principal, { name: "old", scopes: [], expires_after: "" }));
      return `/account/tokens/${id}/delete`;
    },
    button: "Delete token",
    done: /Deleted the token/,
    deletes: "api_token",
  },
  {
    title: "end of another session",
    async open({ server, name }) {
      await server.signIn(name);
      await server.signIn(name);
      return "/account/sessions";
    },
    button: `Revoke session of test from ${CALLER.ip}`,
    done: /Revoked the session/,
    deletes: "session",
  },
  {
    title: "revocation of another user's session",
    open: otherUser,
    button: `Revoke session of test from ${CALLER.ip}`,
    done: /Revoked the session/,
    deletes: "session",
  },
  {
    title: "deletion of another user's token",
    open: otherUser,
    button: "Delete token old",
    done: /Deleted the token/,
    deletes: "api_token",
  },
];
