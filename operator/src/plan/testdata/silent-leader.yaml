title: "only the leader is unreachable: processes and the budget are kept, and a condition reports it"
given:
  configuration: { voters: a b c, leader: a, silentLeader: true }
  budget: 1
  slots:
    - { says: silent 30, ready: true }
    - { says: member b }
    - { says: member c }
steps:
  - "setBudget 2 of 0 1 2 # evictions must leave 2 of the voters in slots 0, 1, 2"
conditions:
  Degraded: "True LeaderUnreachable: the operator can't reach the leader, store-0 in slot 0, but its followers can. Members are not changed until it can"
---
title: "a leader that has just become unreachable is no trouble"
given:
  configuration: { voters: a b c, leader: a, silentLeader: true }
  slots:
    - { says: silent 2, ready: true }
    - { says: member b }
    - { says: member c }
steps: []
---
title: "a rolling change is in progress, but takes no step, when the leader has just become unreachable"
given:
  configuration: { voters: a b c, leader: a, silentLeader: true }
  slots:
    - { says: silent 2, ready: true }
    - { says: member b }
    - { says: member c }
  template: { wanted: h2, current: h1 }
steps: []
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1, 2"
---
title: "a scale-out is in progress when the leader has just become unreachable"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c, learners: d e, leader: a, silentLeader: true }
  slots:
    - { says: silent 2, ready: true }
    - { says: member b }
    - { says: member c }
    - { says: member d }
    - { says: member e }
steps: []
conditions:
  Progressing: "True ChangingMembers: the change to 5 replicas waits for the leader"
---
title: "a replacement is in progress while its learner waits for the leader"
given:
  configuration: { voters: a b c, learners: c2, leader: a, dead: c, silentLeader: true }
  budget: { minAvailable: 2, voters: [ 0, 1 ] }
  slots:
    - { says: silent 30, ready: true }
    - { says: member b }
    - { says: member c2 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True ChangingMembers: the promotion or removal of 1 learner waits for the leader"
  Degraded: "True LeaderUnreachable: the operator can't reach the leader, store-0 in slot 0, but its followers can. Members are not changed until it can"
---
title: "a rolling change continues without the leader's answer: followers first"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a, silentLeader: true }
  slots:
    - { says: silent 30, ready: true }
    - { says: member b }
    - { says: member c }
steps:
  - "setTemplate h2 # a rolling change begins"
  - "latch Restart slot 1 pod-1 @10 # slot 1 has an old template"
  - "restartSlot 1 pod-1 evict # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1, 2"
  Degraded: "True LeaderUnreachable: the operator can't reach the leader, store-0 in slot 0, but its followers can. Members are not changed until it can"
---
title: "a leader that can't be asked to hand over is restarted while it leads"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a, silentLeader: true }
  slots:
    - { says: silent 30, ready: true, hash: h1 }
    - { says: member b }
    - { says: member c }
steps:
  - "latch Restart slot 0 pod-0 @10 # slot 0 has an old template"
  - "restartSlot 0 pod-0 evict # slot 0 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slot 0"
  Degraded: "True LeaderUnreachable: the operator can't reach the leader, store-0 in slot 0, but its followers can. Members are not changed until it can"
---
title: "no process is restarted while a follower may be down (E8)"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a, dead: c, silentLeader: true }
  slots:
    - { says: silent 30, ready: true, hash: h1 }
    - { says: member b }
    - { says: silent 30, ready: true, hash: h1 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 2"
  Degraded: "True LeaderUnreachable: the operator can't reach the leader, store-0 in slot 0, but its followers can. Members are not changed until it can"
---
title: "no member is replaced without the leader's answer (E1)"
given:
  configuration: { voters: a b c, leader: a, dead: c, silentLeader: true }
  slots:
    - { says: silent 900, ready: true }
    - { says: member b }
    - { says: silent 900, local: true, node: gone, replica: none }
steps:
  - "startSlot 2 # the disk in this slot may belong to a member"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True LeaderUnreachable: the operator can't reach the leader, store-0 in slot 0, but its followers can. Members are not changed until it can"
---
title: "the latched deletion of a claim waits for the leader (E1)"
given:
  configuration: { voters: a b c, leader: a, dead: c, silentLeader: true }
  status: { change: { kind: DeleteClaim, reason: why, slot: 2, uid: claim-2, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10" } }
  slots:
    - { says: silent 900, ready: true }
    - { says: member b }
    - { says: silent 900, local: true, node: unreachable 900, claim: deleting }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True DeleteClaim: why"
  Degraded: "True LeaderUnreachable: the operator can't reach the leader, store-0 in slot 0, but its followers can. Members are not changed until it can"
---
title: "a scale-in waits for the leader"
given:
  spec: { replicas: 1 }
  configuration: { voters: a b c, leader: c, silentLeader: true }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 30, ready: true }
steps: []
conditions:
  Progressing: "True ChangingMembers: the change to 1 replica waits for the leader"
  Degraded: "True LeaderUnreachable: the operator can't reach the leader, store-2 in slot 2, but its followers can. Members are not changed until it can"
---
title: "a learner that does not answer loses its mark, and is not counted as the voter that it replaces"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c d e, learners: c2, dead: c c2, silentLeader: true }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
  slots: [ { says: silent 5, ready: true }, { says: member b }, { says: silent 5, ready: true }, { says: member d }, { says: member e } ]
steps:
  - "setBudget 3 of 0 1 3 4 # evictions must leave 3 of the voters in slots 0, 1, 3, 4"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True ChangingMembers: the promotion or removal of 1 learner waits for the leader"
  Degraded: "True MembersNotReady: not alive or not caught up: store-2"
---
title: "a ready process whose claim is gone keeps running, although the operator can't reach it"
given:
  configuration: { voters: a b c, leader: a, dead: c, silentLeader: true }
  slots:
    - { says: silent 30, ready: true }
    - { says: member b }
    - { says: silent 30, ready: true, claim: none }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True LeaderUnreachable: the operator can't reach the leader, store-0 in slot 0, but its followers can. Members are not changed until it can"
