import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../testing/cli-run.ts";
import { replica } from "../testing/client-harness.ts";

/** Runs a command in an empty folder, and checks that it ends with code 2 and writes no file. */
async function refusal(argv: readonly string[], env: Record<string, string> = {}): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "rstore-values-"));
  const cwd = vi.spyOn(process, "cwd").mockReturnValue(folder);
  onTestFinished(() => {
    cwd.mockRestore();
    rmSync(folder, { recursive: true });
  });
  const { url } = await replica();
  const { code, stderr } = await runCli(["--endpoints", url, ...argv], { stdin: "password", env });
  expect({ code, files: readdirSync(folder) }).toEqual({ code: 2, files: [] });
  return stderr;
}

test.each([
  [["backup", "create", ""]],
  [["backup", "list", ""]],
  [["backup", "verify", ""]],
  [["backup", "delete", "", "--keep", "1d"]],
  [["restore", ""]],
  [["certificates", "a.example", "--folder", ""]],
  [["role", "grant-permission", "app", "readwrite", "", "--prefix"]],
  [["role", "grant-permission", "app", "read", "a", "--end", ""]],
])("an empty value, as from an unset variable, is refused: %j", async (argv) => {
  expect(await refusal(argv)).toContain("is empty");
});

test("an empty RSTORE_BACKUP_PLACE names no place", async () => {
  expect(await refusal(["backup", "create"], { RSTORE_BACKUP_PLACE: "" })).toContain(
    "missing required argument 'place'",
  );
});

test.each([
  [["backup", "create", "backups\r"]],
  [["backup", "create", "backups "]],
  [["certificates", "a.example", "--folder", "certificates\r"]],
  [["user", "add", "alice\r"]],
  [["role", "add", " app"]],
  [["access", "set-issuer", "https://issuer.example\r", "--audience", "rstore"]],
  [["access", "set-issuer", "https://issuer.example", "--audience", "rstore\r"]],
])("a new name with white space at an end, as from a script with CRLF, is refused: %j", async (argv) => {
  expect(await refusal(argv)).toContain("begins or ends with white space");
});

test.each([
  "restore backups --data-dir --if-needed",
  "restore backups --name --if-needed",
  "recover old --data-dir --in-place",
  "member add --peer-url http://127.0.0.1:1 --name --learner",
  "certificates a.example --folder --admin alice",
  "certificates --admin --client",
])("an option is not taken for a missing value, even if it is misspelt: %s", async (words) => {
  expect(await refusal(words.split(" "))).toContain("needs a value before");
  const misspelt = words.replace(/ (--[\w-]+ --[\w-]+)/, " $1x");
  expect(await refusal(misspelt.split(" "))).toContain("The value is missing");
});

test.each(["-", "~/backups"])("%s does not become a folder for backups", async (place) => {
  expect(await refusal(["backup", "create", place])).toContain(place === "-" ? "a folder" : "the whole path");
});

test.each(["--keep 30d", "--every 1m", "--full-every 1d", "--status-listen 127.0.0.1:4301"])(
  "backup create does not ignore %s without --follow",
  async (words) => {
    expect(await refusal(["backup", "create", "backups", ...words.split(" ")])).toContain("needs --follow");
  },
);

test("a restore refuses to raise the revision beyond the highest possible one", async () => {
  expect(await refusal(["restore", "backups", "--raise-revision", "9".repeat(20)])).toContain("at most");
});

test("NAME:PASSWORD, as in etcdctl, does not become the name of a user", async () => {
  const stderr = await refusal(["user", "add", "alice:secret"]);
  expect(stderr).toContain("colon");
  expect(stderr).not.toContain("secret");
});
