title: "the pod of a member is gone, and a quota refuses the next one"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, replica: none, kept: true, warning: "exceeded quota: small" }
    - { says: member c }
steps:
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True StartingReplicas: replicas are being started"
  Degraded: "True PodRejected: Kubernetes refuses to create the pods of slot 1 (rejected: exceeded quota: small): correct spec, or the quotas and admission policies of the namespace"
---
title: "the pod of a member is gone, and another pod keeps its deleted claim"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 40, replica: none, kept: true, claim: deleting, warning: "pvc data-store-1 is being deleted" }
    - { says: member c }
steps:
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True StartingReplicas: replicas are being started"
  Degraded: "True PodRejected: Kubernetes refuses to create the pods of slot 1 (rejected: pvc data-store-1 is being deleted): a deleted claim stays while another pod or a finalizer keeps it, which `kubectl describe pvc` shows. Its data may be deleted when that pod ends"
---
title: "the pod of a member does not start, and Kubernetes has said why"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 70, replica: Starting, warning: "path /mnt/disk does not exist" }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True MemberStarting: the process of slot 1 has not started yet: path /mnt/disk does not exist"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "the pod of a member is not created, and Kubernetes has not said why"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 40, replica: none, kept: true }
    - { says: member c }
steps:
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True StartingReplicas: replicas are being started; the pod of slot 1 has not been created: a quota or an admission policy may refuse it, and Kubernetes can take five minutes to report that"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "blank disk: a newcomer joins as learner, and the size does not change (B1, E11)"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: blank b2 }
    - { says: member c }
steps:
  - "setBudget 2 of 0 2 # evictions must leave 2 of the voters in slots 0, 2"
  - "changeMembership @10 voters a b c learners b2 # add learners: b2 (slot 1)"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True ChangingMembers: add learners: b2 (slot 1)"
  Degraded: "True Replacing: the disk of b (slot 1) is lost; a new member is catching up"
---
title: "blank disk: the replacement waits until the newcomer has caught up"
given:
  configuration: { voters: a b c, learners: b2, dead: b, behind: b2 }
  slots:
    - { says: member a }
    - { says: member b2, ready: false }
    - { says: member c }
steps:
  - "setBudget 2 of 0 2 # evictions must leave 2 of the voters in slots 0, 2"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk of b (slot 1) is lost; a new member is catching up"
  Degraded: "True Replacing: the disk of b (slot 1) is lost; a new member is catching up"
---
title: "blank disk: the newcomer replaces the old member in one joint change (E11)"
given:
  configuration: { voters: a b c, learners: b2, dead: b }
  slots:
    - { says: member a }
    - { says: member b2 }
    - { says: member c }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "latch ChangeMembership a b2 c @10 # replace b by b2 (slot 1)"
  - "changeMembership @10 voters a b2 c # replace b by b2 (slot 1)"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: replace b by b2 (slot 1)"
  Degraded: "True Replacing: replace b by b2 (slot 1)"
---
title: "two blank disks of five are replaced in one joint change"
given:
  configuration: { voters: a b c d e, learners: b2 d2, dead: b d }
  slots:
    - { says: member a }
    - { says: member b2 }
    - { says: member c }
    - { says: member d2 }
    - { says: member e }
  budget: { minAvailable: 5, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "latch ChangeMembership a b2 c d2 e @10 # replace b by b2 (slot 1), d by d2 (slot 3)"
  - "changeMembership @10 voters a b2 c d2 e # replace b by b2 (slot 1), d by d2 (slot 3)"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True Replacing: replace b by b2 (slot 1), d by d2 (slot 3)"
  Degraded: "True Replacing: replace b by b2 (slot 1), d by d2 (slot 3)"
---
title: "two blank disks of five: the status names both while their new members catch up"
given:
  configuration: { voters: a b c d e, learners: b2 d2, dead: b d b2 d2 }
  slots:
    - { says: member a }
    - { says: member b2 }
    - { says: member c }
    - { says: member d2 }
    - { says: member e }
steps:
  - "setBudget 3 of 0 2 4 # evictions must leave 3 of the voters in slots 0, 2, 4"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the disks of b (slot 1), d (slot 3) are lost; new members are catching up"
  Degraded: "True Replacing: the disks of b (slot 1), d (slot 3) are lost; new members are catching up"
---
title: "blank disk: the old member is kept while the leader hears of it"
given:
  configuration: { voters: a b c, learners: b2 }
  slots:
    - { says: member a }
    - { says: member b2 }
    - { says: member c }
steps:
  - "setBudget 2 of 0 2 # evictions must leave 2 of the voters in slots 0, 2"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk of b (slot 1) is lost; a new member is catching up"
  Degraded: "True Replacing: the disk of b (slot 1) is lost; a new member is catching up"
---
title: "Manual: a blank disk is only reported"
given:
  spec: { replacementMode: Manual }
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: blank b2 }
    - { says: member c }
steps:
  - "setBudget 2 of 0 2 # evictions must leave 2 of the voters in slots 0, 2"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True ReplacementManual: the disk of b (slot 1) is lost. Nothing is done about it, since spec.replacement.mode is Manual"
---
title: "the only disk is blank: the data is lost, and nothing is bootstrapped (B3)"
given:
  spec: { replicas: 1 }
  slots:
    - { says: blank a2 }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "lost node with a local volume past the deadline: the claim, then the process is deleted (E10)"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 601, local: true, node: gone }
    - { says: member c }
steps:
  - "latch DeleteClaim slot 1 claim-1 @10 # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  - "deleteClaim 1 claim-1 # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  - "restartSlot 1 pod-1 force # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  Degraded: "True Replacing: the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
---
title: "two local volumes of five are lost: the second claim is deleted while the first new member catches up"
given:
  configuration: { voters: a b c d e, learners: b2, dead: b d b2 }
  slots:
    - { says: member a }
    - { says: member b2 }
    - { says: member c }
    - { says: silent 601, local: true, node: gone }
    - { says: member e }
steps:
  - "setBudget 3 of 0 2 3 4 # evictions must leave 3 of the voters in slots 0, 2, 3, 4"
  - "latch DeleteClaim slot 3 claim-3 @10 # the disk of d in slot 3 is lost: it was out of reach past the deadline; a new one is created"
  - "deleteClaim 3 claim-3 # the disk of d in slot 3 is lost: it was out of reach past the deadline; a new one is created"
  - "restartSlot 3 pod-3 force # the disk of d in slot 3 is lost: it was out of reach past the deadline; a new one is created"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the disk of b (slot 1) is lost; a new member is catching up"
  Degraded: "True Replacing: the disk of b (slot 1) is lost; a new member is catching up; the disk of d in slot 3 is lost: it was out of reach past the deadline; a new one is created"
---
title: "lost node with a network disk that no node can attach: the claim is kept, and a person has to decide"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 6000, node: gone, missingLabels: "disk-type.gke.io/pd-ssd in (true)" }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodeLost: the node of slot 1 is gone; its volume needs a node with disk-type.gke.io/pd-ssd in (true): add one or, if the disk was lost with its node, delete the claim and the pod"
---
title: "lost node: nothing is deleted before the deadline"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 599, local: true, node: gone }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodeLost: the node of slot 1 is gone"
---
title: "the silence that status has recorded counts for a new operator"
given:
  status:
    lastObservedTime: "1970-01-01T02:45:40.000Z"
    members: [ { id: b, name: store-1, slot: 1, role: Follower, caughtUp: false, health: Unreachable, since: "1970-01-01T02:30:00.000Z" } ]
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 20, local: true, node: gone }
    - { says: member c }
steps:
  - "latch DeleteClaim slot 1 claim-1 @10 # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  - "deleteClaim 1 claim-1 # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  - "restartSlot 1 pod-1 force # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  Degraded: "True Replacing: the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
---
title: "the silence in an outdated status does not count"
given:
  status:
    lastObservedTime: "1970-01-01T02:35:40.000Z"
    members: [ { id: b, name: store-1, slot: 1, role: Follower, caughtUp: false, health: Unreachable, since: "1970-01-01T02:30:00.000Z" } ]
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 20, local: true, node: gone }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodeLost: the node of slot 1 is gone"
---
title: "lost node: a volume that can be attached elsewhere is kept, and only the process is released"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, node: gone }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodeLost: the node of slot 1 is gone"
---
title: "lost node: the claim is kept while the leader hears of the member"
given:
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: silent 900, local: true, node: gone }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True MemberUnreachable: the operator can't reach the replica in slot 1, but the leader can"
---
title: "lost node: the claim is kept if its loss would leave no live majority"
given:
  configuration: { voters: a b c, dead: b, behind: c }
  slots:
    - { says: member a }
    - { says: silent 900, local: true, node: gone }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
conditions:
  Available: "True Serving: 1 of 3 voters are alive and caught up"
  Degraded: "True QuorumAtRisk: the disk of b in slot 1 is lost: it was out of reach past the deadline. This has to wait: too few other members are alive and caught up"
---
title: "the claim of a silent process on a healthy node is kept"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, local: true, replica: CrashLoop }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True PodCrashLoop: the process of slot 1 is not running: CrashLoop"
---
title: "without the right to read nodes no claim is deleted, and a condition says so"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, local: true, node: unknown }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodesUnreadable: slot 1 does not answer. Members of lost nodes are not replaced, since the operator has no right to read nodes"
---
title: "without the right to read nodes, a process that was evicted after a long silence is not said to start again"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 330, replica: deleting, node: unknown }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodesUnreadable: slot 1 does not answer. Members of lost nodes are not replaced, since the operator has no right to read nodes"
---
title: "without the right to read nodes, the condition names that right when a process does not end"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, replica: deleting, node: unknown }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True PodStuck: the process of slot 1 has not ended for ten minutes: see `kubectl describe pod store-1`. Members of lost nodes are not replaced, since the operator has no right to read nodes"
---
title: "without the right to read nodes, the condition names that right when a process finds no node"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 30, replica: Unschedulable, node: unknown }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True PodUnschedulable: the process of slot 1 is not running: Unschedulable. Members of lost nodes are not replaced, since the operator has no right to read nodes"
---
title: "without the right to read nodes, a process that has just begun to end is an ordinary restart"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 5, replica: deleting, node: unknown }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True MemberStarting: the process of slot 1 is ending, and then starts again"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "no claim is deleted in a joint configuration"
given:
  configuration: { voters: a b c, outgoing: d, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, local: true, node: gone }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
  - "setBudget 4 of 0 1 2 # no voter may be evicted for now"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True ChangingMembers: a change of members is being committed"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "Manual: the claim on a lost node is kept"
given:
  spec: { replacementMode: Manual }
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, local: true, node: gone }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True ReplacementManual: the disk of b in slot 1 is lost: it was out of reach past the deadline. Nothing is done about it, since spec.replacement.mode is Manual"
---
title: "unreachable node with a local volume past the deadline: the process is deleted by force (E9)"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, local: true, node: unreachable 700 }
    - { says: member c }
steps:
  - "latch DeleteClaim slot 1 claim-1 @10 # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  - "deleteClaim 1 claim-1 # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  - "restartSlot 1 pod-1 force # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  Degraded: "True Replacing: the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
---
title: "unreachable node before the deadline: the process is kept (E9)"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, local: true, node: unreachable 30 }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodeLost: the node of slot 1 is unreachable"
---
title: "unreachable node with a movable volume: the process is kept, and the message says what to do (E9)"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, node: unreachable 700 }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodeUnreachable: the node of slot 1 is unreachable. If the machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node"
---
title: "out-of-service node: the process is deleted by force, and its member comes back elsewhere"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 30, node: out-of-service }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is out-of-service"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodeLost: the node of slot 1 is out-of-service"
---
title: "a process that tolerates the taints of an out-of-service node gets a corrected template, and the status advises it"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 30, node: out-of-service tolerated }
    - { says: member c }
steps:
  - "setTemplate h2 # processes that serve nothing need the new template"
  - "restartSlot 1 pod-1 force # the node of the process is out-of-service"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True NodeLost: the node of slot 1 is out-of-service, but its pod tolerates all taints of that node and can be placed there again. Delete the node, or narrow spec.scheduling.tolerations"
---
title: "a process that can't return to an out-of-service node keeps its template until the store is at full strength"
given:
  template: { wanted: h2, current: h1 }
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 30, node: out-of-service }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is out-of-service"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True RollingWaits: the rolling change waits until every member is ready and has caught up: slot 1"
  Degraded: "True NodeLost: the node of slot 1 is out-of-service"
---
title: "a lost volume on a healthy node is replaced"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 700, claim: lost, local: true, replica: Unschedulable }
    - { says: member c }
steps:
  - "latch DeleteClaim slot 1 claim-1 @10 # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  - "deleteClaim 1 claim-1 # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  - "restartSlot 1 pod-1 delete # the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
  Degraded: "True Replacing: the disk of b in slot 1 is lost: it was out of reach past the deadline; a new one is created"
---
title: "a process whose claim is gone is replaced"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 7, claim: none, replica: Unschedulable }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 delete # the volume of the process was deleted: restart on a new one"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True PodUnschedulable: the process of slot 1 is not running: Unschedulable"
---
title: "a member whose volume was deleted is restarted while the others can spare it"
given:
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b, claim: none }
    - { says: member c }
steps:
  - "latch Restart slot 1 pod-1 @10 # the volume of slot 1 was deleted while in use: restart on a new volume"
  - "restartSlot 1 pod-1 evict # the volume of slot 1 was deleted while in use: restart on a new volume"
conditions:
  Progressing: "True Replacing: the volume of slot 1 was deleted while in use: restart on a new volume"
  Degraded: "True Replacing: the volume of slot 1 was deleted while in use: restart on a new volume"
---
title: "the leader's volume was deleted: it hands over first"
given:
  configuration: { voters: a b c, leader: b }
  slots:
    - { says: member a }
    - { says: member b, claim: none }
    - { says: member c }
steps:
  - "transferLeadership a # another member has to lead: the volume of slot 1 was deleted while in use: restart on a new volume"
conditions:
  Progressing: "True Replacing: the volume of slot 1 was deleted while in use: restart on a new volume"
  Degraded: "True Replacing: the volume of slot 1 was deleted while in use: restart on a new volume"
---
title: "damaged disk: the member is removed first, and its claim is kept (B7)"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: damaged, replica: CrashLoop }
    - { says: member c }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "latch ChangeMembership a c @10 # the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member"
  - "changeMembership @10 voters a c # the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member"
  Degraded: "True Replacing: the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member"
---
title: "damaged disk: the claim is deleted after the member was removed"
given:
  status: { settledReplicas: 3 }
  spec: { replicas: 3 }
  configuration: { voters: a c }
  slots:
    - { says: member a }
    - { says: damaged, replica: CrashLoop }
    - { says: member c }
steps:
  - "latch DeleteClaim slot 1 claim-1 @10 # the disk in slot 1 can't be used: exit code 73 (corruptLog), and its member is no longer in the configuration"
  - "deleteClaim 1 claim-1 # the disk in slot 1 can't be used: exit code 73 (corruptLog), and its member is no longer in the configuration"
  - "restartSlot 1 pod-1 delete # the disk in slot 1 can't be used: exit code 73 (corruptLog), and its member is no longer in the configuration"
conditions:
  Progressing: "True CatchingUp: new members are catching up: slot 1 (CrashLoop)"
  Degraded: "True Replacing: the disk in slot 1 can't be used: exit code 73 (corruptLog), and its member is no longer in the configuration"
---
title: "damaged disk: the member was removed, and the process still uses a deleted claim"
given:
  status: { settledReplicas: 3 }
  spec: { replicas: 3 }
  configuration: { voters: a c }
  slots:
    - { says: member a }
    - { says: damaged, replica: CrashLoop, claim: deleting }
    - { says: member c }
steps:
  - "latch Restart slot 1 pod-1 @10 # the disk in slot 1 can't be used: exit code 73 (corruptLog), and its member is no longer in the configuration"
  - "restartSlot 1 pod-1 delete # the disk in slot 1 can't be used: exit code 73 (corruptLog), and its member is no longer in the configuration"
conditions:
  Progressing: "True CatchingUp: new members are catching up: slot 1 (CrashLoop)"
  Degraded: "True Replacing: the disk in slot 1 can't be used: exit code 73 (corruptLog), and its member is no longer in the configuration"
---
title: "damaged disk: a newcomer fills the gap without a deadline"
given:
  status: { settledReplicas: 3 }
  spec: { replicas: 3 }
  configuration: { voters: a c, learners: b2 }
  slots:
    - { says: member a }
    - { says: member b2 }
    - { says: member c }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "latch ChangeMembership a c b2 @10 # promote to voters: b2 (slot 1)"
  - "changeMembership @10 voters a c b2 # promote to voters: b2 (slot 1)"
conditions:
  Progressing: "True ChangingMembers: promote to voters: b2 (slot 1)"
  Degraded: "True MembersMissing: 2 of 3 members: new ones are being added"
---
title: "damaged disk: the member is kept while the others have no majority of the old size"
given:
  configuration: { voters: a b c d e, dead: b, behind: d e }
  slots:
    - { says: member a }
    - { says: damaged, replica: CrashLoop }
    - { says: member c }
    - { says: member d }
    - { says: member e }
steps: []
conditions:
  Available: "True Serving: 2 of 5 voters are alive and caught up"
  Degraded: "True QuorumAtRisk: the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member. This has to wait: too few other members are alive and caught up"
---
title: "old copy of a disk: the member is removed, and its replica is reset later (B2)"
given:
  status: { members: [ { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unreachable, since: "1970-01-01T02:30:00.000Z", incarnation: "4" } ] }
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: stale b, ready: false }
    - { says: member c }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "latch ChangeMembership a c @10 # the disk in slot 1 can't be used: the disk is an old copy: remove b and add a new member"
  - "changeMembership @10 voters a c # the disk in slot 1 can't be used: the disk is an old copy: remove b and add a new member"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk in slot 1 can't be used: the disk is an old copy: remove b and add a new member"
  Degraded: "True Replacing: the disk in slot 1 can't be used: the disk is an old copy: remove b and add a new member"
---
title: "an old answer of a member that the leader hears of does not make its disk an old copy"
given:
  status: { members: [ { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T02:30:00.000Z", incarnation: "4" } ] }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: stale b }
    - { says: member c }
steps: []
---
title: "an unreliable node during a replacement: the member that came back is removed (E11)"
given:
  configuration: { voters: a b c, learners: b2 }
  slots:
    - { says: member a }
    - { says: member b }
    - { says: member c }
steps:
  - "changeMembership @10 voters a b c # remove learners that are lost or not wanted: b2 (slot 1)"
conditions:
  Progressing: "True ChangingMembers: remove learners that are lost or not wanted: b2 (slot 1)"
---
title: "every replica but one is silent to the operator: nobody is replaced"
given:
  configuration: { voters: a b c }
  slots:
    - { says: silent 900, local: true, ready: true }
    - { says: silent 900, local: true, ready: true }
    - { says: silent 900, local: true, ready: true }
steps: []
conditions:
  Degraded: "True MemberUnreachable: the operator can't reach the replica in slot 0, but the leader can; the operator can't reach the replica in slot 1, but the leader can; the operator can't reach the replica in slot 2, but the leader can"
---
title: "a process that waits for a lost node is not restarted repeatedly"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 30, local: true, node: gone, replica: Unschedulable }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True PodUnschedulable: the process of slot 1 is not running: Unschedulable"
---
title: "a disk that other members refuse as an old copy: the member is removed (B2)"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: refused b }
    - { says: member c }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "latch ChangeMembership a c @10 # the disk in slot 1 can't be used: the disk is an old copy: remove b and add a new member"
  - "changeMembership @10 voters a c # the disk in slot 1 can't be used: the disk is an old copy: remove b and add a new member"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk in slot 1 can't be used: the disk is an old copy: remove b and add a new member"
  Degraded: "True Replacing: the disk in slot 1 can't be used: the disk is an old copy: remove b and add a new member"
---
title: "an old copy of a removed member is reset, and its claim is kept (B2)"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: 3 }
  configuration: { voters: a c }
  slots:
    - { says: member a }
    - { says: refused b }
    - { says: member c }
steps:
  - "resetMember slot 1 b removed at 10 # member b was removed: its slot gets a new member"
conditions:
  Progressing: "True CatchingUp: new members are catching up: slot 1"
  Degraded: "True MembersMissing: 2 of 3 members: new ones are being added"
---
title: "damaged disk: the member is kept while the leader hears of it"
given:
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: damaged, replica: CrashLoop }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True QuorumAtRisk: the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member. This has to wait: too few other members are alive and caught up"
---
title: "damaged disks of two of five: the members are removed one after the other"
given:
  configuration: { voters: a b c d e, dead: b d }
  slots:
    - { says: member a }
    - { says: damaged, replica: CrashLoop }
    - { says: member c }
    - { says: damaged, replica: CrashLoop }
    - { says: member e }
  budget: { minAvailable: 4, voters: [ 0, 1, 2, 3, 4 ] }
steps:
  - "latch ChangeMembership a c d e @10 # the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member"
  - "changeMembership @10 voters a c d e # the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member"
  Degraded: "True Replacing: the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member; the disk in slot 3 can't be used: exit code 73 (corruptLog): remove d and add a new member"
---
title: "damaged disks of a majority of the remaining members: nobody is removed"
given:
  configuration: { voters: a b c d, dead: b, behind: d }
  slots:
    - { says: member a }
    - { says: damaged, replica: CrashLoop }
    - { says: member c }
    - { says: member d }
steps: []
conditions:
  Available: "True Serving: 2 of 4 voters are alive and caught up"
  Degraded: "True QuorumAtRisk: the disk in slot 1 can't be used: exit code 73 (corruptLog): remove b and add a new member. This has to wait: too few other members are alive and caught up"
---
title: "damaged disk of a slot with a learner: the learner is removed first"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: 3 }
  configuration: { voters: a c, learners: b, dead: b }
  slots:
    - { says: member a }
    - { says: damaged, replica: CrashLoop }
    - { says: member c }
steps:
  - "changeMembership @10 voters a c # remove learners that are lost or not wanted: b (slot 1)"
conditions:
  Progressing: "True ChangingMembers: remove learners that are lost or not wanted: b (slot 1); new members are catching up: slot 1 (CrashLoop)"
  Degraded: "True MembersMissing: 2 of 3 members: new ones are being added"
---
title: "a member whose volume was deleted is not restarted while another one is dead"
given:
  configuration: { voters: a b c, dead: c }
  slots:
    - { says: member a }
    - { says: member b, claim: none }
    - { says: silent 9 }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True MemberStarting: the process of slot 2 runs, but does not answer"
  Degraded: "True QuorumAtRisk: the volume of slot 1 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: too few other members are alive and caught up"
---
title: "leadership moves to a live member"
given:
  configuration: { voters: a b c d e, leader: c, dead: a }
  slots:
    - { says: silent 100 }
    - { says: member b }
    - { says: member c, claim: none }
    - { says: member d }
    - { says: member e }
steps:
  - "transferLeadership b # another member has to lead: the volume of slot 2 was deleted while in use: restart on a new volume"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the volume of slot 2 was deleted while in use: restart on a new volume"
  Degraded: "True MemberUnreachable: slot 0 does not answer: look at its log and its disk. A member whose process or disk hangs is not replaced; the volume of slot 2 was deleted while in use: restart on a new volume"
---
title: "a restart comes before a scale-in: the budget rises after the restart, which it would forbid"
given:
  spec: { replicas: 1 }
  budget: 3
  configuration: { voters: a b c, leader: b }
  slots: [ { says: member a, claim: deleting }, { says: member b }, { says: member c } ]
steps:
  - "setBudget 2 of 0 1 2 # evictions must leave 2 of the voters in slots 0, 1, 2"
  - "latch Restart slot 0 pod-0 @10 # the volume of slot 0 was deleted while in use: restart on a new volume"
  - "restartSlot 0 pod-0 evict # the volume of slot 0 was deleted while in use: restart on a new volume"
conditions:
  Progressing: "True Replacing: the volume of slot 0 was deleted while in use: restart on a new volume"
  Degraded: "True Replacing: the volume of slot 0 was deleted while in use: restart on a new volume; the scale-in to 1 replica waits until these members have new volumes: a (slot 0)"
---
title: "a latched restart keeps the budget that it needs"
given:
  spec: { replicas: 1 }
  status: { change: { kind: Restart, reason: as latched, startedTime: "1970-01-01T02:46:30.000Z", configurationIndex: "10", slot: 0, uid: pod-0 } }
  configuration: { voters: a b c, leader: b }
  slots: [ { says: member a, claim: deleting }, { says: member b }, { says: member c } ]
steps:
  - "restartSlot 0 pod-0 evict # the volume of slot 0 was deleted while in use: restart on a new volume"
conditions:
  Progressing: "True Restart: as latched"
  Degraded: "True Replacing: the volume of slot 0 was deleted while in use: restart on a new volume; the scale-in to 1 replica waits until these members have new volumes: a (slot 0)"
---
title: "the other members are not ready because of their template: it is replaced before the volume"
given:
  template: { wanted: h2, current: h2 }
  configuration: { voters: a b c, leader: c }
  slots: [ { says: member a, claim: deleting, hash: h2 }, { says: member b, hash: h1, ready: false }, { says: member c, hash: h1, ready: false } ]
steps:
  - "latch Restart slot 1 pod-1 @10 # slot 1 has an old template"
  - "restartSlot 1 pod-1 delete # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes of members that are not ready or lag behind are being replaced first: slots 0, 1, 2"
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: too few other members are alive and caught up"
---
title: "a process without a claim may have the last copy, and is kept until the others are a majority"
given:
  status: { members: [ { id: a, name: store-0, slot: 0, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:00.000Z" }, { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:00.000Z" }, { id: c, name: store-2, slot: 2, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:00.000Z" } ] }
  spec: { replicas: 3 }
  slots:
    - { says: silent 40, claim: none }
    - { says: silent 40, claim: none, replica: Unschedulable }
    - { says: leaderless c }
steps:
  - "restartSlot 1 pod-1 delete # the volume of the process was deleted: restart on a new one"
conditions:
  Available: "False NoQuorum: 2 of 3 voters are down or know no leader: slots 1 (Unschedulable), 2"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "True NoQuorum: 2 of 3 voters are down or know no leader: slots 1 (Unschedulable), 2"
---
title: "lost node: the claim is kept while a voter's slot is unknown, since it may be that voter's disk (E1)"
given:
  configuration: { voters: a a1 b c d, dead: a1 b }
  spec: { replicas: 4 }
  status: { settledReplicas: 4 }
  slots:
    - { says: member a }
    - { says: silent 601, local: true, node: gone }
    - { says: member c }
    - { says: member d }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
  - "setBudget 4 of 0 1 2 3 # evictions must leave 4 of the voters in slots 0, 1, 2, 3"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Degraded: "True QuorumAtRisk: the disk of b in slot 1 is lost: it was out of reach past the deadline. This has to wait: too few other members are alive and caught up"
---
title: "damaged disk: the claim is kept while a voter's slot is unknown, since it may be that voter's disk (E1)"
given:
  status: { settledReplicas: 3 }
  spec: { replicas: 3 }
  configuration: { voters: a a1 c, dead: a1 }
  slots:
    - { says: member a }
    - { says: damaged, replica: CrashLoop }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True CatchingUp: new members are catching up: slot 1 (CrashLoop)"
  Degraded: "True MembersNotReady: not alive or not caught up: store-0"
---
title: "the volume of the only member was deleted: the status warns not to end its pod, also in the mode Manual"
given:
  spec: { replicas: 1, replacementMode: Manual }
  configuration: { voters: a }
  slots: [ { says: member a, claim: deleting } ]
steps: []
conditions:
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: raise spec.replicas to 3"
---
title: "the volume of the only member was deleted, and the store grows: the status does not advise to raise spec.replicas"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: 1 }
  configuration: { voters: a }
  slots: [ { says: member a, claim: deleting } ]
steps:
  - 'recordScaleOut {"generation":1,"target":3,"from":1,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":[]} # scale out from 1 to 3 replicas'
  - "startSlot 1 # the slot needs a replica"
  - "startSlot 2 # the slot needs a replica"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 3 replicas; new members are catching up: slots 1, 2; replicas are being started"
  Degraded: "True QuorumAtRisk: the volume of slot 0 was deleted while in use, and its data is lost when its pod ends. Don't delete this pod: too few other members are alive and caught up"
---
title: "all claims were deleted: no process is ended, since the others may be ending, too"
given:
  configuration: { voters: a b c }
  slots:
    - { says: member a, claim: deleting }
    - { says: member b, claim: deleting }
    - { says: member c, claim: deleting }
steps: []
conditions:
  Degraded: "True QuorumAtRisk: the volumes of all live voters were deleted while in use, and the data is lost when their pods end. Don't delete these pods: raise spec.replicas to 4"
---
title: "all claims were deleted, and the store grows: no process is ended before the new member has the data"
given:
  spec: { replicas: 4 }
  configuration: { voters: a b c, learners: d, behind: d }
  slots:
    - { says: member a, claim: deleting }
    - { says: member b, claim: deleting }
    - { says: member c, claim: deleting }
    - { says: member d }
steps:
  - 'recordScaleOut {"generation":1,"target":4,"from":3,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":["claim-3"]} # scale out from 3 to 4 replicas'
conditions:
  Progressing: "True ScalingOut: scale out from 3 to 4 replicas; new members are catching up: slot 3"
  Degraded: "True QuorumAtRisk: the volumes of all live voters were deleted while in use, and the data is lost when their pods end. Don't delete these pods: a new member gets the data first"
---
title: "all claims but one were deleted: a member is replaced"
given:
  configuration: { voters: a b c d, leader: d }
  slots:
    - { says: member a, claim: deleting }
    - { says: member b, claim: deleting }
    - { says: member c, claim: deleting }
    - { says: member d }
steps:
  - "latch Restart slot 0 pod-0 @10 # the volume of slot 0 was deleted while in use: restart on a new volume"
  - "restartSlot 0 pod-0 evict # the volume of slot 0 was deleted while in use: restart on a new volume"
conditions:
  Progressing: "True Replacing: the volume of slot 0 was deleted while in use: restart on a new volume"
  Degraded: "True Replacing: the volume of slot 0 was deleted while in use: restart on a new volume; the volume of slot 1 was deleted while in use: restart on a new volume; the volume of slot 2 was deleted while in use: restart on a new volume"
---
title: "the only claim that was not deleted belongs to a member that lags: no process is ended"
given:
  configuration: { voters: a b c d e, behind: e }
  slots:
    - { says: member a, claim: deleting }
    - { says: member b, claim: deleting }
    - { says: member c, claim: deleting }
    - { says: member d, claim: deleting }
    - { says: member e }
steps: []
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Degraded: "True QuorumAtRisk: the volumes of all live voters were deleted while in use, and the data is lost when their pods end. Don't delete these pods: raise spec.replicas to 6"
---
title: "all claims of the largest store were deleted: the status names no number above the limit"
given:
  configuration: { voters: a b c d e f g h i }
  slots:
    - { says: member a, claim: deleting }
    - { says: member b, claim: deleting }
    - { says: member c, claim: deleting }
    - { says: member d, claim: deleting }
    - { says: member e, claim: deleting }
    - { says: member f, claim: deleting }
    - { says: member g, claim: deleting }
    - { says: member h, claim: deleting }
    - { says: member i, claim: deleting }
steps: []
conditions:
  Degraded: "True QuorumAtRisk: the volumes of all live voters were deleted while in use, and the data is lost when their pods end. Don't delete these pods: set spec.replicas to 8, and to 9 again when the member has left"
---
title: "a claim was deleted just now: its process is kept, since the other claims may follow"
given:
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b, claim: deleting, deleted: 9 }
    - { says: member c }
steps: []
conditions:
  Progressing: "True Replacing: the volume of slot 1 was deleted while in use: its member is replaced shortly"
  Degraded: "True Replacing: the volume of slot 1 was deleted while in use: its member is replaced shortly"
---
title: "one claim was deleted ten seconds ago: its member is replaced"
given:
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b, claim: deleting, deleted: 10 }
    - { says: member c }
steps:
  - "latch Restart slot 1 pod-1 @10 # the volume of slot 1 was deleted while in use: restart on a new volume"
  - "restartSlot 1 pod-1 evict # the volume of slot 1 was deleted while in use: restart on a new volume"
conditions:
  Progressing: "True Replacing: the volume of slot 1 was deleted while in use: restart on a new volume"
  Degraded: "True Replacing: the volume of slot 1 was deleted while in use: restart on a new volume"
---
title: "all volumes are gone already: a member is replaced at once, since no volume can be kept"
given:
  configuration: { voters: a b c, leader: c }
  slots:
    - { says: member a, claim: none }
    - { says: member b, claim: none }
    - { says: member c, claim: none }
steps:
  - "latch Restart slot 0 pod-0 @10 # the volume of slot 0 was deleted while in use: restart on a new volume"
  - "restartSlot 0 pod-0 evict # the volume of slot 0 was deleted while in use: restart on a new volume"
conditions:
  Progressing: "True Replacing: the volume of slot 0 was deleted while in use: restart on a new volume"
  Degraded: "True Replacing: the volume of slot 0 was deleted while in use: restart on a new volume; the volume of slot 1 was deleted while in use: restart on a new volume; the volume of slot 2 was deleted while in use: restart on a new volume"
---
title: "of five voters, a second one on a deleted claim is not ended while the first one starts on its new volume"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c d e, dead: b, leader: a }
  slots:
    - { says: member a }
    - { says: silent 2, replica: Starting }
    - { says: member c, claim: deleting }
    - { says: member d }
    - { says: member e }
steps: []
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again; the process of slot 1 is starting"
  Degraded: "True Replacing: the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
---
title: "of five voters, a second one on a deleted claim is not ended while the first one waits for its new volume"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c d e, dead: b, leader: a }
  slots:
    - { says: member a }
    - { says: silent 2, replica: Unschedulable, claim: unbound }
    - { says: member c, claim: deleting }
    - { says: member d }
    - { says: member e }
steps: []
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
  Degraded: "True PodUnschedulable: the process of slot 1 is not running: Unschedulable; the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
---
title: "of five voters, a second one on a deleted claim is not ended while the first one has its new volume and no node"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c d e, dead: b, leader: a }
  slots:
    - { says: member a }
    - { says: silent 100, replica: Unschedulable }
    - { says: member c, claim: deleting }
    - { says: member d }
    - { says: member e }
steps: []
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
  Degraded: "True PodUnschedulable: the process of slot 1 is not running: Unschedulable; the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
---
title: "of five voters, a second one on a deleted claim is not ended while the first one can't pull its image"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c d e, dead: b, leader: a }
  slots:
    - { says: member a }
    - { says: silent 100, replica: ImagePull }
    - { says: member c, claim: deleting }
    - { says: member d }
    - { says: member e }
steps: []
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
  Degraded: "True PodImagePull: the process of slot 1 is not running: ImagePull; the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
---
title: "of five voters, a second one on a deleted claim is not ended before the successor of the first one votes"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c d e, dead: b, leader: a }
  slots:
    - { says: member a }
    - { says: blank x }
    - { says: member c, claim: deleting }
    - { says: member d }
    - { says: member e }
steps:
  - "setBudget 3 of 0 2 3 4 # evictions must leave 3 of the voters in slots 0, 2, 3, 4"
  - "changeMembership @10 voters a b c d e learners x # add learners: x (slot 1)"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True ChangingMembers: add learners: x (slot 1)"
  Degraded: "True Replacing: the disk of b (slot 1) is lost; a new member is catching up; the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
---
title: "of five voters, one on a deleted claim is replaced while the node of another one is unreachable"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c d e, dead: b, leader: a }
  slots:
    - { says: member a }
    - { says: silent 100, node: unreachable 100 }
    - { says: member c, claim: deleting }
    - { says: member d }
    - { says: member e }
steps:
  - "latch Restart slot 2 pod-2 @10 # the volume of slot 2 was deleted while in use: restart on a new volume"
  - "restartSlot 2 pod-2 evict # the volume of slot 2 was deleted while in use: restart on a new volume"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the volume of slot 2 was deleted while in use: restart on a new volume"
  Degraded: "True NodeUnreachable: the node of slot 1 is unreachable. If the machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service, and the volume moves to another node; the volume of slot 2 was deleted while in use: restart on a new volume"
---
title: "of five voters, one on a deleted claim is replaced while another one crashes"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c d e, dead: b, leader: a }
  slots:
    - { says: member a }
    - { says: silent 100, replica: CrashLoop }
    - { says: member c, claim: deleting }
    - { says: member d }
    - { says: member e }
steps:
  - "latch Restart slot 2 pod-2 @10 # the volume of slot 2 was deleted while in use: restart on a new volume"
  - "restartSlot 2 pod-2 evict # the volume of slot 2 was deleted while in use: restart on a new volume"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the volume of slot 2 was deleted while in use: restart on a new volume"
  Degraded: "True PodCrashLoop: the process of slot 1 is not running: CrashLoop; the volume of slot 2 was deleted while in use: restart on a new volume"
---
title: "of five voters, one on a deleted claim that is not live is replaced while another one starts"
given:
  spec: { replicas: 5 }
  configuration: { voters: a b c d e, dead: b c, leader: a }
  slots:
    - { says: member a }
    - { says: silent 2, replica: Starting }
    - { says: member c, claim: deleting, ready: false }
    - { says: member d }
    - { says: member e }
steps:
  - "latch Restart slot 2 pod-2 @10 # the volume of slot 2 was deleted while in use: restart on a new volume"
  - "restartSlot 2 pod-2 delete # the volume of slot 2 was deleted while in use: restart on a new volume"
conditions:
  Available: "True Serving: 3 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the volume of slot 2 was deleted while in use: restart on a new volume; the process of slot 1 is starting"
  Degraded: "True Replacing: the volume of slot 2 was deleted while in use: restart on a new volume"
---
title: "a silent member on a healthy node and volume, as with a disk that hangs: the message promises no replacement"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 900, ready: false, local: true }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True MemberUnreachable: slot 1 does not answer: look at its log and its disk. A member whose process or disk hangs is not replaced"
---
title: "a silent member whose volume is gone: the message names the deadline"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 90, ready: false, claim: lost }
    - { says: member c }
steps: []
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True MemberUnreachable: slot 1 does not answer, and its volume is gone: the member is replaced after 600 s"
---
title: "a damaged disk is kept if it had data of another cluster"
given:
  spec: { replicas: 3 }
  status: { foreignSlots: [ 2 ] }
  configuration: { voters: a b }
  slots: [ { says: member a }, { says: member b }, { says: damaged, replica: CrashLoop } ]
steps:
  - 'recordScaleOut {"generation":1,"target":3,"from":2,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":["claim-2"]} # scale out from 2 to 3 replicas'
conditions:
  Progressing: "True ScalingOut: scale out from 2 to 3 replicas; new members are catching up: slot 2 (CrashLoop)"
  Degraded: "True TwoClusters: a replica that no longer answers had data of another cluster: slot 2 (CrashLoop). Its claim may have the only copy, so the operator does not delete it"
---
title: "manual mode: the claim of a damaged disk is kept"
given:
  status: { settledReplicas: 3 }
  spec: { replicas: 3, replacementMode: Manual }
  configuration: { voters: a c }
  slots:
    - { says: member a }
    - { says: damaged, replica: CrashLoop }
    - { says: member c }
steps: []
conditions:
  Progressing: "True CatchingUp: new members are catching up: slot 1 (CrashLoop)"
  Degraded: "True ReplacementManual: the disk in slot 1 can't be used: exit code 73 (corruptLog). Nothing is done about it, since spec.replacement.mode is Manual"
---
title: "manual mode: a member on a deleted claim keeps running"
given:
  spec: { replacementMode: Manual }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b, claim: deleting }
    - { says: member c }
steps: []
conditions:
  Degraded: "True ReplacementManual: the volume of slot 1 was deleted while in use, and its data is lost when its pod ends. Nothing is done about it, since spec.replacement.mode is Manual"
---
title: "the time for which a member was healthy does not count as silence"
given:
  status:
    lastObservedTime: "1970-01-01T02:45:40.000Z"
    members:
      - { id: a, name: store-0, slot: 0, role: Leader, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:10.000Z" }
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:10.000Z" }
      - { id: c, name: store-2, slot: 2, role: Follower, caughtUp: true, health: Healthy, since: "1970-01-01T00:00:10.000Z" }
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: silent 20, local: true, node: gone }
    - { says: member c }
steps:
  - "restartSlot 1 pod-1 force # the node of the process is gone"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True NodeLost: the node of slot 1 is gone"
---
title: "a disk with more starts than status has recorded is no old copy"
given:
  status:
    members:
      - { id: b, name: store-1, slot: 1, role: Follower, caughtUp: true, health: Unreachable, since: "1970-01-01T02:30:00.000Z", incarnation: "4" }
  configuration: { voters: a b c, dead: b }
  budget: 3
  slots:
    - { says: member a }
    - { says: leaderless b }
    - { says: member c }
steps:
  - "setBudget 2 of 0 1 2 # evictions must leave 2 of the voters in slots 0, 1, 2"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Degraded: "True MembersNotReady: not alive or not caught up: store-1"
---
title: "the removal of a member waits until the budget is raised (E18)"
given:
  configuration: { voters: a b c, dead: b }
  slots:
    - { says: member a }
    - { says: refused-serving b }
    - { says: member c }
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Replacing: the disk in slot 1 can't be used: the disk is an old copy: remove b and add a new member"
  Degraded: "True Replacing: the disk in slot 1 can't be used: the disk is an old copy: remove b and add a new member"
---
title: "of five voters, a second one on a deleted claim is not ended before the pod of the first one is created"
given:
  configuration: { voters: a b c d e, dead: b }
  slots:
    - { says: member a }
    - { says: silent 2, replica: none }
    - { says: member c, claim: deleting }
    - { says: member d }
    - { says: member e }
steps:
  - "startSlot 1 # the slot needs a replica"
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True StartingReplicas: replicas are being started; the process of slot 1 is starting"
  Degraded: "True Replacing: the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
---
title: "of five voters, a second one on a deleted claim is not ended while the first one has an empty claim and no node"
given:
  configuration: { voters: a b c d e, dead: b }
  slots:
    - { says: member a }
    - { says: silent 2, replica: Unschedulable, claim: unbound, node: unreachable 700 }
    - { says: member c, claim: deleting }
    - { says: member d }
    - { says: member e }
steps: []
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
  Degraded: "True PodUnschedulable: the process of slot 1 is not running: Unschedulable; the volume of slot 2 was deleted while in use: its member is replaced when slot 1 has a live voter again"
---
title: "of five voters, a second one on a deleted claim is not ended while the first one is ending"
given:
  configuration: { voters: a b c d e }
  slots:
    - { says: member a }
    - { says: member b, replica: deleting }
    - { says: member c }
    - { says: member d }
    - { says: member e, claim: deleting }
steps: []
conditions:
  Available: "True Serving: 4 of 5 voters are alive and caught up"
  Progressing: "True Replacing: the volume of slot 4 was deleted while in use: its member is replaced when slot 1 has a live voter again"
  Degraded: "True Replacing: the volume of slot 4 was deleted while in use: its member is replaced when slot 1 has a live voter again"
---
title: "a leader on a deleted claim is restarted when no handover succeeds"
given:
  configuration: { voters: a b c }
  handovers: [ a b, a c, a b, a c ]
  slots:
    - { says: member a, claim: deleting }
    - { says: member b }
    - { says: member c }
steps:
  - "latch Restart slot 0 pod-0 @10 # the volume of slot 0 was deleted while in use: restart on a new volume"
  - "restartSlot 0 pod-0 evict # the volume of slot 0 was deleted while in use: restart on a new volume"
conditions:
  Progressing: "True Replacing: the volume of slot 0 was deleted while in use: restart on a new volume"
  Degraded: "True Replacing: the volume of slot 0 was deleted while in use: restart on a new volume; the leader did not hand over to b (slot 1), c (slot 2) in 4 attempts; the plan continues without that"
