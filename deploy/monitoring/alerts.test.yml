# Tests of the alert rules: `promtool test rules deploy/monitoring/alerts.test.yml`.
# Zeros are written as 0+0xN: promtool takes 0xN for a hexadecimal number.
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: "a healthy cluster raises nothing"
    interval: 1m
    input_series:
      - { series: 'up{job="stratalog", instance="a"}', values: 1x600 }
      - { series: 'up{job="stratalog", instance="b"}', values: 1x600 }
      - { series: 'up{job="stratalog", instance="c"}', values: 1x600 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="a", peer="2"}', values: 1x600 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="a", peer="3"}', values: 1x600 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="b", peer="1"}', values: 1x600 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="b", peer="3"}', values: 1x600 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="c", peer="1"}', values: 1x600 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="c", peer="2"}', values: 1x600 }
      - { series: 'stratalog_has_controller{job="stratalog", instance="a"}', values: 1x600 }
      - { series: 'stratalog_has_controller{job="stratalog", instance="b"}', values: 1x600 }
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="a"}', values: 0+0x600 }
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="b"}', values: 0+0x600 }
      - { series: 'stratalog_partitions_under_replicated{job="stratalog", instance="a"}', values: 0+0x600 }
      - { series: 'stratalog_replicas_failed{job="stratalog", instance="a"}', values: 0+0x600 }
      - { series: 'stratalog_disk_size_bytes{job="stratalog", instance="a"}', values: 1000x600 }
      - { series: 'stratalog_disk_free_bytes{job="stratalog", instance="a"}', values: 400x600 }
      - { series: 'stratalog_disk_reserve_bytes{job="stratalog", instance="a"}', values: 50x600 }
      - {
          series: 'stratalog_group_lag_seconds{job="stratalog", instance="a", group="billing", topic="orders"}',
          values: 3x600,
        }
      - { series: 'stratalog_group_stuck_seconds{job="stratalog", instance="a", group="billing"}', values: 0+0x600 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10h
        exp_samples: []

  - name: "a broker is down: no additional replica or scrape alerts"
    interval: 1m
    input_series:
      - { series: 'up{job="stratalog", instance="a"}', values: 1x600 }
      - { series: 'up{job="stratalog", instance="b"}', values: 1x600 }
      - { series: 'up{job="stratalog", instance="c"}', values: 1x9 0+0x600 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="a", peer="2"}', values: 1x600 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="a", peer="3"}', values: 1x9 0+0x600 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="b", peer="1"}', values: 1x600 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="b", peer="3"}', values: 1x9 0+0x600 }
      - { series: 'stratalog_partitions_under_replicated{job="stratalog", instance="a"}', values: 0+0x9 4x600 }
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="a"}', values: 0+0x600 }
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="b"}', values: 0+0x600 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="StratalogBrokerDown"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - { labels: '{alertname="StratalogBrokerDown"}', value: 1 }

  - name: "a reachable broker cannot be scraped"
    interval: 1m
    input_series:
      - { series: 'up{job="stratalog", instance="a"}', values: 1x60 }
      - { series: 'up{job="stratalog", instance="b"}', values: 0+0x60 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="a", peer="2"}', values: 1x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="StratalogNotScraped"}', value: 1 }

  - name: "no broker responds"
    interval: 1m
    input_series:
      - { series: 'up{job="stratalog", instance="a"}', values: 0+0x60 }
      - { series: 'up{job="stratalog", instance="b"}', values: 0+0x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="StratalogClusterDown"}', value: 1 }

  - name: "an isolated broker sees all partitions as leaderless and all others as down"
    interval: 1m
    input_series:
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="a"}', values: 0+0x60 }
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="b"}', values: 0+0x60 }
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="c"}', values: 30x60 }
      - { series: 'stratalog_has_controller{job="stratalog", instance="a"}', values: 1x60 }
      - { series: 'stratalog_has_controller{job="stratalog", instance="b"}', values: 1x60 }
      - { series: 'stratalog_has_controller{job="stratalog", instance="c"}', values: 0+0x60 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="a", peer="2"}', values: 1x60 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="a", peer="3"}', values: 0+0x60 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="b", peer="1"}', values: 1x60 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="b", peer="3"}', values: 0+0x60 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="c", peer="1"}', values: 0+0x60 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="c", peer="2"}', values: 0+0x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="StratalogBrokerDown"}', value: 1 }

  - name: "partitions without a leader"
    interval: 1m
    input_series:
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="a"}', values: 4x60 }
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="b"}', values: 4x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="StratalogPartitionsLeaderless"}', value: 1 }

  - name: "no controller"
    interval: 1m
    input_series:
      - { series: 'stratalog_has_controller{job="stratalog", instance="a"}', values: 0+0x60 }
      - { series: 'stratalog_has_controller{job="stratalog", instance="b"}', values: 0+0x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="StratalogControllerMissing"}', value: 1 }

  - name: "a broker with stale metadata"
    interval: 1m
    input_series:
      - { series: 'stratalog_metadata_stale{job="stratalog", instance="a"}', values: 1x60 }
      - { series: 'stratalog_metadata_stale{job="stratalog", instance="b"}', values: 0+0x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="StratalogMetadataStale"}', value: 1 }

  - name: "replicas that do not catch up, for longer than a restart takes"
    interval: 1m
    input_series:
      - { series: 'stratalog_partitions_under_replicated{job="stratalog", instance="a"}', values: 1x60 }
      - { series: 'stratalog_peer_up{job="stratalog", instance="a", peer="2"}', values: 1x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="StratalogUnderReplicated"}', value: 1 }

  - name: "failed replicas"
    interval: 1m
    input_series:
      - { series: 'stratalog_replicas_failed{job="stratalog", instance="a"}', values: 2x60 }
      - { series: 'stratalog_partitions_under_replicated{job="stratalog", instance="b"}', values: 2x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="StratalogReplicaFailed"}', value: 1 }

  - name: "overdue compaction"
    interval: 1m
    input_series:
      - { series: 'stratalog_compaction_max_delay_seconds{job="stratalog", instance="a"}', values: 0+60x90 }
      - { series: 'stratalog_compaction_max_delay_seconds{job="stratalog", instance="b"}', values: 15x90 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="StratalogCompactionOverdue"}', value: 1 }

  - name: "a full disk, whose replicas fall behind"
    interval: 1m
    input_series:
      - { series: 'stratalog_disk_size_bytes{job="stratalog", instance="a"}', values: 1000x60 }
      - { series: 'stratalog_disk_free_bytes{job="stratalog", instance="a"}', values: 40x60 }
      - { series: 'stratalog_disk_reserve_bytes{job="stratalog", instance="a"}', values: 50x60 }
      - { series: 'stratalog_partitions_under_replicated{job="stratalog", instance="b"}', values: 2x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="StratalogDiskFull"}', value: 1 }

  - name: "a disk that hangs and recovers in turns"
    interval: 30s
    input_series:
      - {
          series: 'stratalog_disk_fault{job="stratalog", instance="a", directory="/data", kind="hung"}',
          values: 1 stale 1 stale 1,
        }
      - {
          series: 'stratalog_disk_fault{job="stratalog", instance="a", directory="/data", kind="recovering"}',
          values: _ 1 stale 1 stale,
        }
    promql_expr_test:
      - expr: count by (alertname, directory) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="StratalogDiskFault", directory="/data"}', value: 1 }

  - name: "a disk that fills within a day, and one that takes longer"
    interval: 1m
    input_series:
      - { series: 'stratalog_disk_size_bytes{job="stratalog", instance="a"}', values: 10000x600 }
      - { series: 'stratalog_disk_free_bytes{job="stratalog", instance="a"}', values: 4000-2x600 }
      - { series: 'stratalog_disk_reserve_bytes{job="stratalog", instance="a"}', values: 500x600 }
      - { series: 'stratalog_disk_size_bytes{job="stratalog", instance="b"}', values: 100000x600 }
      - { series: 'stratalog_disk_free_bytes{job="stratalog", instance="b"}', values: 40000-2x600 }
      - { series: 'stratalog_disk_reserve_bytes{job="stratalog", instance="b"}', values: 500x600 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8h
        exp_samples:
          - { labels: '{alertname="StratalogDiskFilling"}', value: 1 }

  - name: "syncs of 400 ms"
    interval: 1m
    input_series:
      - { series: 'stratalog_fsync_duration_seconds_bucket{job="stratalog", instance="a", le="0.3"}', values: 0+0x60 }
      - { series: 'stratalog_fsync_duration_seconds_bucket{job="stratalog", instance="a", le="0.5"}', values: 0+100x60 }
      - {
          series: 'stratalog_fsync_duration_seconds_bucket{job="stratalog", instance="a", le="+Inf"}',
          values: 0+100x60,
        }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="StratalogFsyncSlow"}', value: 1 }

  - name: "a saturated volume, a limit that is reached all the time, and one that was reached once"
    interval: 1m
    input_series:
      - { series: 'stratalog_broker_notices{job="stratalog", instance="a", kind="disk-wait"}', values: 1+0x60 }
      - { series: 'stratalog_broker_notices{job="stratalog", instance="a", kind="capacity"}', values: 1+0x60 }
      - { series: 'stratalog_broker_notices{job="stratalog", instance="b", kind="capacity"}', values: 0x20 1+0x10 0x29 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="StratalogWritesWaitForDisk"}', value: 1 }
          - { labels: '{alertname="StratalogCapacityReached"}', value: 1 }

  - name: "a clock that is a minute ahead of the others"
    interval: 1m
    input_series:
      - { series: 'stratalog_clock_timestamp_seconds{job="stratalog", instance="a"}', values: 0+60x60 }
      - { series: 'stratalog_clock_timestamp_seconds{job="stratalog", instance="b"}', values: 60+60x60 }
      - { series: 'stratalog_clock_timestamp_seconds{job="stratalog", instance="c"}', values: 0+60x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="StratalogClockOff"}', value: 1 }

  - name: "expiry that is held back, and a moment of doubt"
    interval: 1m
    input_series:
      - { series: 'stratalog_expiry_delay_seconds{job="stratalog", instance="a"}', values: 86400x60 }
      - { series: 'stratalog_expiry_delay_seconds{job="stratalog", instance="b"}', values: 0x28 86400x1 0x30 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="StratalogExpiryDelayed"}', value: 1 }

  - name: "a certificate that expires in ten days, one in a month, and a new one for a week"
    interval: 1m
    input_series:
      - {
          series: 'stratalog_certificate_expiry_timestamp_seconds{job="stratalog", instance="a", setting="tls.cert.file"}',
          values: 864000x60,
        }
      - {
          series: 'stratalog_certificate_expiry_timestamp_seconds{job="stratalog", instance="b", setting="tls.cert.file"}',
          values: 2592000x60,
        }
      - {
          series: 'stratalog_certificate_expiry_timestamp_seconds{job="stratalog", instance="c", setting="tls.cert.file"}',
          values: 604800x60,
        }
      - {
          series: 'stratalog_certificate_lifetime_seconds{job="stratalog", instance="c", setting="tls.cert.file"}',
          values: 604800x60,
        }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="StratalogCertificateExpires"}', value: 1 }

  - name: "a stuck group raises no additional lag alert"
    interval: 1m
    input_series:
      - {
          series: 'stratalog_group_lag_seconds{job="stratalog", instance="a", group="billing", topic="orders"}',
          values: 0+60x120,
        }
      - { series: 'stratalog_group_stuck_seconds{job="stratalog", instance="a", group="billing"}', values: 0+60x120 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - { labels: '{alertname="StratalogGroupStuck"}', value: 1 }

  - name: "a group that reads too slowly, and one without members"
    interval: 1m
    input_series:
      - {
          series: 'stratalog_group_lag_seconds{job="stratalog", instance="a", group="billing", topic="orders"}',
          values: 0+30x120,
        }
      - { series: 'stratalog_group_stuck_seconds{job="stratalog", instance="a", group="billing"}', values: 1x120 }
      - {
          series: 'stratalog_group_lag_seconds{job="stratalog", instance="a", group="audit", topic="orders"}',
          values: 0+60x120,
        }
      - { series: 'stratalog_group_stuck_seconds{job="stratalog", instance="a", group="audit"}', values: 0+0x120 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - { labels: '{alertname="StratalogGroupLags"}', value: 2 }

  - name: "a queue without workers, whose coordinator changes, and one whose old job only waits for its retry"
    interval: 1m
    input_series:
      - series: 'stratalog_queue_jobs{job="stratalog", instance="a", queue="mail", group="mail", state="ready"}'
        values: 137x18 stale
      - series: 'stratalog_queue_oldest_job_seconds{job="stratalog", instance="a", queue="mail", group="mail"}'
        values: 0+60x18 stale
      - series: 'stratalog_queue_jobs{job="stratalog", instance="b", queue="mail", group="mail", state="ready"}'
        values: _x19 137x60
      - series: 'stratalog_queue_oldest_job_seconds{job="stratalog", instance="b", queue="mail", group="mail"}'
        values: _x19 1140+60x60
      - series: 'stratalog_queue_jobs{job="stratalog", instance="a", queue="retried", group="retried", state="ready"}'
        values: 0x80
      - series: 'stratalog_queue_oldest_job_seconds{job="stratalog", instance="a", queue="retried", group="retried"}'
        values: 0+60x80
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="StratalogQueueJobsWait"}', value: 1 }

  - name: "a large backlog that grows, and one that shrinks"
    interval: 1m
    input_series:
      - series: 'stratalog_queue_jobs{job="stratalog", instance="a", queue="mail", group="mail", state="ready"}'
        values: 20000+1000x60
      - series: 'stratalog_queue_oldest_job_seconds{job="stratalog", instance="a", queue="mail", group="mail"}'
        values: 60x60
      - series: 'stratalog_queue_jobs{job="stratalog", instance="a", queue="bulk", group="bulk", state="ready"}'
        values: 900000-1000x60
      - series: 'stratalog_queue_oldest_job_seconds{job="stratalog", instance="a", queue="bulk", group="bulk"}'
        values: 60x60
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="StratalogQueueBacklogGrows"}', value: 1 }

  - name: "a paused queue raises one alert, after an hour"
    interval: 1m
    input_series:
      - series: 'stratalog_queue_jobs{job="stratalog", instance="a", queue="mail", group="mail", state="ready"}'
        values: 20000+1000x120
      - series: 'stratalog_queue_oldest_job_seconds{job="stratalog", instance="a", queue="mail", group="mail"}'
        values: 0+60x120
      - series: 'stratalog_queue_paused{job="stratalog", instance="a", queue="mail", group="mail"}'
        values: 1x120
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - { labels: '{alertname="StratalogQueuePaused"}', value: 1 }

  - name: "dead letters raise an alert until they are redriven"
    interval: 1m
    input_series:
      - series: 'stratalog_queue_dead_letters{job="stratalog", instance="a", queue="mail"}'
        values: 0x9 3x19 0x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="StratalogQueueDeadLetters"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: []

  - name: "a burst of failed authentications raises no alert, and continued failures on two brokers raise one"
    interval: 1m
    input_series:
      - series: 'stratalog_authentication_failures_total{job="stratalog", instance="a", protocol="kafka", mechanism="PLAIN"}'
        values: 0x4 50x24 50+2x30
      - series: 'stratalog_authentication_failures_total{job="stratalog", instance="b", protocol="kafka", mechanism="PLAIN"}'
        values: 0x29 0+2x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="StratalogAuthenticationFailures"}', value: 1 }

  - name: "a transaction that is open on two brokers raises one alert until it ends"
    interval: 1m
    input_series:
      - series: 'stratalog_transaction_oldest_open_seconds{job="stratalog", instance="a"}'
        values: 0+60x19 0x10
      - series: 'stratalog_transaction_oldest_open_seconds{job="stratalog", instance="b"}'
        values: 0+60x19 0x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="StratalogTransactionOpen"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: []

  - name: "one abandoned transaction raises no alert, but a series of them does"
    interval: 1m
    input_series:
      - series: 'stratalog_transactions_total{job="stratalog", instance="a", outcome="abandoned"}'
        values: 0x4 1x44 1+1x50
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - { labels: '{alertname="StratalogTransactionsAbandoned"}', value: 1 }

  - name: "a nearly full schema registry and a series of rejected records raise alerts, but one rejection does not"
    interval: 1m
    input_series:
      - series: 'stratalog_schema_registry_bytes{job="stratalog", instance="a"}'
        values: 50x59 90x20
      - series: 'stratalog_schema_registry_bytes_max{job="stratalog", instance="a"}'
        values: 100x80
      - series: 'stratalog_schema_validation_rejected_records_total{job="stratalog", instance="a"}'
        values: 0x4 1x24 1+1x19 20x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 49m
        exp_samples:
          - { labels: '{alertname="StratalogSchemaValidationRejects"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 75m
        exp_samples:
          - { labels: '{alertname="StratalogSchemaRegistryNearlyFull"}', value: 1 }

  - name: "a stale table raises one alert across a change of controller, and a brief failure raises none"
    interval: 1m
    input_series:
      - series: 'stratalog_table_stale{job="stratalog", instance="a", topic="orders"}'
        values: 0x19 1x9 stale
      - series: 'stratalog_table_stale{job="stratalog", instance="b", topic="orders"}'
        values: _x30 1x9 0x10
      - series: 'stratalog_table_failed{job="stratalog", instance="a", topic="events"}'
        values: 0x4 1x1 0x22 stale
      - series: 'stratalog_table_failed{job="stratalog", instance="b", topic="events"}'
        values: _x30 0x9 1x10
    promql_expr_test:
      - expr: count by (alertname, topic) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname, topic) (ALERTS{alertstate="firing"})
        eval_time: 31m
        exp_samples:
          - { labels: '{alertname="StratalogTableStale", topic="orders"}', value: 1 }
      - expr: count by (alertname, topic) (ALERTS{alertstate="firing"})
        eval_time: 48m
        exp_samples:
          - { labels: '{alertname="StratalogTableStale", topic="events"}', value: 1 }

  - name: "retention raises an alert before it deletes records that a table lacks, and a gap one for an hour"
    interval: 1m
    input_series:
      - series: 'stratalog_table_retention_risk_ratio{job="stratalog", instance="a", topic="orders"}'
        values: 0+0.05x20 0x80
      - series: 'stratalog_table_last_gap_timestamp_seconds{job="stratalog", instance="a", topic="orders"}'
        values: _x21 1260x80
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="StratalogTableRetentionRisk"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="StratalogTableGap"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 85m
        exp_samples: []

  - name: "a table that has diverged raises an alert until its resync"
    interval: 1m
    input_series:
      - series: 'stratalog_table_diverged{job="stratalog", instance="a", topic="orders"}'
        values: 0x4 1x20 0x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="StratalogTableDiverged"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: "an upload that hangs without an error raises an alert once it is overdue"
    interval: 1m
    input_series:
      - series: 'stratalog_tiered_partitions_overdue{job="stratalog", instance="a"}'
        values: 0+0x29 2x10 0+0x10
      - series: 'stratalog_bucket_requests_total{job="stratalog", instance="a", kind="put", outcome="ok"}'
        values: 5x50
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 29m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 32m
        exp_samples:
          - { labels: '{alertname="StratalogUploadOverdue"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples: []

  - name: "a bucket outage raises one alert at a time"
    interval: 1m
    input_series:
      - series: 'stratalog_bucket_requests_total{job="stratalog", instance="a", kind="put", outcome="ok"}'
        values: 5x60
      - series: 'stratalog_bucket_requests_total{job="stratalog", instance="a", kind="put", outcome="unavailable"}'
        values: 0+6x60
      - series: 'stratalog_tiered_replicas_failing{job="stratalog", instance="a"}'
        values: 3x60
      - series: 'stratalog_tiered_partitions_overdue{job="stratalog", instance="a"}'
        values: 0+0x29 3x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="StratalogBucketRequestsFail"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples:
          - { labels: '{alertname="StratalogUploadOverdue"}', value: 1 }

  - name: "one failed request to an idle bucket raises no alert"
    interval: 1m
    input_series:
      - series: 'stratalog_bucket_requests_total{job="stratalog", instance="a", kind="put", outcome="ok"}'
        values: 5x30
      - series: 'stratalog_bucket_requests_total{job="stratalog", instance="a", kind="put", outcome="unavailable"}'
        values: 0+0x4 1x25
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples: []

  - name: "a lost object raises one critical alert at once"
    interval: 1m
    input_series:
      - series: 'stratalog_tiered_replicas_failing{job="stratalog", instance="a"}'
        values: 1x30
      - series: 'stratalog_broker_problems{job="stratalog", instance="a", consequence="records-lost"}'
        values: 1x30
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="StratalogRecordsLost", severity="critical"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="StratalogRecordsLost"}', value: 1 }

  - name: "a broker without a bucket raises an alert for its tiered replicas"
    interval: 1m
    input_series:
      - series: 'stratalog_tiered_replicas_failing{job="stratalog", instance="a"}'
        values: 3x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="StratalogTieredReplicaFails"}', value: 1 }

  - name: "key indexes raise alerts if they keep failing, are unusable or stay behind"
    interval: 1m
    input_series:
      - series: 'stratalog_key_indexes_failed{job="stratalog", instance="a"}'
        values: 1x40
      - series: 'stratalog_key_indexes_failed{job="stratalog", instance="b"}'
        values: 0x40
      - series: 'stratalog_key_index_store_failed{job="stratalog", instance="b"}'
        values: 1x40
      - series: 'stratalog_key_index_store_failed{job="stratalog", instance="recovered"}'
        values: 1 1 0x38
      - series: 'stratalog_key_index_topics_unusable{job="stratalog", instance="a"}'
        values: 1x40
      - series: 'stratalog_key_index_lag_records{job="stratalog", instance="a", topic="behind"}'
        values: 2000000x40
      - series: 'stratalog_key_index_lag_records{job="stratalog", instance="a", topic="built"}'
        values: 2000000x20 5000x19
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="StratalogKeyIndexFailed", instance="a"}', value: 1 }
          - { labels: '{alertname="StratalogKeyIndexFailed", instance="b"}', value: 1 }
          - { labels: '{alertname="StratalogKeyIndexUnusable"}', value: 1 }
      - expr: count by (topic) (ALERTS{alertstate="firing", alertname="StratalogKeyIndexLags"})
        eval_time: 35m
        exp_samples:
          - { labels: '{topic="behind"}', value: 1 }

  - name: "a standby site that is cut off neither raises nor hides alerts of the active site"
    interval: 1m
    input_series:
      - { series: 'stratalog_site_standby{job="stratalog", instance="a"}', values: 0+0x60 }
      - { series: 'stratalog_site_standby{job="stratalog", instance="b"}', values: 1x60 }
      - { series: 'stratalog_standby_peer_up{job="stratalog", instance="a", peer="2"}', values: 0+0x60 }
      - { series: 'stratalog_standby_lag_seconds{job="stratalog", instance="a"}', values: 0+60x60 }
      - { series: 'stratalog_standby_partitions_missing{job="stratalog", instance="a"}', values: 1x60 }
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="a"}', values: 0+0x60 }
      - { series: 'stratalog_cluster_partitions_leaderless{job="stratalog", instance="b"}', values: 9x60 }
      - { series: 'stratalog_partitions_under_replicated{job="stratalog", instance="a"}', values: 0+0x20 2x40 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="StratalogStandbyUnreachable"}', value: 1 }
          - { labels: '{alertname="StratalogStandbyLagging"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="StratalogStandbyUnreachable"}', value: 1 }
          - { labels: '{alertname="StratalogStandbyLagging"}', value: 1 }
          - { labels: '{alertname="StratalogUnderReplicated"}', value: 1 }

  - name: "a difference from the desired state counts only while it is blocked"
    interval: 1m
    input_series:
      - series: 'stratalog_intent_differences{job="stratalog", instance="a", kind="spread", blocked="false"}'
        values: 9x30
      - series: 'stratalog_intent_differences{job="stratalog", instance="a", kind="replicas", blocked="true"}'
        values: 2x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="StratalogDesiredStateBlocked"}', value: 1 }

  - name: "standby replicas are missing, and a switch does not complete"
    interval: 1m
    input_series:
      - { series: 'stratalog_standby_partitions_missing{job="stratalog", instance="a"}', values: 3x70 }
      - { series: 'stratalog_site_switching{job="stratalog", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="StratalogStandbyMissing"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 61m
        exp_samples:
          - { labels: '{alertname="StratalogStandbyMissing"}', value: 1 }
          - { labels: '{alertname="StratalogSiteSwitchStuck"}', value: 1 }
