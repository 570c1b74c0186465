title: "running members elect no leader: one of them gets the wanted template, without a quorum (E8)"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 300 }
    - { says: leaderless b 300 }
    - { says: leaderless c 300 }
steps:
  - "setTemplate h2 # members without a leader need the new template"
  - "restartSlot 0 pod-0 delete # slot 0 has an old template, with which no leader is elected"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Rolling: no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "nothing is restarted before a majority has been without a leader for long enough"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 300 }
    - { says: leaderless b 299 }
    - { says: leaderless c 299 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True RollingWaits: members with an old template have no leader: after 300 s their processes are replaced, one at a time"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "the next member waits until the first one answers"
given:
  template: { wanted: h2, current: h2 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: silent 20, replica: Starting, hash: h2 }
    - { says: leaderless b 400, hash: h1 }
    - { says: leaderless c 400, hash: h1 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0 (Starting), 1, 2"
  Progressing: "True RollingWaits: members with an old template have no leader: after 300 s their processes are replaced, one at a time; waiting for slot 0 (Starting)"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0 (Starting), 1, 2"
---
title: "a broken template costs one process"
given:
  template: { wanted: h2, current: h2 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: silent 900, replica: CrashLoop, hash: h2 }
    - { says: leaderless b 900, hash: h1 }
    - { says: leaderless c 900, hash: h1 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0 (CrashLoop), 1, 2"
  Progressing: "True RollingWaits: members with an old template have no leader: after 300 s their processes are replaced, one at a time; waiting for slot 0 (CrashLoop)"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0 (CrashLoop), 1, 2"
---
title: "the next member waits until the first one had time for an election"
given:
  template: { wanted: h2, current: h2 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 59, hash: h2 }
    - { says: leaderless b 400, hash: h1 }
    - { says: leaderless c 400, hash: h1 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True RollingWaits: members with an old template have no leader: after 300 s their processes are replaced, one at a time; waiting for slot 0"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "the next member is restarted after that"
given:
  template: { wanted: h2, current: h2 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 60, hash: h2 }
    - { says: leaderless b 400, hash: h1 }
    - { says: leaderless c 400, hash: h1 }
steps:
  - "restartSlot 1 pod-1 delete # slot 1 has an old template, with which no leader is elected"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Rolling: no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "nothing is restarted while a process is ending"
given:
  template: { wanted: h2, current: h2 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400, replica: deleting, hash: h1 }
    - { says: leaderless b 400, hash: h1 }
    - { says: leaderless c 400, hash: h1 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True RollingWaits: members with an old template have no leader: after 300 s their processes are replaced, one at a time; waiting for slot 0"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "nothing is restarted while a voter knows a leader"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: member a, ready: false }
    - { says: leaderless b 400 }
    - { says: leaderless c 400 }
steps: []
conditions:
  Available: "False NoQuorum: 2 of 3 voters are down or know no leader: slots 1, 2"
  Progressing: "True RollingWaits: members with an old template have no leader: after 300 s their processes are replaced, one at a time; waiting for slot 0"
  Degraded: "True NoQuorum: 2 of 3 voters are down or know no leader: slots 1, 2"
---
title: "nothing is restarted when only a minority knows no leader"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: leaderless c 400 }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "members with the wanted template are not restarted"
given:
  template: { wanted: h1, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400 }
    - { says: leaderless b 400 }
    - { says: leaderless c 400 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "a paused store restarts nothing"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3, paused: true }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400 }
    - { says: leaderless b 400 }
    - { says: leaderless c 400 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "a voter on a lost node does not delay the restart"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400 }
    - { says: leaderless b 400 }
    - { says: silent 900, node: unreachable 900 }
steps:
  - "setTemplate h2 # members without a leader need the new template"
  - "restartSlot 0 pod-0 delete # slot 0 has an old template, with which no leader is elected"
conditions:
  Available: "False NoQuorum: 2 of 3 voters are down or know no leader: slots 0, 1"
  Progressing: "True Rolling: no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True NoQuorum: 2 of 3 voters are down or know no leader: slots 0, 1"
---
title: "two voters on lost nodes may serve with others that can't be reached"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400 }
    - { says: silent 900, node: unreachable 900 }
    - { says: silent 900, node: unreachable 900 }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority: the nodes of slots 1, 2 are unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority: the nodes of slots 1, 2 are unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node"
---
title: "a learner does not count, and is not restarted"
given:
  template: { wanted: h2, current: h2 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Learner, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400, hash: h2 }
    - { says: silent 900, hash: h2 }
    - { says: leaderless c 400, hash: h1 }
steps: []
conditions:
  Available: "False NoQuorum: 1 of 2 voters are down or know no leader: slot 0"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 1 of 2 voters are down or know no leader: slot 0"
---
title: "disks of removed members and of none do not count"
given:
  template: { wanted: h2, current: h2 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: blank x }
    - { says: removed b@7, ready: false }
    - { says: leaderless c 400, hash: h1 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "a process whose volume is being deleted is kept"
given:
  template: { wanted: h2, current: h2 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400, claim: deleting, hash: h1 }
    - { says: leaderless b 400, hash: h2 }
    - { says: leaderless c 400, hash: h2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "a process whose volume may be deleted soon is kept"
given:
  template: { wanted: h2, current: h2 }
  spec: { replicas: 3 }
  status:
    change: { kind: DeleteClaim, reason: "r", slot: 0, uid: claim-0, startedTime: "1970-01-01T00:00:00Z", configurationIndex: "10" }
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400, hash: h1 }
    - { says: leaderless b 400, hash: h2 }
    - { says: leaderless c 400, hash: h2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True DeleteClaim: r"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "an earlier latched restart does not delay the next one"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    change: { kind: Restart, reason: "r", slot: 1, uid: pod-1, startedTime: "1970-01-01T00:00:00Z", configurationIndex: "10" }
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400 }
    - { says: leaderless b 400 }
    - { says: leaderless c 400 }
steps:
  - "setTemplate h2 # members without a leader need the new template"
  - "restartSlot 0 pod-0 delete # slot 0 has an old template, with which no leader is elected"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Rolling: no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "the voters may have changed during a latched change"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    change: { kind: ChangeMembership, reason: "r", voters: [ a, b, c, d, e ], startedTime: "1970-01-01T00:00:00Z", configurationIndex: "10" }
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400 }
    - { says: leaderless b 400 }
    - { says: member c }
    - { says: silent 5, replica: Starting }
    - { says: leaderless e 400 }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True RollingWaits: members with an old template have no leader: after 300 s their processes are replaced, one at a time; waiting for slot 2"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "neither the old nor the new voters of a latched change have a leader"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    change: { kind: ChangeMembership, reason: "r", voters: [ a, b, c, d, e ], startedTime: "1970-01-01T00:00:00Z", configurationIndex: "10" }
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400 }
    - { says: leaderless b 400 }
    - { says: leaderless c 400 }
    - { says: leaderless d 400 }
    - { says: leaderless e 400 }
steps:
  - "setTemplate h2 # members without a leader need the new template"
  - "restartSlot 0 pod-0 delete # slot 0 has an old template, with which no leader is elected"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Rolling: no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "members of a cluster that is being adopted are restarted"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    clusterId: null
    members: []
  slots:
    - { says: leaderless a 400 }
    - { says: leaderless b 400 }
    - { says: leaderless c 400 }
steps:
  - "setTemplate h2 # members without a leader need the new template"
  - "restartSlot 0 pod-0 delete # slot 0 has an old template, with which no leader is elected"
conditions:
  Available: "False NoQuorum: the cluster on the disks is not adopted yet: all disks were checked, and the members in slots 0, 1, 2 can't elect a leader"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members; no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True NoQuorum: all disks were checked, and the members in slots 0, 1, 2 can't elect a leader"
---
title: "a silent disk delays the restart in a cluster that is being adopted"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    clusterId: null
    members: []
  slots:
    - { says: leaderless a 400 }
    - { says: leaderless b 400 }
    - { says: silent 5, replica: Starting }
steps: []
conditions:
  Available: "False NotFounded: the cluster on the disks is not adopted yet: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members; members with an old template have no leader: after 300 s their processes are replaced, one at a time; waiting for slot 2 (Starting)"
  Degraded: "False NotFounded: the members are not known yet"
---
title: "nothing is restarted during a bootstrap"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    clusterId: null
    bootstrap: { clusterId: c1, memberId: a }
    members: []
  slots:
    - { says: leaderless a 400 }
    - { says: blank b, hash: h2 }
    - { says: blank c, hash: h2 }
steps:
  - "recordClusterId c1 # member a confirmed cluster c1"
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet"
  Progressing: "True Bootstrapping: member a confirmed cluster c1"
  Degraded: "False NotFounded: there are no members yet"
---
title: "a voter with a lost volume does not delay the restart"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400 }
    - { says: leaderless b 400 }
    - { says: silent 900, claim: lost, replica: Unschedulable }
steps:
  - "setTemplate h2 # processes that serve nothing need the new template"
  - "restartSlot 2 pod-2 delete # the process has an old template and serves nothing"
  - "restartSlot 0 pod-0 delete # slot 0 has an old template, with which no leader is elected"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slot 0, slot 1, slot 2 (Unschedulable)"
---
title: "a newcomer in the slot of a lost voter is ignored"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400, hash: h2 }
    - { says: leaderless b 400 }
    - { says: member c2, ready: false }
steps:
  - "setTemplate h2 # members without a leader need the new template"
  - "restartSlot 1 pod-1 delete # slot 1 has an old template, with which no leader is elected"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Rolling: no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "a process on an unreachable node can't be restarted"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400, node: unreachable 90 }
    - { says: leaderless b 400, hash: h2 }
    - { says: leaderless c 400, hash: h2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "a process whose volume was deleted has the only copy of its data, and is kept"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400, claim: none }
    - { says: leaderless b 400, hash: h2 }
    - { says: leaderless c 400, hash: h2 }
steps: []
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "only a member that has been without a leader for long enough itself is restarted"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 100 }
    - { says: leaderless b 400 }
    - { says: leaderless c 400 }
steps:
  - "setTemplate h2 # members without a leader need the new template"
  - "restartSlot 1 pod-1 delete # slot 1 has an old template, with which no leader is elected"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Rolling: no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
---
title: "the new voters of a latched change may be serving"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    change: { kind: ChangeMembership, reason: "r", voters: [ c, d, e ], startedTime: "1970-01-01T00:00:00Z", configurationIndex: "10" }
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 400 }
    - { says: leaderless b 400 }
    - { says: leaderless c 400 }
    - { says: silent 900, node: gone, replica: none }
    - { says: silent 900, node: gone, replica: none }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True ChangeMembership: r"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "the old voters of a latched change may be serving"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    change: { kind: ChangeMembership, reason: "r", voters: [ c, d, e ], startedTime: "1970-01-01T00:00:00Z", configurationIndex: "10" }
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: silent 900, node: gone, replica: none }
    - { says: silent 900, node: gone, replica: none }
    - { says: leaderless c 400 }
    - { says: leaderless d 400 }
    - { says: leaderless e 400 }
steps:
  - "startSlot 0 # the disk in this slot may belong to a member"
  - "startSlot 1 # the disk in this slot may belong to a member"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True ChangeMembership: r"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "nothing is restarted when a member answered with a majority"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  configuration: { voters: a b c, leader: a, committed: false }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: member a }
    - { says: leaderless b 400 }
    - { says: leaderless c 400 }
steps: []
conditions:
  Progressing: "True ChangingMembers: a change of members is being committed"
  Degraded: "True MembersNotReady: not ready: store-1, store-2"
---
title: "while nobody knows the voters, no process ends whose disk would go with it"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, members: null }
  template: { wanted: new }
  slots:
    - { says: silent 900, replica: CrashLoop, hash: old }
    - { says: silent 900, replica: CrashLoop, hash: old, claim: deleting }
    - { says: silent 900, replica: CrashLoop, hash: old, claim: deleting }
steps:
  - "setTemplate new # processes that serve nothing need the new template"
  - "restartSlot 0 pod-0 delete # the process has an old template and serves nothing"
conditions:
  Available: "False PodCrashLoop: the cluster is not bootstrapped yet: processes are not running: slots 0 (CrashLoop), 1 (CrashLoop), 2 (CrashLoop)"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; waiting for replicas to report whether their disks have data: slots 0 (CrashLoop), 1 (CrashLoop), 2 (CrashLoop)"
  Degraded: "True PodCrashLoop: processes are not running: slots 0 (CrashLoop), 1 (CrashLoop), 2 (CrashLoop)"
---
title: "a restart without a quorum does not depend on the marks for the budget"
given:
  template: { wanted: h2, current: h1 }
  spec: { replicas: 3 }
  status:
    members:
      - { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Unknown, since: "1970-01-01T00:00:00Z" }
  slots:
    - { says: leaderless a 300 }
    - { says: leaderless b 300 }
    - { says: leaderless c 300 }
  budget: { minAvailable: 2, voters: [ 0, 1 ] }
steps:
  - "setTemplate h2 # members without a leader need the new template"
  - "restartSlot 0 pod-0 delete # slot 0 has an old template, with which no leader is elected"
  - "setBudget 2 of 0 1 2 # evictions must leave 2 of the voters in slots 0, 1, 2"
conditions:
  Available: "False NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
  Progressing: "True Rolling: no leader is elected: processes with an old template are being replaced, one at a time"
  Degraded: "True NoQuorum: 3 of 3 voters are down or know no leader: slots 0, 1, 2"
