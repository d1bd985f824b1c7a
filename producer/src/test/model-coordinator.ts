/**
 * A model of the transaction coordinator for ModelCluster. Each transaction has exactly one outcome, which bumps the
 * producer's epoch. Markers reach the partitions after a delay. A partition queries the coordinator about a transaction
 * that stays open, and the transaction is aborted if it is still undecided.
 */
import { StratalogError } from '@stratalog/proto'
import type { ManualClock } from '@stratalog/test-support/manual-clock'
import type { ProducerIdentity } from '../idempotence.ts'
import type { CoordinatorCalls, EndRequest, EndResult, TransactionIdentity } from '../transactions/coordinator-calls.ts'
import type { ModelCluster, ModelPartition } from './model-cluster.ts'

interface ProducerState {
  /** The epoch of the next transaction. */
  epoch: number
  /** The epoch of the last committed transaction. */
  committedEpoch: number
  /** The epoch of the last transaction that was aborted without a request from its client. */
  abandonedEpoch: number
  /** Partitions that have not received the marker of the last commit yet. */
  readonly awaitingMarker: Set<ModelPartition>
}

export interface CoordinatorFaults {
  /** The probability that a call is lost before or after it has taken effect. */
  readonly loss: number
  /** The probability that a transaction times out soon after its first batch. */
  readonly impatience: number
  /** The virtual time at which faults stop being injected. */
  readonly endMs: number
}

const TIMEOUT_MS = 10_000

export class ModelCoordinator implements CoordinatorCalls {
  readonly #time: ManualClock
  readonly #random: () => number
  readonly #cluster: ModelCluster
  readonly #faults: CoordinatorFaults
  readonly #producers = new Map<number, ProducerState>()

  constructor(time: ManualClock, random: () => number, cluster: ModelCluster, faults: CoordinatorFaults) {
    this.#time = time
    this.#random = random
    this.#cluster = cluster
    this.#faults = faults
    cluster.onTransactionalBatch = (partition, identity) => {
      const queryDelayMs = this.#shouldInject(faults.impatience) ? Math.floor(random() * 30) : TIMEOUT_MS
      time.schedule(queryDelayMs, () => this.#onOpenTransactionQuery(partition, identity))
    }
  }

  readonly initProducerId = (): Promise<ProducerIdentity> => this.#cluster.initProducerId(null)

  readonly init = async (count: number, timeoutMs: number): Promise<readonly TransactionIdentity[]> => {
    const identities: TransactionIdentity[] = []
    for (let index = 0; index < Math.min(count, 3); index++) {
      const { producerId, producerEpoch } = await this.initProducerId()
      this.#producers.set(producerId, { epoch: 0, committedEpoch: -1, abandonedEpoch: -1, awaitingMarker: new Set() })
      identities.push({ producerId, producerEpoch, transactional: true, timeoutMs, coordinatorId: 1 })
    }
    return identities
  }

  readonly end = async (endings: readonly EndRequest[]): Promise<readonly EndResult[]> => {
    await this.#networkDelay()
    if (this.#shouldInject(this.#faults.loss)) throw new StratalogError('NETWORK_EXCEPTION')
    const results = endings.map((ending) => this.#end(ending))
    await this.#networkDelay()
    if (this.#shouldInject(this.#faults.loss)) throw new StratalogError('NETWORK_EXCEPTION')
    return results
  }

  #end({ identity, commit, partitions }: EndRequest): EndResult {
    const { producerId, producerEpoch } = identity
    const producer = this.#producers.get(producerId)!
    const isCommitted = producerEpoch === producer.committedEpoch
    if (producerEpoch === producer.epoch) {
      if (producer.awaitingMarker.size > 0) return { error: new StratalogError('CONCURRENT_TRANSACTIONS'), next: null }
      this.#decide(
        producerId,
        producer,
        commit,
        partitions.map(({ partition }) => this.#cluster.partitions[partition]!),
      )
    } else if (commit !== isCommitted) {
      const isAbandoned = producerEpoch === producer.abandonedEpoch
      if (!isAbandoned) return { error: new StratalogError('PRODUCER_FENCED'), next: null }
      return { error: new StratalogError('TRANSACTION_ABORTED'), next: { ...identity, producerEpoch: producer.epoch } }
    }
    return { error: null, next: { ...identity, producerEpoch: producer.epoch } }
  }

  #decide(producerId: number, producer: ProducerState, isCommit: boolean, partitions: readonly ModelPartition[]): void {
    if (isCommit) producer.committedEpoch = producer.epoch
    producer.epoch++
    const { epoch } = producer
    for (const partition of partitions) {
      if (isCommit) producer.awaitingMarker.add(partition)
      this.#time.schedule(Math.floor(this.#random() * 50), () => {
        partition.endTransaction(producerId, epoch, isCommit)
        if (isCommit) producer.awaitingMarker.delete(partition)
      })
    }
  }

  /** Handles a partition's query about a transaction that has stayed open. Aborts it unless it was committed. */
  #onOpenTransactionQuery(partition: ModelPartition, { producerId, producerEpoch }: ProducerIdentity): void {
    const isOpen = [...partition.openRecords.values()].some((open) => {
      return open.producerId === producerId && open.producerEpoch === producerEpoch
    })
    if (!isOpen) return
    const producer = this.#producers.get(producerId)!
    // The marker is on its way.
    if (producer.committedEpoch === producerEpoch && producer.awaitingMarker.has(partition)) return
    if (producer.epoch === producerEpoch) {
      producer.abandonedEpoch = producerEpoch
      producer.epoch++
    }
    if (producer.committedEpoch === producerEpoch)
      throw new Error('a committed transaction has data in a partition that its end request did not list')
    partition.endTransaction(producerId, producerEpoch + 1, false)
  }

  #shouldInject(rate: number): boolean {
    return this.#time.nowMs() < this.#faults.endMs && this.#random() < rate
  }

  #networkDelay(): Promise<void> {
    return new Promise((resolve) => this.#time.schedule(Math.floor(this.#random() * 8), resolve))
  }
}
