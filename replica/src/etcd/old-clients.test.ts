import { once } from "node:events";
import { connect } from "node:http2";
import { expect, onTestFinished, test } from "vitest";
import { startEtcdHarness } from "./etcd-harness.ts";

/** A gRPC message without fields. */
const emptyMessage = Buffer.alloc(5);

test.each([
  ["3.4", "http://127.0.0.1:2379"],
  ["3.5.0", "#initially=[127.0.0.1:2379;127.0.0.2:2379]"],
])("calls of Go's client %s are served, although their authority is invalid", async (_, authority) => {
  const harness = await startEtcdHarness();
  onTestFinished(() => harness.close());
  const session = connect(harness.baseUrl);
  onTestFinished(() => session.destroy());
  for (const method of ["Maintenance/Status", "Lease/LeaseGrant", "Maintenance/Snapshot"]) {
    const call = session.request({
      ":method": "POST",
      ":path": `/etcdserverpb.${method}`,
      ":authority": authority,
      "content-type": "application/grpc",
    });
    call.resume().end(emptyMessage);
    const [trailers] = await once(call, "trailers");
    expect([method, trailers["grpc-status"]]).toEqual([method, "0"]);
  }
});
