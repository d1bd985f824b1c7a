/**
 * The table of broker settings: name, type, range, default and description.
 *
 * docs/config.md is generated from it, and a test checks that the page is current. The environment variable of a
 * setting is `STRATALOG_` followed by its name in upper case, with `__` for each dot. Defaults for topic configs
 * (`topic.defaults.*`) come from topic-config.ts.
 *
 * A definition ends with its description. `.describeDynamic(...)` marks a setting that can be changed while the broker
 * runs; a setting with `.describe(...)` needs a restart.
 */

import { HOST_PORT_PATTERN } from './host-port.ts'
import { HOST_SETTINGS, type HostSettings } from './host-settings.ts'
import { HTTP_SETTINGS, type HttpSettings } from './http-settings.ts'
import { PROTOCOL_MAP_PATTERN } from './listener-security.ts'
import { REMOTE_STORAGE_SETTINGS, type RemoteStorageSettings } from './remote-storage-settings.ts'
import { SCHEMA_REGISTRY_SETTINGS, type SchemaRegistrySettings } from './schema-registry-settings.ts'
import { SECURITY_SETTINGS, type SecuritySettings } from './security-settings.ts'
import { boolean, choice, integer, type Setting, text } from './setting.ts'
import { SITE_SETTINGS, type SiteSettings } from './site-settings.ts'

const KIB = 1024
const MIB = 1024 * KIB
const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const RACK_AWARE_SELECTOR = 'org.apache.kafka.common.replica.RackAwareReplicaSelector'

/** The values of all settings. Sizes are bytes, times are milliseconds. */
export interface Settings
  extends HostSettings,
    SecuritySettings,
    HttpSettings,
    RemoteStorageSettings,
    SiteSettings,
    SchemaRegistrySettings {
  readonly 'broker.id': number
  readonly 'broker.rack': string
  readonly 'data.dir': string
  readonly listen: string
  readonly advertised: string
  readonly listeners: string
  readonly 'listener.security.protocol.map': string
  readonly 'kafka.environment': boolean
  readonly 'peer.listen': string
  readonly 'peer.advertised': string
  readonly 'cluster.id': string
  readonly controllers: string
  readonly join: string
  readonly 'log.level': 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'fatal' | 'silent'
  readonly 'reflection.enabled': boolean
  readonly 'shutdown.grace.ms': number
  readonly 'produce.timeout.default.ms': number
  readonly 'produce.timeout.max.ms': number
  readonly 'producer.id.expiration.ms': number
  readonly 'retention.check.ms': number
  readonly 'retention.deleted.topics.ms': number
  readonly 'log.scrub.bytes.per.second': number
  readonly 'log.scrub.interval.ms': number
  readonly 'log.cleaner.backoff.ms': number
  readonly 'log.cleaner.io.max.bytes.per.second': number
  readonly 'log.cleaner.dedupe.buffer.size': number
  readonly 'open.files.max': number
  readonly 'flush.concurrency.max': number
  readonly 'flush.syncfs.enabled': boolean
  readonly 'index.cache.bytes': number
  readonly 'key.index.cache.bytes': number
  readonly 'tail.cache.bytes': number
  readonly 'follower.cache.drop': boolean
  readonly 'replication.catch.up.bytes.per.second': number
  readonly 'controller.count': number
  readonly 'balance.moves.max': number
  readonly 'balance.lost.broker.ms': number
  readonly 'replay.bytes.per.second': number
  readonly 'replay.background.bytes.per.second': number
  readonly 'disk.reserve.bytes': number
  readonly 'limits.partition.uncommitted.bytes': number
  readonly 'limits.partition.producers.max': number
  readonly 'limits.connections.max': number
  readonly 'limits.address.connections.max': number
  readonly 'limits.connection.streams.max': number
  readonly 'limits.message.bytes.max': number
  readonly 'limits.produce.in.flight.bytes': number
  readonly 'limits.produce.connection.in.flight.bytes': number
  readonly 'limits.fetch.credit.bytes.max': number
  readonly 'limits.fetch.outstanding.bytes': number
  readonly 'limits.fetch.connection.outstanding.bytes': number
  readonly 'limits.fetch.handles.max': number
  readonly 'limits.fetch.session.partitions.max': number
  readonly 'max.incremental.fetch.session.cache.slots': number
  readonly 'replica.selector.class': string
  readonly 'limits.write.stall.ms': number
  readonly 'socket.request.max.bytes': number
  readonly 'connections.max.idle.ms': number
  readonly 'produce.gather.ms': number
  readonly 'fetch.heartbeat.ms': number
  readonly 'offsets.topic.partitions': number
  readonly 'offsets.topic.checkpoint.bytes': number
  readonly 'offsets.retention.ms': number
  readonly 'schema.registry.bytes.max': number
  readonly 'group.assignor': 'uniform' | 'range'
  readonly 'group.heartbeat.interval.ms': number
  readonly 'group.session.timeout.ms': number
  readonly 'group.min.session.timeout.ms': number
  readonly 'group.max.session.timeout.ms': number
  readonly 'group.rebalance.timeout.ms': number
  readonly 'group.max.size': number
  readonly 'group.initial.rebalance.delay.ms': number
  readonly 'transaction.max.timeout.ms': number
  readonly 'transactional.id.expiration.ms': number
  readonly 'queue.deliveries.durable': boolean
  readonly 'auto.create.topics.enable': boolean
  /** The partition count of topics that are created without one. */
  readonly 'topic.defaults.partition.count': number
  readonly 'topic.defaults.replication.factor': number
}

const LISTEN_ADDRESS = { pattern: HOST_PORT_PATTERN, allowed: 'HOST:PORT, port 0 to 65535 (0: any free one)' }
const ADVERTISED_ADDRESS = {
  pattern: new RegExp(`^$|${HOST_PORT_PATTERN.source}`),
  allowed: 'HOST:PORT, or empty',
}

/** {@link HOST_PORT_PATTERN} without its anchors, for use within other patterns. */
const HOST_PORT = HOST_PORT_PATTERN.source.slice(1, -1)
const HOST_PORT_LIST = new RegExp(`^$|^${HOST_PORT}(,${HOST_PORT})*$`)
/** `NAME=HOST:PORT@HOST:PORT,...`, each name once. */
const LISTENER = `[A-Za-z][\\w-]*=${HOST_PORT}@${HOST_PORT}`
const LISTENER_LIST = new RegExp(`^$|^(?!(.*,)?([^=]+)=.*,\\2=)${LISTENER}(,${LISTENER})*$`)
/** `ID@HOST:PORT,ID@HOST:PORT,...`. */
const CONTROLLER_LIST = new RegExp(`^$|^\\d{1,5}@${HOST_PORT}(,\\d{1,5}@${HOST_PORT})*$`)

export const SETTINGS: { readonly [Name in keyof Settings]: Setting<Settings[Name]> } = {
  ...HOST_SETTINGS,
  ...SITE_SETTINGS,
  ...SECURITY_SETTINGS,
  ...HTTP_SETTINGS,
  ...REMOTE_STORAGE_SETTINGS,
  ...SCHEMA_REGISTRY_SETTINGS,
  'broker.id': integer({ default: 1, min: 0, max: 65_535 }).describe(
    'Unique id of this broker in its cluster. It is stored in the data directory at the first start and cannot change afterwards.',
  ),
  'broker.rack': text({ default: '' }).describe(
    'Failure domain of this broker, such as a rack or a zone; empty for none. Replicas are spread over hosts without it.',
  ),
  'data.dir': text({ default: './data', pattern: /\S/, allowed: 'a path' }).describe(
    "Directory for all of the broker's data. It is created if missing; a directory with unrelated content is rejected.",
  ),
  listen: text({ default: '127.0.0.1:9400', ...LISTEN_ADDRESS }).describe(
    'Address on which the broker accepts client connections.',
  ),
  advertised: text({ default: '', ...ADVERTISED_ADDRESS }).describe(
    'Address advertised to clients. If empty, each client receives the address at which it reached the broker, which works unless addresses are translated (NAT).',
  ),
  listeners: text({
    default: '',
    pattern: LISTENER_LIST,
    allowed: 'NAME=HOST:PORT@HOST:PORT of each listener, separated by commas, each name once, or empty',
  }).describe(
    "Additional listeners for clients on other networks: a name, the bind address and, after the @, the advertised address. A client receives every broker's address for the listener it connected to, or `advertised` for a broker without that listener. Advertised port 0 means the bound port.",
  ),
  'listener.security.protocol.map': text({
    default: '',
    pattern: PROTOCOL_MAP_PATTERN,
    allowed: 'NAME:PROTOCOL with PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, separated by commas, each name once',
  }).describe(
    '[Exempts listeners](security.md#security-per-listener) from `tls = required` or `auth = required`: each requires only what its protocol names. CLIENT is the listener of `listen`.',
  ),
  'kafka.environment': boolean(true).describe(
    "Whether `stratalog broker` reads the [variables of Apache Kafka's image](containers.md#kafkas-variables), such as KAFKA_LISTENERS.",
  ),
  'peer.listen': text({ default: '127.0.0.1:9500', ...LISTEN_ADDRESS }).describe(
    'Address on which the broker accepts connections from other brokers. A standalone broker also listens here, so that others can join it.',
  ),
  'peer.advertised': text({ default: '', ...ADVERTISED_ADDRESS }).describe(
    'Address advertised to other brokers. If empty, peer.listen is used, which other hosts can reach only if it is neither a loopback address nor 0.0.0.0.',
  ),
  'cluster.id': text({
    default: '',
    pattern: /^[\w-]{0,64}$/,
    allowed: 'up to 64 letters, digits, _ and -, or empty',
  }).describe(
    'Id of the cluster. If empty, the initial controllers generate one and joining brokers adopt it. A data directory from another cluster is rejected.',
  ),
  controllers: text({
    default: '',
    pattern: CONTROLLER_LIST,
    allowed: 'ID@HOST:PORT of each controller, separated by commas, or empty',
  }).describe(
    'Peer addresses of the 1, 3 or 5 brokers that bootstrap the cluster and store its metadata; the same on each of them. If empty, this broker bootstraps a cluster alone unless join is set.',
  ),
  'controller.count': integer({ default: 0, min: 0, max: 9 }).describeDynamic(
    'Number of [controllers](deployment.md#controllers) that the cluster keeps, as far as it has brokers on separate disks. 0 means three, or as many as `controllers` lists if that is more; a cluster that was founded before release 0.5.0 keeps its number.',
  ),
  join: text({
    default: '',
    pattern: HOST_PORT_LIST,
    allowed: 'HOST:PORT of one or more brokers, separated by commas, or empty',
  }).describe('Peer addresses of brokers in an existing cluster to join. Needed only at the first start.'),
  'log.level': choice('info', ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent']).describeDynamic(
    "Minimum log level. Logs are JSON lines on standard error (pino's format).",
  ),
  'reflection.enabled': boolean(true).describe(
    'Enables gRPC reflection, so that tools such as grpcurl need no .proto files. Loaded on first use.',
  ),
  'shutdown.grace.ms': integer({ default: 10_000, min: 0, max: HOUR_MS }).describeDynamic(
    'How long a shutdown waits for in-flight requests before it forcibly closes connections.',
  ),
  'produce.timeout.default.ms': integer({ default: 30_000, min: 1, max: HOUR_MS }).describe(
    'Acknowledgement timeout for producers that do not specify one.',
  ),
  'produce.timeout.max.ms': integer({ default: 300_000, min: 1, max: HOUR_MS }).describe(
    'Maximum acknowledgement timeout that a producer can request; larger values are capped.',
  ),
  'producer.id.expiration.ms': integer({ default: 24 * HOUR_MS, min: 1000 }).describeDynamic(
    "How long an idle producer's last sequence number is retained to detect duplicates.",
  ),
  'retention.check.ms': integer({ default: 60_000, min: 100, max: 24 * HOUR_MS }).describe(
    'Interval between checks for segments that retention can delete.',
  ),
  'retention.deleted.topics.ms': integer({ default: 24 * HOUR_MS, min: 0, max: 365 * 24 * HOUR_MS }).describeDynamic(
    'Grace period during which a deleted topic can be undeleted; 0 makes every deletion permanent. A broker that is low on disk space removes its files earlier. A change applies to later deletions.',
  ),
  'log.scrub.bytes.per.second': integer({ default: 10 * MIB, min: 0 }).describeDynamic(
    'Read rate of the background scan for corrupt segments, across all partitions; 0 disables it. Corrupt data is repaired from other replicas.',
  ),
  'log.scrub.interval.ms': integer({ default: 24 * HOUR_MS, min: 100 }).describeDynamic(
    'Time from the end of one scan of a partition, or from its creation, to its next scan. After a start all non-empty partitions are due. The least recently scanned go first, and log.scrub.bytes.per.second can delay them.',
  ),
  'log.cleaner.backoff.ms': integer({ default: 15_000, min: 100, max: HOUR_MS }).describeDynamic(
    'Interval between checks for partitions that are due for compaction. Also the initial backoff after a failed compaction, which grows with each failure.',
  ),
  'log.cleaner.io.max.bytes.per.second': integer({ default: 50 * MIB, min: 0 }).describeDynamic(
    'Maximum read and write rate of compaction, across all partitions; 0 for no limit.',
  ),
  'log.cleaner.dedupe.buffer.size': integer({ default: 128 * MIB, min: MIB, max: 4096 * MIB }).describeDynamic(
    'Maximum memory for the keys of a compaction round, at 32 bytes per key, allocated on demand during the round. A partition with more new keys takes several rounds.',
  ),
  'open.files.max': integer({ default: 100_000, min: 16, max: 1_000_000 }).describe(
    'Maximum number of open partition files, capped at half of the process limit (ulimit -n). Allow two per actively written partition; with fewer, each batch opens and closes them.',
  ),
  'flush.concurrency.max': integer({ default: 16, min: 1, max: 128 }).describe(
    'Maximum concurrent disk flushes across all partitions. Each occupies a pool thread (UV_THREADPOOL_SIZE). Waiting flushes can share one sync: see flush.syncfs.enabled.',
  ),
  'flush.syncfs.enabled': boolean(true).describe(
    "Whether waiting flushes share one syncfs call, which saves CPU time with hundreds of busy partitions. Applies on ext4 and XFS from Linux 5.17, once 24 flushes are waiting and for the next 0.5 s. syncfs also writes other programs' dirty pages, so the broker suspends it while it is slower than separate syncs. Disable it if other programs write heavily to the same file system. Embedded brokers never use syncfs.",
  ),
  'index.cache.bytes': integer({ default: 32 * MIB, min: MIB }).describe(
    'Memory for caching index files of old segments, across all partitions.',
  ),
  'key.index.cache.bytes': integer({ default: 32 * MIB, min: MIB }).describe(
    'Memory for the records of recently read [keys](keys.md) and the maps of their batches, across all partitions. Keys that are not indexed yet can take as much again.',
  ),
  'tail.cache.bytes': integer({ default: 32 * MIB, min: MIB }).describe(
    'Memory for caching the newest batches for caught-up consumers, across all partitions. A partition without readers caches nothing while idle, and no fully replicated batches of 64 KiB or more.',
  ),
  'follower.cache.drop': boolean(true).describe(
    'On Linux, a follower that writes 4 MiB/s or more to a non-compacted partition, or 32 MiB/s to its journal, evicts all but the last 4 MiB of the partition from the page cache. This leaves more cache for consumers and makes writes cheaper. Disable it if replays or backups, which also read from followers, repeatedly read recent records. Embedded brokers evict nothing.',
  ),
  'replication.catch.up.bytes.per.second': integer({ default: 100 * MIB, min: 0 }).describeDynamic(
    'Maximum disk read rate for lagging replicas, across all partitions; 0 for no limit. Records still in memory do not count. Standby replicas have a separate limit of the same size.',
  ),
  'balance.moves.max': integer({ default: 4, min: 1, max: 1000 }).describeDynamic(
    'Maximum number of concurrent partition moves when the cluster balances itself.',
  ),
  'balance.lost.broker.ms': integer({ default: HOUR_MS, min: MINUTE_MS, orZero: true }).describeDynamic(
    'How long a broker can be down before its replicas are re-created on other brokers; 0 for never. A value shorter than a restart or typical repair causes needless copying.',
  ),
  'replay.bytes.per.second': integer({ default: 0, min: 0 }).describeDynamic(
    'Maximum rate at which a broker serves reads marked as replays, across all partitions; 0 for no limit. Live consumers always have priority.',
  ),
  'replay.background.bytes.per.second': integer({ default: 32 * MIB, min: 0 }).describeDynamic(
    'Maximum replay rate while the broker has live traffic: a write or a live read within the last second. 0 for no additional limit.',
  ),
  'disk.reserve.bytes': integer({ default: -1, min: -1 }).describe(
    'Disk space reserved for operations that free space. With less available, the broker rejects writes (DISK_FULL) but keeps running. -1 reserves 5% of the disk, between 8 MiB and 1 GiB.',
  ),
  'limits.partition.uncommitted.bytes': integer({ default: 32 * MIB, min: MIB }).describe(
    'Maximum size of accepted but uncommitted batches per partition. Further writes are rejected with OVERLOADED.',
  ),
  'limits.partition.producers.max': integer({ default: 10_000, min: 10, max: 10_000_000 }).describe(
    'Maximum number of idempotent producers tracked per partition. The longest-idle one is evicted after five idle minutes; until then, new producers wait.',
  ),
  'limits.connections.max': integer({ default: 4096, min: 1, max: 1_000_000 }).describeDynamic(
    'Maximum number of client connections. Further connections are closed immediately.',
  ),
  'limits.address.connections.max': integer({ default: 2048, min: 1, max: 1_000_000 }).describeDynamic(
    'Maximum number of connections per client address. Raise it if many clients share an address, such as behind a load balancer.',
  ),
  'limits.connection.streams.max': integer({ default: 256, min: 1, max: 100_000 }).describe(
    'Maximum concurrent calls per connection (HTTP/2 SETTINGS_MAX_CONCURRENT_STREAMS). Further calls wait in the client.',
  ),
  'limits.message.bytes.max': integer({ default: 64 * MIB, min: 64 * KIB, max: 1024 * MIB }).describe(
    'Maximum gRPC message size; a larger message fails its call with RESOURCE_EXHAUSTED. Each call can buffer one partial message, so this size times the number of calls bounds the memory that hostile clients can occupy.',
  ),
  'limits.produce.in.flight.bytes': integer({ default: 64 * MIB, min: 64 * KIB }).describeDynamic(
    'Maximum size of received but unacknowledged batches, across all connections. Above it the broker stops reading produce streams; each can still deliver one more message.',
  ),
  'limits.produce.connection.in.flight.bytes': integer({ default: 16 * MIB, min: 64 * KIB }).describeDynamic(
    'Like limits.produce.in.flight.bytes, but per connection.',
  ),
  'limits.fetch.credit.bytes.max': integer({ default: 16 * MIB, min: 64 * KIB }).describe(
    'Maximum outstanding fetch credit per consumer and partition. More is rejected with INVALID_REQUEST.',
  ),
  'limits.fetch.outstanding.bytes': integer({ default: 64 * MIB, min: 64 * KIB }).describeDynamic(
    'Memory for records being read or waiting to be sent, including copies, across all connections and protocols. Each read reserves its memory first. Above half of the limit responses shrink; at the limit readers queue. A batch larger than the limit is still delivered.',
  ),
  'limits.fetch.connection.outstanding.bytes': integer({ default: 4 * MIB, min: 64 * KIB }).describeDynamic(
    'Unsent record bytes per connection at which its fetch streams and plain-record reads pause. Each stream can still have one message in flight, up to 1.5 times this size on a fast link.',
  ),
  'limits.fetch.handles.max': integer({ default: 10_000, min: 1, max: 1_000_000 }).describe(
    'Maximum number of partitions per fetch stream.',
  ),
  'limits.fetch.session.partitions.max': integer({ default: 100_000, min: 0, max: 100_000_000 }).describe(
    'Maximum number of partitions cached across all Kafka fetch sessions. A client whose session does not fit sends full Fetch requests.',
  ),
  'max.incremental.fetch.session.cache.slots': integer({ default: 1000, min: 0, max: 2 ** 31 - 1 }).describe(
    'Maximum number of Kafka fetch sessions (KIP-227); 0 disables them. Clients without a session send full Fetch requests. When the cache is full, a new session evicts one that was unused for 2 minutes, or a smaller one older than that.',
  ),
  'replica.selector.class': text({
    default: RACK_AWARE_SELECTOR,
    pattern: /^(org\.apache\.kafka\.common\.replica\.RackAwareReplicaSelector)?$/,
    allowed: `${RACK_AWARE_SELECTOR}, or empty`,
  }).describe(
    'With the default, a consumer that specifies its rack reads from a replica with the same broker.rack (KIP-392). If empty, leaders serve all consumers. Use the same value on all brokers.',
  ),
  'limits.write.stall.ms': integer({ default: 60_000, min: 100, max: 24 * HOUR_MS }).describe(
    'A connection is closed if its client reads no response data for this long, or if a Kafka client stalls within a request. The limit is 5 s while other readers wait for limits.fetch.outstanding.bytes.',
  ),
  'socket.request.max.bytes': integer({ default: 100 * MIB, min: 64 * KIB, max: 111 * MIB }).describe(
    'Maximum size of a Kafka request; a larger one closes the connection. Requests other than Produce are limited to 8 MiB, and all requests to 100,000 list entries.',
  ),
  'connections.max.idle.ms': integer({ default: 600_000, min: 1000, max: 24 * HOUR_MS }).describe(
    'Idle time after which a Kafka connection is closed. Clients reconnect on demand.',
  ),
  'produce.gather.ms': integer({ default: 5, min: 0, max: 100 }).describe(
    'Longest time for which a Produce request of a backlogged Kafka producer waits for its other requests in flight, so that they share one fsync. On a busy broker, large requests can wait up to 16 times as long. The last requests of a burst can be delayed; the broker suspends the wait if that happens often. 0 disables it.',
  ),
  'fetch.heartbeat.ms': integer({ default: 3000, min: 10, max: HOUR_MS }).describe(
    'Idle time on a fetch stream after which the broker reports the state of each partition.',
  ),
  'offsets.topic.partitions': integer({ default: 6, min: 1, max: 1000 }).describe(
    "Partition count of the internal topic for consumer groups, fixed when the first group lookup creates it. Each partition's leader coordinates its groups.",
  ),
  'offsets.topic.checkpoint.bytes': integer({ default: 16 * MIB, min: 64 * KIB }).describe(
    'Once a partition of the offsets topic has grown by this much, and by four times the size of its group state, the leader appends a checkpoint and deletes older records.',
  ),
  'schema.registry.bytes.max': integer({ default: 64 * MIB, min: 64 * KIB, max: 1024 * MIB }).describeDynamic(
    'Maximum size of the schema registry, which each broker that uses it keeps in memory. At the limit, new schemas are rejected.',
  ),
  'offsets.retention.ms': integer({ default: 7 * 24 * HOUR_MS, min: 1000 }).describeDynamic(
    'How long the committed offsets of an empty group are retained.',
  ),
  'group.assignor': choice('uniform', ['uniform', 'range']).describeDynamic(
    'Assignor for groups whose members specify none. `uniform` spreads partitions evenly across all topics with few moves; `range` assigns the same contiguous partitions of each topic.',
  ),
  'group.heartbeat.interval.ms': integer({ default: 3000, min: 100, max: HOUR_MS }).describeDynamic(
    'Heartbeat interval of group members while assignments are stable.',
  ),
  'group.session.timeout.ms': integer({ default: 45_000, min: 100, max: HOUR_MS }).describeDynamic(
    'Time without a heartbeat after which a member is removed, unless it specifies its own timeout. Clamped to group.min.session.timeout.ms and group.max.session.timeout.ms.',
  ),
  'group.min.session.timeout.ms': integer({ default: 1000, min: 100, max: HOUR_MS }).describeDynamic(
    'Minimum session timeout that a member can request.',
  ),
  'group.max.session.timeout.ms': integer({ default: 1_800_000, min: 100, max: 24 * HOUR_MS }).describeDynamic(
    'Maximum session timeout that a member can request.',
  ),
  'group.rebalance.timeout.ms': integer({ default: 60_000, min: 100, max: 24 * HOUR_MS }).describeDynamic(
    'Time that a member has to release revoked partitions before it is removed, unless it specifies its own timeout.',
  ),
  'group.max.size': integer({ default: 1000, min: 1, max: 100_000 }).describeDynamic(
    'Maximum number of members per group. Further joins fail with GROUP_MAX_SIZE_REACHED.',
  ),
  'group.initial.rebalance.delay.ms': integer({ default: 3000, min: 0, max: HOUR_MS }).describeDynamic(
    'How long an empty classic Kafka group waits for more members before its first assignment. Higher values reduce rebalances when many members start together.',
  ),
  'transaction.max.timeout.ms': integer({ default: HOUR_MS, min: 10_000, max: 2 ** 31 - 1 }).describeDynamic(
    "Maximum transaction timeout that a producer can request. An abandoned transaction blocks read_committed consumers until it times out. The default allows Flink's default of one hour; Kafka's is 15 minutes.",
  ),
  'transactional.id.expiration.ms': integer({ default: 7 * 24 * HOUR_MS, min: 1000, max: 2 ** 31 - 1 }).describeDynamic(
    'How long an unused transactional id is retained. A change applies to each id from its next use.',
  ),
  'queue.deliveries.durable': boolean(false).describe(
    'Whether each job delivery is persisted before the worker receives it, so that the attempt counts even if the broker crashes. Use it if a job can crash the broker, such as an embedded one. Adds one commit to delivery latency.',
  ),
  'auto.create.topics.enable': boolean(true).describeDynamic(
    'Whether a Kafka client that requests auto-creation, as most producers do, creates a missing topic. Other clients create topics explicitly.',
  ),
  'topic.defaults.partition.count': integer({ default: 1, min: 1, max: 10_000 }).describeDynamic(
    'Default partition count of new topics.',
  ),
  'topic.defaults.replication.factor': integer({ default: 0, min: 0, max: 32 }).describeDynamic(
    'Default replication factor of new topics. 0 means 3, or the number of brokers in the cluster if that is lower; such a topic gets its other replicas when the cluster has grown to three.',
  ),
}
