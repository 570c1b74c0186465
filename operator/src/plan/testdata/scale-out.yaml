title: "a quota refuses the new pods: the present members are not degraded"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: silent 20, replica: none, kept: true, warning: "exceeded quota: small" }
    - { says: silent 20, replica: Unschedulable }
steps:
  - 'recordScaleOut {"generation":1,"target":5,"from":3,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":["claim-3","claim-4"]} # scale out from 3 to 5 replicas'
  - "startSlot 3 # the slot needs a replica"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; new members are catching up: slots 3 (rejected: exceeded quota: small), 4 (Unschedulable); replicas are being started"
  Degraded: "True PodRejected: Kubernetes refuses to create the pods of slot 3 (rejected: exceeded quota: small): correct spec, or the quotas and admission policies of the namespace; the process of slot 4 is not running: Unschedulable"
---
title: "3 to 5: the scale-out is recorded, then slots are started"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c }
steps:
  - 'recordScaleOut {"generation":1,"target":5,"from":3,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":[]} # scale out from 3 to 5 replicas'
  - "startSlot 3 # the slot needs a replica"
  - "startSlot 4 # the slot needs a replica"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; new members are catching up: slots 3, 4; replicas are being started"
---
title: "an older claim is recorded as kept, and its disk is reset (E6)"
given:
  spec: { replicas: 4 }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: removed d@7, claim: kept-3 }
steps:
  - 'recordScaleOut {"generation":1,"target":4,"from":3,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":["kept-3"]} # scale out from 3 to 4 replicas'
  - "resetMember slot 3 d removed at 7 # member d was removed: its slot gets a new member"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 4 replicas; new members are catching up: slot 3"
---
title: "the disk of a removed member is reset with the index of the configuration (E6)"
given:
  spec: { replicas: 4 }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: member d, claim: kept-3 }
steps:
  - 'recordScaleOut {"generation":1,"target":4,"from":3,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":["kept-3"]} # scale out from 3 to 4 replicas'
  - "resetMember slot 3 d removed at 10 # member d was removed: its slot gets a new member"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 4 replicas; new members are catching up: slot 3"
---
title: "newcomers that answer join as learners without waiting for the others"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: blank d }
    - { says: silent 5 }
steps:
  - "changeMembership @10 voters a b c learners d # add learners: d (slot 3)"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; add learners: d (slot 3); new members are catching up: slots 3, 4"
---
title: "newcomers are promoted only when all have caught up"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d e, behind: e }
steps: []
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; new members are catching up: slot 4"
---
title: "all newcomers are promoted in one joint change"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d e }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "latch ChangeMembership a b c d e @10 # promote to voters: d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c d e # promote to voters: d (slot 3), e (slot 4)"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; promote to voters: d (slot 3), e (slot 4)"
---
title: "the budget rises before the voters change (E18)"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d e }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; promote to voters: d (slot 3), e (slot 4)"
---
title: "voters change without a budget when its name is taken (E18)"
given:
  spec: { replicas: 3 }
  status: { scaleOut: { generation: 1, target: 3, from: 1, startedTime: "1970-01-01T02:40:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b c }
  obstacles: [ budget ]
steps:
  - "latch ChangeMembership a b c @10 # promote to voters: b (slot 1), c (slot 2)"
  - "changeMembership @10 voters a b c # promote to voters: b (slot 1), c (slot 2)"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 3 replicas; promote to voters: b (slot 1), c (slot 2)"
  Degraded: "True NameTaken: the name of an object is taken: budget"
---
title: "a missing budget is created before the voters change (E18)"
given:
  spec: { replicas: 3 }
  status: { scaleOut: { generation: 1, target: 3, from: 1, startedTime: "1970-01-01T02:40:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b c }
  budget: { minAvailable: 0, voters: [] }
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 3 replicas; promote to voters: b (slot 1), c (slot 2)"
---
title: "a dead voter does not prevent a scale-out (A9)"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d e, dead: b }
  slots:
    - { says: member a }
    - { says: silent 30 }
    - { says: member c }
    - { says: member d }
    - { says: member e }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "latch ChangeMembership a b c d e @10 # promote to voters: d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c d e # promote to voters: d (slot 3), e (slot 4)"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; promote to voters: d (slot 3), e (slot 4); the process of slot 1 runs, but does not answer"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "1 to 3: silent learners are not promoted"
given:
  spec: { replicas: 3 }
  status: { scaleOut: { generation: 1, target: 3, from: 1, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b c, dead: b c }
  slots:
    - { says: member a }
    - { says: silent 30 }
    - { says: silent 30 }
steps: []
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 3 replicas; new members are catching up: slots 1, 2"
---
title: "during the joint change no other step is taken, and the budget stays raised"
given:
  spec: { replicas: 3 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] }, change: { kind: ChangeMembership, reason: grows, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "10", voters: [ a, b, c, d, e ] } }
  configuration: { voters: a b c d e, joint: true, index: 11 }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "setBudget 5 of 0 1 2 3 4 # evictions must leave 5 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Progressing: "True ChangingMembers: a change of members is being committed"
---
title: "past the deadline the scale-out is given up for ten minutes"
given:
  now: 10501
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d e, behind: e }
steps:
  - 'recordScaleOut {"generation":1,"target":5,"from":3,"startedTime":"1970-01-01T02:45:00.000Z","givenUp":1,"keptClaims":[],"retryTime":"1970-01-01T03:05:01.000Z"} # new members did not catch up and connect to the voters within 600 s and are removed. The scale-out is retried in 600 s, or when spec is edited'
  - "changeMembership @10 voters a b c # remove learners that are lost or not wanted: d (slot 3), e (slot 4)"
conditions:
  Progressing: "True ChangingMembers: remove learners that are lost or not wanted: d (slot 3), e (slot 4)"
  Degraded: "True ScaleOutGivenUp: new members did not catch up and connect to the voters within 600 s and are removed. The scale-out is retried in 600 s, or when spec is edited"
---
title: "a new store keeps the learners that have the only other copies of its data, however late another one is"
given:
  now: 10501
  spec: { replicas: 3 }
  status: { settledReplicas: null, scaleOut: { generation: 1, target: 3, from: 1, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b }
  slots: [ { says: member a }, { says: member b }, { says: silent 600, replica: Unschedulable } ]
steps: []
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 3 replicas; new members are catching up: slot 2 (Unschedulable)"
  Degraded: "True PodUnschedulable: the process of slot 2 is not running: Unschedulable"
---
title: "a late scale-out is not given up while a learner has the only volume that was not deleted"
given:
  now: 10501
  spec: { replicas: 4 }
  status: { scaleOut: { generation: 1, target: 4, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d, leader: c }
  budget: { minAvailable: 2, voters: [ 0, 1, 2 ] }
  slots:
    - { says: member a, claim: deleting }
    - { says: member b, claim: deleting }
    - { says: member c, claim: deleting }
    - { says: member d, disconnected: a b }
steps: []
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 4 replicas; new members get no vote yet, because the larger store could elect no new leader: there is no connection between store-0 and store-3, and there is no connection between store-1 and store-3"
  Degraded: "True QuorumAtRisk: the volumes of all live voters were deleted while in use, and the data is lost when their pods end. Don't delete these pods: a new member gets the data first"
---
title: "a store of one on a deleted claim keeps the learner that has its data, however late another one is"
given:
  now: 10501
  spec: { replicas: 3 }
  status: { settledReplicas: 1, scaleOut: { generation: 1, target: 3, from: 1, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b }
  slots: [ { says: member a, claim: deleting }, { says: member b }, { says: silent 600, replica: Unschedulable } ]
steps: []
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 3 replicas; new members are catching up: slot 2 (Unschedulable)"
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: too few other members are alive and caught up; the process of slot 2 is not running: Unschedulable"
---
title: "an edit of spec still keeps a claim whose former data was set aside by a reset"
given:
  generation: 2
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [ kept-3, kept-4 ] } }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: blank d, claim: kept-3 }
    - { says: silent 9, replica: none, claim: kept-4 }
steps:
  - 'recordScaleOut {"generation":2,"target":5,"from":3,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":["kept-3","kept-4"]} # scale out from 3 to 5 replicas'
  - "startSlot 4 # the slot needs a replica"
  - "changeMembership @10 voters a b c learners d # add learners: d (slot 3)"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; add learners: d (slot 3); new members are catching up: slots 3, 4; replicas are being started"
---
title: "after the third failure the delay has doubled twice"
given:
  now: 10501
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 2, keptClaims: [] } }
  configuration: { voters: a b c, learners: d }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: member d }
    - { says: silent 600, replica: Unschedulable }
steps:
  - 'recordScaleOut {"generation":1,"target":5,"from":3,"startedTime":"1970-01-01T02:45:00.000Z","givenUp":3,"keptClaims":[],"retryTime":"1970-01-01T03:35:01.000Z"} # new members did not catch up and connect to the voters within 600 s and are removed. The scale-out is retried in 2400 s, or when spec is edited'
  - "changeMembership @10 voters a b c # remove learners that are lost or not wanted: d (slot 3)"
conditions:
  Progressing: "True ChangingMembers: remove learners that are lost or not wanted: d (slot 3); there are no members in slot 4 and above"
  Degraded: "True ScaleOutGivenUp: new members did not catch up and connect to the voters within 600 s and are removed. The scale-out is retried in 2400 s, or when spec is edited"
---
title: "given up: the processes of newcomers are ended"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 1, retryTime: "1970-01-01T03:00:00.000Z", keptClaims: [ kept-3 ] } }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: removed d@12, claim: kept-3 }
    - { says: removed e@12 }
steps:
  - "latch StopSlots slot 3 undefined @10 # there are no members in slot 3 and above"
  - "stopSlots from 3 # there are no members in slot 3 and above"
conditions:
  Progressing: "True StoppingReplicas: there are no members in slot 3 and above"
  Degraded: "True ScaleOutGivenUp: the scale-out to 5 replicas was given up, since new members did not catch up and connect to the voters in time. It is retried at 1970-01-01T03:00:00.000Z, or when spec is edited"
---
title: "given up: the claim of a newcomer is deleted in spite of Retain, and the older one is kept"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 1, retryTime: "1970-01-01T03:00:00.000Z", keptClaims: [ kept-3 ] } }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: silent 9, replica: none, claim: kept-3 }
    - { says: silent 9, replica: none }
steps:
  - "latch DeleteClaim slot 4 claim-4 @10 # the volume in slot 4 belongs to a new member that never became a voter"
  - "deleteClaim 4 claim-4 # the volume in slot 4 belongs to a new member that never became a voter"
conditions:
  Progressing: "True DeletingClaims: the volume in slot 4 belongs to a new member that never became a voter"
  Degraded: "True ScaleOutGivenUp: the scale-out to 5 replicas was given up, since new members did not catch up and connect to the voters in time. It is retried at 1970-01-01T03:00:00.000Z, or when spec is edited"
---
title: "given up: the scale-out is retried after the delay"
given:
  now: 10900
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 1, retryTime: "1970-01-01T03:00:00.000Z", keptClaims: [ kept-3 ] } }
  configuration: { voters: a b c }
steps:
  - 'recordScaleOut {"generation":1,"target":5,"from":3,"startedTime":"1970-01-01T03:01:40.000Z","givenUp":1,"keptClaims":[]} # scale out from 3 to 5 replicas'
  - "startSlot 3 # the slot needs a replica"
  - "startSlot 4 # the slot needs a replica"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; new members are catching up: slots 3, 4; replicas are being started"
---
title: "given up: an edit of spec retries the scale-out at once"
given:
  generation: 2
  spec: { replicas: 4 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 3, retryTime: "1970-01-01T03:00:00.000Z", keptClaims: [ kept-3 ] } }
  configuration: { voters: a b c }
steps:
  - 'recordScaleOut {"generation":2,"target":4,"from":3,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":[]} # scale out from 3 to 4 replicas'
  - "startSlot 3 # the slot needs a replica"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 4 replicas; new members are catching up: slot 3; replicas are being started"
---
title: "reverted before the joint change: the learners are removed (E4)"
given:
  generation: 2
  spec: { replicas: 3 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d e }
steps:
  - "changeMembership @10 voters a b c # remove learners that are lost or not wanted: d (slot 3), e (slot 4)"
conditions:
  Progressing: "True ChangingMembers: remove learners that are lost or not wanted: d (slot 3), e (slot 4)"
---
title: "lowered from 5 to 4 before the joint change: one learner stays (E4)"
given:
  generation: 2
  spec: { replicas: 4 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d e }
steps:
  - 'recordScaleOut {"generation":2,"target":4,"from":3,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":[]} # scale out from 3 to 4 replicas'
  - "setBudget 3 of 0 1 2 3 # evictions must leave 3 of the voters in slots 0, 1, 2, 3"
  - "changeMembership @10 voters a b c learners d # remove learners that are lost or not wanted: e (slot 4)"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 4 replicas; remove learners that are lost or not wanted: e (slot 4); promote to voters: d (slot 3)"
---
title: "completed: the record is removed, so that no voter's claim counts as a newcomer's"
given:
  spec: { replicas: 5 }
  status: { settledReplicas: 3, scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c d e }
steps:
  - "recordScaleOut null # the scale-out has ended, and nothing is left to clean up"
---
title: "a member was removed by someone else while its promotion was latched: its claim is kept"
given:
  generation: 2
  spec: { replicas: 3 }
  status: { settledReplicas: 3, scaleOut: { generation: 1, target: 4, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] }, change: { kind: ChangeMembership, reason: as latched, startedTime: "1970-01-01T02:46:00.000Z", configurationIndex: "7", voters: [ a, b, c, d ] } }
  configuration: { voters: a b c, removed: d }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: removed d }
steps:
  - 'recordScaleOut {"generation":1,"target":4,"from":3,"startedTime":"1970-01-01T02:45:00.000Z","givenUp":0,"keptClaims":["claim-3"]} # a new member may have had a vote before it was removed, so its claim is kept'
  - "setBudget 3 of 0 1 2 3 # evictions must leave 3 of the voters in slots 0, 1, 2, 3"
conditions:
  Progressing: "True StoppingReplicas: there are no members in slot 3 and above; the next step waits for the effect of the last one: as latched"
---
title: "completed and reverted at once: the record is removed before any claim (E4)"
given:
  generation: 2
  spec: { replicas: 3 }
  status: { settledReplicas: 3, scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c d e }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "recordScaleOut null # the scale-out has ended, and nothing is left to clean up"
  - "latch ChangeMembership a b c @10 # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c # scale in to 3 replicas: remove d (slot 3), e (slot 4)"
conditions:
  Progressing: "True ScalingIn: scale in to 3 replicas: remove d (slot 3), e (slot 4)"
---
title: "a newcomer on a lost node: the learner is removed first"
given:
  spec: { replicas: 2, catchUpDeadlineSeconds: 9000 }
  status: { scaleOut: { generation: 1, target: 2, from: 1, startedTime: "1970-01-01T02:30:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b, dead: b }
  slots:
    - { says: member a }
    - { says: silent 700, local: true, node: gone }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
  - "changeMembership @10 voters a # remove learners that are lost or not wanted: b (slot 1)"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 2 replicas; remove learners that are lost or not wanted: b (slot 1); new members are catching up: slot 1"
---
title: "a newcomer on a lost node: its claim is replaced after that"
given:
  spec: { replicas: 2, catchUpDeadlineSeconds: 9000 }
  status: { scaleOut: { generation: 1, target: 2, from: 1, startedTime: "1970-01-01T02:30:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a }
  slots:
    - { says: member a }
    - { says: silent 700, local: true, node: gone }
steps:
  - "latch DeleteClaim slot 1 claim-1 @10 # the disk in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  - "deleteClaim 1 claim-1 # the disk in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  - "restartSlot 1 pod-1 force # the disk in slot 1 is lost: it was out of reach past the deadline; a new one is created"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 2 replicas; new members are catching up: slot 1"
  Degraded: "True Replacing: the disk in slot 1 is lost: it was out of reach past the deadline; a new one is created"
---
title: "a blank disk whose id was removed before the replica joined draws a new id"
given:
  spec: { replicas: 4 }
  status: { scaleOut: { generation: 1, target: 4, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, removed: d }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: blank d }
steps:
  - "resetMember slot 3 d removed at 9 # member d was removed: its slot gets a new member"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 4 replicas; new members are catching up: slot 3"
---
title: "an older claim that was restored with another UID is not deleted as that of a new member"
given:
  spec: { replicas: 1 }
  status: { scaleOut: { generation: 1, target: 2, from: 1, startedTime: "1970-01-01T02:30:00.000Z", givenUp: 0, keptClaims: [ claim-1 ] } }
  configuration: { voters: a }
  slots: [ { says: member a }, { says: silent 5, replica: none, claim: restored } ]
steps:
  - "recordScaleOut null # the scale-out has ended, and nothing is left to clean up"
---
title: "the number is set back while the only voter runs on a deleted claim: the learner with the last lasting copy stays"
given:
  spec: { replicas: 1 }
  status: { scaleOut: { generation: 1, target: 3, from: 1, startedTime: "1970-01-01T02:46:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b c }
  slots: [ { says: member a, claim: deleting }, { says: member b }, { says: member c } ]
steps: []
conditions:
  Progressing: "True ChangingMembers: learners that are no longer wanted stay until a voter has a volume that was not deleted: b (slot 1), c (slot 2)"
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: raise spec.replicas to 3"
---
title: "the number is set back while all voters run on deleted claims: the learner stays, and the status asks for the number again"
given:
  spec: { replicas: 3 }
  status: { scaleOut: { generation: 1, target: 4, from: 3, startedTime: "1970-01-01T02:46:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d }
  slots: [ { says: member a, claim: deleting }, { says: member b, claim: deleting }, { says: member c, claim: deleting }, { says: member d } ]
steps: []
conditions:
  Progressing: "True ChangingMembers: learners that are no longer wanted stay until a voter has a volume that was not deleted: d (slot 3)"
  Degraded: "True QuorumAtRisk: the volumes of all live voters were deleted while in use, and the data is lost when their pods end. Don't delete these pods: raise spec.replicas to 4"
---
title: "the number is set back while the only voter runs on a deleted claim: learners without a pod or a lasting volume are removed"
given:
  spec: { replicas: 1 }
  status: { scaleOut: { generation: 1, target: 3, from: 1, startedTime: "1970-01-01T02:46:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b c, dead: c }
  slots: [ { says: member a, claim: deleting }, { says: member b, claim: deleting }, { replica: Unschedulable } ]
steps:
  - "changeMembership @10 voters a # remove learners that are lost or not wanted: b (slot 1), c (slot 2)"
conditions:
  Progressing: "True ChangingMembers: remove learners that are lost or not wanted: b (slot 1), c (slot 2)"
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: raise spec.replicas to 3"
---
title: "manual mode: the learners of a scale-out are kept"
given:
  spec: { replicas: 3, replacementMode: Manual }
  status:
    scaleOut: { generation: 1, target: 3, from: 1, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] }
  configuration: { voters: a, learners: b c, behind: b c }
steps: []
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 3 replicas; new members are catching up: slots 1, 2"
---
title: "Delete: a kept claim in a slot that is wanted again is not deleted"
given:
  spec: { replicas: 4, whenScaled: Delete }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: silent 9, replica: none }
steps:
  - 'recordScaleOut {"generation":1,"target":4,"from":3,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":["claim-3"]} # scale out from 3 to 4 replicas'
  - "startSlot 3 # the slot needs a replica"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 4 replicas; new members are catching up: slot 3; replicas are being started"
