import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";

it("lets the operator end while nobody reads its log", async () => {
  const program = `
    import { createLogger } from ${JSON.stringify(new URL("log.ts", import.meta.url).href)};
    const log = createLogger("info");
    for (let line = 0; line < 3000; line++) log.record("operator.stopping", { signal: "x".repeat(900) });
    process.exit(7);`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program]);
  onTestFinished(() => void child.kill("SIGKILL"));
  expect(await once(child, "exit")).toEqual([7, null]);
}, 30_000);
