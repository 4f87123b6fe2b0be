# promtool test rules node/src/test/prometheus/alerts-test.yml
rule_files: [../../dist/share/prometheus/alerts.yml]
tests:
  - name: the first warning of a process raises an alert, which later resolves
    interval: 1m
    input_series:
      - {series: 'troupe_warnings_total{event="disk-nearly-full",level="WARN"}', values: 0x5 1x90}
      - {series: 'troupe_warnings_total{event="disk-fault",level="ERROR"}', values: 0x5 1x90}
      - {series: 'troupe_warnings_total{event="damaged",level="ERROR"}', values: 0x5 1x90}
      - {series: 'troupe_warnings_total{event="clocks-apart",level="ERROR"}', values: 0x5 1x90}
      - {series: 'troupe_warnings_total{event="no-majority",level="WARN"}', values: 0x5 1x90}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="TroupeDiskFull"}', value: 1}
          - {labels: '{alertname="TroupeDiskFault"}', value: 1}
          - {labels: '{alertname="TroupeDataDamaged"}', value: 1}
          - {labels: '{alertname="TroupeLeasesUnsafe"}', value: 1}
          - {labels: '{alertname="TroupeNoQuorum"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples: []

  - name: a restart raises nothing, and a lost node raises each alert once
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="c"}', values: 1 0x2 1x15 0x30}
      - {series: 'up{job="other"}', values: 0x50}
      - {series: 'troupe_cluster_nodes{job="troupe",instance="a",status="offline"}', values: 0 1x2 0x15 1x30}
      - {series: 'troupe_cluster_nodes{job="troupe",instance="b",status="offline"}', values: 0 1x2 0x15 1x30}
      - {series: 'troupe_cluster_missing_replicas{job="troupe",instance="a",kind="data"}', values: 0 1x2 0x15 1x30}
      - {series: 'troupe_cluster_missing_replicas{job="troupe",instance="b",kind="data"}', values: 0 1x2 0x15 1x30}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="TroupeMetricsDown"}', value: 1}
          - {labels: '{alertname="TroupeNodeOffline"}', value: 1}
          - {labels: '{alertname="TroupeReplicasMissing"}', value: 1}

  - name: gauges raise alerts for as long as the state lasts
    interval: 1m
    input_series:
      - {series: 'troupe_disk_size_bytes{address="a"}', values: 100x100}
      - {series: 'troupe_disk_free_bytes{address="a"}', values: 5x10 4x70 50x10}
      - {series: 'troupe_clock_ahead_seconds{address="a"}', values: 0x10 -3x70 0x10}
      - {series: 'troupe_scrub_damaged_objects', values: 0x10 1x70 0x10}
      - {series: 'troupe_node_incomplete_partitions', values: 0x10 1x70 0x10}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 80m
        exp_samples:
          - {labels: '{alertname="TroupeDiskSpaceLow"}', value: 1}
          - {labels: '{alertname="TroupeClockOffset"}', value: 1}
          - {labels: '{alertname="TroupeDataLost"}', value: 1}
          - {labels: '{alertname="TroupeNodeBehind"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 85m
        exp_samples: []

  - name: a nearly full quota raises one alert, however many nodes report it
    interval: 1m
    input_series:
      - {series: 'troupe_quota_used_bytes{instance="a",id="1"}', values: 95x20}
      - {series: 'troupe_quota_limit_bytes{instance="a",id="1"}', values: 100x20}
      - {series: 'troupe_quota_used_bytes{instance="b",id="1"}', values: 95x20}
      - {series: 'troupe_quota_limit_bytes{instance="b",id="1"}', values: 100x20}
      - {series: 'troupe_quota_used_bytes{instance="a",id="2"}', values: 10x20}
      - {series: 'troupe_quota_limit_bytes{instance="a",id="2"}', values: 100x20}
      - {series: 'troupe_quota_used_files{instance="a",id="2"}', values: 91x20}
      - {series: 'troupe_quota_limit_files{instance="a",id="2"}', values: 100x20}
      - {series: 'troupe_quota_used_bytes{instance="a",id="3"}', values: 90x20}
      - {series: 'troupe_quota_limit_bytes{instance="a",id="3"}', values: 100x20}
    promql_expr_test:
      - expr: count by (alertname, id) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="TroupeQuotaNearlyFull",id="1"}', value: 1}
          - {labels: '{alertname="TroupeQuotaNearlyFull",id="2"}', value: 1}

  - name: old backups and missed snapshots raise alerts, but a lagging replica and a volume without a schedule do not
    interval: 1m
    input_series:
      - {series: 'troupe_backup_age_seconds{instance="a",volume="late",repository="1"}', values: 173000+60x20}
      - {series: 'troupe_backup_age_seconds{instance="a",volume="late",repository="2"}', values: 0+60x20}
      - {series: 'troupe_backup_age_seconds{instance="a",volume="fine",repository="3"}', values: 90000+60x20}
      - {series: 'troupe_backup_age_seconds{instance="b",volume="fine",repository="3"}', values: 900000+60x20}
      - {series: 'troupe_snapshot_age_seconds{instance="a",volume="late"}', values: 7300+60x20}
      - {series: 'troupe_snapshot_interval_seconds{instance="a",volume="late"}', values: 3600x20}
      - {series: 'troupe_snapshot_age_seconds{instance="a",volume="fine"}', values: 3000+60x20}
      - {series: 'troupe_snapshot_interval_seconds{instance="a",volume="fine"}', values: 3600x20}
      - {series: 'troupe_snapshot_age_seconds{instance="a",volume="manual"}', values: 900000+60x20}
    promql_expr_test:
      - expr: count by (alertname, volume) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="TroupeBackupOld",volume="late"}', value: 1}
          - {labels: '{alertname="TroupeSnapshotOld",volume="late"}', value: 1}

  - name: lasting errors and delays raise alerts, but a failover, missing files and idleness do not
    interval: 1m
    input_series:
      - {series: 'troupe_operations_total{instance="bad",outcome="error"}', values: 0+1x30}
      - {series: 'troupe_operations_total{instance="good",outcome="error"}', values: 0x16 50x13}
      - {series: 'troupe_operations_total{instance="good",outcome="rejected"}', values: 0+99x30}
      - {series: 'troupe_operation_duration_seconds_bucket{instance="bad",le="0.25"}', values: 0+80x30}
      - {series: 'troupe_operation_duration_seconds_count{instance="bad"}', values: 0+100x30}
      - {series: 'troupe_operation_duration_seconds_bucket{instance="good",le="0.25"}', values: 0+99x30}
      - {series: 'troupe_operation_duration_seconds_count{instance="good"}', values: 0+100x30}
      - {series: 'troupe_operation_duration_seconds_bucket{instance="idle",le="0.25"}', values: 0+0x30}
      - {series: 'troupe_operation_duration_seconds_count{instance="idle"}', values: 0+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="TroupeOperationsFailing",instance="bad"}', value: 1}
          - {labels: '{alertname="TroupeOperationsSlow",instance="bad"}', value: 1}
