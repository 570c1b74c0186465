import { describe, expect, it } from "vitest";
import { readRepositoryFile } from "./source-tree.ts";

interface LockedPackage {
  readonly version?: string;
  readonly integrity?: string;
  readonly link?: boolean;
  readonly hasInstallScript?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

const { packages } = JSON.parse(readRepositoryFile("package-lock.json")) as {
  readonly packages: Readonly<Record<string, LockedPackage>>;
};
const locked = Object.entries(packages).map(([path, entry]) => ({ path, ...entry }));
const workspaces = locked.filter(({ path }) => !path.includes("node_modules/"));
const libraries = locked.filter(({ path, link }) => path.includes("node_modules/") && link !== true);

describe("the dependencies of the repository", () => {
  it("the lock file has a checksum for each library", () => {
    expect(libraries.filter(({ integrity }) => integrity === undefined).map(({ path }) => path)).toEqual([]);
  });

  // A bundle would contain both versions, and `instanceof` would fail between them.
  it("all workspaces ask for the same version of a library", () => {
    const requests = workspaces.flatMap(({ path, dependencies, devDependencies }) =>
      Object.entries({ ...dependencies, ...devDependencies }).map(([name, version]) => ({
        path,
        name,
        version,
      })),
    );
    const conflicts = requests.filter(({ name, version }) =>
      requests.some((other) => other.name === name && other.version !== version),
    );
    expect(conflicts).toEqual([]);
  });

  it("no workspace has its own copy of a library", () => {
    const copies = libraries.map(({ path }) => path).filter((path) => !path.startsWith("node_modules/"));
    expect(copies, "run `npm dedupe`").toEqual([]);
  });

  it("package.json says of each package whether its install scripts may run, which npm 12 asks for", () => {
    const scripted = libraries.filter(({ hasInstallScript }) => hasInstallScript === true);
    const names = scripted.map(({ path }) => path.split("node_modules/").at(-1));
    const { allowScripts } = JSON.parse(readRepositoryFile("package.json"));
    expect(Object.keys(allowScripts)).toEqual([...new Set(names)].sort());
  });

  it.each([
    "replica/Dockerfile",
    "operator/Dockerfile",
    "operator/scripts/image.ts",
    "examples/sharded/README.md",
  ])("the base image in %s has the major version of Node.js that the tests run on", (path) => {
    const [major] = packages["node_modules/node"]!.version!.split(".");
    expect(readRepositoryFile(path).match(/\bnode:\d+/g)).toEqual([`node:${major}`]);
  });
});
