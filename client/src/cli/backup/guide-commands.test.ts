import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

const guide = readFileSync(new URL("../../../../docs/guide/backup.md", import.meta.url), "utf8");
const blocks = [...guide.matchAll(/^```sh\n(.*?)^```/gms)].map(([, block]) => block!);
const blockWith = (text: string) => blocks.find((block) => block.includes(text));

test("the guide's command for an encryption key does not overwrite an existing key", () => {
  const cwd = mkdtempSync(join(tmpdir(), "rstore-key-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const key of ["first", "second"]) {
    const script = `openssl() { echo ${key}; }; rstore() { :; }\n${blockWith("openssl rand")}`;
    spawnSync("sh", ["-c", script], { cwd });
  }
  expect(readFileSync(join(cwd, "backup.key"), "utf8")).toBe("first\n");
});

test("the guide's loop removes delete markers under a prefix with a space", () => {
  const aws = String.raw`aws() {
    if [ "$2" = delete-object ]; then echo "$6|$8"; else printf 'my stores/a.backup\tv1\nNone\n'; fi
  }`;
  const { stdout } = spawnSync("sh", ["-c", `${aws}\n${blockWith("DeleteMarkers")}`], { encoding: "utf8" });
  expect(stdout).toBe("my stores/a.backup|v1\n");
});
