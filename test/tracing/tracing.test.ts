import { once } from "node:events";
import { createTraceState, type TraceState } from "@opentelemetry/api";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import { BatchSpanProcessor, type Sampler, SamplingDecision, TracerProvider } from "@opentelemetry/sdk-trace";
import { Client, withLock } from "@rstore/client";
import { openTelemetryTracing } from "@rstore/client/tracing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import type { ReplicaProcess } from "../cluster/replica-process.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { type Collector, startCollector } from "./collector.ts";
import type { ReceivedSpan } from "./decode-spans.ts";

const traceState = "ot=th:8,vendor=a b";

/** Samples each trace, and gives it this state. */
function samplerWith(state: TraceState): Sampler {
  return { shouldSample: () => ({ decision: SamplingDecision.RECORD_AND_SAMPLED, traceState: state }) };
}

let collector: Collector;
let provider: TracerProvider;

beforeAll(async () => {
  collector = await startCollector();
  const exporter = new OTLPTraceExporter({ url: collector.url });
  provider = new TracerProvider({
    sampler: samplerWith(createTraceState(traceState)),
    spanProcessors: [new BatchSpanProcessor({ exporter, scheduledDelayMillis: 100 })],
  });
});

afterAll(async () => {
  await provider.shutdown();
  await collector.close();
});

/** A client whose first call goes to this replica. To open a session would be a call before it. */
function clientOf(replica: ReplicaProcess): Client {
  const tracing = openTelemetryTracing(provider);
  return new Client({ endpoints: [replica.clientUrl], discover: false, exactlyOnce: false, tracing });
}

/**
 * Waits for the newest trace of a put with this result, until it has a span for each of these names, and the parent of
 * each span. Names alone are not enough, because the client's span of a request has the same name as the replica's.
 */
async function traceOf(end: "ok" | "failed", names: readonly string[]): Promise<readonly ReceivedSpan[]> {
  return eventually(`a trace of a put that ${end}, with ${names.join(", ")}`, () => {
    const isRoot = ({ name, parentSpanId }: ReceivedSpan) => name === "rstore put" && parentSpanId === "";
    const begun = collector.spans.findLast(
      (span) => isRoot(span) && (span.problem === undefined) === (end === "ok"),
    );
    if (begun === undefined) return undefined;
    const spans = collector.spans.filter(({ traceId }) => traceId === begun.traceId);
    const ids = new Set(spans.map(({ spanId }) => spanId));
    const hasParents = spans.every((span) => isRoot(span) || ids.has(span.parentSpanId));
    return hasParents && names.every((name) => spans.some((span) => span.name === name)) && spans;
  });
}

/** The names from the root to each span, with their process. */
function pathsOf(spans: readonly ReceivedSpan[]): string[] {
  const byId = new Map(spans.map((span) => [span.spanId, span]));
  const pathOf = (span: ReceivedSpan): string => {
    const parent = byId.get(span.parentSpanId);
    const name = span.instance === "" ? span.name : `${span.instance}:${span.name}`;
    return parent === undefined ? name : `${pathOf(parent)} > ${name}`;
  };
  return spans.map(pathOf).sort();
}

const onTheLeader = ["rstore.proposal", "rstore.commit", "rstore.apply", "rstore.flush"];
const request = "rstore.v1.KvService/Batch";
const forward = "rstore.peer.v1.PeerService/Forward";

/** A module loader that blocks all OpenTelemetry packages except the API, which prom-client uses. */
const withoutOpenTelemetry = `data:text/javascript,${encodeURIComponent(`
  import { registerHooks } from "node:module";
  registerHooks({
    resolve(specifier, context, next) {
      const isApi = specifier === "@opentelemetry/api";
      if (specifier.startsWith("@opentelemetry/") && !isApi) throw new Error("OpenTelemetry is loaded");
      return next(specifier, context);
    },
  });
`)}`;

describe("traces", { timeout: 90_000 }, () => {
  it("of a put through a follower: a single trace from the client's call to the apply on the leader", async () => {
    const cluster = await clusterForTest(3, { settings: { traceEndpoint: collector.url } });
    const [leader, follower] = [await cluster.leader(), await cluster.follower()];
    const client = clientOf(follower);
    await client.put("k", "v");
    client.close();
    const names = ["rstore put", request, "rstore.forward", forward, ...onTheLeader];
    const spans = await traceOf("ok", names);
    const served = `rstore put > ${request} > ${follower.name}:${request}`;
    const passed = `${served} > ${follower.name}:rstore.forward > ${leader.name}:${forward}`;
    const proposed = `${passed} > ${leader.name}:rstore.proposal`;
    expect(pathsOf(spans)).toEqual(
      [
        "rstore put",
        `rstore put > ${request}`,
        served,
        `${served} > ${follower.name}:rstore.forward`,
        passed,
        proposed,
        `${proposed} > ${leader.name}:rstore.apply`,
        `${proposed} > ${leader.name}:rstore.commit`,
        `${proposed} > ${leader.name}:rstore.flush`,
      ].sort(),
    );
    expect(spans.filter(({ problem }) => problem !== undefined)).toEqual([]);
    expect(new Set(spans.map((span) => span.traceState))).toEqual(new Set([traceState]));
    expect(spans.every(({ startNs, endNs }) => startNs <= endNs)).toBe(true);
    const proposal = spans.find(({ name }) => name === "rstore.proposal")!;
    expect(proposal.attributes["rstore.index"]).toMatch(/^[1-9]\d*$/);
    const arrival = spans.find(({ name, kind }) => name === request && kind === 2)!;
    expect(arrival.attributes["rstore.request_id"]).not.toBe("");
    expect(
      JSON.stringify(collector.spans, (_, value) => (typeof value === "bigint" ? `${value}` : value)),
    ).not.toMatch(/"[kv]"/);
  });

  it("of a put without a majority: the failed stage and all its parents contain the error", async () => {
    const cluster = await clusterForTest(3, { settings: { traceEndpoint: collector.url } });
    const leader = await cluster.leader();
    const others = cluster.replicas.filter((replica) => replica !== leader);
    const client = clientOf(leader);
    await client.put("k", "v");
    for (const replica of others) replica.pause();
    await expect(client.put("k", "w", { timeoutMs: 800 })).rejects.toMatchObject({ outcome: "unknown" });
    for (const replica of others) replica.resume();
    client.close();
    const spans = await traceOf("failed", ["rstore.proposal", "rstore.commit", request]);
    const failed = spans.filter(({ problem }) => problem !== undefined).map(({ name }) => name);
    expect(failed).toContain("rstore put");
    expect(failed).toContain("rstore.proposal");
    expect(failed).toContain("rstore.commit");
    expect(spans.find(({ name }) => name === "rstore.proposal")!.problem).toBe("outcome-unknown");
  });

  it("of calls in a shared request: the request is a child of the first call and links to the others", async () => {
    const cluster = await clusterForTest(1, { settings: { traceEndpoint: collector.url } });
    const client = clientOf(cluster.replica(0));
    await Promise.all(["a", "b", "c"].map((key) => client.put(key, "v")));
    client.close();
    const sent = await eventually("the span of the request arrives", () =>
      collector.spans.find(({ links }) => links.length > 0),
    );
    const callIds = () =>
      collector.spans.filter(({ name }) => name === "rstore put").map(({ spanId }) => spanId);
    await expect.poll(() => callIds().slice(-3)).toEqual([sent.parentSpanId, ...sent.links]);
    expect(sent).toMatchObject({ name: request, kind: 3 });
  });

  it("of calls in a shared request: the request is a child of a call that is sampled", () => {
    const decisions = [SamplingDecision.NOT_RECORD, SamplingDecision.RECORD_AND_SAMPLED];
    const traceIds: string[] = [];
    const sampler: Sampler = {
      shouldSample: (_context, traceId) => {
        traceIds.push(traceId);
        return { decision: decisions.shift() ?? SamplingDecision.NOT_RECORD };
      },
    };
    const tracing = openTelemetryTracing(new TracerProvider({ sampler }));
    const sent = tracing.request(`/${request}`, "http://a.example:4001", [
      tracing.call("put"),
      tracing.call("put"),
    ]);
    expect(sent.traceParent).toContain(traceIds[1]);
  });

  it("leave out background calls, which would keep the trace of an earlier call open", async () => {
    const cluster = await clusterForTest(1);
    const names: string[] = [];
    const span = { traceParent: undefined, end: () => {} };
    const call = (name: string) => {
      names.push(name);
      return span;
    };
    const client = new Client({
      endpoints: [cluster.replica(0).clientUrl],
      tracing: { call, request: () => span },
    });
    const other = cluster.client();
    await withLock(
      client,
      "held",
      async ({ signal }) => {
        // The lease has been renewed when its remaining time grows.
        let leastMs = Number.POSITIVE_INFINITY;
        const lease = await client.lease({ ttlMs: 3_000 });
        await eventually("a renewal", () => {
          leastMs = Math.min(leastMs, lease.remainingMs);
          return lease.remainingMs > leastMs ? true : undefined;
        });
        await Promise.all([once(signal, "abort"), other.delete("held/", { prefix: true })]);
      },
      { ttlMs: 6_000 },
    );
    client.close();
    expect(names).toEqual(["grant", "put", "range", "grant", "revoke"]);
  });

  it("are not created, sent or loaded if tracing is disabled", async () => {
    const before = collector.spans.length;
    const cluster = await clusterForTest(1, { nodeFlags: () => ["--import", withoutOpenTelemetry] });
    const client = clientOf(cluster.replica(0));
    await client.put("k", "v");
    client.close();
    await cluster.replica(0).stop();
    const since = () => collector.spans.slice(before);
    await eventually("the client's own span arrives", async () => {
      // An export that is under way already doesn't have it.
      await provider.forceFlush();
      return since().some(({ name }) => name === "rstore put");
    });
    expect(since().filter(({ instance }) => instance !== "")).toEqual([]);
  });

  it("cost only a log line if the collector is unreachable", async () => {
    const settings = { traceEndpoint: "http://127.0.0.1:9/v1/traces", traceSampleRatio: 1 };
    const cluster = await clusterForTest(1, { settings });
    const client = cluster.client();
    const replica = cluster.replica(0);
    const said = () => replica.log().match(/"msgId":"trace.export.failed"/g)?.length ?? 0;
    const until = Date.now() + 60_000;
    while (said() === 0 && Date.now() < until) {
      await Promise.all(Array.from({ length: 200 }, (_, at) => client.put(`k/${at}`, "v")));
    }
    const firstSaidMs = performance.now();
    for (let round = 0; round < 20; round++) {
      await Promise.all(Array.from({ length: 200 }, (_, at) => client.put(`k/${at}`, "v")));
    }
    // The message is limited to one per half minute.
    expect(said()).toBeGreaterThan(0);
    expect(said()).toBeLessThanOrEqual(2 + Math.floor((performance.now() - firstSaidMs) / 30_000));
    expect(await replica.stop()).toBe(0);
  });
});

it.each([
  ["https://store.example", "store.example", 443],
  ["http://store.example", "store.example", 80],
  ["http://[::1]:4001", "::1", 4001],
])("the span of a request to %s names the address and the port", (url, address, port) => {
  const tracer = new TracerProvider().getTracer("test");
  const startSpan = vi.spyOn(tracer, "startSpan");
  openTelemetryTracing({ getTracer: () => tracer }).request(`/${request}`, url, []);
  expect(startSpan.mock.lastCall?.[1]?.attributes).toEqual({
    "server.address": address,
    "server.port": port,
  });
});
