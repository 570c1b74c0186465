# Made by npm run generate from charts/monitoring.
groups:
  - name: rstore.recording
    rules:
      - record: store:rstore_rpc_requests:rate5m
        expr: sum by (namespace, store) (rate(rstore_rpc_requests_total{service=~"rstore.v1.KvService|etcdserverpb.KV|plain"}[5m]))
      - record: store:rstore_rpc_request_failures:ratio_rate5m
        expr: sum by (namespace, store) (rate(rstore_rpc_requests_total{service=~"rstore.v1.KvService|etcdserverpb.KV|plain",code=~"unavailable|internal|deadline_exceeded|unknown|data_loss"}[5m])) / (store:rstore_rpc_requests:rate5m > 0)
      - record: store:rstore_rpc_request_duration_seconds:p99
        expr: histogram_quantile(0.99, sum by (namespace, store, le) (rate(rstore_rpc_request_duration_seconds_bucket{service=~"rstore.v1.KvService|etcdserverpb.KV|plain",method!="RangeStream"}[5m])))
      - record: store:rstore_raft_proposals_failed:ratio_rate5m
        expr: sum by (namespace, store) (rate(rstore_raft_proposals_failed_total{reason=~"not-leader|no-leader|no-quorum|deadline-exceeded|outcome-unknown|not-ready|internal|other"}[5m])) / ((sum by (namespace, store) (rate(rstore_raft_proposals_committed_total[5m])) + sum by (namespace, store) (rate(rstore_raft_proposals_failed_total{reason=~"not-leader|no-leader|no-quorum|deadline-exceeded|outcome-unknown|not-ready|internal|other"}[5m]))) > 0)
      - record: replica:rstore_storage_store_used:ratio
        expr: max by (namespace, store, replica) (rstore_storage_store_used_bytes / rstore_storage_store_quota_bytes)
      - record: replica:rstore_storage_disk_used:ratio
        expr: 1 - min by (namespace, store, replica) (rstore_storage_disk_available_bytes / rstore_storage_disk_size_bytes)
      - record: store:rstore_raft_commit_duration_seconds:p99
        expr: histogram_quantile(0.99, sum by (namespace, store, le) (rate(rstore_raft_commit_duration_seconds_bucket[5m])))
      - record: replica:rstore_raft_apply_duration_seconds:p99
        expr: histogram_quantile(0.99, sum by (namespace, store, replica, le) (rate(rstore_raft_apply_duration_seconds_bucket[5m])))
      - record: replica:rstore_storage_log_flush_duration_seconds:p99
        expr: histogram_quantile(0.99, sum by (namespace, store, replica, le) (rate(rstore_storage_log_flush_duration_seconds_bucket[5m])))
      - record: replica:rstore_storage_store_flush_duration_seconds:p99
        expr: histogram_quantile(0.99, sum by (namespace, store, replica, le) (rate(rstore_storage_store_flush_duration_seconds_bucket[5m])))
      - record: replica:rstore_process_event_loop_delay_seconds:p99
        expr: histogram_quantile(0.99, sum by (namespace, store, replica, le) (rate(rstore_process_event_loop_delay_seconds_bucket[5m])))
  - name: rstore.store
    rules:
      - alert: RstoreStoreDown
        expr: sum by (namespace, store) (up{job="rstore"}) == 0 or (count by (namespace, store) (last_over_time(up{job="rstore"}[1h])) unless on (namespace, store) up{job="rstore"} == 1) and on (namespace, store) rstore_operator_store_info or (count by (namespace, store) (last_over_time(up{job="rstore"}[1h])) unless on (namespace, store) up{job="rstore"} == 1) unless on () rstore_operator_is_leader == 1 or max by (namespace, store) (rstore_operator_store_condition{condition="Available",status="False"}) == 1 unless on (namespace, store) (rstore_operator_store_info{cluster=""} or up{job="rstore"} == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} is down"
          description: No replica of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} can be scraped, or the operator reports that none is available.
          runbook: docs/runbooks/store.md#rstorestoredown
      - alert: RstoreNoLeader
        expr: max by (namespace, store) (rstore_raft_has_leader) == 0 unless on (namespace, store) (min by (namespace, store) (max by (namespace, store, replica) (rstore_replica_role{role="uninitialized"})) == 1 unless on (namespace, store) rstore_operator_store_info{cluster!=""})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} has no leader"
          description: "No replica of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} that can be scraped knows a leader: writes and linearizable reads wait or fail."
          runbook: docs/runbooks/store.md#rstorenoleader
      - alert: RstoreSeveralLeaders
        expr: sum by (namespace, store) (max by (namespace, store, replica) (rstore_raft_is_leader)) > 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} has several leaders"
          description: "{{ $value }} replicas of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} have reported for five minutes that they lead. A leader that is cut off steps down within seconds."
          runbook: docs/runbooks/store.md#rstoreseveralleaders
      - alert: RstoreOneLossFromOutage
        expr: max by (namespace, store) (rstore_raft_failures_tolerated) == 0 and on (namespace, store) max by (namespace, store) (rstore_raft_configuration_members{kind="voter"} unless on (namespace, store, replica) rstore_replica_role{role="removed"} == 1) > 2
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} is one loss away from an outage"
          description: "The leader of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} hears from just a majority of the voters: losing one more stops all writes."
          runbook: docs/runbooks/store.md#rstoreonelossfromoutage
      - alert: RstoreLeaderChangesOften
        expr: max by (namespace, store) (floor(increase(rstore_raft_leader_changes_total[15m]))) > 3
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} changes its leader often"
          description: The leader of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} changed {{ $value | printf "%.0f" }} times in 15 minutes; each change stops writes for about a second.
          runbook: docs/runbooks/store.md#rstoreleaderchangesoften
      - alert: RstoreStoreDegraded
        expr: max by (namespace, store) (rstore_operator_store_condition{condition="Degraded",status="True"} or rstore_operator_store_condition{condition="Available",status!="True"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} is degraded"
          description: The operator has reported for 15 minutes that {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} is not at full strength (Degraded is True, or Available is not). The message of the condition says why.
          runbook: docs/runbooks/store.md#rstorestoredegraded
      - alert: RstoreChangeStalled
        expr: time() - max by (namespace, store, kind) (rstore_operator_store_change_started_timestamp_seconds) > 900 or on (namespace, store) min by (namespace, store) (min_over_time(rstore_operator_store_condition{condition="Progressing",status="True"}[1h])) * 3600 > 0 and on (namespace, store) rstore_operator_store_condition{condition="Progressing",status="True"} offset 1h
        labels:
          severity: warning
        annotations:
          summary: A change of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} makes no progress
          description: The operator has been changing {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} for {{ $value | humanizeDuration }} or longer. The message of the condition Progressing says what it waits for; no other change begins meanwhile.
          runbook: docs/runbooks/store.md#rstorechangestalled
      - alert: RstoreBackupLate
        expr: time() - max by (namespace, store) (rstore_operator_store_backup_newest_timestamp_seconds) > on (namespace, store) 2 * max by (namespace, store) (rstore_operator_store_backup_interval_seconds) + 900 unless on (namespace, store) (rstore_operator_store_backup_newest_timestamp_seconds == 0 unless on (namespace, store) rstore_operator_store_backup_newest_timestamp_seconds offset 1h)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} has no recent backup"
          description: The newest backup of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} is {{ $value | humanizeDuration }} old; decades mean that there is none. Later writes would be lost with the whole cluster.
          runbook: docs/runbooks/store.md#rstorebackuplate
  - name: rstore.requests
    rules:
      - alert: RstoreRequestsFailing
        expr: store:rstore_rpc_request_failures:ratio_rate5m > 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Requests to {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} fail
          description: "{{ $value | humanizePercentage }} of the requests to {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} fail or miss their deadline."
          runbook: docs/runbooks/requests.md#rstorerequestsfailing
      - alert: RstoreProposalsFailing
        expr: store:rstore_raft_proposals_failed:ratio_rate5m > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Writes of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} fail
          description: "{{ $value | humanizePercentage }} of the writes to {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} fail or miss their deadline."
          runbook: docs/runbooks/requests.md#rstoreproposalsfailing
      - alert: RstoreProposalsStalled
        expr: max by (namespace, store) (min_over_time(rstore_raft_proposals_pending[2m])) > 0 and on (namespace, store) max by (namespace, store) (changes(rstore_raft_commit_index[2m])) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Writes of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} are stuck
          description: "{{ $value }} writes to {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} wait, and nothing was committed for two minutes."
          runbook: docs/runbooks/requests.md#rstoreproposalsstalled
      - alert: RstoreRequestsSlow
        expr: store:rstore_rpc_request_duration_seconds:p99 > 1 or store:rstore_raft_commit_duration_seconds:p99 > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Requests to {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} are slow
          description: One in a hundred requests to {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }}, or one in a hundred of its commits, takes {{ $value | humanizeDuration }} or longer.
          runbook: docs/runbooks/requests.md#rstorerequestsslow
      - alert: RstoreRequestsRefused
        expr: sum by (namespace, store, replica) (rate(rstore_rpc_requests_total{code="resource_exhausted"}[5m])) / (sum by (namespace, store, replica) (rate(rstore_rpc_requests_total[5m])) > 0) > 0.01 or sum by (namespace, store, replica) (increase(rstore_rpc_connections_refused_total[3m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} refuses requests or connections"
          description: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} has refused requests (more than 1%) or connections for five minutes, because a limit or the quota is reached."
          runbook: docs/runbooks/requests.md#rstorerequestsrefused
  - name: rstore.replicas
    rules:
      - alert: RstoreReplicaDown
        expr: max by (namespace, store, replica) (up{job="rstore"}) == 0 or max by (namespace, store, replica) (max_over_time(rstore_replica_ready[5m])) == 0 and on (namespace, store, replica) rstore_replica_ready offset 5m
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} is down"
          description: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} could not be scraped for five minutes, or was not ready to serve for ten."
          runbook: docs/runbooks/replicas.md#rstorereplicadown
      - alert: RstoreMembersDisconnected
        expr: max by (namespace, store, replica, peer_name) (rstore_peer_connected == 0 and on (namespace, store, replica) rstore_raft_has_leader == 1 and on (namespace, store, peer) label_replace(rstore_replica_info and on (namespace, store, replica) rstore_raft_has_leader == 1, "peer", "$1", "member", "(.+)"))
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} has no connection to {{ $labels.peer_name }}"
          description: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} can't connect to {{ $labels.peer_name }}, although both have a leader. If that leader stops, the next election may fail."
          runbook: docs/runbooks/replicas.md#rstoremembersdisconnected
      - alert: RstoreReplicaRestarts
        expr: sum by (namespace, store, replica) (changes(process_start_time_seconds{job="rstore"}[15m])) + count by (namespace, store, replica) (last_over_time(process_start_time_seconds{job="rstore"}[15m])) - 1 >= 3
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} restarts again and again"
          description: '{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} was started {{ $value | printf "%.0f" }} times in 15 minutes.'
          runbook: docs/runbooks/replicas.md#rstorereplicarestarts
      - alert: RstoreDataCorrupt
        expr: max by (namespace, store, replica) (rstore_replica_problem{kind=~"disk-refused|directory-lost"}) == 1 or max by (namespace, store, replica) (label_replace(kube_pod_container_status_last_terminated_exitcode{container="replica"} == 73 or kube_pod_container_status_last_terminated_exitcode{container="replica"} == 80, "replica", "$1", "pod", "(.+)") * on (namespace, replica) group_left (store) max by (namespace, store, replica) (up{job="rstore"} * 0 + 1)) unless on (namespace, store, replica) (min_over_time(rstore_replica_ready[1h]) == 1 and on (namespace, store, replica) time() - process_start_time_seconds{job="rstore"} > 3600) or on (namespace, store) max by (namespace, store) (rstore_operator_store_replicas_reported{report="damaged"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The data of a replica of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} is damaged
          description: "A replica of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} has a damaged, outdated or lost disk, or its state differs from its leader's: its problem or its last exit code says which."
          runbook: docs/runbooks/replicas.md#rstoredatacorrupt
      - alert: RstoreDirectoryNotWritable
        expr: max by (namespace, store, replica) (rstore_replica_problem{kind="directory-denied"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} may no longer write to its data directory"
          description: The owner or the permissions of the data directory of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} have changed. It serves with its open files, and ends when it needs a new one. Give the directory back to its user, and don't restart it before that.
          runbook: docs/runbooks/replicas.md#rstoredirectorynotwritable
      - alert: RstoreStoreFetchedAgain
        expr: max by (namespace, store, replica) (rstore_replica_problem{kind="store-lost"}) == 1 or max by (namespace, store, replica) (label_replace(kube_pod_container_status_last_terminated_exitcode{container="replica"} == 74, "replica", "$1", "pod", "(.+)") * on (namespace, replica) group_left (store) max by (namespace, store, replica) (up{job="rstore"} * 0 + 1)) unless on (namespace, store, replica) (min_over_time(rstore_replica_ready[1h]) == 1 and on (namespace, store, replica) time() - process_start_time_seconds{job="rstore"} > 3600)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} fetches its store again"
          description: The store on the disk of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} was damaged or leaked pages. The replica fetches it from a peer.
          runbook: docs/runbooks/replicas.md#rstorestorefetchedagain
      - alert: RstoreMemoryNearLimit
        expr: max by (namespace, store, replica) (rstore_process_anonymous_memory_bytes / rstore_process_memory_limit_bytes) > 0.85 or max by (namespace, store, replica) (nodejs_heap_size_used_bytes{job="rstore"} / rstore_process_heap_limit_bytes) > 0.85
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The memory of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} is near its limit
          description: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} uses {{ $value | humanizePercentage }} of its memory limit (without pages of files) or of its JavaScript heap; at 100% the process ends."
          runbook: docs/runbooks/replicas.md#rstorememorynearlimit
      - alert: RstoreCertificateExpires
        expr: min by (namespace, store, port) (rstore_tls_certificate_expiry_timestamp_seconds - time() unless rstore_tls_certificate_expiry_timestamp_seconds - time() > rstore_tls_certificate_lifetime_seconds / 4) < 1814400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: A TLS certificate of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} expires
          description: "The certificate of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} for {{ $labels.port }} expires soon or has expired (time left: {{ $value | humanizeDuration }}). After its end, new connections fail."
          runbook: docs/runbooks/replicas.md#rstorecertificateexpires
      - alert: RstoreCertificateProblem
        expr: max by (namespace, store, replica) (rstore_replica_problem{kind="certificate"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} has a problem with a TLS certificate"
          description: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} can't use the new files of a TLS certificate, or a certificate or an authority has ended or ends soon, or callers refuse its certificate. Correct the files before it restarts: it may not start with them."
          runbook: docs/runbooks/replicas.md#rstorecertificateproblem
  - name: rstore.disks
    rules:
      - alert: RstoreQuotaNearlyUsed
        expr: replica:rstore_storage_store_used:ratio > 0.85
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} has used most of its quota"
          description: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} uses {{ $value | humanizePercentage }} of its quota; at 100% puts are refused."
          runbook: docs/runbooks/disks.md#rstorequotanearlyused
      - alert: RstoreQuotaExceeded
        expr: max by (namespace, store, replica) (rstore_replica_problem{kind="quota"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} has used its quota"
          description: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} has used its quota: puts are refused while it leads. Reads, deletes and compaction go on."
          runbook: docs/runbooks/disks.md#rstorequotaexceeded
      - alert: RstoreDiskNearlyFull
        expr: replica:rstore_storage_disk_used:ratio > 0.85
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} is nearly full
          description: "{{ $value | humanizePercentage }} of the disk of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} is used."
          runbook: docs/runbooks/disks.md#rstoredisknearlyfull
      - alert: RstoreDiskFull
        expr: max by (namespace, store, replica, kind) (rstore_replica_problem{kind=~"disk-low|disk-full"}) == 1 or on (namespace, store, replica) label_replace(max by (namespace, store, replica) (label_replace(kube_pod_container_status_last_terminated_exitcode{container="replica"} == 76 and on (namespace, pod) max_over_time(kube_pod_container_status_waiting_reason{container="replica",reason="CrashLoopBackOff"}[5m]), "replica", "$1", "pod", "(.+)") * on (namespace, replica) group_left (store) max by (namespace, store, replica) (up{job="rstore"} * 0 + 1)) unless on (namespace, store, replica) rstore_replica_ready == 1, "kind", "disk-full", "", "")
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} is full
          description: "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} reports {{ $labels.kind }}: puts are refused while it leads. When nothing can be appended any more, the replica ends with code 76."
          runbook: docs/runbooks/disks.md#rstorediskfull
      - alert: RstoreDiskStalled
        expr: max by (namespace, store, replica) (max_over_time(rstore_storage_log_flush_under_way_seconds[10m])) > 15 or max by (namespace, store, replica) (max_over_time(rstore_storage_log_flush_under_way_seconds[10m])) > 5 and on (namespace, store, replica) max by (namespace, store, replica) (max_over_time(rstore_raft_is_leader[10m])) == 1 or max by (namespace, store, replica) (max_over_time(rstore_storage_log_flush_under_way_seconds[10m])) > 5 and on (namespace, store) count by (namespace, store) (max by (namespace, store, replica) (max_over_time(rstore_storage_log_flush_under_way_seconds[10m])) > 5) > 1
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} hangs
          description: A write of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.replica }} to its log took {{ $value | humanizeDuration }} or longer in the last 10 minutes; after 30s the replica ends.
          runbook: docs/runbooks/disks.md#rstorediskstalled
  - name: rstore.operator
    rules:
      - alert: RstoreOperatorDown
        expr: max by (namespace) (up{job="rstore-operator"}) == 0 or sum by (namespace) (rstore_operator_is_leader) == 0 or absent(max(up{job="rstore-operator"})) unless on () (max(up{job="rstore",namespace=""}) unless on () max(up{job="rstore",namespace!=""}))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No operator of rstore is at work
          description: For five minutes no operator could be scraped, or none of them has held the lease. Stores go on, but nothing is repaired, scaled or rolled out.
          runbook: docs/runbooks/operator.md#rstoreoperatordown
      - alert: RstoreOperatorNotLooking
        expr: time() - max by (namespace, store) (rstore_operator_store_last_look_timestamp_seconds) > 300 or time() - max by (namespace, store) (max_over_time(rstore_operator_store_last_look_timestamp_seconds[15m])) > 300 and on (namespace, store) up{job="rstore",namespace!=""} or count by (namespace, store) (up{job="rstore",namespace!=""} and on (namespace, store) up{job="rstore",namespace!=""} offset 10m) * 0 + 900 unless on (namespace, store) max_over_time(rstore_operator_store_last_look_timestamp_seconds[15m])
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The operator does not reconcile {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }}
          description: "The operator last reconciled {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.store }} {{ $value | humanizeDuration }} ago or longer: its status is old, and nothing is repaired."
          runbook: docs/runbooks/operator.md#rstoreoperatornotlooking
