/** Explains a reason in docs/reference/conditions.md, in Markdown with links relative to that page. */
interface Explanation {
  readonly meaning: string;
  /** What to do. Absent: nothing. */
  readonly action?: string;
}

type Explanations = Readonly<Record<string, Explanation>>;

const available = {
  Serving: { meaning: "A majority of the voters answers. Reads and writes are served." },
  NotFounded: {
    meaning:
      "The store has no cluster yet, or has not adopted the one on its volumes. If something prevents it, `Available` has that reason of `Degraded` instead. (Also a reason of `Degraded`, with status False.)",
    action: "`Progressing` says what the operator waits for.",
  },
  NoQuorum: {
    meaning:
      "A majority of the voters is down or knows no leader. Only `--serializable` reads are served. (Also a reason of `Degraded`.)",
    action:
      "Bring the pods and nodes back: `kubectl get pods -o wide`, `kubectl describe pod`. See [When the majority is lost](../guide/troubleshooting.md#when-the-majority-is-lost).",
  },
  NotObserved: {
    meaning:
      "The operator does not know the state of the store. The message says which case it is: no member answered with a majority behind it (the store may serve all the same); the operator could not read what it needs; or no operator has observed the store, because none runs or none watches its namespace. (All three conditions can have this reason.)",
    action:
      "Correct what the message names, often a missing right. Otherwise look at `kubectl get nodes` and `kubectl get pods -o wide`, and at the network and the NetworkPolicies between operator and pods. To ask the replicas themselves: `kubectl exec example-0 -- rstore health --members`.",
  },
} satisfies Explanations;

const progressing = {
  Settled: { meaning: "Nothing is in progress." },
  Paused: {
    meaning:
      "`spec.paused` is set, or the spec has lost fields (`OldDefinition`). The operator reports, and changes nothing but the [budget for drains](../guide/running.md#pause).",
    action: "Set `spec.paused` to false, or do what `Degraded` says.",
  },
  WaitingForBlankDisks: {
    meaning:
      "Before the operator bootstraps a cluster, every replica has to report an empty disk. If a disk has a cluster, the operator takes that cluster over.",
    action:
      "If it lasts: the message names the slots that have not answered, and why their pods don't run. After `spec.replicas` was lowered, slots above it are asked as long as they have a volume, because it may hold a cluster. If they can't answer and their volumes are certainly empty: delete the resource and these claims, and apply the resource again. [After a restore of the control plane](../guide/troubleshooting.md#after-a-restore-of-the-control-plane), the volumes may have data although the store seems new.",
  },
  Bootstrapping: { meaning: "The cluster is being bootstrapped on one member." },
  Restoring: {
    meaning:
      "The store begins with the backup in `spec.restoreFrom`. The pod in slot 0 restores it before its replica starts.",
    action:
      "If it lasts: `kubectl logs example-0 -c restore`. When the restore fails, the message of `Progressing` says why. Correct `spec.restoreFrom`: the operator then restarts the pod. To begin with an empty store instead, remove `spec.restoreFrom`, and delete the volume claim of slot 0 if the restore had begun to write.",
  },
  Recovering: {
    meaning:
      "The majority is lost for good, and a person has confirmed the plan in `status.recovery`. A new cluster begins with the disk that is left, and then gets its other members.",
    action:
      "If it lasts: the message names the slot that it waits for, and why the last attempt failed. For slot 0, `kubectl logs example-0 -c restore` has all messages.",
  },
  Adopting: {
    meaning:
      "The volumes hold a cluster already. The operator waits for its leader and takes the members from it. It also waits for disks that belong to none of these members, because they may have another cluster.",
    action:
      "If it lasts: a majority of that cluster's volumes has to be there. Look for missing claims. When every disk has answered and there has been no leader for five minutes, `Available` and `Degraded` have `NoQuorum` and name the slots whose disks hold no member. The wait for other disks ends after `spec.replacement.afterSeconds`. It does not end for a claim that had another cluster, or that `whenScaled: Delete` would delete: make its pod run, or delete claim and pod if you don't need the data.",
  },
  ScalingOut: {
    meaning: "New members are being added. They get their votes together, when all have caught up.",
  },
  ScalingIn: { meaning: "The members in the highest slots are losing their votes." },
  CatchingUp: {
    meaning:
      "New members are receiving the data, or connecting to the voters. A new member whose claim or files were deleted is restarted first.",
    action:
      "If it lasts: check that the newcomer's pod runs and that its disk is fast enough. If it may not write to its data directory, give the directory back to the replica's user. If the message names missing connections, see [RstoreMembersDisconnected](../runbooks/replicas.md#rstoremembersdisconnected).",
  },
  ChangingMembers: {
    meaning: "A change of the configuration is being proposed or committed.",
    action: "If it lasts: a majority of the old voters and a majority of the new ones have to be up.",
  },
  ChangeMembership: {
    meaning: "The same, as the step that is recorded in `status.change`.",
    action: "As for `ChangingMembers`.",
  },
  Rolling: {
    meaning:
      "Pods are being replaced with the new template, one at a time, until the last one is ready. An Event (`Rolled`) reports the end. (Also a reason of `Degraded`, while a pod that is being replaced is not ready. After two minutes that is `MembersNotReady`.)",
  },
  RollingWaits: {
    meaning:
      "The rolling change waits until the named slots are ready, have caught up and answer the operator, and until members on deleted volumes are replaced. It also waits while a member that it would restart may not write to its data directory, while the members that have their files are no majority, or while the pods mount a certificate that can't be used (`ServerCertificateMissing`). The pod of the leader also waits until another voter has the connections to lead. If no leader is known, it goes on after five minutes.",
    action:
      "Correct what the message names, or find out why the slots are not ready. If the new template can't start, correct it or set it back.",
  },
  GrowingVolumes: {
    meaning:
      "Volumes grow to `spec.storage.size`, one at a time. The volume of a ready replica waits while another replica is not ready. After every change of the size, the StatefulSet is also recreated, which restarts no pod.",
    action: "If it lasts, see [Larger volumes](../guide/running.md#larger-volumes).",
  },
  StartingReplicas: { meaning: "Pods are being created.", action: "If it lasts, `Degraded` says why." },
  MemberStarting: {
    meaning:
      "The process of a member is starting, is ending to be started again, or has not answered for up to a minute.",
    action: "After ten minutes `Degraded` has `PodStuck`.",
  },
  StoppingReplicas: { meaning: "Pods without a member are being removed." },
  DeletingClaims: { meaning: "Claims that no member needs are being deleted, as the spec asks for." },
  Deleting: {
    meaning: "The resource is being deleted.",
    action: "If it lasts: [Delete, keep, adopt](../guide/running.md#delete-keep-adopt).",
  },
  DeleteClaim: {
    meaning: "The deletion of one claim is recorded in `status.change`.",
    action: "If it lasts: look for a finalizer on the claim or its pod (`kubectl describe pvc`).",
  },
  Restart: {
    meaning:
      "The restart of one pod is recorded in `status.change`. Two minutes after the pod was told to end, it counts as restarted. The next restart waits until the pod is back.",
    action: "If it lasts: look for a PodDisruptionBudget of your own.",
  },
  GrantingAccess: {
    meaning:
      "An attempt to apply `spec.access` has failed, and the operator retries. Access control may still be off, or accounts may have their earlier rights.",
    action: "The message has the cause. After half a minute `Degraded` has `AccessNotGranted`.",
  },
  ChangingAuthority: {
    meaning:
      "The store has a new certificate authority. Its members first trust both, then get new certificates, and then forget the old one. Each step takes a minute or two, because Kubernetes brings new files to the pods.",
    action:
      "If it lasts: a replica does not answer with the new files. Its log has `certificate.refused`, or its pod does not run.",
  },
  StopSlots: { meaning: "The removal of pods without a member is recorded in `status.change`." },
} satisfies Explanations;

const degraded = {
  FullStrength: {
    meaning:
      "Every member is alive and has caught up. The message also says if the port for members has no TLS, and nobody has decided that.",
    action:
      "If the message says so: set `spec.tls.members` to `Required`, and the store changes over while it serves, or to `Disabled`. See [Security](../guide/security.md#on-kubernetes).",
  },
  VotersShareNode: {
    meaning:
      "Every member is alive, but the loss of one node would take the majority. Pods prefer nodes without another pod of the store, but go where there is room, for example during a drain. Nothing moves them apart again.",
    action:
      "When another node takes pods and `kubectl get rstore` says `Healthy`, delete one of the named pods. A volume that is bound to its node keeps its pod there: [replace the member](../guide/running.md#replace-a-member) instead. With fewer nodes than replicas there is nothing to do.",
  },
  OutOfMemory: {
    meaning:
      "Every member is alive, but a replica was killed within the last hour because it reached its memory limit.",
    action: "Raise `spec.resources.limits.memory`.",
  },
  OtherStorageClass: {
    meaning:
      "Every member is alive, but volumes that were [kept](../guide/running.md#delete-keep-adopt) are in use again and have another storage class than the spec.",
    action: "To move the data, [replace the members](../guide/running.md#replace-a-member), one at a time.",
  },
  OtherVolumeSize: {
    meaning:
      "Every member is alive, but something in the cluster, such as an admission webhook, gives new volumes another size than `spec.storage.size`.",
    action: "If this is intended, nothing. Otherwise set the size that they get, or correct what changes it.",
  },
  MembersNotReady: {
    meaning: "Some voters are not alive, not ready or not caught up.",
    action:
      "This usually passes, for example after a restart. Otherwise look at the named pods. If the message names an injected container or a readiness gate, the replica itself is ready: repair that container, or the controller that sets the gate.",
  },
  MembersMissing: { meaning: "There are fewer voters than there were. New ones are being added." },
  MembersDisconnected: {
    meaning:
      "Two voters have no connection to each other, although the leader hears from both. The store serves, but may elect no leader if a member stops. Drains, and steps that end or remove the leader, wait if no other voter could lead.",
    action:
      "Don't delete the pod of the leader. Find the cause: [RstoreMembersDisconnected](../runbooks/replicas.md#rstoremembersdisconnected). To move a follower off a faulty node, cordon the node and delete the follower's pod.",
  },
  MemberUnreachable: {
    meaning: "A replica does not answer the operator.",
    action:
      "Look at its pod and its log. If the leader reaches it, or the store is new, check the network and the NetworkPolicies between the operator and this pod: rolling changes wait for it. The member is replaced after the deadline only if its volume is gone, or lost with its node. If its disk hangs: [RstoreDiskStalled](../runbooks/disks.md#rstorediskstalled).",
  },
  LeaderUnreachable: {
    meaning:
      "The operator can't reach the leader, but the followers can. The store serves. Pods are kept and rolled, but no members are changed.",
    action:
      "Check the network and the NetworkPolicies between the operator and the named pod, or move leadership to a member that the operator reaches: `kubectl exec example-0 -- rstore move-leader example-1`.",
  },
  LeadershipStays: {
    meaning:
      "The leader was asked to hand over to one member after another, and still leads. After four attempts the operator ends its pod, or takes its vote, without a handover.",
    action:
      "If it happens again: look at `kubectl logs` of the named members and at the network between them.",
  },
  NodeUnreachable: {
    meaning:
      "The node of a member is out of reach, and the member's volume could move to another node. Or the member answers, and only Kubernetes does not hear from its node. Or a bootstrap, adoption, restore or recovery waits for such a node.",
    action:
      "If the machine is off for good, delete the Node object or taint it ([Lost nodes](../guide/running.md#lost-nodes)). If the member answers, the machine runs: see [Nodes without the API server](../guide/running.md#nodes-without-the-api-server).",
  },
  NodeLost: {
    meaning:
      "The node of a member is gone, tainted out-of-service or out of reach. The member comes back on another node or is replaced.",
  },
  NodesUnreadable: {
    meaning: "The operator has no right to read nodes, so it can't replace the members of lost nodes.",
    action: "Set the chart's value `rbac.readNodes=true`, or bind these rights yourself.",
  },
  SecretsForbidden: {
    meaning:
      "The operator may not write Secrets and ConfigMaps, so it can't issue the certificates of the store, and does not reach members that have TLS. It lacks the right, or a quota or an admission policy refuses them.",
    action:
      "Correct what the message names. For the right, set the chart's value `rbac.secrets=true`. A new store can also begin without TLS: set what `spec.tls` asks for to `Disabled`.",
  },
  CertificatesNotKept: {
    meaning:
      "The API server does not let the operator read or write the Secrets of the store's certificates now. The store serves with those that it has.",
    action:
      "If it lasts, correct what the message names, such as an admission policy. Certificates are valid for 60 more days when their renewal begins.",
  },
  ServerCertificateMissing: {
    meaning:
      "The Secret in `spec.tls.serverCertificate.secretName` is missing or incomplete, or clients would refuse its certificate. The certificate must be valid now, be for servers, name the hosts, and have a valid chain to a root in `ca.crt`. The operator keeps the pods and the authority for clients as they are. But pods that already mount this Secret use its files, at the latest when they restart, so a rolling change waits.",
    action:
      "Correct what the message names. The Secret has `tls.crt`, `tls.key` and `ca.crt`. Or leave the name out: the operator then issues a certificate.",
  },
  CertificateProblem: {
    meaning:
      "A replica reports that callers refuse its certificate, for instance because it has expired. The Secret may be in order, and not have reached the pod. `Degraded` stays False if the certificate only ends soon, or if the replica refuses new files and keeps a valid certificate.",
    action:
      "See [RstoreCertificateProblem](../runbooks/replicas.md#rstorecertificateproblem) before you restart a pod.",
  },
  AuthorityUnusable: {
    meaning:
      "The authority in the Secret `spec.tls.authority.secretName` can't issue the store's certificates. A running store goes on with those that it has, and with the authority that it had before. A new store waits.",
    action:
      "Correct what the message names. cert-manager writes such a Secret for a Certificate with `isCA: true`.",
  },
  AccessNotGranted: {
    meaning:
      "A part of `spec.access` could not be put in force, such as a role that does not exist, or a namespace in which the operator may not write ConfigMaps. A role or range that the store refuses does not keep access control off. While `spec.clusterVersionMax` holds the cluster version below 3, access control is off.",
    action: "Correct what the message names. The operator tries again by itself.",
  },
  AccessLeftOn: {
    meaning:
      "The store has neither `spec.access` nor TLS for clients, but access control is still on, with the accounts of an earlier `spec.access`. The field was removed before `enabled: false` took effect, or the data is from a backup or from kept volumes. Calls without a token or password are refused.",
    action:
      "Set `spec.access` and `spec.tls.clients` again, or open the store to everybody with `access: { enabled: false }`. If you manage the users yourself, delete the users and roles whose names begin with `system:serviceaccount:`.",
  },
  ImageWithoutTls: {
    meaning:
      "The image of the named pods has no TLS. Their ports serve plain connections, whatever `spec.tls` asks for.",
    action:
      "Set `spec.version` or `spec.image` to a version that has it. Every image with a tag `0.1.x` counts as one without TLS, so give your own image another tag. If a change back to 0.1.0 is stuck, return to the newer version, set `members`, `clients` and `metrics` of `spec.tls` to `Disabled`, and try again when the store is settled.",
  },
  BackupLate: {
    meaning:
      "The store serves, but has no recent backup, or the pod that writes backups can't run or has failed for 15 minutes. Failures of the first backup are reported after a minute. The message has the time of the last one, and the error of this pod. While increments succeed, a problem such as failing full copies is reported after an hour.",
    action:
      "Correct what the message names. `kubectl logs deploy/example-backup` has more. See [Back up and restore](../guide/backup.md#on-kubernetes).",
  },
  PodImagePull: {
    meaning: "The image that the message names can't be pulled.",
    action:
      "Check `spec.image`, `spec.version`, `spec.imagePullSecrets` and the chart's `replicaImage`, or whether the image is on the node. See [Images](../guide/install.md#images).",
  },
  PodCrashLoop: {
    meaning:
      "A replica ends again and again. The message has its exit code and last log line, or the memory limit at which it was killed (`OOMKilled`).",
    action:
      "`kubectl logs example-0 --previous`, and the code in [exit-codes.md](exit-codes.md). If a setting is wrong or memory too small, correct the spec. If the message names an injected init container, add `-c` with its name, and delete the pod when the cause is corrected.",
  },
  PodUnschedulable: {
    meaning:
      "No node takes the pod. The message has the scheduler's reason, and the size and storage class of a claim without a volume.",
    action:
      "Check resources, affinity, taints and where the pod's volume is: `kubectl describe pod`. If a new store has the wrong storage class or size, see [The storage class](../guide/running.md#the-storage-class). During a restore from a volume, see [Backups on a volume](../guide/running.md#backups-on-a-volume).",
  },
  PodRejected: {
    meaning:
      "Kubernetes refuses to create the pod or its claim, for example because of a quota or an admission policy. The message has the refusal.",
    action:
      "Correct the spec, or permit the pod. The operator makes Kubernetes try again every half a minute. If the claim is being deleted, see [Replace a member](../guide/running.md#replace-a-member).",
  },
  PodConfigurationError: {
    meaning: "The container can't be created.",
    action: "The events in `kubectl describe pod` name what is missing.",
  },
  PodStuck: {
    meaning:
      "A pod on a reachable node has been starting or ending for ten minutes. Its volume can't be mounted or unmounted, something else blocks its end, or it recovers a large disk. The operator does nothing about it.",
    action:
      "The events in `kubectl describe pod` say why; `kubectl logs` if the container runs. If the volume is lost, [delete its claim and the pod](../guide/running.md#replace-a-member). If the node does not end the pod, restart the node.",
  },
  StoreFull: {
    meaning:
      "The store has reached its quota. Puts are refused (507). Reads, deletes and compaction are served.",
    action:
      "Raise `spec.limits.storeQuota`, or `spec.storage.size`, of which the quota is a part by default. Or delete keys and compact (`rstore compact REVISION`, `spec.compaction`).",
  },
  DiskFull: {
    meaning:
      "The disk of a member is almost full. Puts are refused while this member leads, so it hands over to one with room, unless the disks of a majority are almost full. Or a disk has no room for a snapshot, which is as large as the store. Puts are served then, but a new or lagging member can't catch up. Or a disk has no free inodes, and its replica ends when the log needs a new file.",
    action:
      "Delete keys and compact, remove other files from the disk, or raise `spec.storage.size`. If only the leader lacks room for a snapshot, `rstore move-leader` helps, too.",
  },
  DiskStalled: {
    meaning:
      "A write to the disk has taken more than 1.5 election timeouts on the leader, on so many voters that the others are no majority, or on any voter while there is no leader. Writes are slow, or time out and may still be applied. The status shows one moment, so this reason can come and go, and an idle store does not show it.",
    action: "See [RstoreDiskStalled](../runbooks/disks.md#rstorediskstalled).",
  },
  WritesStalled: {
    meaning:
      "The leader has entries, and has committed none for five election timeouts, for example because the network drops large packets. Reads may succeed. Writes time out, and may still be applied.",
    action: "See [RstoreProposalsStalled](../runbooks/requests.md#rstoreproposalsstalled).",
  },
  DirectoryLost: {
    meaning:
      "The data directory of a running member, or a file of its log or store, was deleted, unmounted or replaced. The member serves with its open files, and loses its data when it ends, which can happen at any time.",
    action:
      "If the message names a majority, save the keys before you end any pod: `kubectl exec example-0 -- rstore export > keys.jsonl`, with `--serializable` if there is no leader. [Check the file](../guide/running.md#check-an-export). Then [replace the members](../guide/running.md#replace-a-member), one at a time. In a store of one or two, raise `spec.replicas` to 3 first. Rolling changes wait until a majority has its files.",
  },
  DirectoryNotWritable: {
    meaning:
      "The owner or the permissions of a data directory have changed under a running member. It serves with its open files, ends when it needs a new one, and may not start again.",
    action:
      "See [RstoreDirectoryNotWritable](../runbooks/replicas.md#rstoredirectorynotwritable). Rolling changes wait meanwhile.",
  },
  TwoBudgets: {
    meaning:
      "Another PodDisruptionBudget selects the store's pods. Kubernetes evicts no pod that has two (error 500), so drains and rolling changes wait for ever.",
    action: "Delete the one that the message names, or take the store's pods out of its selector.",
  },
  VolumesTooSmall: {
    meaning:
      "Volumes are smaller than `spec.storage.size` and do not grow, because the storage class does not allow it or the storage fails. The store serves.",
    action:
      "Do what the message says, or set the size back, at most to `status.volumeSize`. See [Larger volumes](../guide/running.md#larger-volumes).",
  },
  OldDefinition: {
    meaning:
      "The CustomResourceDefinition is older than the operator, for instance since the chart is installed with `crds.install=false`, or since an older release installed its own. The API server drops newer fields, such as `spec.tls` and `spec.backup`, from what is applied. Of stores that have such fields it hides them: then the operator changes nothing, the reason comes as an Event, and the status stays as it was. A store that was written meanwhile has lost these fields, and is paused until the next edit of its spec.",
    action:
      "Upgrade the definition with the chart of the operator's version. If the store has lost fields, then apply its manifest again. See [An older definition](../guide/install.md#an-older-definition).",
  },
  Refused: {
    meaning:
      "The API server refuses an object that the spec leads to or the eviction of a pod, or fails at it again and again. The message has its answer. Or Kubernetes does not update the status of the PodDisruptionBudget.",
    action:
      "Correct the spec, or permit the object: quotas, admission policies, rights. If the server itself fails (`range is full`, a webhook that does not answer), repair it there. `no answer of the API server` usually means that webhooks delay the request by more than 25 seconds, even if they have `failurePolicy: Ignore`. If the peer Service was restored with an address (`may not change once set`), delete it: the operator creates it again.",
  },
  NameTaken: {
    meaning:
      "An object that the store needs exists already and belongs to something else. The message names it. The operator leaves it alone and does the rest where it can. Without the StatefulSet nothing goes on, and without the peer Service no cluster is bootstrapped (`Available` then has this reason, too). Without the PodDisruptionBudget, members change all the same, but nothing limits drains. `Progressing` has this reason while the objects of a deleted resource of the same name are being removed.",
    action:
      "Delete the object if nobody needs it, or create the store under another name ([Names](../guide/install.md#names)). If a pod of the store has lost its labels, set them again with the command in the message.",
  },
  Replacing: { meaning: "A lost member is being replaced. (Also a reason of `Progressing`.)" },
  ReplacementManual: {
    meaning: "A member is lost, and `spec.replacement.mode` is `Manual`.",
    action: "Set it to `Automatic`, or bring the member back.",
  },
  QuorumAtRisk: {
    meaning:
      "A step waits because too few of the other members are alive and caught up, because they have no connections to each other, or because their volumes were deleted. The message names it.",
    action:
      "Bring the other members back first. If a volume was deleted under a store of one or two, its pod is not restarted, since the data would go with it. Raise `spec.replicas` to three: the new members receive the data first. If the volumes of all live voters were deleted, set the size that the message names.",
  },
  ScaleInWaits: {
    meaning:
      "The store can't shrink yet, because too few of the members that would stay are alive, or have connections to each other. A scale-in to one or two also waits while one of them runs on a claim or a data directory that was deleted, or may not write to its data directory. A larger store waits if it would remove intact members and keep no intact majority.",
    action:
      "Wait until they are back or replaced, or raise `spec.replicas` again. A member without its data directory is not replaced by itself: [replace it](../guide/running.md#replace-a-member).",
  },
  ScaleOutGivenUp: {
    meaning:
      "New members did not catch up and connect to the voters before the deadline, and were removed. The operator tries again later.",
    action:
      "Find out why (disk, network, amount of data), or raise `spec.catchUpDeadlineSeconds`. Any edit of the spec starts the next attempt at once.",
  },
  MajorityLost: {
    meaning:
      "The disks of a majority are lost: they are empty, hold other members, or were on nodes that are gone. Acknowledged writes may be lost.",
    action:
      "Bring the disks back if you can. Otherwise [go on with what is left](../guide/backup.md#go-on-on-kubernetes), or restore a backup. If a replica runs on a deleted claim, [keep its volume](../guide/troubleshooting.md#when-the-majority-is-lost) first.",
  },
  BootstrapMemberLost: {
    meaning:
      "The member on which the cluster was being bootstrapped was lost before it confirmed. The operator never bootstraps a second time.",
    action:
      "[After a restore of the control plane](../guide/troubleshooting.md#after-a-restore-of-the-control-plane), bring the disks back. Otherwise the store never served: delete the resource and its claims, and apply the resource again.",
  },
  DiskCopied: {
    meaning:
      "Two replicas run as the same member, because a volume was cloned or restored beside its original. If both are in this store, the operator touches nothing. Unless the other members refuse one of them, this lasts while a copy does not answer (`status.diskConflict`). A new member needs an empty volume.",
    action:
      "If the message names a replica that the other members refuse, delete its claim and its pod. Do so even if it has the original volume, because it may lack acknowledged writes. If the second process runs outside of the store, first check that the other members are a healthy majority, and stop that process. If the message names no refused replica, each copy may have writes that the others lack: stop the clients, save the keys of each pod with `rstore export --serializable`, and [check the files](../guide/running.md#check-an-export). Then delete claim and pod of all copies but one.",
  },
  LeaderOutdated: {
    meaning:
      "A volume was restored to a time before other members joined, and its replica leads without them. Or a restored volume leads although a member refuses it, as when two volumes of three were restored. The leader serves old keys, and the newer members don't get its writes. The operator touches nothing, also when one of these replicas stops answering (`status.diskConflict`). If the newer members elect a leader, the operator may go on with them and replace the old copy, without the writes to that copy. It does not replace a copy that ends with exit code 80.",
    action:
      "Stop the clients, and don't restart a newer member that runs. To keep what clients have written to the old copy, run `rstore export --serializable` in the leader's pod, and [check the file](../guide/running.md#check-an-export). If no newer member answers, make their pods run first, because the old copy may be the only disk that is left. Then delete claim and pod of each member that has an old copy. If the newer members are no majority, [recover the store](../guide/backup.md#go-on-on-kubernetes) from one of their disks. To go back to the old state instead, delete claims and pods of the newer members.",
  },
  TwoClusters: {
    meaning:
      "The claims hold data of more than one cluster, usually because a name was used again. The operator touches nothing. Each cluster that has a leader serves clients behind the same Service. While the replica of such a claim does not answer, the operator goes on, but keeps that claim (`status.foreignSlots`). A deleted store then keeps all claims, also with `whenDeleted: Delete`.",
    action:
      "The message names the slots of each cluster. If it says that clients can reach more than one, stop the clients first. [After a restore of the control plane](../guide/troubleshooting.md#after-a-restore-of-the-control-plane), the other cluster can have the newer data: follow that section. If the resource was created on existing claims and some of them answered late, `this store's cluster` is only the one that answered first: compare the keys before you choose. If the message names slots of only one cluster, follow its advice, and delete no claim. If it names a replica that no longer answers, delete that claim only if you don't need its data. Otherwise delete claim and pod of each member that does not belong to this store. Its volume may be the last copy of the other cluster, and of what clients have written there: to keep the keys, first run `rstore export --serializable` in its pod, and [check the file](../guide/running.md#check-an-export).",
  },
} satisfies Explanations;

/** Reasons by the condition that has them. One that several conditions can have is listed once. */
export const reasonsByCondition = {
  Available: available,
  Progressing: progressing,
  Degraded: degraded,
} satisfies Readonly<Record<string, Explanations>>;

/** Of conditions and Warning events. */
export type Reason = keyof typeof available | keyof typeof progressing | keyof typeof degraded;
