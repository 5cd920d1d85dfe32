import type { FC } from "hono/jsx";
import { egressCovers, egressEntries, type EgressPolicy } from "../../../model/templates/mod.ts";
import type { FormBody } from "../form_body.ts";
import { wordsOf } from "../values.ts";
import { CheckGroup, type Errors, Part, SelectField, TextArea } from "./fields.tsx";

/** Ready-made lists. A record stores their entries rather than their names, so that no upgrade widens a list. */
const PRESETS: Readonly<Record<string, readonly string[]>> = {
  "Everything public": ["internet"],
  "GitHub": ["github.com", "github.com:22", "api.github.com", "codeload.github.com", "*.githubusercontent.com"],
  "GitLab": ["gitlab.com", "gitlab.com:22"],
  "Bitbucket": ["bitbucket.org", "bitbucket.org:22", "api.bitbucket.org"],
  "npm and Yarn": ["registry.npmjs.org", "registry.yarnpkg.com", "repo.yarnpkg.com"],
  "PyPI": ["pypi.org", "files.pythonhosted.org"],
  "Go modules": ["proxy.golang.org", "sum.golang.org"],
  // The proxy redirects large modules there. It is a choice of its own, because anyone can have a bucket on that host.
  "Large Go modules": ["storage.googleapis.com"],
  "Rust": ["crates.io", "index.crates.io", "static.crates.io", "static.rust-lang.org"],
  "Maven and Gradle": ["repo.maven.apache.org", "repo1.maven.org", "*.gradle.org"],
  "RubyGems": ["rubygems.org", "index.rubygems.org"],
  "NuGet": ["api.nuget.org"],
  "Debian": ["deb.debian.org", "security.debian.org"],
  "Ubuntu": ["archive.ubuntu.com", "security.ubuntu.com", "ports.ubuntu.com"],
  "Alpine": ["dl-cdn.alpinelinux.org"],
  "Docker Hub": [
    "registry-1.docker.io",
    "auth.docker.io",
    "production.cloudflare.docker.com",
    "production.cloudfront.docker.com",
    "docker-images-prod.6aa30f8b08e16409b46e0173d6de2f56.r2.cloudflarestorage.com", // Anonymous and free accounts.
  ],
  "Dev container images": [
    "mcr.microsoft.com",
    "*.data.mcr.microsoft.com",
    "ghcr.io",
    "pkg-containers.githubusercontent.com",
  ],
};

/** Reads {@link EgressFields}. Returns undefined for a form without them, such as one that an older server rendered. */
export function readEgress(form: FormBody): string | string[] | undefined {
  if (!form.has("egress_mode")) return undefined;
  const mode = form.line("egress_mode"), checked = form.list("egress_presets");
  const entries = [
    ...Object.entries(PRESETS).flatMap(([name, entries]) => checked.includes(name) ? entries : []),
    ...form.text("egress").split(/[\s,]+/).filter(Boolean),
  ];
  // Filling in an empty list without selecting it must not leave the access open.
  const isImplied = mode === "open" && form.line("egress_shown") === "open" && entries.length > 0;
  return mode === "list" || isImplied ? [...new Set(entries)] : mode;
}

/** Summarizes a policy, which may not have been validated, in a few words. */
export function egressSummary(policy: unknown): string {
  if (!Array.isArray(policy)) return policy === "none" ? "none" : "open";
  return policy.length > 3 ? `${policy.length} destinations` : policy.join(", ") || "none";
}

/** The form section for a policy. `template` is set in a space's form, whose policy can only narrow its template's. */
export const EgressFields: FC<{ value: unknown; errors: Errors; template?: EgressPolicy; open?: boolean }> = (
  { value, errors, template = "open", open = false },
) => {
  const entries = wordsOf(value), mode = Array.isArray(value) ? "list" : egressSummary(value);
  const chosen = Object.keys(PRESETS).filter((name) => PRESETS[name].every((entry) => entries.includes(entry)));
  const others = entries.filter((entry) => !chosen.some((name) => PRESETS[name].includes(entry)));
  const isLimited = template !== "open";
  const offered = Object.keys(PRESETS).filter((name) =>
    chosen.includes(name) || egressEntries(PRESETS[name])!.every((entry) => egressCovers(template, entry))
  );
  return (
    <Part
      title="Outbound access"
      holds={isLimited && mode === "open" ? "as the template allows" : egressSummary(value)}
      open={open || errors.egress !== undefined}
    >
      {isLimited && <p>{`The template allows: ${[template].flat().join(", ")}. A space can only narrow that.`}</p>}
      <input type="hidden" name="egress_shown" value={mode} />
      <SelectField
        name="egress_mode"
        label="Connections to other hosts"
        value={mode}
        options={[
          { value: "open", label: isLimited ? "As the template allows" : "Open, including private networks" },
          { value: "list", label: "Only to the destinations below" },
          { value: "none", label: "None" },
        ]}
        hint={"A changed list applies without a restart. Restricting an open space stops it, and it then needs an " +
          "update, which discards files outside volumes."}
        errors={errors}
      />
      {offered.length > 0 && (
        <CheckGroup
          name="egress_presets"
          label="Common destinations"
          choices={offered.map((name) => ({ value: name, label: name, hint: PRESETS[name].join(", ") }))}
          chosen={chosen}
          errors={errors}
        />
      )}
      <TextArea
        name="egress"
        label="Destinations"
        value={others.join("\n")}
        code
        hint={"One per line: example.com or *.example.com for ports 80 and 443, example.com:22 for another port, " +
          "10.1.0.0/16 or 10.1.2.3:5432. A name with a private address needs its range too."}
        errors={errors}
      />
    </Part>
  );
};
