/**
 * Builds the container images of replica and operator with docker, podman or buildah, whichever is there.
 * `npm run image -- --help`
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { Command, InvalidArgumentError } from "commander";
import { copyLmdbModule } from "../../client/scripts/lmdb-module.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { version: string };

const images = ["replica", "operator"] as const;
const builders = ["docker", "podman", "buildah"] as const;
type Builder = (typeof builders)[number];
/** Docker's names of processors, and those of Node.js. */
const cpuNames: Readonly<Record<string, string>> = { amd64: "x64", x86_64: "x64", aarch64: "arm64" };

const options = new Command("npm run image --")
  .description("Builds the images rstore-replica and rstore-operator from the sources of this checkout.")
  .option("--tag <tag>", "tag of both images", version)
  .option("--registry <prefix>", "put before the names, such as registry.example/team", "")
  .option(
    "--base-image <image>",
    "a Node.js image with glibc 2.34 or newer",
    "docker.io/library/node:26-slim",
  )
  .option("--platform <platform>", "linux/amd64 or linux/arm64 (default: that of the builder)", platformOf)
  .option("--archives <folder>", "also write docker archives there, for `kind load image-archive`")
  .option("--builder <name>", `one of ${builders.join(", ")} (default: the first that works)`, builderOf)
  .option("--no-pull", "use the base image that is there, without asking its registry")
  .parse()
  .opts<{
    tag: string;
    registry: string;
    baseImage: string;
    platform?: string;
    archives?: string;
    builder?: Builder;
    pull: boolean;
  }>();

function builderOf(name: string): Builder {
  const builder = builders.find((candidate) => candidate === name);
  if (builder === undefined) throw new InvalidArgumentError(`it is one of ${builders.join(", ")}`);
  return builder;
}

function platformOf(text: string): string {
  if (!/^linux\/(amd64|arm64)$/.test(text))
    throw new InvalidArgumentError("it is linux/amd64 or linux/arm64");
  return text;
}

/** The processor of the images, as Node.js names it. The builder may run in a virtual machine or on another host. */
function cpuOfImages(builder: Builder): string {
  const platform =
    options.platform ?? (builder === "docker" ? process.env.DOCKER_DEFAULT_PLATFORM : undefined);
  const cpu = platform?.split("/")[1] ?? cpuOfBuilder(builder);
  return cpuNames[cpu] ?? cpu;
}

function cpuOfBuilder(builder: Builder): string {
  if (builder === "buildah") return process.arch;
  const question =
    builder === "docker"
      ? ["version", "--format", "{{.Server.Arch}}"]
      : ["info", "--format", "{{.Host.Arch}}"];
  const { status, stdout } = spawnSync(builder, question, { encoding: "utf8" });
  return status === 0 ? stdout.trim() : process.arch;
}

/** The first builder that works, and the reasons of the installed builders before it. */
function findBuilder(): { builder?: Builder; problems: string[] } {
  const problems: string[] = [];
  for (const builder of builders) {
    // `docker version` asks the daemon, without which the client can't build.
    const question = builder === "docker" ? "version" : "--version";
    const { status, stderr, error } = spawnSync(builder, [question], { encoding: "utf8" });
    if (status === 0) return { builder, problems };
    if (error === undefined) problems.push(`${builder} is installed, but does not work: ${stderr.trim()}`);
  }
  return { problems };
}

function exitCodeOf(command: string, ...args: string[]): number {
  console.log(`$ ${command} ${args.join(" ")}`);
  const { status, error } = spawnSync(command, args, { cwd: root, stdio: "inherit" });
  if (error === undefined) return status ?? 1;
  if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  console.error(`${command} is not installed`);
  return 1;
}

function run(command: string, ...args: string[]): void {
  const code = exitCodeOf(command, ...args);
  // The command has said why it failed.
  if (code !== 0) process.exit(code);
}

function revision(): string {
  const result = spawnSync("git", ["rev-parse", "HEAD"], { cwd: root, encoding: "utf8" });
  return result.status === 0 ? result.stdout.trim() : "unknown";
}

/**
 * The name with a host. Without one, buildah replaces any stored image whose name has the same ending, and podman writes
 * localhost/ into the archive, where no pod would find the image.
 */
function storedName(builder: Builder, image: string): string {
  const hasHost = /^(localhost|[^/]*[.:][^/]*)\//.test(image);
  if (hasHost || builder === "docker") return image;
  if (builder === "buildah") return `localhost/${image}`;
  return image.includes("/") ? `docker.io/${image}` : `docker.io/library/${image}`;
}

/**
 * For a name without a host, podman prefers an image at localhost/, so `podman push` could send an earlier build. An image
 * without a registry is not pushed, and `podman save` must not find it at localhost/.
 */
function needsLocalName(builder: Builder, image: string): boolean {
  return builder === "podman" && image.includes("/") && storedName(builder, image) !== image;
}

function buildImage(builder: Builder, name: string, image: string, lmdb: string): void {
  const { baseImage, platform, pull } = options;
  const code = exitCodeOf(
    builder,
    ...(builder === "buildah" ? ["bud"] : ["build"]),
    ...(pull || builder === "docker" ? [] : ["--pull=never"]),
    ...(platform === undefined ? [] : ["--platform", platform]),
    ...["--build-arg", `BASE_IMAGE=${baseImage}`],
    ...(name === "replica" ? ["--build-arg", `LMDB=${lmdb}`] : []),
    ...["--build-arg", `VERSION=${version}`, "--build-arg", `REVISION=${revision()}`],
    ...(needsLocalName(builder, image) ? ["--tag", `localhost/${image}`] : []),
    ...["--file", `${name}/Dockerfile`, "--tag", storedName(builder, image), "."],
  );
  if (code === 0) return;
  // Without an emulator, a builder may report no more than "exit status 1".
  const ownCpu = cpuOfBuilder(builder);
  if (cpuOfImages(builder) !== (cpuNames[ownCpu] ?? ownCpu))
    console.error(
      `The image is for another processor. If the first RUN step failed, ${builder} may lack an emulator: on Linux, install qemu-user-static.`,
    );
  process.exit(code);
}

function writeArchive(builder: Builder, image: string, file: string): void {
  rmSync(file, { force: true });
  if (builder === "buildah")
    run("buildah", "push", storedName(builder, image), `docker-archive:${file}:${image}`);
  else run(builder, "save", "--output", file, storedName(builder, image));
}

const { builder, problems } =
  options.builder === undefined ? findBuilder() : { builder: options.builder, problems: [] };
if (builder === undefined) {
  console.error(problems.join("\n") || `none of ${builders.join(", ")} works here: install one of them`);
  process.exit(69);
}
const { registry } = options;
const prefix = registry === "" ? "" : `${registry.replace(/\/$/, "")}/`;
run("npm", "run", "build");
const cpu = cpuOfImages(builder);
const lmdb = `replica/dist/lmdb-linux-${cpu}.node`;
copyLmdbModule({ os: "linux", cpu }, join(root, lmdb));
const archives =
  options.archives === undefined ? undefined : resolve(process.env.INIT_CWD ?? root, options.archives);
if (archives !== undefined) mkdirSync(archives, { recursive: true });
for (const name of images) {
  const image = `${prefix}rstore-${name}:${options.tag}`;
  buildImage(builder, name, image, lmdb);
  if (archives !== undefined) writeArchive(builder, image, join(archives, `rstore-${name}.tar`));
}
// At the end, where the output of the builds does not hide it.
if (problems.length > 0) console.error(`${problems.join("\n")}\nonly ${builder} has the new images`);
