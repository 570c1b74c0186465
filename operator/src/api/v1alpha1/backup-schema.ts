import * as z from "zod";
import { cel, resourcesSchema, revisionRaise, timestamp } from "./schema-parts.ts";

const name = z
  .string()
  .max(253)
  .regex(/^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$/);

const s3Schema = z
  .object({
    url: z
      .string()
      .max(1024)
      .regex(/^s3:\/\/[a-z0-9][-._a-z0-9]*(\/\S*)?$/)
      .describe("Bucket and prefix, such as `s3://my-bucket/stores/example`."),
    endpoint: z
      .string()
      .max(2048)
      .regex(/^https?:\/\/\S+$/)
      .optional()
      .describe("Another server that speaks S3, such as `https://minio.example:9000`."),
    region: z.string().min(1).max(64).optional(),
  })
  .describe("S3 or a compatible service.");

const volumeSchema = z
  .object({
    claimName: name,
    folder: z
      .string()
      .max(253)
      .regex(/^[^/.\s][^\s]*$/)
      .optional()
      .describe(
        "A folder of the volume, such as `prod/example`: without spaces, and without a leading slash or dot. Absent: the whole volume.",
      ),
  })
  .describe("A PersistentVolumeClaim in the namespace of the store, which you create.");

/** Where backups are, and who reads and writes them. */
const place = {
  s3: s3Schema.optional(),
  volume: volumeSchema.optional(),
  secretName: name
    .optional()
    .describe(
      "Secret with environment variables for `rstore backup`, such as `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`. Its entries are also files in `/etc/rstore/backup`.",
    ),
};

const onePlace = {
  rule: "has(self.s3) != has(self.volume)",
  message: "give s3 or volume",
};

/** `spec.backup` */
export const backupSchema = z
  .object({
    ...place,
    serviceAccountName: name
      .optional()
      .describe("ServiceAccount of the backup pod, for an identity in the cloud. Absent: the store's."),
    resources: resourcesSchema
      .default({ requests: { cpu: "50m", memory: "128Mi" } })
      .describe("CPU and memory of the backup pod. Absent: it requests 50m and 128Mi, without limits."),
    everySeconds: z
      .number()
      .int()
      .min(1)
      .max(604_800)
      .default(10)
      .describe(
        "Time between two increments: at most what was written within this time is lost with the whole cluster.",
      ),
    fullEverySeconds: z
      .number()
      .int()
      .min(60)
      .max(31_536_000)
      .default(86_400)
      .describe("Time between two full copies. A restore reads all increments since the last one."),
    keepDays: z
      .number()
      .int()
      .min(1)
      .max(3650)
      .default(30)
      .describe("A restore can reach any time within so many days. What it does not need is deleted."),
  })
  .meta(cel(onePlace))
  .describe("Continuous backups by a separate pod. Absent: no backups.");

/** `spec.restoreFrom` */
export const restoreSchema = z
  .object({
    ...place,
    cluster: z
      .string()
      .regex(/^[0-9a-f]{16}$/)
      .optional()
      .describe("The `clusterId` of the lost store. Needed if the place has backups of several."),
    time: timestamp
      .optional()
      .describe("The state at this time. Changes of the last 10 seconds before it may be missing."),
    revision: z
      .number()
      .int()
      .min(1)
      .max(Number.MAX_SAFE_INTEGER)
      .optional()
      .describe("The state at this revision."),
    raiseRevision: revisionRaise
      .optional()
      .describe(
        "How far the new revision is above the newest one in the backups. Absent: 1000000000. Give 2000000000 if clients have used an earlier restore of these backups, or a recovery after them.",
      ),
    without: z
      .array(
        z
          .string()
          .max(253)
          .regex(/^[A-Za-z0-9][-.A-Za-z0-9]*$/),
      )
      .max(64)
      .optional()
      .describe("Names of backups to leave out, such as a damaged one. Those before them are used."),
  })
  .meta(
    cel(onePlace, {
      rule: "!(has(self.time) && has(self.revision))",
      message: "give time or revision, not both",
    }),
  )
  .describe(
    "The backup with which a new store begins; without time and revision, its newest state. A store that has a cluster already ignores it.",
  );

export const backupStatusSchema = z
  .object({
    newestTime: timestamp
      .optional()
      .describe(
        "The backups contain all writes up to this time. It may lag by a minute. Absent: there is none.",
      ),
    oldestTime: timestamp.optional().describe("How far back a restore can go."),
  })
  .describe("The backups that `spec.backup` asks for.");

export const restoreStatusSchema = z
  .object({ startedTime: timestamp })
  .describe("The restore with which the store began. Written before it, and never changed.");
