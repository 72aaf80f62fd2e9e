# Recording and alerting rules for AESP Host: docs/operations/monitoring.md.
# Nodes with the same `namespace` and `job` are one cluster. `namespace` may be absent.
groups:
  - name: aesp-objectives
    rules:
      # A series appears with its first calls, which rate() does not count. One that is younger than the window counts in full.
      - record: job_outcome:aesp_calls:rate5m
        expr: |
          sum by (namespace, job, outcome) (
            (aesp_calls_total unless aesp_calls_total offset 5m) / 300 and on (namespace, job, instance) up offset 5m == 1
            or rate(aesp_calls_total[5m])
          )
      - record: job:aesp_calls:rate5m
        expr: sum without (outcome) (job_outcome:aesp_calls:rate5m)
      - record: job:aesp_call_errors:rate5m
        expr: sum without (outcome) (job_outcome:aesp_calls:rate5m{outcome="error"}) or 0 * job:aesp_calls:rate5m
      - record: job:aesp_timed_calls:rate5m
        expr: sum by (namespace, job) (rate(aesp_call_added_seconds_count[5m]))
      - record: job:aesp_slow_calls:rate5m
        expr: job:aesp_timed_calls:rate5m - sum by (namespace, job) (rate(aesp_call_added_seconds_bucket{le="0.1"}[5m]))
      # Each threshold is a burn rate times the error budget.
      - alert: AespAvailabilityFastBurn
        expr: |
          sum_over_time(job:aesp_call_errors:rate5m[1h]) / sum_over_time(job:aesp_calls:rate5m[1h]) > 14.4 * 0.001
          and job:aesp_call_errors:rate5m / job:aesp_calls:rate5m > 14.4 * 0.001
          or
          sum_over_time(job:aesp_call_errors:rate5m[6h]) / sum_over_time(job:aesp_calls:rate5m[6h]) > 6 * 0.001
          and sum_over_time(job:aesp_call_errors:rate5m[30m]) / sum_over_time(job:aesp_calls:rate5m[30m]) > 6 * 0.001
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "The Host fails {{ $value | humanizePercentage }} of calls; the objective allows 0.1%."
          runbook: docs/operations/runbook.md#aespavailabilityfastburn
      - alert: AespAvailabilitySlowBurn
        expr: |
          sum_over_time(job:aesp_call_errors:rate5m[3d]) / sum_over_time(job:aesp_calls:rate5m[3d]) > 1 * 0.001
          and sum_over_time(job:aesp_call_errors:rate5m[6h]) / sum_over_time(job:aesp_calls:rate5m[6h]) > 1 * 0.001
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "The Host failed {{ $value | humanizePercentage }} of calls in three days; the objective allows 0.1%."
          runbook: docs/operations/runbook.md#aespavailabilityslowburn
      - alert: AespLatencyFastBurn
        expr: |
          sum_over_time(job:aesp_slow_calls:rate5m[1h]) / sum_over_time(job:aesp_timed_calls:rate5m[1h]) > 14.4 * 0.05
          and job:aesp_slow_calls:rate5m / job:aesp_timed_calls:rate5m > 14.4 * 0.05
          or
          sum_over_time(job:aesp_slow_calls:rate5m[6h]) / sum_over_time(job:aesp_timed_calls:rate5m[6h]) > 6 * 0.05
          and sum_over_time(job:aesp_slow_calls:rate5m[30m]) / sum_over_time(job:aesp_timed_calls:rate5m[30m]) > 6 * 0.05
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "The Host adds over 100 ms to {{ $value | humanizePercentage }} of calls; the objective allows 5%."
          runbook: docs/operations/runbook.md#aesplatencyfastburn
      - alert: AespLatencySlowBurn
        expr: |
          sum_over_time(job:aesp_slow_calls:rate5m[3d]) / sum_over_time(job:aesp_timed_calls:rate5m[3d]) > 1 * 0.05
          and sum_over_time(job:aesp_slow_calls:rate5m[6h]) / sum_over_time(job:aesp_timed_calls:rate5m[6h]) > 1 * 0.05
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "The Host added over 100 ms to {{ $value | humanizePercentage }} of calls in three days; the objective allows 5%."
          runbook: docs/operations/runbook.md#aesplatencyslowburn
  - name: aesp-cluster
    rules:
      - alert: AespDown
        expr: max by (namespace, job) (up{job=~".*aesp.*"}) == 0 or absent(up{job=~".*aesp.*"})
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "Prometheus reaches no node."
          runbook: docs/operations/runbook.md#aespdown
      - alert: AespNodeDown
        expr: up{job=~".*aesp.*"} == 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Prometheus can't reach {{ $labels.instance }}."
          runbook: docs/operations/runbook.md#aespnodedown
      - alert: AespNodeNotReady
        expr: aesp_component_ready{component=~"store|audit|actors|cluster|keys"} == 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} refuses calls: its component {{ $labels.component }} is not ready."
          runbook: docs/operations/runbook.md#aespnodenotready
      # A single failure is reported for 15 minutes.
      - alert: AespOutsideServiceFailing
        expr: aesp_component_ready{component=~"alerts|witnesses|secrets|services"} == 0
        for: 20m
        labels: { severity: ticket }
        annotations:
          summary: "An outside service keeps failing for {{ $labels.instance }}: see its component {{ $labels.component }}."
          runbook: docs/operations/runbook.md#aespoutsideservicefailing
      - alert: AespLeaseLapsed
        expr: increase(aesp_cluster_lease_outages_total[15m]) > 0
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} refused requests because it could not renew its lease."
          runbook: docs/operations/runbook.md#aespleaselapsed
      - alert: AespLeaseRenewalsFailing
        expr: |
          sum without (outcome) (rate(aesp_cluster_renewals_total{outcome=~"late|failed"}[5m]))
          / sum without (outcome) (rate(aesp_cluster_renewals_total[5m])) > 0.1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the lease renewals of {{ $labels.instance }} fail."
          runbook: docs/operations/runbook.md#aespleaserenewalsfailing
      # A node that can't be scraped may still hold its shards.
      - alert: AespShardsUnowned
        expr: sum by (namespace, job) (aesp_cluster_held_shards) < 256 unless on (namespace, job) up == 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "Only {{ $value }} of 256 shards have an owner."
          runbook: docs/operations/runbook.md#aespshardsunowned
      - alert: AespClockSkewed
        expr: abs(aesp_cluster_clock_skew_ms) > 500
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value }} ms off; at 1000 ms it refuses work."
          runbook: docs/operations/runbook.md#aespclockskewed
      - alert: AespJobOverdue
        expr: aesp_job_lag_seconds > 600
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The job {{ $labels.name }} on {{ $labels.instance }} is {{ $value | humanizeDuration }} overdue."
          runbook: docs/operations/runbook.md#aespjoboverdue
      - alert: AespJobFailing
        expr: increase(aesp_job_failures_total[15m]) > 0
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "The job {{ $labels.name }} on {{ $labels.instance }} keeps failing."
          runbook: docs/operations/runbook.md#aespjobfailing
      - alert: AespServerDown
        expr: sum by (namespace, job, tenant, server) (aesp_servers{state=~"failing|no_bridge"}) > 0 unless on (namespace, job, tenant, server) aesp_servers{state="serving", server!="other"}
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The MCP server {{ $labels.server }} of {{ $labels.tenant }} fails or has no bridge."
          runbook: docs/operations/runbook.md#aespserverdown
  - name: aesp-audit
    rules:
      - alert: AespAuditLogDamaged
        expr: increase(aesp_log_damaged_total[1h]) > 0 or increase(aesp_platform_log_damaged_total[1h]) > 0
        labels: { severity: page }
        annotations:
          summary: "A stored audit log does not match its signatures."
          runbook: docs/operations/runbook.md#aespauditlogdamaged
      - alert: AespAuditConsumerLags
        expr: max by (namespace, job, follower) (aesp_follow_lag_seconds) > 60
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "The audit consumer {{ $labels.follower }} is {{ $value | humanizeDuration }} behind."
          runbook: docs/operations/runbook.md#aespauditconsumerlags
      - alert: AespAuditSinkLags
        expr: max by (namespace, job, sink) (aesp_audit_sink_lag_seconds > 300 or aesp_audit_sink_blocked == 1)
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "Audit events are not reaching the sink {{ $labels.sink }}."
          runbook: docs/operations/runbook.md#aespauditsinklags
      # The series appears with the first dead letter, which increase() does not count.
      - alert: AespAuditDeadLetters
        expr: |
          sum by (namespace, job, sink) (
            increase(aesp_audit_sink_dead_letters_total[15m]) > 0
            or aesp_audit_sink_dead_letters_total > 0 unless aesp_audit_sink_dead_letters_total offset 15m
          )
        labels: { severity: ticket }
        annotations:
          summary: "The sink {{ $labels.sink }} rejected audit events."
          runbook: docs/operations/runbook.md#aespauditdeadletters
      - alert: AespWitnessQuorumLost
        expr: max by (namespace, job) (aesp_witness_quorum_missing) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "Too few witnesses cosign the platform log."
          runbook: docs/operations/runbook.md#aespwitnessquorumlost
      - alert: AespAlertsNotDelivered
        expr: max by (namespace, job, receiver) (aesp_alert_late_seconds) > 300
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "The Host's alerts are not reaching the receiver {{ $labels.receiver }}."
          runbook: docs/operations/runbook.md#aespalertsnotdelivered
      - alert: AespAlertsDropped
        expr: |
          sum by (namespace, job, receiver) (
            increase(aesp_alert_deliveries_total{outcome="dead"}[15m]) > 0
            or aesp_alert_deliveries_total{outcome="dead"} > 0 unless aesp_alert_deliveries_total{outcome="dead"} offset 15m
          )
        labels: { severity: page }
        annotations:
          summary: "The Host has given up alerts for the receiver {{ $labels.receiver }}."
          runbook: docs/operations/runbook.md#aespalertsdropped
      - alert: AespAlertsWithoutReceiver
        expr: sum by (namespace, job) (increase(aesp_alerts_undeliverable_total[15m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: "An alert rule names a receiver that doesn't exist or that its tenant may not use."
          runbook: docs/operations/runbook.md#aespalertswithoutreceiver
  # Only the backup leader reports these gauges; other nodes report 0. Without [backup] there are none, except on PostgreSQL.
  - name: aesp-backup
    rules:
      - alert: AespBackupNoLeader
        expr: max by (namespace, job) (aesp_backup_leader) == 0
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "No node takes backups."
          runbook: docs/operations/runbook.md#aespbackupnoleader
      # PostgreSQL archives whole segments, minutes apart.
      - alert: AespBackupBehind
        expr: |
          max by (namespace, job) (aesp_backup_restorable_to_age_seconds unless aesp_backup_external == 1) > 60
          or max by (namespace, job) (aesp_backup_restorable_to_age_seconds) > 900
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "A restore would lose the last {{ $value | humanizeDuration }}."
          runbook: docs/operations/runbook.md#aespbackupbehind
      - alert: AespBackupFailing
        expr: sum by (namespace, job, what) (increase(aesp_backup_failures_total[10m])) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "The backup step {{ $labels.what }} keeps failing."
          runbook: docs/operations/runbook.md#aespbackupfailing
      - alert: AespBackupSnapshotOld
        expr: |
          max by (namespace, job) (
            time() - aesp_backup_last_snapshot_timestamp_seconds and aesp_backup_leader == 1 unless aesp_backup_external == 1
          ) > 2 * 86400
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "There is no complete snapshot from the last two days."
          runbook: docs/operations/runbook.md#aespbackupsnapshotold
      - alert: AespBackupDrillOverdue
        expr: max by (namespace, job) (aesp_backup_drill_overdue) == 1
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "The last restore drill failed, or the next is overdue."
          runbook: docs/operations/runbook.md#aespbackupdrilloverdue
  - name: aesp-postgresql
    rules:
      - alert: AespPostgresLostCommits
        expr: max by (namespace, job) (aesp_postgres_lost_commits) == 1
        labels: { severity: page }
        annotations:
          summary: "PostgreSQL has lost acknowledged commits, so the nodes refuse to serve."
          runbook: docs/operations/runbook.md#aesppostgreslostcommits
      - alert: AespPostgresDeadRows
        expr: max by (namespace, job) (aesp_postgres_dead_rows > 1e6 + aesp_postgres_live_rows / 10)
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "Vacuum is behind: the store's tables have {{ $value | humanize }} dead rows."
          runbook: docs/operations/runbook.md#aesppostgresdeadrows
  - name: aesp-certificates-and-store
    rules:
      - alert: AespCertificateExpiresSoon
        expr: aesp_pki_certificate_not_after_seconds - time() < 7 * 86400
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "The {{ $labels.purpose }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook: docs/operations/runbook.md#aespcertificateexpiressoon
      - alert: AespCertificateExpiresToday
        expr: aesp_pki_certificate_not_after_seconds - time() < 86400
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "The {{ $labels.purpose }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook: docs/operations/runbook.md#aespcertificateexpirestoday
      - alert: AespRevocationListExpires
        expr: aesp_pki_crl_next_update_seconds - time() < 3600
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "A revocation list of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook: docs/operations/runbook.md#aesprevocationlistexpires
      - alert: AespKeyProviderDown
        expr: aesp_keys_provider_up == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} can't use the key provider; calls fail when its cached keys expire."
          runbook: docs/operations/runbook.md#aespkeyproviderdown
      # One series, so that a node that restarts under another instance label keeps the trend's history.
      - record: job:aesp_store_size_bytes:max
        expr: max by (namespace, job) (aesp_store_size_bytes)
      - alert: AespStoreFilling
        expr: |
          max by (namespace, job) (aesp_store_size_bytes / aesp_store_limit_bytes) > 0.8
          or predict_linear(job:aesp_store_size_bytes:max[6h], 4 * 86400) / min by (namespace, job) (aesp_store_limit_bytes) > 1
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "The store is over 80% full, or will be full within four days."
          runbook: docs/operations/runbook.md#aespstorefilling
      - alert: AespStoreAlmostFull
        expr: max by (namespace, job) (aesp_store_size_bytes / aesp_store_limit_bytes) > 0.95
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "The store is {{ $value | humanizePercentage }} full."
          runbook: docs/operations/runbook.md#aespstorealmostfull
