/** Reasons of Normal events, with their meaning: goals that were reached, and steps that were carried out. */
export const eventReasons = {
  Founded: "The store serves for the first time, with all replicas.",
  ScaledOut: "The store has grown to the number of replicas in the spec.",
  ScaledIn: "The store has shrunk to the number of replicas in the spec.",
  Rolled: "A rolling change is complete: every replica has the current template.",
  StartReplica: "A replica was added in a new slot.",
  StopReplicas: "The replicas in the highest slots were removed.",
  RestartReplica: "The process of a slot was ended, to be replaced by a new one.",
  DeleteVolumeClaim: "The claim of a slot was deleted.",
  GrowVolume: "The claim of a slot was resized to the size in the spec.",
  FoundCluster: "The cluster was bootstrapped on one member.",
  RestoreBackup: "A new store begins with the backup in `spec.restoreFrom`.",
  FenceLostMembers:
    "The majority is lost for good. A new cluster begins with the disk in `status.recovery`. Also sent when such a recovery is given up.",
  Recover: "The new cluster serves with what was on that disk, and gets its other members.",
  ChangeMembers: "The members of the cluster, or their votes, were changed.",
  TransferLeadership: "The leader was asked to hand over to another member.",
  ResetMember: "The disk of a removed member was set aside, so that a new one can take its place.",
  SetDisruptionBudget: "The number of voters that must stay during a drain was changed.",
  SetTemplate: "New replicas get the current template.",
  RecordCluster: "The id of the cluster was recorded in status.",
  RecordGrowth: "A scale-out has begun, was given up or is over.",
  FinishDeletion: "The deletion of the resource is complete.",
} as const;

export type EventReason = keyof typeof eventReasons;
