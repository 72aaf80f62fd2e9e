# promtool test rules deploy/prometheus/rules.test.yml
# Every case is healthy for an hour (*quiet), and then names all the alerts that fire. Samples are a minute apart.
rule_files: [rules.yml]
evaluation_interval: 1m
tests:
  - name: an outage pages within minutes and stops soon after; denials and tools' errors are no outage
    interval: 1m
    input_series:
      - &up { series: 'up{job="aesp",instance="n1"}', values: 1x720 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="success"}', values: 0+1000x720 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="denied"}', values: 0+500x720 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="tool_error"}', values: 0+500x720 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="error"}', values: _x61 0+2000x10 20000x100 }
    promql_expr_test:
      - &quiet
        expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h
      - { expr: *firing, eval_time: 67m, exp_samples: [{ labels: '{alertname="AespAvailabilityFastBurn"}', value: 1 }] }
      - { expr: *firing, eval_time: 2h, exp_samples: [] }

  - name: one burst of errors counts although it starts its series
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="success"}', values: 0+1000x720 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="error"}', values: _x61 5000x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 64m, exp_samples: [{ labels: '{alertname="AespAvailabilityFastBurn"}', value: 1 }] }

  - name: errors from before the first scrape do not count
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="success"}', values: 1000000+1000x720 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="error"}', values: 90000x720 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 4m, exp_samples: [] }

  - name: 1% of errors pages by the six-hour window
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="success"}', values: 0+1000x720 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="error"}', values: 0x60 10+10x660 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 2h, exp_samples: [] }
      - expr: *firing
        eval_time: 3h
        exp_samples:
          - { labels: '{alertname="AespAvailabilityFastBurn"}', value: 1 }
          - { labels: '{alertname="AespAvailabilitySlowBurn"}', value: 1 }

  - name: 0.2% of errors is a ticket
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="success"}', values: 0+1000x720 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="error"}', values: 0x60 2+2x660 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 6h, exp_samples: [{ labels: '{alertname="AespAvailabilitySlowBurn"}', value: 1 }] }

  - name: 0.05% of errors and 4% of slow calls meet the objectives
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="success"}', values: 0+2000x720 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="error"}', values: 0+1x720 }
      - { series: 'aesp_call_added_seconds_count{job="aesp",instance="n1"}', values: 0+100x720 }
      - { series: 'aesp_call_added_seconds_bucket{job="aesp",instance="n1",le="0.1"}', values: 0+96x720 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 6h, exp_samples: [] }

  - name: an idle Host burns nothing
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="success"}', values: 7x720 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="error"}', values: 7x720 }
      - { series: 'aesp_call_added_seconds_count{job="aesp",instance="n1"}', values: 14x720 }
      - { series: 'aesp_call_added_seconds_bucket{job="aesp",instance="n1",le="0.1"}', values: 0x720 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 2h, exp_samples: [] }

  # n1 restarts at 62m and n2 at 66m. n3 joins at 70m and leaves at 80m. From then on there are no calls.
  - name: a rolling restart, a scale-out, a scale-in and an idle hour fire nothing
    interval: 1m
    input_series:
      - { series: 'up{job="aesp",instance="n1"}', values: 1x61 0 1x87 }
      - { series: 'up{job="aesp",instance="n2"}', values: 1x65 0 1x83 }
      - { series: 'up{job="aesp",instance="n3"}', values: _x70 0 1x8 0 stale }
      - { series: 'aesp_cluster_held_shards{job="aesp",instance="n1"}', values: 128x60 0 stale 128x2 256 128x3 86x8 128x70 }
      - { series: 'aesp_cluster_held_shards{job="aesp",instance="n2"}', values: 128x60 256x1 128x1 0 stale 128x3 85x8 128x70 }
      - { series: 'aesp_cluster_held_shards{job="aesp",instance="n3"}', values: _x71 85x7 0 stale }
      - { series: 'aesp_component_ready{job="aesp",instance="n1",component="cluster"}', values: 1x61 stale 0 1x86 }
      - { series: 'aesp_backup_leader{job="aesp",instance="n1"}', values: 1x60 0 stale 0x1 1x85 }
      - { series: 'aesp_backup_leader{job="aesp",instance="n2"}', values: 0x61 1x2 0 stale 0x83 }
      - { series: 'aesp_backup_restorable_to_age_seconds{job="aesp",instance="n1"}', values: 4x60 0 stale 0x1 70 4x84 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="success"}', values: 0+1000x61 stale 500+1000x17 17500x69 }
      - { series: 'aesp_calls_total{job="aesp",instance="n1",outcome="error"}', values: 40x61 stale }
      - { series: 'aesp_job_failures_total{job="aesp",instance="n1",name="server-bridges"}', values: 0x60 3 stale 2x87 }
      - { series: 'aesp_audit_sink_lag_seconds{job="aesp",instance="n1",sink="soc"}', values: 1x61 stale 400 1x86 }
      - { series: 'aesp_servers{job="aesp",instance="n1",tenant="t",server="wiki",state="no_bridge"}', values: _x63 1 stale }
    promql_expr_test:
      - { expr: &ever_fired 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))', eval_time: 145m, exp_samples: [] }

  - name: a node that comes back under another name does not take one busy hour for the trend
    interval: 1m
    input_series:
      - { series: 'up{job="aesp",instance="n1"}', values: 1x299 stale }
      - { series: 'up{job="aesp",instance="n2"}', values: _x300 1x80 }
      - { series: 'aesp_store_size_bytes{job="aesp",instance="n1"}', values: 10000x299 stale }
      - { series: 'aesp_store_limit_bytes{job="aesp",instance="n1"}', values: 100000x299 stale }
      - { series: 'aesp_store_size_bytes{job="aesp",instance="n2"}', values: _x300 10000+30x80 }
      - { series: 'aesp_store_limit_bytes{job="aesp",instance="n2"}', values: _x300 100000x80 }
    promql_expr_test:
      - { expr: *ever_fired, eval_time: 375m, exp_samples: [] }

  - name: all calls are slow
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_call_added_seconds_count{job="aesp",instance="n1"}', values: 0+100x720 }
      - { series: 'aesp_call_added_seconds_bucket{job="aesp",instance="n1",le="0.1"}', values: 0+99x60 5940x660 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 95m, exp_samples: [{ labels: '{alertname="AespLatencyFastBurn"}', value: 1 }] }

  - name: 10% of calls are slow
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_call_added_seconds_count{job="aesp",instance="n1"}', values: 0+100x720 }
      - { series: 'aesp_call_added_seconds_bucket{job="aesp",instance="n1",le="0.1"}', values: 0+99x60 6030+90x660 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 6h, exp_samples: [{ labels: '{alertname="AespLatencySlowBurn"}', value: 1 }] }

  - name: one node can't be scraped, and may hold its shards
    interval: 1m
    input_series:
      - *up
      - { series: 'up{job="aesp",instance="n2"}', values: 1x60 0x60 }
      - { series: 'aesp_cluster_held_shards{job="aesp",instance="n1"}', values: 128x120 }
      - { series: 'aesp_cluster_held_shards{job="aesp",instance="n2"}', values: 128x60 stale }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 80m, exp_samples: [{ labels: '{alertname="AespNodeDown"}', value: 1 }] }

  - name: no node answers, and then none is known
    interval: 1m
    input_series:
      - { series: 'up{job="aesp",instance="n1"}', values: 1x60 0x8 stale }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 65m, exp_samples: [{ labels: '{alertname="AespDown"}', value: 1 }] }
      - { expr: *firing, eval_time: 80m, exp_samples: [{ labels: '{alertname="AespDown"}', value: 1 }] }

  - name: the store is unavailable; missing peer links alone refuse nothing
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_component_ready{job="aesp",instance="n1",component="store"}', values: 1x60 0x60 }
      - { series: 'aesp_component_ready{job="aesp",instance="n1",component="peers"}', values: 0x120 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 70m, exp_samples: [{ labels: '{alertname="AespNodeNotReady"}', value: 1 }] }

  - name: a lease lapses often, and once at the cost of requests
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_cluster_lease_lapses_total{job="aesp",instance="n1"}', values: 0+1x120 }
      - { series: 'aesp_cluster_lease_outages_total{job="aesp",instance="n1"}', values: 0x60 1x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 62m, exp_samples: [{ labels: '{alertname="AespLeaseLapsed"}', value: 1 }] }
      - { expr: *firing, eval_time: 80m, exp_samples: [] }

  - name: renewals fail
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_cluster_renewals_total{job="aesp",instance="n1",outcome="renewed"}', values: 0+120x120 }
      - { series: 'aesp_cluster_renewals_total{job="aesp",instance="n1",outcome="failed"}', values: 0+1x60 100+40x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 75m, exp_samples: [{ labels: '{alertname="AespLeaseRenewalsFailing"}', value: 1 }] }

  - name: shards lose their owner
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_cluster_held_shards{job="aesp",instance="n1"}', values: 128x120 }
      - { series: 'aesp_cluster_held_shards{job="aesp",instance="n2"}', values: 128x60 100x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 70m, exp_samples: [{ labels: '{alertname="AespShardsUnowned"}', value: 1 }] }

  - name: a clock falls behind
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_cluster_clock_skew_ms{job="aesp",instance="n1"}', values: -20x60 -700x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 70m, exp_samples: [{ labels: '{alertname="AespClockSkewed"}', value: 1 }] }

  - name: a job hangs
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_job_lag_seconds{job="aesp",instance="n1",name="expiry"}', values: 0x60 60+60x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 80m, exp_samples: [{ labels: '{alertname="AespJobOverdue"}', value: 1 }] }

  - name: a job fails once, and later again and again
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_job_failures_total{job="aesp",instance="n1",name="expiry"}', values: 0x50 1x29 2+1x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 80m, exp_samples: [] }
      - { expr: *firing, eval_time: 2h, exp_samples: [{ labels: '{alertname="AespJobFailing"}', value: 1 }] }

  - name: a tenant's log is damaged, and the platform's on another node
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_log_damaged_total{job="aesp",instance="n1"}', values: 0x60 1x60 }
      - { series: 'aesp_platform_log_damaged_total{job="aesp",instance="n2"}', values: 0x60 1x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 62m, exp_samples: [{ labels: '{alertname="AespAuditLogDamaged"}', value: 2 }] }

  - name: sealing falls behind
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_follow_lag_seconds{job="aesp",instance="n1",follower="sealer"}', values: 1x60 90x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 75m, exp_samples: [{ labels: '{alertname="AespAuditConsumerLags"}', value: 1 }] }

  - name: one sink lags and another is blocked
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_audit_sink_lag_seconds{job="aesp",instance="n1",sink="lake"}', values: 120x60 400x60 }
      - { series: 'aesp_audit_sink_lag_seconds{job="aesp",instance="n2",sink="lake"}', values: 0x120 }
      - { series: 'aesp_audit_sink_blocked{job="aesp",instance="n1",sink="soc"}', values: 0x60 1x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 70m, exp_samples: [{ labels: '{alertname="AespAuditSinkLags"}', value: 2 }] }

  - name: a sink rejects its first event, and later another
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_audit_sink_dead_letters_total{job="aesp",instance="n1",sink="soc"}', values: _x61 1x29 2x30 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 62m, exp_samples: [{ labels: '{alertname="AespAuditDeadLetters"}', value: 1 }] }
      - { expr: *firing, eval_time: 85m, exp_samples: [] }
      - { expr: *firing, eval_time: 95m, exp_samples: [{ labels: '{alertname="AespAuditDeadLetters"}', value: 1 }] }

  - name: a witness is missing
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_witness_quorum_missing{job="aesp",instance="n1"}', values: 0x60 1x60 }
      - { series: 'aesp_witness_quorum_missing{job="aesp",instance="n2"}', values: 0x120 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 80m, exp_samples: [{ labels: '{alertname="AespWitnessQuorumLost"}', value: 1 }] }

  - name: a receiver takes nothing
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_alert_late_seconds{job="aesp",instance="n1",receiver="ops"}', values: 0x60 60+60x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 75m, exp_samples: [{ labels: '{alertname="AespAlertsNotDelivered"}', value: 1 }] }

  - name: an alert is given up, and later one has no receiver
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_alert_deliveries_total{job="aesp",instance="n1",receiver="ops",outcome="failed"}', values: 0x30 1x90 }
      - { series: 'aesp_alert_deliveries_total{job="aesp",instance="n1",receiver="ops",outcome="dead"}', values: 0x60 1x60 }
      - { series: 'aesp_alerts_undeliverable_total{job="aesp",instance="n1"}', values: 0x90 1x30 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 62m, exp_samples: [{ labels: '{alertname="AespAlertsDropped"}', value: 1 }] }
      - { expr: *firing, eval_time: 92m, exp_samples: [{ labels: '{alertname="AespAlertsWithoutReceiver"}', value: 1 }] }

  - name: an outside service fails once, and later for good
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_component_ready{job="aesp",instance="n1",component="services"}', values: 1x45 0x14 1x9 0x50 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 95m, exp_samples: [{ labels: '{alertname="AespOutsideServiceFailing"}', value: 1 }] }

  - name: the backup leader changes, and then there is none
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_backup_leader{job="aesp",instance="n1"}', values: 1x30 0x90 }
      - { series: 'aesp_backup_leader{job="aesp",instance="n2"}', values: 0x31 1x28 0x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 75m, exp_samples: [{ labels: '{alertname="AespBackupNoLeader"}', value: 1 }] }

  - name: the archive falls behind
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_backup_restorable_to_age_seconds{job="aesp",instance="n1"}', values: 5x60 65+60x60 }
      - { series: 'aesp_backup_restorable_to_age_seconds{job="aesp",instance="n2"}', values: 0x120 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 70m, exp_samples: [{ labels: '{alertname="AespBackupBehind"}', value: 1 }] }

  - name: PostgreSQL archives every five minutes and reports no snapshots, and then stops archiving
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_backup_external{job="aesp",instance="n1"}', values: 1x120 }
      - { series: 'aesp_backup_leader{job="aesp",instance="n1"}', values: 1x120 }
      - { series: 'aesp_backup_last_snapshot_timestamp_seconds{job="aesp",instance="n1"}', values: -1000000x120 }
      - { series: 'aesp_backup_restorable_to_age_seconds{job="aesp",instance="n1"}', values: 300x60 360+60x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 80m, exp_samples: [{ labels: '{alertname="AespBackupBehind"}', value: 1 }] }

  - name: a standby that lacks commits is promoted
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_postgres_lost_commits{job="aesp",instance="n1"}', values: 0x60 1x60 }
      - { series: 'aesp_postgres_lost_commits{job="aesp",instance="n2"}', values: 0x120 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 61m, exp_samples: [{ labels: '{alertname="AespPostgresLostCommits"}', value: 1 }] }

  - name: dead rows pile up once and are vacuumed, and later stay
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_postgres_live_rows{job="aesp",instance="n1"}', values: 20000000x120 }
      - { series: 'aesp_postgres_dead_rows{job="aesp",instance="n1"}', values: 2000000x40 5000000x20 100000x5 5000000x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 100m, exp_samples: [{ labels: '{alertname="AespPostgresDeadRows"}', value: 1 }] }

  - name: shipping fails once, and later again and again
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_backup_failures_total{job="aesp",instance="n1",what="ship"}', values: 0x50 1x19 2+1x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 90m, exp_samples: [{ labels: '{alertname="AespBackupFailing"}', value: 1 }] }

  - name: snapshots stop; only the leader's count (tests begin at time 0, so the past is negative)
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_backup_leader{job="aesp",instance="n1"}', values: 1x150 }
      - { series: 'aesp_backup_last_snapshot_timestamp_seconds{job="aesp",instance="n1"}', values: -169000x150 }
      - { series: 'aesp_backup_leader{job="aesp",instance="n2"}', values: 0x150 }
      - { series: 'aesp_backup_last_snapshot_timestamp_seconds{job="aesp",instance="n2"}', values: -1000000x150 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 2h, exp_samples: [] }
      - { expr: *firing, eval_time: 130m, exp_samples: [{ labels: '{alertname="AespBackupSnapshotOld"}', value: 1 }] }

  - name: a drill fails
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_backup_drill_overdue{job="aesp",instance="n1"}', values: 0x60 1x60 }
      - { series: 'aesp_backup_drill_overdue{job="aesp",instance="n2"}', values: 0x120 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 80m, exp_samples: [{ labels: '{alertname="AespBackupDrillOverdue"}', value: 1 }] }

  - name: a certificate has 30 days left, then three days, then hours
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_pki_certificate_not_after_seconds{job="aesp",instance="n1",purpose="node"}', values: 2592000x60 259200x29 36000x30 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 80m, exp_samples: [{ labels: '{alertname="AespCertificateExpiresSoon"}', value: 1 }] }
      - expr: *firing
        eval_time: 100m
        exp_samples:
          - { labels: '{alertname="AespCertificateExpiresSoon"}', value: 1 }
          - { labels: '{alertname="AespCertificateExpiresToday"}', value: 1 }

  - name: a revocation list is not replaced
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_pki_crl_next_update_seconds{job="aesp",instance="n1",kind="crl"}', values: 9000x120 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 100m, exp_samples: [{ labels: '{alertname="AespRevocationListExpires"}', value: 1 }] }

  - name: the key provider fails
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_keys_provider_up{job="aesp",instance="n1"}', values: 1x60 0x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 65m, exp_samples: [{ labels: '{alertname="AespKeyProviderDown"}', value: 1 }] }

  - name: a small store starts to grow fast
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_store_size_bytes{job="aesp",instance="n1"}', values: 10000x60 10050+50x660 }
      - { series: 'aesp_store_limit_bytes{job="aesp",instance="n1"}', values: 100000x720 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 4h, exp_samples: [{ labels: '{alertname="AespStoreFilling"}', value: 1 }] }

  - name: the disk shrinks around a store that does not grow
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_store_size_bytes{job="aesp",instance="n1"}', values: 50000x720 }
      - { series: 'aesp_store_limit_bytes{job="aesp",instance="n1"}', values: 100000x60 60000x119 51000x60 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 150m, exp_samples: [{ labels: '{alertname="AespStoreFilling"}', value: 1 }] }
      - expr: *firing
        eval_time: 190m
        exp_samples:
          - { labels: '{alertname="AespStoreFilling"}', value: 1 }
          - { labels: '{alertname="AespStoreAlmostFull"}', value: 1 }
    alert_rule_test:
      - alertname: AespStoreAlmostFull
        eval_time: 190m
        exp_alerts:
          - exp_labels: { job: aesp, severity: page }
            exp_annotations: { summary: The store is 98.04% full., runbook: "docs/operations/runbook.md#aespstorealmostfull" }

  - name: an MCP server fails, and then loses its bridge
    interval: 1m
    input_series:
      - *up
      - { series: 'aesp_servers{job="aesp",instance="n1",tenant="t",server="wiki",state="serving"}', values: 1x60 stale }
      - { series: 'aesp_servers{job="aesp",instance="n1",tenant="t",server="wiki",state="failing"}', values: _x61 1x2 stale }
      - { series: 'aesp_servers{job="aesp",instance="n1",tenant="t",server="wiki",state="no_bridge"}', values: _x64 1x30 }
    promql_expr_test:
      - *quiet
      - { expr: *firing, eval_time: 67m, exp_samples: [{ labels: '{alertname="AespServerDown"}', value: 1 }] }
