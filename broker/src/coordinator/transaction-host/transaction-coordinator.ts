/**
 * This broker's transaction coordinator, with one TransactionPartition per local replica of `__transaction_state`. A
 * producer id determines a partition, whose leader is the producer's coordinator. A producer with a `transactional.id`
 * gets a producer id from the partition that the `transactional.id` hashes to.
 */

import { partitionForKey, StratalogError } from '@stratalog/proto'
import { TRANSACTIONS_TOPIC } from '../../metadata/transactions-topic.ts'
import type { Partition } from '../../partition/partition.ts'
import { PartitionReplicatedLog } from '../../partition/partition-replicated-log.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { EventLog } from '../../runtime/event-log.ts'
import type { HostedReplicas } from '../group-host/group-coordinator.ts'
import { HostedPartitions } from '../hosted-partitions.ts'
import type { TransactionConfig } from '../transactions/transaction-requests.ts'
import { type EndCounts, noEnds } from '../transactions/transaction-types.ts'
import type { ActiveTransactions, ActiveTransactionsOptions } from './active-transactions.ts'
import { TransactionPartition } from './transaction-partition.ts'

export interface TransactionCoordinatorOptions extends Pick<ActiveTransactionsOptions, 'logBytesMin'> {
  readonly config: TransactionConfig
  readonly clock: Clock
  /** Allocates an unused producer id. */
  readonly newProducerId: () => Promise<{ readonly producerId: number }>
  readonly logger: EventLog
  readonly onFatal: (error: unknown) => void
}

/**
 * Limit on a partition's allocated but unused producer ids. A newly allocated id may belong to any partition, so ids
 * for the other partitions accumulate while ids are allocated for one.
 */
const SPARE_ID_COUNT_MAX = 1000

export function partitionOfProducer(producerId: number, partitionCount: number): number {
  return producerId % partitionCount
}

export function partitionOfTransactionalId(transactionalId: string, partitionCount: number): number {
  return partitionForKey(Buffer.from(transactionalId), partitionCount)
}

export class TransactionCoordinator {
  /** The transactions that this broker has ended since it started. */
  readonly endCounts: EndCounts = noEnds()
  readonly #options: TransactionCoordinatorOptions
  readonly #hostedPartitions = new HostedPartitions<ActiveTransactions>()
  /** Allocated but unused producer ids, by partition. */
  readonly #spareIds = new Map<number, number[]>()
  /** Sends transaction markers to the partitions and groups that take part in the transaction. */
  #sendMarkers: ActiveTransactionsOptions['sendMarkers'] = () => undefined
  readonly #startedAtMs: number
  #partitionCount = 0
  #isClosed = false

  constructor(options: TransactionCoordinatorOptions) {
    this.#options = options
    this.#startedAtMs = options.clock.nowMs()
  }

  /** Must be called before the first {@link host}. */
  setMarkerSender(send: ActiveTransactionsOptions['sendMarkers']): void {
    this.#sendMarkers = send
  }

  /** Opens and closes coordinators to match the replicas of this broker. */
  host({ topic, partitionCount, open }: Pick<HostedReplicas, 'topic' | 'partitionCount' | 'open'>): void {
    if (this.#isClosed) return
    this.#partitionCount = partitionCount
    for (const partition of this.#hostedPartitions.stalePartitions(open)) void this.#hostedPartitions.close(partition)
    for (const [partition, replica] of open) {
      if (this.#hostedPartitions.get(partition) === undefined) this.#open(topic, partition, replica)
    }
  }

  /** The coordinator of a producer id. Throws NOT_COORDINATOR, or the error from `CoordinatorPartition.active`. */
  activeOf(producerId: number): ActiveTransactions {
    return this.activeAt(this.#partitionCount === 0 ? null : partitionOfProducer(producerId, this.#partitionCount))
  }

  /** The coordinator of a transactional id. Throws the same errors as {@link activeOf}. */
  activeOfTransactionalId(transactionalId: string): ActiveTransactions {
    const count = this.#partitionCount
    return this.activeAt(count === 0 ? null : partitionOfTransactionalId(transactionalId, count))
  }

  /** Returns the coordinator of a partition; null = the topic does not exist yet. Errors: as {@link activeOf}. */
  activeAt(partition: number | null): ActiveTransactions {
    const active = this.#hostedPartitions.get(partition ?? -1)?.active
    if (active === undefined) {
      const details = partition === null ? {} : { topic: TRANSACTIONS_TOPIC, partition }
      throw new StratalogError('NOT_COORDINATOR', undefined, details)
    }
    if (active instanceof StratalogError) throw active
    return active
  }

  /** The coordinators of the partitions that this broker leads. */
  activeCoordinators(): Generator<ActiveTransactions> {
    return this.#hostedPartitions.activeCoordinators()
  }

  /** Problem descriptions for operators. */
  problems(): string[] {
    return this.#hostedPartitions.problems()
  }

  /** Closes all coordinators. Waiting requests fail with SHUTTING_DOWN. */
  close(): void {
    this.#isClosed = true
    for (const partition of this.#hostedPartitions.partitions()) void this.#hostedPartitions.close(partition)
  }

  #open(topic: string, partition: number, replica: Partition): void {
    const coordinator = new TransactionPartition({
      ...this.#options,
      startedAtMs: this.#startedAtMs,
      topic,
      partition,
      log: new PartitionReplicatedLog(replica),
      storage: {
        get logBytes() {
          return replica.logBytes
        },
        deleteBelow: async (offset) => {
          await replica.deleteRecords(Math.min(offset, replica.bounds().visibleEnd))
        },
      },
      newProducerIds: (count) => this.#newProducerIds(partition, count),
      sendMarkers: (markers, from) => this.#sendMarkers(markers, from),
      onEnded: ({ committed, aborted, abandoned }) => {
        this.endCounts.committed += committed
        this.endCounts.aborted += aborted
        this.endCounts.abandoned += abandoned
      },
    })
    this.#hostedPartitions.add(partition, replica, coordinator)
  }

  async #newProducerIds(partition: number, count: number): Promise<readonly number[]> {
    const partitionIds = this.#spareIds.getOrInsert(partition, [])
    while (partitionIds.length < count) {
      const { producerId } = await this.#options.newProducerId()
      const owner = partitionOfProducer(producerId, this.#partitionCount)
      const ids = this.#spareIds.getOrInsert(owner, [])
      if (ids.length < SPARE_ID_COUNT_MAX) ids.push(producerId)
    }
    return partitionIds.splice(0, count)
  }
}
