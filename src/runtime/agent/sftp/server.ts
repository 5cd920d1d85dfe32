import { EXTENSIONS } from "./extensions.ts";
import { encodePacket, type PacketReader, PacketType, readPackets, type Reply, SftpError, Status } from "./packet.ts";
import { REQUESTS } from "./requests.ts";
import { SftpContext } from "./context.ts";

const SFTP_VERSION = 3;

/**
 * Executes SFTP requests in order and yields their responses, until the input ends.
 *
 * @throws {SftpError} if the input cannot be split into requests.
 */
export async function* serveSftp(input: AsyncIterable<Uint8Array>, home: string): AsyncGenerator<Uint8Array> {
  const context = new SftpContext(home);
  try {
    for await (const request of readPackets(input)) {
      const type = request.uint8();
      if (type === PacketType.Init) {
        const extensions = [...EXTENSIONS].flatMap(([name, { version }]) => [name, version]);
        yield encodePacket(PacketType.Version, [SFTP_VERSION, ...extensions]);
        continue;
      }
      const id = request.uint32();
      const reply = await execute(type, request, context);
      yield encodePacket(reply.type, [id, ...reply.fields]);
    }
  } finally {
    await context.closeAll();
  }
}

async function execute(type: number, request: PacketReader, context: SftpContext): Promise<Reply> {
  try {
    const handle = type === PacketType.Extended ? EXTENSIONS.get(request.string())?.handle : REQUESTS[type];
    if (!handle) return statusReply(Status.Unsupported, "Operation unsupported");
    return await handle(request, context) ?? statusReply(Status.Ok, "Success");
  } catch (error) {
    return statusReply(statusOf(error), error instanceof Error ? error.message : String(error));
  }
}

function statusReply(status: number, message: string): Reply {
  return { type: PacketType.Status, fields: [status, message, ""] };
}

function statusOf(error: unknown): number {
  if (error instanceof SftpError) return error.status;
  const { code } = Object(error);
  if (["ENOENT", "ENOTDIR", "ELOOP"].includes(code)) return Status.NoSuchFile;
  return ["EACCES", "EPERM"].includes(code) ? Status.PermissionDenied : Status.Failure;
}
