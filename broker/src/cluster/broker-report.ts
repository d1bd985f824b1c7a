/** Builds this broker's status reports: one on the broker itself, and one on the partitions that it leads. */

import { topicPartitionKey } from '@stratalog/proto'
import type { MetadataImage, PartitionImage } from '../metadata/metadata-image.ts'
import { requiredReplicaCount } from '../metadata/recovery-state.ts'
import type { Partition } from '../partition/partition.ts'
import type { PartitionProblem, ReplicaRegistry } from '../replicas/replica-registry.ts'
import type { ReplicaState } from '../replication/group-members.ts'
import { nodeOfReplica, type ReplicaId, replicaOfNode } from '../replication/raft-ids.ts'
import { UNKNOWN_LAG } from '../replication/standby-members.ts'
import type { ReportedProblem } from '../runtime/reported-problem.ts'
import type {
  BrokerHealth,
  BrokerReport,
  BrokerStatus,
  PartitionFilter,
  PartitionProblemKind,
  PartitionStatus,
  PartitionTiers,
  ReplicaStatus,
  StandbyStatus,
  UnservedReplica,
} from './cluster-types.ts'
import { partitionImageOf } from './replica-reconciler.ts'

/** Maximum number of problems that a report lists; the rest are only counted. */
const PROBLEMS_MAX = 100

export type ProcessInfo = Pick<
  BrokerReport,
  'isStopping' | 'pid' | 'version' | 'startedAtMs' | 'disk' | 'notices' | 'profile'
>

/**
 * A broker's problems that do not concern a partition. `room` is the state of its free disk space, `rebuild` is the
 * reason why all its replicas are being rebuilt, and `others` describes any other problems.
 */
export interface HostProblems extends Pick<BrokerHealth, 'room' | 'rebuild' | 'diskFault'> {
  readonly others: readonly ReportedProblem[]
  /** A lack of disk space and a disk fault, one sentence each. */
  readonly disk: readonly string[]
}

export function buildBrokerReport(
  registry: ReplicaRegistry,
  replicaProblems: readonly PartitionProblem[],
  processInfo: ProcessInfo,
  hostProblems: HostProblems,
  unreachableBrokers: BrokerHealth['lost'],
): BrokerReport {
  const { disk, room, rebuild, diskFault } = hostProblems
  const others = hostProblems.others.map(({ text }) => text)
  const problems: string[] = []
  let problemCount = 0
  const add = (problem: string): void => {
    if (++problemCount <= PROBLEMS_MAX) problems.push(problem)
  }
  const damaged: UnservedReplica[] = []
  for (const { topic, partition, error } of replicaProblems) {
    const reason = `${error.code}: ${error.message}`
    add(`partition ${topic}-${partition} is not served: ${reason}`)
    // A missing leader does not mean that this replica is corrupt.
    if (error.code !== 'LEADER_NOT_AVAILABLE') damaged.push({ topic, partition, reason })
  }
  for (const problem of [...disk, ...(rebuild === null ? [] : [rebuild]), ...others]) add(problem)
  let leaderCount = 0
  let replicaCount = 0
  let logBytes = 0
  for (const partition of registry.all()) {
    const description = partition.describe()
    replicaCount++
    logBytes += description.logBytes
    if (partition.isServing) leaderCount++
    if (description.diskFull) add(`partition ${partition.topic}-${partition.partition} rejects writes: DISK_FULL`)
  }
  if (problemCount > PROBLEMS_MAX) problems.push(`${problemCount - PROBLEMS_MAX} more problems`)
  const health = {
    lost: unreachableBrokers,
    room,
    damaged: damaged.slice(0, PROBLEMS_MAX),
    damagedCount: damaged.length,
    rebuild,
    others,
    otherKinds: hostProblems.others.map(({ kind }) => kind),
    ...(diskFault && { diskFault }),
  }
  return { ...processInfo, leaderCount, replicaCount, logBytes, problems, health }
}

/** Whether a replica in a broker's report has lost data, rather than being unavailable for another reason. */
export function isCorrupt({ reason }: UnservedReplica): boolean {
  return reason.startsWith('PARTITION_DAMAGED')
}

/**
 * Adds the problem `damaged` to each partition for which a broker reports a corrupt replica. The leader's report cannot
 * include it, because the leader does not see other brokers' disks and the partition may have no leader.
 */
export function withCorruption(
  partitions: readonly PartitionStatus[],
  brokers: readonly BrokerStatus[],
): readonly PartitionStatus[] {
  const corrupt = brokers.flatMap(({ report }) => report?.health.damaged.filter(isCorrupt) ?? [])
  if (corrupt.length === 0) return partitions
  const keys = new Set(corrupt.map(({ topic, partition }) => topicPartitionKey(topic, partition)))
  return partitions.map((status) =>
    keys.has(topicPartitionKey(status.topic, status.partition))
      ? { ...status, problems: [...status.problems, 'damaged'] }
      : status,
  )
}

export function ledPartitionStatuses(
  registry: { all(): Iterable<Partition> },
  image: MetadataImage,
  filter: PartitionFilter,
): PartitionStatus[] {
  const statuses: PartitionStatus[] = []
  for (const partition of registry.all()) {
    if (filter.topics !== undefined && !filter.topics.has(partition.topic)) continue
    if (!partition.isServing) continue
    const partitionImage = partitionImageOf(image, partition)
    if (partitionImage !== null) statuses.push(statusAtLeader(partition, partitionImage, image))
  }
  return statuses
}

/** Returns the status of a partition whose leader is unknown or does not respond. */
export function statusWithoutLeader(
  name: { readonly topic: string; readonly topicId: string; readonly partition: number },
  partitionImage: PartitionImage,
  isUp: (brokerId: number) => boolean,
): PartitionStatus {
  const replicas = replicasOf(partitionImage).map((replica) => missingReplicaStatus(replica, isUp(replica.brokerId)))
  const standbys = standbysOf(partitionImage).map((replica) => {
    return { ...missingReplicaStatus(replica, isUp(replica.brokerId)), ...UNKNOWN_LAG }
  })
  return {
    ...name,
    leaderId: null,
    leaderEpoch: 0,
    replicas,
    ...(standbys.length > 0 && { standbys }),
    target: partitionImage.target?.map(({ brokerId }) => brokerId) ?? null,
    problems: ['leaderless'],
    log: null,
  }
}

/** Describes the members of a Raft group as the leader sees them, plus the replicas that are missing from it. */
export function replicaStatuses(
  states: readonly ReplicaState[],
  assignedReplicas: readonly ReplicaId[],
  leader: { readonly brokerId: number; readonly logEndOffset: number },
): ReplicaStatus[] {
  const members = states.map((state) => statusOf(state, leader))
  const memberNodeIds = new Set(states.map(({ nodeId }) => nodeId))
  const absent = assignedReplicas
    .filter((replica) => !memberNodeIds.has(nodeOfReplica(replica)))
    .map((replica) => missingReplicaStatus(replica, false))
  const order = assignedReplicas.map(({ brokerId }) => brokerId)
  const rank = ({ brokerId }: ReplicaStatus): number => {
    const index = order.indexOf(brokerId)
    return index === -1 ? order.length : index
  }
  return [...members, ...absent].sort((a, b) => rank(a) - rank(b) || a.generation - b.generation)
}

/** Describes the actual and assigned standby replicas of a partition that this broker leads. */
export function standbyStatuses(partition: Partition, partitionImage: PartitionImage): StandbyStatus[] {
  const states = partition.replicaStates().filter((state) => isListedAsStandby(state, partitionImage))
  const leader = { brokerId: partition.inspection.leaderId ?? -1, logEndOffset: partition.bounds().logEndOffset }
  const statuses = replicaStatuses(states, standbysOf(partitionImage), leader)
  return statuses.map((status) => ({ ...status, ...partition.standbyLag(status) }))
}

/** The standby replicas that take no part in a move. */
function standbysOf(partitionImage: PartitionImage): ReplicaId[] {
  return partitionImage.standbys?.filter(({ brokerId }) => !isVoterBroker(partitionImage, brokerId)) ?? []
}

function isListedAsStandby({ nodeId, role, isStandby }: ReplicaState, partitionImage: PartitionImage): boolean {
  const { brokerId } = replicaOfNode(nodeId)
  if (role !== 'learner' || isVoterBroker(partitionImage, brokerId)) return false
  return isStandby === true || standbysOf(partitionImage).some((standby) => standby.brokerId === brokerId)
}

function isVoterBroker(partitionImage: PartitionImage, brokerId: number): boolean {
  return replicasOf(partitionImage).some((replica) => replica.brokerId === brokerId)
}

function statusAtLeader(partition: Partition, partitionImage: PartitionImage, image: MetadataImage): PartitionStatus {
  const { topic, topicId, partition: id } = partition
  const { logStartOffset, readableFrom, highWatermark, visibleEnd, logEndOffset } = partition.bounds()
  const { leaderId, leaderEpoch, diskFull, hasDiskSpace, ...log } = partition.describe()
  const { logBytes, segmentCount, recordCount, writtenBytesPerSecond } = log
  const tiers = tiersOf(partition)
  const brokerId = leaderId ?? -1
  const states = partition.replicaStates().filter((state) => !isListedAsStandby(state, partitionImage))
  const replicas = replicaStatuses(states, replicasOf(partitionImage), { brokerId, logEndOffset })
  const standbys = standbyStatuses(partition, partitionImage)
  const problems: PartitionProblemKind[] = []
  const inSyncCount = replicas.filter(({ role, isLive, isCaughtUp }) => isVoter(role) && isLive && isCaughtUp).length
  if (inSyncCount < requiredReplicaCount(image, topic, partitionImage)) problems.push('under-replicated')
  if (diskFull || !hasDiskSpace) problems.push('disk-full')
  return {
    topic,
    topicId: topicId.toString('hex'),
    partition: id,
    leaderId,
    leaderEpoch,
    replicas,
    ...(standbys.length > 0 && { standbys }),
    target: partitionImage.target?.map((replica) => replica.brokerId) ?? null,
    problems,
    log: {
      logStartOffset,
      readableFrom,
      highWatermark,
      visibleEnd,
      logBytes,
      segmentCount,
      recordCount,
      writtenBytesPerSecond,
      ...(tiers && { tiers }),
    },
  }
}

/** Returns null unless the topic is tiered, or the partition still has objects in the bucket. */
export function tiersOf({ history }: Pick<Partition, 'history'>): PartitionTiers | null {
  if (history === null) return null
  const { config, pointer, localStartOffset } = history
  if (config.remoteStorage === 'false' && !pointer?.objectCount) return null
  return { localStartOffset, remoteEndOffset: pointer?.endOffset ?? null, remoteBytes: pointer?.bytes ?? 0 }
}

function isVoter(role: ReplicaStatus['role']): boolean {
  return role === 'leader' || role === 'voter'
}

function statusOf(
  { nodeId, role, matchOffset, isLive, isCaughtUp }: ReplicaState,
  leader: { readonly brokerId: number; readonly logEndOffset: number },
): ReplicaStatus {
  const { brokerId, generation } = replicaOfNode(nodeId)
  const isLeader = brokerId === leader.brokerId
  // A new leader learns a follower's offset only from its response.
  const logEndOffset = isLeader ? leader.logEndOffset : matchOffset === 0 && !isLive ? null : matchOffset
  return {
    brokerId,
    generation,
    role: isLeader ? 'leader' : role,
    logEndOffset,
    lagOffsets: logEndOffset === null ? null : Math.max(0, leader.logEndOffset - logEndOffset),
    isLive: isLeader || isLive,
    isCaughtUp: isLeader || isCaughtUp,
  }
}

function missingReplicaStatus({ brokerId, generation }: ReplicaId, isLive: boolean): ReplicaStatus {
  return { brokerId, generation, role: 'missing', logEndOffset: null, lagOffsets: null, isLive, isCaughtUp: false }
}

/** Returns the partition's current replicas, followed by the target replicas of a move. */
export function replicasOf({ replicas, target }: PartitionImage): ReplicaId[] {
  const present = new Set(replicas.map(nodeOfReplica))
  return [...replicas, ...(target ?? []).filter((replica) => !present.has(nodeOfReplica(replica)))]
}
