/**
 * Every setting of a broker, in one table: name, type, range, default and documentation.
 *
 * docs/config.md is rendered from it and a test holds the two together. Names are dotted; the environment variable
 * of a setting is `STRATALOG_` and the name in capitals with `__` for each dot. The defaults of topic
 * configs (`topic.defaults.*`) come from topic-config.ts.
 */
import { HOST_PORT_PATTERN } from './host-port.ts'
import { HTTP_SETTINGS, type HttpSettings } from './http-settings.ts'
import { SECURITY_SETTINGS, type SecuritySettings } from './security-settings.ts'
import { boolean, choice, integer, type Setting, text } from './setting.ts'

const KIB = 1024
const MIB = 1024 * KIB
const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const RACK_AWARE_SELECTOR = 'org.apache.kafka.common.replica.RackAwareReplicaSelector'

/** The values of all settings. Sizes are bytes, times are milliseconds. */
export interface Settings extends SecuritySettings, HttpSettings {
  readonly 'broker.id': number
  readonly 'broker.rack': string
  readonly 'data.dir': string
  readonly listen: string
  readonly advertised: string
  readonly listeners: string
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
  readonly 'log.scrub.bytes.per.second': number
  readonly 'log.scrub.interval.ms': number
  readonly 'log.cleaner.backoff.ms': number
  readonly 'log.cleaner.io.max.bytes.per.second': number
  readonly 'log.cleaner.dedupe.buffer.size': number
  readonly 'open.files.max': number
  readonly 'flush.concurrency.max': number
  readonly 'flush.syncfs.enabled': boolean
  readonly 'index.cache.bytes': number
  readonly 'tail.cache.bytes': number
  readonly 'follower.cache.drop': boolean
  readonly 'replication.catch.up.bytes.per.second': number
  readonly 'balance.moves.max': number
  readonly 'balance.lost.broker.ms': number
  readonly 'replay.bytes.per.second': number
  readonly 'replay.beside.live.bytes.per.second': number
  readonly 'disk.reserve.bytes': number
  readonly 'limits.partition.uncommitted.bytes': number
  readonly 'limits.partition.producers.max': number
  readonly 'limits.connections.max': number
  readonly 'limits.address.connections.max': number
  readonly 'limits.connection.streams.max': number
  readonly 'limits.message.bytes.max': number
  readonly 'limits.produce.unanswered.bytes': number
  readonly 'limits.produce.connection.unanswered.bytes': number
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
  readonly 'fetch.heartbeat.ms': number
  readonly 'offsets.topic.partitions': number
  readonly 'offsets.topic.checkpoint.bytes': number
  readonly 'offsets.retention.ms': number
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
  /** Used if the creator of a topic does not say. */
  readonly 'topic.defaults.partition.count': number
  readonly 'topic.defaults.replication.factor': number
}

const LISTEN_ADDRESS = { pattern: HOST_PORT_PATTERN, allowed: 'HOST:PORT, port 0 to 65535 (0: any free one)' }
const ADVERTISED_ADDRESS = {
  pattern: new RegExp(`^$|${HOST_PORT_PATTERN.source}`),
  allowed: 'HOST:PORT, or empty',
}

/** Without anchors. */
const HOST_PORT = HOST_PORT_PATTERN.source.slice(1, -1)
const HOST_PORT_LIST = new RegExp(`^$|^${HOST_PORT}(,${HOST_PORT})*$`)
/** `NAME=HOST:PORT@HOST:PORT,...`, each name once. */
const LISTENER = `[A-Za-z][\\w-]*=${HOST_PORT}@${HOST_PORT}`
const LISTENER_LIST = new RegExp(`^$|^(?!(.*,)?([^=]+)=.*,\\2=)${LISTENER}(,${LISTENER})*$`)
/** `ID@HOST:PORT,ID@HOST:PORT,...`. */
const CONTROLLER_LIST = new RegExp(`^$|^\\d{1,5}@${HOST_PORT}(,\\d{1,5}@${HOST_PORT})*$`)

export const SETTINGS: { readonly [Name in keyof Settings]: Setting<Settings[Name]> } = {
  ...SECURITY_SETTINGS,
  ...HTTP_SETTINGS,
  'broker.id': integer({ default: 1, min: 0, max: 65_535 }).describe(
    'Number of this broker, unique in its cluster. It is written into the data folder at the first start and cannot change afterwards.',
  ),
  'broker.rack': text({ default: '' }).describe(
    'Failure domain of this broker, such as a host or a zone; empty for none.',
  ),
  'data.dir': text({ default: './data', pattern: /\S/, allowed: 'a path' }).describe(
    'Folder of all that the broker keeps. It is created when missing; a folder with other things in it is refused.',
  ),
  listen: text({ default: '127.0.0.1:9400', ...LISTEN_ADDRESS }).describe(
    'Address that the broker accepts connections on.',
  ),
  advertised: text({ default: '', ...ADVERTISED_ADDRESS }).describe(
    'Address that clients are told to connect to. When empty, each client is told the address at which it reached the broker, which is right unless something translates addresses in between.',
  ),
  listeners: text({
    default: '',
    pattern: LISTENER_LIST,
    allowed: 'NAME=HOST:PORT@HOST:PORT of each listener, separated by commas, each name once, or empty',
  }).describe(
    'Further addresses for clients that reach the brokers by other addresses than the rest do: a name, the address to listen on, and after the @ the one that clients are told. A client is told the addresses of the listener by which it came, also those of the other brokers; a broker without a listener of that name is named by its `advertised`. An advertised port 0 is the one listened on.',
  ),
  'peer.listen': text({ default: '127.0.0.1:9500', ...LISTEN_ADDRESS }).describe(
    'Address that other brokers of the cluster connect to. A broker that is its only controller and is asked to join nobody listens here too, so that others can join it.',
  ),
  'peer.advertised': text({ default: '', ...ADVERTISED_ADDRESS }).describe(
    'Address that other brokers are told to connect to; the one of peer.listen when empty, which other hosts can only reach if it is neither a loopback address nor 0.0.0.0.',
  ),
  'cluster.id': text({
    default: '',
    pattern: /^[\w-]{0,64}$/,
    allowed: 'up to 64 letters, digits, _ and -, or empty',
  }).describe(
    'Name of the cluster that this broker belongs to. When empty, the first controllers make one up, and a broker takes that of the cluster it joins. A data folder of another cluster is refused.',
  ),
  controllers: text({
    default: '',
    pattern: CONTROLLER_LIST,
    allowed: 'ID@HOST:PORT of each controller, separated by commas, or empty',
  }).describe(
    'The brokers that found the cluster and hold its metadata, 1, 3 or 5 of them, by their peer addresses; the same on each of them. Empty: this broker alone founds a cluster, unless it is to join one.',
  ),
  join: text({
    default: '',
    pattern: HOST_PORT_LIST,
    allowed: 'HOST:PORT of one or more brokers, separated by commas, or empty',
  }).describe(
    'Peer addresses of brokers of a running cluster that this broker is to join. Needed at its first start only.',
  ),
  'log.level': choice('info', ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent']).changeable(
    "Least severity that is logged. Logs are JSON lines on standard error (pino's format).",
  ),
  'reflection.enabled': boolean(true).describe(
    'Serve gRPC reflection, so that grpcurl and others need no .proto files. Loaded when somebody asks for the first time.',
  ),
  'shutdown.grace.ms': integer({ default: 10_000, min: 0, max: HOUR_MS }).changeable(
    'How long a stop waits for what is under way before it closes connections by force.',
  ),
  'produce.timeout.default.ms': integer({ default: 30_000, min: 1, max: HOUR_MS }).describe(
    'How long an acknowledgement may take when the producer names no time.',
  ),
  'produce.timeout.max.ms': integer({ default: 300_000, min: 1, max: HOUR_MS }).describe(
    'Longest time that a producer may name; more is cut to it.',
  ),
  'producer.id.expiration.ms': integer({ default: 24 * HOUR_MS, min: 1000 }).changeable(
    'How long the last sequence of an idle producer is remembered, and with it the recognition of its duplicates.',
  ),
  'retention.check.ms': integer({ default: 60_000, min: 100, max: 24 * HOUR_MS }).describe(
    'How often partitions are looked at for segments that may be deleted.',
  ),
  'log.scrub.bytes.per.second': integer({ default: 10 * MIB, min: 0 }).changeable(
    'Bytes a second that the broker reads to check its segments for damage that nobody has met, over all partitions; 0 turns the check off. What is damaged is rebuilt from the other copies.',
  ),
  'log.scrub.interval.ms': integer({ default: 24 * HOUR_MS, min: 100 }).changeable(
    'How long after the end of a check of a partition the next one is due. Those checked longest ago come first; after a start all are due that have records, and a new partition is due this long after it was made. Where log.scrub.bytes.per.second does not suffice for that, it takes longer.',
  ),
  'log.cleaner.backoff.ms': integer({ default: 15_000, min: 100, max: HOUR_MS }).changeable(
    'How often it is looked for partitions of compacted topics that are due to be compacted (cleanup.policy). A partition whose compaction failed waits that long, and longer each time.',
  ),
  'log.cleaner.io.max.bytes.per.second': integer({ default: 50 * MIB, min: 0 }).changeable(
    'Bytes a second that compaction reads and writes, over all partitions; 0 for no limit.',
  ),
  'log.cleaner.dedupe.buffer.size': integer({ default: 128 * MIB, min: MIB, max: 4096 * MIB }).changeable(
    'Most memory, in bytes, for the keys of a round of compaction, 32 bytes each; taken as needed, while one is under way. A partition with more new keys takes several rounds.',
  ),
  'open.files.max': integer({ default: 100_000, min: 16, max: 1_000_000 }).describe(
    'Files of partitions kept open, at most half of what the process may open (ulimit -n). Two for each partition that is written to are worth having: with fewer, each batch opens and closes them.',
  ),
  'flush.concurrency.max': integer({ default: 16, min: 1, max: 128 }).describe(
    'Flushes to disk under way at one time over all partitions. Each takes a thread of the pool (UV_THREADPOOL_SIZE). When 24 more are waiting, they may share one sync: see flush.syncfs.enabled.',
  ),
  'flush.syncfs.enabled': boolean(true).describe(
    'Whether waiting flushes share one syncfs call, which saves CPU time with hundreds of busy partitions. It applies on ext4 and XFS from Linux 5.17, once 24 flushes are waiting and for the next half second. syncfs also writes the dirty pages of other programs, so the broker pauses its use while it is slower than separate syncs. Set it to false if other programs write heavily to the same file system. A broker that is embedded in another program never uses syncfs.',
  ),
  'index.cache.bytes': integer({ default: 32 * MIB, min: MIB }).describe(
    'Index files of old segments kept in memory, over all partitions.',
  ),
  'tail.cache.bytes': integer({ default: 32 * MIB, min: MIB }).describe(
    'Newest batches kept in memory for readers at the end of their partitions, over all partitions. A partition that nobody reads keeps none when it is idle, nor batches of 64 KiB or more that all its replicas have.',
  ),
  'follower.cache.drop': boolean(true).describe(
    'On Linux a follower that writes 4 MiB a second or more to a partition takes all but the last 4 MiB of that out of the page cache, unless the topic is compacted. The cache then holds more of what consumers read, and writes cost less. Replays and backups, which also read from followers, find those records on the disk: switch it off if they read recent records again and again. A broker that is embedded in another program drops nothing.',
  ),
  'replication.catch.up.bytes.per.second': integer({ default: 100 * MIB, min: 0 }).changeable(
    'Bytes a second that a broker reads back from its disk for replicas that lag behind, over all partitions; 0 for no limit. What is still in memory is not counted.',
  ),
  'balance.moves.max': integer({ default: 4, min: 1, max: 1000 }).changeable(
    'Partitions that the cluster moves at the same time to balance itself.',
  ),
  'balance.lost.broker.ms': integer({ default: HOUR_MS, min: MINUTE_MS, orZero: true }).changeable(
    'How long a broker is down before its replicas are made anew on others; 0 for never. Shorter than a restart or a usual repair takes means copying everything for nothing.',
  ),
  'replay.bytes.per.second': integer({ default: 0, min: 0 }).changeable(
    'Bytes a second that a broker sends to readers of history that say that they are (a replay), over all partitions; 0 for no limit. They come after live readers in any case.',
  ),
  'replay.beside.live.bytes.per.second': integer({ default: 32 * MIB, min: 0 }).changeable(
    'The same limit while the broker has live work: it has written something, or sent something to a live reader, within the last second. 0 for no such limit.',
  ),
  'disk.reserve.bytes': integer({ default: -1, min: -1 }).describe(
    'Free space of the disk that is kept for what makes room: with less the broker takes no records (DISK_FULL) but goes on otherwise. -1 keeps 5 % of the disk, at least 8 MiB and at most 1 GiB.',
  ),
  'limits.partition.uncommitted.bytes': integer({ default: 32 * MIB, min: MIB }).describe(
    'Batches of one partition accepted and not yet committed; beyond it produce is refused with OVERLOADED.',
  ),
  'limits.partition.producers.max': integer({ default: 10_000, min: 10, max: 10_000_000 }).describe(
    'Idempotent producers that a partition remembers; beyond it the one silent for longest is forgotten.',
  ),
  'limits.connections.max': integer({ default: 4096, min: 1, max: 1_000_000 }).changeable(
    'Client connections; one more is closed at once.',
  ),
  'limits.address.connections.max': integer({ default: 2048, min: 1, max: 1_000_000 }).changeable(
    'The same for one client address, so that no host can take the connections of all. Raise it where many clients come by one address, as behind a load balancer.',
  ),
  'limits.connection.streams.max': integer({ default: 256, min: 1, max: 100_000 }).describe(
    'Calls under way on one connection; more wait at the client (HTTP/2 SETTINGS_MAX_CONCURRENT_STREAMS).',
  ),
  'limits.message.bytes.max': integer({ default: 64 * MIB, min: 64 * KIB, max: 1024 * MIB }).describe(
    'Largest gRPC message accepted; a larger one ends its call with RESOURCE_EXHAUSTED. Every call may hold one that is still arriving, so this times the calls of all connections bounds what hostile clients can make the broker hold.',
  ),
  'limits.produce.unanswered.bytes': integer({ default: 64 * MIB, min: 64 * KIB }).changeable(
    'Batches received and not yet answered, over all connections. Beyond it the broker stops reading produce streams; each may bring one message more.',
  ),
  'limits.produce.connection.unanswered.bytes': integer({ default: 16 * MIB, min: 64 * KIB }).changeable(
    'The same for one connection.',
  ),
  'limits.fetch.credit.bytes.max': integer({ default: 16 * MIB, min: 64 * KIB }).describe(
    'Credit that a consumer may have open for one partition; more is refused with INVALID_REQUEST.',
  ),
  'limits.fetch.outstanding.bytes': integer({ default: 64 * MIB, min: 64 * KIB }).changeable(
    'Memory for records that are being read for clients or are waiting to be sent, over all connections and protocols, including copies. Each read reserves its memory first. Above half of the limit responses get smaller; at the limit readers wait in turn. A batch larger than the limit is still delivered.',
  ),
  'limits.fetch.connection.outstanding.bytes': integer({ default: 4 * MIB, min: 64 * KIB }).changeable(
    'Unsent record bytes of one connection at which its fetch streams and plain-record reads pause. Each stream may still have one message in flight, which on a fast link may be 1.5 times this size.',
  ),
  'limits.fetch.handles.max': integer({ default: 10_000, min: 1, max: 1_000_000 }).describe(
    'Partitions that one fetch stream may read at a time.',
  ),
  'limits.fetch.session.partitions.max': integer({ default: 100_000, min: 0, max: 100_000_000 }).describe(
    'Partitions that the fetch sessions of all Kafka clients may cache together. A client whose session does not fit sends full Fetch requests.',
  ),
  'max.incremental.fetch.session.cache.slots': integer({ default: 1000, min: 0, max: 2 ** 31 - 1 }).describe(
    'Fetch sessions of Kafka clients (KIP-227); 0 disables them. A client without a session sends full Fetch requests. When the cache is full, a new session evicts one that was unused for 2 minutes, or a smaller one that is older than that.',
  ),
  'replica.selector.class': text({
    default: RACK_AWARE_SELECTOR,
    pattern: /^(org\.apache\.kafka\.common\.replica\.RackAwareReplicaSelector)?$/,
    allowed: `${RACK_AWARE_SELECTOR}, or empty`,
  }).describe(
    'With the default, a consumer that names its rack reads from a replica whose broker has the same broker.rack (KIP-392). When empty, leaders serve all consumers. Use the same value on all brokers.',
  ),
  'limits.write.stall.ms': integer({ default: 60_000, min: 100, max: 24 * HOUR_MS }).describe(
    'A connection whose client reads nothing of its responses for this long is closed, as is that of a Kafka client that stops within a request. While other readers wait for limits.fetch.outstanding.bytes, a stalled connection is closed after 5 s.',
  ),
  'socket.request.max.bytes': integer({ default: 100 * MIB, min: 64 * KIB, max: 111 * MIB }).describe(
    'Largest request of Kafka clients; a larger one closes its connection. Requests other than Produce have 8 MiB at most, and no request more than 100,000 entries in its lists.',
  ),
  'connections.max.idle.ms': integer({ default: 600_000, min: 1000, max: 24 * HOUR_MS }).describe(
    'A connection on which a Kafka client has asked for nothing for so long is closed. Clients open another when they need one.',
  ),
  'fetch.heartbeat.ms': integer({ default: 3000, min: 10, max: HOUR_MS }).describe(
    'Longest silence on a fetch stream: after it the broker says where each partition stands.',
  ),
  'offsets.topic.partitions': integer({ default: 6, min: 1, max: 1000 }).describe(
    'Partitions of the topic that consumer groups are kept in, when it is made, which is when the first group is looked for; it cannot be changed later. Each is coordinated by its leader.',
  ),
  'offsets.topic.checkpoint.bytes': integer({ default: 16 * MIB, min: 64 * KIB }).describe(
    'Once a partition of that topic has grown by this much, and by four times the size of the state of its groups, its leader appends that state again and deletes the older records.',
  ),
  'offsets.retention.ms': integer({ default: 7 * 24 * HOUR_MS, min: 1000 }).changeable(
    'How long the committed offsets of a group that has no members are kept.',
  ),
  'group.assignor': choice('uniform', ['uniform', 'range']).changeable(
    'How the partitions of a group are divided among members that do not say. uniform: evenly over all topics, with few moves; range: neighbouring partitions, the same ones of each topic.',
  ),
  'group.heartbeat.interval.ms': integer({ default: 3000, min: 100, max: HOUR_MS }).changeable(
    'How often a member of a group says that it is there, while nothing moves.',
  ),
  'group.session.timeout.ms': integer({ default: 45_000, min: 100, max: HOUR_MS }).changeable(
    'How long a member that names no time may be silent before it is removed from its group. Kept within the two limits below.',
  ),
  'group.min.session.timeout.ms': integer({ default: 1000, min: 100, max: HOUR_MS }).changeable(
    'Shortest such time that a member may name.',
  ),
  'group.max.session.timeout.ms': integer({ default: 1_800_000, min: 100, max: 24 * HOUR_MS }).changeable(
    'Longest such time that a member may name.',
  ),
  'group.rebalance.timeout.ms': integer({ default: 60_000, min: 100, max: 24 * HOUR_MS }).changeable(
    'How long a member that names no time may take to give up partitions before it is removed from its group.',
  ),
  'group.max.size': integer({ default: 1000, min: 1, max: 100_000 }).changeable(
    'Members of one group; one more is refused with GROUP_MAX_SIZE_REACHED.',
  ),
  'group.initial.rebalance.delay.ms': integer({ default: 3000, min: 0, max: HOUR_MS }).changeable(
    'How long an empty group of Kafka clients that assign partitions themselves waits for more members before its first assignment. Longer means fewer rebalances when many start at once.',
  ),
  'transaction.max.timeout.ms': integer({ default: HOUR_MS, min: 10_000, max: 2 ** 31 - 1 }).changeable(
    "Longest timeout that a producer may request for its transactions. An abandoned transaction blocks read_committed consumers until its timeout. The default admits Flink's default of one hour; Kafka's is 15 minutes.",
  ),
  'transactional.id.expiration.ms': integer({ default: 7 * 24 * HOUR_MS, min: 1000, max: 2 ** 31 - 1 }).changeable(
    'How long an unused transactional id is remembered. A change applies to each id from its next use.',
  ),
  'queue.deliveries.durable': boolean(false).describe(
    'Whether each delivery of a job is saved before its worker receives it, so that the attempt counts even if the broker crashes. Use it where a job can crash the broker, as in an embedded one. It adds one commit to the latency of each delivery.',
  ),
  'auto.create.topics.enable': boolean(true).changeable(
    'Whether a topic is created when a Kafka client first asks for it and wishes so, as most producers do. Other clients create topics themselves.',
  ),
  'topic.defaults.partition.count': integer({ default: 1, min: 1, max: 10_000 }).changeable(
    'Partitions of a topic whose creator names no number.',
  ),
  'topic.defaults.replication.factor': integer({ default: 0, min: 0, max: 32 }).changeable(
    'Copies of each partition of a topic whose creator names no number. 0: 3 copies, or one on each broker where fewer than 3 are up and take replicas.',
  ),
}
