/**
 * Frees disk space while this broker is low on it. It only removes copies, and brings forward deletions
 * that would happen later anyway.
 *
 * Retention then runs every few seconds, so that a lowered retention setting takes effect soon. In addition, a follower
 * deletes the records that its leader has deleted. It does not wait to replicate the leader's deletion request, because
 * that log entry may come after records for which the follower has no space.
 */
import { isStratalogError } from '@stratalog/proto'
import type { Partition } from '../partition/partition.ts'
import type { SetAsideDuplicates } from '../replicas/set-aside-duplicates.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import type { PartitionStatus } from './cluster-types.ts'

export interface SpaceReclaimerOptions {
  readonly clock: Clock
  /** Whether this broker has enough free disk space to accept writes. */
  readonly hasCapacity: () => boolean
  /** Starts a retention pass. */
  readonly runRetention: () => void
  /** Queries the leaders for the status of their partitions. */
  readonly fetchStatuses: () => Promise<readonly PartitionStatus[]>
  /** This broker's replica; null when there is none, or it belongs to another topic of that name. */
  readonly replicaOf: (topic: string, partition: number, topicId: Buffer) => Partition | null
  readonly setAsideDuplicates: Pick<SetAsideDuplicates, 'remove'>
  readonly logger: EventLog
}

const INTERVAL_MS = 5000

export class SpaceReclaimer {
  readonly #options: SpaceReclaimerOptions
  readonly #cancelTimer: () => void
  #running: Promise<void> | null = null
  #isStopped = false

  constructor(options: SpaceReclaimerOptions) {
    this.#options = options
    this.#cancelTimer = options.clock.every(INTERVAL_MS, () => this.#run())
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelTimer()
    await this.#running
  }

  #run(): void {
    const { hasCapacity, runRetention } = this.#options
    if (hasCapacity()) return
    runRetention()
    this.#running ??= this.#reclaim().finally(() => {
      this.#running = null
    })
  }

  async #reclaim(): Promise<void> {
    const { setAsideDuplicates, logger } = this.#options
    await this.#trimToLeaderLogStarts()
    await setAsideDuplicates
      .remove(() => this.#isStopped)
      .catch((err: unknown) => logger.warn({ err }, 'the set-aside replicas could not be checked for duplicates'))
  }

  async #trimToLeaderLogStarts(): Promise<void> {
    const { fetchStatuses, replicaOf } = this.#options
    for (const { topic, topicId, partition, log } of await fetchStatuses()) {
      const replica = log === null ? null : replicaOf(topic, partition, Buffer.from(topicId, 'hex'))
      if (log === null || replica === null || replica.isServing || this.#isStopped) continue
      const start = Math.min(log.readableFrom, replica.committedEnd)
      if (start > replica.bounds().readableFrom) await this.#trim(replica, start)
    }
  }

  async #trim(replica: Partition, start: number): Promise<void> {
    const { logger } = this.#options
    const { topic, partition } = replica
    try {
      await replica.trimTo(start)
    } catch (err) {
      if (!isStratalogError(err)) throw err
      logger.warn({ topic, partition, err }, 'records that the leader has deleted could not be removed')
    }
  }
}
