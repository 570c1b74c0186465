title: "5 to 3: the members in the highest slots are removed in one joint change"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, leader: b }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "latch ChangeMembership a b c @10 # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
conditions:
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
---
title: "members are chosen by slot, not by their order in the list (E5)"
given:
  spec: { replicas: 1 }
  configuration: { voters: c a b, leader: a }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "latch ChangeMembership a @10 # scale in to 1 replica: remove c (slot 2), b (slot 1)"
  - "changeMembership @10 voters a # scale in to 1 replica: remove c (slot 2), b (slot 1)"
conditions:
  Progressing: "True ScalingIn: scale in to 1 replica: remove c (slot 2), b (slot 1)"
---
title: "a leader that is to be removed hands over first (E18)"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, leader: e }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
  - "transferLeadership a # the leader has to hand over first: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
conditions:
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
---
title: "3 to 1 is one change (E25)"
given:
  spec: { replicas: 1 }
  configuration: { voters: a b c, leader: a }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "latch ChangeMembership a @10 # scale in to 1 replica: remove b (slot 1), c (slot 2)"
  - "changeMembership @10 voters a # scale in to 1 replica: remove b (slot 1), c (slot 2)"
conditions:
  Progressing: "True ScalingIn: scale in to 1 replica: remove b (slot 1), c (slot 2)"
---
title: "2 to 1: the leader hands over first (A5)"
given:
  spec: { replicas: 1 }
  configuration: { voters: a b, leader: b }
steps:
  - "transferLeadership a # the leader has to hand over first: scale in to 1 replica: remove b (slot 1)"
conditions:
  Progressing: "True ScalingIn: scale in to 1 replica: remove b (slot 1)"
---
title: "dead members can be removed at once (A9)"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, dead: d e }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: silent 30 }
    - { says: silent 30 }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "latch ChangeMembership a b c @10 # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  Degraded: "True MembersNotReady: not alive or not caught up: store-3, store-4"
---
title: "too few of the remaining members are alive: the scale-in waits"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, dead: a b, leader: e }
  slots:
    - { says: silent 30 }
    - { says: silent 30 }
    - { says: member c }
    - { says: member d }
    - { says: member e }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True MemberStarting: the process of slot 0 runs, but does not answer; the process of slot 1 runs, but does not answer"
  Degraded: "True ScaleInWaits: the scale-in to 3 replicas waits until enough of the remaining members are alive and caught up (missing: a (slot 0), b (slot 1))"
---
title: "too few of the remaining members have caught up: the scale-in waits"
given:
  spec: { replicas: 1 }
  configuration: { voters: a b c, behind: a, leader: c }
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True ScaleInWaits: the scale-in to 1 replica waits until enough of the remaining members are alive and caught up (missing: a (slot 0))"
---
title: "dead members in lower slots are replaced first: a newcomer joins"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, dead: a b, leader: e }
  slots:
    - { says: blank a2 }
    - { says: silent 30 }
    - { says: member c }
    - { says: member d }
    - { says: member e }
steps:
  - "setBudget 4 of 1 2 3 4 # evictions must leave 4 of the voters in slots 1, 2, 3, 4"
  - "changeMembership @10 voters a b c d e learners a2 # add learners: a2 (slot 0)"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True ChangingMembers: add learners: a2 (slot 0); the process of slot 1 runs, but does not answer"
  Degraded: "True Replacing: the disk of a (slot 0) is lost; a new member is catching up; the scale-in to 3 replicas waits until enough of the remaining members are alive and caught up (missing: a (slot 0), b (slot 1))"
---
title: "dead members in lower slots are replaced first: the newcomer gets the vote"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, learners: a2, dead: a b, leader: e }
  slots:
    - { says: member a2 }
    - { says: silent 30 }
    - { says: member c }
    - { says: member d }
    - { says: member e }
  budget: { minAvailable: 5, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "latch ChangeMembership a2 b c d e @10 # replace a by a2 (slot 0)"
  - "changeMembership @10 voters a2 b c d e # replace a by a2 (slot 0)"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True Replacing: replace a by a2 (slot 0); the process of slot 1 runs, but does not answer"
  Degraded: "True Replacing: replace a by a2 (slot 0); the scale-in to 3 replicas waits until enough of the remaining members are alive and caught up (missing: a (slot 0), b (slot 1))"
---
title: "one of three is dead, but the smaller store has a live majority"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, dead: b }
  slots:
    - { says: member a }
    - { says: silent 30 }
    - { says: member c }
    - { says: member d }
    - { says: member e }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "latch ChangeMembership a b c @10 # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4); the process of slot 1 runs, but does not answer"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "an empty lower slot counts as a dead member"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: 5 }
  configuration: { voters: a d e }
  slots:
    - { says: member a }
    - { says: blank b }
    - { says: blank c }
    - { says: member d }
    - { says: member e }
steps:
  - "changeMembership @10 voters a d e learners b c # add learners: b (slot 1), c (slot 2)"
conditions:
  Progressing: "True ChangingMembers: add learners: b (slot 1), c (slot 2); new members are catching up: slots 1, 2"
  Degraded: "True ScaleInWaits: the scale-in to 3 replicas waits until enough of the remaining members are alive and caught up (missing: new members)"
---
title: "an empty lower slot is filled in the same joint change"
given:
  spec: { replicas: 2 }
  status: { settledReplicas: 3 }
  configuration: { voters: a c, learners: b }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "latch ChangeMembership a b @10 # scale in to 2 replicas: remove c (slot 2)"
  - "changeMembership @10 voters a b # scale in to 2 replicas: remove c (slot 2)"
conditions:
  Progressing: "True ScalingIn: scale in to 2 replicas: remove c (slot 2); promote to voters: b (slot 1)"
---
title: "after the change the processes above are ended, and claims are kept"
given:
  spec: { replicas: 1 }
  status: { settledReplicas: 3 }
  configuration: { voters: a }
  slots:
    - { says: member a }
    - { says: removed b@9 }
    - { says: removed c@9 }
steps:
  - "latch StopSlots slot 1 undefined @10 # there are no members in slot 1 and above"
  - "stopSlots from 1 # there are no members in slot 1 and above"
conditions:
  Progressing: "True StoppingReplicas: there are no members in slot 1 and above"
---
title: "Retain: claims are kept"
given:
  spec: { replicas: 1 }
  configuration: { voters: a }
  slots:
    - { says: member a }
    - { says: silent 9, replica: none }
    - { says: silent 9, replica: none }
steps: []
---
title: "Delete: claims are deleted one at a time, with a latch, after the processes have ended"
given:
  spec: { replicas: 1, whenScaled: Delete }
  configuration: { voters: a }
  slots:
    - { says: member a }
    - { says: silent 9, replica: none }
    - { says: silent 9, replica: none }
steps:
  - "latch DeleteClaim slot 2 claim-2 @10 # slot 2 has no member any more, and spec.storage.whenScaled is Delete"
  - "deleteClaim 2 claim-2 # slot 2 has no member any more, and spec.storage.whenScaled is Delete"
conditions:
  Progressing: "True DeletingClaims: slot 2 has no member any more, and spec.storage.whenScaled is Delete"
---
title: "Delete: the claim of a running process is kept"
given:
  spec: { replicas: 1, whenScaled: Delete }
  configuration: { voters: a }
  slots:
    - { says: member a }
    - { says: removed b@9, replica: deleting, kept: false }
steps: []
---
title: "Delete: claims are kept during a joint change (E1)"
given:
  spec: { replicas: 1, whenScaled: Delete }
  configuration: { voters: a, outgoing: b }
  slots:
    - { says: member a }
    - { says: silent 9, replica: none }
steps:
  - "startSlot 1 # the disk in this slot may belong to a member"
  - "setBudget 2 of 0 # no voter may be evicted for now"
conditions:
  Progressing: "True ChangingMembers: a change of members is being committed"
---
title: "Delete: claims are kept while the configuration is not committed (E1)"
given:
  spec: { replicas: 1, whenScaled: Delete }
  configuration: { voters: a, committed: false }
  slots:
    - { says: member a }
    - { says: silent 9, replica: none }
steps: []
conditions:
  Progressing: "True ChangingMembers: a change of members is being committed"
---
title: "Delete: claims are kept without an answer from a majority (E1)"
given:
  spec: { replicas: 1, whenScaled: Delete }
  status: { members: [ { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z" } ] }
  slots:
    - { says: leaderless a }
    - { says: silent 9, replica: none }
steps: []
conditions:
  Available: "False NoQuorum: 1 of 1 voters are down or know no leader: slot 0"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 1 of 1 voters are down or know no leader: slot 0"
---
title: "Manual: a dead member in a lower slot is only reported"
given:
  spec: { replicas: 1, replacementMode: Manual }
  configuration: { voters: a b c, dead: a, leader: b }
  slots:
    - { says: blank a2 }
    - { says: member b }
    - { says: member c }
steps:
  - "setBudget 3 of 1 2 # no voter may be evicted for now"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True ReplacementManual: the disk of a (slot 0) is lost. Nothing is done about it, since spec.replacement.mode is Manual; the scale-in to 1 replica waits until enough of the remaining members are alive and caught up (missing: a (slot 0))"
---
title: "Delete: the claim of a member is kept, even without a process (E1)"
given:
  spec: { replicas: 1, whenScaled: Delete }
  configuration: { voters: a b c, behind: a, dead: c, leader: b }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 900, replica: none, kept: false }
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
  - "startSlot 2 # the slot needs a replica"
conditions:
  Available: "True Serving: 1 of 3 voters are alive and caught up"
  Progressing: "True StartingReplicas: replicas are being started"
  Degraded: "True ScaleInWaits: the scale-in to 1 replica waits until enough of the remaining members are alive and caught up (missing: a (slot 0))"
---
title: "Delete: the claim in a slot with a kept process is kept"
given:
  spec: { replicas: 1, whenScaled: Delete }
  configuration: { voters: a c, behind: a, leader: c }
  slots:
    - { says: member a }
    - { says: silent 3, replica: none, kept: true }
    - { says: member c }
steps:
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 1 of 2 voters are alive and caught up"
  Progressing: "True StartingReplicas: replicas are being started"
  Degraded: "True ScaleInWaits: the scale-in to 1 replica waits until enough of the remaining members are alive and caught up (missing: a (slot 0))"
---
title: "Delete: a claim that is being deleted is waited for"
given:
  spec: { replicas: 1, whenScaled: Delete }
  configuration: { voters: a }
  slots:
    - { says: member a }
    - { says: silent 9, replica: none, claim: deleting }
steps: []
---
title: "a change that the present voters could not commit is not proposed"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, behind: c d e }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Available: "True Serving: 2 of 5 voters are alive and caught up"
  Degraded: "True ScaleInWaits: the scale-in to 3 replicas waits until enough of the remaining members are alive and caught up (missing: c (slot 2))"
---
title: "Delete: claims are kept while a voter's slot is unknown, since one of them may be its disk (E1)"
given:
  spec: { replicas: 2, whenScaled: Delete }
  status: { settledReplicas: 2 }
  configuration: { voters: a a1 b, dead: a1 }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 9, replica: none }
steps:
  - "setBudget 3 of 0 1 # no voter may be evicted for now"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True MembersNotReady: not alive or not caught up: store-0"
---
title: "the volume of the member that would stay was deleted: the scale-in waits"
given:
  spec: { replicas: 1 }
  configuration: { voters: a b, leader: a }
  slots: [ { says: member a, claim: deleting }, { says: member b } ]
steps: []
conditions:
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: raise spec.replicas to 3; the scale-in to 1 replica waits until these members have new volumes: a (slot 0)"
---
title: "volumes were deleted, and the highest members are dead: a scale-in to three makes the replacement possible"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e, dead: d e }
  slots:
    - { says: member a, claim: deleting }
    - { says: member b, claim: deleting }
    - { says: member c }
    - { says: silent 30 }
    - { says: silent 30 }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "latch ChangeMembership a b c @10 # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: too few other members are alive and caught up; the volume of slot 1 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: too few other members are alive and caught up"
---
title: "the volume of the member that would stay was deleted, and a leaving member is lost: the status says how to end the wait"
given:
  spec: { replicas: 1 }
  configuration: { voters: a b c, dead: c }
  slots: [ { says: member a, claim: deleting }, { says: member b }, { says: blank x } ]
steps:
  - "setBudget 3 of 0 1 # no voter may be evicted for now"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: too few other members are alive and caught up. If they don't come back, raise spec.replicas to 3; the scale-in to 1 replica waits until these members have new volumes: a (slot 0)"
---
title: "a scale-in waits until new pods of voters are marked: a drain may have taken them meanwhile (E18)"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e }
  budget: { minAvailable: 4, voters: [ 0, 3, 4 ] }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
---
title: "a scale-in waits for the mark of a live voter that does not answer the operator (E18)"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e }
  slots:
    - { says: member a }
    - { says: silent, ready: true }
    - { says: member c }
    - { says: member d }
    - { says: member e }
  budget: { minAvailable: 4, voters: [ 0, 2, 3, 4 ] }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
---
title: "a scale-in does not wait for the mark of a pod that is ending"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e }
  slots:
    - { says: member a }
    - { says: member b, replica: deleting }
    - { says: member c }
    - { says: member d }
    - { says: member e }
  budget: { minAvailable: 4, voters: [ 0, 2, 3, 4 ] }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
  - "latch ChangeMembership a b c @10 # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a scale-in waits until a granted eviction has taken effect (E18)"
given:
  spec: { replicas: 3 }
  configuration: { voters: a b c d e }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ], isEvicting: true }
steps: []
conditions:
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4); waiting up to two minutes for a granted eviction to take effect"
---
title: "whenScaled Delete keeps a claim that had data of another cluster"
given:
  spec: { replicas: 1, whenScaled: Delete }
  status: { foreignSlots: [ 1 ] }
  configuration: { voters: a }
  slots: [ { says: member a }, { says: silent 9, replica: none } ]
steps: []
conditions:
  Degraded: "True TwoClusters: a replica that no longer answers had data of another cluster: slot 1. Its claim may have the only copy, so the operator does not delete it"
---
title: "Retain: a scale-out does not delete the claims below the size from which it began"
given:
  spec: { replicas: 1 }
  status:
    scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] }
  configuration: { voters: a }
  slots:
    - { says: member a }
    - { says: silent 9, replica: none }
    - { says: silent 9, replica: none }
steps:
  - "recordScaleOut null # the scale-out has ended, and nothing is left to clean up"
