/**
 * The offset commits and job acknowledgements that open transactions have *staged* in a group. They take effect only if
 * their transaction commits. See {@link StagedRecord}.
 */
import { Listeners } from '../../runtime/listeners.ts'
import type { TransactionId } from '../transactions/transaction-types.ts'
import type { StagedOffset, StagedRecord, StagedValue } from './group-records.ts'
import { PartitionMap } from './partition-map.ts'
import { estimatedBytesOf } from './record-bytes.ts'

/** The offsets or jobs staged by one transaction. */
export interface StagedTransaction extends StagedValue, TransactionId {}

export class StagedOffsets {
  readonly #groupId: string
  /**
   * The transactions of each producer id, in epoch order. A producer can have several, because its next transaction may
   * begin before the end marker of the previous one has reached this group.
   */
  readonly #transactionsByProducer = new Map<number, readonly StagedTransaction[]>()
  /** The number of transactions that have staged something for each partition. */
  readonly #countsByPartition = new PartitionMap<number>()
  /**
   * Transactions that will never commit, by {@link transactionKey}. Their coordinators are queried immediately. This
   * set is not persisted.
   */
  readonly abandoned: Set<string> = new Set()
  readonly #changeListeners = new Listeners()
  #size = 0
  #stateBytes = 0

  constructor(groupId: string) {
    this.#groupId = groupId
  }

  /** The number of transactions. */
  get size(): number {
    return this.#size
  }

  /** The estimated size of all transactions' records, in bytes. */
  get stateBytes(): number {
    return this.#stateBytes
  }

  get(producerId: number, producerEpoch: number): StagedTransaction | undefined {
    return this.ofProducer(producerId).find((each) => each.producerEpoch === producerEpoch)
  }

  /** The producer's transactions, in epoch order. */
  ofProducer(producerId: number): readonly StagedTransaction[] {
    return this.#transactionsByProducer.get(producerId) ?? []
  }

  /** Whether a transaction may still change the committed offset of the partition. */
  has(topicId: string, partition: number): boolean {
    return this.#countsByPartition.get(topicId, partition) !== undefined
  }

  /** The partitions for which {@link has} is true. */
  *partitions(): Generator<readonly [topicId: string, partition: number]> {
    for (const [topicId, partition] of this.#countsByPartition) yield [topicId, partition]
  }

  topicIds(): Iterable<string> {
    return this.#countsByPartition.topicIds()
  }

  *[Symbol.iterator](): Generator<StagedTransaction> {
    for (const transactions of this.#transactionsByProducer.values()) yield* transactions
  }

  apply({ producerId, producerEpoch, value }: StagedRecord): void {
    const previous = this.get(producerId, producerEpoch)
    const transactions = this.ofProducer(producerId).filter((each) => each !== previous)
    if (value === null) this.abandoned.delete(transactionKey({ producerId, producerEpoch }))
    if (previous !== undefined) this.#adjustCounts(previous, -1)
    if (value !== null) {
      const transaction = { producerId, producerEpoch, ...value }
      this.#adjustCounts(transaction, 1)
      transactions.push(transaction)
      transactions.sort((left, right) => left.producerEpoch - right.producerEpoch)
    }
    if (transactions.length === 0) this.#transactionsByProducer.delete(producerId)
    else this.#transactionsByProducer.set(producerId, transactions)
    if (previous !== undefined) this.#changeListeners.notify()
  }

  *records(): Generator<StagedRecord> {
    for (const { producerId, producerEpoch, ...value } of this) yield this.#recordOf(producerId, producerEpoch, value)
  }

  /** Returns the records that remove the partitions which match `isRemoved` from all transactions. */
  removals(isRemoved: (topicId: string, partition: number) => boolean): StagedRecord[] {
    const removals: StagedRecord[] = []
    const isKept = ({ topicId, partition }: { readonly topicId: string; readonly partition: number }): boolean => {
      return !isRemoved(topicId, partition)
    }
    for (const { producerId, producerEpoch, memberId, ...staged } of this) {
      const offsets = staged.offsets.filter(isKept)
      const jobs = (staged.jobs ?? []).filter(isKept)
      if (offsets.length === staged.offsets.length && jobs.length === (staged.jobs?.length ?? 0)) continue
      const value = { offsets, memberId, ...(jobs.length > 0 && { jobs }) }
      removals.push(this.#recordOf(producerId, producerEpoch, offsets.length + jobs.length === 0 ? null : value))
    }
    return removals
  }

  /**
   * Returns the records that clear `mayRewind` on the partition's staged offsets. That flag lets a staged offset
   * replace a higher committed one. Clearing it keeps an open transaction from undoing a later commit.
   */
  rewindCancellations(topicId: string, partition: number, exceptProducerId: number | null = null): StagedRecord[] {
    if (!this.has(topicId, partition)) return []
    const isAffected = (each: StagedOffset): boolean =>
      each.mayRewind === true && each.topicId === topicId && each.partition === partition
    return [...this].flatMap(({ producerId, producerEpoch, ...staged }) => {
      if (producerId === exceptProducerId || !staged.offsets.some(isAffected)) return []
      const offsets = staged.offsets.map((each) =>
        isAffected(each) ? { topicId, partition, value: each.value } : each,
      )
      return this.#recordOf(producerId, producerEpoch, { ...staged, offsets })
    })
  }

  /**
   * Calls `listener` whenever a transaction ends or stages different offsets. The listener must not use the group.
   * @returns a function that unsubscribes.
   */
  onChange(listener: () => void): () => void {
    return this.#changeListeners.add(listener)
  }

  #recordOf(producerId: number, producerEpoch: number, value: StagedValue | null): StagedRecord {
    return { type: 'staged-offsets', groupId: this.#groupId, producerId, producerEpoch, value }
  }

  #adjustCounts(transaction: StagedTransaction, sign: 1 | -1): void {
    this.#size += sign
    this.#stateBytes += sign * estimatedBytesOf.staged(this.#groupId, transaction)
    for (const { topicId, partition } of [...transaction.offsets, ...(transaction.jobs ?? [])]) {
      const count = (this.#countsByPartition.get(topicId, partition) ?? 0) + sign
      if (count === 0) this.#countsByPartition.delete(topicId, partition)
      else this.#countsByPartition.set(topicId, partition, count)
    }
  }
}

/** The time at which the transaction first staged something, ms since 1970. */
export function stagedSinceMs({ offsets, jobs = [] }: StagedValue): number {
  const times = [...offsets.map(({ value }) => value.committedAtMs), ...jobs.map(({ stagedAtMs }) => stagedAtMs)]
  return times.reduce((earliest, time) => Math.min(earliest, time), Number.POSITIVE_INFINITY)
}

export function transactionKey({ producerId, producerEpoch }: TransactionId): string {
  return `${producerId}/${producerEpoch}`
}
