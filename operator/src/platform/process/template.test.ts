import { expect, it } from "vitest";
import { specSchema } from "../../api/v1alpha1/spec-schema.ts";
import { templateFrom } from "./template.ts";

it("settings of the history are settings of the replicas, and change in a rolling change", () => {
  const plain = templateFrom(specSchema.parse({}));
  expect(plain.flags.join(" ")).not.toContain("compaction");
  const { flags, hash } = templateFrom(
    specSchema.parse({ compaction: { keepRevisions: 1000, keepSeconds: 60 } }),
  );
  expect(flags.join(" ")).toContain("--compaction-keep-revisions 1000 --compaction-keep-seconds 60");
  expect(hash).not.toBe(plain.hash);
});

it("so are the log level, the audit log and the endpoint of traces", () => {
  const tracing = { endpoint: "http://127.0.0.1:4318/v1/traces", sampleRatio: 0.5 };
  const { flags } = templateFrom(specSchema.parse({ logLevel: "debug", auditLog: "Keys", tracing }));
  expect(flags.join(" ")).toContain(
    "--log-level debug --audit-log keys --trace-endpoint http://127.0.0.1:4318/v1/traces --trace-sample-ratio 0.5",
  );
});

it("origins are passed on as browsers write them, because a replica does not start with others", () => {
  const allowedOrigins = ["https://App.example:443", "http://localhost:5173", "http://app.example:99999"];
  const { flags } = templateFrom(specSchema.parse({ allowedOrigins }));
  expect(flags.join(" ")).toContain("--allowed-origins https://app.example,http://localhost:5173");
  expect(templateFrom(specSchema.parse({ allowedOrigins: [] })).flags).not.toContain("--allowed-origins");
});

it("clusterVersionMax is passed on, so that an older version can start on the data again", () => {
  const { flags } = templateFrom(specSchema.parse({ clusterVersionMax: 1 }));
  expect(flags.join(" ")).toContain("--cluster-version-max 1");
  expect(templateFrom(specSchema.parse({})).flags).not.toContain("--cluster-version-max");
});
