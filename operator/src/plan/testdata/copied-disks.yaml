title: "a clone of a voter's disk in a new slot is not taken for that voter"
given:
  spec: { replicas: 4 }
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: member b }, { says: member c }, { says: leaderless b, problems: [ another process of this member answers ] } ]
steps: []
conditions:
  Degraded: "True DiskCopied: the disks in slots 1, 3 are copies of one disk, that of member b. Nothing is changed until you delete claim and pod of slot 3, which the other members refuse"
---
title: "a voter is not removed because of an old copy above the wanted slots"
given:
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: member b }, { says: member c }, { says: refused b } ]
steps: []
conditions:
  Degraded: "True DiskCopied: the disks in slots 1, 3 are copies of one disk, that of member b. Nothing is changed until you delete claim and pod of slot 3, which the other members refuse"
---
title: "the original is to be deleted if the members refuse it"
given:
  spec: { replicas: 4 }
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: leaderless b, problems: [ another process of this member answers ] }, { says: member c }, { says: member b } ]
steps: []
conditions:
  Degraded: "True DiskCopied: the disks in slots 1, 3 are copies of one disk, that of member b. Nothing is changed until you delete claim and pod of slot 1, which the other members refuse"
---
title: "copies of the only voter all serve, and no claim is named"
given:
  spec: { replicas: 2 }
  configuration: { voters: a }
  slots: [ { says: member a }, { says: member a } ]
steps: []
conditions:
  Degraded: "True DiskCopied: the disks in slots 0, 1 are copies of one disk, that of member a. Clients can reach more than one of them, and may miss what they have written. Nothing is changed until only one of these claims is left"
---
title: "copies of a blank disk are not bootstrapped"
given:
  spec: { replicas: 2 }
  status: { clusterId: null }
  slots: [ { says: blank a }, { says: blank a } ]
steps: []
conditions:
  Available: "False DiskCopied: the cluster is not bootstrapped yet: the disks in slots 0, 1 are copies of one disk, that of member a. Nothing is changed until only one of these claims is left"
  Degraded: "True DiskCopied: the disks in slots 0, 1 are copies of one disk, that of member a. Nothing is changed until only one of these claims is left"
---
title: "a process of a member outside of the store is reported"
given:
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: leaderless b, problems: [ another process of this member answers ] }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DiskCopied: the other members refuse the replica in slot 1: another process of this member answers"
---
title: "an old copy from the time of one voter leads alone: the newer members are not reset (B2)"
given:
  spec: { replicas: 3 }
  configuration: { voters: a, index: 1 }
  slots: [ { says: member a }, { says: leaderless b, configured: 7 }, { says: leaderless c, configured: 7 } ]
steps: []
conditions:
  Degraded: "True LeaderOutdated: the leader in slot 0 runs on an old copy of its disk, and does not know the newer members in slots 1, 2. Clients can miss what they have written. Nothing is changed until you delete either claim and pod of the old copy or those of the newer members"
---
title: "a member that has missed its removal is reset"
given:
  spec: { replicas: 2 }
  configuration: { voters: a, index: 7 }
  slots: [ { says: member a }, { says: leaderless b, configured: 7 } ]
steps:
  - 'recordScaleOut {"generation":1,"target":2,"from":1,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":["claim-1"]} # scale out from 1 to 2 replicas'
  - "resetMember slot 1 b removed at 7 # member b was removed: its slot gets a new member"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 2 replicas; new members are catching up: slot 1"
---
title: "a member that the leader does not know is not reset before it has told its configuration"
given:
  spec: { replicas: 2 }
  status: { settledReplicas: 2 }
  configuration: { voters: a }
  slots: [ { says: member a }, { says: no-status b } ]
steps: []
conditions:
  Progressing: "True CatchingUp: new members are catching up: slot 1"
  Degraded: "True MembersMissing: 1 of 2 members: new ones are being added"
---
title: "a stopped store starts the newer members, although the status is from the time of one voter"
given:
  spec: { replicas: 3, recover: {} }
  status: { settledReplicas: 1, members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots: [ { says: silent 5 }, { says: silent 5, kept: false, replica: none }, { says: silent 5, kept: false, replica: none } ]
steps:
  - "startSlot 1 # the disk in this slot may belong to a member"
  - "startSlot 2 # the disk in this slot may belong to a member"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "the copy that a person has kept is started before the data counts as lost"
given:
  spec: { replicas: 2, recover: {} }
  status: { settledReplicas: 1, members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots: [ { says: blank a2 }, { says: silent 5, kept: false, replica: none } ]
steps:
  - "startSlot 1 # the disk in this slot may belong to a member"
conditions:
  Available: "False NoQuorum: 1 of 1 voters are down or know no leader: slot 0"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disk of 1 of 1 voters is lost, and with it the majority. The data may still be in slot 1, which the operator checks now"
---
title: "a kept claim above the wanted slots is started, too, before the data counts as lost"
given:
  spec: { replicas: 1, recover: {} }
  status: { settledReplicas: 2, members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots: [ { says: blank a2 }, { says: silent 5, kept: false, replica: none } ]
steps:
  - "startSlot 1 # the disk in this slot may belong to a member"
conditions:
  Available: "False NoQuorum: 1 of 1 voters are down or know no leader: slot 0"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disk of 1 of 1 voters is lost, and with it the majority. The data may still be in slot 1, which the operator checks now"
---
title: "a copy that has served clients is not deleted when its replica stops"
given:
  spec: { replicas: 1, whenScaled: Delete }
  status: { diskConflict: { reason: DiskCopied, slots: [ 0, 1 ] } }
  slots: [ { says: member a }, { says: silent 5, kept: false, replica: none } ]
  configuration: { voters: a }
steps:
  - "startSlot 1 # the disk in this slot may belong to a member"
conditions:
  Degraded: "True DiskCopied: each of the disks in slots 0, 1 may have writes that the others lack. Nothing is changed until the operator gets an answer from slot 1, or until only one of these disks is left"
---
title: "the old copy gets no learner while a newer member restarts: its configuration would then seem the newer one"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: 3, diskConflict: { reason: LeaderOutdated, slots: [ 0, 1 ] } }
  slots: [ { says: member a }, { says: silent 5, replica: Starting }, { says: blank c2 } ]
  configuration: { voters: a, index: 1 }
steps: []
conditions:
  Degraded: "True LeaderOutdated: slot 0 has led on an old copy of its disk, and slot 1 may have newer writes. Nothing is changed until the operator gets an answer from slot 1 (Starting). If that is impossible, remove the data of either slot 0 or slot 1"
---
title: "the copies in a paused store are reported, and not started"
given:
  spec: { replicas: 1, paused: true }
  status: { diskConflict: { reason: DiskCopied, slots: [ 0, 1 ] } }
  slots: [ { says: silent 5, kept: false, replica: none }, { says: silent 5, kept: false, replica: none } ]
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
  Degraded: "True DiskCopied: each of the disks in slots 0, 1 may have writes that the others lack. Nothing is changed until the operator gets an answer from slots 0, 1, or until only one of these disks is left"
---
title: "a recorded conflict ends when only one of its claims is left"
given:
  spec: { replicas: 1 }
  status: { diskConflict: { reason: DiskCopied, slots: [ 0, 1 ] } }
  slots: [ { says: member a }, { says: silent 5, kept: false, replica: none, claim: deleting } ]
  configuration: { voters: a }
steps: []
---
title: "an old copy that starts before the newer members gets no learner"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: 3, configurationIndex: "7", members: [ { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots: [ { says: member a }, { says: silent 5, replica: Starting }, { says: blank c2 } ]
  configuration: { voters: a, index: 1 }
steps: []
conditions:
  Degraded: "True LeaderOutdated: the leader in slot 0 runs on an old copy of its disk, and does not know the newer members in slot 1 (Starting). Clients can miss what they have written. Nothing is changed until you delete either claim and pod of the old copy or those of the newer members"
---
title: "a silent voter that a person has removed does not make the leader seem outdated"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: 3, configurationIndex: "7", members: [ { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots: [ { says: member a }, { says: silent 5, replica: Starting }, { says: member c } ]
  configuration: { voters: a c, index: 9 }
steps: []
conditions:
  Progressing: "True CatchingUp: new members are catching up: slot 1 (Starting)"
  Degraded: "True MembersMissing: 2 of 3 members: new ones are being added"
---
title: "an old copy goes on when the newer members have new disks"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: 3, configurationIndex: "7", members: [ { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots: [ { says: member a }, { says: silent 5, replica: Starting, claim: unbound }, { says: blank c2 } ]
  configuration: { voters: a, index: 1 }
steps:
  - "changeMembership @1 voters a learners c2 # add learners: c2 (slot 2)"
conditions:
  Progressing: "True ChangingMembers: add learners: c2 (slot 2); new members are catching up: slots 1 (Starting), 2"
  Degraded: "True MembersMissing: 1 of 3 members: new ones are being added"
---
title: "a newer member that does not answer stays protected when the claim of another one is deleted"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: 3, diskConflict: { reason: LeaderOutdated, slots: [ 0, 1, 2 ] } }
  slots: [ { says: member a }, { says: silent 5, replica: Starting }, { says: blank c2, claim: new } ]
  configuration: { voters: a, index: 1 }
steps: []
conditions:
  Degraded: "True LeaderOutdated: slot 0 has led on an old copy of its disk, and slot 1 may have newer writes. Nothing is changed until the operator gets an answer from slot 1 (Starting). If that is impossible, remove the data of either slot 0 or slot 1"
---
title: "the newer members go on when the claim of the old copy is deleted, although one of them does not answer"
given:
  spec: { replicas: 5 }
  status: { settledReplicas: 5, diskConflict: { reason: LeaderOutdated, slots: [ 1, 0, 2 ] } }
  slots: [ { says: silent 5, kept: false, replica: none }, { says: blank b2, claim: new }, { says: member c }, { says: member d }, { says: member e } ]
  configuration: { voters: a b c d e, dead: a b }
steps:
  - "setBudget 3 of 0 2 3 4 # evictions must leave 3 of the voters in slots 0, 2, 3, 4"
  - "startSlot 0 # the slot needs a replica"
  - "changeMembership @10 voters a b c d e learners b2 # add learners: b2 (slot 1)"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True ChangingMembers: add learners: b2 (slot 1); replicas are being started; the process of slot 0 is starting"
  Degraded: "True Replacing: the disk of b (slot 1) is lost; a new member is catching up"
---
title: "one of three copies is deleted: a copy that does not answer is still kept"
given:
  spec: { replicas: 1, whenScaled: Delete }
  status: { diskConflict: { reason: DiskCopied, slots: [ 0, 1, 2 ] } }
  slots: [ { says: member a }, { says: silent 5, kept: false, replica: none } ]
  configuration: { voters: a }
steps:
  - "startSlot 1 # the disk in this slot may belong to a member"
conditions:
  Degraded: "True DiskCopied: each of the disks in slots 0, 1 may have writes that the others lack. Nothing is changed until the operator gets an answer from slot 1, or until only one of these disks is left"
---
title: "a newer member of a stopped store is started while the old copy leads"
given:
  spec: { replicas: 1 }
  status: { configurationIndex: "7", diskConflict: { reason: LeaderOutdated, slots: [ 0, 1 ] }, members: [ { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots: [ { says: member a }, { says: silent 5, replica: none } ]
  configuration: { voters: a, index: 1 }
steps:
  - "startSlot 1 # the disk in this slot may have writes that the others lack"
conditions:
  Degraded: "True LeaderOutdated: the leader in slot 0 runs on an old copy of its disk, and does not know the newer members in slot 1. Clients can miss what they have written. Nothing is changed until you delete either claim and pod of the old copy or those of the newer members"
---
title: "newer members get a corrected template, and leave a lost node, while the old copy leads"
given:
  spec: { replicas: 3 }
  status: { configurationIndex: "7", diskConflict: { reason: LeaderOutdated, slots: [ 0, 1, 2 ] }, members: [ { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  template: { wanted: h2, current: h1 }
  slots: [ { says: member a }, { says: silent 60, replica: ImagePull }, { says: silent 60, node: out-of-service } ]
  configuration: { voters: a, index: 1 }
steps:
  - "setTemplate h2 # processes that serve nothing need the new template"
  - "restartSlot 1 pod-1 delete # the process has an old template and serves nothing"
  - "restartSlot 2 pod-2 force # the node of the process is out-of-service"
conditions:
  Degraded: "True LeaderOutdated: the leader in slot 0 runs on an old copy of its disk, and does not know the newer members in slot 1 (ImagePull). Clients can miss what they have written. Nothing is changed until you delete either claim and pod of the old copy or those of the newer members"
---
title: "two restored volumes elect a leader: the member that refuses them is not blamed (B2)"
given:
  configuration: { voters: a b c, dead: c }
  slots: [ { says: refused-serving a }, { says: refused-serving b }, { says: leaderless c 300 } ]
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True LeaderOutdated: the leader runs on an old copy of its disk, and the only copy of newer writes may be in slot 2. Clients can miss what they have written. Nothing is changed until you delete either the claims and pods of the old copies, in slots 0, 1, or those of the newer members"
---
title: "the member that refuses the leader keeps its lost claim past the deadline"
given:
  configuration: { voters: a b c, dead: c }
  slots: [ { says: refused-serving a }, { says: member b }, { says: silent 900, local: true, node: unreachable 900 } ]
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True LeaderOutdated: the leader runs on an old copy of its disk, and the only copy of newer writes may be in slot 2. Clients can miss what they have written. Nothing is changed until you delete either the claims and pods of the old copies, in slot 0, or those of the newer members"
---
title: "restored volumes go on when the member that refused them has a new disk"
given:
  configuration: { voters: a b c, dead: c }
  slots: [ { says: refused-serving a }, { says: refused-serving b }, { says: blank c2 } ]
steps:
  - "setBudget 2 of 0 1 # evictions must leave 2 of the voters in slots 0, 1"
  - "changeMembership @10 voters a b c learners c2 # add learners: c2 (slot 2)"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True ChangingMembers: add learners: c2 (slot 2)"
  Degraded: "True Replacing: the disk of c (slot 2) is lost; a new member is catching up"
---
title: "a member is started although it is above the wanted slots and the status does not list it"
given:
  spec: { replicas: 1 }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots: [ { says: leaderless a 30, disconnected: b }, { says: silent 5, replica: none } ]
steps:
  - "startSlot 1 # the disk in this slot may belong to a member"
conditions:
  Available: 'False NoQuorum: 1 of 1 voters are down or know no leader: slot 0. Replicas also wait for 1 voter that this status does not list. If the control plane was restored, see "After a restore of the control plane" in docs/guide/troubleshooting.md'
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: 'True NoQuorum: 1 of 1 voters are down or know no leader: slot 0. Replicas also wait for 1 voter that this status does not list. If the control plane was restored, see "After a restore of the control plane" in docs/guide/troubleshooting.md'
---
title: "an old copy does not remove a newer member between the deletions of its claim and its pod"
given:
  status: { diskConflict: { reason: LeaderOutdated, slots: [ 0, 2 ] } }
  configuration: { voters: a b c, dead: c }
  budget: 3
  slots: [ { says: member a, claim: deleting, deleted: 1 }, { says: member b, claim: deleting, deleted: 1 }, { says: damaged } ]
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True LeaderOutdated: slot 0 has led on an old copy of its disk, and slot 2 may have newer writes. Nothing is changed until the operator gets an answer from slot 2. If that is impossible, remove the data of either slot 0 or slot 2"
