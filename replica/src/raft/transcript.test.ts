import { strictEqual } from "node:assert";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TranscriptScript } from "./transcript-script.ts";

/**
 * testdata/*.txt are golden files: blocks of commands, a line `----`, and the output. Lines that begin with `#` are
 * comments. UPDATE_TRANSCRIPTS=1 writes the current output; review the difference.
 */
const folder = join(import.meta.dirname, "testdata");
const isUpdate = process.env.UPDATE_TRANSCRIPTS === "1";

for (const name of globSync("*.txt", { cwd: folder }).sort()) {
  test(`transcript ${name}`, () => {
    const path = join(folder, name);
    const golden = readFileSync(path, "utf8");
    const actual = replay(golden);
    if (isUpdate) writeFileSync(path, actual);
    // `expect` would print both files in one line before their difference.
    else strictEqual(actual, golden, "if the difference is intended, UPDATE_TRANSCRIPTS=1 writes it");
  });
}

// An update rewrites the output of each command, from `----` to the next empty line. If it did not recognize that line,
// it would overwrite the commands after it.
test.each(["\r\n", " \n"])("an update keeps all commands of a file whose lines end with %j", (end) => {
  const golden = readFileSync(join(folder, "election.txt"), "utf8");
  expect(replay(golden.replaceAll("\n", end))).toBe(golden);
});

/** Blocks are separated by an empty line. */
function replay(golden: string): string {
  const script = new TranscriptScript();
  const blocks = golden
    .replace(/[ \t\r]+$/gm, "")
    .trimEnd()
    .split(/\n\n+/);
  return `${blocks.map((block) => replayBlock(script, block)).join("\n\n")}\n`;
}

function replayBlock(script: TranscriptScript, block: string): string {
  const [input = ""] = block.split(/^----$/m);
  const lines = input.trimEnd().split("\n");
  const commands = lines.filter((line) => !line.startsWith("#") && line !== "");
  if (commands.length === 0) return lines.join("\n");
  return `${lines.join("\n")}\n----\n${script.run(commands.join("\n"))}`;
}
