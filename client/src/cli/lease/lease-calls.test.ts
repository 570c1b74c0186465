import { expect, test } from "vitest";
import { textFrom } from "../../bytes.ts";
import { runCli } from "../../testing/cli-run.ts";
import { replica } from "../../testing/client-harness.ts";

const rstore = (url: string, command: string) =>
  runCli(["--endpoints", url, "--timeout", "40s", ...command.split(" ")]);

test.each(["abcdefg", "ag"])(
  "lease show lists the keys %s that are left after its first page",
  async (left) => {
    let names = "abcdefg";
    const fake = await replica({
      lease: {
        getLease({ afterKey }) {
          const keys = [...names]
            .filter((name) => name > textFrom(afterKey))
            .map((name) => Buffer.from(name));
          names = left;
          return { keys: keys.slice(0, 3), more: keys.length > 3 };
        },
      },
    });
    const { stdout } = await rstore(fake.url, "lease show 7 --keys");
    expect(stdout.split("\n").slice(1).join("")).toBe(left);
  },
);

test.each(["lease show 7 --keys", "lease list"])(
  "%s does not mix the pages of two clusters",
  async (command) => {
    let clusterId = 0n;
    const page = () => ({ header: { clusterId: ++clusterId }, more: clusterId === 1n });
    const fake = await replica({
      lease: {
        getLease: () => ({ ...page(), keys: [Buffer.from(`${clusterId}`)] }),
        listLeases: () => ({ ...page(), leases: [clusterId] }),
      },
    });
    const { code, stderr } = await rstore(fake.url, command);
    expect(stderr).toMatch(/began in cluster 0+1, and now cluster 0+2 answers/);
    expect(code).not.toBe(0);
  },
);
