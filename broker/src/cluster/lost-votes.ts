/**
 * Decides what becomes of the replicas whose Raft state was lost with the key-value store. Their logs are intact, but
 * they may have voted.
 *
 * | Replicas of the partition | Outcome |
 * |---|---|
 * | one or two | The state is restored from the log. Every majority includes the other voter, which remembers its votes. |
 * | three or more | The replica stays closed, and is replaced once the others have a leader. Until then, a disaster recovery can use its log. |
 */
import { confStateOf } from 'raft-ts'
import { type MetadataImage, replicaOnBroker, type TopicImage } from '../metadata/metadata-image.ts'
import { MetadataStore } from '../metadata/metadata-store.ts'
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import { listDirectory } from '../partition/replica-directory.ts'
import { replicaOn } from '../replicas/own-replica.ts'
import { retainedTopicIdOf, retainedTopicRow } from '../replicas/retained-replicas.ts'
import {
  type GroupStateRow,
  hasLostJournal,
  LOST_JOURNAL,
  type RaftGroupStateStore,
  raftGroupKey,
} from '../replication/raft-group-state-store.ts'
import { nodeOfReplica, type ReplicaId } from '../replication/raft-ids.ts'
import type { FileSystem } from '../storage/file-system.ts'
import type { KeyValueStore } from '../storage/key-value-store.ts'
import { type RepairMarker, readRepairMarker, repairMarkerRow } from '../storage/repair-marker.ts'

/** In a group with more voters, two majorities may have only the forgetful replica in common. */
const RESTORABLE_VOTERS_MAX = 2

export interface LostVotesContext {
  readonly brokerId: number
  readonly store: KeyValueStore
  readonly groupStates: RaftGroupStateStore
}

/**
 * Gives a row to the replica of the metadata log, if it was lost. One that must be replaced is opened nevertheless, so
 * that a disaster recovery can read it. Errors: StoreError, MetadataError.
 * @param hasContacts whether the settings name another broker.
 */
export async function restoreMetadataState(context: LostVotesContext, hasContacts: boolean): Promise<void> {
  const { brokerId, store, groupStates } = context
  const key = raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION)
  if (groupStates.get(key) !== null || ((await readRepairMarker(store))?.corruption ?? null) === null) return
  const { clusterId, controllers, brokers } = await new MetadataStore(store).load()
  if (clusterId === null && !hasContacts) return
  const own = { brokerId, generation: brokers.get(brokerId)?.metadataGeneration ?? 0 }
  const keepsVote = controllers.length <= RESTORABLE_VOTERS_MAX && replicaOnBroker(controllers, brokerId) !== undefined
  await groupStates.put(key, keepsVote ? lostRow(own, controllers, 'scan') : lostRow(own, [], 'halt'))
}

/**
 * Completes a repair of the store, if there is one. Call it with a current image, before any replica is opened.
 * Errors: StoreError, file system errors.
 */
export async function restoreReplicaStates(
  image: MetadataImage,
  context: LostVotesContext & { readonly fileSystem: FileSystem; readonly topicsDirectory: string },
): Promise<void> {
  const marker = await readRepairMarker(context.store)
  if (marker === null) return
  const setAsideIds = new Set((await listDirectory(context.fileSystem, context.topicsDirectory)).map(retainedTopicIdOf))
  await markLostReplicas(image, marker, context)
  const retained = [...image.retainedTopics.values()].map(({ topic }) => topic)
  const undeleted = [...image.topicsById.values()].filter(({ topicId }) => setAsideIds.has(topicId))
  const rows = [...retained, ...undeleted].map(({ name, topicId }) => retainedTopicRow({ topic: name, topicId }))
  await context.store.batch([...rows, repairMarkerRow(null)], { sync: true })
}

/**
 * Gives a row to each of this broker's replicas that has none. The image may be outdated: a disaster recovery then
 * finds the logs, and a later call corrects the rows. Errors: StoreError.
 */
export async function markLostReplicas(
  image: MetadataImage,
  marker: RepairMarker,
  context: Omit<LostVotesContext, 'store'>,
): Promise<void> {
  const topics = [...image.topicsById.values(), ...[...image.retainedTopics.values()].map(({ topic }) => topic)]
  const rows = topics.flatMap((topic) => missingRows(topic, marker, context))
  await Promise.all(rows.map(([key, row]) => context.groupStates.put(key, row)))
}

function missingRows(
  { topicId, partitions }: TopicImage,
  { corruption }: RepairMarker,
  { brokerId, groupStates }: Omit<LostVotesContext, 'store'>,
): (readonly [key: string, row: GroupStateRow])[] {
  return partitions.flatMap(({ partition, replicas, target, standbys, recovery }) => {
    const key = raftGroupKey(topicId, partition)
    const own = replicaOn(brokerId, { replicas, target, standbys })
    const stored = groupStates.get(key)
    if (own === null || (stored !== null && stored.lostState === undefined)) return []
    // The recovery takes this replica over, or sets it aside.
    if (stored !== null && recovery !== undefined && stored.generation < recovery.replica.generation) return []
    const lostJournal = hasLostJournal(stored) && { memoryBoot: LOST_JOURNAL }
    if (replicas.length > RESTORABLE_VOTERS_MAX || replicaOnBroker(replicas, brokerId) === undefined)
      return corruption === null ? [] : [[key, { ...lostRow(own, [], 'replace'), ...lostJournal }] as const]
    const row = lostRow(own, replicas, replicas.length === 1 && target === null ? 'sole' : 'scan')
    const hardState = recovery === undefined ? null : { term: recovery.leaderEpoch, vote: null, commit: 0 }
    return [[key, { ...row, hardState, ...lostJournal }] as const]
  })
}

function lostRow(
  { generation }: ReplicaId,
  voters: readonly ReplicaId[],
  lostState: NonNullable<GroupStateRow['lostState']>,
): GroupStateRow {
  const conf = { confState: confStateOf(voters.map(nodeOfReplica)), confPosition: 0, pending: [] }
  return { generation, hardState: null, conf, flushedEnd: 0, resetTo: null, isUnwritten: true, lostState }
}
