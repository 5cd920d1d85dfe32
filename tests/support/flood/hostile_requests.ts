/** A request with the most expensive body that its route allows. */
export interface HostileRequest {
  readonly name: string;
  readonly method: string;
  readonly path: string;
  readonly type: string;
  /** Builds the body. It may vary with `at`, because storing an unchanged value costs nothing. */
  body(at: number): Uint8Array<ArrayBuffer>;
}

/** Records that the requests change. */
export const TARGETS = { template: "flooded", variable: "flooded", user: "flooded" } as const;

const KIB = 1_024;
const JOB_BYTES = 256 * KIB, VALUE_BYTES = 1_024 * KIB, LONG_BODY_BYTES = 6_400 * KIB, FILE_BYTES = 2_048 * KIB;
/** Size of the form input that an error page echoes. */
const SHOWN_BYTES = 1_280 * KIB;
const JSON_TYPE = "application/json", PACKED = "application/msgpack", YAML = "application/yaml";
const ENCODED = "application/x-www-form-urlencoded", MULTIPART = "multipart/form-data; boundary=b";

const encoder = new TextEncoder();

/** Builds requests for all API and web UI routes that accept a body. */
export function hostileRequests(): HostileRequest[] {
  const same = (text: string | Uint8Array<ArrayBuffer>) => {
    const bytes = typeof text === "string" ? encoder.encode(text) : text;
    return () => bytes;
  };
  const validate = (name: string, job: string) => ({
    name: `validate ${name}`,
    method: "POST",
    path: "/api/templates/validate",
    type: JSON_TYPE,
    body: same(JSON.stringify({ platform: "docker", job, volumes: job })),
  });
  const many = `[${Array(4_900).fill("{}").join(",")}]`;
  const api = (method: string, path: string, text: string) => ({
    name: `${method} ${path}`,
    method,
    path,
    type: JSON_TYPE,
    body: same(text),
  });
  const form = (path: string, type: string, text: string) => ({
    name: `form ${path}`,
    method: "POST",
    path,
    type,
    body: same(text),
  });
  const lists = (...names: string[]) => `{${names.map((name) => `"${name}":${many}`).join(",")}}`;
  return [
    validate("pairs in one line", `{${filled(":,", JOB_BYTES - 2)}}`),
    validate("short keys", numbered((at) => `k${at.toString(36)}:\n`, JOB_BYTES)),
    validate("placeholders", filled("${{", JOB_BYTES)),
    validate("anchors", filled("- &a a\n", JOB_BYTES)),
    { ...api("POST", "/api/templates/import", ""), type: YAML, body: same(`{${filled(":,", FILE_BYTES - 2)}}`) },
    { ...api("POST", "/api/templates/import", ""), type: YAML, body: same(`name: x\nports: ${many}`) },
    api("POST", "/api/templates", escaped({ name: "", job: "a".repeat(JOB_BYTES) }, LONG_BODY_BYTES)),
    api("POST", "/api/templates", lists("custom_fields", "ports")),
    { ...api("POST", "/api/templates", ""), type: PACKED, body: same(packedNils(9_000, LONG_BODY_BYTES)) },
    {
      ...api("PUT", `/api/templates/${TARGETS.template}`, ""),
      body: (at) => {
        const [job, volumes] = [at, -at].map((seed) => `# ${changing(seed, JOB_BYTES - 16)}`);
        return encoder.encode(JSON.stringify({ job: `image: a ${job}`, volumes }));
      },
    },
    api("POST", "/api/templatevars", escaped({ name: "", value: "a".repeat(VALUE_BYTES) }, LONG_BODY_BYTES)),
    {
      ...api("PUT", `/api/templatevars/${TARGETS.variable}`, ""),
      body: (at) => encoder.encode(JSON.stringify({ value: changing(at, VALUE_BYTES), protected: at % 2 === 0 })),
    },
    api("POST", "/api/users", lists("groups", "roles")),
    api("PUT", `/api/users/${TARGETS.user}`, `{"ssh_public_key":"${filled("a a\\n", 16 * KIB)}","groups":${many}}`),
    api("POST", "/api/groups", lists("name", "max_spaces")),
    api("POST", "/api/roles", `{"name":"x","permissions":[${Array(9_000).fill(1).join(",")}]}`),
    api("POST", "/api/tokens", lists("name", "scopes")),
    api("POST", "/api/auth", `{"email":"${filled("a@", 30 * KIB)}","password":"${filled("x", 30 * KIB)}"}`),
    form("/templates/create", MULTIPART, multipart(rows(900), JOB_BYTES)),
    form(
      "/templates/create",
      MULTIPART,
      multipart([["intent", "check"], ["platform", "docker"], ["name", "x"]], JOB_BYTES),
    ),
    form("/variables/create", MULTIPART, multipart([["name", ""], ["value", filled("<", SHOWN_BYTES)]], 0)),
    form("/users/create", ENCODED, `ssh_public_key=${filled("%0A", 100 * KIB)}${"&groups=a".repeat(1_900)}`),
    form(`/groups/create`, ENCODED, `name=${filled("<", 60 * KIB)}`),
    form("/account/profile", ENCODED, `email=x&ssh_public_key=${filled("a+a%0A", 200 * KIB)}`),
    form("/account/profile", ENCODED, `email=x&base=${filled("%5B", 200 * KIB)}`),
  ];
}

function filled(part: string, bytes: number): string {
  return part.repeat(Math.floor(bytes / part.length));
}

function numbered(part: (at: number) => string, bytes: number): string {
  let text = "";
  for (let at = 0; text.length < bytes - 16; at++) text += part(at);
  return text;
}

/** Generates a poorly compressible string that differs for each `at`. */
function changing(at: number, bytes: number): string {
  let seed = at * 7_919 + 1;
  return numbered(() => `${(seed = (seed * 48_271) % 2_147_483_647).toString(36)} `, bytes);
}

/** Builds maximum-size JSON whose last field is fully escaped. */
function escaped(record: object, bytes: number): string {
  const text = JSON.stringify(record).slice(0, -1);
  return `${text},"x":"${filled("\\u0061", bytes - text.length - 8)}"}`;
}

/** Builds an array of nils, padded with a string to the body's size. */
function packedNils(count: number, bytes: number): Uint8Array<ArrayBuffer> {
  const packed = new Uint8Array(bytes).fill(0xc0, 3, 3 + count);
  packed.set([0xdc, (count + 1) >> 8, (count + 1) & 0xff]);
  packed[3 + count] = 0xdb;
  new DataView(packed.buffer).setUint32(4 + count, bytes - count - 8);
  return packed.fill(0x61, 8 + count);
}

/** Builds invalid template rows, all of which the error page echoes. */
function rows(count: number): Array<[string, string]> {
  return Array.from({ length: count }, () => [["custom_field_name", "1"], ["custom_field_description", "<"]] as const)
    .flat().map(([name, value]) => [name, value]);
}

function multipart(fields: ReadonlyArray<readonly [string, string]>, jobBytes: number): string {
  const texts = jobBytes === 0 ? [] : [["job", filled("? ? ?\n", jobBytes)], ["volumes", filled("<a\n", jobBytes)]];
  const parts = [...fields, ...texts].map(([name, value]) =>
    `--b\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`
  );
  return `${parts.join("")}--b--\r\n`;
}
