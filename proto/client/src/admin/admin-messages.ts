/** Conversions between AdminClient's plain objects and the protobuf messages of the gRPC API. */
import {
  type ClusterProblem,
  CONSEQUENCES,
  fromErrorDetail,
  type Incident,
  StratalogError,
  stratalog,
} from '@stratalog/proto'
import { fromEndpoint, nullIfNegative } from '../connection/address.ts'
import { checkedString } from '../option-check.ts'
import type {
  BrokerConfigEntry,
  BrokerDescription,
  ConfigEntry,
  ConfigValues,
  DeletedTopic,
  Durability,
  LeaderDescription,
  OffsetPosition,
  OffsetQuery,
  OffsetResult,
  PartitionDescription,
  PartitionProblem,
  PartitionState,
  QuorumDescription,
  ReplicaDescription,
  SplitQuery,
  SplitResult,
  TopicPurge,
} from './admin-types.ts'

const {
  BrokerConfigSource,
  OffsetAnchor,
  BrokerState,
  ConfigSource,
  PartitionProblem: Problem,
  ReplicaRole,
} = stratalog.v1

export function toQuery({ topic, partition, position }: OffsetQuery): stratalog.v1.OffsetQuery.$Properties {
  if (typeof position === 'object') return { topic, partition, timestampMs: position.timestamp }
  return { topic, partition, anchor: anchorOf(position) }
}

function anchorOf(position: Extract<OffsetPosition, string>): stratalog.v1.OffsetAnchor {
  if (position === 'earliest') return OffsetAnchor.OFFSET_ANCHOR_EARLIEST
  if (position === 'latest') return OffsetAnchor.OFFSET_ANCHOR_LATEST
  return OffsetAnchor.OFFSET_ANCHOR_MAX_TIMESTAMP
}

export function toOffsetResult(result: stratalog.v1.OffsetAnswer): OffsetResult {
  const { error, offset, timestampMs, lastStableOffset, ...fields } = result
  return {
    ...fields,
    error: error && fromErrorDetail(error),
    offset: nullIfNegative(offset),
    timestamp: nullIfNegative(timestampMs),
    ...(lastStableOffset !== null && { lastStableOffset }),
  }
}

/** Moves the end of a result past the open transactions. */
export function withUncommittedEnd(result: OffsetResult, { position }: OffsetQuery): OffsetResult {
  const { highWatermark, lastStableOffset = highWatermark } = result
  if (result.error !== null || lastStableOffset >= highWatermark) return result
  return { ...result, visibleEnd: highWatermark, ...(position === 'latest' && { offset: highWatermark }) }
}

export function failedOffsetResult({ topic, partition }: OffsetQuery, error: StratalogError): OffsetResult {
  return {
    ...toOffsetResult(stratalog.v1.OffsetAnswer.create({ topic, partition })),
    error,
    offset: null,
    timestamp: null,
  }
}

export function toSplitQuery(query: SplitQuery): stratalog.v1.SplitQuery.$Properties {
  const { topic, partition, topicId, startOffset = -1, endOffset = -1, targetBytes = 0 } = query
  const id = topicId === undefined ? {} : { topicId: Buffer.from(topicId, 'hex') }
  return { topic, partition, ...id, startOffset, endOffset, targetBytes }
}

export function toSplitResult(result: stratalog.v1.SplitAnswer): SplitResult {
  const { error, topicId } = result
  return { ...result, error: error && fromErrorDetail(error), topicId: Buffer.from(topicId).toString('hex') }
}

export function failedSplitResult({ topic, partition }: SplitQuery, error: StratalogError): SplitResult {
  return { ...toSplitResult(stratalog.v1.SplitAnswer.create({ topic, partition })), error }
}

export function toConfigEntry({ note, ...entry }: stratalog.v1.ConfigEntry): ConfigEntry {
  return { ...entry, source: CONFIG_SOURCES.get(entry.source) ?? 'default', ...(note ? { note } : {}) }
}

const CONFIG_SOURCES: ReadonlyMap<stratalog.v1.ConfigSource, ConfigEntry['source']> = new Map([
  [ConfigSource.CONFIG_SOURCE_TOPIC, 'topic'],
  [ConfigSource.CONFIG_SOURCE_BROKER, 'broker'],
])

export function toBrokerConfig(entry: stratalog.v1.BrokerConfigEntry): BrokerConfigEntry {
  return { ...entry, source: BROKER_CONFIG_SOURCES.get(entry.source) ?? 'default' }
}

const BROKER_CONFIG_SOURCES: ReadonlyMap<stratalog.v1.BrokerConfigSource, BrokerConfigEntry['source']> = new Map([
  [BrokerConfigSource.BROKER_CONFIG_SOURCE_BROKER, 'broker'],
  [BrokerConfigSource.BROKER_CONFIG_SOURCE_ALL_BROKERS, 'all-brokers'],
  [BrokerConfigSource.BROKER_CONFIG_SOURCE_START, 'start'],
])

export function toBroker(broker: stratalog.v1.BrokerInfo): BrokerDescription {
  const { endpoint, hostName, site, standby, ...fields } = broker
  return {
    address: fromEndpoint(endpoint),
    brokerId: endpoint?.brokerId ?? 0,
    rack: endpoint?.rack ?? '',
    hostName: hostName || (endpoint?.host ?? ''),
    ...(site ? { site, standby } : {}),
    ...fields,
    state: BROKER_STATES.get(broker.state) ?? 'unknown',
    unreachableSinceAtMs: broker.unreachableSinceAtMs || null,
  }
}

const BROKER_STATES: ReadonlyMap<stratalog.v1.BrokerState, BrokerDescription['state']> = new Map([
  [BrokerState.BROKER_STATE_RUNNING, 'running'],
  [BrokerState.BROKER_STATE_DRAINING, 'draining'],
  [BrokerState.BROKER_STATE_DECOMMISSIONING, 'decommissioning'],
  [BrokerState.BROKER_STATE_UNREACHABLE, 'unreachable'],
])

export function toPartition(status: stratalog.v1.PartitionStatus): PartitionDescription {
  const { tiers } = status
  return {
    topic: status.topic,
    ...toPartitionState(status),
    replicas: status.replicas.map(toReplica),
    ...(status.standbys.length ? { standbys: status.standbys.map(toReplica) } : {}),
    problems: status.problems.flatMap((problem) => PROBLEMS.get(problem) ?? []),
    ...(typeof status.recordCount === 'number' && { recordCount: status.recordCount }),
    ...(tiers && { tiers: { ...tiers, remoteEndOffset: nullIfNegative(tiers.remoteEndOffset) } }),
  }
}

export function toPartitionState(info: stratalog.v1.PartitionStatus | stratalog.v1.PartitionInfo): PartitionState {
  return {
    partition: info.partition,
    ...toLeader(info.leader),
    targetReplicas: info.targetReplicas,
    logStartOffset: nullIfNegative(info.logStartOffset),
    highWatermark: nullIfNegative(info.highWatermark),
    visibleEnd: nullIfNegative(info.visibleEnd),
    logBytes: info.logBytes,
    segmentCount: info.segmentCount,
  }
}

const PROBLEMS: ReadonlyMap<stratalog.v1.PartitionProblem, PartitionProblem> = new Map([
  [Problem.PARTITION_PROBLEM_LEADERLESS, 'leaderless'],
  [Problem.PARTITION_PROBLEM_UNDER_REPLICATED, 'under-replicated'],
  [Problem.PARTITION_PROBLEM_DAMAGED, 'damaged'],
  [Problem.PARTITION_PROBLEM_DISK_FULL, 'disk-full'],
])

export function toLeader(leader: stratalog.v1.LeaderHint | null): LeaderDescription {
  return {
    leaderId: leader && nullIfNegative(leader.leaderId),
    leader: fromEndpoint(leader?.endpoint),
    leaderEpoch: leader?.leaderEpoch ?? 0,
  }
}

export function toQuorum(quorum: stratalog.v1.DescribeQuorumResponse): QuorumDescription {
  return {
    leaderId: nullIfNegative(quorum.leaderId),
    leaderEpoch: quorum.leaderEpoch,
    highWatermark: quorum.highWatermark,
    voters: quorum.voters.map(toReplica),
    observers: quorum.observers.map(toReplica),
  }
}

function toReplica(replica: stratalog.v1.ReplicaStatus): ReplicaDescription {
  return {
    ...replica,
    role: ROLES.get(replica.role) ?? 'missing',
    logEndOffset: nullIfNegative(replica.logEndOffset),
    lagOffsets: nullIfNegative(replica.lagOffsets),
  }
}

const ROLES: ReadonlyMap<stratalog.v1.ReplicaRole, ReplicaDescription['role']> = new Map([
  [ReplicaRole.REPLICA_ROLE_LEADER, 'leader'],
  [ReplicaRole.REPLICA_ROLE_VOTER, 'voter'],
  [ReplicaRole.REPLICA_ROLE_LEARNER, 'learner'],
])

/** Converts a durability code to its name. A code that this version does not know is reported as `memory`. */
export function durabilityName(value: stratalog.v1.Durability): Durability {
  if (value === stratalog.v1.Durability.DURABILITY_FSYNCED) return 'fsynced'
  if (value === stratalog.v1.Durability.DURABILITY_REPLICATED) return 'replicated'
  return 'memory'
}

/**
 * Converts each value to a string. Errors: INVALID_CONFIG for a value that has no exact string form.
 * @param option the option's name, for errors.
 */
export function stringifyConfigValues(option: string, values: ConfigValues): Record<string, string> {
  if (typeof values !== 'object' || Symbol.iterator in (values ?? {})) {
    throw new StratalogError('INVALID_CONFIG', `${option} must be a plain object of values by key`)
  }
  return Object.fromEntries(Object.entries(values ?? {}).map(([key, value]) => [key, configText(key, value)]))
}

function configText(key: string, value: unknown): string {
  const isExactNumber = typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER
  if (isExactNumber || ['string', 'bigint', 'boolean'].includes(typeof value)) return String(value)
  const given =
    typeof value === 'number' || value === null || value === undefined ? String(value) : `of type ${typeof value}`
  const text = `${key} is ${given}; it must be a string, a boolean, a bigint, or a number up to ${Number.MAX_SAFE_INTEGER}`
  throw new StratalogError('INVALID_CONFIG', text, { metadata: { key } })
}

export function toProblem(problem: stratalog.v1.ClusterProblem): ClusterProblem {
  const isUrgent = problem.severity === stratalog.v1.ProblemSeverity.PROBLEM_SEVERITY_URGENT
  // `place` identifies what the problem affects, such as a broker or a topic. Unset fields are omitted.
  const place = Object.entries(problem.place ?? {}).filter(([, value]) => value !== null)
  const consequence = CONSEQUENCES.find((each) => each === problem.consequence)
  return {
    kind: problem.kind,
    severity: isUrgent ? 'urgent' : 'warning',
    ...(consequence === undefined ? {} : { consequence }),
    title: problem.title,
    text: problem.text,
    sinceAtMs: problem.sinceAtMs || null,
    place: Object.fromEntries(place),
    command: problem.command || null,
  }
}

export function toIncident({ problem, partitions }: stratalog.v1.Incident): Incident {
  return { problem: toProblem(problem ?? stratalog.v1.ClusterProblem.create()), partitions }
}

export function toDeletedTopic(topic: stratalog.v1.DeletedTopic): DeletedTopic {
  return { ...topic, topicId: Buffer.from(topic.topicId).toString('hex') }
}

/** Returns the request fields that identify a deleted topic. Errors: INVALID_REQUEST for a malformed topic id. */
export function fromDeletedTopic({
  name,
  topicId,
  validateOnly = false,
}: TopicPurge): stratalog.v1.PurgeTopicRequest.$Properties {
  // Without this check, a malformed id would be decoded as empty, which matches any topic with the name.
  if (topicId !== undefined && !/^[0-9a-f]{32}$/i.test(checkedString('topicId', topicId))) {
    const text = `topicId is ${JSON.stringify(topicId)}; it must be 32 hexadecimal digits`
    throw new StratalogError('INVALID_REQUEST', text, { metadata: { field: 'topicId' } })
  }
  return { name: checkedString('name', name), topicId: Buffer.from(topicId ?? '', 'hex'), validateOnly }
}
