title: "the leader's disk is almost full: puts are refused until it has handed over (B11)"
given:
  configuration: { voters: a b c, leader: a }
  slots: [ { says: no-room a }, { says: member b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DiskFull: puts are refused because the disk is almost full: slot 0; delete keys and compact the history (spec.compaction, `rstore compact REVISION`), remove other files from the disk, or raise spec.storage.size"
---
title: "a follower's disk is full: puts are served"
given:
  configuration: { voters: a b c, leader: b }
  slots: [ { says: no-room a }, { says: member b }, { says: member c } ]
steps: []
conditions:
  Degraded: "True DiskFull: the disk is almost full: slot 0. Puts are served as long as another member leads; delete keys and compact the history (spec.compaction, `rstore compact REVISION`), remove other files from the disk, or raise spec.storage.size"
