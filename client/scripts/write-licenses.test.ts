import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { writeLicenses } from "./write-licenses.ts";

type Files = Readonly<Record<string, string>>;

const manifest = (name: string, version: string): string =>
  `${JSON.stringify({ name, version, license: "MIT" }, null, 2)}\n`;

/** The files that are written for a bundle of all `.js` files. */
function licensesOf(files: Files): Files {
  const root = mkdtempSync(join(tmpdir(), "rstore-licenses-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries({ LICENSE: "own", ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  const folder = join(root, "dist");
  const inputs = Object.keys(files).filter((path) => path.endsWith(".js"));
  writeLicenses(root, inputs, folder);
  const written = globSync("**", { cwd: folder, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  return Object.fromEntries(written.map((path) => [relative(folder, path), readFileSync(path, "utf8")]));
}

it("each bundled library gets a folder with its own licenses, also those of its native code", () => {
  const written = licensesOf({
    "src/main.js": "",
    "node_modules/@scope/a/package.json": manifest("@scope/a", "1.0.0"),
    "node_modules/@scope/a/license.js": "",
    "node_modules/@scope/a/license.md": "of a",
    "node_modules/@scope/a/native/COPYRIGHT": "of the native code",
    "node_modules/@scope/a/node_modules/b/package.json": manifest("b", "2.0.0"),
    "node_modules/@scope/a/node_modules/b/index.js": "",
    "node_modules/@scope/a/node_modules/b/LICENSE-MIT": "of b",
    "node_modules/@scope/a/node_modules/b/UNLICENSE": "also of b",
    "node_modules/unused/LICENSE": "of an unused library",
  });
  expect(written).toEqual({
    LICENSE: "own",
    "licenses/@scope/a@1.0.0/package.json": manifest("@scope/a", "1.0.0"),
    "licenses/@scope/a@1.0.0/license.md": "of a",
    "licenses/@scope/a@1.0.0/native/COPYRIGHT": "of the native code",
    "licenses/b@2.0.0/package.json": manifest("b", "2.0.0"),
    "licenses/b@2.0.0/LICENSE-MIT": "of b",
    "licenses/b@2.0.0/UNLICENSE": "also of b",
  });
});

it("a library without a license file gets each copyright comment of its sources once", () => {
  const written = licensesOf({
    "node_modules/a/package.json": manifest("a", "1.0.0"),
    "node_modules/a/one.js": "// Copyright A\n// Terms\none();",
    "node_modules/a/two.js": "// Copyright A\n// Terms\ntwo();",
    "node_modules/a/three.js": '"use strict";\n/* Copyright B */\nthree();',
    "node_modules/a/four.js": "// Counts to four.\nfour();",
  });
  expect(written["licenses/a@1.0.0/NOTICE"]).toBe("// Copyright A\n// Terms\n\n/* Copyright B */\n");
});
