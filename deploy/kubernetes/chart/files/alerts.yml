# Generated from deploy/monitoring: UPDATE=1 npm test -- running/chart
# Alert rules for Prometheus: add this file to `rule_files`. docs/runbook.md has a section for each alert.
#
# Each cluster is a job of its own (`job_name`), so that the rules keep clusters apart. One cause raises one alert: `unless` suppresses alerts that
# follow from another one. Times in expressions are written as minutes times 60.
groups:
  - name: stratalog-cluster
    rules:
      - alert: StratalogBrokerDown
        expr: max by (job, peer) (stratalog_peer_up) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Broker {{ $labels.peer }} of {{ $labels.job }} is down"
          description: No other broker can reach it. Its partitions continue with the remaining replicas.
          runbook: docs/runbook.md#stratalogbrokerdown

      - alert: StratalogClusterDown
        expr: max by (job) (up{job=~".*stratalog.*"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No broker of {{ $labels.job }} responds"
          description: Either all of them are down, or Prometheus cannot reach them or is not authorized.
          runbook: docs/runbook.md#stratalogclusterdown

      - alert: StratalogNotScraped
        expr: |
          up{job=~".*stratalog.*"} == 0
            unless on (job) max by (job, peer) (stratalog_peer_up) == 0
            unless on (job) max by (job, peer) (stratalog_standby_peer_up) == 0
            unless on (job) max by (job) (up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: The other brokers of {{ $labels.job }} report no broker as down, so it may still be serving clients.
          runbook: docs/runbook.md#stratalognotscraped

      - alert: StratalogControllerMissing
        expr: max by (job) (stratalog_has_controller) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has no active controller"
          description: Records can be produced and consumed, but metadata cannot be changed, and failed replicas are not replaced.
          runbook: docs/runbook.md#stratalogcontrollermissing

      - alert: StratalogMetadataStale
        expr: stratalog_metadata_stale == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} refuses clients because its metadata is stale"
          description: A majority of the controllers has not confirmed its users and ACLs within metadata.max.staleness.ms.
          runbook: docs/runbook.md#stratalogmetadatastale

      - alert: StratalogPartitionsLeaderless
        # Requires half of the brokers to agree, because an isolated broker sees all partitions as leaderless.
        expr: |
          quantile by (job) (0.5, stratalog_cluster_partitions_leaderless unless on (job, instance) stratalog_site_standby == 1) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader"
          description: They can be neither written nor read. More than half of their replicas are unavailable.
          runbook: docs/runbook.md#stratalogpartitionsleaderless

      - alert: StratalogUnderReplicated
        expr: |
          sum by (job) (stratalog_partitions_under_replicated) > 0
            unless on (job) max by (job, peer) (stratalog_peer_up) == 0
            unless on (job) (stratalog_disk_free_bytes < stratalog_disk_reserve_bytes unless on (job, instance) stratalog_site_standby == 1)
            unless on (job) (stratalog_replicas_failed > 0 unless on (job, instance) stratalog_site_standby == 1)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} are under-replicated"
          description: All brokers are up, but replicas do not catch up. A further failure may make these partitions unavailable.
          runbook: docs/runbook.md#stratalogunderreplicated

      - alert: StratalogRecordsLost
        expr: sum by (job) (stratalog_broker_problems{consequence="records-lost"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "A broker of {{ $labels.job }} reports lost records"
          description: Objects in the bucket are missing or corrupt, or the bucket has records that the log has lost.
          runbook: docs/runbook.md#stratalogrecordslost

      - alert: StratalogReplicaFailed
        expr: stratalog_replicas_failed > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} replicas on {{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} cannot be served"
          description: They are corrupt, or their disk is failing. They are rebuilt from the other replicas, if there are any.
          runbook: docs/runbook.md#stratalogreplicafailed

      - alert: StratalogCompactionOverdue
        expr: stratalog_compaction_max_delay_seconds > 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Compaction on {{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} is {{ $value | humanizeDuration }} overdue"
          description: Replaced or deleted values stay on disk longer than max.compaction.lag.ms of their topic allows.
          runbook: docs/runbook.md#stratalogcompactionoverdue

  - name: stratalog-sites
    rules:
      - alert: StratalogDesiredStateBlocked
        expr: max by (job, kind) (stratalog_intent_differences{blocked="true"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} cannot reach its desired state: {{ $labels.kind }}"
          description: The cluster may tolerate fewer failures than intended.
          runbook: docs/runbook.md#stratalogdesiredstateblocked

      - alert: StratalogStandbyUnreachable
        expr: max by (job, peer) (stratalog_standby_peer_up) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Standby broker {{ $labels.peer }} of {{ $labels.job }} is unreachable"
          description: The broker or the link between the sites is down. The active site is not affected.
          runbook: docs/runbook.md#stratalogstandbyunreachable

      - alert: StratalogStandbyLagging
        expr: max by (job) (stratalog_standby_lag_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The standby site of {{ $labels.job }} is {{ $value | humanizeDuration }} behind"
          description: A promotion would lose the records that it lacks.
          runbook: docs/runbook.md#stratalogstandbylagging

      - alert: StratalogStandbyMissing
        expr: |
          sum by (job) (stratalog_standby_partitions_missing) > 0
            unless on (job) max by (job, peer) (stratalog_standby_peer_up) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no working standby replica"
          description: A promotion could lose all their records.
          runbook: docs/runbook.md#stratalogstandbymissing

      - alert: StratalogSiteSwitchStuck
        expr: max by (job) (stratalog_site_switching) == 1
        for: 60m
        labels: { severity: warning }
        annotations:
          summary: "The site switch of {{ $labels.job }} has not completed within an hour"
          description: Until it completes, the cluster may depend on both sites.
          runbook: docs/runbook.md#stratalogsiteswitchstuck

  - name: stratalog-host
    rules:
      - alert: StratalogDiskFault
        # The kind changes while a disk flaps, which must not restart the wait.
        expr: max without (kind) (stratalog_disk_fault) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} at {{ $labels.directory }} has a fault"
          description: It hangs, fails or is much slower than those of the other brokers. The broker has given up its leaderships where it can.
          runbook: docs/runbook.md#stratalogdiskfault

      - alert: StratalogDiskFull
        expr: stratalog_disk_free_bytes < stratalog_disk_reserve_bytes
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} is full"
          description: Only the reserve of {{ $value | humanize1024 }}B is left. The broker rejects writes.
          runbook: docs/runbook.md#stratalogdiskfull

      - alert: StratalogDiskFilling
        # Extrapolates the last six hours by one day. Needs at least one hour of samples.
        expr: |
          (
            predict_linear(stratalog_disk_free_bytes[360m], 1440 * 60) < stratalog_disk_reserve_bytes
              and stratalog_disk_free_bytes offset 60m
              and stratalog_disk_free_bytes < 0.5 * stratalog_disk_size_bytes
          )
            unless stratalog_disk_free_bytes < stratalog_disk_reserve_bytes
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} will be full within a day"
          description: The broker will then reject writes.
          runbook: docs/runbook.md#stratalogdiskfilling

      - alert: StratalogFsyncSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, broker, le) (rate(stratalog_fsync_duration_seconds_bucket[5m]))) > 0.2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} takes {{ $value | humanizeDuration }} per fsync"
          description: This is the 99th percentile. Each produce request waits for the disks of a majority of the replicas.
          runbook: docs/runbook.md#stratalogfsyncslow

      - alert: StratalogWritesWaitForDisk
        expr: stratalog_broker_notices{kind="disk-wait"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Writes wait for the disk of {{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }}"
          description: The volume is probably at its IOPS or throughput limit.
          runbook: docs/runbook.md#stratalogwriteswaitfordisk

      - alert: StratalogCapacityReached
        # A notice stays for ten minutes, so a single burst does not fire it.
        expr: stratalog_broker_notices{kind="capacity"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} keeps reaching a limit"
          description: Some requests wait or are rejected. The broker's log names the limit.
          runbook: docs/runbook.md#stratalogcapacityreached

      - alert: StratalogClockOff
        # The time of the scrape cancels out, and with it the clock of Prometheus.
        expr: |
          abs(
            (stratalog_clock_timestamp_seconds - timestamp(stratalog_clock_timestamp_seconds))
              - on (job) group_left ()
            quantile by (job) (0.5, stratalog_clock_timestamp_seconds - timestamp(stratalog_clock_timestamp_seconds))
          ) > 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} is off by {{ $value | humanizeDuration }}"
          description: The expiry of credentials depends on it. Data is dated and expires by the majority of the clocks.
          runbook: docs/runbook.md#stratalogclockoff

      - alert: StratalogExpiryDelayed
        expr: stratalog_expiry_delay_seconds > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Expiry on {{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} is held back by {{ $value | humanizeDuration }}"
          description: The brokers' clocks do not confirm the time. Time-based retention and delayed jobs wait.
          runbook: docs/runbook.md#stratalogexpirydelayed

      - alert: StratalogCertificateExpires
        expr: |
          stratalog_certificate_expiry_timestamp_seconds - time() < 14 * 1440 * 60
          unless stratalog_certificate_expiry_timestamp_seconds - time() > stratalog_certificate_lifetime_seconds / 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A certificate of {{ $labels.instance }}{{ with $labels.broker }} (broker {{ . }}){{ end }} expires in {{ $value | humanizeDuration }}"
          description: It is configured in {{ $labels.setting }}. Once it expires, TLS connections with this broker fail.
          runbook: docs/runbook.md#stratalogcertificateexpires

      # Summed over the brokers, because a client with wrong credentials tries all of them.
      - alert: StratalogAuthenticationFailures
        expr: sum by (job, protocol) (increase(stratalog_authentication_failures_total[5m])) >= 5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Authentication keeps failing on protocol {{ $labels.protocol }}"
          description: A client or broker has wrong, expired or no credentials, or someone is guessing passwords.
          runbook: docs/runbook.md#stratalogauthenticationfailures

  - name: stratalog-tiered-storage
    rules:
      - alert: StratalogUploadOverdue
        expr: sum by (job) (stratalog_tiered_partitions_overdue) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have not uploaded their records for two upload intervals"
          description: Their segments stay on disk, so disks fill.
          runbook: docs/runbook.md#strataloguploadoverdue

      - alert: StratalogBucketRequestsFail
        expr: |
          count by (job) (
            sum by (job, instance, broker) (rate(stratalog_bucket_requests_total{outcome=~"unavailable|rejected"}[5m]))
              > 0.1 * sum by (job, instance, broker) (rate(stratalog_bucket_requests_total[5m]))
          )
            unless on (job) stratalog_tiered_partitions_overdue > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "More than 10% of the bucket requests fail on {{ $value }} brokers of {{ $labels.job }}"
          description: Uploads and reads of old records are delayed. Writes continue.
          runbook: docs/runbook.md#stratalogbucketrequestsfail

      - alert: StratalogTieredReplicaFails
        expr: |
          sum by (job) (stratalog_tiered_replicas_failing) > 0
            unless on (job) stratalog_broker_problems{consequence="records-lost"} > 0
            unless on (job) stratalog_tiered_partitions_overdue > 0
            unless on (job) ALERTS{alertname="StratalogBucketRequestsFail", alertstate="firing"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Tiered storage fails for {{ $value }} replicas of {{ $labels.job }}"
          description: A broker has another bucket or none, or cannot remove segments or objects.
          runbook: docs/runbook.md#stratalogtieredreplicafails

  - name: stratalog-schemas
    rules:
      - alert: StratalogSchemaRegistryNearlyFull
        expr: max by (job) (stratalog_schema_registry_bytes / stratalog_schema_registry_bytes_max) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The schema registry of {{ $labels.job }} is {{ $value | humanizePercentage }} full"
          description: At its limit it rejects new schemas.
          runbook: docs/runbook.md#stratalogschemaregistrynearlyfull

      - alert: StratalogSchemaValidationRejects
        expr: sum by (job) (increase(stratalog_schema_validation_rejected_records_total[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Schema validation keeps rejecting records
          description: A producer writes records that do not match their topic's subject.
          runbook: docs/runbook.md#stratalogschemavalidationrejects

  - name: stratalog-keys
    rules:
      - alert: StratalogKeyIndexFailed
        # The range bridges the attempts to reopen the store.
        expr: stratalog_key_indexes_failed > 0 or max_over_time(stratalog_key_index_store_failed[1m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "A key index on {{ $labels.instance }} has failed"
          description: Reads by key and conditional appends can fail while this broker leads the partition.
          runbook: docs/runbook.md#stratalogkeyindexfailed

      - alert: StratalogKeyIndexUnusable
        expr: max by (job) (stratalog_key_index_topics_unusable) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "An indexed topic of {{ $labels.job }} has keys in the wrong partition"
          description: The topic rejects reads by key and conditional appends.
          runbook: docs/runbook.md#stratalogkeyindexunusable

      - alert: StratalogKeyIndexLags
        expr: stratalog_key_index_lag_records > 100000
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The key index of topic {{ $labels.topic }} on {{ $labels.instance }} is {{ $value | humanize }} records behind"
          description: Reads by key and conditional appends can time out while this broker leads the partition.
          runbook: docs/runbook.md#stratalogkeyindexlags

  - name: stratalog-tables
    rules:
      - alert: StratalogTableStale
        # Only the active controller reports tables, so the ranges bridge an election.
        expr: |
          max by (job, topic) (max_over_time(stratalog_table_stale[1m])) > 0
            or max by (job, topic) (max_over_time(stratalog_table_failed[1m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The table of topic {{ $labels.topic }} of {{ $labels.job }} is stale or has failed"
          description: Queries of the table miss recent records. Its writer is down, slow or reports an error.
          runbook: docs/runbook.md#stratalogtablestale

      - alert: StratalogTableRetentionRisk
        expr: max by (job, topic) (max_over_time(stratalog_table_retention_risk_ratio[1m])) >= 0.5
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Records that the table of topic {{ $labels.topic }} lacks have used up {{ $value | humanizePercentage }} of their retention"
          description: Once retention deletes them, the table has a permanent gap.
          runbook: docs/runbook.md#stratalogtableretentionrisk

      - alert: StratalogTableDiverged
        expr: max by (job, topic) (max_over_time(stratalog_table_diverged[1m])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The table of topic {{ $labels.topic }} of {{ $labels.job }} has diverged from its source"
          description: Its rows may be wrong until a resync, because the source was migrated or the log has lost records.
          runbook: docs/runbook.md#stratalogtablediverged

      - alert: StratalogTableGap
        expr: time() - max by (job, topic) (stratalog_table_last_gap_timestamp_seconds) < 60 * 60
        labels: { severity: critical }
        annotations:
          summary: "The table of topic {{ $labels.topic }} of {{ $labels.job }} has a new gap"
          description: Records or tombstones were deleted before the writer read them, or the log lost records that the table has.
          runbook: docs/runbook.md#stratalogtablegap

  - name: stratalog-transactions
    rules:
      - alert: StratalogTransactionOpen
        expr: max by (job) (stratalog_transaction_oldest_open_seconds) > 10 * 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A transaction has been open for {{ $value | humanizeDuration }}"
          description: Consumers of its partitions receive no later records until it ends.
          runbook: docs/runbook.md#stratalogtransactionopen

      - alert: StratalogTransactionsAbandoned
        expr: sum by (job) (increase(stratalog_transactions_total{outcome="abandoned"}[10m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Coordinators keep aborting transactions
          description: Their producers crash, exceed the transaction timeout, or share a transactional id.
          runbook: docs/runbook.md#stratalogtransactionsabandoned

  - name: stratalog-groups
    rules:
      - alert: StratalogGroupStuck
        expr: stratalog_group_stuck_seconds > 5 * 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} is stuck"
          description: It has members, but a record has waited for {{ $value | humanizeDuration }} at an offset that does not move.
          runbook: docs/runbook.md#strataloggroupstuck

      - alert: StratalogGroupLags
        expr: |
          stratalog_group_lag_seconds > 15 * 60
            unless on (job, group) stratalog_group_stuck_seconds > 5 * 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind in topic {{ $labels.topic }}"
          description: It has no members, or they consume more slowly than producers write.
          runbook: docs/runbook.md#strataloggrouplags

  # `max by` keeps an alert pending or firing when another broker becomes the group's coordinator.
  - name: stratalog-queues
    rules:
      - alert: StratalogQueueJobsWait
        expr: |
          max by (job, queue, group) (stratalog_queue_oldest_job_seconds) > 15 * 60
            and on (job, queue, group) stratalog_queue_jobs{state="ready"} > 0
            unless on (job, queue, group) stratalog_queue_paused == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The oldest job of queue {{ $labels.queue }} has waited {{ $value | humanizeDuration }} for group {{ $labels.group }}"
          description: The group has no workers, or they cannot keep up.
          runbook: docs/runbook.md#stratalogqueuejobswait

      - alert: StratalogQueueBacklogGrows
        expr: |
          max by (job, queue, group) (stratalog_queue_jobs{state="ready"}) > 10000
            > max by (job, queue, group) (stratalog_queue_jobs{state="ready"} offset 5m)
            unless on (job, queue, group) stratalog_queue_oldest_job_seconds > 15 * 60
            unless on (job, queue, group) stratalog_queue_paused == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The backlog of group {{ $labels.group }} in queue {{ $labels.queue }} has grown to {{ $value | humanize }} jobs"
          description: Jobs are put faster than the workers finish them.
          runbook: docs/runbook.md#stratalogqueuebackloggrows

      - alert: StratalogQueuePaused
        expr: |
          max by (job, queue, group) (stratalog_queue_jobs{state="ready"}) > 0
            and on (job, queue, group) stratalog_queue_paused == 1
        for: 60m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} is still paused on queue {{ $labels.queue }}, and {{ $value | humanize }} jobs wait"
          description: Its workers receive no jobs until it is resumed.
          runbook: docs/runbook.md#stratalogqueuepaused

      - alert: StratalogQueueDeadLetters
        expr: max by (job, queue) (stratalog_queue_dead_letters) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Queue {{ $labels.queue }} has {{ $value | humanize }} dead letters"
          description: These jobs failed on their last attempt or expired. Retention deletes them unless they are redriven.
          runbook: docs/runbook.md#stratalogqueuedeadletters
