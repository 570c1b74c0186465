import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { expect, test } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { replica } from "../../testing/client-harness.ts";
import { wireError } from "../../testing/fake-replica.ts";

test("lease keep-alive goes on after a renewal whose outcome is unknown", async () => {
  let firstId: string | null | undefined;
  let failingId: string | null | undefined;
  const fake = await replica({
    lease: {
      // The first call succeeds, and all attempts of the second call fail. The third call finds that the lease has ended.
      keepAlive: (_, { requestHeader }) => {
        const id = requestHeader.get("x-request-id");
        firstId ??= id;
        if (id === firstId) return { ttlMs: [12_000n] };
        failingId ??= id;
        if (id === failingId) throw wireError(Reason.OUTCOME_UNKNOWN, Outcome.UNKNOWN);
        return { ttlMs: [0n] };
      },
    },
  });
  const result = await runCli(["--endpoints", fake.url, "--timeout", "2s", "lease", "keep-alive", "7"]);
  expect(result).toMatchObject({ code: 3, stderr: expect.stringContaining("has ended") });
});
