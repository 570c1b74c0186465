import { once } from "node:events";
import { constants } from "node:http2";
import { BackupService } from "@rstore/proto/rstore/v1/backup";
import { expect, it, onTestFinished, vi } from "vitest";
import type { ClientApi } from "./client-api.ts";
import { connectErrorFromReplicaError } from "./errors.ts";
import { startHarness } from "./rpc-harness.ts";

it("ends the method of a stream whose caller cancels with unread responses", async () => {
  const ended = vi.fn();
  const endless: ClientApi = {
    services: [BackupService],
    routes: (router) =>
      router.rpc(BackupService.method.readBackup, async function* () {
        try {
          for (;;) yield { part: { case: "changes", value: new Uint8Array(1_000_000) } };
        } finally {
          ended();
        }
      }),
    hotCalls: [],
    hotStreams: [],
    longCalls: [],
    errorFrom: connectErrorFromReplicaError,
  };
  const harness = await startHarness({ apis: [endless] });
  onTestFinished(() => harness.close());
  const request = harness.session().request({
    ":method": "POST",
    ":path": "/rstore.v1.BackupService/ReadBackup",
    "content-type": "application/grpc",
  });
  await once(request.end(Buffer.alloc(5)), "response");
  request.close(constants.NGHTTP2_CANCEL);
  await vi.waitFor(() => expect(ended).toHaveBeenCalled(), 10_000);
});
