title: "Retain: claims are kept"
given:
  deleting: true
  configuration: { voters: a b c }
steps:
  - "finishDeletion # claims are kept"
conditions:
  Progressing: "True Deleting: the store is being deleted; claims are kept"
---
title: "Delete: processes are ended before claims"
given:
  deleting: true
  spec: { whenDeleted: Delete }
  configuration: { voters: a b c }
steps:
  - "stopSlots from 0 # the store is being deleted, with its claims"
conditions:
  Progressing: "True Deleting: waiting for all processes to end"
---
title: "Delete: processes on lost nodes are not waited for, on an unreachable one after the deadline"
given:
  deleting: true
  spec: { replicas: 4, whenDeleted: Delete, replaceAfterSeconds: 300 }
  slots:
    - { says: silent 400, kept: false, replica: deleting, node: unreachable 300 }
    - { says: silent 400, kept: false, replica: deleting, node: unreachable 299 }
    - { says: silent 400, kept: false, replica: deleting, node: gone }
    - { says: silent 400, kept: false, replica: deleting }
steps:
  - "stopSlots from 0 # the store is being deleted, with its claims"
  - "restartSlot 0 pod-0 force # the store is being deleted, and the node of the process is unreachable"
  - "restartSlot 2 pod-2 force # the store is being deleted, and the node of the process is gone"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Deleting: waiting for all processes to end. Those on unreachable nodes, in slots 0, 1, are given up after 300 s"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "Delete: all claims are deleted, even those of earlier members"
given:
  deleting: true
  spec: { replicas: 1, whenDeleted: Delete }
  slots:
    - { says: silent 9, replica: none }
    - { says: silent 9, replica: none }
    - { says: silent 9, replica: none, claim: deleting }
steps:
  - "deleteClaim 0 claim-0 # the store is deleted, and spec.storage.whenDeleted is Delete"
  - "deleteClaim 1 claim-1 # the store is deleted, and spec.storage.whenDeleted is Delete"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Deleting: deletes 3 claims"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "Delete: the deletion is finished when no claim is left"
given:
  deleting: true
  spec: { replicas: 1, whenDeleted: Delete }
  slots: []
steps:
  - "finishDeletion # no claim with its labels is left"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Deleting: the store is being deleted; no claim with its labels is left"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "Delete: a paused store is deleted, too (E24)"
given:
  deleting: true
  spec: { replicas: 1, paused: true, whenDeleted: Delete }
  slots: []
steps:
  - "finishDeletion # no claim with its labels is left"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Deleting: the store is being deleted; no claim with its labels is left"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "Delete: claims of two clusters are kept"
given:
  deleting: true
  spec: { replicas: 2, whenDeleted: Delete }
  slots:
    - { says: member a }
    - { says: foreign x }
steps:
  - "finishDeletion # claims are kept: they carry data of more than one cluster"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Deleting: the store is being deleted; claims are kept: they carry data of more than one cluster"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "Delete: claims of two clusters are kept, also if the store is stopped"
given:
  deleting: true
  spec: { replicas: 2, paused: true, whenDeleted: Delete }
  status: { foreignSlots: [ 1 ] }
  slots: [ { says: silent 9, replica: none }, { says: silent 9, replica: none } ]
steps:
  - "finishDeletion # claims are kept: they carry data of more than one cluster"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Deleting: the store is being deleted; claims are kept: they carry data of more than one cluster"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "Delete: a claim of another cluster that was replaced since keeps no claim"
given:
  deleting: true
  spec: { replicas: 1, whenDeleted: Delete }
  status: { foreignSlots: [ 0 ] }
  slots: [ { says: silent 9, replica: none, claim: unbound } ]
steps:
  - "deleteClaim 0 claim-0 # the store is deleted, and spec.storage.whenDeleted is Delete"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Deleting: deletes 1 claim"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "Delete: no claim is deleted while the StatefulSet still asks for a pod"
given:
  deleting: true
  spec: { replicas: 2, whenDeleted: Delete }
  slots:
    - { says: silent 9, replica: none }
    - { says: silent 9, replica: none, kept: true }
steps:
  - "stopSlots from 0 # the store is being deleted, with its claims"
conditions:
  Available: "Unknown NotObserved: no member answered the operator with a majority"
  Progressing: "True Deleting: waiting for all processes to end"
  Degraded: "Unknown NotObserved: no member answered the operator with a majority"
---
title: "Delete: a process on a lost node is not removed by force before its slot is stopped"
given:
  deleting: true
  spec: { whenDeleted: Delete }
  configuration: { voters: a b c }
  slots:
    - { says: member a }
    - { says: member b, node: out-of-service tolerated }
    - { says: member c }
steps:
  - "stopSlots from 0 # the store is being deleted, with its claims"
conditions:
  Progressing: "True Deleting: waiting for all processes to end"
