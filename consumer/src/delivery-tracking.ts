/**
 * Tracks which delivered records are processed. If the application's `for await` loop exits early, a group consumer
 * redelivers the loop's current record by default, whereas a consumer with manual assignment does not. The iteration
 * option `onLeave` overrides the default.
 */
import { ConsumerBatch, sliceFrom } from './consumer-batch.ts'
import { ConsumerRecord } from './consumer-record.ts'
import { type CommitPosition, type DeliveredEntry, OffsetTracker } from './group/offset-tracker.ts'
import type { PartitionState } from './partition-state.ts'
import type { SubscriptionState } from './subscription-state.ts'

export type Item<K, V> = ConsumerRecord<K, V> | ConsumerBatch<K, V>

export function offsetsOf<K, V>(item: Item<K, V>): { offset: number; nextOffset: number } {
  return item instanceof ConsumerBatch
    ? { offset: item.baseOffset, nextOffset: item.nextOffset }
    : { offset: item.offset, nextOffset: item.offset + 1 }
}

/** @param onProcessingEnded called when a record is no longer being processed. */
export function createTracker(
  subscription: SubscriptionState,
  partition: PartitionState,
  start: CommitPosition,
  onProcessingEnded?: () => void,
): OffsetTracker {
  partition.tracker = new OffsetTracker(start, {
    onProcessingEnded,
    onAbandonedProcessed: ({ offset }) => partition.returned.remove(offset),
    onAbandoned: (entry) => {
      const { item, offset, generation } = entry
      if (item instanceof ConsumerBatch && offset > item.baseOffset) entry.item = sliceFrom(item, offset)
      subscription.returnItem(partition, generation, offset, { item: entry.item, dismiss: () => entry.finish() })
    },
  })
  return partition.tracker
}

/**
 * Records that an item was delivered or redelivered.
 * @param sinceMs when its processing started; null if it has not started yet.
 */
export function trackDelivery<K, V>(
  tracker: OffsetTracker,
  partition: PartitionState,
  item: Item<K, V>,
  sinceMs: number | null,
): DeliveredEntry {
  const entry = trackRedelivery(tracker, item, sinceMs) ?? trackFirstDelivery(tracker, partition, item, sinceMs)
  entry.item = item
  entry.generation = partition.generation
  entry.lastOffset = item instanceof ConsumerBatch ? item.lastOffset : item.offset
  return entry
}

/** Marks a record or a batch as processed. For a record within a delivered batch, this includes the earlier records. */
export function markProcessed<K, V>(tracker: OffsetTracker, item: Item<K, V>): void {
  const { offset, nextOffset } = offsetsOf(item)
  tracker.finishRange(offset, nextOffset)
}

function trackRedelivery<K, V>(
  tracker: OffsetTracker,
  item: Item<K, V>,
  sinceMs: number | null,
): DeliveredEntry | null {
  const { offset } = offsetsOf(item)
  if (offset >= tracker.endOffset) return null
  let entry = tracker.find(offset)
  if (entry?.state !== 'abandoned') return null
  if (item instanceof ConsumerRecord && entry.item instanceof ConsumerBatch) {
    const records: ConsumerBatch<K, V> = entry.item
    tracker.splitBatch(
      entry,
      Array.from(records, (record) => record.offset),
    )
    entry = tracker.find(offset)
  }
  if (entry !== null) tracker.redeliver(entry, sinceMs)
  return entry
}

function trackFirstDelivery<K, V>(
  tracker: OffsetTracker,
  partition: PartitionState,
  item: Item<K, V>,
  sinceMs: number | null,
): DeliveredEntry {
  const { offset, nextOffset } = offsetsOf(item)
  // An offset below the tracked end means that the out-of-range policy has moved the position back.
  if (offset < tracker.endOffset) tracker.rewind({ offset, leaderEpoch: -1 })
  // If the item spans several offsets, its `nextOffset` may lie past control batches that a later leader wrote. Use the
  // later epoch then, so that the committed position is not mistaken for log truncation.
  const spansOneOffset = nextOffset === offset + 1
  const leaderEpoch = spansOneOffset ? item.leaderEpoch : Math.max(item.leaderEpoch, partition.lastEpoch)
  return tracker.deliver(offset, nextOffset, leaderEpoch, sinceMs)
}
