import { create } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import { alertGroups } from "@rstore/charts/alerts/alert-groups";
import { recordingRules } from "@rstore/charts/alerts/recording-rules";
import { realTiming } from "@rstore/charts/timing";
import { OperationResultSchema } from "@rstore/proto/rstore/v1/kv";
import { countedCodeOfBatch } from "@rstore/replica/internal/rpc/counted-code";
import { expect, test } from "vitest";

test("a batch is counted under the code of a failed operation exactly if an alert looks for that code", () => {
  const rules = [...recordingRules(realTiming), ...alertGroups(realTiming).flatMap(({ alerts }) => alerts)];
  const ofAlerts = rules
    .flatMap(({ expr }) => [...expr.matchAll(/rstore_rpc_requests_total\{[^}]*\bcode=~?"([^"]+)"/g)])
    .flatMap(([, codes]) => codes!.split("|"));
  const ofBatches = Object.values(Code)
    .filter((code) => typeof code === "number")
    .filter((code) => {
      const failed = create(OperationResultSchema, { result: { case: "error", value: { code } } });
      return countedCodeOfBatch([failed]) !== "ok";
    })
    .map(codeToString);
  expect(new Set(ofBatches)).toEqual(new Set(ofAlerts));
});
