import assert from "node:assert/strict";
import { replaceText } from "./text_edit.ts";

const CASES: Record<string, [content: string, oldText: string, newText: string, expected: string, matches: number]> = {
  "LF matches CRLF": ["a\r\nb\r\nc\r\n", "a\nb", "x\ny\nz", "x\r\ny\r\nz\r\nc\r\n", 1],
  "CRLF matches LF": ["a\nb\nc\n", "a\r\nb", "x\r\ny", "x\ny\nc\n", 1],
  "lines that replace one line get the file's ending": ["a\r\nb\r\n", "b", "b\nc", "a\r\nb\r\nc\r\n", 1],
  "a match can start with a line ending": ["a\r\nb\r\n", "\nb", "", "a\r\n", 1],
  "a trailing CR is half a line ending": ["a\r\nb\r\n", "b\r", "c", "a\r\nc\r\n", 1],
  "each part of a mixed file keeps its ending": ["a\r\nb\r\nc\na\nb\n", "a\nb", "x\ny", "x\r\ny\r\nc\nx\ny\n", 2],
  "a file without line endings gets LF": ["a", "a", "a\nb", "a\nb", 1],
  "a byte order mark and a lone CR stay": ["\uFEFFa\rb\r\nc", "c", "$&", "\uFEFFa\rb\r\n$&", 1],
  "a conversion is literal": ["a\r\nb\r\n", "\r\n", "\n", "a\nb\n", 2],
  "missing text changes nothing": ["a\r\nb\n", "c", "d", "a\r\nb\n", 0],
};

for (const [title, [content, oldText, newText, text, matches]] of Object.entries(CASES)) {
  Deno.test(`editing text: ${title}`, () =>
    assert.deepEqual(replaceText(content, oldText, newText), { text, matches }));
}
