title: "a new resource gets its template and slots first"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  template: { current: null }
  slots: []
steps:
  - "setTemplate h1 # template of the first processes"
  - "startSlot 0 # the disk in this slot has to be checked before a cluster is bootstrapped"
  - "startSlot 1 # the disk in this slot has to be checked before a cluster is bootstrapped"
  - "startSlot 2 # the disk in this slot has to be checked before a cluster is bootstrapped"
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: waiting for replicas to report whether their disks have data: slots 0, 1, 2"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slots 0, 1, 2"
  Degraded: "False NotFounded: there are no members yet"
---
title: "a slot without an answer blocks the bootstrap (B3)"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: blank a }
    - { says: blank b }
    - { says: silent 20, replica: Unschedulable }
steps: []
conditions:
  Available: "False PodUnschedulable: the cluster is not bootstrapped yet: processes are not running: slot 2 (Unschedulable)"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slot 2 (Unschedulable)"
  Degraded: "True PodUnschedulable: processes are not running: slot 2 (Unschedulable)"
---
title: "a quota that refuses the pods is reported with Kubernetes' message"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: blank a }
    - { says: silent 20, replica: none, kept: true, warning: "exceeded quota: small" }
    - { says: silent 20, replica: none, kept: true, warning: "exceeded quota: small" }
steps:
  - "startSlot 1 # the disk in this slot has to be checked before a cluster is bootstrapped"
  - "startSlot 2 # the disk in this slot has to be checked before a cluster is bootstrapped"
conditions:
  Available: "False PodRejected: the cluster is not bootstrapped yet: Kubernetes refuses to create the pods of slots 1 (rejected: exceeded quota: small), 2 (the same): correct spec, or the quotas and admission policies of the namespace"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slots 1 (rejected: exceeded quota: small), 2 (the same)"
  Degraded: "True PodRejected: Kubernetes refuses to create the pods of slots 1 (rejected: exceeded quota: small), 2 (the same): correct spec, or the quotas and admission policies of the namespace"
---
title: "a volume that can't be mounted before the bootstrap is trouble after ten minutes"
given:
  spec: { replicas: 2 }
  status: { clusterId: null }
  slots:
    - { says: blank a }
    - { says: silent 600, replica: Starting }
steps: []
conditions:
  Available: "False PodStuck: the cluster is not bootstrapped yet: the process of slot 1 has not started for ten minutes: see `kubectl describe pod`, or its log if it recovers a large disk. If its volume is lost, delete the claim and the pod"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slot 1 (Starting)"
  Degraded: "True PodStuck: the process of slot 1 has not started for ten minutes: see `kubectl describe pod`, or its log if it recovers a large disk. If its volume is lost, delete the claim and the pod"
---
title: "a process that is starting blocks the bootstrap, and is no trouble for ten minutes"
given:
  spec: { replicas: 2 }
  status: { clusterId: null }
  slots:
    - { says: blank a }
    - { says: silent 599, replica: Starting }
steps: []
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: waiting for replicas to report whether their disks have data: slot 1 (Starting)"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slot 1 (Starting)"
  Degraded: "False NotFounded: there are no members yet"
---
title: "a kept claim above the wanted slots has to be checked, too (B3)"
given:
  spec: { replicas: 1 }
  status: { clusterId: null }
  slots:
    - { says: blank a }
    - null
    - { says: silent 20, replica: none }
steps:
  - "startSlot 1 # the disk in this slot has to be checked before a cluster is bootstrapped"
  - "startSlot 2 # the disk in this slot has to be checked before a cluster is bootstrapped"
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: waiting for replicas to report whether their disks have data: slots 1, 2"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slots 1, 2"
  Degraded: "False NotFounded: there are no members yet"
---
title: "all disks are blank: the first member is recorded, then bootstrapped"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: blank a }
    - { says: blank b }
    - { says: blank c }
steps:
  - "recordBootstrap c1 a # all disks are blank: bootstrap cluster c1 in slot 0"
  - "bootstrap slot 0 member a cluster c1 # all disks are blank: bootstrap cluster c1 in slot 0"
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet"
  Progressing: "True Bootstrapping: all disks are blank: bootstrap cluster c1 in slot 0"
  Degraded: "False NotFounded: there are no members yet"
---
title: "a recorded first member is bootstrapped in whatever slot it is"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: b } }
  slots:
    - { says: blank a }
    - { says: blank b }
    - { says: blank c }
steps:
  - "bootstrap slot 1 member b cluster c1 # bootstrap cluster c1 in slot 1"
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet"
  Progressing: "True Bootstrapping: bootstrap cluster c1 in slot 1"
  Degraded: "False NotFounded: there are no members yet"
---
title: "the first member has confirmed its bootstrap: the cluster id is recorded"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots:
    - { says: member a }
    - { says: blank b }
    - { says: blank c }
steps:
  - "recordClusterId c1 # member a confirmed cluster c1"
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet"
  Progressing: "True Bootstrapping: member a confirmed cluster c1"
  Degraded: "False NotFounded: there are no members yet"
---
title: "the first member is silent: no other member is bootstrapped"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots:
    - { says: silent 900 }
    - { says: blank b }
    - { says: blank c }
steps: []
conditions:
  Available: "False MemberUnreachable: the cluster is not bootstrapped yet: processes run, but don't answer the operator: slot 0. Look at their logs, and check that the operator can reach their port for members"
  Progressing: "True Bootstrapping: waiting for member a, the first of cluster c1"
  Degraded: "True MemberUnreachable: processes run, but don't answer the operator: slot 0. Look at their logs, and check that the operator can reach their port for members"
---
title: "the first member is lost: nothing is bootstrapped, and a condition explains it (B3)"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots:
    - { says: blank a2 }
    - { says: blank b }
    - { says: blank c }
steps: []
conditions:
  Available: "False BootstrapMemberLost: the cluster is not bootstrapped yet: no slot has the disk of member a, the first of cluster c1. A second cluster is never bootstrapped: restore the volume, or delete the resource and its claims to start again"
  Degraded: "True BootstrapMemberLost: no slot has the disk of member a, the first of cluster c1. A second cluster is never bootstrapped: restore the volume, or delete the resource and its claims to start again"
---
title: "a broken image before the bootstrap can be corrected"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  template: { wanted: h2, current: h1 }
  slots:
    - { says: silent 20, replica: ImagePull }
    - { says: silent 20, replica: ImagePull }
    - { says: silent 20, replica: ImagePull }
steps:
  - "setTemplate h2 # processes that serve nothing need the new template"
  - "restartSlot 0 pod-0 delete # the process has an old template and serves nothing"
  - "restartSlot 1 pod-1 delete # the process has an old template and serves nothing"
  - "restartSlot 2 pod-2 delete # the process has an old template and serves nothing"
conditions:
  Available: "False PodImagePull: the cluster is not bootstrapped yet: processes are not running: slots 0 (ImagePull), 1 (ImagePull), 2 (ImagePull)"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; waiting for replicas to report whether their disks have data: slots 0 (ImagePull), 1 (ImagePull), 2 (ImagePull)"
  Degraded: "True PodImagePull: processes are not running: slots 0 (ImagePull), 1 (ImagePull), 2 (ImagePull)"
---
title: "kept claims: every slot is started, and no cluster is bootstrapped (E3)"
given:
  spec: { replicas: 1 }
  status: { clusterId: null }
  slots:
    - { says: member a }
    - { says: silent 1, replica: none }
    - { says: silent 1, replica: none }
steps:
  - "startSlot 1 # the disk in this slot has to be checked before a cluster is bootstrapped"
  - "startSlot 2 # the disk in this slot has to be checked before a cluster is bootstrapped"
conditions:
  Available: "False NotFounded: the cluster on the disks is not adopted yet: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "False NotFounded: the members are not known yet"
---
title: "kept claims: the cluster is adopted once its leader has reported the members"
given:
  spec: { replicas: 1 }
  status: { clusterId: null }
  configuration: { voters: a b c }
steps:
  - "recordClusterId c1 # adopt cluster c1 with 3 voters"
conditions:
  Progressing: "True Adopting: adopt cluster c1 with 3 voters"
---
title: "after the adoption the store is scaled to spec.replicas"
given:
  spec: { replicas: 1 }
  status: { settledReplicas: null }
  configuration: { voters: a b c, leader: a }
  budget: { minAvailable: 3, voters: [ 0, 1, 2 ] }
steps:
  - "latch ChangeMembership a @10 # scale in to 1 replica: remove b (slot 1), c (slot 2)"
  - "changeMembership @10 voters a # scale in to 1 replica: remove b (slot 1), c (slot 2)"
conditions:
  Progressing: "True ScalingIn: scale in to 1 replica: remove b (slot 1), c (slot 2)"
---
title: "after the bootstrap the other members join as in a scale-out"
given:
  spec: { replicas: 3 }
  status: { settledReplicas: null }
  configuration: { voters: a }
  slots:
    - { says: member a }
    - { says: blank b }
    - { says: blank c }
steps:
  - 'recordScaleOut {"generation":1,"target":3,"from":1,"startedTime":"1970-01-01T02:46:40.000Z","givenUp":0,"keptClaims":[]} # scale out from 1 to 3 replicas'
  - "changeMembership @10 voters a learners b c # add learners: b (slot 1), c (slot 2)"
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 3 replicas; add learners: b (slot 1), c (slot 2); new members are catching up: slots 1, 2"
---
title: "a recorded cluster is never bootstrapped again, whatever the disks report (B3)"
given:
  spec: { replicas: 3 }
  slots:
    - { says: blank a2 }
    - { says: blank b2 }
    - { says: blank c2 }
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "a missing storage class is reported before the bootstrap"
given:
  spec: { replicas: 2 }
  status: { clusterId: null }
  slots:
    - { says: silent 5, replica: Unschedulable, missingClass: fast }
    - { says: silent 5, replica: Unschedulable, missingClass: fast }
steps: []
conditions:
  Available: "False PodUnschedulable: the cluster is not bootstrapped yet: processes are not running: slots 0 (Unschedulable: storage class fast does not exist), 1 (the same)"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slots 0 (Unschedulable: storage class fast does not exist), 1 (the same)"
  Degraded: "True PodUnschedulable: processes are not running: slots 0 (Unschedulable: storage class fast does not exist), 1 (the same)"
---
title: "kept claims: one of three disks has a member that has had no leader for a day: trouble, and no bootstrap (B3, E13)"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: leaderless a 90000 }
    - { says: blank b }
    - { says: blank c }
steps: []
conditions:
  Available: "False NoQuorum: the cluster on the disks is not adopted yet: all disks were checked, and the members in slot 0 can't elect a leader; the disks in slots 1, 2 belong to no member: if the majority was there, restore the original volumes, or save the keys with `rstore export --serializable` in a member's pod (for 0.1.0, see \"Export from 0.1.0\" in docs/guide/running.md), check the file with `rstore import --dry-run`, and only then delete the resource and its claims"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "True NoQuorum: all disks were checked, and the members in slot 0 can't elect a leader; the disks in slots 1, 2 belong to no member: if the majority was there, restore the original volumes, or save the keys with `rstore export --serializable` in a member's pod (for 0.1.0, see \"Export from 0.1.0\" in docs/guide/running.md), check the file with `rstore import --dry-run`, and only then delete the resource and its claims"
---
title: "kept claims: less than five minutes without a leader are no trouble"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: leaderless a 299 }
    - { says: blank b }
    - { says: blank c }
steps: []
conditions:
  Available: "False NotFounded: the cluster on the disks is not adopted yet: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "False NotFounded: the members are not known yet"
---
title: "kept claims: a member that has answered only for a short time may still elect a leader"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: leaderless a 90000 }
    - { says: leaderless b 10 }
    - { says: blank c }
steps: []
conditions:
  Available: "False NotFounded: the cluster on the disks is not adopted yet: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "False NotFounded: the members are not known yet"
---
title: "kept claims: all disks have members that elect no leader: trouble"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: leaderless a 300 }
    - { says: leaderless b 300 }
    - { says: leaderless c 300 }
steps: []
conditions:
  Available: "False NoQuorum: the cluster on the disks is not adopted yet: all disks were checked, and the members in slots 0, 1, 2 can't elect a leader"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "True NoQuorum: all disks were checked, and the members in slots 0, 1, 2 can't elect a leader"
---
title: "kept claims: no disk has a member: trouble"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: removed a@9 }
    - { says: blank b }
    - { says: blank c }
steps: []
conditions:
  Available: "False NoQuorum: the cluster on the disks is not adopted yet: all disks were checked, and none belongs to a member of the cluster: restore the original volumes, or delete the resource and its claims"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "True NoQuorum: all disks were checked, and none belongs to a member of the cluster: restore the original volumes, or delete the resource and its claims"
---
title: "kept claims: no leader and a silent disk: the reason why its process is not running is reported"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: leaderless a 90000 }
    - { says: blank b }
    - { says: 'silent 60', replica: CrashLoop }
steps: []
conditions:
  Available: "False PodCrashLoop: the cluster on the disks is not adopted yet: processes are not running: slot 2 (CrashLoop)"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "True PodCrashLoop: processes are not running: slot 2 (CrashLoop)"
---
title: "a slot above the wanted ones that has no disk is not waited for, so that a smaller number of replicas helps"
given:
  spec: { replicas: 1 }
  status: { clusterId: null }
  slots:
    - { says: blank a }
    - { says: silent 20, replica: none, claim: none, kept: true, warning: "exceeded quota: small" }
    - { says: silent 20, replica: Unschedulable, claim: unbound }
steps:
  - "recordBootstrap c1 a # all disks are blank: bootstrap cluster c1 in slot 0"
  - "bootstrap slot 0 member a cluster c1 # all disks are blank: bootstrap cluster c1 in slot 0"
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet"
  Progressing: "True Bootstrapping: all disks are blank: bootstrap cluster c1 in slot 0"
  Degraded: "False NotFounded: there are no members yet"
---
title: "a slot above the wanted ones whose volume can't be checked: the message says why it matters"
given:
  spec: { replicas: 1 }
  status: { clusterId: null }
  slots:
    - { says: blank a }
    - { says: silent 20, replica: Unschedulable }
steps: []
conditions:
  Available: "False PodUnschedulable: the cluster is not bootstrapped yet: processes are not running: slot 1 (Unschedulable); spec.replicas is 1, but the volumes above may hold a cluster: they have to be checked first"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slot 1 (Unschedulable)"
  Degraded: "True PodUnschedulable: processes are not running: slot 1 (Unschedulable); spec.replicas is 1, but the volumes above may hold a cluster: they have to be checked first"
---
title: "the node of an unchecked disk is unreachable: it is reported"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: silent 900, node: unreachable 900 }
    - { says: blank b }
    - { says: blank c }
steps: []
conditions:
  Available: "False NodeUnreachable: the cluster is not bootstrapped yet: the node of slot 0 is unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slot 0"
  Degraded: "True NodeUnreachable: the node of slot 0 is unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service"
---
title: "the node of the first member is unreachable: it is reported"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots:
    - { says: silent 900, node: unreachable 900 }
    - { says: blank b }
    - { says: blank c }
steps: []
conditions:
  Available: "False NodeUnreachable: the cluster is not bootstrapped yet: the node of slot 0 is unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service"
  Progressing: "True Bootstrapping: waiting for member a, the first of cluster c1"
  Degraded: "True NodeUnreachable: the node of slot 0 is unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service"
---
title: "an adoption waits for unreachable nodes: they are reported"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: member a }
    - { says: silent 900, node: unreachable 900 }
    - { says: silent 900, node: unreachable 900 }
steps: []
conditions:
  Available: "False NodeUnreachable: the cluster on the disks is not adopted yet: the nodes of slots 1, 2 are unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "True NodeUnreachable: the nodes of slots 1, 2 are unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service"
---
title: "the status is older than the disks, and the first member was replaced: its cluster is adopted"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  configuration: { voters: a2 b c }
  slots: [ { says: member a2 }, { says: member b }, { says: member c } ]
steps:
  - "recordClusterId c1 # adopt cluster c1 with 3 voters"
conditions:
  Progressing: "True Adopting: adopt cluster c1 with 3 voters"
---
title: "the first member is blank again, and others are in its cluster: nothing is bootstrapped"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots: [ { says: blank a }, { says: member b }, { says: member c } ]
steps: []
conditions:
  Available: "False NotFounded: the cluster on the disks is not adopted yet: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "False NotFounded: the members are not known yet"
---
title: "kept claims: a damaged disk may have the only keys, so nobody is advised to delete it"
given:
  spec: { replicas: 1 }
  status: { clusterId: null }
  slots: [ { says: damaged, replica: CrashLoop }, { says: removed b@9 }, { says: removed c@9 } ]
steps: []
conditions:
  Available: "False NoQuorum: the cluster on the disks is not adopted yet: no member can start, because the data is damaged in slot 0 (CrashLoop). Keep the claims until you have restored a backup (docs/guide/backup.md) or salvaged the keys (docs/guide/salvage.md)"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "True NoQuorum: no member can start, because the data is damaged in slot 0 (CrashLoop). Keep the claims until you have restored a backup (docs/guide/backup.md) or salvaged the keys (docs/guide/salvage.md)"
---
title: "the first member is blank again, and a removed disk shows that its cluster has served: nothing is bootstrapped"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots: [ { says: blank a }, { says: silent 5 }, { says: removed c@9 } ]
steps: []
conditions:
  Available: "False NotFounded: the cluster on the disks is not adopted yet: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "False NotFounded: the members are not known yet"
---
title: "the status is older than the disks, and one member of three is left: the missing majority is explained"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots: [ { says: blank a2 }, { says: leaderless b 400 }, { says: blank c2 } ]
steps: []
conditions:
  Available: "False NoQuorum: the cluster on the disks is not adopted yet: all disks were checked, and the members in slot 1 can't elect a leader; the disks in slots 0, 2 belong to no member: if the majority was there, restore the original volumes, or save the keys with `rstore export --serializable` in a member's pod (for 0.1.0, see \"Export from 0.1.0\" in docs/guide/running.md), check the file with `rstore import --dry-run`, and only then delete the resource and its claims"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "True NoQuorum: all disks were checked, and the members in slot 1 can't elect a leader; the disks in slots 0, 2 belong to no member: if the majority was there, restore the original volumes, or save the keys with `rstore export --serializable` in a member's pod (for 0.1.0, see \"Export from 0.1.0\" in docs/guide/running.md), check the file with `rstore import --dry-run`, and only then delete the resource and its claims"
---
title: "the first member is not confirmed, and a disk is damaged: nobody is advised to delete it"
given:
  spec: { replicas: 1 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots: [ { says: damaged, replica: CrashLoop } ]
steps: []
conditions:
  Available: "False NoQuorum: the cluster is not bootstrapped yet: no member can start, because the data is damaged in slot 0 (CrashLoop). Keep the claims until you have restored a backup (docs/guide/backup.md) or salvaged the keys (docs/guide/salvage.md)"
  Degraded: "True NoQuorum: no member can start, because the data is damaged in slot 0 (CrashLoop). Keep the claims until you have restored a backup (docs/guide/backup.md) or salvaged the keys (docs/guide/salvage.md)"
---
title: "the first member is blank, and silent disks may have its cluster: nothing is bootstrapped (B3)"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots: [ { says: blank a }, { says: silent 5 }, { says: silent 5 } ]
steps: []
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: waiting for replicas to report whether their disks have data: slots 1, 2"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slots 1, 2"
  Degraded: "False NotFounded: there are no members yet"
---
title: "the first member is blank, and damaged disks may have its cluster: nothing is bootstrapped (B3)"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots: [ { says: blank a }, { says: damaged, replica: CrashLoop }, { says: blank c } ]
steps: []
conditions:
  Available: "False PodCrashLoop: the cluster is not bootstrapped yet: processes are not running: slot 1 (CrashLoop)"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slot 1 (CrashLoop)"
  Degraded: "True PodCrashLoop: processes are not running: slot 1 (CrashLoop)"
---
title: "kept claims: the adoption waits for disks that may belong to another cluster"
given:
  spec: { replicas: 1 }
  status: { clusterId: null }
  configuration: { voters: a }
  slots: [ { says: member a }, { says: silent 5 }, { says: silent 599 } ]
steps: []
conditions:
  Progressing: "True Adopting: cluster c1 serves, but disks that belong to none of its members may have another cluster: waiting for slots 1, 2"
  Degraded: "True MemberUnreachable: processes run, but don't answer the operator: slot 2. Look at their logs, and check that the operator can reach their port for members"
---
title: "kept claims: the adoption does not wait for such a disk past the deadline"
given:
  spec: { replicas: 1 }
  status: { clusterId: null }
  configuration: { voters: a }
  slots: [ { says: member a }, { says: silent 600, replica: Unschedulable } ]
steps:
  - "recordClusterId c1 # adopt cluster c1 with 1 voter"
conditions:
  Progressing: "True Adopting: adopt cluster c1 with 1 voter"
---
title: "kept claims: the adoption waits past the deadline for a disk that it would delete"
given:
  spec: { replicas: 1, whenScaled: Delete }
  status: { clusterId: null }
  configuration: { voters: a }
  slots: [ { says: member a }, { says: silent 600, replica: Unschedulable } ]
steps: []
conditions:
  Progressing: "True Adopting: cluster c1 serves, but disks that belong to none of its members may have another cluster: waiting for slot 1 (Unschedulable)"
  Degraded: "True PodUnschedulable: processes are not running: slot 1 (Unschedulable)"
---
title: "kept claims: the adoption waits neither for the disk of a member nor for a claim without a volume"
given:
  spec: { replicas: 4 }
  status: { clusterId: null }
  configuration: { voters: a b c, dead: c }
  slots: [ { says: member a }, { says: member b }, { says: silent 5 }, { says: silent 5, claim: unbound } ]
steps:
  - "recordClusterId c1 # adopt cluster c1 with 3 voters"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Adopting: adopt cluster c1 with 3 voters"
  Degraded: "True MembersNotReady: not alive or not caught up: store-2"
---
title: "before an adoption, a silent claim is not called that of another cluster"
given:
  spec: { replicas: 1 }
  status: { clusterId: null, foreignSlots: [ 0 ] }
  slots: [ { says: silent 5, replica: Starting } ]
steps: []
conditions:
  Available: "False TwoClusters: the cluster is not bootstrapped yet: the disks belonged to different clusters, and a replica no longer answers: slot 0 (Starting). Its claim may have the data that you want, so no cluster is adopted until it answers or you delete the claim"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slot 0 (Starting)"
  Degraded: "True TwoClusters: the disks belonged to different clusters, and a replica no longer answers: slot 0 (Starting). Its claim may have the data that you want, so no cluster is adopted until it answers or you delete the claim"
---
title: "kept claims: the adoption waits without a deadline for a disk that had another cluster"
given:
  spec: { replicas: 1 }
  status: { clusterId: null, foreignSlots: [ 1 ] }
  configuration: { voters: a }
  slots:
    - { says: member a }
    - { says: silent 600, replica: Unschedulable }
steps: []
conditions:
  Progressing: "True Adopting: cluster c1 serves, but disks that belong to none of its members may have another cluster: waiting for slot 1 (Unschedulable)"
  Degraded: "True PodUnschedulable: processes are not running: slot 1 (Unschedulable); the disks belonged to different clusters, and a replica no longer answers: slot 1 (Unschedulable). Its claim may have the data that you want, so no cluster is adopted until it answers or you delete the claim"
---
title: "running replicas of a new store that don't answer for a minute are trouble"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  slots:
    - { says: silent 60 }
    - { says: silent 60 }
    - { says: silent 59 }
steps: []
conditions:
  Available: "False MemberUnreachable: the cluster is not bootstrapped yet: processes run, but don't answer the operator: slots 0, 1. Look at their logs, and check that the operator can reach their port for members"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slots 0, 1, 2"
  Degraded: "True MemberUnreachable: processes run, but don't answer the operator: slots 0, 1. Look at their logs, and check that the operator can reach their port for members"
---
title: "a running replica that does not answer is reported before an adoption, too"
given:
  spec: { replicas: 2 }
  status: { clusterId: null }
  slots:
    - { says: leaderless a 60 }
    - { says: silent 60 }
steps: []
conditions:
  Available: "False MemberUnreachable: the cluster on the disks is not adopted yet: processes run, but don't answer the operator: slot 1. Look at their logs, and check that the operator can reach their port for members"
  Progressing: "True Adopting: the disks belong to cluster c1: waiting until its replicas run and their leader reports the members"
  Degraded: "True MemberUnreachable: processes run, but don't answer the operator: slot 1. Look at their logs, and check that the operator can reach their port for members"
---
title: "a crashing pod is reported while the first member does not answer"
given:
  spec: { replicas: 2 }
  status: { clusterId: null, bootstrap: { clusterId: c1, memberId: a } }
  slots:
    - { says: silent 60, replica: CrashLoop }
    - { says: blank b }
steps: []
conditions:
  Available: "False PodCrashLoop: the cluster is not bootstrapped yet: processes are not running: slot 0 (CrashLoop)"
  Progressing: "True Bootstrapping: waiting for member a, the first of cluster c1"
  Degraded: "True PodCrashLoop: processes are not running: slot 0 (CrashLoop)"
