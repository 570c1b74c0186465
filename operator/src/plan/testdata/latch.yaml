title: "a joint change without an effect is repeated (E3)"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] }, change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b, c, d, e ] } }
  configuration: { voters: a b c, learners: d e }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "changeMembership @10 voters a b c d e # promote to voters: d (slot 3), e (slot 4)"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; promote to voters: d (slot 3), e (slot 4)"
---
title: "a joint change without an effect is not repeated before the budget is in force (E18)"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] }, change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b, c, d, e ] } }
  configuration: { voters: a b c, learners: d e }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; promote to voters: d (slot 3), e (slot 4); the next step waits for the effect of the last one: as latched"
---
title: "a change has taken effect: the latch is cleared, and no other disruptive step is taken"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] }, change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b, c, d, e ] }, members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: d, name: store-3, slot: 3, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" }, { id: e, name: store-4, slot: 4, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  configuration: { voters: a b c d e, index: 12 }
  template: { wanted: h2, current: h1 }
steps:
  - "recordScaleOut null # the scale-out has ended, and nothing is left to clean up"
  - "clearLatch # the configuration has changed, to index 12"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1, 2, 3, 4"
---
title: "a latched change is no longer wanted: a new index makes its late request fail (E4, E17)"
given:
  generation: 2
  spec: { replicas: 3 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] }, change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b, c, d, e ] } }
  configuration: { voters: a b c, learners: d e }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
  - "changeMembership @10 voters a b c learners d e # the latched change is no longer wanted or possible: a new configuration index makes a late request fail"
conditions:
  Progressing: "True ChangingMembers: remove learners that are lost or not wanted: d (slot 3), e (slot 4)"
---
title: "a claim is being deleted: its process is ended"
given:
  status: { change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 700, claim: deleting, local: true, node: gone }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # as latched"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True DeleteClaim: as latched"
  Degraded: "True NodeLost: the node of slot 1 is gone"
---
title: "a claim is being deleted, and its member is back: it counts as alive again (A9)"
given:
  status: { change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b, claim: deleting, local: true }
    - { says: member c }
steps:
  - "clearLatch # member b is back in slot 1"
conditions:
  Progressing: "True DeleteClaim: as latched"
  Degraded: "True Replacing: the volume of slot 1 was deleted while in use: restart on a new volume"
---
title: "a claim is being deleted, and its member is back as the leader (A9)"
given:
  status: { change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { voters: a b c, leader: b }
  slots:
    - { says: member a }
    - { says: member b, claim: deleting, local: true }
    - { says: member c }
steps:
  - "clearLatch # member b is back in slot 1"
conditions:
  Progressing: "True DeleteClaim: as latched"
  Degraded: "True Replacing: the volume of slot 1 was deleted while in use: restart on a new volume"
---
title: "a claim is being deleted, its member is back and another one died: the process is kept (A9)"
given:
  status: { change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { voters: a b c, dead: c, leader: b }
  slots:
    - { says: member a }
    - { says: member b, claim: deleting, local: true }
    - { says: silent 30 }
steps:
  - "clearLatch # member b is back in slot 1"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True DeleteClaim: as latched"
  Degraded: "True QuorumAtRisk: the volume of slot 1 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: too few other members are alive and caught up"
---
title: "a claim is being deleted, and the leader hears of its member: the process is kept"
given:
  status: { change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: silent 700, ready: false, claim: deleting, local: true, node: unreachable 700 }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True DeleteClaim: as latched"
  Degraded: "True NodeLost: the node of slot 1 is unreachable"
---
title: "a claim is being deleted, and another member lags behind: the process is kept"
given:
  status: { change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { voters: a b c, dead: b, behind: c }
  slots:
    - { says: member a }
    - { says: silent 700, ready: false, claim: deleting, local: true, node: unreachable 700 }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 1 of 3 voters are alive and caught up"
  Progressing: "True DeleteClaim: as latched"
  Degraded: "True NodeLost: the node of slot 1 is unreachable"
---
title: "the slot has another claim: the latch is cleared (E1)"
given:
  status: { change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-old } }
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: blank b2 }
    - { says: member c }
steps:
  - "setBudget 2 of 0 2 # evictions must leave 2 of the voters in slots 0, 2"
  - "clearLatch # the claim of slot 1 is gone"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True ChangingMembers: add learners: b2 (slot 1)"
  Degraded: "True Replacing: the disk of b (slot 1) is lost; a new member is catching up"
---
title: "a member is back before its claim was deleted: the latch is cleared after two minutes"
given:
  status: { change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:44:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { voters: a b c }
steps:
  - "clearLatch # the step had no effect, and is no longer wanted or safe"
conditions:
  Progressing: "True DeleteClaim: as latched"
---
title: "a member is back before its claim was deleted: the latch is kept while a request may be on its way"
given:
  status: { change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { voters: a b c }
steps: []
conditions:
  Progressing: "True DeleteClaim: as latched"
---
title: "an old list still has the process that was restarted: the next restart waits (E2)"
given:
  template: { wanted: h2, current: h2 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: pod-1 } }
  configuration: { voters: a b c d e, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1, replica: deleting }
    - { says: member c, hash: h1 }
    - { says: member d, hash: h1 }
    - { says: member e, hash: h1 }
steps: []
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "the process was replaced: the latch is cleared"
given:
  template: { wanted: h2, current: h2 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: pod-old } }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h1 }
steps:
  - "clearLatch # the process of slot 1 has ended"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 2"
---
title: "without an answer from a majority the latch is kept"
given:
  status: { change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b ] } }
  spec: { replicas: 3 }
  slots:
    - { says: silent 5 }
    - { says: silent 5 }
    - { says: silent 5 }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True ChangeMembership: as latched"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "a change has taken effect, but status lacks the new voters: they are written first (E14)"
given:
  status: { change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b, c ] } }
  configuration: { voters: a b c, index: 12 }
steps: []
conditions:
  Progressing: "True ChangeMembership: as latched"
---
title: "the latch of a restart is kept for two minutes while the process ends"
given:
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:44:41.000Z", configurationIndex: "10", slot: 1, uid: pod-1 } }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a }
    - { says: member b, replica: deleting }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Restart: as latched"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "the latch of a restart that had no effect and is no longer safe is cleared after two minutes"
given:
  template: { wanted: h2, current: h2 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:43:00.000Z", configurationIndex: "10", slot: 1, uid: pod-1 } }
  configuration: { voters: a b c, leader: a, dead: c }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1 }
    - { says: silent 5, hash: h2 }
steps:
  - "clearLatch # the step had no effect, and is no longer wanted or safe"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 2; the process of slot 2 runs, but does not answer"
  Degraded: "True MembersNotReady: not alive or not caught up: store-2"
---
title: "the latch of a step without effect is from a clock that was ahead: its two minutes begin now"
given:
  template: { wanted: h2, current: h2 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T09:00:00.000Z", configurationIndex: "10", slot: 1, uid: pod-1 } }
  configuration: { voters: a b c, leader: a, dead: c }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1 }
    - { says: silent 5, hash: h2 }
steps:
  - "latch Restart slot 1 pod-1 @10 tried 1970-01-01T02:46:40.000Z # it was latched by a clock that was ahead"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 2; the process of slot 2 runs, but does not answer"
  Degraded: "True MembersNotReady: not alive or not caught up: store-2"
---
title: "stopping processes is repeated until none is kept"
given:
  spec: { replicas: 1 }
  status: { change: { kind: StopSlots, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1 } }
  configuration: { voters: a }
  slots:
    - { says: member a }
    - { says: removed b@9 }
steps:
  - "latch StopSlots slot 1 undefined @10 tried 1970-01-01T02:46:40.000Z # retry: as latched"
  - "stopSlots from 1 # there are no members in slot 1 and above"
conditions:
  Progressing: "True StoppingReplicas: there are no members in slot 1 and above"
---
title: "processes are wanted again after a latched stop: they get no vote while a request may be on its way"
given:
  spec: { replicas: 2 }
  status: { scaleOut: { generation: 1, target: 2, from: 1, startedTime: "1970-01-01T02:46:00.000Z", givenUp: 0, keptClaims: [] }, change: { kind: StopSlots, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1 } }
  configuration: { voters: a, learners: b }
steps:
  - "setBudget 2 of 0 1 # evictions must leave 2 of the voters in slots 0, 1"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 2 replicas; promote to voters: b (slot 1); the next step waits for the effect of the last one: as latched"
---
title: "a late request has added a learner on a claim whose deletion is latched: the deletion is not repeated"
given:
  spec: { replicas: 1, whenScaled: Delete }
  status: { change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { index: 11, voters: a, learners: b, dead: b }
  slots: [ { says: member a }, { replica: none } ]
steps:
  - "startSlot 1 # the slot needs a replica"
conditions:
  Progressing: "True ChangingMembers: remove learners that are lost or not wanted: b (slot 1); replicas are being started"
---
title: "a learner on a claim whose deletion is latched is wanted again: it gets no vote while a request may be on its way"
given:
  spec: { replicas: 2, whenScaled: Delete }
  status: { scaleOut: { generation: 1, target: 2, from: 1, startedTime: "1970-01-01T02:46:00.000Z", givenUp: 0, keptClaims: [] }, change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  budget: { minAvailable: 2, voters: [ 0, 1 ] }
  configuration: { index: 11, voters: a, learners: b }
steps: []
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 2 replicas; promote to voters: b (slot 1); the next step waits for the effect of the last one: as latched"
---
title: "a late request has deleted the claim of a learner that is wanted again: its process is ended, and it gets no vote"
given:
  spec: { replicas: 2, whenScaled: Delete }
  status: { scaleOut: { generation: 1, target: 2, from: 1, startedTime: "1970-01-01T02:46:00.000Z", givenUp: 0, keptClaims: [] }, change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { index: 11, voters: a, learners: b }
  slots: [ { says: member a }, { says: member b, claim: deleting } ]
steps:
  - "restartSlot 1 pod-1 delete # as latched"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 2 replicas; the claim or the files of the new member in slot 1 were deleted: its pod is restarted before it gets a vote"
---
title: "a late request has deleted the claim of a learner, and somebody that of the only voter: the learner keeps its process"
given:
  spec: { replicas: 2, whenScaled: Delete }
  status: { scaleOut: { generation: 1, target: 2, from: 1, startedTime: "1970-01-01T02:46:00.000Z", givenUp: 0, keptClaims: [] }, change: { kind: DeleteClaim, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1, uid: claim-1 } }
  configuration: { index: 11, voters: a, learners: b }
  slots: [ { says: member a, claim: deleting }, { says: member b, claim: deleting } ]
steps:
  - "setBudget 2 of 0 1 # evictions must leave 2 of the voters in slots 0, 1"
  - "clearLatch # learner b runs in slot 1, and no voter has a lasting volume"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 2 replicas; promote to voters: b (slot 1)"
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: raise spec.replicas to 3"
---
title: "no process is kept any more: the latch of the stop is cleared"
given:
  spec: { replicas: 1 }
  status: { change: { kind: StopSlots, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", slot: 1 } }
  configuration: { voters: a }
steps:
  - "clearLatch # no process is kept in slot 1 and above"
conditions:
  Progressing: "True StopSlots: as latched"
---
title: "the latch of an old step is kept while its last attempt may be on its way (E2)"
given:
  template: { wanted: h2, current: h2 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:00:00.000Z", triedTime: "1970-01-01T02:44:41.000Z", configurationIndex: "10", slot: 1, uid: pod-1 } }
  configuration: { voters: a b c, leader: a, dead: c }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1 }
    - { says: silent 5, hash: h2 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 2; the process of slot 2 runs, but does not answer"
  Degraded: "True MembersNotReady: not alive or not caught up: store-2"
---
title: "the latch is cleared two minutes after the last attempt"
given:
  template: { wanted: h2, current: h2 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:00:00.000Z", triedTime: "1970-01-01T02:44:40.000Z", configurationIndex: "10", slot: 1, uid: pod-1 } }
  configuration: { voters: a b c, leader: a, dead: c }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1 }
    - { says: silent 5, hash: h2 }
steps:
  - "clearLatch # the step had no effect, and is no longer wanted or safe"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 2; the process of slot 2 runs, but does not answer"
  Degraded: "True MembersNotReady: not alive or not caught up: store-2"
---
title: "an attempt is recorded half a minute after the recorded one"
given:
  template: { wanted: h2, current: h2 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:00:00.000Z", triedTime: "1970-01-01T02:46:10.000Z", configurationIndex: "10", slot: 1, uid: pod-1 } }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1 }
    - { says: member c, hash: h2 }
steps:
  - "latch Restart slot 1 pod-1 @10 tried 1970-01-01T02:46:40.000Z # retry: as latched"
  - "restartSlot 1 pod-1 evict # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1"
---
title: "an attempt soon after the recorded one is not recorded"
given:
  template: { wanted: h2, current: h2 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:00:00.000Z", triedTime: "1970-01-01T02:46:11.000Z", configurationIndex: "10", slot: 1, uid: pod-1 } }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1 }
    - { says: member c, hash: h2 }
steps:
  - "restartSlot 1 pod-1 evict # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1"
---
title: "the latch of a restart whose process does not end is cleared, and lost members are replaced (E9)"
given:
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T00:50:00.000Z", configurationIndex: "10", slot: 2, uid: pod-2 } }
  configuration: { voters: a b c, dead: c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 6900, replica: deleting, ready: false, local: true, node: unreachable 6900 }
steps:
  - "clearLatch # the process of slot 2 is ending"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Restart: as latched"
  Degraded: "True Replacing: the disk of c in slot 2 is lost: it was out of reach past the deadline; a new one is created"
---
title: "a process does not end after its restart: its disk is replaced (E9)"
given:
  configuration: { voters: a b c, dead: c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 6900, replica: deleting, ready: false, local: true, node: unreachable 6900 }
steps:
  - "latch DeleteClaim slot 2 claim-2 @10 # the disk of c in slot 2 is lost: it was out of reach past the deadline; a new one is created"
  - "deleteClaim 2 claim-2 # the disk of c in slot 2 is lost: it was out of reach past the deadline; a new one is created"
  - "restartSlot 2 pod-2 force # the disk of c in slot 2 is lost: it was out of reach past the deadline; a new one is created"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk of c in slot 2 is lost: it was out of reach past the deadline; a new one is created"
  Degraded: "True Replacing: the disk of c in slot 2 is lost: it was out of reach past the deadline; a new one is created"
---
title: "a process does not end after its restart: the next restart waits (E8)"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c d e, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1, replica: deleting }
    - { says: member c, hash: h1 }
    - { says: member d, hash: h1 }
    - { says: member e, hash: h1 }
steps: []
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a process does not end after its restart: the next restart waits even for a member that is not ready (E8)"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a, dead: b, behind: c }
  slots:
    - { says: member a, hash: h1 }
    - { says: silent 300, hash: h1, replica: deleting, ready: false }
    - { says: member c, hash: h1, ready: false }
steps: []
conditions:
  Available: "True Serving: 1 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slots 1, 2; the process of slot 1 is ending, and then starts again"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1, store-2"
---
title: "a process does not end: a member with a deleted volume is kept, since too few others are left (A9)"
given:
  configuration: { voters: a b c, leader: a, dead: b }
  slots:
    - { says: member a }
    - { says: silent 300, replica: deleting, ready: false }
    - { says: member c, claim: deleting }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True MemberStarting: the process of slot 1 is ending, and then starts again"
  Degraded: "True QuorumAtRisk: the volume of slot 2 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: too few other members are alive and caught up"
---
title: "a claim is being deleted in a slot without a voter: its process is ended"
given:
  status: { change: { kind: DeleteClaim, reason: test, startedTime: "1970-01-01T02:46:30.000Z", configurationIndex: "10", slot: 2, uid: claim-2 } }
  configuration: { voters: a b }
  slots: [ { says: member a }, { says: member b }, { says: blank c, claim: deleting } ]
steps:
  - "restartSlot 2 pod-2 delete # test"
conditions:
  Progressing: "True StoppingReplicas: there are no members in slot 2 and above"
---
title: "a refused restart that is no longer safe does not hold up other steps"
given:
  refused: true
  template: { wanted: h2, current: h2 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:46:38.000Z", configurationIndex: "10", slot: 1, uid: pod-1 } }
  configuration: { voters: a b c, leader: a, dead: c }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1 }
    - { says: silent 5, hash: h2 }
steps:
  - "clearLatch # the step was refused, and is no longer wanted or safe"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 2; the process of slot 2 runs, but does not answer"
  Degraded: "True MembersNotReady: not alive or not caught up: store-2"
---
title: "a refused restart is tried again while it is wanted and safe"
given:
  refused: true
  template: { wanted: h2, current: h2 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:46:38.000Z", configurationIndex: "10", slot: 1, uid: pod-1 } }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1 }
    - { says: member c, hash: h2 }
steps:
  - "restartSlot 1 pod-1 evict # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1"
---
title: "a latched change to other voters is made impossible before the wanted change is sent"
given:
  spec: { replicas: 1 }
  status:
    change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b ] }
  configuration: { voters: a b c }
  budget: 3
steps:
  - "changeMembership @10 voters a b c # the latched change is no longer wanted or possible: a new configuration index makes a late request fail"
conditions:
  Progressing: "True ScalingIn: scale in to 1 replica: remove b (slot 1), c (slot 2)"
