import { type LinkService, validatedService } from "../../src/cluster/links/mod.ts";
import { closeStream, Multiplexer, streamPair } from "../../src/channels/mod.ts";
import type { MoveLinks } from "../../src/runtime/moves/mod.ts";

/** Creates the links of two servers. Whatever member one of them addresses, the other one responds. */
export function linkedPair(): MoveLinks[] {
  const services = [0, 1].map(() => new Map<string, LinkService>());
  return [0, 1].map((side) => {
    const links: MoveLinks = {
      serve: (name, schema, handler) => void services[side].set(name, validatedService(name, schema, handler)),
      serveCall: (name, schema, handler) =>
        links.serve(
          name,
          schema,
          async (incoming, from) => closeStream(incoming.accept(await handler(incoming.request, from))),
        ),
      open(_id, name, request) {
        const [near, far] = streamPair();
        new Multiplexer(far, { role: "server", onChannel: (incoming) => services[1 - side].get(name)!(incoming, "") });
        return new Multiplexer(near, { role: "client" }).open(request);
      },
      async call(id, name, request) {
        const { stream, response } = await links.open(id, name, request);
        await closeStream(stream);
        return response;
      },
    };
    return links;
  });
}
