title: "two local disks are gone with their nodes: the plan is shown, and nothing happens (E13)"
given:
  spec: { replicas: 3, recover: {} }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable), slot 2 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. The store can go on with the disk in slot 0: see status.recovery. Nothing happens until spec.recover.plan is a-2-90"
---
title: "a restart that was latched before the majority was lost is not shown as progress"
given:
  spec: { replicas: 3, recover: {} }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: pod-old }, members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable), slot 2 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. The store can go on with the disk in slot 0: see status.recovery. Nothing happens until spec.recover.plan is a-2-90"
---
title: "another plan was confirmed: nothing happens"
given:
  spec: { replicas: 3, recover: { plan: a-2-89 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable), slot 2 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. The store can go on with the disk in slot 0: see status.recovery. Nothing happens until spec.recover.plan is a-2-90, and not a-2-89"
---
title: "an unreachable node may still run its replica: no plan is made, even if one is confirmed"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 9000, local: true, node: unreachable 9000 }
steps: []
conditions:
  Available: "False NoQuorum: 2 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 2 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable)"
---
title: "a volume that another node can attach comes back: no plan is made"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 9000, replica: Unschedulable, missingLabels: zone in (a), node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable), slot 2 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable), slot 2 (Unschedulable)"
---
title: "confirmed: the lost disks are given up first"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps:
  - "deleteClaim 1 claim-1 # its disk is lost, and must not come back as a part of the old cluster"
  - "restartSlot 1 pod-1 delete # its disk is lost, and must not come back as a part of the old cluster"
  - "deleteClaim 2 claim-2 # its disk is lost, and must not come back as a part of the old cluster"
  - "restartSlot 2 pod-2 delete # its disk is lost, and must not come back as a part of the old cluster"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable), slot 2 (Unschedulable)"
  Progressing: "True Recovering: lost disks are being replaced: slots 1 (Unschedulable), 2 (Unschedulable)"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable), slot 2 (Unschedulable)"
---
title: "a new disk that does not answer yet may be an old one: nothing happens"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: blank b2 }
    - { says: silent 5, replica: Starting }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Starting)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Starting)"
---
title: "no lost disk can come back: the recovery is recorded"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: blank b2 }
    - { says: silent 5, replica: Unschedulable, claim: unbound }
steps:
  - "recordRecovery a-2-90 # no lost disk can come back: a new cluster begins with the disk in slot 0"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
  Progressing: "True Recovering: no lost disk can come back: a new cluster begins with the disk in slot 0"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
---
title: "the recovery is recorded with the raise of the revision that was confirmed"
given:
  spec: { replicas: 3, recover: { plan: a-2-90, raiseRevision: 2000000000 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: blank b2 }
    - { says: silent 5, replica: Unschedulable, claim: unbound }
steps:
  - "recordRecovery a-2-90 +2000000000 # no lost disk can come back: a new cluster begins with the disk in slot 0"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
  Progressing: "True Recovering: no lost disk can come back: a new cluster begins with the disk in slot 0"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
---
title: "a member that came back makes a majority: the plan is forgotten"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: leaderless b 1 2@90 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
---
title: "of two disks, the one with the longer log is taken"
given:
  spec: { replicas: 5, recover: { plan: b-2-95 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: d, name: store-3, slot: 3, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: e, name: store-4, slot: 4, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: leaderless b 60 2@95 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps:
  - "deleteClaim 2 claim-2 # its disk is lost, and must not come back as a part of the old cluster"
  - "restartSlot 2 pod-2 delete # its disk is lost, and must not come back as a part of the old cluster"
  - "deleteClaim 3 claim-3 # its disk is lost, and must not come back as a part of the old cluster"
  - "restartSlot 3 pod-3 delete # its disk is lost, and must not come back as a part of the old cluster"
  - "deleteClaim 4 claim-4 # its disk is lost, and must not come back as a part of the old cluster"
  - "restartSlot 4 pod-4 delete # its disk is lost, and must not come back as a part of the old cluster"
conditions:
  Available: "False NoQuorum: 5 of 5 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable), slot 3 (Unschedulable), slot 4 (Unschedulable)"
  Progressing: "True Recovering: lost disks are being replaced: slots 2 (Unschedulable), 3 (Unschedulable), 4 (Unschedulable)"
  Degraded: "True NoQuorum: 5 of 5 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable), slot 3 (Unschedulable), slot 4 (Unschedulable)"
---
title: "of five voters, one that may come back is waited for"
given:
  spec: { replicas: 5, recover: { plan: b-2-95 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: d, name: store-3, slot: 3, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: e, name: store-4, slot: 4, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: silent 60, replica: CrashLoop }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 5 of 5 voters are down or know no leader: slot 0, slot 1 (CrashLoop), slot 2 (Unschedulable), slot 3 (Unschedulable), slot 4 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 3 of 5 voters are lost, and with them the majority. The replica in slot 1 (CrashLoop) has to answer first. A replica in a crash loop may have the only intact disk: read its log, and delete only its pod to start it at once. If its disk is lost as well, delete its claim and pod"
---
title: "a replica that can't say where its log ends gets the present version"
given:
  spec: { replicas: 3, recover: {} }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60, hash: h0 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps:
  - "restartSlot 0 pod-0 delete # its version can't report where its log ends"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable), slot 2 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. Version 0.2.0 or later (spec.version) is needed in slot 0"
---
title: "the last disk has a deleted claim: its process is not restarted for a new template"
given:
  spec: { replicas: 3, recover: {} }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60 2@90, hash: h0, claim: deleting }
    - { says: blank b2 }
    - { says: blank c2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. The replica in slot 0 runs on a deleted claim, and its data is lost when its pod ends. Don't delete this pod: see \"When the majority is lost\" in docs/guide/troubleshooting.md"
---
title: "a replica on a deleted claim is not restarted to learn where its log ends"
given:
  spec: { replicas: 3, recover: {} }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a 60, hash: h0, claim: deleting }
    - { says: blank b2 }
    - { says: blank c2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. The replica in slot 0 runs on a deleted claim, and its data is lost when its pod ends. Don't delete this pod: see \"When the majority is lost\" in docs/guide/troubleshooting.md"
---
title: "recorded: the process in the slot starts again to recover its disk"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: blank b2 }
    - { says: blank c2 }
steps:
  - "restartSlot 0 pod-0 delete # the process starts again to recover the disk in slot 0"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Recovering: the process starts again to recover the disk in slot 0"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "recorded: the process is not ended if its claim was deleted meanwhile"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: leaderless a 60 2@90, claim: deleting }
    - { says: blank b2 }
    - { says: blank c2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the recovery waits. The replica in slot 0 runs on a deleted claim, and its data is lost when its pod ends. Don't delete this pod: see \"When the majority is lost\" in docs/guide/troubleshooting.md"
---
title: "recorded: the process of a store that was stopped meanwhile is started"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: silent 60, kept: false, replica: none }
    - { says: silent 60, kept: false, replica: none }
    - { says: silent 60, kept: false, replica: none }
steps:
  - "startSlot 0 # the recovery needs a process in this slot"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Recovering: the disk in slot 0 is being recovered"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "it starts with the present template"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: leaderless a 60 2@90, hash: h0 }
    - { says: blank b2 }
    - { says: blank c2 }
  template: { wanted: h1, current: h0 }
steps:
  - "setTemplate h1 # processes that serve nothing need the new template"
  - "restartSlot 1 pod-1 delete # the process has an old template and serves nothing"
  - "restartSlot 2 pod-2 delete # the process has an old template and serves nothing"
  - "restartSlot 0 pod-0 delete # the process starts again to recover the disk in slot 0"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; the process starts again to recover the disk in slot 0"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "nothing else happens while the disk is being recovered"
given:
  spec: { replicas: 3 }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: silent 60, replica: Starting, restores: true }
    - { says: blank b2 }
    - { says: blank c2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0 (Starting), 1, 2"
  Progressing: "True Recovering: the disk in slot 0 is being recovered"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0 (Starting), 1, 2"
---
title: "a recovery that fails is reported"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: silent 60, replica: CrashLoop, restores: true }
    - { says: blank b2 }
    - { says: blank c2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0 (CrashLoop), 1, 2"
  Progressing: "True Recovering: the disk in slot 0 is being recovered: CrashLoop"
  Degraded: "True PodCrashLoop: the disk in slot 0 is being recovered: CrashLoop"
---
title: "a recovery that runs again says why its last attempt failed"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: silent 60, restores: true, detail: "the last attempt failed: it ended with exit code 1" }
    - { says: blank b2 }
    - { says: blank c2 }
steps: []
conditions:
  Available: "False NoQuorum: 2 of 3 voters are down or know no leader: slots 1, 2"
  Progressing: "True Recovering: the disk in slot 0 is being recovered: the last attempt failed: it ended with exit code 1"
  Degraded: "True NoQuorum: 2 of 3 voters are down or know no leader: slots 1, 2"
---
title: "the chosen disk is lost, too: the plan is given up"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: blank a2 }
    - { says: blank b2 }
    - { says: blank c2 }
steps:
  - "recordRecovery none # the disk in slot 0 is lost, too: another plan is needed"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Recovering: the disk in slot 0 is lost, too: another plan is needed"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "the new cluster has begun: the data of the others is set aside"
given:
  spec: { replicas: 5, recover: { plan: b-2-95 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: d, name: store-3, slot: 3, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: e, name: store-4, slot: 4, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: b-2-95, slot: 1, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 }, { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: foreign x, restores: true }
    - { says: blank c2 }
    - { says: blank d2 }
    - { says: blank e2 }
  configuration: { voters: b }
steps:
  - "resetMember slot 0 a removed at 1 # the new cluster has begun: the data of the old one is set aside"
conditions:
  Available: "True Serving: 0 of 1 voters are alive and caught up"
  Progressing: "True Recovering: the new cluster c2 has begun"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "another disk that is left does not answer: it is waited for"
given:
  spec: { replicas: 5, recover: { plan: b-2-95 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: d, name: store-3, slot: 3, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: e, name: store-4, slot: 4, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: b-2-95, slot: 1, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 }, { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: silent 60, replica: CrashLoop }
    - { says: foreign x, restores: true }
    - { says: blank c2 }
    - { says: blank d2 }
    - { says: blank e2 }
  configuration: { voters: b }
steps: []
conditions:
  Available: "True Serving: 0 of 1 voters are alive and caught up"
  Progressing: "True Recovering: the new cluster c2 has begun: waiting for slot 0 (CrashLoop)"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "another disk that is left has no process: it is started"
given:
  spec: { replicas: 5, recover: { plan: a-2-99 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: d, name: store-3, slot: 3, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: e, name: store-4, slot: 4, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-99, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 99 }, { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: foreign x, restores: true }
    - { says: silent 60, kept: false, replica: none }
  configuration: { voters: a }
steps:
  - "startSlot 1 # the recovery needs a process in this slot"
conditions:
  Available: "True Serving: 0 of 1 voters are alive and caught up"
  Progressing: "True Recovering: the new cluster c2 has begun: waiting for slot 1"
  Degraded: "True MembersNotReady: not alive or not caught up: store-0"
---
title: "the store is the new cluster"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: foreign a, restores: true }
    - { says: blank b2 }
    - { says: blank c2 }
  configuration: { voters: a }
steps:
  - "endRecovery c2 a # cluster c2 goes on with the data of slot 0"
conditions:
  Progressing: "True Recovering: cluster c2 goes on with the data of slot 0"
---
title: "and gets its other members"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status: { clusterId: c2, settledReplicas: 3 }
  slots:
    - { says: foreign a, restores: false }
    - { says: blank b2 }
    - { says: blank c2 }
  configuration: { voters: a }
steps:
  - "changeMembership @10 voters a learners b2 c2 # add learners: b2 (slot 1), c2 (slot 2)"
conditions:
  Progressing: "True ChangingMembers: add learners: b2 (slot 1), c2 (slot 2); new members are catching up: slots 1, 2"
  Degraded: "True MembersMissing: 1 of 3 members: new ones are being added"
---
title: "the last disk has lost its store: no plan is made, and the claims of the lost disks stay"
given:
  spec: { replicas: 3, recover: { plan: a-2-100 } }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: lost-store a }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1 (Unschedulable), slot 2 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. The folder store/ was lost or damaged in slot 0, and no other disk is left: bring back a lost disk, restore a backup (docs/guide/backup.md), or salvage the keys (docs/guide/salvage.md)"
---
title: "the plan waits while the disk with the longest log fetches its store from another one"
given:
  spec: { replicas: 5, recover: {} }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: d, name: store-3, slot: 3, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: e, name: store-4, slot: 4, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: lost-store a }
    - { says: leaderless b 60 2@90 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 5 of 5 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable), slot 3 (Unschedulable), slot 4 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: 'True MajorityLost: the disks of 3 of 5 voters are lost, and with them the majority. The folder store/ was lost or damaged in slot 0, and has to be fetched from another member first: see "When the majority is lost" in docs/guide/troubleshooting.md'
---
title: "the node of the recovery is unreachable: it is reported"
given:
  spec: { replicas: 3 }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: silent 900, node: unreachable 900, replica: Starting, restores: true }
    - { says: blank b2 }
    - { says: blank c2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0 (Starting), 1, 2"
  Progressing: "True Recovering: the disk in slot 0 is being recovered"
  Degraded: "True NodeUnreachable: the node of slot 0 is unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service"
---
title: "the node of another disk that is left is unreachable: it is reported"
given:
  spec: { replicas: 5 }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: d, name: store-3, slot: 3, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: e, name: store-4, slot: 4, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ], recovery: { plan: a-2-99, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 99 }, { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots:
    - { says: foreign x, restores: true }
    - { says: silent 900, node: unreachable 900 }
  configuration: { voters: a }
steps: []
conditions:
  Available: "True Serving: 0 of 1 voters are alive and caught up"
  Progressing: "True Recovering: the new cluster c2 has begun: waiting for slot 1"
  Degraded: "True NodeUnreachable: the node of slot 1 is unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service"
---
title: "the lost disks come back and elect a leader while the recovery waits: it is given up"
given:
  spec: { replicas: 3 }
  status: { recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots: [ { says: silent 60, replica: Unschedulable, restores: true }, { says: member b }, { says: member c } ]
  configuration: { voters: a b c, dead: a }
steps:
  - "recordRecovery none # cluster c1 has a leader again: the recovery is given up"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Recovering: cluster c1 has a leader again: the recovery is given up"
  Degraded: "True MembersNotReady: not alive or not caught up: store-0"
---
title: "the old cluster has a leader beside the new one: its disks are not reset"
given:
  spec: { replicas: 3 }
  status: { recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots: [ { says: foreign x, restores: true }, { says: member b }, { says: member c } ]
  configuration: { voters: a b c, dead: a }
steps:
  - "recordRecovery none # cluster c1 has a leader again: the recovery is given up"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Recovering: cluster c1 has a leader again: the recovery is given up"
  Degraded: "True MembersNotReady: not alive or not caught up: store-0"
---
title: "a lost disk that has come back is not reset"
given:
  spec: { replicas: 3 }
  status: { recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots: [ { says: foreign a, restores: true }, { says: leaderless b 60 2@99 }, { says: blank c2 } ]
  configuration: { voters: a }
steps:
  - "endRecovery c2 a # cluster c2 goes on with the data of slot 0"
conditions:
  Progressing: "True Recovering: cluster c2 goes on with the data of slot 0"
---
title: "a disk whose log has grown since the plan is not reset"
given:
  spec: { replicas: 5 }
  status: { recovery: { plan: b-2-95, slot: 1, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 }, { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots: [ { says: leaderless a 60 3@99 }, { says: foreign b, restores: true } ]
  configuration: { voters: b }
steps:
  - "endRecovery c2 b # cluster c2 goes on with the data of slot 1"
conditions:
  Progressing: "True Recovering: cluster c2 goes on with the data of slot 1"
---
title: "a disk of the plan is not reset before it has told where its log ends"
given:
  spec: { replicas: 5 }
  status: { recovery: { plan: b-2-95, slot: 1, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 }, { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 } ], startedTime: "1970-01-01T02:46:00.000Z" } }
  slots: [ { says: no-status a }, { says: foreign b, restores: true } ]
  configuration: { voters: b }
steps: []
conditions:
  Progressing: "True Recovering: the new cluster c2 has begun: waiting for slot 0"
---
title: "a disk with a later index in the same term is not reset"
given:
  spec: { replicas: 5 }
  status:
    recovery:
      plan: b-2-95
      slot: 1
      clusterId: c1
      disks:
        - { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 }
        - { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 }
      startedTime: "1970-01-01T02:46:00.000Z"
  configuration: { voters: b }
  slots:
    - { says: leaderless a 60 2@91 }
    - { says: foreign b, restores: true }
steps:
  - "endRecovery c2 b # cluster c2 goes on with the data of slot 1"
conditions:
  Progressing: "True Recovering: cluster c2 goes on with the data of slot 1"
---
title: "a disk with a later term at the same index is not reset"
given:
  spec: { replicas: 5 }
  status:
    recovery:
      plan: b-2-95
      slot: 1
      clusterId: c1
      disks:
        - { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 }
        - { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 }
      startedTime: "1970-01-01T02:46:00.000Z"
  configuration: { voters: b }
  slots:
    - { says: leaderless a 60 3@90 }
    - { says: foreign b, restores: true }
steps:
  - "endRecovery c2 b # cluster c2 goes on with the data of slot 1"
conditions:
  Progressing: "True Recovering: cluster c2 goes on with the data of slot 1"
---
title: "a disk that the plan does not name is not reset, even if its log is shorter"
given:
  spec: { replicas: 5 }
  status:
    recovery:
      plan: b-2-95
      slot: 1
      clusterId: c1
      disks:
        - { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 }
        - { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 }
      startedTime: "1970-01-01T02:46:00.000Z"
  configuration: { voters: b }
  slots:
    - { says: blank a2 }
    - { says: foreign b, restores: true }
    - { says: leaderless c 60 2@80 }
steps:
  - "endRecovery c2 b # cluster c2 goes on with the data of slot 1"
conditions:
  Progressing: "True Recovering: cluster c2 goes on with the data of slot 1"
---
title: "a removed member of the old cluster is reset with the index of its removal"
given:
  spec: { replicas: 5 }
  status:
    recovery:
      plan: b-2-95
      slot: 1
      clusterId: c1
      disks:
        - { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 }
        - { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 }
      startedTime: "1970-01-01T02:46:00.000Z"
  configuration: { voters: b }
  slots:
    - { says: blank a2 }
    - { says: foreign b, restores: true }
    - { says: removed c@9 }
steps:
  - "resetMember slot 2 c removed at 9 # the new cluster has begun: the data of the old one is set aside"
conditions:
  Progressing: "True Recovering: the new cluster c2 has begun"
---
title: "the recovery does not end before the new cluster has a leader"
given:
  spec: { replicas: 5 }
  status:
    recovery:
      plan: b-2-95
      slot: 1
      clusterId: c1
      disks:
        - { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 }
        - { slot: 1, memberId: b, lastTerm: 2, lastIndex: 95 }
      startedTime: "1970-01-01T02:46:00.000Z"
  slots:
    - { says: blank a2 }
    - { says: foreign b, restores: true }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Recovering: the new cluster c2 has begun"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "a process that answers on a deleted node is neither removed by force nor counted as lost"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: leaderless b 60, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
---
title: "the claim of a replica that answers is not deleted as lost, even if its node was deleted"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
  slots:
    - { says: leaderless a 60 2@90 }
    - { says: leaderless b2 60, local: true, node: gone }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. Version 0.2.0 or later (spec.version) is needed in slot 1"
---
title: "a plan with the disk of a learner warns that it may lack data"
given:
  spec: { replicas: 3, recover: {} }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: b2, name: store-1, slot: 1, role: Learner, caughtUp: false, health: CatchingUp, since: "1970-01-01T02:40:00.000Z" }
  slots:
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
    - { says: leaderless b2 60 1@12 }
    - { says: silent 60, replica: Unschedulable, local: true, node: gone }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0 (Unschedulable), slot 1, slot 2 (Unschedulable)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 3 of 3 voters are lost, and with them the majority. The store can go on with the disk in slot 1: see status.recovery. Nothing happens until spec.recover.plan is b2-1-12. This disk belongs to a new member that status.members does not list as a voter. It may lack most of the data: prefer a backup (docs/guide/backup.md)"
