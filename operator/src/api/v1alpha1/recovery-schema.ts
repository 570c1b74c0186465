import * as z from "zod";
import { revisionRaise, timestamp } from "./schema-parts.ts";

const count = z.number().int();
const id = z.string().describe("16 hexadecimal digits.");

/** `spec.recover` */
export const recoverSchema = z
  .object({
    plan: z
      .string()
      .regex(/^[0-9a-f]{16}-\d{1,16}-\d{1,16}$/)
      .describe("`status.recovery.plan`, as you have read it. Another plan is never carried out."),
    raiseRevision: revisionRaise
      .optional()
      .describe(
        "How far the new revision is above the newest one on the disk. Absent: 1000000000. Give 2000000000 if clients have meanwhile used another store that was made from this cluster. Set it together with `plan`: it is read when the recovery starts.",
      ),
  })
  .describe(
    "Confirms that a store whose majority is lost for good goes on with the disk that `status.recovery` names.",
  );

/** `status.recovery` */
export const recoveryStatusSchema = z
  .object({
    plan: z.string().describe("Id of the plan, for `spec.recover.plan`. It changes with the disks."),
    slot: count.describe("Slot of the disk that the new cluster begins with."),
    clusterId: id.describe("Id of the lost cluster."),
    disks: z
      .array(
        z.object({
          slot: count,
          memberId: id,
          lastTerm: count.describe("Term of the last entry in the log."),
          lastIndex: count.describe("Index of the last entry in the log."),
          lastWriteTime: timestamp
            .optional()
            .describe("Time of the last write, up to ten seconds too early. Absent: there was none."),
        }),
      )
      .describe("The disks that are left."),
    startedTime: timestamp
      .optional()
      .describe(
        "When the lost members were fenced. Written before the new cluster is founded. From then on the plan is carried out to its end, unless the lost cluster elects a leader.",
      ),
    raiseRevision: count.optional().describe("`spec.recover.raiseRevision`, as it was at `startedTime`."),
  })
  .describe(
    "What is left of a store whose majority is lost for good, and the plan to go on with it. What was written after the last entry can't be known.",
  );
