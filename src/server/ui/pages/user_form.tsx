import type { FC } from "hono/jsx";
import { KINDS, type User } from "../../../model/resources/mod.ts";
import type { FormBody, Input } from "../form_body.ts";
import { Control, Controls, inputOf, labelsOf, readFields, TitledPart } from "../general_form.tsx";
import type { FormView } from "../page_overrides.ts";
import { CheckField, Section, TextField } from "../parts/fields.tsx";
import { textOf } from "../values.ts";

/** Field labels for the form and its error summary. */
export const USER_LABELS = labelsOf(KINDS.users);

const { fields: FIELDS } = KINDS.users;
const LIMITS = ["max_spaces", "compute_units", "storage_units"] as const;
/** The fields that users edit in their own profile. Their SSH keys have a page of their own. */
export const PREFERENCES = [
  "preferred_shell",
  "timezone",
  "github_username",
  "git_name",
  "git_email",
  "dotfiles_repo",
] as const;

/** Converts a user to form values. */
export function userInput(user: User): Input {
  return inputOf(KINDS.users, user);
}

/** Reads the fields that need custom parsing. */
export function readUser(form: FormBody, user: User | undefined): Input {
  const password = form.text("password");
  return {
    ...(password !== "" && { password }),
    // A form that is resubmitted after a sign-in lacks the field, and must ask for the password again.
    no_password: user === undefined && form.has("password") && password === "" ? true : undefined,
    // These fields are absent when users edit themselves, and must then stay unchanged.
    ...(form.flag("sign_in_offered") ? {} : { email: undefined, active: undefined }),
    oidc_subject: form.flag("sso_offered") ? form.text("oidc_subject") : undefined,
  };
}

/** The fields that users change themselves. */
export function readPreferences(form: FormBody): Input {
  return readFields(FIELDS, form, PREFERENCES);
}

/** The form of one user. */
export const UserForm: FC<{ view: FormView<User>; usesSso: boolean; ssoOnly: boolean }> = (
  { view, usesSso, ssoOnly },
) => {
  const { values, errors, item, principal } = view;
  const self = item?.id === principal.userId;
  return (
    <>
      <TextField
        name="username"
        label={USER_LABELS.username}
        value={textOf(values.username)}
        required
        autocomplete="off"
        errors={errors}
        hint="2 to 64 letters, digits, dots and hyphens, beginning with a letter."
      />
      {self
        ? (
          <p class="small quiet">
            Change your own email and password under <a href="/account">My account</a>.
          </p>
        )
        : (
          <>
            <TextField
              name="email"
              label={USER_LABELS.email}
              inputmode="email"
              value={textOf(values.email)}
              required
              autocomplete="off"
              errors={errors}
            />
            <TextField
              name="password"
              label={USER_LABELS.password}
              type="password"
              autocomplete="new-password"
              minlength={8}
              errors={errors}
              hint={item === undefined
                ? ssoOnly
                  ? "Leave empty: this server only allows single sign-on."
                  : "Leave empty to get a sign-in link that you can send instead. Otherwise at least 8 characters."
                : "At least 8 characters. Leave empty to keep the current password. Changing it revokes all " +
                  "sessions and API tokens."}
            />
            <input type="hidden" name="sign_in_offered" value="true" />
            <CheckField name="active" label={USER_LABELS.active} checked={values.active === true} errors={errors} />
          </>
        )}
      {usesSso && item !== undefined && !self && (
        <>
          <input type="hidden" name="sso_offered" value="true" />
          <Control name="oidc_subject" field={FIELDS.oidc_subject} view={view} />
        </>
      )}
      <Controls fields={FIELDS} names={["roles", "groups"]} view={view} />
      <Preferences values={values} errors={errors} />
      <Control name="ssh_public_key" field={FIELDS.ssh_public_key} view={view} />
      <TitledPart part={FIELDS.max_spaces.part!}>
        {LIMITS.map((name) => <Control name={name} field={FIELDS[name]} view={view} />)}
      </TitledPart>
    </>
  );
};

/** Preference fields, shared with the account page. */
export const Preferences: FC<{ values: Input; errors: FormView<User>["errors"] }> = ({ values, errors }) => (
  <Section title="Preferences">
    <Controls fields={FIELDS} names={PREFERENCES} view={{ values, errors, choices: { role: [], group: [] } }} />
  </Section>
);
