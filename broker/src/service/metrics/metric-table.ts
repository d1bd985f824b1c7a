/**
 * All metrics of a broker: what docs/metrics.md and the HELP lines of /metrics say, and which labels there are.
 *
 * Names follow Prometheus: base units, `_total` for what only grows. Labels have few values, whatever the number of topics and groups.
 */
export interface MetricDescription {
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly labels: readonly string[]
}

type Draft = (help: string, ...labels: readonly string[]) => MetricDescription

const counter: Draft = (help, ...labels) => ({ type: 'counter', help, labels })
const gauge: Draft = (help, ...labels) => ({ type: 'gauge', help, labels })
const histogram: Draft = (help, ...labels) => ({ type: 'histogram', help, labels })

/** By area, in the order in which they are shown. */
export const METRICS: Readonly<Record<string, Readonly<Record<string, MetricDescription>>>> = {
  Broker: {
    stratalog_broker_info: gauge('Always 1. What the broker is and runs.', 'broker', 'cluster', 'rack', 'version'),
    stratalog_clock_timestamp_seconds: gauge('The clock of its host, in seconds since 1970.'),
    stratalog_certificate_expiry_timestamp_seconds: gauge(
      'When a TLS certificate expires, in seconds since 1970.',
      'setting',
    ),
  },
  'Clients and requests': {
    stratalog_request_duration_seconds: histogram(
      'From a request to its answer; for a stream until it ended. Reads that wait for records are among them.',
      'protocol',
      'operation',
    ),
    stratalog_request_errors_total: counter(
      'Errors in answers. An answer about several partitions may have several.',
      'protocol',
      'operation',
      'code',
    ),
    stratalog_streams_open: gauge('gRPC streams that have not ended.', 'operation'),
    stratalog_produce_errors_total: counter('Batches that were refused, whatever the protocol.', 'code'),
    stratalog_connections: gauge('Open connections of clients.', 'protocol'),
    stratalog_connections_opened_total: counter('Connections of clients that were accepted.'),
    stratalog_connections_refused_total: counter('Connections that were closed at once: there were too many.'),
    stratalog_throttled_total: counter('How often clients had to wait as they were over a quota.', 'quota'),
    stratalog_client_buffer_bytes: gauge(
      'Batches that await their acknowledgement (produce), and memory reserved for records that are being read or sent (fetch).',
      'use',
    ),
    stratalog_client_buffer_limit_bytes: gauge('From then on clients have to wait.', 'use'),
    stratalog_fetch_memory_waiting_reads: gauge(
      'Reads that are waiting because limits.fetch.outstanding.bytes is exhausted.',
    ),
    stratalog_fetch_sessions: gauge('Incremental fetch sessions of Kafka clients.'),
    stratalog_fetch_session_partitions: gauge('Partitions that these sessions cache.'),
    stratalog_fetch_session_evictions_total: counter(
      'Fetch sessions that were evicted because the cache was full. Their clients continue with a full request.',
    ),
  },
  'Records and topics': {
    stratalog_topic_records_in_total: counter('Records that clients wrote to partitions led by this broker.', 'topic'),
    stratalog_topic_bytes_in_total: counter('Bytes of their batches, as they were sent.', 'topic'),
    stratalog_topic_bytes_out_total: counter('Bytes of batches that clients read here.', 'topic'),
    stratalog_topic_log_bytes: gauge('Size of the replicas on this broker.', 'topic'),
    stratalog_produce_duration_seconds: histogram(
      'From the append of a batch to its acknowledgement, or to the timeout.',
    ),
    stratalog_fetch_duration_seconds: histogram('Reading batches of a partition from memory or disk.'),
  },
  'Partitions and replication': {
    stratalog_replicas: gauge('Replicas of partitions that are open on this broker.'),
    stratalog_replicas_failed: gauge(
      'Replicas that cannot be served because of corruption or a failed disk. A corrupt one counts until it is rebuilt.',
    ),
    stratalog_compaction_max_delay_seconds: gauge(
      "Longest time by which a replica on this broker has exceeded its topic's max.compaction.lag.ms without being compacted. Up to log.cleaner.backoff.ms is normal.",
    ),
    stratalog_partitions_led: gauge('Partitions that this broker leads.'),
    stratalog_partitions_under_replicated: gauge(
      'Partitions led by this broker of which a replica is missing, down or behind.',
    ),
    stratalog_cluster_partitions: gauge('Partitions of the cluster, as this broker knows.'),
    stratalog_cluster_partitions_leaderless: gauge('Those without a leader, as this broker knows.'),
    stratalog_replication_duration_seconds: histogram(
      "From a leader's proposal until a majority has it on disk. One proposal at a time is measured.",
    ),
    stratalog_elections_total: counter('Elections in which a replica of this broker stood.'),
    stratalog_elections_won_total: counter('Leaderships that it gained.'),
    stratalog_peer_up: gauge('1 if this broker has a connection with the other one, else 0.', 'peer'),
  },
  Metadata: {
    stratalog_has_controller: gauge('1 if this broker knows an active controller, else 0.'),
    stratalog_is_controller: gauge('1 on the active controller, else 0.'),
    stratalog_metadata_offset: gauge('Up to where this broker has applied the metadata log.'),
    stratalog_metadata_age_seconds: gauge(
      'Time since a majority of the controllers confirmed that the metadata of this broker is current. Only with access control.',
    ),
    stratalog_metadata_stale: gauge('1 while this broker refuses clients because its metadata is stale, else 0.'),
    stratalog_metadata_leader_epoch: gauge('Term of the active controller.'),
    stratalog_feature_level: gauge('Feature level of the cluster.'),
  },
  Disk: {
    stratalog_disk_size_bytes: gauge('Of the disk with the data folder.'),
    stratalog_disk_free_bytes: gauge('What is free on it.'),
    stratalog_disk_reserve_bytes: gauge('With less free space the broker takes no records.'),
    stratalog_log_files_open: gauge('Files of partitions that are open.'),
    stratalog_fsync_duration_seconds: histogram('Each flush of a partition to the disk, with the wait for its turn.'),
  },
  'Consumer groups': {
    stratalog_groups: gauge('Groups that this broker coordinates.', 'state'),
    stratalog_group_rebalances_total: counter('How often partitions were assigned anew, over all groups.'),
    stratalog_group_members: gauge('Members of a group.', 'group'),
    stratalog_group_lag_records: gauge('Records that a group has not read, over all partitions.', 'group', 'topic'),
    stratalog_group_lag_seconds: gauge('Age of the oldest record that it has not read.', 'group', 'topic'),
    stratalog_group_stuck_seconds: gauge(
      'How long a record has waited at a committed offset that does not move; 0 for a group without members.',
      'group',
    ),
  },
  Queues: {
    stratalog_queue_jobs: gauge(
      'Unfinished jobs of a group: ready (the backlog), taken by a worker, or delayed until their retry.',
      'queue',
      'group',
      'state',
    ),
    stratalog_queue_oldest_job_seconds: gauge('Age of its oldest unfinished job; 0 without any.', 'queue', 'group'),
    stratalog_queue_workers: gauge('Its open worker streams and waiting requests for jobs.', 'queue', 'group'),
    stratalog_queue_paused: gauge('1 while it is paused, else 0.', 'queue', 'group'),
    stratalog_queue_outcomes_total: counter(
      'Jobs that it has completed or dead-lettered, and attempts that are retried. Restarts at 0 when the queue has been idle for a minute.',
      'queue',
      'group',
      'outcome',
    ),
    stratalog_queue_dead_letters: gauge('Dead letters that were neither redriven nor removed.', 'queue'),
  },
}

/** By name. */
export const ALL_METRICS: ReadonlyMap<string, MetricDescription> = new Map(
  Object.values(METRICS).flatMap(Object.entries),
)
