import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { announced } from "@rstore/proto/testing/skips";
import { build } from "esbuild";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { browserOptions } from "../../client/scripts/bundle-options.ts";
import { useCluster } from "../cluster/use-cluster.ts";
import { launchBrowser, missingChromium } from "../console/browser.ts";

type Library = typeof import("@rstore/client/browser");

/** Serves the library and an empty page from an origin that is not a replica. */
async function servePage(): Promise<{ readonly url: string; readonly close: () => void }> {
  const { outputFiles } = await build({
    ...browserOptions,
    absWorkingDir: fileURLToPath(new URL("../..", import.meta.url)),
    bundle: true,
    format: "esm",
    write: false,
    outdir: "unused",
  });
  const server = createServer(({ url }, response) => {
    const isLibrary = url === "/client.js";
    response.setHeader("content-type", isLibrary ? "text/javascript" : "text/html");
    response.end(isLibrary ? outputFiles[0]!.contents : "<!doctype html>");
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, close: () => server.close() };
}

describe.skipIf(announced(missingChromium))("the client in Chromium", () => {
  const cluster = useCluster(3, { settings: { allowedOrigins: "*" } });
  const closed = useCluster(1);
  let browser: Browser;
  let page: Page;
  let site: Awaited<ReturnType<typeof servePage>>;

  beforeAll(async () => {
    [browser, site] = await Promise.all([launchBrowser(), servePage()]);
    page = await browser.newPage();
    await page.goto(site.url);
  });
  afterAll(async () => {
    await browser?.close();
    site?.close();
  });

  /** Runs a function in the page with the library and the URLs of the replicas. */
  const inPage = <T>(
    endpoints: readonly string[],
    use: (library: Library, endpoints: readonly string[]) => Promise<T>,
  ): Promise<T> =>
    page.evaluate(
      `import("/client.js").then((library) => (${use.toString()})(library, ${JSON.stringify(endpoints)}))`,
    ) as Promise<T>;
  const urls = () => cluster().replicas.map(({ clientUrl }) => clientUrl);

  it("reads, writes and runs transactions", async () => {
    const seen = await inPage(urls(), async ({ Client }, endpoints) => {
      const client = new Client({ endpoints });
      await client.put("a", "1");
      const { succeeded } = await client.txn({
        compares: [{ key: "a", value: "1" }],
        success: [{ type: "put", key: "b", value: "2" }],
      });
      const lease = await client.lease();
      await client.put("c", "3", { lease });
      await lease.revoke();
      const seen = [succeeded, await client.getText("b"), await client.getText("c")];
      client.close();
      return seen;
    });
    expect(seen).toEqual([true, "2", undefined]);
  });

  it("continues a watch when its replica is killed", async () => {
    const outside = cluster().client();
    const told = inPage(urls(), async ({ Client, textFrom }, endpoints) => {
      const client = new Client({ endpoints });
      const values: string[] = [];
      await client.put("watched/ready", "");
      for await (const { key, value } of client.watch({ prefix: "watched/" }, { current: true })) {
        if (textFrom(key) === "watched/end") break;
        if (value.length > 0) values.push(textFrom(value));
      }
      client.close();
      return values;
    });
    await expect.poll(async () => (await outside.get("watched/ready")).keyValue).toBeDefined();
    const written: string[] = [];
    for (const replica of cluster().replicas) {
      for (let i = 0; i < 20; i++) {
        written.push(`${replica.name} ${i}`);
        await outside.put("watched/value", written.at(-1)!);
      }
      await replica.kill();
      await outside.put("watched/value", `${replica.name} is killed`);
      written.push(`${replica.name} is killed`);
      await replica.start();
      await cluster().leader();
    }
    await outside.put("watched/end", "1");
    const values = await told;
    // The state at the beginning may contain several of the writes.
    expect(values.length).toBeGreaterThan(20);
    expect(values).toEqual(written.slice(-values.length));
  });

  it("reports why it can't reach a replica that does not allow the page", async () => {
    const message = await inPage([closed().replica(0).clientUrl], async ({ Client }, endpoints) => {
      const client = new Client({ endpoints, timeoutMs: 500 });
      return client.get("a").then(
        () => "answered",
        (error: Error) => error.message,
      );
    });
    expect(message).toContain("allows this page's origin");
  });
});
