/**
 * Tracks which delivered records are processed. When a loop exits early, its current record is redelivered by default
 * in a group, but not with manual assignment. The iteration option `onLeave` overrides the default.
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
  core: SubscriptionState,
  state: PartitionState,
  start: CommitPosition,
  onProcessingEnded?: () => void,
): OffsetTracker {
  state.tracker = new OffsetTracker(start, {
    onProcessingEnded,
    onLateFinish: ({ offset }) => state.returned.remove(offset),
    onAbandoned: (entry) => {
      const { item, offset, generation } = entry
      if (item instanceof ConsumerBatch && offset > item.baseOffset) entry.item = sliceFrom(item, offset)
      core.returnItem(state, generation, offset, { item: entry.item, dismiss: () => entry.finish() })
    },
  })
  return state.tracker
}

/**
 * Marks an item as being processed. Must be called when the item is delivered or redelivered.
 * @param sinceMs see {@link DeliveredEntry}.
 */
export function trackDelivery<K, V>(
  tracker: OffsetTracker,
  state: PartitionState,
  item: Item<K, V>,
  sinceMs: number | null,
): DeliveredEntry {
  const entry = trackRedelivery(tracker, item, sinceMs) ?? trackFirstDelivery(tracker, state, item, sinceMs)
  entry.item = item
  entry.generation = state.generation
  entry.lastOffset = item instanceof ConsumerBatch ? item.lastOffset : item.offset
  return entry
}

/** Marks a record, a batch, or a batch up to one of its records (inclusive) as processed. */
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
  state: PartitionState,
  item: Item<K, V>,
  sinceMs: number | null,
): DeliveredEntry {
  const { offset, nextOffset } = offsetsOf(item)
  // An offset below the tracked end means that the out-of-range policy has moved the position back.
  if (offset < tracker.endOffset) tracker.rewind({ offset, leaderEpoch: -1 })
  // If the item spans several offsets, its `nextOffset` may lie past control batches that a later leader wrote. Use the
  // later epoch then, so that the committed position is not mistaken for log truncation.
  const spansOneOffset = nextOffset === offset + 1
  const leaderEpoch = spansOneOffset ? item.leaderEpoch : Math.max(item.leaderEpoch, state.lastEpoch)
  return tracker.deliver(offset, nextOffset, leaderEpoch, sinceMs)
}
