/**
 * A model of the transaction coordinator, for the model of a cluster: one outcome each, which raises the producer's epoch, and markers that
 * take a while. Partitions ask about transactions that stay open; undecided ones are aborted.
 */
import { StratalogError } from '@stratalog/proto'
import type { ProducerIdentity } from '../idempotence.ts'
import type { CoordinatorCalls, EndRequest, EndResult, TransactionIdentity } from '../transactions/coordinator-calls.ts'
import type { ModelCluster, ModelPartition } from './model-cluster.ts'
import type { VirtualTime } from './virtual-time.ts'

interface Row {
  /** The epoch of the next transaction. */
  epoch: number
  committedEpoch: number
  /** The epoch of the last transaction that was aborted without a request from its client. */
  abandonedEpoch: number
  /** Partitions that do not know of the last commit. */
  readonly owed: Set<ModelPartition>
}

export interface CoordinatorFaults {
  /** How often, in 0..1, a call is lost before or after it has taken effect. */
  readonly loss: number
  /** How often a transaction is given up soon after its first batch. */
  readonly impatience: number
  /** Faults happen until then, ms. */
  readonly endMs: number
}

const TIMEOUT_MS = 10_000

export class ModelCoordinator implements CoordinatorCalls {
  readonly #time: VirtualTime
  readonly #random: () => number
  readonly #cluster: ModelCluster
  readonly #faults: CoordinatorFaults
  readonly #rows = new Map<number, Row>()

  constructor(time: VirtualTime, random: () => number, cluster: ModelCluster, faults: CoordinatorFaults) {
    this.#time = time
    this.#random = random
    this.#cluster = cluster
    this.#faults = faults
    cluster.onOpen = (partition, identity) => {
      const askMs = this.#isFaulty(faults.impatience) ? Math.floor(random() * 30) : TIMEOUT_MS
      time.after(askMs, () => this.#ask(partition, identity))
    }
  }

  readonly initProducerId = (): Promise<ProducerIdentity> => this.#cluster.initProducerId(null)

  readonly init = async (count: number, timeoutMs: number): Promise<readonly TransactionIdentity[]> => {
    const identities: TransactionIdentity[] = []
    for (let index = 0; index < Math.min(count, 3); index++) {
      const { producerId, producerEpoch } = await this.initProducerId()
      this.#rows.set(producerId, { epoch: 0, committedEpoch: -1, abandonedEpoch: -1, owed: new Set() })
      identities.push({ producerId, producerEpoch, transactional: true, timeoutMs, coordinatorId: 1 })
    }
    return identities
  }

  readonly end = async (endings: readonly EndRequest[]): Promise<readonly EndResult[]> => {
    await this.#pause()
    if (this.#isFaulty(this.#faults.loss)) throw new StratalogError('NETWORK_EXCEPTION')
    const answers = endings.map((ending) => this.#end(ending))
    await this.#pause()
    if (this.#isFaulty(this.#faults.loss)) throw new StratalogError('NETWORK_EXCEPTION')
    return answers
  }

  #end({ identity, commit, partitions }: EndRequest): EndResult {
    const { producerId, producerEpoch } = identity
    const row = this.#rows.get(producerId)!
    const isCommitted = producerEpoch === row.committedEpoch
    if (producerEpoch === row.epoch) {
      if (row.owed.size > 0) return { error: new StratalogError('CONCURRENT_TRANSACTIONS'), next: null }
      this.#decide(
        producerId,
        row,
        commit,
        partitions.map(({ partition }) => this.#cluster.partitions[partition]!),
      )
    } else if (commit !== isCommitted) {
      const isAbandoned = producerEpoch === row.abandonedEpoch
      if (!isAbandoned) return { error: new StratalogError('PRODUCER_FENCED'), next: null }
      return { error: new StratalogError('TRANSACTION_ABORTED'), next: { ...identity, producerEpoch: row.epoch } }
    }
    return { error: null, next: { ...identity, producerEpoch: row.epoch } }
  }

  #decide(producerId: number, row: Row, commits: boolean, partitions: readonly ModelPartition[]): void {
    if (commits) row.committedEpoch = row.epoch
    row.epoch++
    const { epoch } = row
    for (const partition of partitions) {
      if (commits) row.owed.add(partition)
      this.#time.after(Math.floor(this.#random() * 50), () => {
        partition.endTransaction(producerId, epoch, commits)
        if (commits) row.owed.delete(partition)
      })
    }
  }

  /** A partition asks about a transaction that it has had open for long. */
  #ask(partition: ModelPartition, { producerId, producerEpoch }: ProducerIdentity): void {
    const isOpen = [...partition.open.values()].some((open) => {
      return open.producerId === producerId && open.producerEpoch === producerEpoch
    })
    if (!isOpen) return
    const row = this.#rows.get(producerId)!
    // The marker is on its way.
    if (row.committedEpoch === producerEpoch && row.owed.has(partition)) return
    if (row.epoch === producerEpoch) {
      row.abandonedEpoch = producerEpoch
      row.epoch++
    }
    if (row.committedEpoch === producerEpoch)
      throw new Error('a committed transaction has data that its end did not name')
    partition.endTransaction(producerId, producerEpoch + 1, false)
  }

  #isFaulty(rate: number): boolean {
    return this.#time.nowMs < this.#faults.endMs && this.#random() < rate
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#time.after(Math.floor(this.#random() * 8), resolve))
  }
}
