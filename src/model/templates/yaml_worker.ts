/** The worker that parses long YAML documents. */
/// <reference lib="deno.worker" />
import { readText } from "./read_text.ts";
import type { YamlRequest, YamlResponse } from "./yaml_reader.ts";

self.onmessage = ({ data: { text, options } }: MessageEvent<YamlRequest>) => self.postMessage(readText(text, options));
self.postMessage({ kind: "ready" } satisfies YamlResponse);
