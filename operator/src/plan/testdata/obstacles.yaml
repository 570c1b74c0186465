title: "the budget's name is taken: every other step is taken"
given:
  spec: { replicas: 3 }
  obstacles: [ budget ]
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: member b }, { says: silent 5, replica: none } ]
steps:
  - "startSlot 2 # the slot needs a replica"
conditions:
  Available: "True Serving: 2 of 3 voters are alive and caught up"
  Progressing: "True StartingReplicas: replicas are being started; the process of slot 2 is starting"
  Degraded: "True NameTaken: the name of an object is taken: budget"
---
title: "the budget's name is free soon: a change of voters waits for the budget"
given:
  spec: { replicas: 3 }
  status: { scaleOut: { generation: 1, target: 3, from: 1, startedTime: "1970-01-01T02:40:00.000Z", givenUp: 0, keptClaims: [] } }
  configuration: { voters: a, learners: b c }
  obstacles: [ budget passing ]
steps: []
conditions:
  Progressing: "True ScalingOut: scale out from 1 to 3 replicas; promote to voters: b (slot 1), c (slot 2); the name of an object is taken: budget"
---
title: "another Service has the client's name: the plan goes on, and the condition names it last"
given:
  obstacles: [ nothing ]
  configuration: { voters: a b c }
  template: { wanted: h2 }
  drift: [ ServiceAccount demo ]
steps:
  - "correctObject ServiceAccount demo # ServiceAccount demo differs from the spec"
  - "setTemplate h2 # a rolling change begins"
  - "latch Restart slot 1 pod-1 @10 # slot 1 has an old template"
  - "restartSlot 1 pod-1 evict # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1, 2"
  Degraded: "True NameTaken: the name of an object is taken: nothing"
---
title: "the peer Service's name is taken before there is a cluster: nothing is started"
given:
  spec: { replicas: 3 }
  status: { clusterId: null }
  obstacles: [ bootstrap ]
  slots: []
  template: { current: null }
steps: []
conditions:
  Available: "False NameTaken: the cluster is not bootstrapped yet: the name of an object is taken: bootstrap"
  Progressing: "True WaitingForBlankDisks: waiting for replicas to report whether their disks have data: slots 0, 1, 2"
  Degraded: "True NameTaken: the name of an object is taken: bootstrap"
---
title: "the peer Service's name is taken from members that know each other: the plan goes on"
given:
  obstacles: [ bootstrap ]
  configuration: { voters: a b c }
  template: { wanted: h2 }
steps:
  - "setTemplate h2 # a rolling change begins"
  - "latch Restart slot 1 pod-1 @10 # slot 1 has an old template"
  - "restartSlot 1 pod-1 evict # slot 1 has an old template"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1, 2"
  Degraded: "True NameTaken: the name of an object is taken: bootstrap"
---
title: "the StatefulSet's name is taken: no process is ended that nothing would replace"
given:
  obstacles: [ processes ]
  configuration: { voters: a b c }
  template: { wanted: h2 }
  drift: [ Service demo-peers ]
steps:
  - "correctObject Service demo-peers # Service demo-peers differs from the spec"
conditions:
  Progressing: "True Rolling: processes are being replaced one at a time; left: slots 0, 1, 2"
  Degraded: "True NameTaken: the name of an object is taken: processes"
---
title: "an obstacle that is being removed is progress"
given:
  obstacles: [ processes passing ]
  configuration: { voters: a b c }
steps: []
conditions:
  Progressing: "True NameTaken: the name of an object is taken: processes"
---
title: "a paused store ignores an obstacle that is being removed"
given:
  spec: { paused: true }
  obstacles: [ processes passing ]
  configuration: { voters: a b c }
steps: []
conditions:
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
---
title: "a paused store reports an obstacle that a person has to remove"
given:
  spec: { paused: true }
  obstacles: [ processes ]
  configuration: { voters: a b c }
steps: []
conditions:
  Progressing: "False Paused: spec.paused is set: only the disruption budget is updated"
  Degraded: "True NameTaken: the name of an object is taken: processes"
---
title: "a store that is being deleted needs none of its names"
given:
  deleting: true
  obstacles: [ processes, budget ]
  configuration: { voters: a b c }
steps:
  - "finishDeletion # claims are kept"
conditions:
  Progressing: "True Deleting: the store is being deleted; claims are kept"
---
title: "a change of voters waits for the budget if only the peer Service's name is taken (E18)"
given:
  obstacles: [ bootstrap ]
  spec: { replicas: 2 }
  configuration: { voters: a b c }
steps:
  - "setBudget 3 of 0 1 2 # evictions must leave 3 of the voters in slots 0, 1, 2"
conditions:
  Progressing: "True ScalingIn: scale in to 2 replicas: remove c (slot 2)"
  Degraded: "True NameTaken: the name of an object is taken: bootstrap"
