/** The resources that all tiered replicas of a broker share. */

import type { FormatLimits, LostObject, ObjectStore, Origin, UploadBudget } from '@stratalog/bucket'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import type { Partition } from '../partition/partition.ts'
import type { Semaphore } from '../runtime/semaphore.ts'
import type { HistoryCache } from './history-cache.ts'
import type { HistoryName } from './history-directories.ts'
import type { RoundLimits } from './round-schedule.ts'
import type { TieringProblems } from './tiering-problems.ts'
import type { TieringHost, TieringOptions } from './tiering-types.ts'

export interface SharedTiering {
  readonly host: TieringHost
  /** The options, with the fenced view of the bucket. */
  readonly options: TieringOptions
  readonly problems: TieringProblems
  readonly cache: HistoryCache
  readonly budget: UploadBudget
  readonly limits: FormatLimits
  readonly roundLimits: RoundLimits
  readonly roundSlots: Semaphore
  readonly sweepSlots: Semaphore
  readonly verificationSlots: Semaphore
  /** Aborted when the broker stops. */
  readonly signal: AbortSignal
  /** Errors: UNKNOWN_TOPIC_ID if the topic was deleted. */
  readonly storeOf: (history: HistoryName) => ObjectStore
  /** Returns undefined unless the partition is a fork. */
  readonly originOf: (partition: TopicIdPartition) => Origin | undefined
  /** Asks the replicas to upload a lost object again. Returns whether one has. */
  readonly repair: (partition: TopicIdPartition, object: LostObject) => Promise<boolean>
  /** Makes a shutdown wait for the task, which must not reject. Returns it. */
  readonly track: (task: Promise<void>) => Promise<void>
  /** Called when a leader has stored a pointer that its followers need. */
  readonly onPointerChanged: (replica: { readonly partition: Partition }) => void
}
