title: "a member that may not write to its data directory is reported while it still serves"
given:
  configuration: { voters: a b c, leader: a }
  slots: [ { says: member a }, { says: denied-directory b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DirectoryNotWritable: a replica may no longer write to its data directory: slot 1. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
---
title: "members that have lost their data directories are reported first"
given:
  configuration: { voters: a b c, leader: a }
  slots: [ { says: lost-directory a }, { says: denied-directory b }, { says: lost-directory c } ]
steps: []
conditions:
  Degraded: "True DirectoryLost: the data directory was deleted, unmounted or replaced under a running replica: slots 0, 2. Such a replica can end at any time, and then loses its data: if these are a majority, save the keys now (`rstore export`), before you end any replica; a replica may no longer write to its data directory: slot 1. It can end at any time, and fail to start: give the directory and all its files back to the replica's user (`rstore status` names the path)"
