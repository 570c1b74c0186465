import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

const run = promisify(execFile);
const guide = fileURLToPath(new URL("../../docs/guide/", import.meta.url));

/** The code blocks of a page form one program. A comment after or below `console.log` is its expected output. */
function programOf(page: string): { program: string; printed: string[] } {
  const blocks = [...page.matchAll(/^```ts\n(.*?)^```$/gms)].map(([, block]) => block!);
  const program = blocks.join("\n");
  const printed = program
    .split("\n")
    .flatMap((line) => /^\/\/ (.*)$/.exec(line)?.[1] ?? /console\.log\(.*; \/\/ (.*)$/.exec(line)?.[1] ?? [])
    .map((text) => text.trim());
  return { program, printed };
}

test.each(["consistency", "transactions", "watches", "leases-and-locks"])(
  "the examples of docs/guide/%s.md print the documented output",
  async (name) => {
    const { program, printed } = programOf(readFileSync(`${guide}${name}.md`, "utf8"));
    expect(printed.length).toBeGreaterThan(0);
    const cluster = await clusterForTest(3);
    const names = [
      "acquireLock",
      "Client",
      "lead",
      "leaders",
      "PrefixCache",
      "Queue",
      "textFrom",
      "withLock",
    ];
    const used = names.filter((one) => one === "Client" || program.includes(one));
    const endpoints = JSON.stringify(cluster.replicas.map(({ clientUrl }) => clientUrl));
    // The program is in a folder of this package, so that it finds the library like any other program.
    const folder = fileURLToPath(new URL("../dist/guide/", import.meta.url));
    mkdirSync(folder, { recursive: true });
    const path = `${folder}${name}.ts`;
    onTestFinished(() => rmSync(path, { force: true }));
    writeFileSync(
      path,
      `import { ${used.join(", ")} } from "@rstore/client";\nconst client = new Client({ endpoints: ${endpoints} });\n${program}\nclient.close();\n`,
    );
    const { stdout } = await run(process.execPath, [path], { timeout: 150_000 });
    const lines = stdout.trimEnd().split("\n");
    expect(lines.map((line) => line.trim())).toEqual(printed);
  },
);
