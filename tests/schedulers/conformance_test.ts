import { testDriver } from "../conformance/driver_suite.ts";
import { IMAGE, openDriver, SCHEDULER } from "./sandbox.ts";

let driver: ReturnType<typeof openDriver>;
Deno.test.beforeEach(() => void (driver = openDriver()));
Deno.test.afterEach(() => driver[Symbol.dispose]());

testDriver(SCHEDULER, () => ({ driver, image: IMAGE }));
