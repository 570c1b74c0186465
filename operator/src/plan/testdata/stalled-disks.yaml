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
