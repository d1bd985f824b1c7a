/**
 * Fences the deliveries of jobs that a recovery has truncated away. A new job reuses the offset of such a job and
 * starts at attempt 1 too, so without the fence a late acknowledgement of the lost job would finish the new one.
 */
import type { DeliveryId } from '../../coordinator/queues/queue-types.ts'

export interface QueueTruncation {
  /** Replaces the coordinator's epoch in the deliveries after the truncation. */
  readonly epoch: number
  /** The end offset of each truncated partition. */
  readonly ends: ReadonlyMap<number, number>
}

/** The epochs from this one to the largest int32 are far above the leader epochs of coordinators. */
const EPOCH_MIN = 2 ** 30

/**
 * Adds truncated partitions to those of earlier recoveries.
 * @param random a number in [0, 1).
 */
export function withTruncation(
  earlier: QueueTruncation | undefined,
  truncated: Iterable<readonly [partition: number, endOffset: number]>,
  random: number,
): QueueTruncation {
  const ends = new Map(earlier?.ends)
  for (const [partition, endOffset] of truncated) {
    ends.set(partition, Math.min(endOffset, ends.get(partition) ?? endOffset))
  }
  return { epoch: EPOCH_MIN + Math.floor(random * EPOCH_MIN), ends }
}

/** Whether the delivery was made before the truncation, and its job is no longer in the log. */
export function isTruncatedDelivery(truncation: QueueTruncation | undefined, delivery: DeliveryId): boolean {
  if (truncation === undefined || delivery.epoch === truncation.epoch) return false
  return delivery.offset >= (truncation.ends.get(delivery.partition) ?? Number.POSITIVE_INFINITY)
}
