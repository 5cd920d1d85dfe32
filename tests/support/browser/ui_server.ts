import { apiRoutes } from "../../../src/server/api/mod.ts";
import { type UiFixture, uiFixture } from "../in_process/ui_fixture.ts";

/** Interval at which the fixture's clock advances. */
const TICK_MS = 100;

/** The web UI and API on a memory node, served on a real port with a running clock. */
export interface UiServer extends UiFixture {
  readonly url: string;
  /** Intercepts form submissions. Its argument runs the normal handler. */
  onForm: ((respond: () => Promise<Response>) => Promise<Response>) | undefined;
}

/** Serves on a free port until it is disposed of. */
export async function serveUi(options: Parameters<typeof uiFixture>[0] = {}): Promise<UiServer> {
  const fixture = await uiFixture(options);
  const api = apiRoutes({ ...fixture, version: "1.2.3", zone: "au", url: "" });
  const app = api.app.route("/", fixture.app);
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request, { remoteAddr }) => {
    const respond = async () => await app.fetch(request, { remoteAddr });
    return request.method === "POST" && served.onForm !== undefined ? served.onForm(respond) : respond();
  });
  const ticking = setInterval(() => fixture.clock.advance(TICK_MS), TICK_MS);
  const served: UiServer = {
    ...fixture,
    url: `http://127.0.0.1:${server.addr.port}`,
    onForm: undefined,
    async [Symbol.asyncDispose]() {
      clearInterval(ticking);
      api.close();
      const closed = server.shutdown();
      await fixture[Symbol.asyncDispose]();
      await closed;
    },
  };
  return served;
}
