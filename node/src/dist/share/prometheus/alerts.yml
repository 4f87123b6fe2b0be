# Prometheus alert rules for Troupe. Scrape all nodes of a cluster in one job whose name starts with "troupe".
# Every node reports the cluster-wide gauges, so their rules aggregate by job.
# Disk faults and damage are logged once an hour, so their rules look back 75 minutes.
groups:
  - name: troupe
    rules:
      - alert: TroupeMetricsDown
        expr: up{job=~"troupe.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not serve metrics; check that the node is running."

      - alert: TroupeNodeOffline
        expr: max by (job) (troupe_cluster_nodes{status="offline"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A node is offline; troupe status names it."

      - alert: TroupeReplicasMissing
        expr: max by (job, kind) (troupe_cluster_missing_replicas) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Replicas of kind {{ $labels.kind }} are offline or incomplete; run troupe status."

      - alert: TroupeReplacementPaused
        expr: max by (job) (troupe_cluster_paused_replacements) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Too many OSDs are offline to rebuild their data automatically; restart them, or run troupe maintenance --resume-replacement."

      - alert: TroupeShardsMissing
        expr: sum by (job) (troupe_coding_data_bytes{state="degraded"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Erasure-coded data has missing shards; run troupe status."

      - alert: TroupeCodingBlocked
        expr: sum by (job) (troupe_coding_blocked_sets) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Data cannot be coded or rebuilt; troupe status gives the reason."

      - alert: TroupeCodedDataUnreadable
        expr: sum by (job) (troupe_coding_data_bytes{state="unreadable"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Erasure-coded data has too few shards to be read; run troupe status."

      - alert: TroupeNodeBehind
        expr: troupe_node_incomplete_partitions > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not caught up for an hour; run troupe partition list."

      - alert: TroupeDiskSpaceLow
        expr: min by (job, address) (troupe_disk_free_bytes / troupe_disk_size_bytes) < 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.address }} has less than 5% free space; delete files or add a node."

      - alert: TroupeRepairSpaceLow
        expr: max by (job) (troupe_cluster_sets_without_repair_space) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "There is too little space to repair the loss of a disk; troupe status names the host to extend."

      - alert: TroupeClockOffset
        expr: max by (job, address) (abs(troupe_clock_ahead_seconds)) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.address }} differs from the DIR's; run NTP on all nodes."

      - alert: TroupeDataLost
        expr: troupe_scrub_damaged_objects > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has objects without a readable replica; its log names the files."

      - alert: TroupeDiskFull
        expr: sum without (level) (increase(troupe_warnings_total{event="disk-nearly-full"}[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects new data; delete files or add a node."

      - alert: TroupeDiskFault
        expr: sum without (level) (increase(troupe_warnings_total{event="disk-fault"}[75m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "A disk operation failed on {{ $labels.instance }}; check its log and its disk."

      - alert: TroupeDataDamaged
        expr: sum without (level) (increase(troupe_warnings_total{event="damaged"}[75m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} found damaged data; check its log and its disk."

      - alert: TroupeLeasesUnsafe
        expr: sum without (level) (increase(troupe_warnings_total{event="clocks-apart"}[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees clocks too far apart for safe leases; run NTP on all nodes."

      - alert: TroupeNoQuorum
        expr: sum without (level) (increase(troupe_warnings_total{event="no-majority"}[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Changes on {{ $labels.instance }} had to wait for a quorum; run troupe status."

      - alert: TroupeQuotaNearlyFull
        expr: >
          max by (job, volume, kind, id) (troupe_quota_used_bytes / troupe_quota_limit_bytes) > 0.9
          or max by (job, volume, kind, id) (troupe_quota_used_files / troupe_quota_limit_files) > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A {{ $labels.kind }} quota is over 90% full; run troupe quota {{ $labels.volume }}."

      # For daily backups. Raise the limit if yours are less frequent.
      - alert: TroupeBackupOld
        expr: min by (job, volume, repository) (troupe_backup_age_seconds) > 48 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Volume {{ $labels.volume }} has had no backup for two days; check the backup job, or remove the snapshots backup-{{ $labels.repository }}-* if that destination is retired."

      - alert: TroupeSnapshotOld
        expr: >
          min by (job, volume) (troupe_snapshot_age_seconds)
          > 2 * max by (job, volume) (troupe_snapshot_interval_seconds)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The snapshot schedule of volume {{ $labels.volume }} is behind; run troupe snapshot list {{ $labels.volume }}."

      - alert: TroupeOperationsFailing
        expr: sum by (job, instance) (rate(troupe_operations_total{outcome="error"}[5m])) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Operations on {{ $labels.instance }} keep failing or timing out; check its log."

      - alert: TroupeOperationsSlow
        expr: >
          sum by (job, instance, operation) (rate(troupe_operation_duration_seconds_bucket{le="0.25"}[5m]))
          / sum by (job, instance, operation) (rate(troupe_operation_duration_seconds_count[5m])) < 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Over 10% of {{ $labels.operation }} operations on {{ $labels.instance }} take more than 250 ms; check its disk and load."
