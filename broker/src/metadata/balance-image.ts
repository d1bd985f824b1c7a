/**
 * The state of automatic replica balancing in the metadata: whether it is paused, and whether a round is in progress.
 *
 * A round starts when a broker joins or leaves or an operator requests it, and ends when the cluster is balanced.
 * Nothing moves between rounds, so manual placements are preserved.
 */
import { invariant } from '@stratalog/proto'

export interface ExcludedPartition {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
}

export type BalanceRecord =
  /** Starts a round, or restarts the current one. */
  | { readonly type: 'balancing-requested' }
  /** The cluster is balanced. */
  | { readonly type: 'balancing-completed' }
  | { readonly type: 'balancing-paused'; readonly paused: boolean }
  /** An operator moved a partition during a round. That partition is excluded from balancing until the round ends. */
  | ({ readonly type: 'balancing-excluded' } & ExcludedPartition)

export interface BalanceImage {
  readonly isPaused: boolean
  /** Number of rounds requested so far. */
  readonly requestCount: number
  /** Whether a round is in progress. */
  readonly isUnderWay: boolean
  /**
   * The partitions that are excluded from this round because an operator moved them. Keyed by {@link partitionKey};
   * empty between rounds.
   */
  readonly kept: ReadonlyMap<string, ExcludedPartition>
}

export const NO_BALANCING: BalanceImage = { isPaused: false, requestCount: 0, isUnderWay: false, kept: new Map() }

export function partitionKey({ topicId, partition }: ExcludedPartition): string {
  return `${topicId}/${partition}`
}

export function isBalanceRecord(record: { readonly type: string }): record is BalanceRecord {
  return record.type.startsWith('balancing-')
}

export function applyBalanceRecord(image: BalanceImage, record: BalanceRecord): BalanceImage {
  switch (record.type) {
    case 'balancing-requested':
      return { ...image, requestCount: image.requestCount + 1, isUnderWay: true }
    case 'balancing-completed':
      invariant(image.isUnderWay, 'only a balancing round in progress can complete')
      return { ...image, isUnderWay: false, kept: new Map() }
    case 'balancing-paused':
      return { ...image, isPaused: record.paused }
    case 'balancing-excluded': {
      const { topicId, partition } = record
      const excluded = { topicId, partition }
      return { ...image, kept: new Map([...image.kept, [partitionKey(excluded), excluded]]) }
    }
  }
}
