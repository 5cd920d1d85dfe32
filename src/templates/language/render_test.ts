import assert from "node:assert/strict";
import { type Mistake, renderTemplate, syntaxMistake } from "./render.ts";
import { Names, Text, type Value } from "./value.ts";
import { recordTiming } from "../../../tests/timings.ts";

const typed = (text: string) => new Text([{ text, name: "", escapes: 0 }]);
const group = (values: Record<string, Value>, isOpen = false) => new Names(new Map(Object.entries(values)), isOpen);

const VALUES = group({
  space: group({ id: typed("0193a"), name: typed("web"), first_boot: true }),
  user: group({ username: typed("ana"), email: typed('"ana" <a@b.c>'), nick: typed("") }),
  custom: group({ branch: typed("main"), cpus: typed("4"), empty: typed("") }, true),
});

/** What people read in the end. */
function render(template: string): string | readonly Mistake[] {
  const rendered = renderTemplate(template, { values: VALUES, typed: ({ text }) => text });
  return rendered.kind === "rendered" ? rendered.text : rendered.mistakes;
}

Deno.test("templates give what Go's text/template gives", () => {
  for (
    const [template, text] of [
      ["", ""],
      ["a $ { }} ${ b", "a $ { }} ${ b"],
      ["${{ .user.username }}-${{.space.name}}", "ana-web"],
      ["${{ $.user.username }}", "ana"],
      ["${{ (.user).username }}", "ana"],
      ["${{ .user.username\n}}", "ana"],
      ["a  ${{- .space.name -}}  \n b", "aweb" + "b"],
      ["a ${{/* a ${{ remark }} */}} b", "a  b"],
      ["a ${{- /* a remark */ -}} b", "ab"],
      ['${{ "}}" }}', "}}"],
      ["${{ `a\\b` }}", "a\\b"],
      ['${{ "a\\tb\\u0041" }}', "a\tbA"],
      ["${{ 12 }} ${{ -3 }} ${{ 0x1F }} ${{ 1.5 }} ${{ true }}", "12 -3 31 1.5 true"],
      ["${{ if .user.nick }}a${{ else }}b${{ end }}", "b"],
      ["${{ if .user.nick }}a${{ else if .space.first_boot }}b${{ else }}c${{ end }}", "b"],
      ["${{ if 0 }}a${{ else if .user.nick }}b${{ end }}", ""],
      ["${{ with .user }}${{ .username }}${{ $.space.name }}${{ end }}", "anaweb"],
      ["${{ with .user.nick }}a${{ else }}${{ .space.name }}${{ end }}", "web"],
      ["${{ with $x := .space.name }}${{ . }}${{ $x }}${{ end }}", "webweb"],
      ["${{ range .custom }}[${{ . }}]${{ end }}", "[main][4][]"],
      ["${{ range $v := .custom }}[${{ $v }}]${{ end }}", "[main][4][]"],
      ["${{ range $k, $v := .custom }}${{ $k }}=${{ $v }};${{ end }}", "branch=main;cpus=4;empty=;"],
      ["${{ range map }}a${{ else }}b${{ end }}", "b"],
      ["${{ range 3 }}${{ . }}${{ end }}", "012"],
      ["${{ $x := 1 }}${{ if true }}${{ $x = 2 }}${{ $y := 3 }}${{ end }}${{ $x }}", "2"],
      ["${{ $x := 1 }}${{ if true }}${{ $x := 2 }}${{ end }}${{ $x }}", "1"],
      ["${{ and 1 0 2 }} ${{ and 1 2 }} ${{ or 0 .user.nick 3 }} ${{ not 0 }}", "0 2 3 true"],
      ["${{ if or .custom.branch (index .user.nick 5) }}a${{ end }}", "a"],
      ['${{ eq .space.name "a" "web" }} ${{ ne 1 2 }} ${{ eq 1 1 }}', "true true true"],
      ['${{ lt 1 2 }}${{ le 2 2 }}${{ gt "a" "b" }}${{ ge "b" "a" }}', "truetruefalsetrue"],
      ["${{ len .space.name }} ${{ len .custom }}", "3 3"],
      ['${{ index .custom "branch" }} ${{ index . "user" "username" }} ${{ index "abc" 1 }}', "main ana 98"],
      ["${{ slice .space.id 1 3 }} ${{ slice .space.id 2 }}", "19 93a"],
      ['${{ print 1 2 "a" "b" 3 4 }}|${{ println "a" 1 "b" }}', "1 2a" + "b3 4|a 1 b\n"],
      [
        '${{ printf "%s-%03d|%5s|%-5s|%q|%.2f|%%|%v|%t" .space.name 7 "a" "b" "c\\"" 1.5 2 true }}',
        'web-007|    a|b    |"c\\""|1.50|%|2|true',
      ],
      ['${{ printf "%.2s" "abc" }}', "ab"],
      ['${{ .space.name | toUpper | printf "%s%s" "a" }}', "aWEB"],
      ['${{ "A" | toLower }}${{ (map "a" (map "b" 1)).a.b }}', "a1"],
      ['${{ json (map "b" 1 "a" "x\\"" "c" true) }}', '{"a":"x\\"","b":1,"c":true}'],
      ['${{ quote "a\\"b" }}', 'a\\"b'],
    ]
  ) assert.deepEqual(render(template), text, template);
});

Deno.test("templates are kinder than Go's where people compare, cut and quote", () => {
  for (
    const [template, text] of [
      ["${{ eq .custom.cpus 4 }} ${{ lt .custom.cpus 16 }}", "true true"],
      ["${{ slice .space.name 0 8 }}", "web"],
      ["${{ .custom.unset }}", ""],
      ['${{ or .var.branch "main" }}', "main"],
      ['${{ printf "%03d" .custom.cpus }}', "004"],
      ["${{ /* a remark */ }}", ""],
      ["${{ if and .usr.name (eq .no.name `x`) }}a${{ end }}", ""],
      ["${{ with .no }}a${{ else }}b${{ end }}", "b"],
    ]
  ) assert.deepEqual(render(template), text, template);
});

Deno.test("a mistake is named, with its line and what was meant", () => {
  for (
    const [template, line, message] of [
      ["a\n${{ .usr.username }}", 2, 'there is no value .usr, did you mean "user"?'],
      ["a\n${{ .user.usernme\n }}", 2, 'there is no value .user.usernme, did you mean "username"?'],
      ["${{ .user.username.x }}", 1, "there is no value .user.username.x"],
      ["${{ with .user }}${{ .custom.branch }}${{ end }}", 1, 'there is no value .custom, did you mean "$.custom"?'],
      ["${{ $x := .no }}\n${{ $x }}", 1, "there is no value .no"],
      ["${{ toUpper .no }}", 1, "there is no value .no"],
      ["${{ range .no }}${{ end }}", 1, "there is no value .no"],
      ["${{ .user }}", 1, "this is a group of values, not one; name one of them, such as .username"],
      ["\n${{ toUppr .user }}", 2, 'there is no function "toUppr", did you mean "toUpper"?'],
      ["${{ username }}", 1, 'there is no function "username"; a text needs quotes, a value a dot before it'],
      ["${{ toUpper }}", 1, "wrong number of inputs, write it as in (toUpper .space.name)"],
      ["${{ and not .user }}", 1, '"not" needs parentheses here, as in (not .custom.a)'],
      ["${{ if .user }}", 1, '"if" has no "end"'],
      ["${{ if .user }}${{ else }}", 1, '"else" has no "end"'],
      ["${{ if 1 }}\n${{ else }}${{ else }}${{ end }}", 2, 'a second "else"'],
      ["\n${{ end }}", 2, '"end" without "if", "with" or "range"'],
      ["${{ if }}a${{ end }}", 1, "a value is missing"],
      ["${{ }}", 1, '"${{ }}" is empty'],
      ["a\n${{ .user", 2, '"${{" has no "}}"'],
      ["${{ /* a }}", 1, 'a comment has no "*/"'],
      ["${{ 'a' }}", 1, 'texts stand in double quotes, such as "main"'],
      ['${{ "a }}', 1, "a text has no end"],
      ["${{ (.user }}", 1, '"(" has no ")"'],
      ["${{ .user .space }}", 1, 'unexpected ".space"'],
      ["${{ .user | .space }}", 1, 'behind "|" there must be a function'],
      ["${{ $x }}", 1, "there is no variable $x"],
      ["${{ $x = 1 }}", 1, 'there is no variable $x; ":=" makes one'],
      ['${{ template "a" }}', 1, '"template" has no place in a job'],
      ["${{ printf .custom.branch }}", 1, 'printf begins with a text of the template, such as "%s-%s"'],
      ['${{ printf "%s" }}', 1, "printf has no value for %s"],
      ['${{ printf "%x" 1 }}', 1, "printf does not know %x; there are %s, %v, %d, %f, %q, %t and %%"],
      ["${{ lt .custom.branch 3 }}", 1, "one of the values to compare is no number"],
    ] as const
  ) assert.deepEqual(render(template), [{ message, line }], template);
});

Deno.test("a line that was commented out may name what does not exist", () => {
  assert.equal(render("a\n  # - B=${{ .no.b }}${{ .user.username }}\n"), "a\n  # - B=ana\n");
  assert.deepEqual(render("a # ${{ .no }}"), [{ message: "there is no value .no", line: 1 }]);
});

Deno.test("all values that do not exist are told at once, twenty at most", () => {
  const found = render("${{ .a }}\n".repeat(30));
  assert.ok(Array.isArray(found));
  assert.deepEqual(found.map(({ line }) => line), Array.from({ length: 20 }, (_, i) => i + 1));
});

Deno.test("syntaxMistake() needs no values", () => {
  assert.equal(syntaxMistake("${{ .any.thing }}"), undefined);
  assert.equal(syntaxMistake("\n${{ if .any }}")?.line, 2);
});

Deno.test("lineAt() finds the line of the template", () => {
  const template = "a\n${{ range 2 }}\n  b\n${{- end }}\nc";
  const rendered = renderTemplate(template, { values: VALUES, typed: () => "" });
  assert.ok(rendered.kind === "rendered");
  const lines = ["a", "b", "c"].map((letter) => rendered.lineAt(rendered.text.lastIndexOf(letter)));
  assert.deepEqual(lines, [1, 3, 5]);
});

Deno.test("no template takes long, or gives a text without end", () => {
  const LONG = 256 * 1024;
  const hostile: Record<string, string> = {
    "loops in loops": "${{ range 1000000 }}".repeat(20) + "a" + "${{ end }}".repeat(20),
    "a long loop": "${{ range 1000000000 }}${{ end }}",
    "a long text in a loop": `\${{ range 1000 }}${"a".repeat(LONG / 2)}\${{ end }}`,
    "a text that doubles": '${{ $x := "aaaaaaaa" }}${{ range 100 }}${{ $x = print $x $x }}${{ end }}${{ $x }}',
    "a group that doubles": "${{ $x := map }}${{ range 100 }}${{ $x = map `a` $x `b` $x }}${{ end }}${{ json $x }}",
    "quotes of quotes": '${{ $x := "\\"" }}${{ range 100 }}${{ $x = quote $x }}${{ end }}${{ $x }}',
    "quotes of a typed text": "${{ $x := .user.email }}${{ range 100 }}${{ $x = quote $x }}${{ end }}${{ $x }}",
    "parentheses": `\${{ ${"(".repeat(900)} }}`,
    "fields of fields": `\${{ ${".a".repeat(900)} }}`,
    "pipes": `\${{ 1${" | print".repeat(450)} }}`,
    "blocks in blocks": "${{ if 1 }}".repeat(5_000),
    "many else": `\${{ if 0 }}${"${{ else if 0 }}".repeat(5_000)}\${{ end }}`,
    "many variables": "${{ $x := 1 }}".repeat(5_000),
    "words without end": `\${{ ${"a ".repeat(LONG / 2)} }}`,
    "placeholders without end": "${{ 1 }}".repeat(LONG / 8),
    "a long word": `\${{ ${"a".repeat(LONG)} }}`,
    "blanks": `\${{ ${" ".repeat(LONG)}`,
    "open texts": `\${{ ${'"a '.repeat(LONG / 3)}`,
    "many inputs": `\${{ $x := slice (print ${'"abcdefgh" '.repeat(900)}) 0 }}\${{ print ${"$x ".repeat(900)} }}`,
  };
  for (const [name, template] of Object.entries(hostile)) {
    const startedMs = performance.now();
    assert.notEqual(typeof render(template), "string", name);
    const elapsedMs = Math.round(performance.now() - startedMs);
    recordTiming("check a worst-case template", elapsedMs);
  }
});
