title: "leadership moves to a member that answers the operator"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: c }
  slots:
    - { says: silent 30, ready: true, hash: h2 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h1 }
  spec: { replicas: 2 }
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
  - "transferLeadership b # the leader has to hand over first: scale in to 2 replicas: remove c (slot 2)"
conditions:
  Progressing: "True ScalingIn: scale in to 2 replicas: remove c (slot 2)"
---
title: "after a failed hand-over another member is tried"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a }
  handovers: [ a b ]
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h2 }
steps:
  - "transferLeadership c # the process of the leader has to be replaced"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slot 0"
---
title: "repeated failures are reported"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a }
  handovers: [ a b, a c ]
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h2 }
steps:
  - "transferLeadership b # the process of the leader has to be replaced"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slot 0"
  Degraded: "True LeadershipStays: the leader did not hand over to b (slot 1), c (slot 2) in 2 attempts; the next member is tried"
---
title: "after four attempts the process of the leader is replaced while it leads"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a }
  handovers: [ a b, a c, a b, a c ]
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h2 }
steps:
  - "latch Restart slot 0 pod-0 @10 # slot 0 has an old template"
  - "restartSlot 0 pod-0 evict # slot 0 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slot 0"
  Degraded: "True LeadershipStays: the leader did not hand over to b (slot 1), c (slot 2) in 4 attempts; the plan continues without that"
---
title: "after four attempts a leader that has to leave removes itself"
given:
  spec: { replicas: 1 }
  configuration: { voters: a b, leader: b }
  handovers: [ b a, b a, b a, b a ]
steps:
  - "latch ChangeMembership a @10 # scale in to 1 replica: remove b (slot 1)"
  - "changeMembership @10 voters a # scale in to 1 replica: remove b (slot 1)"
conditions:
  Progressing: "True ScalingIn: scale in to 1 replica: remove b (slot 1)"
  Degraded: "True LeadershipStays: the leader did not hand over to a (slot 0) in 4 attempts; the plan continues without that"
---
title: "old attempts and those of other leaders do not count"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a }
  handovers: [ a b 700, a b 650, c b, c b, c b, c b ]
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h2 }
steps:
  - "transferLeadership b # the process of the leader has to be replaced"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slot 0"
---
title: "leadership does not move to a member without free inodes"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: no-inodes b, hash: h2 }
    - { says: member c, hash: h2 }
steps:
  - "transferLeadership c # the process of the leader has to be replaced"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slot 0"
  Degraded: "True DiskFull: the disk has no free inodes (df -i), so the replica ends when its log needs a new file: slot 1; remove other files from the disk, or raise spec.storage.size"
