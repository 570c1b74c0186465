import { announced } from "@rstore/proto/testing/skips";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { type CommandResult, Host } from "./host.ts";
import { Network, whyNoNamespaces } from "./network.ts";

interface MemberLine {
  readonly name: string;
  readonly id: string;
  readonly kind: string;
}

describe.skipIf(announced(whyNoNamespaces()))(
  "hosts without Kubernetes, as described in the guide",
  { timeout: 120_000 },
  () => {
    let network: Network;
    let directory: string;
    const hosts: Host[] = [];
    const host = (name: string) => hosts.find((one) => one.name === name)!;
    const endpoints = (...names: string[]) => names.map((name) => host(name).clientUrl).join(",");

    beforeAll(() => {
      directory = scratchDirectory("hosts");
      network = new Network();
      const join = ["10.99.0.1", "10.99.0.2", "10.99.0.3"].map((address) => `http://${address}:4101`).join();
      for (const name of ["a", "b", "c"])
        hosts.push(new Host(name, network, directory, ["0.0.0.0", "--join", join]));
      hosts.push(new Host("d", network, directory));
    });
    afterEach(({ task }) => {
      if (task.result?.state === "fail")
        console.error(
          hosts
            .slice(0, 3)
            .map((one) => one.logTail())
            .join("\n"),
        );
    });
    afterAll(async () => {
      await Promise.all(hosts.map((one) => one.kill()));
      network?.close();
      if (directory !== undefined) removeScratch(directory);
    });

    /** Runs `rstore` on a host with the given replicas as endpoints, until it succeeds. */
    function succeeds(on: string, names: readonly string[], ...args: string[]): Promise<CommandResult> {
      return eventually(
        `rstore ${args.join(" ")} on ${on}`,
        async () => {
          const result = await host(on).rstore("--endpoints", endpoints(...names), ...args);
          if (result.code !== 0) throw new Error(`exit code ${result.code}: ${result.stderr}`);
          return result;
        },
        { timeoutMs: 40_000 },
      );
    }

    async function members(): Promise<MemberLine[]> {
      const { stdout } = await succeeds("a", ["a", "b", "c"], "member", "list", "-o", "json");
      return (JSON.parse(stdout) as { members: MemberLine[] }).members;
    }

    async function statusOf(
      name: string,
    ): Promise<{ role: string; term: number; leaderId: string; memberId: string }> {
      const { stdout } = await host(name).rstore(
        "--endpoints",
        endpoints(name),
        "status",
        "--only",
        "-o",
        "json",
      );
      return JSON.parse(stdout)[0];
    }

    function leader(names: readonly string[]): Promise<string> {
      return eventually(`one of ${names} leads`, async () => {
        for (const name of names) if ((await statusOf(name)).role === "leader") return name;
        return undefined;
      });
    }

    it("one replica creates the cluster, and the others join it", async () => {
      for (const name of ["a", "b", "c"]) host(name).start();
      await succeeds("a", ["a"], "bootstrap", "--peer-url", host("a").peerUrl);
      await succeeds("a", ["a"], "put", "first", "alone");
      await eventually("three voters", async () => {
        const voters = (await members()).filter(({ kind }) => kind === "voter");
        return (
          voters
            .map(({ name }) => name)
            .sort()
            .join() === "a,b,c"
        );
      });
      for (const name of ["a", "b", "c"]) {
        expect((await succeeds(name, [name], "get", "first")).stdout).toBe("alone");
      }
    });

    it("when the leader is isolated, the majority continues, and the old leader serves no linearizable read (C1)", async () => {
      const cutOff = await leader(["a", "b", "c"]);
      const others = ["a", "b", "c"].filter((name) => name !== cutOff);
      network.isolate(cutOff);
      await succeeds(others[0]!, others, "put", "during", "partition");
      const stale = await host(cutOff).rstore(
        "--timeout",
        "2s",
        "--endpoints",
        endpoints(cutOff),
        "get",
        "during",
      );
      expect(stale.code).toBe(6);
      const write = await host(cutOff).rstore(
        "--timeout",
        "2s",
        "--endpoints",
        endpoints(cutOff),
        "put",
        "x",
        "y",
      );
      expect([5, 6]).toContain(write.code);
      network.heal();
      await eventually("the one that was cut off has what was written", async () => {
        const { stdout } = await host(cutOff).rstore("--endpoints", endpoints(cutOff), "get", "during");
        return stdout === "partition";
      });
      await succeeds("a", ["a", "b", "c"], "hash");
    });

    it("a follower that can send but not receive does not disturb the others (A4, A19, C1)", async () => {
      const leading = await leader(["a", "b", "c"]);
      const deaf = ["a", "b", "c"].find((name) => name !== leading)!;
      const others = ["a", "b", "c"].filter((name) => name !== deaf);
      const { term } = await statusOf(leading);
      for (const other of others) network.drop(other, deaf);
      await eventually("the deaf one knows no leader", async () =>
        /^0*$/.test((await statusOf(deaf)).leaderId),
      );
      await succeeds(leading, others, "put", "heard", "by the others");
      expect((await statusOf(leading)).term).toBe(term);
      network.heal();
      await eventually("it hears again", async () => {
        const { stdout } = await host(deaf).rstore("--endpoints", endpoints(deaf), "get", "heard");
        return stdout === "by the others";
      });
      expect((await statusOf(leading)).term).toBe(term);
    });

    it("a stopped host comes back and catches up", async () => {
      await host("c").kill();
      for (let at = 0; at < 5; at++) await succeeds("a", ["a", "b"], "put", `away/${at}`, `${at}`);
      host("c").start();
      const { stdout } = await succeeds("c", ["c"], "range", "--prefix", "away/", "--count");
      expect(stdout.trim()).toBe("5");
      await succeeds("a", ["a", "b", "c"], "hash");
    });

    it("a lost host is replaced in one change, and another one is removed", async () => {
      await host("c").kill();
      host("d").start();
      await succeeds("a", ["a", "b"], "member", "add", "--peer-url", host("d").peerUrl, "--replace", "c");
      expect((await members()).map(({ name }) => name).sort()).toEqual(["a", "b", "d"]);
      await succeeds("d", ["d"], "get", "first");
      await succeeds("a", ["a", "b"], "hash");
      await succeeds("a", ["a", "b", "d"], "member", "remove", "b");
      expect((await members()).map(({ name }) => name).sort()).toEqual(["a", "d"]);
      await succeeds("d", ["d"], "put", "last", "word");
    });
  },
);
