import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { repositoryRoot } from "./bundle-options.ts";

/** With the names of `process.platform` and `process.arch`. */
export interface Platform {
  readonly os: string;
  readonly cpu: string;
}

interface Locked {
  readonly version: string;
  readonly integrity: string;
}

/**
 * Copies lmdb's native module for a platform to `file`. On Linux it is the build for glibc. It uses Node-API and therefore
 * works with every version of Node.js. npm installs only the module of this machine, so any other is downloaded.
 */
export function copyLmdbModule({ os, cpu }: Platform, file: string): void {
  const name = `@lmdb/lmdb-${os}-${cpu}`;
  const path = join("node_modules", name, os === "linux" ? "node.napi.glibc.node" : "node.napi.node");
  if (existsSync(join(repositoryRoot, path))) {
    copyFileSync(join(repositoryRoot, path), file);
    return;
  }
  const folder = mkdtempSync(join(tmpdir(), "rstore-lmdb-"));
  try {
    install(name, folder);
    copyFileSync(join(folder, path), file);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Installs the version of the project's lock file, whose checksum npm compares. */
function install(name: string, folder: string): void {
  const lockFile = JSON.parse(readFileSync(join(repositoryRoot, "package-lock.json"), "utf8")) as {
    readonly packages: Readonly<Record<string, Locked>>;
  };
  const locked = lockFile.packages[`node_modules/${name}`];
  if (locked === undefined)
    throw new Error(`lmdb has no build for this platform: there is no package ${name}`);
  const project = { dependencies: { [name]: locked.version } };
  // Without the fields `os` and `cpu`, npm installs the package on every machine.
  const packages = {
    "": project,
    [`node_modules/${name}`]: { version: locked.version, integrity: locked.integrity },
  };
  writeFileSync(join(folder, "package.json"), JSON.stringify(project));
  writeFileSync(join(folder, "package-lock.json"), JSON.stringify({ lockfileVersion: 3, packages }));
  const flags = ["--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund"];
  execFileSync("npm", ["ci", "--prefix", folder, ...flags], { stdio: ["ignore", "ignore", "inherit"] });
}
