title: "a clone of a voter's disk in a new slot is not taken for that voter"
given:
  spec: { replicas: 4 }
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: member b }, { says: member c }, { says: leaderless b, problems: [ another process of this member answers ] } ]
steps: []
conditions:
  Degraded: "True DiskCopied: the disks in slots 1, 3 are copies of one disk, that of member b. Nothing is changed until you delete claim and pod of slot 3, which the other members refuse"
---
title: "a voter is not removed because of an old copy above the wanted slots"
given:
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: member b }, { says: member c }, { says: refused b } ]
steps: []
conditions:
  Degraded: "True DiskCopied: the disks in slots 1, 3 are copies of one disk, that of member b. Nothing is changed until you delete claim and pod of slot 3, which the other members refuse"
---
title: "the original is to be deleted if the members refuse it"
given:
  spec: { replicas: 4 }
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: leaderless b, problems: [ another process of this member answers ] }, { says: member c }, { says: member b } ]
steps: []
conditions:
  Degraded: "True DiskCopied: the disks in slots 1, 3 are copies of one disk, that of member b. Nothing is changed until you delete claim and pod of slot 1, which the other members refuse"
---
title: "copies of the only voter all serve, and no claim is named"
given:
  spec: { replicas: 2 }
  configuration: { voters: a }
  slots: [ { says: member a }, { says: member a } ]
steps: []
conditions:
  Degraded: "True DiskCopied: the disks in slots 0, 1 are copies of one disk, that of member a. Clients can reach more than one of them, and may miss what they have written. Nothing is changed until only one of these claims is left"
---
title: "copies of a blank disk are not bootstrapped"
given:
  spec: { replicas: 2 }
  status: { clusterId: null }
  slots: [ { says: blank a }, { says: blank a } ]
steps: []
conditions:
  Available: "False DiskCopied: the cluster is not bootstrapped yet: the disks in slots 0, 1 are copies of one disk, that of member a. Nothing is changed until only one of these claims is left"
  Degraded: "True DiskCopied: the disks in slots 0, 1 are copies of one disk, that of member a. Nothing is changed until only one of these claims is left"
---
title: "a process of a member outside of the store is reported"
given:
  configuration: { voters: a b c }
  slots: [ { says: member a }, { says: leaderless b, problems: [ another process of this member answers ] }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DiskCopied: the other members refuse the replica in slot 1: another process of this member answers"
