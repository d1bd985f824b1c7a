/** The input and the results of adjusting groups and transactions to recovered partitions. */

import { PartitionMap } from '../../coordinator/consumer-groups/partition-map.ts'
import type { LogEnds } from '../../coordinator/consumer-groups/truncation-requests.ts'

/** A partition that is forced onto one replica. Offsets from `endOffset` on are reused. */
export interface RecoveredEnd {
  readonly topic: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  /** The log end offset of the surviving replica. */
  readonly endOffset: number
}

/** A group's committed offset, staged offset or queue position that was beyond the end of a recovered partition. */
export interface LoweredOffset {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly from: number
  readonly to: number
}

/** A transaction that had not ended in the surviving logs. */
export interface ResolvedTransaction {
  readonly producerId: number
  /** Null if the producer has none, or if its coordinator no longer knows the producer. */
  readonly transactionalId: string | null
  readonly outcome: 'committed' | 'aborted'
  /** Whether the transaction may have taken effect only in part. */
  readonly isIncomplete: boolean
  /** The partitions in which the transaction was resolved, as `topic-partition`. */
  readonly partitions: string[]
  readonly reason: string
}

export function logEndsOf(ends: readonly RecoveredEnd[]): LogEnds {
  const logEnds = new PartitionMap<number>()
  for (const { topicId, partition, endOffset } of ends) logEnds.set(topicId, partition, endOffset)
  return logEnds
}
