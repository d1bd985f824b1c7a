/**
 * Definitions of all broker metrics: their labels, and the descriptions used in docs/metrics.md and the HELP lines of
 * /metrics.
 *
 * Names follow Prometheus conventions: base units, and `_total` for counters. Label cardinality is bounded, regardless
 * of the number of topics and groups.
 */
export interface MetricDescription {
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly labels: readonly string[]
}

type MetricFactory = (help: string, ...labels: readonly string[]) => MetricDescription

const counter: MetricFactory = (help, ...labels) => ({ type: 'counter', help, labels })
const gauge: MetricFactory = (help, ...labels) => ({ type: 'gauge', help, labels })
const histogram: MetricFactory = (help, ...labels) => ({ type: 'histogram', help, labels })

/** The metrics grouped by area, in display order. */
export const METRICS: Readonly<Record<string, Readonly<Record<string, MetricDescription>>>> = {
  Broker: {
    stratalog_broker_notices: gauge(
      'Notices of this broker in `cluster health`, by kind: `disk-wait`, `capacity` or `set-aside`.',
      'kind',
    ),
    stratalog_broker_info: gauge(
      "Always 1. The labels give the broker's identity and version.",
      'broker',
      'cluster',
      'rack',
      'version',
    ),
    stratalog_clock_timestamp_seconds: gauge("Current time on the broker's host, in seconds since the Unix epoch."),
    stratalog_expiry_delay_seconds: gauge(
      "How far retention, expiry and delayed jobs are held back, because the brokers' clocks do not confirm the time.",
    ),
    stratalog_certificate_expiry_timestamp_seconds: gauge(
      'Expiry time of a TLS certificate, in seconds since the Unix epoch.',
      'setting',
    ),
    stratalog_certificate_lifetime_seconds: gauge('Whole period for which a TLS certificate is valid.', 'setting'),
  },
  'Clients and requests': {
    stratalog_request_duration_seconds: histogram(
      'Time from a request to its response, or to the end of its stream. Includes fetches that wait for records.',
      'protocol',
      'operation',
    ),
    stratalog_request_errors_total: counter(
      'Errors in responses. A response that covers several partitions can contain several errors.',
      'protocol',
      'operation',
      'code',
    ),
    stratalog_streams_open: gauge('Open gRPC streams.', 'operation'),
    stratalog_produce_errors_total: counter('Rejected batches, across all protocols.', 'code'),
    stratalog_connections: gauge('Open client connections.', 'protocol'),
    stratalog_connections_opened_total: counter('Accepted client connections.'),
    stratalog_connections_refused_total: counter(
      'Connections that were refused because a connection limit was reached.',
    ),
    stratalog_authentication_failures_total: counter(
      'Failed authentications. The protocol is grpc, kafka or http, tls for handshakes on the client port, or peer for other brokers. The mechanism is PLAIN also for gRPC and HTTP passwords, and none if credentials were missing.',
      'protocol',
      'mechanism',
    ),
    stratalog_throttled_total: counter('Times that a client was throttled for exceeding a quota.', 'quota'),
    stratalog_client_buffer_bytes: gauge(
      'Memory held by unacknowledged batches (produce), and reserved for records that are being read or sent (fetch).',
      'use',
    ),
    stratalog_client_buffer_limit_bytes: gauge(
      'Buffer size at which the broker applies backpressure to clients.',
      'use',
    ),
    stratalog_fetch_memory_waiting_reads: gauge(
      'Reads that are waiting because limits.fetch.outstanding.bytes is exhausted.',
    ),
    stratalog_fetch_sessions: gauge('Incremental fetch sessions of Kafka clients.'),
    stratalog_fetch_session_partitions: gauge('Partitions cached in fetch sessions.'),
    stratalog_fetch_session_evictions_total: counter(
      'Fetch sessions that were evicted because the cache was full. Their clients continue with a full request.',
    ),
  },
  'Records and topics': {
    stratalog_topic_records_in_total: counter('Records that clients wrote to partitions led by this broker.', 'topic'),
    stratalog_topic_bytes_in_total: counter(
      'Bytes of batches that clients wrote to partitions led by this broker, as sent.',
      'topic',
    ),
    stratalog_topic_bytes_out_total: counter('Bytes of batches that clients read from this broker.', 'topic'),
    stratalog_topic_log_bytes: gauge('Size of the replicas on this broker.', 'topic'),
    stratalog_produce_duration_seconds: histogram('Time from the append of a batch to its acknowledgement or timeout.'),
    stratalog_fetch_duration_seconds: histogram("Time to read a partition's batches from memory or disk."),
  },
  'Partitions and replication': {
    stratalog_replicas: gauge('Partition replicas that are open on this broker.'),
    stratalog_replicas_failed: gauge(
      'Replicas that cannot be served because of corruption or a failed disk. A corrupt one counts until it is repaired or rebuilt.',
    ),
    stratalog_broker_problems: gauge(
      'Problems that this broker reports in `cluster health`, other than failed replicas and those of the disk, by consequence.',
      'consequence',
    ),
    stratalog_replica_repairs_total: counter('Repairs of corrupt batches with copies from another replica.'),
    stratalog_replica_repair_bytes_total: counter('Bytes of batches that this broker has fetched for repairs.'),
    stratalog_compaction_max_delay_seconds: gauge(
      "Longest time by which a replica on this broker has exceeded its topic's max.compaction.lag.ms without being compacted. Up to log.cleaner.backoff.ms is normal.",
    ),
    stratalog_partitions_led: gauge('Partitions that this broker leads.'),
    stratalog_partitions_under_replicated: gauge(
      'Partitions led by this broker that have a missing, offline or lagging replica.',
    ),
    stratalog_cluster_partitions: gauge('Partitions in the cluster, as seen by this broker.'),
    stratalog_cluster_partitions_leaderless: gauge('Partitions without a leader, as seen by this broker.'),
    stratalog_replication_duration_seconds: histogram(
      "Time from a leader's proposal until a majority has it on disk. One proposal at a time is sampled.",
    ),
    stratalog_elections_total: counter('Elections in which a replica on this broker was a candidate.'),
    stratalog_elections_won_total: counter('Elections won by a replica on this broker.'),
    stratalog_raft_messages_sent_total: counter('Raft messages that replicas on this broker have sent.'),
    stratalog_peer_up: gauge('1 if this broker is connected to the peer, else 0. Omits standby brokers.', 'peer'),
  },
  Sites: {
    stratalog_site_standby: gauge('1 in the standby site; 0 in the active site and during a switch.', 'site'),
    stratalog_site_switching: gauge('1 during a switch of the active site, else 0.'),
    stratalog_standby_peer_up: gauge(
      '1 if this broker of the active site is connected to the standby broker, else 0.',
      'peer',
    ),
    stratalog_standby_lag_seconds: gauge(
      'Age of the oldest committed batch that the standby site lacks, in the logs led by this broker.',
    ),
    stratalog_standby_lag_bytes: gauge('Committed bytes that the standby site lacks, in the logs led by this broker.'),
    stratalog_standby_partitions_missing: gauge(
      'Partitions led by this broker whose standby replica is missing, or has not responded since the election.',
    ),
  },
  Metadata: {
    stratalog_has_controller: gauge('1 if this broker knows an active controller, else 0.'),
    stratalog_is_controller: gauge('1 on the active controller, else 0.'),
    stratalog_metadata_offset: gauge('Offset up to which this broker has applied the metadata log.'),
    stratalog_metadata_age_seconds: gauge(
      "Time since a majority of the controllers confirmed that this broker's metadata is current. Reported only with access control.",
    ),
    stratalog_metadata_stale: gauge('1 while this broker refuses clients because its metadata is stale, else 0.'),
    stratalog_metadata_leader_epoch: gauge('Term of the active controller.'),
    stratalog_feature_level: gauge('Feature level of the cluster.'),
    stratalog_intent_differences: gauge(
      'Partitions, or sets of controllers, that are not in their desired state. Reported by the active controller.',
      'kind',
      'blocked',
    ),
    stratalog_deleted_topics: gauge('Deleted topics in the cluster whose grace period has not ended.'),
  },
  Disk: {
    stratalog_disk_size_bytes: gauge('Size of the disk that holds the data directory.'),
    stratalog_disk_free_bytes: gauge('Free space on the disk that holds the data directory.'),
    stratalog_disk_reserve_bytes: gauge('Free space below which the broker rejects writes.'),
    stratalog_disk_fault: gauge(
      '1 while the disk that holds `directory` has a fault of this kind: `slow`, `hung`, `failing`, `unreadable` or `recovering`.',
      'directory',
      'kind',
    ),
    stratalog_log_files_open: gauge('Open partition files.'),
    stratalog_fsync_duration_seconds: histogram('Time to flush a partition to disk, including queueing.'),
    stratalog_journal_in_use: gauge('1 while small writes share the syncs of a journal.'),
  },
  'Tiered storage': {
    stratalog_tiered_remote_bytes: gauge('Size of the history in the bucket, for partitions led by this broker.'),
    stratalog_tiered_pending_bytes: gauge('Estimated bytes of committed records that this broker has yet to upload.'),
    stratalog_tiered_oldest_pending_seconds: gauge(
      'Longest time that a committed record has waited for its upload. Up to remote.upload.interval.ms is normal.',
    ),
    stratalog_tiered_partitions_overdue: gauge(
      'Partitions led by this broker with a record that has waited for more than two upload intervals.',
    ),
    stratalog_tiered_replicas_failing: gauge(
      'Tiered replicas on this broker that cannot upload, remove segments or delete objects, or whose objects are missing. A broker without a bucket reports all its tiered replicas, and no other metric of this section.',
    ),
    stratalog_tiered_memory_bytes: gauge(
      'Memory of upload buffers and caches, limited by remote.storage.memory.bytes.',
    ),
    stratalog_bucket_requests_total: counter(
      'Requests to the bucket, including retries. The kind is put, get, list or delete, and the outcome ok, not-found, unavailable or rejected.',
      'kind',
      'outcome',
    ),
    stratalog_bucket_bytes_total: counter('Bytes uploaded to (put) and downloaded from (get) the bucket.', 'kind'),
  },
  'Consumer groups': {
    stratalog_groups: gauge('Groups that this broker coordinates.', 'state'),
    stratalog_group_rebalances_total: counter('Rebalances, across all groups.'),
    stratalog_group_members: gauge('Members of a group.', 'group'),
    stratalog_group_lag_records: gauge('Records that a group has not read, across all partitions.', 'group', 'topic'),
    stratalog_group_lag_seconds: gauge('Age of the oldest record that a group has not read.', 'group', 'topic'),
    stratalog_group_stuck_seconds: gauge(
      'Time for which a committed offset has not advanced although records are waiting; 0 for a group without members.',
      'group',
    ),
  },
  Keys: {
    stratalog_key_operations_total: counter(
      'Operations that this broker has completed as the leader: `get`, `append`, or a page of a `history`.',
      'operation',
    ),
    stratalog_key_conflicts_total: counter('Appends that were rejected because their condition did not hold.'),
    stratalog_key_index_lag_records: gauge(
      "Committed offsets that are not indexed yet, in this broker's replica of the topic that lags most.",
      'topic',
    ),
    stratalog_key_indexes_failed: gauge(
      'Replicas whose key index cannot read the log or the bucket, or lacks disk space.',
    ),
    stratalog_key_index_store_failed: gauge("1 if the store of this broker's key indexes has failed, otherwise 0."),
    stratalog_key_index_topics_unusable: gauge(
      'Topics on this broker that cannot serve key lookups, because some keys are in the wrong partition.',
    ),
  },
  Schemas: {
    stratalog_schema_registry_schemas: gauge(
      "Schemas in this broker's copy of the registry. The copy is empty until the broker first uses it.",
    ),
    stratalog_schema_registry_bytes: gauge("Size of this broker's copy of the registry."),
    stratalog_schema_registry_bytes_max: gauge('The setting schema.registry.bytes.max.'),
    stratalog_schema_decode_failures_total: counter(
      'Keys and values with a schema id that the HTTP API or a filter could not decode. The cause unknown_schema includes binary data that only begins like a schema id.',
      'cause',
    ),
    stratalog_schema_validation_rejected_records_total: counter('Records that schema validation has rejected.'),
  },
  Tables: {
    stratalog_table_staleness_seconds: gauge(
      'How long the oldest committed record that a table lacks has waited; 0 if it lacks none.',
      'topic',
    ),
    stratalog_table_stale: gauge(
      '1 while the staleness exceeds twice the commit interval plus a minute, else 0. A backfill that still commits is not stale.',
      'topic',
    ),
    stratalog_table_failed: gauge(
      "1 while all of a table's writers report an error or the broker cannot read it, else 0.",
      'topic',
    ),
    stratalog_table_diverged: gauge('1 while an upsert table may differ from its source, else 0.', 'topic'),
    stratalog_table_catalog_lag_commits: gauge('Commits that the catalog of `table.catalog` lacks.', 'topic'),
    stratalog_table_writers: gauge('Live writers that have a table, including standbys.', 'topic'),
    stratalog_table_lag_records: gauge('Committed records that a table lacks, across all partitions.', 'topic'),
    stratalog_table_retention_risk_ratio: gauge(
      'Share of retention.ms or retention.bytes that the oldest records that a table lacks have used up. At 1 they are deleted.',
      'topic',
    ),
    stratalog_table_retention_left_seconds: gauge(
      'Time until retention.ms deletes records that a table lacks; absent if it threatens none.',
      'topic',
    ),
    stratalog_table_rows: gauge('Rows of a table, without deleted ones.', 'topic'),
    stratalog_table_upsert: gauge('1 if the table has `table.mode=upsert`.', 'topic'),
    stratalog_table_files: gauge('Data files in the current snapshot.', 'topic'),
    stratalog_table_bytes: gauge('Size of the data files in the current snapshot.', 'topic'),
    stratalog_table_last_commit_timestamp_seconds: gauge(
      "Time of a table's last commit, in seconds since the Unix epoch.",
      'topic',
    ),
    stratalog_table_rejected_records: gauge(
      'Rows whose value has no field columns, and is in _rest as a whole.',
      'topic',
    ),
    stratalog_table_misfit_records: gauge('Rows that have some of their fields in _rest.', 'topic'),
    stratalog_table_missed_offsets: gauge('Offsets that were deleted before the writer read them.', 'topic'),
    stratalog_table_last_gap_timestamp_seconds: gauge(
      'When the latest gap was found, in seconds since the Unix epoch; absent if a table has none.',
      'topic',
    ),
  },
  Transactions: {
    stratalog_transactions_total: counter(
      'Transactions that this coordinator has ended: committed, aborted by their producer, or abandoned (aborted after a timeout, by a new instance of the producer, or by an operator).',
      'outcome',
    ),
    stratalog_transactions_active: gauge(
      'Transactions of this coordinator that are open, or committing until all markers are written. Those of Node producers count as open after a second.',
      'state',
    ),
    stratalog_transaction_oldest_open_seconds: gauge(
      'Age of the oldest open transaction in the partitions that this broker leads and the groups that it coordinates; 0 if there is none. It restarts when the leader changes.',
    ),
  },
  Queues: {
    stratalog_queue_jobs: gauge(
      'Unfinished jobs of a group: ready (the backlog), taken by a worker, or delayed until their retry.',
      'queue',
      'group',
      'state',
    ),
    stratalog_queue_oldest_job_seconds: gauge(
      "Age of a group's oldest unfinished job; 0 if there is none.",
      'queue',
      'group',
    ),
    stratalog_queue_workers: gauge("A group's open worker streams and waiting requests for jobs.", 'queue', 'group'),
    stratalog_queue_paused: gauge('1 while a group is paused, else 0.', 'queue', 'group'),
    stratalog_queue_outcomes_total: counter(
      'Jobs that a group has completed or dead-lettered, and attempts that are retried. Resets to 0 when the queue has been idle for a minute.',
      'queue',
      'group',
      'outcome',
    ),
    stratalog_queue_dead_letters: gauge('Dead letters that were neither redriven nor removed.', 'queue'),
  },
}

/** All metrics, by name. */
export const ALL_METRICS: ReadonlyMap<string, MetricDescription> = new Map(
  Object.values(METRICS).flatMap(Object.entries),
)
