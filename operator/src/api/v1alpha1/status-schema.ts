import * as z from "zod";
import { backupStatusSchema, restoreStatusSchema } from "./backup-schema.ts";
import { recoveryStatusSchema } from "./recovery-schema.ts";
import { timestamp } from "./schema-parts.ts";

const id = z.string().describe("16 hexadecimal digits.");
const count = z.number().int();

/** The schema must have such a field: the API server would remove it before the operator can read it. */
function earlierClaims(successor: string) {
  return z
    .array(z.string())
    .optional()
    .describe(
      `UIDs of claims, written by earlier operators. The operator converts them to \`${successor}\`.`,
    );
}

const memberSchema = z.object({
  id,
  name: z.string(),
  slot: count.optional().describe("Ordinal of the member's pod. Absent: not known."),
  role: z.enum(["Leader", "Follower", "Learner", "Leaving"]),
  caughtUp: z.boolean().describe("Whether the member has nearly all of the leader's log."),
  health: z.enum(["Healthy", "CatchingUp", "Unreachable", "Lost", "Unknown"]),
  since: timestamp.describe("When `health` got its present value."),
  incarnation: z
    .string()
    .optional()
    .describe(
      "The highest number of starts that the member reported. A disk that reports fewer is an old copy.",
    ),
});

const changeSchema = z
  .object({
    kind: z.enum(["ChangeMembership", "DeleteClaim", "Restart", "StopSlots"]),
    reason: z.string(),
    startedTime: timestamp,
    triedTime: timestamp
      .optional()
      .describe("Time of the last attempt, at most half a minute too early. Absent: startedTime."),
    configurationIndex: z.string().describe("Index of the configuration that the step was planned with."),
    slot: count.optional(),
    uid: z.string().optional().describe("UID of the claim or the pod."),
    voters: z.array(id).optional().describe("The new voters, for ChangeMembership."),
  })
  .describe(
    "The disruptive step in progress. Written before the step, and cleared when its effect is observed.",
  );

const conditionSchema = z.object({
  type: z.enum(["Available", "Progressing", "Degraded"]),
  status: z.enum(["True", "False", "Unknown"]),
  reason: z.string(),
  message: z.string(),
  observedGeneration: count,
  lastTransitionTime: timestamp,
});

const unseenMessage =
  "no operator has observed this store yet. If this lasts for a minute, no operator is running, or none watches this namespace: see `kubectl get deployments --all-namespaces --selector app.kubernetes.io/name=rstore-operator`, and watchNamespaces in the values of its Helm release";

/**
 * The initial `status`, which the API server sets itself: an operator may not watch the namespace, or lack the
 * rights.
 */
export const unseenStatus = {
  summary: "NotObserved",
  conditions: ["Available", "Progressing", "Degraded"].map((type) => ({
    type,
    status: "Unknown",
    reason: "NotObserved",
    message: unseenMessage,
    observedGeneration: 0,
    lastTransitionTime: "1970-01-01T00:00:00Z",
  })),
} as const;

/** `status` of a ReplicatedStore. */
export const statusSchema = z
  .object({
    observedGeneration: count.optional().describe("Generation of the spec that the status belongs to."),
    clusterId: id
      .optional()
      .describe("Id of the cluster that the members form. Only a recovery (`spec.recover`) changes it."),
    bootstrap: z
      .object({ clusterId: id, memberId: id })
      .optional()
      .describe("The first member of the cluster. Written before its bootstrap."),
    foreignSlots: z
      .array(count)
      .optional()
      .describe(
        "Slots that had data of another cluster when their replica last answered. If an adoption finds several clusters, the slots of all are listed. The operator deletes their claims only in a recovery that a person has confirmed.",
      ),
    foreignClaims: earlierClaims("foreignSlots"),
    configurationIndex: z
      .string()
      .optional()
      .describe(
        "Index of the last committed configuration that a leader has reported. A leader with a lower one runs on an old copy of its disk.",
      ),
    diskConflict: z
      .object({
        reason: z.enum(["DiskCopied", "LeaderOutdated"]).describe("The reason of `Degraded`."),
        slots: z
          .array(count)
          .optional()
          .describe("The slots of the disks. With `LeaderOutdated`, the first has the old copy."),
        claims: earlierClaims("slots"),
      })
      .optional()
      .describe(
        "Disks of which each may have writes that the others lack. While one of them does not answer, the operator only starts their replicas. The record ends when only one of the disks is left, or when claim and pod of the old copy are deleted.",
      ),
    restore: restoreStatusSchema.optional(),
    backup: backupStatusSchema.optional(),
    recovery: recoveryStatusSchema.optional(),
    replicas: count.optional().describe("Number of pods."),
    readyReplicas: count.optional().describe("Number of replicas that serve linearizable requests."),
    ready: z.string().optional().describe("Ready and wanted replicas, such as 3/3."),
    summary: z
      .string()
      .optional()
      .describe("Healthy, Unknown (NotObserved), or the reason of the most important condition."),
    selector: z.string().optional().describe("Label selector of the pods, for the scale subresource."),
    leader: z.string().optional().describe("Name of the leader."),
    members: z
      .array(memberSchema)
      .optional()
      .meta({
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["id"],
      }),
    version: z.string().optional().describe("Version of the replicas, if all have the same."),
    clusterVersion: z
      .number()
      .int()
      .optional()
      .describe(
        "The highest cluster version that a replica has reported. Replicas of 0.1.0 report none, and can't read the data of a version above 1.",
      ),
    image: z
      .object({
        requested: z.string(),
        resolved: z.string(),
        before: z
          .string()
          .optional()
          .describe(
            "The image from before spec.version or spec.image was added. Until all pods have the new one, removing the field brings it back.",
          ),
      })
      .optional()
      .describe(
        "The image in use. Once the store has a cluster or a running pod, only an edit of spec.version or spec.image changes it, so that a new operator restarts nothing.",
      ),
    rollingSince: timestamp.optional().describe("When the rolling change in progress began."),
    ignoredRestart: z
      .string()
      .optional()
      .describe(
        "A restart request (kubectl.kubernetes.io/restartedAt) from before operators supported them. It is ignored.",
      ),
    lostFields: z
      .object({ generation: count, names: z.array(z.string()) })
      .optional()
      .describe(
        "Fields that an older CustomResourceDefinition removed from this generation of the spec. The store is paused until the next edit of its spec.",
      ),
    change: changeSchema.optional(),
    scaleOut: z
      .object({
        generation: count,
        target: count,
        from: count.describe("The lowest ordinal of a new member."),
        startedTime: timestamp,
        givenUp: count.describe("Number of attempts that were given up."),
        retryTime: timestamp.optional(),
        keptClaims: z
          .array(z.string())
          .describe(
            "UIDs of older claims, which are never deleted with the new members. If one of them is gone, all claims are kept.",
          ),
      })
      .optional()
      .describe("The scale-out that is in progress or was given up."),
    settledReplicas: count.optional().describe("The last number of replicas that was reached completely."),
    volumeSize: z
      .string()
      .max(32)
      .optional()
      .describe("Size of the smallest volume in use, which is the lowest value for spec.storage.size."),
    lastObservedTime: timestamp
      .optional()
      .describe(
        "Time of the last observation. If it is older than five minutes, the status may be outdated.",
      ),
    conditions: z
      .array(conditionSchema)
      .optional()
      .meta({ "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["type"] }),
  })
  .describe("The observed state of the store, and what the operator does.");
