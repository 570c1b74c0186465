import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";

const libraryFolder = /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/;
/** Also in subfolders: lmdb keeps the licenses of LMDB and LZ4 beside their sources. */
const licenseFile = /^(?:(?:un)?licen[cs]e|copying|copyright|notice)[\w-]*(?:\.md|\.txt)?$/i;
const leadingComment = /^(?:"use strict";\n)?((?:\/\/.*\n)+|\/\*[\s\S]*?\*\/\n)/;

/**
 * Writes rstore's LICENSE into the folder of a bundle, and `licenses/NAME@VERSION` for each library in the bundle. That
 * folder has the library's licenses, and a package.json by which scanners of images recognize the library.
 *
 * `inputs` are the bundled files, relative to `root`.
 */
export function writeLicenses(root: string, inputs: readonly string[], folder: string): void {
  write(join(folder, "LICENSE"), readFileSync(join(root, "LICENSE")));
  for (const [library, files] of Map.groupBy(inputs, (path) => libraryFolder.exec(path)?.[0])) {
    if (library === undefined) continue;
    const source = join(root, library);
    const { name, version, license, author, repository } = JSON.parse(
      readFileSync(join(source, "package.json"), "utf8"),
    ) as Record<string, unknown>;
    const target = join(folder, "licenses", `${name}@${version}`);
    const manifest = { name, version, license, author, repository };
    write(join(target, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
    const licenses = findLicenses(source);
    for (const path of licenses) write(join(target, path), readFileSync(join(source, path)));
    if (licenses.length > 0) continue;
    const notices = new Set(files.flatMap((path) => copyrightComment(join(root, path)) ?? []));
    if (notices.size > 0) write(join(target, "NOTICE"), [...notices].join("\n"));
  }
}

function findLicenses(library: string): string[] {
  return globSync("**", { cwd: library, exclude: ["node_modules"], withFileTypes: true })
    .filter((entry) => entry.isFile() && licenseFile.test(entry.name))
    .map(({ parentPath, name }) => relative(library, join(parentPath, name)));
}

/** Some libraries state their license only at the top of their sources, and the bundler removes such comments. */
function copyrightComment(file: string): string | undefined {
  const comment = leadingComment.exec(readFileSync(file, "utf8"))?.[1];
  return comment !== undefined && /copyright/i.test(comment) ? comment : undefined;
}

/** Unlike a copy, the file does not get the permissions of its source. */
function write(path: string, contents: string | Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, contents);
}
