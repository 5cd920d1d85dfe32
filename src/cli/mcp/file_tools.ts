import { z } from "zod";
import { Mutex } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import { MAX_OUTPUT_LENGTH } from "./bounded_text.ts";
import { replaceText } from "./text_edit.ts";
import { defineTool, space, type Tool, type ToolContext } from "./tool.ts";
import { type ResponseOf } from "../client/remote.ts";

/** Leaves room for the line that says how to continue. */
const MAX_PAGE_LENGTH = MAX_OUTPUT_LENGTH - 200;

const path = z.string().min(1).describe("Absolute, or relative to the repository or home directory");

/** Agents send several edits at once, which would overwrite each other. */
const writes = new Mutex();

interface FileRequest {
  readonly space: string;
  readonly path: string;
  readonly content?: string;
  readonly offset?: number;
  readonly limit?: number;
}

type FileResponse = Required<Pick<ResponseOf<"POST /api/spaces/:id/files/read">, "content" | "total_lines">>;

/** The tools that read and change text files. */
export const FILE_TOOLS: readonly Tool[] = [
  defineTool({
    name: "read_file",
    description: "Read a text file, or a range of its lines.",
    effect: "read",
    reach: "space",
    input: {
      space,
      path,
      offset: z.int().min(1).default(1).describe("First line"),
      limit: z.int().min(1).default(2_000).describe("Number of lines"),
    },
    async run(request, context) {
      const { offset } = request, { output } = context;
      const { content, total_lines } = await readText(request, context);
      if (offset > total_lines) return output.append(`[The file has ${total_lines} lines]`);
      const cut = content.length > MAX_PAGE_LENGTH ? content.lastIndexOf("\n", MAX_PAGE_LENGTH) : content.length;
      const page = cut < 0 ? content.split("\n", 1)[0] : content.slice(0, cut);
      const next = offset + page.split("\n").length;
      output.append(page);
      if (next <= total_lines) output.append(`\n[The file has ${total_lines} lines. Continue with offset ${next}]`);
    },
  }),
  defineTool({
    name: "write_file",
    description: "Create or overwrite a text file. Missing directories are created.",
    effect: "destructive",
    reach: "space",
    input: { space, path, content: z.string() },
    async run(request, context) {
      await writes.run(() => callFiles("write", request, context));
      context.output.append(`Wrote ${request.path}`);
    },
  }),
  defineTool({
    name: "edit_file",
    description: "Replace exact text in a file. old_text must occur once, unless replace_all is set. " +
      "LF matches CRLF, and the file keeps its line endings.",
    effect: "destructive",
    reach: "space",
    input: { space, path, old_text: z.string().min(1), new_text: z.string(), replace_all: z.boolean().default(false) },
    run: ({ old_text, new_text, replace_all, ...file }, context) =>
      writes.run(async () => {
        const errorPrefix = `Cannot edit "${file.path}"`;
        const { content } = await readText(file, context);
        // The API replaces invalid bytes with this character, so writing the text back would change them.
        if (content.includes("\uFFFD")) {
          throw new CommandFailure(`${errorPrefix}: it is not valid UTF-8. Use run_command`);
        }
        const { text, matches } = replaceText(content, old_text, new_text);
        if (matches === 0) throw new CommandFailure(`${errorPrefix}: old_text was not found. Read the file again`);
        if (matches > 1 && !replace_all) {
          throw new CommandFailure(`${errorPrefix}: old_text occurs ${matches} times. Add context, or set replace_all`);
        }
        await callFiles("write", { ...file, content: text }, context);
        context.output.append(`Edited ${file.path}`);
      }),
  }),
];

async function readText(request: FileRequest, context: ToolContext): Promise<FileResponse> {
  const file = await callFiles("read", request, context);
  if (file.content.includes("\0")) throw new CommandFailure(`Cannot read "${request.path}": it is a binary file`);
  return file;
}

async function callFiles(
  operation: "read" | "write",
  { space, ...json }: FileRequest,
  { remote, signal }: ToolContext,
): Promise<FileResponse> {
  const errorPrefix = `Cannot ${operation} "${json.path}"`;
  const response = await remote.request(`POST /api/spaces/:id/files/${operation}`, {
    id: space,
    json,
    errorPrefix,
    isStream: true,
    signal,
  });
  if (!response.success) throw new CommandFailure(`${errorPrefix}: ${response.error}`);
  return { content: "", total_lines: 0, ...response };
}
