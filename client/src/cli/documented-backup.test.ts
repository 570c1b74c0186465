import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { expect, onTestFinished, test } from "vitest";
import { clientOf, replica } from "../testing/client-harness.ts";

const launcher = fileURLToPath(new URL("../../bin/rstore.js", import.meta.url));
const running = readFileSync(new URL("../../../docs/guide/running.md", import.meta.url), "utf8");

/** A shell function that runs `kubectl exec [-i] POD -- rstore …` as the local command line. */
const kubectl = `kubectl() {
  shift; [ "$1" != -i ] || shift; shift 3
  '${process.execPath}' '${launcher}' "$@"
}`;

test.skipIf(announced(missingProgram("bash")))(
  "the backup commands of docs/guide/running.md restore every value, including large and empty ones",
  async () => {
    const section = running.split("\n## Backups\n")[1] ?? "";
    const [save, restore] = [...section.matchAll(/```sh\n(.*?)```/gs)].map(([, commands]) => commands);
    const folder = mkdtempSync(join(tmpdir(), "rstore-backup-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const run = (commands: string | undefined, endpoint: string) =>
      promisify(execFile)("bash", ["-c", `${kubectl}\n${commands}`], {
        cwd: folder,
        env: { ...process.env, RSTORE_ENDPOINTS: endpoint },
      });

    const values = { empty: Buffer.of(), large: Buffer.alloc(1_000_000, 0xe9), text: Buffer.from("hello\n") };
    const [from, to] = [await replica(), await replica()];
    for (const [key, value] of Object.entries(values)) await clientOf([from]).put(key, value);
    await run(save, from.url);
    await run(restore, to.url);
    const { keyValues } = await clientOf([to]).range();
    const restored = new Map(keyValues.map(({ key, value }) => [Buffer.from(key).toString(), value]));
    const lost = Object.entries(values).filter(
      ([key, value]) => !value.equals(restored.get(key) ?? Buffer.of(0)),
    );
    expect(lost.map(([key]) => key)).toEqual([]);
  },
);
