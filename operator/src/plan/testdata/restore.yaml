title: "a new store with restoreFrom starts its processes and asks all disks first"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null }
  slots:
    - { says: blank a }
    - { says: blank b }
    - { says: silent 5, replica: Starting }
steps: []
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: waiting for replicas to report whether their disks have data: slot 2 (Starting)"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slot 2 (Starting)"
  Degraded: "False NotFounded: there are no members yet"
---
title: "when all disks are blank, the restore is recorded, and no empty cluster is bootstrapped"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null }
  slots: [ { says: blank a }, { says: blank b }, { says: blank c } ]
steps:
  - "recordRestore # all disks are blank: the backup is restored in slot 0"
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: all disks are blank: the backup is restored in slot 0"
  Progressing: "True Restoring: all disks are blank: the backup is restored in slot 0"
  Degraded: "False NotFounded: there are no members yet"
---
title: "the process in slot 0 starts again to restore the backup"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  slots: [ { says: blank a }, { says: blank b }, { says: blank c } ]
steps:
  - "restartSlot 0 pod-0 delete # the process starts again to restore the backup"
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: the process starts again to restore the backup"
  Progressing: "True Restoring: the process starts again to restore the backup"
  Degraded: "False NotFounded: there are no members yet"
---
title: "nothing else happens during the restore, however long it takes"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  slots: [ { says: silent 900, replica: Starting, restores: true }, { says: blank b }, { says: blank c } ]
steps: []
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: the backup is being restored in slot 0"
  Progressing: "True Restoring: the backup is being restored in slot 0"
  Degraded: "False NotFounded: there are no members yet"
---
title: "a running restore is not reported as a replica that does not answer"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  slots: [ { says: silent 900, restores: true }, { says: blank b }, { says: blank c } ]
steps: []
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: the backup is being restored in slot 0"
  Progressing: "True Restoring: the backup is being restored in slot 0"
  Degraded: "False NotFounded: there are no members yet"
---
title: "a restore that fails is reported"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  slots: [ { says: silent 20, replica: CrashLoop, restores: true }, { says: blank b }, { says: blank c } ]
steps: []
conditions:
  Available: "False PodCrashLoop: the cluster is not bootstrapped yet: processes are not running: slot 0 (CrashLoop)"
  Progressing: "True Restoring: the backup is being restored in slot 0: CrashLoop"
  Degraded: "True PodCrashLoop: processes are not running: slot 0 (CrashLoop)"
---
title: "another restoreFrom ends a restore that fails"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  slots: [ { says: silent 20, replica: CrashLoop }, { says: blank b }, { says: blank c } ]
steps:
  - "restartSlot 0 pod-0 delete # the process starts again to restore the backup"
conditions:
  Available: "False PodCrashLoop: the cluster is not bootstrapped yet: processes are not running: slot 0 (CrashLoop)"
  Progressing: "True Restoring: the process starts again to restore the backup"
  Degraded: "True PodCrashLoop: processes are not running: slot 0 (CrashLoop)"
---
title: "a spec without restoreFrom ends a restore that fails"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  slots: [ { says: silent 20, replica: CrashLoop, restores: false }, { says: blank b }, { says: blank c } ]
steps:
  - "restartSlot 0 pod-0 delete # the process starts again without a backup"
conditions:
  Available: "False PodCrashLoop: the cluster is not bootstrapped yet: processes are not running: slot 0 (CrashLoop)"
  Progressing: "True Restoring: the process starts again without a backup"
  Degraded: "True PodCrashLoop: processes are not running: slot 0 (CrashLoop)"
---
title: "the restored cluster is adopted"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  slots: [ { says: member a, restores: true }, { says: blank b }, { says: blank c } ]
  configuration: { voters: a }
steps:
  - "recordClusterId c1 # adopt cluster c1 with 1 voter"
conditions:
  Progressing: "True Adopting: adopt cluster c1 with 1 voter"
---
title: "kept volumes with a cluster are adopted, and nothing is restored"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null }
  configuration: { voters: a b c }
steps:
  - "recordClusterId c1 # adopt cluster c1 with 3 voters. spec.restoreFrom is ignored: to restore the backup instead, delete the store and its claims"
conditions:
  Progressing: "True Adopting: adopt cluster c1 with 3 voters. spec.restoreFrom is ignored: to restore the backup instead, delete the store and its claims"
---
title: "a store that has lost its disks is not restored by itself"
given:
  spec: { replicas: 3, restores: true }
  slots: [ { says: blank d }, { says: blank e }, { says: blank f } ]
steps: []
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "Unknown NotObserved: no member answered the operator with a majority"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "a restore can't begin because the pod's Secret is missing: it is reported after ten minutes"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  slots: [ { says: silent 900, replica: Starting, restores: true, warning: "secret keys not found" }, { says: blank b }, { says: blank c } ]
steps: []
conditions:
  Available: "False PodStuck: the cluster is not bootstrapped yet: the process of slot 0 has not started for ten minutes: secret keys not found"
  Progressing: "True Restoring: the backup is being restored in slot 0: Starting: secret keys not found"
  Degraded: "True PodStuck: the process of slot 0 has not started for ten minutes: secret keys not found"
---
title: "a process that still needs the Secret of a finished restore, and can't start, is replaced"
given:
  spec: { replicas: 3, restores: true }
  status: { restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  configuration: { voters: a b c, leader: b, dead: a }
  slots: [ { says: silent 90, replica: Starting, restores: true, warning: "secret keys not found" }, { says: member b }, { says: member c } ]
steps:
  - "restartSlot 0 pod-0 delete # the process serves nothing, and its restore is no longer needed"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; the process of slot 0 has not started yet: secret keys not found"
  Degraded: "True Rolling: not alive or not caught up: store-0"
---
title: "the status is lost, and the only process needs the Secret of a finished restore: it is replaced"
given:
  spec: { replicas: 1, restores: true }
  status: { clusterId: null }
  slots: [ { says: silent 90, replica: Starting, restores: true, warning: "secret keys not found" } ]
steps:
  - "restartSlot 0 pod-0 delete # the process serves nothing, and its restore is no longer needed"
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: processes that serve nothing are being restarted with the new template"
  Progressing: "True Rolling: processes that serve nothing are being restarted with the new template; waiting for replicas to report whether their disks have data: slot 0 (Starting: secret keys not found)"
  Degraded: "False NotFounded: there are no members yet"
---
title: "the status is lost while a process restores a backup: it is left alone"
given:
  spec: { replicas: 1, restores: true }
  status: { clusterId: null }
  slots: [ { says: silent 90, replica: Starting, restores: true } ]
steps: []
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: waiting for replicas to report whether their disks have data: slot 0 (Starting)"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slot 0 (Starting)"
  Degraded: "False NotFounded: there are no members yet"
---
title: "a process that has restored a backup is left alone while it serves"
given:
  spec: { replicas: 3, restores: true }
  status: { restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  configuration: { voters: a b c }
  slots: [ { says: member a, restores: true }, { says: member b }, { says: member c } ]
steps: []
---
title: "the node of the restore is unreachable: it is reported"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  slots:
    - { says: silent 900, node: unreachable 900, replica: Starting, restores: true }
    - { says: blank b }
    - { says: blank c }
steps: []
conditions:
  Available: "False NodeUnreachable: the cluster is not bootstrapped yet: the node of slot 0 is unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service"
  Progressing: "True Restoring: the backup is being restored in slot 0"
  Degraded: "True NodeUnreachable: the node of slot 0 is unreachable. If a machine is off for good, delete its node or taint it with node.kubernetes.io/out-of-service"
---
title: "a restored cluster is adopted without waiting for the disks that were blank before"
given:
  spec: { replicas: 2, restores: true }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:00.000Z" } }
  configuration: { voters: a }
  slots: [ { says: member a }, { says: silent 5 } ]
steps:
  - "recordClusterId c1 # adopt cluster c1 with 1 voter"
conditions:
  Progressing: "True Adopting: adopt cluster c1 with 1 voter"
---
title: "a process that is ending is not restarted again for the restore"
given:
  spec: { replicas: 3, restores: true }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
  slots:
    - { says: blank a, replica: deleting }
    - { says: blank b }
    - { says: blank c }
steps: []
conditions:
  Available: "False NotFounded: the cluster is not bootstrapped yet: the backup is being restored in slot 0"
  Progressing: "True Restoring: the backup is being restored in slot 0"
  Degraded: "False NotFounded: there are no members yet"
---
title: "after a restore was withdrawn, blank disks are bootstrapped without another restart"
given:
  spec: { replicas: 3 }
  status: { clusterId: null, restore: { startedTime: "1970-01-01T02:46:40.000Z" } }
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
