title: "disks of two clusters: nothing is changed"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: member a }
    - { says: foreign x }
    - { says: blank c }
steps: []
conditions:
  Available: "False TwoClusters: the cluster on the disks is not adopted yet: the disks belong to different clusters: c1 (slot 0), c2 (slot 1). Clients can reach more than one of them, and may miss what they have written. Nothing is changed until the claims of all but one are removed"
  Degraded: "True TwoClusters: the disks belong to different clusters: c1 (slot 0), c2 (slot 1). Clients can reach more than one of them, and may miss what they have written. Nothing is changed until the claims of all but one are removed"
---
title: "a running store with a disk of another cluster: nothing is changed"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: foreign x }
steps: []
conditions:
  Degraded: "True TwoClusters: the disks belong to different clusters: c1 (this store's cluster, slots 0, 1, 2), c2 (slot 3). Clients can reach more than one of them, and may miss what they have written. Nothing is changed until the claims of all but one are removed"
---
title: "a paused store with disks of two clusters confirms the pause, and its budget stays"
given:
  spec: { paused: true }
  configuration: { voters: a b c }
  budget: { minAvailable: 2, voters: [ 0, 2 ] }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: foreign x, ready: false }
steps: []
conditions:
  Progressing: "False Paused: spec.paused is set: nothing is changed"
  Degraded: "True TwoClusters: the disks belong to different clusters: c1 (this store's cluster, slots 0, 1, 2), c2 (slot 3). Nothing is changed until the claims of all but one are removed"
---
title: "a replica of another cluster that is not ready gets no clients"
given:
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: foreign x, ready: false }
steps: []
conditions:
  Degraded: "True TwoClusters: the disks belong to different clusters: c1 (this store's cluster, slots 0, 1, 2), c2 (slot 3). Nothing is changed until the claims of all but one are removed"
---
title: "a store at its quota refuses puts, and is degraded"
given:
  configuration: { voters: a b c }
  slots:
    - { says: full a }
    - { says: full b }
    - { says: member c }
steps: []
conditions:
  Degraded: "True StoreFull: puts are refused because the store has reached its quota: slots 0, 1; raise spec.limits.storeQuota, or spec.storage.size if the quota is the default (a part of it); or delete keys and compact the history (spec.compaction, `rstore compact REVISION`)"
---
title: "a leader without room to create a snapshot is reported"
given:
  configuration: { voters: a b c }
  slots: [ { says: no-room-to-create a }, { says: member b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DiskFull: the disk has no room to create the snapshot that another member needs: slot 0; remove other files from the disk, or raise spec.storage.size"
---
title: "a member without room to receive a snapshot is reported"
given:
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: no-room-to-receive b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DiskFull: the disk has no room for the snapshot that its member needs: slot 1; remove other files from the disk, or raise spec.storage.size"
---
title: "a full disk of a paused store is reported"
given:
  spec: { replicas: 3, paused: true }
  configuration: { voters: a b c }
  slots:
    - { says: no-room a }
    - { says: member b }
    - { says: member c }
steps: []
conditions:
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
  Degraded: "True DiskFull: puts are refused because the disk is almost full: slot 0; delete keys and compact the history (spec.compaction, `rstore compact REVISION`), remove other files from the disk, or raise spec.storage.size"
---
title: "a paused store is not changed"
given:
  spec: { replicas: 5, paused: true }
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: blank b2 }
    - { says: member c }
steps:
  - "setBudget 2 of 0 2 # evictions must leave 2 of the voters in slots 0, 2"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "paused: a replaced pod is still marked as a voter (E19)"
given:
  spec: { paused: true }
  configuration: { voters: a b c }
  budget: { minAvailable: 2, voters: [ 0, 2 ] }
steps:
  - "setBudget 2 of 0 1 2 # evictions must leave 2 of the voters in slots 0, 1, 2"
conditions:
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
---
title: "paused during a change: the budget stays raised for the latched change (E18, E19)"
given:
  spec: { replicas: 5, paused: true }
  status: { change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b, c, d, e ] } }
  configuration: { voters: a b c, learners: d e }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3 ] }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
---
title: "paused before the bootstrap: nothing is done"
given:
  spec: { replicas: 3, paused: true }
  status: { clusterId: null }
  slots: []
steps: []
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: spec.paused is set: only the disruption budget is updated"
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
  Degraded: "False NotFounded: there are no members yet"
---
title: "no member answers: processes are kept, and all conditions are Unknown (E12, E14)"
given:
  spec: { replicas: 5 }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: silent 5, ready: true }
    - { says: silent 5, ready: true }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "every process is down: the store is unavailable (E14)"
given:
  spec: { replicas: 2 }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: silent 5, replica: none, kept: true }
    - { says: silent 5, replica: CrashLoop }
steps:
  - "startSlot 0 # the disk in this slot may belong to a member"
conditions:
  Available: "False NoQuorum: 2 of 2 voters are down or know no leader: slot 0, slot 1 (CrashLoop)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 2 of 2 voters are down or know no leader: slot 0, slot 1 (CrashLoop)"
---
title: "a majority reports that it has no leader: the store is unavailable, and no recovery is attempted (E13)"
given:
  spec: { replicas: 3 }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a }
    - { says: silent 9000, local: true, node: gone }
    - { says: silent 9000, local: true, node: gone }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
  - "restartSlot 2 pod-2 force # the node of the process is gone"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. Restore the original volumes, or go on with a backup or a remaining disk (docs/guide/backup.md), or delete the resource and its claims to start again"
---
title: "a healthy store needs no steps"
given:
  configuration: { voters: a b c }
steps: []
---
title: "a missing process is started where the platform does not do that itself"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 3, replica: none, kept: true }
    - { says: member c }
steps:
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True StartingReplicas: replicas are being started; the process of slot 1 is starting"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a budget that somebody changed is corrected (E16)"
given:
  configuration: { voters: a b c }
  budget: 1
steps:
  - "setBudget 2 of 0 1 2 # evictions must leave 2 of the voters in slots 0, 1, 2"
---
title: "the budget falls after a change, not before (E19)"
given:
  configuration: { voters: a b c }
  budget: { minAvailable: 3, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "setBudget 2 of 0 1 2 # evictions must leave 2 of the voters in slots 0, 1, 2"
---
title: "the budget does not fall while a latched change may still arrive (E19)"
given:
  status: { change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b, c, d, e ] } }
  configuration: { voters: a b c }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "setBudget 4 of 0 1 2 # no voter may be evicted for now"
  - "changeMembership @10 voters a b c # the latched change is no longer wanted or possible: a new configuration index makes a late request fail"
conditions:
  Progressing: "True ChangeMembership: as latched"
---
title: "the budget allows to evict the only voter if spec does"
given:
  spec: { drainsMayInterruptService: true }
  configuration: { voters: a }
steps:
  - "setBudget 0 of 0 # evictions must leave 0 of the voters in slot 0"
---
title: "the budget allows to evict one of two voters if spec does"
given:
  spec: { drainsMayInterruptService: true }
  configuration: { voters: a b }
steps:
  - "setBudget 1 of 0 1 # evictions must leave 1 of the voters in slots 0, 1"
---
title: "a dead voter without a slot is removed (E5)"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c i, dead: i }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
steps:
  - "latch ChangeMembership a b c @10 # scale in to 3 replicas: remove i (slot 8)"
  - "changeMembership @10 voters a b c # scale in to 3 replicas: remove i (slot 8)"
conditions:
  Available: "True Serving: 3 of 4 voters are alive and caught up"
  Progressing: "True ScalingIn: scale in to 3 replicas: remove i (slot 8)"
  Degraded: "True MembersNotReady: not alive or not caught up: store-8"
---
title: "the disks of a majority are blank: the data is lost, and nothing is bootstrapped (B3, E13)"
given:
  spec: { replicas: 3 }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a }
    - { says: blank b2 }
    - { says: blank c2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. Restore the original volumes, or go on with a backup or a remaining disk (docs/guide/backup.md), or delete the resource and its claims to start again"
---
title: "the budget does not fall in a joint configuration (E19)"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c, outgoing: d e, index: 11 }
  budget: { minAvailable: 3, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "setBudget 5 of 0 1 2 3 4 # evictions must leave 5 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Progressing: "True ChangingMembers: a change of members is being committed"
---
title: "the budget does not fall before a smaller configuration is in force (E19)"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "latch ChangeMembership a b c @10 # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
conditions:
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
---
title: "members seem to be down during a latched change: Available is Unknown, since the voters may have changed (E14)"
given:
  spec: { replicas: 3 }
  status: { change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b, c ] }, members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: silent 5, replica: CrashLoop }
    - { says: silent 1, ready: true }
    - { says: silent 1, ready: true }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True ChangeMembership: as latched"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "a process that has not started for ten minutes is trouble"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 600, replica: Starting }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True PodStuck: the process of slot 1 has not started for ten minutes: see `kubectl describe pod store-1`, or its log if it recovers a large disk. If its volume is lost, delete the claim and the pod"
---
title: "a process that is starting is no trouble for ten minutes"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 599, replica: Starting }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True MemberStarting: the process of slot 1 is starting"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "slots are named in their order, whatever the order of the members"
given:
  status:
    members:
      - { id: a, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless b 60 }
    - { says: leaderless c 60 }
    - { says: leaderless a 60 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "a process that is ending is not reported as starting"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 599, replica: deleting }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True MemberStarting: the process of slot 1 is ending, and then starts again"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a process that has not ended for ten minutes is trouble, even on a healthy node"
given:
  namespace: shop
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 600, replica: deleting }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True PodStuck: the process of slot 1 has not ended for ten minutes: see `kubectl describe --namespace shop pod store-1`"
---
title: "a member without a process for ten minutes is trouble"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 600, replica: none, kept: true }
    - { says: member c }
steps:
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True StartingReplicas: replicas are being started"
  Degraded: "True PodStuck: the process of slot 1 has not been created for ten minutes: see the events of the StatefulSet"
---
title: "a process that does not end on an unreachable node: the node is reported"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 600, replica: deleting, node: unreachable 600 }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodeUnreachable: the node of slot 1 is unreachable. If the machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node"
---
title: "a member whose process is starting is not reported as unreachable"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 500, replica: Starting }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True MemberStarting: the process of slot 1 is starting"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a member with a new process is not reported as unreachable"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 59 }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True MemberStarting: the process of slot 1 runs, but does not answer"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a running process that does not answer is unreachable after a minute"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 60 }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True MemberUnreachable: slot 1 does not answer: look at its log and its disk. A member whose process or disk hangs is not replaced"
---
title: "a member that was ready and stopped answering is unreachable"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 5, ready: true }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True MemberUnreachable: slot 1 does not answer: look at its log and its disk. A member whose process or disk hangs is not replaced"
---
title: "a majority is down: Available has the reason of each member"
given:
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: 1970-01-01T00:00:10.000Z }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: 1970-01-01T00:00:10.000Z }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: 1970-01-01T00:00:10.000Z }
  slots:
    - { says: silent 60, replica: ImagePull }
    - { says: silent 60, replica: CrashLoop }
    - { says: leaderless c }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0 (ImagePull), 1 (CrashLoop), 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0 (ImagePull), 1 (CrashLoop), 2"
---
title: "a missing storage class is reported, also for a newcomer"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c, dead: c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 60, replica: Unschedulable, missingClass: fast }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True PodUnschedulable: the process of slot 2 is not running: Unschedulable: storage class fast does not exist"
---
title: "a replaced pod is marked as a voter again (E19)"
given:
  configuration: { voters: a b c }
  budget: { minAvailable: 2, voters: [ 0, 2 ] }
steps:
  - "setBudget 2 of 0 1 2 # evictions must leave 2 of the voters in slots 0, 1, 2"
---
title: "members whose disks were swapped are not lost (E13)"
given:
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:00Z" }
  spec: { replicas: 3 }
  slots: [ { says: member b }, { says: member a }, { says: member c } ]
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "no member answers and the nodes of a majority are out of reach: the message names them and what a person can do"
given:
  spec: { replicas: 2 }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: silent 60, ready: true, node: unreachable 40 }
    - { says: silent 60, ready: true, node: unreachable 40 }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority: the nodes of slots 0, 1 are unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority: the nodes of slots 0, 1 are unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node"
---
title: "members serve while their nodes don't report to Kubernetes: the message names the cause, and that the machines run"
given:
  configuration: { voters: a b c }
  slots:
    - { says: member a, ready: false, node: unreachable 900, local: true }
    - { says: member b, ready: false, node: unreachable 900 }
    - { says: member c }
steps: []
conditions:
  Degraded: "True NodeUnreachable: the replicas in slots 0, 1 answer, but their nodes don't report to Kubernetes, so the Service does not use their pods. Check the kubelet and its connection to the API server. Don't delete or taint a node that runs"
---
title: "a member answers on a node that does not report, and Kubernetes has evicted its pod"
given:
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b, ready: false, replica: deleting, node: unreachable 900 }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodeUnreachable: the replica in slot 1 answers, but its node does not report to Kubernetes, so the Service does not use its pod. Check the kubelet and its connection to the API server. Don't delete or taint a node that runs"
---
title: "a status from before a scale-out, as after a restore of the control plane, says that the replicas know more voters"
given:
  spec: { replicas: 1 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 30, disconnected: b c }
steps: []
conditions:
  Available: 'False NoQuorum: 1 of 1 voters are down or know no leader: slot 0. Replicas also wait for 2 voters that this status does not list. If the control plane was restored, see "After a restore of the control plane" in docs/guide/troubleshooting.md'
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: 'True NoQuorum: 1 of 1 voters are down or know no leader: slot 0. Replicas also wait for 2 voters that this status does not list. If the control plane was restored, see "After a restore of the control plane" in docs/guide/troubleshooting.md'
---
title: "if all disks belong to another cluster than status names, nobody is advised to remove their claims"
given:
  spec: { replicas: 2 }
  slots: [ { says: foreign x }, { says: foreign y } ]
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True TwoClusters: the disks belong to different clusters: c1 (this store's cluster, no replica answers), c2 (slots 0, 1). Nothing is changed until the claims of this store's cluster are back. To go on with cluster c2 instead, keep its claims: delete the resource with --cascade=orphan, and create it again"
---
title: "another cluster is neither offered nor given up while a disk that does not answer may belong to either"
given:
  spec: { replicas: 2 }
  slots: [ { says: foreign x }, { says: silent 30 } ]
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True TwoClusters: the disks belong to different clusters: c1 (this store's cluster, no replica answers), c2 (slot 0). Nothing is changed. Cluster c2 may have the only data, so keep its claims until you know the cluster of slot 1"
---
title: "without a quorum the new pod of a voter is marked, and a newcomer is not (E19)"
given:
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots: [ { says: leaderless a }, { says: silent 30 }, { says: leaderless c2 } ]
  budget: { minAvailable: 2, voters: [ 1 ] }
steps:
  - "setBudget 2 of 0 1 # evictions must leave 2 of the voters in slots 0, 1"
conditions:
  Available: "False NoQuorum: 2 of 3 voters are down or know no leader: slots 0, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 2 of 3 voters are down or know no leader: slots 0, 2"
---
title: "without an answer after a scale-in, marks of former voters allow no further eviction (E19)"
given:
  status:
    change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b, c ] }
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: d, name: store-3, slot: 3, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: e, name: store-4, slot: 4, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots: [ { says: member a }, { says: member b }, { says: member c }, { says: member d }, { says: member e } ]
  budget: { minAvailable: 2, voters: [ 0, 1, 2 ] }
steps:
  - "setBudget 5 of 0 1 2 3 4 # evictions must leave 5 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True ChangeMembership: as latched"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "a store that was stopped before any member was recorded starts on its disks"
given:
  spec: { replicas: 3 }
  slots: [ { replica: none }, { replica: none }, { replica: none, claim: unbound } ]
steps:
  - "startSlot 0 # the disk in this slot may belong to a member"
  - "startSlot 1 # the disk in this slot may belong to a member"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "a disk without free inodes is reported"
given:
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: no-inodes b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DiskFull: the disk has no free inodes (df -i), so the replica ends when its log needs a new file: slot 1; remove other files from the disk, or raise spec.storage.size"
---
title: "no member is recorded, and the start was interrupted after one slot: the other disks get processes"
given:
  spec: { replicas: 3 }
  slots: [ { says: leaderless a 60 }, { replica: none }, { replica: none } ]
steps:
  - "startSlot 1 # the disk in this slot may belong to a member"
  - "startSlot 2 # the disk in this slot may belong to a member"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
