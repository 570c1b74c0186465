title: "a store whose disks are all slow is not healthy, although no member is behind"
given:
  configuration: { voters: a b c, leader: a }
  slots: [ { says: stalled a }, { says: stalled b }, { says: stalled c } ]
steps: []
conditions:
  Degraded: "True DiskStalled: writes are slow or time out, because they wait for the disk of slots 0, 1, 2: look at the disks, and at `rstore status`"
---
title: "the stalled disk of the leader is reported"
given:
  configuration: { voters: a b c, leader: b }
  slots: [ { says: member a }, { says: stalled b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DiskStalled: writes are slow or time out, because they wait for the disk of slot 1: look at the disks, and at `rstore status`"
---
title: "the stalled disks of followers are reported if the majority needs one of them"
given:
  configuration: { voters: a b c, leader: a }
  slots: [ { says: member a }, { says: stalled b }, { says: stalled c } ]
steps: []
conditions:
  Degraded: "True DiskStalled: writes are slow or time out, because they wait for the disk of slots 1, 2: look at the disks, and at `rstore status`"
---
title: "the stalled disk of one follower delays no write"
given:
  configuration: { voters: a b c, leader: a }
  slots: [ { says: member a }, { says: stalled b }, { says: member c } ]
steps: []
---
title: "stalled disks are reported while they keep the voters from electing a leader"
given:
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:00Z" }
  slots: [ { says: stalled-leaderless a }, { says: leaderless b }, { says: stalled-leaderless c } ]
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True DiskStalled: writes and elections are slow or fail, because they wait for the disk of slots 0, 2: look at the disks, and at `rstore status`"
---
title: "a leader that commits nothing is reported, although no disk is stalled"
given:
  configuration: { voters: a b c, leader: b }
  slots: [ { says: member a }, { says: no-commit b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True WritesStalled: writes wait, and the leader in slot 1 commits nothing: look at the network between the members (MTU), and at `rstore status`"
---
title: "stalled disks explain why the leader commits nothing"
given:
  configuration: { voters: a b c, leader: a }
  slots: [ { says: no-commit a }, { says: stalled b }, { says: stalled c } ]
steps: []
conditions:
  Degraded: "True DiskStalled: writes are slow or time out, because they wait for the disk of slots 1, 2: look at the disks, and at `rstore status`"
---
title: "writes that wait outrank a disk without room for a snapshot"
given:
  configuration: { voters: a b c, leader: b }
  slots: [ { says: no-room-to-receive a }, { says: stalled b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DiskStalled: writes are slow or time out, because they wait for the disk of slot 1: look at the disks, and at `rstore status`; the disk has no room for the snapshot that its member needs: slot 0; remove other files from the disk, or raise spec.storage.size"
