import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { runInNewContext } from "node:vm";
import { announced } from "@rstore/proto/testing/skips";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { copyLmdbModule } from "../../client/scripts/lmdb-module.ts";
import { readRepositoryFile, repositoryRoot } from "../architecture/source-tree.ts";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";

// npm downloads the modules of other platforms.
vi.setConfig({ testTimeout: 300_000 });

let folder: string;
beforeEach(() => {
  folder = scratchDirectory("platforms");
});
afterEach(() => removeScratch(folder));

/** Reads the header of an ELF or Mach-O file. */
function platformOf(file: string): string {
  const header = readFileSync(file);
  if (header.readUInt32LE(0) === 0xfeedfacf) return "macOS";
  const processors: Record<number, string> = { 62: "linux/amd64", 183: "linux/arm64" };
  return processors[header.readUInt16LE(18)] ?? "unknown";
}

/** A PATH with a stand-in for Docker on the processor `engine`. */
function pathWithDocker(engine: string, buildExitCode = 0): string {
  const script = (name: string, text: string) =>
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  script("docker", `case $1 in version) echo ${engine} ;; build) exit ${buildExitCode} ;; esac`);
  // A build would replace programs that other tests run.
  script("npm", `[ "$1" = run ] || PATH="\${PATH#*:}" exec npm "$@"`);
  mkdirSync(join(repositoryRoot, "replica/dist"), { recursive: true });
  return folder + delimiter + process.env.PATH;
}

describe("lmdb's native module", () => {
  it("is found for a build on macOS", () => {
    copyLmdbModule({ os: "darwin", cpu: "arm64" }, join(folder, "lmdb.node"));
    expect(platformOf(join(folder, "lmdb.node"))).toBe("macOS");
  });

  it("names the missing package if lmdb has no build for the platform", () => {
    expect(() => copyLmdbModule({ os: "linux", cpu: "s390x" }, join(folder, "lmdb.node"))).toThrow(
      "there is no package @lmdb/lmdb-linux-s390x",
    );
  });

  it("ends the build of an image with advice if the base image is for another processor", () => {
    const step = /^RUN (.*dlopen.*)$/m.exec(readRepositoryFile("replica/Dockerfile"))![1]!;
    const resultFor = (cpu: string) => {
      copyLmdbModule({ os: process.platform, cpu }, join(folder, cpu));
      const args = (JSON.parse(step) as string[]).slice(1, -1);
      return spawnSync(process.execPath, [...args, join(folder, cpu)], { encoding: "utf8" });
    };
    expect(resultFor(process.arch)).toMatchObject({ status: 0 });
    expect(resultFor(process.arch === "x64" ? "arm64" : "x64")).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(`The base image is for ${process.arch}`),
    });
  });

  it.each([
    { engine: "amd64", flags: [], preferred: "", platform: "linux/amd64" },
    { engine: "arm64", flags: [], preferred: "", platform: "linux/arm64" },
    { engine: "arm64", flags: [], preferred: "linux/x86_64", platform: "linux/amd64" },
    {
      engine: "amd64",
      flags: ["--platform", "linux/arm64"],
      preferred: "linux/amd64",
      platform: "linux/arm64",
    },
  ])("is that of $platform in an image: Docker on $engine, default $preferred, flags $flags", (given) => {
    const PATH = pathWithDocker(given.engine);
    const output = execFileSync(process.execPath, ["operator/scripts/image.ts", ...given.flags], {
      cwd: repositoryRoot,
      env: { ...process.env, PATH, DOCKER_DEFAULT_PLATFORM: given.preferred },
      encoding: "utf8",
    });

    const native = join(repositoryRoot, /--build-arg LMDB=(\S+)/.exec(output)![1]!);
    onTestFinished(() => rmSync(native));
    expect(platformOf(native)).toBe(given.platform);
    expect(output).toContain(["$ docker build", ...given.flags, "--build-arg"].join(" "));
  });
});

it("a failed build of an image names the emulator only if the builder has another processor", () => {
  const own = process.arch === "x64" ? "amd64" : "arm64";
  onTestFinished(() => rmSync(join(repositoryRoot, `replica/dist/lmdb-linux-${process.arch}.node`)));
  const buildOn = (engine: string) =>
    spawnSync(process.execPath, ["operator/scripts/image.ts", "--platform", `linux/${own}`], {
      cwd: repositoryRoot,
      env: { ...process.env, PATH: pathWithDocker(engine, 3) },
      encoding: "utf8",
    });
  expect(buildOn(own)).toMatchObject({ status: 3, stderr: expect.not.stringContaining("qemu") });
  expect(buildOn("s390x")).toMatchObject({ status: 3, stderr: expect.stringContaining("qemu-user-static") });
});

it.each([
  { registry: "", stored: "localhost/", archived: "" },
  { registry: "team", stored: "localhost/team/", archived: "team/" },
  { registry: "registry.example/team", stored: "registry.example/team/", archived: "registry.example/team/" },
])("buildah gets a full name, which matches no other image: registry $registry", (given) => {
  onTestFinished(() => rmSync(join(repositoryRoot, `replica/dist/lmdb-linux-${process.arch}.node`)));
  writeFileSync(join(folder, "buildah"), "#!/bin/sh\n", { mode: 0o755 });
  const flags = ["--builder", "buildah", "--registry", given.registry, "--tag", "1", "--archives", folder];
  const output = execFileSync(process.execPath, ["operator/scripts/image.ts", ...flags], {
    cwd: repositoryRoot,
    env: { ...process.env, PATH: pathWithDocker("amd64") },
    encoding: "utf8",
  });
  for (const name of ["rstore-replica", "rstore-operator"]) {
    const archive = `docker-archive:${folder}/${name}.tar:${given.archived}${name}:1`;
    expect(output).toContain(`--tag ${given.stored}${name}:1 .`);
    expect(output).toContain(`buildah push ${given.stored}${name}:1 ${archive}`);
  }
});

it.each([
  { registry: "", stored: "docker.io/library/" },
  { registry: "team", stored: "docker.io/team/" },
  { registry: "localhost:5000", stored: "localhost:5000/" },
])("podman archives an image under the name that a node looks for: registry $registry", (given) => {
  onTestFinished(() => rmSync(join(repositoryRoot, `replica/dist/lmdb-linux-${process.arch}.node`)));
  writeFileSync(join(folder, "podman"), `#!/bin/sh\necho ${process.arch}\n`, { mode: 0o755 });
  const flags = ["--builder", "podman", "--registry", given.registry, "--tag", "1", "--archives", folder];
  const output = execFileSync(process.execPath, ["operator/scripts/image.ts", ...flags], {
    cwd: repositoryRoot,
    env: { ...process.env, PATH: pathWithDocker("amd64") },
    encoding: "utf8",
  });
  expect(output).toContain(`--tag ${given.stored}rstore-replica:1 .`);
  expect(output.includes("--tag localhost/")).toBe(given.registry === "team");
  expect(output).toContain(`--output ${folder}/rstore-replica.tar ${given.stored}rstore-replica:1`);
});

describe("a build of the images without a working Docker", () => {
  const refusal = "permission denied while trying to connect to the Docker daemon socket";
  const scripts = { npm: "", docker: `echo ${refusal} >&2; exit 1`, buildah: "" };
  function buildWith(programs: (keyof typeof scripts)[], ...flags: string[]) {
    const native = join(repositoryRoot, `replica/dist/lmdb-linux-${process.arch}.node`);
    onTestFinished(() => rmSync(native, { force: true }));
    mkdirSync(join(repositoryRoot, "replica/dist"), { recursive: true });
    for (const name of programs)
      writeFileSync(join(folder, name), `#!/bin/sh\n${scripts[name]}\n`, { mode: 0o755 });
    return spawnSync(process.execPath, ["operator/scripts/image.ts", ...flags], {
      cwd: repositoryRoot,
      env: { ...process.env, PATH: folder },
      encoding: "utf8",
    });
  }

  it("advises to install a builder if there is none", () => {
    expect(buildWith([])).toMatchObject({ status: 69, stderr: expect.stringContaining("install one") });
  });

  it("shows Docker's own reason if Docker is installed", () => {
    const { status, stderr } = buildWith(["docker"]);
    expect(status).toBe(69);
    expect(stderr).toContain(refusal);
    expect(stderr).not.toContain("install one");
  });

  it("says that Docker does not have the images if another builder made them", () => {
    const { status, stderr } = buildWith(["npm", "docker", "buildah"]);
    expect(status).toBe(0);
    expect(stderr).toContain(refusal);
    expect(stderr).toContain("only buildah has the new images");
  });

  it("names a chosen builder that is not installed, without a stack trace", () => {
    expect(buildWith(["npm"], "--builder", "podman")).toMatchObject({
      status: 1,
      stderr: "podman is not installed\n",
    });
  });
});

describe("the image's volume", () => {
  const dockerfile = readRepositoryFile("replica/Dockerfile");
  const last = (instruction: string) =>
    [...dockerfile.matchAll(new RegExp(`^${instruction} (.*)$`, "gm"))].at(-1)![1]!;
  function createFolders(chownSync: (path: string, uid: number, gid: number) => void): void {
    const step = JSON.parse(/^RUN (.*mkdirSync.*)$/m.exec(dockerfile)![1]!) as string[];
    runInNewContext(step.at(-1)!, { fs: { mkdirSync() {}, chmodSync() {}, chownSync } });
  }

  it("belongs to the image's user, to whom a restore as root then gives the data", () => {
    const owners = new Map<string, string>();
    createFolders((path, uid, gid) => owners.set(path, `${uid}:${gid}`));
    expect(owners.get(last("VOLUME"))).toBe(last("USER"));
  });

  it("is also created by a builder that has only one user id", () => {
    const failWith = (code: string) => () =>
      createFolders(() => {
        throw Object.assign(new Error(code), { code });
      });
    expect(failWith("EINVAL")).not.toThrow();
    expect(failWith("EIO")).toThrow("EIO");
  });
});

const notLinux = process.platform !== "linux" && "they need Linux";

describe.skipIf(announced(notLinux))("the README names what the programs need of a system", () => {
  const readme = readRepositoryFile("README.md");
  const lmdbFor = (cpu: string) => {
    copyLmdbModule({ os: "linux", cpu }, join(folder, cpu));
    return join(folder, cpu);
  };

  it("the libraries beyond those of glibc and GCC's C++ runtime", () => {
    const ofEveryNode = ["libc", "libdl", "libgcc_s", "libm", "libpthread", "libstdc++"];
    const listed = execFileSync("ldd", [process.execPath, lmdbFor(process.arch)], { encoding: "utf8" });
    const needed = [...listed.matchAll(/^\s(lib.+?)\.so/gm)].map(([, name]) => name!);
    expect(needed).toContain("libc");
    expect(needed.filter((name) => !ofEveryNode.includes(name) && !readme.includes(name))).toEqual([]);
  });

  it("the version of glibc", () => {
    const minors = [process.execPath, lmdbFor("x64"), lmdbFor("arm64")].flatMap((file) =>
      [...readFileSync(file, "latin1").matchAll(/\0GLIBC_2\.(\d+)(?=\0)/g)].map(([, minor]) => Number(minor)),
    );
    const named = Number(/glibc 2\.(\d+) or newer/.exec(readme)?.[1]);
    expect(minors).not.toEqual([]);
    expect(named).toBeGreaterThanOrEqual(Math.max(...minors));
  });
});
