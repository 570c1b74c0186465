import { PassThrough } from "node:stream";
import { Command } from "commander";
import { expect, onTestFinished, test } from "vitest";
import { takeSignals } from "../child-command.ts";
import { type CliIo, CommandContext } from "../context.ts";
import { ProgressBar } from "./progress-bar.ts";

function drawnIn(columns: number): string {
  const stderr = Object.assign(new PassThrough({ encoding: "utf8" }), { isTTY: true, columns });
  new ProgressBar({ stderr }, "importing").show(500, 1_000);
  return (stderr.read() as string).slice("\r".length, -"\x1b[K".length);
}

test("the bar is cut to a narrow terminal, where a wrapped line could not be drawn again", () => {
  expect(drawnIn(40)).toBe(`importing ${"█".repeat(12)}${"░".repeat(12)} 50 %`);
});

test("the bar is whole on a terminal that reports no width", () => {
  expect(drawnIn(0)).toMatch(/500 keys, .* left$/);
});

test("the message about a signal is not printed on the line of the bar", () => {
  const stderr = Object.assign(new PassThrough({ encoding: "utf8" }), { isTTY: true });
  onTestFinished(takeSignals((signal) => stderr.write(`${signal}\n`), ["SIGUSR2"]));
  new ProgressBar({ stderr }, "copying").show(1);
  stderr.read();
  process.emit("SIGUSR2", "SIGUSR2");
  expect(stderr.read()).toBe("\r\x1b[KSIGUSR2\n");
});

test("a line of progress is not printed on the line of the bar", () => {
  const stderr = Object.assign(new PassThrough({ encoding: "utf8" }), { isTTY: true });
  new ProgressBar({ stderr }, "copying").show(1);
  expect(stderr.read()).toContain("copying: 1 key, ");
  new CommandContext({ stderr } as Partial<CliIo> as CliIo, new Command()).progress("no answer yet");
  expect(stderr.read()).toBe("\r\x1b[Kno answer yet\n");
});
