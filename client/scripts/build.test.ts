import { execFile } from "node:child_process";
import { globSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { build, transform } from "esbuild";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { FakeReplica } from "../src/testing/fake-replica.ts";

const exec = promisify(execFile);
const require = createRequire(import.meta.url);

/** The Node of this project, and the Node that runs npm on this machine. */
const nodes = [...new Set([process.execPath, process.env.npm_node_execpath ?? process.execPath])];

/**
 * The package is packed and installed by npm, as in another project. Node does not strip types from files in
 * node_modules.
 */
describe("the built package", { timeout: 120_000 }, () => {
  let project: string;
  let fake: FakeReplica;

  const run = (file: string, ...args: readonly string[]) => exec(file, [...args], { cwd: project });
  /** The output of the compiler for these files. */
  const compile = async (files: Readonly<Record<string, string>>, ...module: readonly string[]) => {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
    const tsc = join(dirname(require.resolve("typescript/package.json")), "bin/tsc");
    const options = ["--noEmit", "--strict", "--target", "es2024", "--types", "node", ...module];
    return run(process.execPath, tsc, ...options, ...Object.keys(files)).then(
      () => "",
      ({ stdout }: { stdout: string }) => stdout,
    );
  };

  beforeAll(async () => {
    fake = await new FakeReplica().start();
    project = mkdtempSync(join(tmpdir(), "rstore-built-"));
    const built = join(project, "built");
    const command = [process.execPath, join(import.meta.dirname, "build.ts"), "--out", built, "client"];
    await exec("sh", ["-c", 'umask 077 && exec "$@"', "sh", ...command]);
    writeFileSync(join(project, "package.json"), '{ "type": "module" }');
    const { stdout } = await run("npm", "pack", "--silent", built);
    await run("npm", "install", "--offline", join(project, stdout.trim()));
    const types = dirname(require.resolve("@types/node/package.json"));
    symlinkSync(dirname(types), join(project, "node_modules/@types"));
  }, 120_000);
  afterAll(async () => {
    await fake.stop();
    rmSync(project, { recursive: true, force: true });
  });

  describe.each(nodes)("on %s", (node) => {
    const use = `
      const client = new Client({ endpoints: [process.argv[2]], discover: false });
      client.put("a", "1").then(async () => {
        const { keyValue } = await client.get("a");
        const error = await client.put("a", "2", { expectedModRevision: 0n }).catch((error) => error);
        console.log(textFrom(keyValue.value), error instanceof RstoreError, error.outcome);
        client.close();
      });`;

    it.each([
      ["import", "app.mjs", 'import { Client, RstoreError, textFrom } from "@rstore/client";'],
      ["require", "app.cjs", 'const { Client, RstoreError, textFrom } = require("@rstore/client");'],
    ])("it is loaded by %s, and calls", async (_way, name, load) => {
      writeFileSync(join(project, name), `${load}${use}`);
      expect((await run(node, name, fake.url)).stdout).toBe("1 true not-applied\n");
    });

    // The compiled `using` needs no syntax of its own, and a runtime may lack the symbols.
    it.each([
      ["with", ""],
      [
        "without",
        "const own = Symbol; globalThis.Symbol = Object.assign((text) => own(text), { for: own.for, iterator: own.iterator, asyncIterator: own.asyncIterator, hasInstance: own.hasInstance, toStringTag: own.toStringTag });",
      ],
    ])("`using` closes a client in a runtime %s Symbol.dispose", async (_has, before) => {
      const text = `
        import "node:http2";
        ${before}
        const { Client } = await import("@rstore/client");
        const clients = [0, 1].map(() => new Client({ endpoints: [process.argv[2]], discover: false }));
        {
          using first = clients[0];
          await using second = clients[1];
        }
        for (const client of clients) console.log(await client.get("a").catch(({ reason }) => reason));`;
      const { code } = await transform(text, { target: "es2022" });
      writeFileSync(join(project, "using.js"), code);
      expect((await run(node, "using.js", fake.url)).stdout).toBe("closed\nclosed\n");
    });

    it("the command line reads and writes", async () => {
      const rstore = (...args: string[]) =>
        run(node, "node_modules/.bin/rstore", "--endpoints", fake.url, ...args);
      await rstore("put", "b", "2");
      expect((await rstore("get", "b")).stdout).toBe("2");
      await expect(rstore("local", "up")).rejects.toThrow(/run the command in a clone of the repository/);
    });
  });

  it("is readable by all users, although it was built with the umask 077", () => {
    const paths = globSync("built/**", { cwd: project });
    expect(paths).toContain("built/main.js");
    expect(paths.filter((path) => (statSync(join(project, path)).mode & 0o004) === 0)).toEqual([]);
  });

  it.each(["LICENSE", "licenses/commander@*/LICENSE", "licenses/@bufbuild/protobuf@*/NOTICE"])(
    "contains %s",
    (pattern) => {
      expect(globSync(pattern, { cwd: join(project, "node_modules/@rstore/client") })).toHaveLength(1);
    },
  );

  it("its errors are recognized by a program that loads it by import and by require", async () => {
    const text = `
      import { createRequire } from "node:module";
      import { RstoreError } from "@rstore/client";
      const other = createRequire(import.meta.url)("@rstore/client").RstoreError;
      const error = new other("closed", "");
      class Own extends RstoreError {}
      console.log(other !== RstoreError, error instanceof RstoreError, new RstoreError("closed", "") instanceof other);
      console.log(error instanceof Own, new Own("closed", "") instanceof Own, new Error() instanceof RstoreError);`;
    writeFileSync(join(project, "both.js"), text);
    expect((await run(process.execPath, "both.js")).stdout).toBe("true true true\nfalse true false\n");
  });

  // Node.js and TypeScript don't read `exports` of a folder.
  it("has an entry and types for tools that don't read `exports`", async () => {
    const folder = "./node_modules/@rstore/client";
    writeFileSync(join(project, "old.cjs"), `console.log(typeof require("${folder}").Client);`);
    expect((await run(process.execPath, "old.cjs")).stdout).toBe("function\n");
    const text = `import { Client } from "${folder}"; export const closed: string = new Client({ endpoints: [] }).close();`;
    const options = ["--module", "esnext", "--moduleResolution", "bundler"];
    expect(await compile({ "old.ts": text }, ...options)).toMatch(/^old\.ts\S+ error TS2322/);
  });

  it("has types for `using`, which also compile without the library esnext.disposable", async () => {
    const load = `import { acquireLock, Client, PrefixCache } from "@rstore/client/browser";`;
    const using = `${load}
      await using client = new Client({ endpoints: [] });
      await using lease = await client.lease();
      await using lock = await acquireLock(client, "a");
      using watch = client.watch({ key: "a" });
      using cache = await PrefixCache.open(client);`;
    const withLib = (lib: string) => ["--module", "nodenext", "--types", "", "--lib", lib];
    expect(await compile({ "using.ts": using }, ...withLib("es2022,dom,esnext.disposable"))).toBe("");
    expect(await compile({ "plain.ts": load }, ...withLib("es2022,dom"))).toBe("");
  });

  // Projects made by `tsc --init` use exactOptionalPropertyTypes. With it, adding `| undefined` to an option breaks these lines.
  it("has types for options and values that fit where those of 0.1.0 did", async () => {
    const text = `
      import type { CallOptions, ClientOptions, KeyValue } from "@rstore/client";
      export const narrow = (options: CallOptions): { timeoutMs?: number; signal?: AbortSignal } => options;
      export const timeout = (options: Required<ClientOptions>): number => options.timeoutMs;
      export const changed = (old: KeyValue, value: Uint8Array): KeyValue => ({ ...old, value });`;
    expect(await compile({ "exact.ts": text }, "--module", "nodenext", "--exactOptionalPropertyTypes")).toBe(
      "",
    );
  });

  it.each([
    ["has extended Object.prototype", "Object.prototype.describe = function () {};"],
    [
      "has frozen the built-in prototypes",
      "for (const type of [Object, Error, Object.getPrototypeOf(async function* () {})]) Object.freeze(type.prototype);",
    ],
  ])("works in a program that %s", async (_how, before) => {
    const text = `
      import { Client } from "@rstore/client";
      ${before}
      const client = new Client({ endpoints: [process.argv[2]], discover: false });
      await client.put("a", "1");
      const reasonOf = (call) => call.catch(({ reason }) => reason);
      console.log(await client.getText("a"), await reasonOf(client.put("a", "2", { expectedModRevision: 0n })));
      console.log(await reasonOf(client.put("a", "2", Object.create({ ttl: 1 }))));
      client.close();
      console.log(await reasonOf(client.watch({ key: "a" }).changes().next()));`;
    writeFileSync(join(project, "prototypes.js"), text);
    const { stdout } = await run(process.execPath, "prototypes.js", fake.url);
    expect(stdout).toBe("1 compare-failed\ninvalid-argument\nclosed\n");
  });

  it("has a browser bundle without modules of Node.js", async () => {
    writeFileSync(join(project, "page.js"), 'export { Client } from "@rstore/client";');
    const options = { absWorkingDir: project, bundle: true, write: false, outfile: "out.js" } as const;
    const { outputFiles } = await build({ ...options, entryPoints: ["page.js"], platform: "browser" });
    expect(outputFiles[0]!.text).not.toMatch(/node:|\bBuffer\./);
  });

  // Cloudflare Workers refuse these functions outside of a request.
  it("has a browser bundle that loads without random values, timers and requests", async () => {
    const text = `
      const refuse = () => { throw new Error("called while the module loads"); };
      Object.assign(crypto, { getRandomValues: refuse, randomUUID: refuse });
      Object.assign(globalThis, { setTimeout: refuse, setInterval: refuse, fetch: refuse });
      console.log(typeof (await import("@rstore/client/browser")).Client);`;
    writeFileSync(join(project, "edge.js"), text);
    expect((await run(process.execPath, "edge.js")).stdout).toBe("function\n");
  });

  // As in the edge runtime of Next.js, and in older browsers.
  it("has a browser bundle that works without process.nextTick, AbortSignal.any and URL.canParse", async () => {
    const text = `
      const process = { env: {}, nextTick() { throw new Error("a Node.js API is used"); } };
      const fetch = async () => ({ status: 413, headers: new Map(), body: null });
      new Request("http://a"); // Node.js loads this class on first use, and needs its own process for that.
      Object.assign(globalThis, { process, fetch });
      delete AbortSignal.any;
      delete URL.canParse;
      const { Client } = await import("@rstore/client/browser");
      const client = new Client({ endpoints: ["http://127.0.0.1:1"], discover: false });
      console.log(await client.get("a").catch((error) => error.reason ?? error.message));`;
    writeFileSync(join(project, "next.js"), text);
    expect((await run(process.execPath, "next.js")).stdout).toBe("too-large\n");
  });

  it.each(["cjs", "esm"] as const)("works in a program that is bundled for Node.js as %s", async (format) => {
    const text = `
      import { Client, textFrom } from "@rstore/client";
      const client = new Client({ endpoints: [process.argv[2]], discover: false });
      client.put("bundled", "${format}").then(async () => {
        console.log(textFrom((await client.get("bundled")).keyValue.value));
        client.close();
      });`;
    writeFileSync(join(project, "server.js"), text);
    const outfile = `server.${format === "cjs" ? "cjs" : "mjs"}`;
    const options = { absWorkingDir: project, bundle: true, platform: "node", format, outfile } as const;
    expect((await build({ ...options, entryPoints: ["server.js"] })).warnings).toEqual([]);
    expect((await run(process.execPath, outfile, fake.url)).stdout).toBe(`${format}\n`);
  });

  it("uses the application's own OpenTelemetry, which is optional", async () => {
    const missing = await run(process.execPath, "-e", 'import("@rstore/client/tracing")').catch(
      ({ stderr }) => String(stderr),
    );
    expect(missing).toContain("@opentelemetry/api");
    const api = dirname(dirname(require.resolve("@opentelemetry/api")));
    symlinkSync(dirname(api), join(project, "node_modules/@opentelemetry"));
    const text = `
      import { Client } from "@rstore/client";
      import { openTelemetryTracing } from "@rstore/client/tracing";
      new Client({ endpoints: ["http://127.0.0.1:1"], tracing: openTelemetryTracing() }).close();`;
    writeFileSync(join(project, "traced.js"), text);
    await run(process.execPath, "traced.js");
    expect(await compile({ "traced.ts": text }, "--module", "nodenext")).toBe("");
  });

  it.each([
    ["node16", ["mts", "cts"], ["--module", "node16"]],
    ["nodenext", ["mts", "cts"], ["--module", "nodenext"]],
    ["bundler", ["ts"], ["--module", "esnext", "--moduleResolution", "bundler"]],
  ])(
    "has types for %s: what they allow compiles, and what they don't is refused",
    async (_name, endings, options) => {
      const use = (call: string): string =>
        `import { Client, type GetResult } from "@rstore/client";
       const client = new Client({ endpoints: ["http://127.0.0.1:1"] });
       export const result: Promise<GetResult> = ${call};`;
      const files = endings.flatMap((ending) => [
        [`right.${ending}`, use('client.get("a", { minRevision: 1n })')],
        [`wrong.${ending}`, use('client.get("a", { minRevision: "1" })')],
      ]);
      const said = await compile(Object.fromEntries(files), ...options);
      const errors = [...said.matchAll(/^(\S+)\(\d+,\d+\): error (TS\d+)/gm)].map(([, file, code]) => [
        file,
        code,
      ]);
      expect(errors.sort()).toEqual(endings.map((ending) => [`wrong.${ending}`, "TS2322"]).sort());
    },
  );
});
