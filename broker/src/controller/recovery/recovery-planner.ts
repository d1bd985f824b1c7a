/**
 * Decides which Raft groups have lost their majority, and which surviving replica each one is recovered from. Pure.
 *
 * The replica with the most up-to-date log is chosen, as in an election: the highest last epoch, then the highest end
 * offset. By Raft's leader completeness, it has every committed record that any survivor has.
 */

import { StratalogError } from '@stratalog/proto'
import { RECOVERY_EPOCH_GAP } from '@stratalog/proto/records'
import { type MetadataImage, type PartitionImage, replicaOfPartition } from '../../metadata/metadata-image.ts'
import { roleOf } from '../../metadata/sites.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { ReplicaSurvey } from '../../partition/replica-survey.ts'
import { setAsidePath } from '../../replicas/superseded-replicas.ts'
import { nodeOfReplica } from '../../replication/raft-ids.ts'
import { membersOf } from '../intent.ts'
import { ReplicaPlacer } from '../placement.ts'
import type { HistorySurvey, MetadataSurvey, PartitionPlan } from './recovery-types.ts'

/** A replica on a surviving broker. */
export interface Survivor extends ReplicaSurvey {
  readonly brokerId: number
}

/** Selects partitions by topic name and partition id. */
export type PartitionFilter = (topic: string, partition: number) => boolean

/** Returns the most up-to-date replica; null if there is none. Of equal ones, the first intact one is chosen. */
export function mostUpToDate(replicas: readonly Survivor[]): Survivor | null {
  const isIntact = ({ condition }: Survivor): number => Number(condition === 'intact')
  const [best = null] = replicas
    .filter(({ condition }) => condition !== 'unusable')
    .sort((a, b) => b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset || isIntact(b) - isIntact(a))
  return best
}

/**
 * Whether these replicas can elect a leader.
 * @param initialVoters the voters to assume if no replica has stored any.
 */
export function hasMajority(replicas: readonly Survivor[], initialVoters: readonly number[]): boolean {
  const usable = replicas.filter(({ condition, hasLostVotes }) => condition !== 'unusable' && !hasLostVotes)
  const configured = mostUpToDate(usable.filter(({ voters }) => voters.length > 0))
  const isMajority = (nodes: readonly number[]): boolean => {
    const present = usable.filter((replica) => nodes.includes(nodeOfReplica(replica)))
    const trustedCount = present.filter(({ mayLackRecords }) => !mayLackRecords).length
    return present.length === nodes.length || 2 * trustedCount > nodes.length
  }
  if (configured === null) return initialVoters.length > 0 && isMajority(initialVoters)
  return isMajority(configured.voters) && isMajority(configured.votersOutgoing)
}

/** The replicas of the metadata log that are open, with that of `preferredId` first. */
export function metadataSurvivors(surveys: ReadonlyMap<number, MetadataSurvey>, preferredId: number): Survivor[] {
  return [...surveys]
    .sort(([a], [b]) => Number(b === preferredId) - Number(a === preferredId) || a - b)
    .flatMap(([brokerId, { replica }]) => (replica === null ? [] : [{ ...replica, brokerId }]))
}

/**
 * Returns an error if a survivor has applied metadata that the chosen log lacks. It could never follow that log.
 * @param epochAt the leader epoch of an offset in the chosen log.
 */
export function checkSurvivorsFollow(
  surveys: ReadonlyMap<number, MetadataSurvey>,
  chosen: Survivor,
  epochAt: (offset: number) => number,
): StratalogError | null {
  for (const [brokerId, { appliedEnd, appliedEpoch }] of surveys) {
    if (appliedEnd <= chosen.endOffset && (appliedEpoch === null || appliedEpoch === epochAt(appliedEnd - 1))) continue
    const text = `broker ${brokerId} has applied metadata that the log of broker ${chosen.brokerId} lacks`
    const hint = `Stop broker ${brokerId}, so that it counts as lost, and plan the recovery again.`
    return new StratalogError('INVALID_REQUEST', text, { hint })
  }
  return null
}

/**
 * Plans the recovery of the selected partitions that have no majority.
 * @param surveys the stored replicas of each surviving broker.
 */
export function planPartitions(
  image: MetadataImage,
  surveys: ReadonlyMap<number, readonly ReplicaSurvey[]>,
  isSelected: PartitionFilter,
): PartitionPlan[] {
  const stored = new Map<string, ReplicaSurvey>()
  for (const [brokerId, replicas] of surveys) {
    for (const replica of replicas) stored.set(`${brokerId}/${replica.topicId}/${replica.partition}`, replica)
  }
  const placer = survivorPlacer(image, surveys)
  // Of equal replicas, one in the active site is chosen.
  const standbyRank = (brokerId: number): number => Number(roleOf(image, brokerId) !== 'active')
  const brokerIds = [...surveys.keys()].sort((a, b) => standbyRank(a) - standbyRank(b) || a - b)
  const plans: PartitionPlan[] = []
  for (const topic of [...image.topicsById.values()].sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const { name, topicId } = topic
    for (const partition of topic.partitions.filter((each) => isSelected(name, each.partition))) {
      const storedOn = (brokerId: number): ReplicaSurvey | undefined =>
        stored.get(`${brokerId}/${topicId}/${partition.partition}`)
      const replicas = brokerIds.flatMap(
        (brokerId) => assignedReplica(partition, topicId, brokerId, storedOn(brokerId)) ?? [],
      )
      if (hasMajority(replicas, initialVotersOf(partition))) continue
      const kept = [...surveys.keys()].flatMap((id) => keptReplica(partition, id, storedOn(id)) ?? [])
      const all = [...replicas, ...kept, ...longerCopies(partition, storedOn)]
      const candidates = isInternalTopic(name) ? all.map(unusableIfCorrupt) : all
      const chosen = choose(partition, candidates, placer)
      const unconfirmedOffset = storedOn(chosen.brokerId)?.highWatermark ?? chosen.endOffset
      const isUnconfirmed = image.sites.active !== null && unconfirmedOffset < chosen.endOffset
      const isPartial =
        image.sites.active !== null &&
        chosen.endOffset > 0 &&
        mayLackKeys(name, chosen.brokerId, storedOn(chosen.brokerId))
      plans.push({
        topic: name,
        topicId,
        partition: partition.partition,
        ...chosen,
        ...(isUnconfirmed && { unconfirmedOffset }),
        ...(isPartial && { mayLackKeys: true }),
        ...olderCopyOf(partition, chosen, storedOn),
      })
    }
  }
  return plans
}

/**
 * Makes the bucket the source of a planned partition if it is ahead of the chosen replica. Its records are committed,
 * so a log that ends in an earlier epoch has only uncommitted ones beyond them.
 * @param lastEpoch that of the chosen replica's last batch; 0 if there is no such replica.
 */
export function withBucket(plan: PartitionPlan, lastEpoch: number, history: HistorySurvey): PartitionPlan {
  const { endOffset, endEpoch, writerEpoch, lastTimestampMs } = history
  const leaderEpoch = Math.max(plan.leaderEpoch, writerEpoch + RECOVERY_EPOCH_GAP)
  // The log is what clients have last read and written. The bucket keeps its version until an operator overwrites it.
  if (history.contradictsLog && plan.sourceGeneration !== null)
    return { ...plan, leaderEpoch, bucket: { endOffset, isSource: false } }
  // A log that a later leader has written to is never behind. If it is shorter, it has diverged, and has newer records.
  const isSource = endOffset > 0 && lastEpoch <= writerEpoch && (plan.endOffset < endOffset || lastEpoch < endEpoch)
  const bucket = { endOffset, isSource }
  if (!isSource) return { ...plan, leaderEpoch, bucket }
  const knownEndOffset = Math.max(endOffset, plan.knownEndOffset > plan.endOffset ? plan.knownEndOffset : 0)
  const { unconfirmedOffset: _, mayLackKeys: __, ...confirmed } = plan
  return {
    ...confirmed,
    source: 'intact',
    sourceGeneration: null,
    endOffset,
    knownEndOffset,
    lastTimestampMs,
    leaderEpoch,
    bucket,
  }
}

/**
 * Compaction and checkpoints remove a record once a later one replaces it. A learner that copies such a log has neither
 * until it has caught up.
 */
function mayLackKeys(topic: string, brokerId: number, source: ReplicaSurvey | undefined): boolean {
  if (source === undefined || source.isCaughtUp === true) return false
  if (source.voters.includes(nodeOfReplica({ brokerId, generation: source.generation }))) return false
  return source.isCompacted === true || (isInternalTopic(topic) && source.startOffset > 0)
}

/** The previous copies of the standbys that are being rebuilt. One from before the last recovery has another history. */
function longerCopies(
  { standbys = [], recovery }: PartitionImage,
  storedOn: (brokerId: number) => ReplicaSurvey | undefined,
): Survivor[] {
  return standbys.flatMap(({ brokerId }) => {
    const { longerCopy: copy, topicId = '', partition = 0 } = storedOn(brokerId) ?? {}
    if (copy === undefined || copy.generation < (recovery?.replica.generation ?? 0)) return []
    return { ...EMPTY_REPLICA, ...copy, term: copy.lastEpoch, topicId, partition, brokerId }
  })
}

function olderCopyOf(
  { standbys = [] }: PartitionImage,
  chosen: Pick<PartitionPlan, 'brokerId' | 'sourceGeneration'>,
  storedOn: (brokerId: number) => ReplicaSurvey | undefined,
): Pick<PartitionPlan, 'olderCopy'> {
  for (const { brokerId, generation } of standbys) {
    const stored = storedOn(brokerId)
    if (stored === undefined) continue
    const oldest = stored.staleGeneration ?? stored.generation
    if (brokerId === chosen.brokerId && oldest === chosen.sourceGeneration) continue
    if (oldest < generation) return { olderCopy: { brokerId, directory: setAsidePath(stored.topicId, oldest) } }
  }
  return {}
}

/** A coordinator must read its whole log, so a corrupt replica of an internal topic is of no use. */
function unusableIfCorrupt(replica: Survivor): Survivor {
  return replica.condition === 'corrupt' ? { ...replica, condition: 'unusable' } : replica
}

function survivorPlacer(image: MetadataImage, surveys: ReadonlyMap<number, unknown>): ReplicaPlacer {
  const members = membersOf(image).filter(({ brokerId, isDrained }) => surveys.has(brokerId) && !isDrained)
  const placer = new ReplicaPlacer(image, (broker) => members.includes(broker))
  return placer.candidateCount > 0 ? placer : new ReplicaPlacer(image, ({ brokerId }) => surveys.has(brokerId))
}

function initialVotersOf({ replicas, moved }: PartitionImage): number[] {
  return moved ? [] : replicas.map(({ brokerId }) => nodeOfReplica({ brokerId, generation: 0 }))
}

/**
 * Returns the broker's replica as it will be once the broker has applied the metadata; null if none is assigned to it.
 * A stored replica of an earlier generation was declared lost, so the assigned one is empty.
 */
function assignedReplica(
  partition: PartitionImage,
  topicId: string,
  brokerId: number,
  stored: ReplicaSurvey | undefined,
): Survivor | null {
  const assigned = replicaOfPartition(partition, brokerId)
  if (assigned === undefined) return null
  if (stored?.generation === assigned.generation) return { ...stored, brokerId }
  const empty: Survivor = { ...EMPTY_REPLICA, topicId, partition: partition.partition, ...assigned }
  const { recovery } = partition
  if (recovery === undefined || nodeOfReplica(recovery.replica) !== nodeOfReplica(assigned)) return empty
  // An earlier recovery has chosen this replica, and the broker has not acted on it yet.
  const source = recovery.sourceGeneration === null || stored === undefined ? empty : { ...stored, ...assigned }
  return { ...source, voters: [nodeOfReplica(assigned)], votersOutgoing: [], mayLackRecords: false }
}

/**
 * Returns the replica that a broker has kept although it is no longer assigned; otherwise null. It does not vote, but may
 * have the newest records. One from before the last recovery belongs to another history.
 */
function keptReplica(partition: PartitionImage, brokerId: number, stored: ReplicaSurvey | undefined): Survivor | null {
  if (stored === undefined || replicaOfPartition(partition, brokerId) !== undefined) return null
  return stored.generation < (partition.recovery?.replica.generation ?? 0) ? null : { ...stored, brokerId }
}

const EMPTY_REPLICA = {
  condition: 'intact',
  endOffset: 0,
  lastEpoch: 0,
  term: 0,
  knownCommit: 0,
  highWatermark: 0,
  startOffset: 0,
  hasHistory: false,
  lastTimestampMs: -1,
  voters: [],
  votersOutgoing: [],
  mayLackRecords: false,
} as const

function choose(
  { recovery }: PartitionImage,
  replicas: readonly Survivor[],
  placer: ReplicaPlacer,
): Omit<PartitionPlan, 'topic' | 'topicId' | 'partition'> {
  const leaderEpoch = Math.max(recovery?.leaderEpoch ?? 0, ...replicas.map(({ term }) => term)) + RECOVERY_EPOCH_GAP
  const knownCommit = Math.max(0, ...replicas.map((replica) => replica.knownCommit))
  // An empty replica that is not a voter has not caught up, and says nothing about the partition.
  const best = mostUpToDate(
    replicas.filter((replica) => replica.endOffset > 0 || replica.voters.includes(nodeOfReplica(replica))),
  )
  const isAnyUnusable = replicas.some(({ condition }) => condition === 'unusable')
  if (best === null || (best.endOffset === 0 && isAnyUnusable)) {
    const source = isAnyUnusable ? 'unusable' : 'none'
    const empty = { sourceGeneration: null, endOffset: 0, knownEndOffset: knownCommit, lastTimestampMs: -1 }
    return { brokerId: placer.place(1)[0]!, source, ...empty, leaderEpoch }
  }
  const { brokerId, condition, generation, endOffset, lastTimestampMs } = best
  const knownEndOffset = Math.max(knownCommit, endOffset)
  return {
    brokerId,
    source: condition,
    sourceGeneration: generation,
    endOffset,
    knownEndOffset,
    lastTimestampMs,
    leaderEpoch,
  }
}
