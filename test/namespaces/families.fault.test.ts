import { announced } from "@rstore/proto/testing/skips";
import { afterEach, describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { Host } from "./host.ts";
import { type Family, Network, whyNoNamespaces } from "./network.ts";

const patient = { timeoutMs: 180_000 };

const reason = whyNoNamespaces();

describe.skipIf(announced(reason))("replicas that listen on all addresses", { timeout: 600_000 }, () => {
  const closers: (() => Promise<void> | void)[] = [];
  afterEach(async () => {
    for (const close of closers.splice(0).reverse()) await close();
  });

  it.each<Family>(["ipv6", "ipv4"])("make a cluster on hosts that speak %s only", async (family) => {
    const directory = scratchDirectory("families");
    const network = new Network(family);
    closers.push(
      () => removeScratch(directory),
      () => network.close(),
    );
    const a = new Host("a", network, directory, ["[::]"]);
    // The setting that the operator uses.
    const b = new Host("b", network, directory, ["0.0.0.0", "--listen-dual-stack", "true"]);
    const hosts = [a, b];
    closers.push(async () => {
      await Promise.all(hosts.map((host) => host.kill()));
    });
    for (const host of hosts) host.start();
    const succeeds = (host: Host, ...args: string[]): Promise<string> =>
      eventually(
        `rstore ${args.join(" ")}`,
        async () => {
          const { code, stdout, stderr } = await host.rstore("--endpoints", host.clientUrl, ...args);
          if (code !== 0) throw new Error(`exit code ${code}: ${stderr}\n${host.logTail()}`);
          return stdout.trim() || "done";
        },
        patient,
      );
    for (const host of hosts) {
      await eventually("a probe is answered", async () => (await host.probe("livez")) === "200", patient);
    }
    await succeeds(a, "bootstrap", "--peer-url", a.peerUrl);
    await succeeds(a, "member", "add", "--peer-url", b.peerUrl);
    await succeeds(b, "put", "key", "value");
    expect(await succeeds(a, "get", "key")).toBe("value");
    expect(await succeeds(b, "status")).toContain(a.clientUrl);
  });
});
