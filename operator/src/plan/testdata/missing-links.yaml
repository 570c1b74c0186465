title: "two followers without a connection are reported, and no voter may be evicted"
given:
  configuration: { voters: a b c, leader: c }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a }
    - { says: member c }
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
conditions:
  Degraded: "True MembersDisconnected: there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "one report is enough when the operator does not reach the other follower"
given:
  configuration: { voters: a b c, leader: c }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: silent 40, ready: true }
    - { says: member c }
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
conditions:
  Degraded: "True MembersDisconnected: there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "a follower that has just started holds drains back, but is not reported"
given:
  configuration: { voters: a b c, leader: c }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a, made: 5 }
    - { says: member c }
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
---
title: "a connection to a member that is down is not missing"
given:
  configuration: { voters: a b c, leader: c, dead: b }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: silent 40 }
    - { says: member c, disconnected: b }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True MemberStarting: the process of slot 1 runs, but does not answer"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "drains pass again when the connection is back"
given:
  configuration: { voters: a b c, leader: c }
  budget: 3
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
steps:
  - "setBudget 2 of 0 1 2 # evictions must leave 2 of the voters in slots 0, 1, 2"
---
title: "a paused store holds drains back, too"
given:
  configuration: { voters: a b c, leader: c }
  spec: { paused: true }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a }
    - { says: member c }
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
conditions:
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
  Degraded: "True MembersDisconnected: there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "five voters with one missing connection can still lose two"
given:
  configuration: { voters: a b c d e, leader: c }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: d, slot: 3, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: e, slot: 4, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a }
    - { says: member c }
    - { says: member d }
    - { says: member e }
steps: []
conditions:
  Degraded: "True MembersDisconnected: there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "five voters can lose one if three followers reach none of each other"
given:
  configuration: { voters: a b c d e, leader: c }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: d, slot: 3, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: e, slot: 4, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b d }
    - { says: member b, disconnected: d }
    - { says: member c }
    - { says: member d }
    - { says: member e }
steps:
  - "setBudget 4 of 0 1 2 3 4 # evictions must leave 4 of the voters in slots 0, 1, 2, 3, 4"
conditions:
  Degraded: "True MembersDisconnected: there is no connection between store-0 and store-1, and there is no connection between store-0 and store-3, and there is no connection between store-1 and store-3, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "a rolling change replaces followers, and lowers the budget for that"
given:
  configuration: { voters: a b c, leader: c }
  template: { wanted: h2, current: h2 }
  budget: 3
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b, hash: h1 }
    - { says: member b, disconnected: a }
    - { says: member c, hash: h1 }
steps:
  - "setBudget 2 of 0 1 2 # evictions must leave 2 of the voters in slots 0, 1, 2"
  - "latch Restart slot 0 pod-0 @10 # slot 0 has an old template"
  - "restartSlot 0 pod-0 evict # slot 0 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 2"
  Degraded: "True MembersDisconnected: there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "a rolling change keeps a leader without a successor"
given:
  configuration: { voters: a b c, leader: c }
  template: { wanted: h2, current: h2 }
  budget: 3
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a }
    - { says: member c, hash: h1 }
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until another voter can lead: there is no connection between store-0 and store-1"
  Degraded: "True MembersDisconnected: there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "a rolling change keeps a leader without a successor also after failed handovers"
given:
  configuration: { voters: a b c, leader: c }
  template: { wanted: h2, current: h2 }
  budget: 3
  handovers: [ c a, c b, c a, c b ]
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a }
    - { says: member c, hash: h1 }
steps: []
conditions:
  Progressing: "True RollingWaits: the rolling change waits until another voter can lead: there is no connection between store-0 and store-1"
  Degraded: "True MembersDisconnected: there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "a rolling change lets the follower that was just replaced connect before the handover"
given:
  configuration: { voters: a b c, leader: c }
  template: { wanted: h2, current: h2 }
  budget: 3
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a, made: 5 }
    - { says: member c, hash: h1 }
steps: []
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slot 2"
---
title: "the leader hands over to a voter that has all connections"
given:
  configuration: { voters: a b c d e, leader: c }
  template: { wanted: h2, current: h2 }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: d, slot: 3, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: e, slot: 4, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a }
    - { says: member c, hash: h1 }
    - { says: member d }
    - { says: member e }
steps:
  - "transferLeadership d # the process of the leader has to be replaced"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slot 2"
  Degraded: "True MembersDisconnected: there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "a scale-in does not leave two voters without a connection"
given:
  configuration: { voters: a b c, leader: c }
  budget: 3
  spec: { replicas: 2 }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a }
    - { says: member c }
steps: []
conditions:
  Degraded: "True ScaleInWaits: the scale-in to 2 replicas waits until another voter can lead: there is no connection between store-0 and store-1; there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "a scale-in does not leave two voters without a connection after failed handovers"
given:
  configuration: { voters: a b c, leader: c }
  budget: 3
  handovers: [ c a, c b, c a, c b ]
  spec: { replicas: 2 }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a }
    - { says: member c }
steps: []
conditions:
  Degraded: "True ScaleInWaits: the scale-in to 2 replicas waits until another voter can lead: there is no connection between store-0 and store-1; there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "a scale-in to one needs no connection between the followers"
given:
  configuration: { voters: a b c, leader: c }
  budget: 3
  spec: { replicas: 1 }
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a }
    - { says: member c }
steps:
  - "transferLeadership a # the leader has to hand over first: scale in to 1 replica: remove b (slot 1), c (slot 2)"
conditions:
  Progressing: "True ScalingIn: scale in to 1 replica: remove b (slot 1), c (slot 2)"
  Degraded: "True MembersDisconnected: there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "a scale-in removes a follower that lacks a connection"
given:
  configuration: { voters: a b c, leader: a }
  budget: 3
  spec: { replicas: 2 }
  status:
    members:
      - { id: a, slot: 0, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a }
    - { says: member b, disconnected: c }
    - { says: member c }
steps:
  - "latch ChangeMembership a b @10 # scale in to 2 replicas: remove c (slot 2)"
  - "changeMembership @10 voters a b # scale in to 2 replicas: remove c (slot 2)"
conditions:
  Progressing: "True ScalingIn: scale in to 2 replicas: remove c (slot 2)"
  Degraded: "True MembersDisconnected: there is no connection between store-1 and store-2, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "a leader on a deleted volume is kept while it has no successor"
given:
  configuration: { voters: a b c, leader: c }
  budget: 3
  status:
    members:
      - { id: a, slot: 0, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: b, slot: 1, role: Follower, health: Healthy, since: "1970-01-01T01:00:00Z" }
      - { id: c, slot: 2, role: Leader, health: Healthy, since: "1970-01-01T01:00:00Z" }
  slots:
    - { says: member a, disconnected: b }
    - { says: member b, disconnected: a }
    - { says: member c, claim: deleting }
steps: []
conditions:
  Degraded: "True QuorumAtRisk: the volume of slot 2 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod until another voter can lead: there is no connection between store-0 and store-1; there is no connection between store-0 and store-1, so the store may elect no leader if a member stops: check firewalls, DNS and certificates for the peer ports"
---
title: "newcomers that reach only the leader are not promoted, because the store could then elect no other leader"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d e, leader: c }
  budget: { minAvailable: 2, voters: [ 0, 1, 2 ] }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: member d, disconnected: a b }
    - { says: member e, disconnected: a b }
steps: []
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; new members get no vote yet, because the larger store could elect no new leader: there is no connection between store-0 and store-3, and there is no connection between store-0 and store-4, and there is no connection between store-1 and store-3, and there is no connection between store-1 and store-4"
---
title: "newcomers are promoted if a follower reaches a majority of the new voters"
given:
  spec: { replicas: 5 }
  status: { scaleOut: { generation: 1, target: 5, from: 3, startedTime: "1970-01-01T02:45:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a b c, learners: d e, leader: c }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
    - { says: member d, disconnected: a b }
    - { says: member e, disconnected: a }
steps:
  - "latch ChangeMembership a b c d e @10 # promote to voters: d (slot 3), e (slot 4)"
  - "changeMembership @10 voters a b c d e # promote to voters: d (slot 3), e (slot 4)"
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 5 replicas; promote to voters: d (slot 3), e (slot 4)"
---
title: "newcomers that lack connections are promoted if the store has no successor without them either"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: 3 }
  configuration: { voters: a b, learners: c, leader: a }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c, disconnected: b }
steps:
  - "latch ChangeMembership a b c @10 # promote to voters: c (slot 2)"
  - "changeMembership @10 voters a b c # promote to voters: c (slot 2)"
conditions:
  Progressing: "True ChangingMembers: promote to voters: c (slot 2)"
  Degraded: "True MembersMissing: 2 of 3 members: new ones are being added"
---
title: "a lost member is replaced by a newcomer that reaches only the leader"
given:
  configuration: { voters: a b c, learners: d, leader: a, dead: c }
  budget: 4
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member d, disconnected: b c }
steps:
  - "latch ChangeMembership a b d @10 # replace c by d (slot 2)"
  - "changeMembership @10 voters a b d # replace c by d (slot 2)"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: replace c by d (slot 2)"
  Degraded: "True Replacing: replace c by d (slot 2)"
