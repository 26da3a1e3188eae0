# Alerts for Holt. Name this file under `rule_files` of Prometheus, and give the job that scrapes
# the servers a name with `holt` in it. docs/operations.md has more on each.
groups:
  - name: holt
    rules:
      - alert: HoltServerDown
        expr: up{job=~".*holt.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Server {{ $labels.instance }} is down."
          description: "Restart it, or replace it with `holt start --join HOST:PORT --replace N`."
      - alert: HoltServerNotReady
        expr: holt_ready == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Server {{ $labels.instance }} has not caught up with its groups."
          description: "Check `holt health` and its log, and restart no other server meanwhile."
      - alert: HoltGroupWithoutLeader
        expr: holt_raft_leader == 0 and holt_raft_voters > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Server {{ $labels.instance }} sees no leader in group {{ $labels.group }}."
          description: "Start a majority of the group's servers, or fix their network."
      - alert: HoltRedundancyLost
        expr: holt_cluster_degraded_groups > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A group has fewer healthy voters than it should have."
          description: "Start, replace or add a server, and turn repair on with `holt cluster set-replicas 3`."
      - alert: HoltMemberUnreachable
        expr: holt_raft_member_connected == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The leader of group {{ $labels.group }} cannot reach server {{ $labels.member }}."
          description: "Start that server or make its bus ports reachable."
      - alert: HoltMemberLagging
        expr: holt_raft_member_lag_entries > 1000 and holt_raft_member_connected == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Server {{ $labels.member }} lags behind the leader of group {{ $labels.group }}."
          description: "Check its disk, CPU and network, or move the replica with `holt cluster move-replica`."
      - alert: HoltFrequentElections
        expr: increase(holt_raft_elections_total[15m]) > 5
        labels: { severity: warning }
        annotations:
          summary: "The leader of group {{ $labels.group }} changes frequently."
          description: "Look for stalls, slow disks and packet loss, or raise `election-timeout-ms`."
      - alert: HoltReplicaStuck
        expr: holt_raft_held_index > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The replica of group {{ $labels.group }} at {{ $labels.instance }} has paused at a command that crashes it."
          description: "Find the command in `holt cluster status`; if all replicas have paused, skip it with `holt cluster leave-out`."
      - alert: HoltReplicasDiffer
        expr: holt_cluster_differing_groups > 0
        labels: { severity: critical }
        annotations:
          summary: "The replicas of a group do not have the same data."
          description: "Run `holt snapshot --hold` on each replica, then replace the replica that `holt cluster status` names."
      - alert: HoltDiskLow
        expr: holt_disk_low == 1
        labels: { severity: critical }
        annotations:
          summary: "Server {{ $labels.instance }} has no disk space for more data."
          description: "Free space on its disk, enlarge it, or delete keys."
      - alert: HoltDiskFillsUp
        expr: predict_linear((holt_disk_usable_bytes - holt_disk_needed_bytes)[6h:1m], 86400) < 0 and holt_disk_needed_bytes > 0.7 * holt_disk_usable_bytes
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} will be too small for its data within a day."
          description: "Enlarge the disk, or move replicas to other servers."
      - alert: HoltHistoryCutShort
        expr: holt_history_cut_short == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Undo does not reach back by `history-window` at {{ $labels.instance }}."
          description: "Enlarge the disk, lower `history-window`, or use an archive."
      - alert: HoltWritesSlowed
        expr: rate(holt_writes_delayed_seconds_total[5m]) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The backlog {{ $labels.backlog }} slows writes at {{ $labels.instance }}."
          description: "Run `holt status` for the cause and the remedy."
      - alert: HoltVoterLeftBehind
        expr: holt_voters_left_behind > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "A leader at {{ $labels.instance }} no longer waits for a slow follower."
          description: "Run `holt status` for the server and the cause, because another failure would stop writes."
      - alert: HoltMemoryRunsOut
        expr: holt_value_memory_needed_bytes > 0.9 * holt_value_memory_limit_bytes
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Keys and short values nearly fill value-memory at {{ $labels.instance }}."
          description: "Raise `value-memory`, delete keys, or add servers and groups."
      - alert: HoltMaxmemoryNear
        expr: redis_memory_used_dataset_bytes > 0.9 * (redis_memory_max_bytes > 0) and on (job, instance) redis_instance_info{maxmemory_policy="noeviction"} and on (job, instance) holt_ready
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The data at {{ $labels.instance }} is near maxmemory, where writes are refused."
          description: "Raise `maxmemory`, delete keys, or choose a `maxmemory-policy` that evicts."
      - alert: HoltClientsNearLimit
        expr: redis_connected_clients > 0.9 * redis_max_clients and on (job, instance) holt_ready
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Server {{ $labels.instance }} is near its connection limit."
          description: "Look for leaks with `CLIENT LIST`, or raise `maxclients` and the limit of open files."
      - alert: HoltSlowRequests
        expr: histogram_quantile(0.99, rate(holt_request_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The p99 latency of {{ $labels.instance }} is above 500 ms."
          description: "Check the dashboard for slow commands, hot keys and replication lag."
      - alert: HoltSlowDisk
        expr: histogram_quantile(0.99, rate(holt_raft_log_write_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Writes to the log at {{ $labels.instance }} take more than 100 ms."
          description: "Use a faster or dedicated disk."
      - alert: HoltEventLoopStalls
        expr: rate(holt_event_loop_stalled_seconds_total[5m]) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The event loop of {{ $labels.instance }} is blocked for a tenth of the time."
          description: "Check `SLOWLOG GET`, CPU load and swapping."
      - alert: HoltUncertainReplies
        expr: increase(holt_uncertain_replies_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Clients of {{ $labels.instance }} were not told whether their writes took effect."
          description: "Check the log for the cause of the failover, and verify those writes."
      - alert: HoltSnapshotsFail
        expr: redis_rdb_last_bgsave_status == 0 and on (job, instance) holt_ready
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Snapshots fail at {{ $labels.instance }}, so its log grows."
          description: "Check its log and free disk space."
      - alert: HoltSlotMoveStalled
        expr: holt_slot_move_left_bytes > 0 and holt_slot_move_bytes_per_second == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "No keys move from group {{ $labels.group }} to group {{ $labels.target }}."
          description: "Check that the target has a leader, free memory and disk space."
      - alert: HoltSlotsStayHeld
        expr: holt_rounds_oldest_loan_seconds > 30
        labels: { severity: critical }
        annotations:
          summary: "Slots of group {{ $labels.group }} stay locked by a two-phase commit."
          description: "Check that this group and the coordinator have leaders that can reach each other."
      - alert: HoltCertificateEndsSoon
        expr: holt_tls_certificate_left_seconds < 7 * 86400 or holt_tls_authority_left_seconds < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires soon."
          description: "Replace its files: the server reloads them."
      - alert: HoltBackupTooOld
        expr: holt_backup_age_seconds > 2 * holt_backup_every_seconds
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The last good backup of {{ $labels.instance }} is older than two periods."
          description: "Check its log, and run `holt backup` meanwhile."
      - alert: HoltBackupsFail
        expr: holt_backup_last_status == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The backups of {{ $labels.instance }} fail, or old ones cannot be removed."
          description: "Check its log, and the free space and permissions of `backup-dir`."
      - alert: HoltBackupHookFails
        expr: holt_backup_hook_last_status == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The backup hook of {{ $labels.instance }} fails."
          description: "Check the server's log, and run the hook manually on the newest backup."
      - alert: HoltArchiveBehind
        expr: max without (instance, pod) (holt_archive_lag_seconds) > 60
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The archive lacks more than a minute of writes."
          description: "Run `holt cluster status`, and check the uploader's connection to the storage."
      - alert: HoltArchiveFails
        expr: min without (instance, pod) (holt_archive_last_status) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Uploads to the archive fail, or its last check has failed."
          description: "Run `holt cluster status` for the error, and check the credentials and the storage."
      - alert: HoltArchiveGap
        expr: max without (instance, pod) (holt_archive_gaps) > 0
        labels: { severity: warning }
        annotations:
          summary: "Some times within `archive-keep` cannot be restored."
          description: "Raise `archive-max-backlog`, or find what deletes or changes archived objects."
      - alert: HoltFeedBehind
        expr: max without (instance, pod) (holt_feed_lag_seconds) > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A change feed is stuck, or more than a minute behind."
          description: "Run `holt cluster status` for the feed and the cause."
      - alert: HoltFeedOutboxFull
        expr: max without (instance, pod) (holt_feeds_overflowing + holt_feeds_refusing_writes) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A change feed loses events or refuses writes."
          description: "Run `holt cluster status`, and fix the cause or drop the feed."
      - alert: HoltFeedGap
        expr: sum without (group) (max without (instance, pod) (holt_feed_gaps)) > sum without (group) (max without (instance, pod) (holt_feed_gaps offset 15m))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "A change feed has had a gap in the last 15 minutes."
          description: "Find it with `HOLT FEED INFO`, and check that its readers have copied the keys again."
