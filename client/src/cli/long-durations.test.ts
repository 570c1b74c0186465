import { expect, onTestFinished, test, vi } from "vitest";
import { pause } from "../pause.ts";
import { callablePeerUrl } from "../peer-url.ts";
import { runCli } from "../testing/cli-run.ts";
import { closedUrl, replica } from "../testing/client-harness.ts";
import { takeSignals } from "./child-command.ts";

vi.mock("../pause.ts", { spy: true });
vi.mock("./child-command.ts", { spy: true });

const dayMs = 86_400_000;

test.each([
  ["lease keep-alive 7", 120],
  ["top --interval 30d", 30],
])("%s pauses for %i days, and ends at a signal", async (command, days) => {
  const fake = await replica({ lease: { keepAlive: () => ({ ttlMs: [BigInt(360 * dayMs)] }) } });
  const warned = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warned.mockRestore());
  const result = runCli(["--endpoints", fake.url, ...command.split(" ")]);
  try {
    await vi.waitFor(() => expect(pause).toHaveBeenCalledWith(days * dayMs, expect.anything()), 20_000);
  } finally {
    vi.mocked(takeSignals).mock.lastCall![0]("SIGINT");
  }
  expect(await result).toMatchObject({ code: 0 });
  // Node.js warns of each timer that overflows.
  expect(warned).not.toHaveBeenCalled();
});

test("the probe of a peer port accepts a timeout beyond the limit of a timer", async () => {
  const warned = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warned.mockRestore());
  await callablePeerUrl(await closedUrl(), {}, 30 * dayMs);
  expect(warned).not.toHaveBeenCalled();
});
