import { VOTERS_MAX } from "@rstore/proto/words/limits";
import * as z from "zod";
import { accessSchema } from "./access-schema.ts";
import { backupSchema, restoreSchema } from "./backup-schema.ts";
import { recoverSchema } from "./recovery-schema.ts";
import { networkPeer, schedulingSchema } from "./scheduling-schema.ts";
import {
  addedLabels,
  annotations,
  cel,
  type QuantityRange,
  quantity,
  resourcesSchema,
} from "./schema-parts.ts";
import { tlsSchema } from "./tls-schema.ts";

/** Bounds that a replica checks when it starts, by path in spec. */
export const quantityRanges = {
  "storage.size": { least: "2Mi" },
  "limits.storeQuota": { least: "1Mi" },
  "limits.requestMax": { least: "4Ki", most: "64Mi" },
} as const satisfies Readonly<Record<string, QuantityRange>>;

const claimPolicy = z.enum(["Retain", "Delete"]);

const storageSchema = z
  .object({
    size: quantity(quantityRanges["storage.size"])
      .default("8Gi")
      .describe("Of each replica's volume. May rise where the storage class lets volumes grow."),
    storageClassName: z
      .string()
      .max(253)
      .optional()
      .describe("Absent: the cluster's default class. Can't be changed."),
    whenScaled: claimPolicy
      .default("Retain")
      .describe("What becomes of the claims of replicas that a smaller `replicas` took away."),
    whenDeleted: claimPolicy
      .default("Retain")
      .describe(
        "What becomes of all claims when the resource is deleted. Retain: a new resource of the same name takes the data over.",
      ),
  })
  .meta(
    cel({
      rule: "has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)",
      fieldPath: ".storageClassName",
      message: "the storage class can't be changed yet: make a new store and copy the data",
    }),
  )
  .describe("Volumes of the replicas, one each.");

const podSchema = z
  .object({
    runAs: z
      .enum(["Fixed", "Platform"])
      .optional()
      .describe(
        "Fixed: user, group and fsGroup are 65532. Platform: the platform chooses them, as OpenShift does. Absent: as the operator's chart was told, Fixed by default.",
      ),
    labels: addedLabels.optional(),
    annotations: annotations.optional(),
  })
  .describe(
    "Labels and annotations added to the pods, and their user. A change restarts them, one after another.",
  );

const serviceSchema = z
  .object({
    type: z.enum(["ClusterIP", "NodePort", "LoadBalancer"]).default("ClusterIP"),
    labels: addedLabels.optional(),
    annotations: annotations.optional(),
  })
  .describe("The Service that clients use.");

const raftSchema = z
  .object({
    heartbeatIntervalSeconds: z
      .number()
      .min(0.01)
      .max(3)
      .default(0.1)
      .describe("Time between a leader's heartbeats."),
    electionTimeoutSeconds: z
      .number()
      .min(0.1)
      .max(60)
      .default(1)
      .describe("Silence of the leader before an election; at least five heartbeats."),
  })
  .meta(
    cel({
      rule: "self.electionTimeoutSeconds >= 5.0 * self.heartbeatIntervalSeconds",
      fieldPath: ".electionTimeoutSeconds",
      message: "electionTimeoutSeconds must be at least five times heartbeatIntervalSeconds",
    }),
  )
  .describe("Timings of consensus. Raise both where members are far apart.");

const limitsSchema = z
  .object({
    storeQuota: quantity(quantityRanges["limits.storeQuota"])
      .optional()
      .describe(
        "Most bytes of the store; puts are refused beyond it. Absent: 40 % of storage.size; half of it for local, restored and older stores.",
      ),
    requestMax: quantity(quantityRanges["limits.requestMax"])
      .optional()
      .describe("Most bytes of one request, 4Ki to 64Mi. Absent: 1.5 MiB."),
    connectionsMax: z
      .number()
      .int()
      .min(1)
      .max(1_000_000)
      .optional()
      .describe("Most client connections of one replica. Absent: 10,000."),
  })
  .describe("Quotas and limits.");

const compactionSchema = z
  .object({
    keepRevisions: z
      .number()
      .int()
      .min(1)
      .max(Number.MAX_SAFE_INTEGER)
      .optional()
      .describe("Old revisions of the store that stay readable."),
    keepSeconds: z
      .number()
      .int()
      .min(1)
      .max(315_360_000)
      .optional()
      .describe("How long old revisions stay readable."),
  })
  .describe(
    "History that is kept. Absent: all of it, until a client compacts it. With both, the longer one counts.",
  );

const tracingSchema = z
  .object({
    endpoint: z
      .string()
      .max(2048)
      .regex(/^https?:\/\/\S+$/)
      .describe("OTLP/HTTP URL of a collector, such as `http://collector.tracing:4318/v1/traces`."),
    sampleRatio: z
      .number()
      .min(0)
      .max(1)
      .optional()
      .describe("Of requests whose caller sends no trace context, this share is traced. Absent: a tenth."),
  })
  .describe("OpenTelemetry traces of requests. Absent: none.");

const replacementSchema = z
  .object({
    mode: z
      .enum(["Automatic", "Manual"])
      .default("Automatic")
      .describe("Manual: a lost member is reported and waits for a person."),
    afterSeconds: z
      .number()
      .int()
      .min(5)
      .max(604_800)
      .default(300)
      .describe("A member that nobody reached for so long may be replaced."),
  })
  .describe("What happens when a member is lost with its disk or its node.");

const networkPolicySchema = z
  .object({
    enabled: z.boolean().default(true).describe("False: no NetworkPolicy is made."),
    clients: z
      .array(networkPeer)
      .max(64)
      .optional()
      .describe("Who reaches the client port. Absent: everybody."),
    metrics: z
      .array(networkPeer)
      .max(64)
      .optional()
      .describe("Who reaches the metrics port. Absent: everybody."),
  })
  .describe("The peer port is open to the store's own pods and to the operator alone.");

const drainsSchema = z
  .object({
    mayInterruptService: z
      .boolean()
      .default(false)
      .describe(
        "Lets the drain of a node end a replica of a store of one or two, which then is down for a while.",
      ),
  })
  .describe("What a drain may do to a store that can't lose a replica.");

/** `spec` of a ReplicatedStore. Types, defaults, the CRD and the reference are derived from it. */
export const specSchema = z
  .object({
    replicas: z
      .number()
      .int()
      .min(1)
      .max(VOTERS_MAX)
      .default(3)
      .describe(
        "Wanted voters. Three survive the loss of one, five of two; even numbers survive no more than the odd one below.",
      ),
    version: z
      .string()
      .regex(/^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$/)
      .optional()
      .describe("Version of rstore. Absent, with image absent too: the operator's own."),
    image: z.string().min(1).max(512).optional().describe("Image of the replicas, instead of version."),
    clusterVersionMax: z
      .number()
      .int()
      .min(1)
      .max(65_535)
      .optional()
      .describe(
        "The cluster version is not raised above this, so that an older version of rstore can come back. Absent: it rises when all replicas support the next one.",
      ),
    imagePullPolicy: z.enum(["Always", "IfNotPresent", "Never"]).default("IfNotPresent"),
    imagePullSecrets: z
      .array(z.object({ name: z.string().min(1).max(253) }))
      .max(16)
      .optional()
      .describe("Secrets with which the image is pulled."),
    storage: storageSchema.prefault({}),
    resources: resourcesSchema
      .optional()
      .describe("CPU and memory of a replica. A memory limit below 512Mi is too little under load."),
    scheduling: schedulingSchema.prefault({}),
    pod: podSchema.optional(),
    service: serviceSchema.prefault({}),
    raft: raftSchema.prefault({}),
    limits: limitsSchema.prefault({}),
    compaction: compactionSchema.optional(),
    logLevel: z
      .enum(["debug", "info", "warn", "error"])
      .optional()
      .describe("Of the replicas. debug follows each request by its id. Absent: info."),
    auditLog: z
      .enum(["Keys", "Hashes"])
      .optional()
      .describe(
        "Keys: the replicas log who reads and writes which keys, but no values. Hashes: they log hashes in place of the keys. Absent: there is no audit log.",
      ),
    allowedOrigins: z
      .array(
        z
          .string()
          .max(300)
          .regex(
            /^(\*|https?:\/\/[^\s,/?#@]+)$/,
            "must be * or an http or https origin such as https://app.example, without a path or a final slash",
          ),
      )
      .max(100)
      .optional()
      .describe(
        "Origins of web pages that may call the store from browsers, such as `https://app.example`; `*` for all. An entry with `*` in its host or port matches no page. Absent: none.",
      ),
    tracing: tracingSchema.optional(),
    paused: z
      .boolean()
      .default(false)
      .describe(
        "The operator observes and reports, and changes nothing but the budget that drains go by, certificates that end, and a NetworkPolicy that keeps the operator itself out.",
      ),
    replacement: replacementSchema.prefault({}),
    catchUpDeadlineSeconds: z
      .number()
      .int()
      .min(5)
      .max(86_400)
      .default(600)
      .describe("Newcomers that have not caught up by then are taken away again."),
    networkPolicy: networkPolicySchema.prefault({}),
    tls: tlsSchema.prefault({}),
    access: accessSchema.optional(),
    drains: drainsSchema.prefault({}),
    backup: backupSchema.optional(),
    restoreFrom: restoreSchema.optional(),
    recover: recoverSchema.optional(),
  })
  .meta(
    cel(
      {
        rule: "!(has(self.version) && has(self.image))",
        message: "give version or image, not both",
      },
      {
        rule: "!has(self.access) || !self.access.enabled || self.tls.clients != 'Disabled'",
        fieldPath: ".access",
        message:
          "access needs tls.clients, Required or Optional: without TLS, tokens could be read on the way",
      },
      {
        rule: "has(self.access) || !has(oldSelf.access) || !oldSelf.access.enabled || self.tls.clients != 'Disabled'",
        fieldPath: ".access",
        message:
          "removing access does not switch access control off, and without tls.clients pods have no tokens to call with: set access: {enabled: false}, and remove it when calls without a token succeed",
      },
      {
        rule: "!has(self.access) || !self.access.enabled || self.access.metrics != 'Users' || self.tls.metrics != 'Disabled'",
        fieldPath: ".access",
        message:
          "metrics: Users needs tls.metrics, Required or Optional: without TLS, passwords and tokens could be read on the way",
      },
      {
        rule: "!has(self.limits.storeQuota) || !isQuantity(string(self.limits.storeQuota)) || !isQuantity(string(self.storage.size)) || !quantity(string(self.limits.storeQuota)).isGreaterThan(quantity(string(self.storage.size)))",
        fieldPath: ".limits",
        message: "storeQuota must not be greater than storage.size: the volume would be full first",
      },
    ),
  )
  .describe("What is wanted.");
