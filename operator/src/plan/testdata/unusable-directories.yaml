title: "a member that may not write to its data directory is reported while it still serves"
given:
  configuration: { voters: a b c, leader: a }
  slots: [ { says: member a }, { says: denied-directory b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DirectoryNotWritable: a replica may no longer write to its data directory: slot 1. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
---
title: "members that have lost their data directories are reported first"
given:
  configuration: { voters: a b c, leader: a }
  slots: [ { says: lost-directory a }, { says: denied-directory b }, { says: lost-directory c } ]
steps: []
conditions:
  Degraded: "True DirectoryLost: the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slots 0, 2. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica; a replica may no longer write to its data directory: slot 1. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
---
title: "a rolling change does not end the only member when it has lost its data directory"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 1 }
  configuration: { voters: a, leader: a }
  slots: [ { says: lost-directory a } ]
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until the store has three members, because a restart would lose the data of slot 0"
  Degraded: "True DirectoryLost: the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slot 0. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a rolling change ends a member without a data directory when the others are a majority"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a }
  slots: [ { says: member a }, { says: lost-directory b }, { says: member c } ]
steps:
  - "setTemplate h2 # a rolling change begins"
  - "latch Restart slot 1 pod-1 @10 # slot 1 has an old template"
  - "restartSlot 1 pod-1 evict # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1, 2"
  Degraded: "True DirectoryLost: the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slot 1. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a rolling change ends no member while a majority has lost its data directories"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a }
  slots: [ { says: lost-directory a }, { says: lost-directory b }, { says: member c } ]
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until a majority has its files, because a restart would lose the data of slots 0, 1"
  Degraded: "True DirectoryLost: the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slots 0, 1. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a scale-in to one waits while the member that would stay has no data directory"
given:
  spec: { replicas: 1 }
  configuration: { voters: a b c, leader: a }
  slots: [ { says: lost-directory a }, { says: member b }, { says: member c } ]
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
conditions:
  Degraded: "True ScaleInWaits: the scale-in to 1 replica waits until these members have new volumes: a (slot 0); the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slot 0. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "without a leader, a member that has lost its data directory is not restarted for a new template"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
  slots: [ { says: lost-directory-leaderless a 300 }, { says: leaderless b 300 }, { says: leaderless c 300 } ]
steps:
  - "setTemplate h2 # members without a leader need the new template"
  - "restartSlot 1 pod-1 delete # slot 1 has an old template, with which no leader is elected"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Rolling: no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True DirectoryLost: the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slot 0. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "no recovery is proposed with a member that has lost its data directory, since the recovery restarts it"
given:
  spec: { replicas: 3, recover: {} }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
  slots: [ { says: lost-directory-leaderless a 60 2@90 }, { says: blank b2 }, { says: blank c2 } ]
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the disks of 2 of 3 voters are lost, and with them the majority. The store can't go on with slot 0, whose files were deleted. Run `rstore export --serializable` there to save the keys, check the file with `rstore import --dry-run`, and only then delete claim and pod; the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slot 0. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a recorded recovery does not end a member that has lost its data directory meanwhile"
given:
  spec: { replicas: 3, recover: { plan: a-2-90 } }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
    recovery: { plan: a-2-90, slot: 0, clusterId: c1, disks: [ { slot: 0, memberId: a, lastTerm: 2, lastIndex: 90 } ], startedTime: "1970-01-01T02:46:00.000Z" }
  slots: [ { says: lost-directory-leaderless a 60 2@90 }, { says: blank b2 }, { says: blank c2 } ]
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True MajorityLost: the recovery waits. The store can't go on with slot 0, whose files were deleted. Run `rstore export --serializable` there to save the keys, check the file with `rstore import --dry-run`, and only then delete claim and pod; the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slot 0. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a member on a deleted claim is not ended while the others have lost their data directories"
given:
  configuration: { voters: a b c, leader: a }
  slots: [ { says: lost-directory a }, { says: lost-directory b }, { says: member c, claim: deleting } ]
steps: []
conditions:
  Degraded: "True QuorumAtRisk: the volumes of all live voters were deleted while in use, and the data is lost when their pods end. Don't delete these pods: raise spec.replicas to 4; the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slots 0, 1. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a rolling change waits while a member may not write to its data directory, because it would not start again"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a }
  slots: [ { says: member a }, { says: denied-directory b }, { says: member c } ]
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until every replica may write to its data directory, because a restart may fail in slot 1"
  Degraded: "True DirectoryNotWritable: a replica may no longer write to its data directory: slot 1. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
---
title: "a rolling change does not end the only member while it may not write to its data directory"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 1 }
  configuration: { voters: a, leader: a }
  slots: [ { says: denied-directory a } ]
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until every replica may write to its data directory, because a restart may fail in slot 0"
  Degraded: "True DirectoryNotWritable: a replica may no longer write to its data directory: slot 0. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
---
title: "without a leader, a member that may not write to its data directory is not restarted for a new template"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
  slots: [ { says: denied-directory-leaderless a 300 }, { says: leaderless b 300 }, { says: leaderless c 300 } ]
steps:
  - "setTemplate h2 # members without a leader need the new template"
  - "restartSlot 1 pod-1 delete # slot 1 has an old template, with which no leader is elected"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Rolling: no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True DirectoryNotWritable: a replica may no longer write to its data directory: slot 0. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
---
title: "mayInterruptService permits no drain while the only member has lost its data directory"
given:
  spec: { replicas: 1, drainsMayInterruptService: true }
  configuration: { voters: a, leader: a }
  budget: { minAvailable: 0, voters: [ 0 ] }
  slots: [ { says: lost-directory a } ]
steps:
  - "setBudget 1 of 0 # evictions must leave 1 of the voters in slot 0"
conditions:
  Degraded: "True DirectoryLost: the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slot 0. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "mayInterruptService permits no drain while the only member runs on a deleted claim"
given:
  spec: { replicas: 1, drainsMayInterruptService: true }
  configuration: { voters: a, leader: a }
  budget: { minAvailable: 0, voters: [ 0 ] }
  slots: [ { says: member a, claim: deleting } ]
steps:
  - "setBudget 1 of 0 # evictions must leave 1 of the voters in slot 0"
conditions:
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: raise spec.replicas to 3"
---
title: "mayInterruptService permits no drain while the only member runs on a deleted claim and does not answer"
given:
  spec: { replicas: 1, drainsMayInterruptService: true }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
  budget: { minAvailable: 0, voters: [ 0 ] }
  slots: [ { says: silent 30, claim: deleting } ]
steps:
  - "setBudget 1 of 0 # evictions must leave 1 of the voters in slot 0"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "mayInterruptService still permits a drain while the only member does not answer"
given:
  spec: { replicas: 1, drainsMayInterruptService: true }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
  budget: { minAvailable: 0, voters: [ 0 ] }
  slots: [ { says: silent 30 } ]
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "mayInterruptService permits no drain while the only member may not write to its data directory"
given:
  spec: { replicas: 1, drainsMayInterruptService: true }
  configuration: { voters: a, leader: a }
  budget: { minAvailable: 0, voters: [ 0 ] }
  slots: [ { says: denied-directory a } ]
steps:
  - "setBudget 1 of 0 # evictions must leave 1 of the voters in slot 0"
conditions:
  Degraded: "True DirectoryNotWritable: a replica may no longer write to its data directory: slot 0. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
---
title: "the status names a majority that has started without its stores"
given:
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
  slots: [ { says: lost-store a }, { says: leaderless b }, { says: lost-store c } ]
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2. The folder store/ was lost or damaged in slots 0, 2, and is fetched from a member that has it: keep the claims of all members"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2. The folder store/ was lost or damaged in slots 0, 2, and is fetched from a member that has it: keep the claims of all members"
---
title: "the status advises a restore when all voters have started without their stores"
given:
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }
  slots: [ { says: lost-store a }, { says: lost-store b }, { says: lost-store c } ]
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2. The folder store/ was lost or damaged on the volume of every voter, so waiting does not help: restore a backup (docs/guide/backup.md), or salvage the keys (docs/guide/salvage.md)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2. The folder store/ was lost or damaged on the volume of every voter, so waiting does not help: restore a backup (docs/guide/backup.md), or salvage the keys (docs/guide/salvage.md)"
---
title: "a scale-in to three does not remove the only members that have their files"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, leader: a }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
  slots: [ { says: lost-directory a }, { says: lost-directory b }, { says: lost-directory c }, { says: member d }, { says: member e } ]
steps: []
conditions:
  Degraded: "True ScaleInWaits: the scale-in to 3 replicas waits until these members have new volumes: a (slot 0), b (slot 1), c (slot 2); the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slots 0, 1, 2. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a scale-in to three waits while two of the members that would stay have lost their files"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, leader: a }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
  slots: [ { says: member a }, { says: lost-directory b }, { says: lost-directory c }, { says: member d }, { says: member e } ]
steps: []
conditions:
  Degraded: "True ScaleInWaits: the scale-in to 3 replicas waits until these members have new volumes: b (slot 1), c (slot 2); the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slots 1, 2. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a scale-in to three goes on if two of the members that stay have their files"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, leader: a }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
  slots: [ { says: member a }, { says: lost-directory b }, { says: member c }, { says: member d }, { says: member e } ]
steps:
  - "latch ChangeMembership a b c @10 # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
conditions:
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  Degraded: "True DirectoryLost: the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slot 1. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a scale-in to three goes on if the member that leaves has lost its files, too"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d, leader: a }
  budget: { minAvailable: 3, voters: [ 0, 1, 2, 3 ] }
  slots: [ { says: member a }, { says: lost-directory b }, { says: lost-directory c }, { says: lost-directory d } ]
steps:
  - "latch ChangeMembership a b c @10 # scale in to 3 replicas: remove d (slot 3)"
  - "changeMembership @10 voters a b c # scale in to 3 replicas: remove d (slot 3)"
conditions:
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3)"
  Degraded: "True DirectoryLost: the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slots 1, 2, 3. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a member without its files is replaced while the scale-in to three waits"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, learners: c2, leader: d, dead: c }
  budget: { minAvailable: 5, voters: [ 0, 1, 2, 3, 4 ] }
  slots: [ { says: lost-directory a }, { says: lost-directory b }, { says: member c2 }, { says: member d }, { says: member e } ]
steps:
  - "latch ChangeMembership a b c2 d e @10 # replace c by c2 (slot 2)"
  - "changeMembership @10 voters a b c2 d e # replace c by c2 (slot 2)"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True Replacing: replace c by c2 (slot 2)"
  Degraded: "True Replacing: replace c by c2 (slot 2); the scale-in to 3 replicas waits until these members have new volumes: a (slot 0), b (slot 1); the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slots 0, 1. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a leader that leaves hands over to a member whose disk is neither full, stalled nor without its files"
given:
  spec: { replicas: 4 }
  configuration: { voters: a b c d e, leader: e }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
  slots: [ { says: no-room a }, { says: stalled b }, { says: lost-directory c }, { says: member d }, { says: member e } ]
steps:
  - "transferLeadership d # the leader has to hand over first: scale in to 4 replicas: remove e (slot 4)"
conditions:
  Progressing: "True ScalingIn: scale in to 4 replicas: remove e (slot 4)"
  Degraded: "True DirectoryLost: the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slot 2. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica; the disk is almost full: slot 0. Puts are served as long as another member leads; delete keys and compact the history (spec.compaction, `rstore compact REVISION`), remove other files from the disk, or raise spec.storage.size"
---
title: "a scale-in to two waits while a new member on a deleted claim is restarted"
given:
  spec: { replicas: 2 }
  configuration: { voters: a c, learners: b, leader: a }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
  slots: [ { says: member a }, { says: member b, claim: deleting }, { says: member c } ]
steps:
  - "setBudget 2 of 0 2 # evictions must leave 2 of the voters in slots 0, 2"
  - "latch Restart slot 1 pod-1 @10 # the claim or the files of the new member in slot 1 were deleted: its pod is restarted before it gets a vote"
  - "restartSlot 1 pod-1 delete # the claim or the files of the new member in slot 1 were deleted: its pod is restarted before it gets a vote"
conditions:
  Progressing: "True CatchingUp: the claim or the files of the new member in slot 1 were deleted: its pod is restarted before it gets a vote"
  Degraded: "True ScaleInWaits: the scale-in to 2 replicas waits until these members have new volumes: b (slot 1)"
---
title: "a new member that has lost its files is restarted before it gets a vote"
given:
  spec: { replicas: 2 }
  status: { scaleOut: { generation: 1, target: 2, from: 1, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b }
  budget: { minAvailable: 2, voters: [ 0, 1 ] }
  slots: [ { says: member a }, { says: lost-directory b } ]
steps:
  - "setBudget 1 of 0 # evictions must leave 1 of the voters in slot 0"
  - "latch Restart slot 1 pod-1 @10 # the claim or the files of the new member in slot 1 were deleted: its pod is restarted before it gets a vote"
  - "restartSlot 1 pod-1 delete # the claim or the files of the new member in slot 1 were deleted: its pod is restarted before it gets a vote"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 2 replicas; the claim or the files of the new member in slot 1 were deleted: its pod is restarted before it gets a vote"
  Degraded: "True DirectoryLost: the data directory, or a file in it, was deleted, unmounted or replaced under a running replica: slot 1. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`) and check the file (`rstore import --dry-run`), before you end any replica"
---
title: "a new member on a deleted claim is restarted while another one catches up"
given:
  spec: { replicas: 3 }
  status: { scaleOut: { generation: 1, target: 3, from: 1, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b c, behind: b }
  budget: { minAvailable: 1, voters: [ 0 ] }
  slots: [ { says: member a }, { says: member b }, { says: member c, claim: deleting } ]
steps:
  - "latch Restart slot 2 pod-2 @10 # the claim or the files of the new member in slot 2 were deleted: its pod is restarted before it gets a vote"
  - "restartSlot 2 pod-2 delete # the claim or the files of the new member in slot 2 were deleted: its pod is restarted before it gets a vote"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 3 replicas; the claim or the files of the new member in slot 2 were deleted: its pod is restarted before it gets a vote"
---
title: "a new member gets no vote while it may not write to its data directory"
given:
  spec: { replicas: 2 }
  status: { scaleOut: { generation: 1, target: 2, from: 1, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b }
  budget: { minAvailable: 2, voters: [ 0, 1 ] }
  slots: [ { says: member a }, { says: denied-directory b } ]
steps:
  - "setBudget 2 of 0 # no voter may be evicted for now"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 2 replicas; new members get no vote until they may write to their data directories: slot 1"
  Degraded: "True DirectoryNotWritable: a replica may no longer write to its data directory: slot 1. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
---
title: "a scale-in to two waits while a new member that would stay may not write to its data directory"
given:
  spec: { replicas: 2 }
  configuration: { voters: a c, learners: b }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
  slots: [ { says: member a }, { says: denied-directory b }, { says: member c } ]
steps:
  - "setBudget 3 of 0 2 # no voter may be evicted for now"
conditions:
  Progressing: "True CatchingUp: new members get no vote until they may write to their data directories: slot 1"
  Degraded: "True ScaleInWaits: the scale-in to 2 replicas waits until these members may write to their data directories: b (slot 1); a replica may no longer write to its data directory: slot 1. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
---
title: "a scale-in to one waits while the voter that would stay may not write to its data directory"
given:
  spec: { replicas: 1 }
  configuration: { voters: a b c }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
  slots: [ { says: denied-directory a }, { says: member b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True ScaleInWaits: the scale-in to 1 replica waits until these members may write to their data directories: a (slot 0); a replica may no longer write to its data directory: slot 0. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
---
title: "a scale-in to two waits for a new member that may not write, also if the leaving member is on a deleted claim"
given:
  spec: { replicas: 2 }
  configuration: { voters: a c, learners: b }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
  slots:
    - { says: member a }
    - { says: denied-directory b }
    - { says: member c, claim: deleting }
steps:
  - "setBudget 3 of 0 2 # no voter may be evicted for now"
conditions:
  Progressing: "True CatchingUp: new members get no vote until they may write to their data directories: slot 1"
  Degraded: "True ScaleInWaits: the scale-in to 2 replicas waits until these members may write to their data directories: b (slot 1); a replica may no longer write to its data directory: slot 1. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
