/** The dependencies and settings of a queue. */
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import type { JobBudgets } from '../../coordinator/queues/job-budget.ts'
import type { DeadJob, GroupControls, QueueRules } from '../../coordinator/queues/queue-types.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { DeadLetterWriterOptions } from './dead-letter-writer.ts'
import type { JobReaderOptions, QueueTopic, ReadRecords } from './job-reader.ts'
import type { QueueTruncation } from './queue-truncation.ts'

export interface QueueOptions
  extends Pick<DeadLetterWriterOptions, 'writeDeadLetter'>,
    Pick<JobReaderOptions, 'isolation'> {
  readonly topic: QueueTopic
  readonly groupId: string
  /** The group's coordinator for the current leader term. */
  readonly active: ActiveCoordinator
  readonly rules: QueueRules
  /** Set if a recovery has truncated the topic during this term. */
  readonly truncation?: QueueTruncation | undefined
  /** The group's pause state, rate limit and bindings. Default: none. */
  readonly controls?: GroupControls
  readonly read: ReadRecords
  /** Default: no limit. */
  readonly budgets?: JobBudgets
  /**
   * Whether the topic is configured as a queue. Only then may expired jobs be dead-lettered without an authorized
   * worker. Default: false.
   */
  readonly isQueue?: () => boolean
  /** Whether deliveries are persisted; see the broker setting `queue.deliveries.durable`. Default: false. */
  readonly persistsDeliveryState?: boolean
  /** Called when a failed job is finished without a dead letter. */
  readonly onDiscarded?: (job: DeadJob) => void
  readonly clock: Clock
  readonly random: () => number
  /** Reports unexpected conditions, such as a partition that ends before jobs that were already delivered. */
  readonly warn: (error: unknown, text: string) => void
}
