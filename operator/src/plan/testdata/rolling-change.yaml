title: "a rolling change begins at full strength: the template, then the eviction of one follower"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a }
steps:
  - "setTemplate h2 # a rolling change begins"
  - "latch Restart slot 1 pod-1 @10 # slot 1 has an old template"
  - "restartSlot 1 pod-1 evict # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1, 2"
---
title: "the next follower waits until the first is ready and has caught up (E8)"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, behind: b, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h1 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a process that does not come back stops the rolling change (E8)"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, dead: b, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: silent 40, hash: h2, replica: ImagePull }
    - { says: member c, hash: h1 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1 (ImagePull)"
  Degraded: "True PodImagePull: the process of slot 1 is not running: ImagePull"
---
title: "reverting the template restarts the lost process"
given:
  template: { wanted: h1, current: h2 }
  configuration: { voters: a b c, dead: b, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: silent 40, hash: h2, replica: ImagePull }
    - { says: member c, hash: h1 }
steps:
  - "setTemplate h1 # processes that serve nothing need the new template"
  - "restartSlot 1 pod-1 delete # the process has an old template and serves nothing"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; the rolling change waits until every member is ready and has caught up: slot 1 (ImagePull)"
  Degraded: "True PodImagePull: the process of slot 1 is not running: ImagePull"
---
title: "followers are replaced first"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h1 }
steps:
  - "latch Restart slot 2 pod-2 @10 # slot 2 has an old template"
  - "restartSlot 2 pod-2 evict # slot 2 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 2"
---
title: "the leader is replaced last, after handing over to a member with the new template"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h2 }
steps:
  - "transferLeadership b # the process of the leader has to be replaced"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slot 0"
---
title: "a process that serves nothing is replaced first, without an eviction (E8)"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, dead: c, leader: a }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 40, replica: CrashLoop }
steps:
  - "setTemplate h2 # processes that serve nothing need the new template"
  - "restartSlot 2 pod-2 delete # the process has an old template and serves nothing"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; the rolling change waits until every member is ready and has caught up: slot 2 (CrashLoop)"
  Degraded: "True PodCrashLoop: the process of slot 2 is not running: CrashLoop"
---
title: "a broken template has ended every process: all are restarted without a quorum"
given:
  template: { wanted: h3, current: h2 }
  spec: { replicas: 3 }
  slots:
    - { says: silent 40, hash: h2, replica: CrashLoop }
    - { says: silent 40, hash: h2, replica: CrashLoop }
    - { says: silent 40, hash: h2, replica: ImagePull }
steps:
  - "setTemplate h3 # processes that serve nothing need the new template"
  - "restartSlot 0 pod-0 delete # the process has an old template and serves nothing"
  - "restartSlot 1 pod-1 delete # the process has an old template and serves nothing"
  - "restartSlot 2 pod-2 delete # the process has an old template and serves nothing"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "without a quorum a member that still answers is kept, since it has a vote"
given:
  template: { wanted: h3, current: h2 }
  spec: { replicas: 3 }
  slots:
    - { says: leaderless a, hash: h2 }
    - { says: silent 40, hash: h2, replica: CrashLoop }
    - { says: silent 20, hash: h2 }
steps:
  - "setTemplate h3 # processes that serve nothing need the new template"
  - "restartSlot 1 pod-1 delete # the process has an old template and serves nothing"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; members with an old template have no leader: after 300 s their processes are replaced, one at a time; waiting for slot 0, slot 1 (CrashLoop), slot 2"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "a process that hangs during its start serves nothing after a minute"
given:
  template: { wanted: h3, current: h2 }
  spec: { replicas: 3 }
  slots:
    - { says: silent 61, hash: h2 }
    - { says: silent 59, hash: h2 }
    - { says: silent 900, hash: h2, ready: true }
steps:
  - "setTemplate h3 # processes that serve nothing need the new template"
  - "restartSlot 0 pod-0 delete # the process has an old template and serves nothing"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "a process that is down because of its node does not set the new template"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, dead: c, leader: a }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 40, node: unreachable 40 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 2"
  Degraded: "True NodeUnreachable: the node of slot 2 is unreachable. If the machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node"
---
title: "a paused store is not rolled"
given:
  template: { wanted: h2, current: h1 }
  spec: { paused: true }
  configuration: { voters: a b c, leader: a }
steps: []
conditions:
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
---
title: "a rolling change waits for newcomers"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d e, behind: e }
steps: []
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; new members are catching up: slot 4; the rolling change waits until every member is ready and has caught up: slots 3, 4"
---
title: "a rolling change waits for a lost voter even if a newcomer in its slot is catching up (E8)"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c d e, learners: e2, dead: e, behind: e2, leader: a }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: member d }
    - { says: member e2 }
steps:
  - "setBudget 3 of 0 1 2 3 # evictions must leave 3 of the voters in slots 0, 1, 2, 3"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 4"
  Degraded: "True Replacing: the disk of e (slot 4) is lost; a new member is catching up"
---
title: "a rolling change waits for a lost voter whose slot has another disk (E8)"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 5 }
  status: { settledReplicas: 5 }
  configuration: { voters: a b c d e b9, dead: b9, leader: a }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: member d }
    - { says: member e }
steps: []
conditions:
  Available: "True Serving: 5 of 6 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a follower that is not ready gets the corrected template first"
given:
  template: { wanted: h3, current: h2 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2, ready: false }
    - { says: member c, hash: h1 }
steps:
  - "setTemplate h3 # members that are not ready or lag behind need the new template"
  - "latch Restart slot 1 pod-1 @10 # slot 1 has an old template"
  - "restartSlot 1 pod-1 delete # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes of members that are not ready or lag behind are being replaced first: slot 1"
  Degraded: "True Rolling: not ready: store-1"
---
title: "a follower that lags behind gets the corrected template first"
given:
  template: { wanted: h3, current: h2 }
  configuration: { voters: a b c, behind: b, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h1 }
steps:
  - "setTemplate h3 # members that are not ready or lag behind need the new template"
  - "latch Restart slot 1 pod-1 @10 # slot 1 has an old template"
  - "restartSlot 1 pod-1 evict # slot 1 has an old template"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: processes of members that are not ready or lag behind are being replaced first: slot 1"
  Degraded: "True Rolling: not alive or not caught up: store-1"
---
title: "a corrected template that does not help is not tried on other members (E8)"
given:
  template: { wanted: h3, current: h3 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h3, ready: false }
    - { says: member c, hash: h1 }
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True MembersNotReady: not ready: store-1"
---
title: "a sidecar that keeps the pods of ready replicas out of the Service is named"
given:
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a }
    - { says: member b, ready: false, readinessObstacle: the injected container proxy }
    - { says: member c, ready: false, readinessObstacle: the injected container proxy }
steps: []
conditions:
  Degraded: "True MembersNotReady: not ready: store-1, store-2; the injected container proxy is not ready in store-1, store-2, so the Service sends no clients there"
---
title: "two are not ready, one of them with the wanted template: the rolling change stops (E8)"
given:
  template: { wanted: h3, current: h3 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h3, ready: false }
    - { says: member c, hash: h2, ready: false }
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slots 1, 2"
  Degraded: "True MembersNotReady: not ready: store-1, store-2"
---
title: "a member that is not ready is kept while the others need it (A9)"
given:
  template: { wanted: h3, current: h2 }
  configuration: { voters: a b c, behind: b, dead: c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2, ready: false }
    - { says: leaderless c, hash: h2 }
steps: []
conditions:
  Available: "True Serving: 1 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slots 1, 2"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1, store-2"
---
title: "two members lag behind: none is restarted, since too few would be left (A9)"
given:
  template: { wanted: h3, current: h2 }
  configuration: { voters: a b c, behind: b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2 }
    - { says: member c, hash: h2 }
steps: []
conditions:
  Available: "True Serving: 1 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slots 1, 2"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1, store-2"
---
title: "no member is ready: followers are replaced first, one at a time"
given:
  template: { wanted: h3, current: h2 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h2, ready: false }
    - { says: member b, hash: h2, ready: false }
    - { says: member c, hash: h2, ready: false }
steps:
  - "setTemplate h3 # members that are not ready or lag behind need the new template"
  - "latch Restart slot 1 pod-1 @10 # slot 1 has an old template"
  - "restartSlot 1 pod-1 delete # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes of members that are not ready or lag behind are being replaced first: slots 0, 1, 2"
  Degraded: "True Rolling: not ready: store-0, store-1, store-2"
---
title: "a member that does not count as alive is replaced first"
given:
  template: { wanted: h3, current: h2 }
  configuration: { voters: a b c, behind: c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2, ready: false }
    - { says: member c, hash: h2 }
steps:
  - "setTemplate h3 # members that are not ready or lag behind need the new template"
  - "latch Restart slot 2 pod-2 @10 # slot 2 has an old template"
  - "restartSlot 2 pod-2 evict # slot 2 has an old template"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: processes of members that are not ready or lag behind are being replaced first: slots 1, 2"
  Degraded: "True Rolling: not alive or not caught up: store-2"
---
title: "only the leader is not ready: it hands over to a ready member"
given:
  template: { wanted: h3, current: h2 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h2, ready: false }
    - { says: member b, hash: h1 }
    - { says: member c, hash: h1 }
steps:
  - "setTemplate h3 # members that are not ready or lag behind need the new template"
  - "transferLeadership b # the process of the leader has to be replaced"
conditions:
  Progressing: "True Rolling: processes of members that are not ready or lag behind are being replaced first: slot 0"
  Degraded: "True Rolling: not ready: store-0"
---
title: "a member on an unreachable node is not restarted"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a }
    - { says: member b, ready: false, node: unreachable 20 }
    - { says: member c }
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True NodeUnreachable: the replica in slot 1 answers, but its node does not report to Kubernetes, so the Service does not use its pod. Check the kubelet and its connection to the API server. Don't delete or taint a node that runs"
---
title: "a process that is ending is waited for (E2)"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a }
    - { says: member b, replica: deleting }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a newcomer that lags behind is not restarted for its template"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c d e, learners: e2, dead: e, behind: e2, leader: a }
  slots:
    - { says: member a }
    - { says: member b, ready: false }
    - { says: member c }
    - { says: member d }
    - { says: member e2 }
steps:
  - "setBudget 3 of 0 1 2 3 # evictions must leave 3 of the voters in slots 0, 1, 2, 3"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slots 1, 4"
  Degraded: "True Replacing: the disk of e (slot 4) is lost; a new member is catching up"
---
title: "two members: the follower is deleted, since no budget could allow an eviction"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b, leader: a }
steps:
  - "setTemplate h2 # a rolling change begins"
  - "latch Restart slot 1 pod-1 @10 # slot 1 has an old template"
  - "restartSlot 1 pod-1 delete # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1"
---
title: "one member is restarted without a hand-over"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a }
steps:
  - "setTemplate h2 # a rolling change begins"
  - "latch Restart slot 0 pod-0 @10 # slot 0 has an old template"
  - "restartSlot 0 pod-0 delete # slot 0 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slot 0"
---
title: "no process is restarted while a drained one is away (E2)"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h1, replica: deleting }
    - { says: member c, hash: h1 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "processes with the wanted template are not restarted (E15)"
given:
  template: { wanted: h1, current: h1 }
  configuration: { voters: a b c, dead: c, leader: a }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 40, replica: CrashLoop }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True PodCrashLoop: the process of slot 2 is not running: CrashLoop"
---
title: "a member that answers but is not ready has a vote, and does not count as idle"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, dead: c, leader: a }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: leaderless c }
steps:
  - "setTemplate h2 # members that are not ready or lag behind need the new template"
  - "latch Restart slot 2 pod-2 @10 # slot 2 has an old template"
  - "restartSlot 2 pod-2 delete # slot 2 has an old template"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: processes of members that are not ready or lag behind are being replaced first: slot 2"
  Degraded: "True Rolling: not alive or not caught up: store-2"
---
title: "a member that the leader hears of does not count as idle"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 90, ready: false }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 2"
  Degraded: "True MemberUnreachable: slot 2 does not answer: look at its log and its disk. A member whose process or disk hangs is not replaced"
---
title: "a process on an unreachable node is not restarted for its template"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, dead: c, leader: a }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 90, ready: false, node: unreachable 90 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 2"
  Degraded: "True NodeUnreachable: the node of slot 2 is unreachable. If the machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node"
---
title: "a process that has just crashed may come back, and does not get another template yet"
given:
  configuration: { voters: a b c, dead: a b }
  template: { wanted: h2, current: h1 }
  slots:
    - { says: silent 5, replica: CrashLoop }
    - { says: silent 12, replica: CrashLoop }
    - { says: leaderless c }
steps:
  - "setTemplate h2 # processes that serve nothing need the new template"
  - "restartSlot 1 pod-1 delete # the process has an old template and serves nothing"
conditions:
  Available: "True Serving: 1 of 3 voters are alive and caught up"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; the rolling change waits until every member is ready and has caught up: slots 0 (CrashLoop), 1 (CrashLoop), 2"
  Degraded: "True PodCrashLoop: the process of slot 0 is not running: CrashLoop; the process of slot 1 is not running: CrashLoop"
---
title: "a voter whose volume is being deleted is not restarted when the other one is no majority"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b, leader: a }
  slots: [ { says: member a }, { says: member b, claim: deleting } ]
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until the members on deleted volumes are replaced: slot 1"
  Degraded: "True QuorumAtRisk: the volume of slot 1 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: raise spec.replicas to 3"
---
title: "the only voter is not restarted while its volume is being deleted"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a, leader: a }
  slots: [ { says: member a, claim: deleting } ]
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until the members on deleted volumes are replaced: slot 0"
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: raise spec.replicas to 3"
---
title: "a member that is not ready is not restarted while its volume is being deleted"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b, leader: a }
  slots: [ { says: member a, hash: h2 }, { says: member b, hash: h1, ready: false, claim: deleting } ]
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until the members on deleted volumes are replaced: slot 1"
  Degraded: "True QuorumAtRisk: the volume of slot 1 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: raise spec.replicas to 3"
---
title: "a member whose volume is being deleted is replaced when the others have its data"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a }
  slots: [ { says: member a, claim: deleting }, { says: member b, hash: h2 }, { says: member c, hash: h2 } ]
steps:
  - "transferLeadership b # another member has to lead: the volume of slot 0 was deleted while in use: restart on a new volume"
conditions:
  Progressing: "True RollingWaits: the rolling change waits until the members on deleted volumes are replaced: slot 0"
  Degraded: "True Replacing: the volume of slot 0 was deleted while in use: restart on a new volume"
---
title: "a crashed voter keeps its process while its volume is being deleted and the others are no majority"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 1 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unreachable, since: "1970-01-01T00:00:00Z" }
  slots: [ { says: silent 400, replica: CrashLoop, claim: deleting } ]
steps: []
conditions:
  Available: "False NoQuorum: 1 of 1 voters are down or know no leader: slot 0 (CrashLoop)"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 1 of 1 voters are down or know no leader: slot 0 (CrashLoop)"
---
title: "a crashed voter with a deleted volume is replaced when the others are a majority"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a, dead: c }
  slots: [ { says: member a }, { says: member b }, { says: silent 400, replica: CrashLoop, claim: deleting } ]
steps:
  - "setTemplate h2 # processes that serve nothing need the new template"
  - "restartSlot 2 pod-2 delete # the process has an old template and serves nothing"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; the rolling change waits until the members on deleted volumes are replaced: slot 2 (CrashLoop)"
  Degraded: "True PodCrashLoop: the process of slot 2 is not running: CrashLoop"
---
title: "pods of the new template are refused: the missing process is created from the corrected template"
given:
  template: { wanted: h3, current: h2 }
  configuration: { voters: a b c, dead: b, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: silent 40, replica: none, kept: true }
    - { says: member c, hash: h1 }
steps:
  - "setTemplate h3 # processes that serve nothing need the new template"
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: missing processes are being created from the new template: slot 1; the rolling change waits until every member is ready and has caught up: slot 1; replicas are being started; the pod of slot 1 has not been created: a quota or an admission policy may refuse it, and Kubernetes can take five minutes to report that"
  Degraded: "True Rolling: not alive or not caught up: store-1"
---
title: "pods of the new template are refused: the missing process is created from the reverted template"
given:
  template: { wanted: h1, current: h2 }
  configuration: { voters: a b c, dead: b, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: silent 40, replica: none, kept: true }
    - { says: member c, hash: h1 }
steps:
  - "setTemplate h1 # processes that serve nothing need the new template"
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: missing processes are being created from the new template: slot 1; the rolling change waits until every member is ready and has caught up: slot 1; replicas are being started; the pod of slot 1 has not been created: a quota or an admission policy may refuse it, and Kubernetes can take five minutes to report that"
  Degraded: "True Rolling: not alive or not caught up: store-1"
---
title: "pods are refused and the majority is lost: the corrected template needs no quorum"
given:
  template: { wanted: h3, current: h2 }
  spec: { replicas: 3 }
  slots:
    - { says: leaderless a, hash: h1 }
    - { says: silent 40, replica: none, kept: true }
    - { says: silent 15, replica: none, kept: true }
steps:
  - "setTemplate h3 # processes that serve nothing need the new template"
  - "startSlot 1 # the disk in this slot may belong to a member"
  - "startSlot 2 # the disk in this slot may belong to a member"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Rolling: missing processes are being created from the new template: slots 1, 2; members with an old template have no leader: after 300 s their processes are replaced, one at a time; waiting for slots 0, 1, 2"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "a process that is being replaced keeps the present template"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, dead: b, leader: a }
  slots:
    - { says: member a }
    - { says: silent 5, replica: none, kept: true }
    - { says: member c }
steps:
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1; replicas are being started; the process of slot 1 is starting"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a process that waits for the deletion of its volume does not set a new template"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, dead: b, leader: a }
  slots:
    - { says: member a }
    - { says: silent 40, replica: none, kept: true, claim: deleting }
    - { says: member c }
steps:
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until the members on deleted volumes are replaced: slot 1; replicas are being started; the process of slot 1 is starting"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "a process that is being replaced is part of the rolling change"
given:
  template: { wanted: h2, current: h2 }
  status: { rollingSince: "1970-01-01T02:46:00.000Z" }
  configuration: { voters: a b c, dead: b, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: silent 5, hash: h1, replica: deleting Starting }
    - { says: member c, hash: h1 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: processes are being replaced one at a time; waiting for slot 1; left: slots 0, 1, 2; the process of slot 1 is ending, and then starts again"
  Degraded: "True Rolling: not alive or not caught up: store-1"
---
title: "the last process is part of the rolling change until it is ready"
given:
  template: { wanted: h2, current: h2 }
  status: { rollingSince: "1970-01-01T02:46:00.000Z" }
  configuration: { voters: a b c, behind: a, leader: b }
  slots:
    - { says: member a, hash: h2, made: 20, ready: false }
    - { says: member b, hash: h2, made: 60 }
    - { says: member c, hash: h2, made: 80 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: processes are being replaced one at a time; waiting for slot 0"
  Degraded: "True Rolling: not alive or not caught up: store-0"
---
title: "a process that is not ready after two minutes stops the rolling change, and is trouble (E8)"
given:
  template: { wanted: h2, current: h2 }
  status: { rollingSince: "1970-01-01T02:40:00.000Z" }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: member b, hash: h2, made: 120, ready: false }
    - { says: member c, hash: h1 }
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True MembersNotReady: not ready: store-1"
---
title: "a process that can't start is trouble at once"
given:
  template: { wanted: h2, current: h2 }
  status: { rollingSince: "1970-01-01T02:46:00.000Z" }
  configuration: { voters: a b c, dead: b, leader: a }
  slots:
    - { says: member a, hash: h1 }
    - { says: silent 5, hash: h2, made: 5, replica: ImagePull }
    - { says: member c, hash: h1 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1 (ImagePull)"
  Degraded: "True PodImagePull: the process of slot 1 is not running: ImagePull"
---
title: "a process that is not ready without a rolling change is trouble"
given:
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a }
    - { says: member b, made: 20, ready: false }
    - { says: member c }
steps: []
conditions:
  Degraded: "True MembersNotReady: not ready: store-1"
---
title: "a follower that only the operator can't reach is named as the cause of the wait"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, leader: a }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: silent 60, ready: true }
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until the operator can reach slot 2"
  Degraded: "True MemberUnreachable: the operator can't reach the replica in slot 2, but the leader can"
