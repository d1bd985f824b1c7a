/** The resources that all tiered replicas of a broker share. */

import type { FormatLimits, LostObject, ObjectStore, Origin, UploadBudget } from '@stratalog/bucket'
import type { StratalogError } from '@stratalog/proto'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import type { Partition } from '../partition/partition.ts'
import type { Semaphore } from '../runtime/semaphore.ts'
import type { HistoryCache } from './history-cache.ts'
import type { HistoryName } from './history-directories.ts'
import type { RoundLimits } from './round-schedule.ts'
import type { TieringHost } from './tiering-types.ts'

export interface SharedTiering {
  readonly host: TieringHost
  readonly cache: HistoryCache
  readonly budget: UploadBudget
  readonly limits: FormatLimits
  readonly roundLimits: RoundLimits
  readonly deleteDelayMs: number
  readonly roundSlots: Semaphore
  readonly sweepSlots: Semaphore
  readonly verificationSlots: Semaphore
  /** Aborted when the broker stops. */
  readonly signal: AbortSignal
  /** Errors: UNKNOWN_TOPIC_ID if the topic was deleted. */
  readonly storeOf: (history: HistoryName) => ObjectStore
  /** Returns undefined unless the partition is a fork. */
  readonly originOf: (partition: TopicIdPartition) => Origin | undefined
  /** Whether a fork still borrows the partition's objects. Errors: the bucket's. */
  readonly isBorrowed: (partition: TopicIdPartition) => Promise<boolean>
  /** Asks the replicas to upload a lost object again. Returns whether one has. */
  readonly repair: (partition: TopicIdPartition, object: LostObject) => Promise<boolean>
  /** Makes a shutdown wait for the task, which must not reject. Returns it. */
  readonly track: (task: Promise<void>) => Promise<void>
  /** Logs a failure. Repetitions are suppressed, because an outage affects all partitions. */
  readonly warn: (fields: object, message: string, error: StratalogError) => void
  /** Called when the readers of a partition's directory have moved to a later manifest. */
  readonly onReadsMoved: (url: string) => void
  /** Called when a leader has stored a pointer that its followers need. */
  readonly onPointerChanged: (replica: { readonly partition: Partition }) => void
}
