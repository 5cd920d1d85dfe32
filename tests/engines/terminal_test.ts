import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { accessibilityProblems, openBrowser } from "../support/browser/browser.ts";
import { ADMIN, until, withServer } from "../support/mod.ts";
import { FaultyProxy } from "../support/engines/faulty_proxy.ts";
import { startEngine } from "../support/engines/real_engine.ts";
import { createSpace } from "../support/engines/space_with_terminal.ts";
import { recordTiming } from "../support/timings.ts";

/** Any engine operation can take seconds on a busy machine. */
const SHOWN_MS_MAX = 30_000;
const LETTERS = 30;

/** Exposes the page's WebSocket for measurements. */
const WATCHED_LINE = `globalThis.WebSocket = class extends WebSocket {
  constructor(...options) {
    super(...options);
    globalThis.receivedBytes ??= 0;
    this.addEventListener("message", ({ data }) => receivedBytes += data.byteLength ?? 0);
  }
}`;

Deno.test("a terminal in a real browser, on a real container", async (test) => {
  await using engine = await startEngine("podman");
  await withServer(async (server) => {
    const api = await server.api.signIn(ADMIN.email, ADMIN.password);
    await createSpace(api);
    using proxy = new FaultyProxy(new URL(server.url));
    await using browser = await openBrowser();
    const page = await browser.newPage({ viewport: { width: 1200, height: 800 } });
    page.setDefaultTimeout(SHOWN_MS_MAX);
    await page.addInitScript(WATCHED_LINE);
    const problems: string[] = [];
    page.on(
      "console",
      (message) => /Content Security|TypeError/.test(message.text()) && problems.push(message.text()),
    );
    page.on("pageerror", (error) => problems.push(String(error)));
    const shows = (text: string) => page.locator(".xterm-rows").filter({ hasText: text }).waitFor();
    const run = async (text: string) => {
      await page.keyboard.type(text);
      await page.keyboard.press("Enter");
    };
    /** Each megabyte has its own deadline, so that a stall fails the test but a busy machine does not. */
    const runWithOutput = async (megabytes: number, command: string) => {
      const received = () => page.evaluate<number>("receivedBytes");
      const before = await received();
      await run(command);
      for (let count = 1; count <= megabytes; count++) {
        await until(`${count} MB of output arrive`, SHOWN_MS_MAX, async () => await received() >= before + count * 1e6);
      }
    };

    await test.step("the page of a stopped space offers to start it, and then has a shell", async () => {
      await page.goto(`${proxy.url}/login?next=/spaces/web-shop/terminal`);
      await page.getByLabel("Email").fill(ADMIN.email);
      await page.getByLabel("Password").fill(ADMIN.password);
      await page.keyboard.press("Enter");
      await page.getByText("Stopped").waitFor();
      assert.deepEqual(await accessibilityProblems(page), []);
      await page.getByRole("button", { name: "Start" }).click();
      await shows("/ #");
      await page.getByText("Running").waitFor();
    });

    await test.step("typed characters are echoed", async () => {
      await run("echo $TERM $((6 * 7)); printf '\\342\\234\\223 \\346\\227\\245 \\033[38;2;255;100;0m''orange\\n'");
      await shows("xterm-256color 42");
      await shows("✓ 日 orange");
      assert.deepEqual(await accessibilityProblems(page), []);
      recordTiming("terminal echo", await echoMs(page));
      await page.keyboard.press("Control+u");
    });

    await test.step("a dropped connection resumes the session and replays missed output", async () => {
      await run("mark=here; (until [ -e /tmp/go ]; do sleep 0.1; done; echo la''te) & echo m''arked");
      await shows("marked");
      proxy.disconnect();
      await page.getByText("Reconnecting").waitFor();
      await page.keyboard.type("echo $mark-typed-without-a-line");
      assert.equal(
        (await api.request("POST", "/api/spaces/web-shop/exec", { command: ["touch", "/tmp/go"] })).status,
        200,
      );
      proxy.restore();
      await shows("late");
      await page.keyboard.press("Enter");
      await shows("here-typed-without-a-line");
      await page.reload();
      await shows("here-typed-without-a-line");
      await run("echo still $mark");
      await shows("still here");
    });

    await test.step("input typed into a silently dead connection arrives exactly once", async () => {
      proxy.blackholeWebSockets();
      await run("echo typed-$mark-$((n += 1))");
      await shows("typed-here-1");
      await run("echo now-$n");
      await shows("now-1");
    });

    await test.step("Ctrl-C interrupts a program with endless output", async () => {
      await runWithOutput(2, "yes endless");
      const pressedAt = performance.now();
      await page.keyboard.press("Control+c");
      await shows("^C");
      recordTiming("terminal Ctrl-C", performance.now() - pressedAt);
    });

    await test.step("20 MB of output do not freeze the page", async () => {
      await page.evaluate(`(() => {
        let last = performance.now();
        globalThis.longestFrameMs = 0;
        const frame = (now) => {
          longestFrameMs = Math.max(longestFrameMs, now - last);
          last = now;
          requestAnimationFrame(frame);
        };
        requestAnimationFrame(frame);
      })()`);
      await runWithOutput(20, "yes 0123456789012345678901234567890123456789 | head -c 20000000; echo; echo all-$mark");
      await shows("all-here");
      recordTiming("longest terminal frame", await page.evaluate<number>("longestFrameMs"));
    });

    await test.step("a shell exit and a space stop are reported", async () => {
      await run("exit 3");
      await shows("exited with 3. Press Enter to start a new session.");
      await page.keyboard.press("Enter");
      await run("echo ${mark:-fresh}");
      await shows("fresh");
      assert.equal((await api.request("POST", "/api/spaces/web-shop/stop")).status, 200);
      await page.getByText("Stopped").waitFor();
      await page.getByRole("button", { name: "Start" }).click();
      await shows("/ #");
    });

    await test.step("a session survives a server crash, and receives the input typed during the outage", async () => {
      await run("mark=kept; echo m''arked");
      await shows("marked");
      await server.kill();
      await page.getByText("Reconnecting").waitFor();
      await run("echo shell-$mark");
      await server.start();
      await shows("shell-kept");
    });

    await test.step("a session lost with its agent is replaced, with a notice", async () => {
      await run("kill -KILL $PPID");
      await shows(
        "The previous session ended while disconnected, and unsent input was discarded. Started a new session.",
      );
      await run("echo new-${mark:-shell}");
      await shows("new-shell");
    });

    await test.step("open terminals do not delay the server's shutdown", async () => {
      const { code, elapsedMs } = await server.stop();
      assert.equal(code, 0);
      recordTiming("graceful shutdown", elapsedMs);
    });

    assert.deepEqual(problems, []);
  }, { args: ["--podman-host", engine.host, "--docker-host", ""] });
});

/** Measures the median time from a key press to its echo. */
async function echoMs(page: Page): Promise<number> {
  await page.evaluate(`(() => {
    globalThis.delays = [];
    let pressedAt;
    document.addEventListener("keydown", () => pressedAt = performance.now(), { capture: true });
    new MutationObserver(() => {
      if (pressedAt !== undefined) delays.push(performance.now() - pressedAt);
      pressedAt = undefined;
    }).observe(document.querySelector(".xterm-rows"), { childList: true, subtree: true, characterData: true });
  })()`);
  for (let count = 1; count <= LETTERS; count++) {
    await page.keyboard.press("x");
    await until("the letter is shown", SHOWN_MS_MAX, () => page.evaluate<boolean>(`delays.length >= ${count}`));
  }
  return await page.evaluate<number>(`delays.sort((a, b) => a - b)[${LETTERS >> 1}]`);
}
