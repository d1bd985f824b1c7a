/**
 * Builds the group offsets that a producer's transaction commits. The application passes records and batches ("items")
 * to `commitOffsets`, and they count as processed only once the transaction commits. If it fails, they are redelivered
 * to the next loop over the subscription.
 */
import type { TransactionId } from '@stratalog/client'
import type { TransactionOffsets } from '@stratalog/producer'
import { StratalogError } from '@stratalog/proto'
import { ConsumerBatch } from '../consumer-batch.ts'
import { ConsumerRecord } from '../consumer-record.ts'
import { type Item, markProcessed, offsetsOf } from '../delivery-tracking.ts'
import { type Committable, commitOf, explicitCommitOf, isUnknownTopic, type PartitionCommit } from './group-commits.ts'
import type { GroupPartition } from './group-partition.ts'
import type { GroupSession } from './group-session.ts'
import type { DeliveredEntry } from './offset-tracker.ts'

/** The items that the application passed for one partition. */
interface PartitionItems<K, V> {
  readonly records: Item<K, V>[]
  /** The last explicit offset that the application passed. */
  explicitCommit: PartitionCommit | null
}

/**
 * Returns the uncommitted offsets of all processed records, including these items; `null` if there are none.
 * @param items `null` if the application omitted the argument.
 * Errors: PARTITION_NOT_OWNED, INVALID_REQUEST, INVALID_CONFIG.
 */
export function transactionOffsets<K, V>(
  session: GroupSession<K, V>,
  items: readonly Committable<K, V>[] | null,
): TransactionOffsets | null {
  const partitions = [...session.handover.partitions]
  if (items === null && partitions.some(({ tracker }) => (tracker?.processing.size ?? 0) > 0))
    throw ambiguousCommitError()
  const itemsByPartition = groupItemsByPartition(session, items ?? [])
  const offsets = new Map<GroupPartition, PartitionCommit>()
  for (const partition of partitions) {
    const { records = [], explicitCommit = null } = itemsByPartition.get(partition) ?? {}
    const ranges = records.map(offsetsOf).sort((a, b) => a.offset - b.offset)
    const position = explicitCommit === null ? partition.uncommittedPosition(ranges) : null
    const commit = position === null ? explicitCommit : commitOf(partition, position)
    if (commit !== null) offsets.set(partition, commit)
  }
  if (offsets.size === 0) return null
  return stagedOffsets(session, offsets, () => {
    for (const [{ tracker }, { records, explicitCommit }] of itemsByPartition) {
      if (tracker === null) continue
      for (const record of records) markProcessed(tracker, record)
      if (explicitCommit !== null) tracker.confirmBelow(explicitCommit.offset)
    }
  })
}

/** A record that a handler has processed. */
export interface HandledRecord {
  readonly partition: GroupPartition
  readonly entry: DeliveredEntry
}

/**
 * Returns the offsets that follow these records. The list must include every uncommitted record below those offsets.
 * The records count as processed when the transaction commits.
 * @param handled at least one; in order within each partition.
 */
export function offsetsAfter<K, V>(session: GroupSession<K, V>, handled: readonly HandledRecord[]): TransactionOffsets {
  const lastEntries = new Map(handled.map(({ partition, entry }) => [partition, entry]))
  const offsets = new Map<GroupPartition, PartitionCommit>()
  for (const [partition, { nextOffset, leaderEpoch }] of lastEntries) {
    offsets.set(partition, commitOf(partition, { offset: nextOffset, leaderEpoch }))
  }
  return stagedOffsets(session, offsets, () => {
    for (const { entry } of handled) entry.finish()
  })
}

function groupItemsByPartition<K, V>(
  { handover }: GroupSession<K, V>,
  items: readonly Committable<K, V>[],
): ReadonlyMap<GroupPartition, PartitionItems<K, V>> {
  const itemsByPartition = new Map<GroupPartition, PartitionItems<K, V>>()
  for (const item of items) {
    const { topic, partition: partitionIndex } = item
    const partition = handover.find(item)
    if (partition === null)
      throw new StratalogError('PARTITION_NOT_OWNED', undefined, { topic, partition: partitionIndex })
    const entry = itemsByPartition.get(partition) ?? { records: [], explicitCommit: null }
    itemsByPartition.set(partition, entry)
    if (item instanceof ConsumerRecord || item instanceof ConsumerBatch) entry.records.push(item)
    else entry.explicitCommit = explicitCommitOf(partition, item)
  }
  return itemsByPartition
}

/**
 * The error for a commit without items while a record is being processed. Only the application knows whether the
 * transaction contains that record's outputs.
 */
function ambiguousCommitError(): StratalogError {
  const text =
    'commitOffsets was called while records of the subscription are being processed, without specifying which of them to commit'
  return new StratalogError('INVALID_REQUEST', text, {
    hint: 'Pass what the transaction has processed: commitOffsets(subscription, record), or a batch or a list. Pass [] for none.',
  })
}

/** Wraps offsets so that a transaction can stage them. `onCommitted` is called once, after the commit. */
export function stagedOffsets<K, V>(
  { commits, member }: GroupSession<K, V>,
  offsets: ReadonlyMap<GroupPartition, PartitionCommit>,
  onCommitted: () => void,
): TransactionOffsets {
  let isCommitted = false
  return {
    groupId: member.group,
    stage: async (transaction: TransactionId, timeoutMs: number) => {
      const outcomes = await commits.stage([...offsets.values()], transaction, timeoutMs)
      // If a partition was lost and then reassigned to this member, the coordinator accepts its offset. Fail anyway,
      // because its records are already being read again.
      const lost = [...offsets.keys()].find((partition) => partition.lossSignal.aborted)
      if (lost !== undefined) throw new StratalogError('PARTITION_NOT_OWNED', undefined, lost.topicAndPartition)
      for (const { commit, error } of outcomes) {
        // A topic that was deleted meanwhile needs no offset.
        if (error === null || isUnknownTopic(error)) continue
        const { topic, partition, topicPartition } = commit
        if (member.isOwned(topicPartition)) throw error
        throw new StratalogError('PARTITION_NOT_OWNED', undefined, { topic, partition, cause: error })
      }
    },
    committed: () => {
      if (isCommitted) return
      isCommitted = true
      onCommitted()
      const outcomes = Array.from(offsets.values(), (commit) => ({ commit, offset: commit.offset, error: null }))
      commits.recordOutcomes(outcomes)
    },
  }
}
