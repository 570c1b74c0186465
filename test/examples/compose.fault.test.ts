import { execFile, execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { announced, findProgram, missingProgram } from "@rstore/proto/testing/skips";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { cleanEnvironment, replicaBinary } from "../cluster/replica-process.ts";
import { Program } from "../etcd/clients/run-program.ts";
import { Network, whyNoNamespaces } from "../namespaces/network.ts";

const file = fileURLToPath(new URL("../../examples/compose/compose.yaml", import.meta.url));
const commandLine = fileURLToPath(new URL("../../client/bin/rstore.js", import.meta.url));
const { version } = JSON.parse(readFileSync(new URL("../../package.json", import.meta.url), "utf8"));
const run = promisify(execFile);

const compose = findProgram("docker-compose");

interface Service {
  readonly image: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly entrypoint: readonly string[] | null;
  readonly command: readonly string[] | null;
  readonly stop_signal?: string;
  readonly healthcheck?: { readonly test: readonly string[] };
}

/** The file as Compose reads it. Fails if it does not fit the schema. */
function readServices(): Readonly<Record<string, Service>> {
  const text = execFileSync(compose!, ["-f", file, "config", "--format", "json"], { encoding: "utf8" });
  // `config` escapes dollar signs, so that its output is a Compose file again.
  return (JSON.parse(text.replaceAll("$$", "$")) as { services: Record<string, Service> }).services;
}

/** Without a Docker engine, each service is a process in a network namespace of its own. */
describe.skipIf(announced(missingProgram("docker-compose") ?? whyNoNamespaces()))("examples/compose", () => {
  let services: Readonly<Record<string, Service>>;
  let network: Network;
  let directory: string;
  let programs: string;
  const ends: (() => void)[] = [];
  const replicas = ["r1", "r2", "r3"];

  beforeAll(() => {
    services = readServices();
    directory = scratchDirectory("compose");
    programs = join(directory, "bin");
    mkdirSync(programs);
    symlinkSync(commandLine, join(programs, "rstore"));
    network = new Network();
    for (const name of Object.keys(services)) network.addHost(name);
  });
  afterAll(() => {
    for (const end of ends) end();
    network?.close();
    if (directory !== undefined) removeScratch(directory);
  });

  /** Names of services are addresses here. */
  const resolve = (text: string) =>
    text.replaceAll(/http:\/\/(r\d)/g, (_, name) => `http://${network.address(name)}`);

  function commandOf(name: string, command: readonly string[], more: Record<string, string> = {}): string[] {
    const environment = { ...services[name]!.environment, ...more };
    const settings = Object.entries(environment).map(([key, value]) => `${key}=${resolve(value)}`);
    return ["ip", "netns", "exec", network.namespaceOf(name), "env", ...settings, ...command.map(resolve)];
  }

  function start(name: string): Program {
    const data = { RSTORE_DATA_DIR: join(directory, name), RSTORE_RESERVE_BYTES: "1MiB" };
    return new Program(commandOf(name, [process.execPath, replicaBinary], data), (end) => ends.push(end));
  }

  /** Runs the service `setup` until it succeeds, as its restart policy says. */
  const setUp = () =>
    eventually("setup succeeds", async () => {
      const { entrypoint, command } = services.setup!;
      const path = `${programs}:${process.env.PATH}`;
      const [file, ...args] = commandOf("setup", [...entrypoint!, ...command!], { PATH: path });
      await run(file!, args, { env: cleanEnvironment() });
      return true;
    });

  const isHealthy = (name: string) => {
    const [, , ...args] = services[name]!.healthcheck!.test;
    const [file, ...all] = commandOf(name, [process.execPath, ...args]);
    return run(file!, all).then(
      () => true,
      () => false,
    );
  };

  async function rstore(...args: string[]): Promise<string> {
    const [file, ...all] = commandOf("setup", [process.execPath, commandLine, ...args]);
    return (await run(file!, all, { env: cleanEnvironment() })).stdout;
  }

  const ids = async () => {
    const { members } = JSON.parse(await rstore("member", "list", "-o", "json")) as {
      members: { id: string; name: string; kind: string }[];
    };
    return new Map(members.map(({ name, id, kind }) => [name, `${kind} ${id}`]));
  };

  it("uses the images that `npm run image` makes", () => {
    for (const { image } of Object.values(services)) expect(image).toBe(`rstore-replica:${version}`);
  });

  it("has no spaces in the arguments of a health check, which Podman would split", () => {
    for (const name of replicas) expect(services[name]!.healthcheck!.test.join("")).not.toMatch(/\s/);
  });

  it("does not wait for the shell of `setup`, which ignores SIGTERM as the first process of its container", () => {
    expect(services.setup!.stop_signal).toBe("SIGKILL");
  });

  it("forms a cluster of healthy replicas, and takes one back whose volume was lost", async () => {
    const running = replicas.map(start);
    await setUp();
    for (const name of replicas) await eventually(`${name} is healthy`, () => isHealthy(name));
    await rstore("put", "greeting", "hello");
    const before = await eventually("all three are voters", async () => {
      const members = await ids();
      return replicas.every((name) => members.get(name)?.startsWith("voter ")) && members;
    });
    expect(before.size).toBe(3);

    // A second `docker compose up` changes nothing.
    await setUp();
    expect(await ids()).toEqual(before);

    running[0]!.signal("SIGKILL");
    await running[0]!.end();
    removeScratch(join(directory, "r1"));
    start("r1");
    await eventually("r1 is another voter", async () => {
      const after = await ids();
      return after.get("r1")?.startsWith("voter ") && after.get("r1") !== before.get("r1");
    });
    await eventually("r1 is healthy again", () => isHealthy("r1"));
    expect(await rstore("get", "greeting")).toBe("hello");
  });
});
