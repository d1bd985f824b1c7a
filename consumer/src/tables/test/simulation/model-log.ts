/** A model of a topic's log, in which each batch has one offset and each record has a unique id. */
import { StratalogError } from '@stratalog/proto'
import { type BatchIdentity, RECOVERY_EPOCH_GAP, recoveryCountAt } from '@stratalog/proto/records'
import type { ReplaySplit } from '../../../replay/manifest.ts'
import type { PartitionEnd, PartitionRange, RangeInfo } from '../../writer/topic-log.ts'

interface Transaction {
  state: 'open' | 'committed' | 'aborted'
  readonly startOffset: number
}

export interface ModelEntry {
  /** Null for a control batch. */
  readonly id: number | null
  readonly partition: number
  readonly offset: number
  readonly epoch: number
  readonly day: number | null
  readonly transaction: Transaction | null
  /** Whether a truncation had removed another entry at this offset. */
  readonly isReused: boolean
}

export function isCommitted({ id, transaction }: ModelEntry): boolean {
  return id !== null && (transaction === null || transaction.state === 'committed')
}

/** Returns the header of a record's batch. */
export function batchOf({ id, offset, epoch }: ModelEntry): BatchIdentity {
  const offsets = { baseOffset: offset, lastOffset: offset, leaderEpoch: epoch, recordCount: 1 }
  return { ...offsets, baseTimestamp: 0, producerId: null, producerEpoch: null, baseSequence: null, crc: id! }
}

export class ModelPartition {
  /** By offset. Retention does not remove them. */
  readonly entries: ModelEntry[] = []
  logStartOffset = 0
  leaderEpoch = 1
  isAvailable = true
  wasRolledBack = false
  /** What the previous leader, which is unaware of its successor, reports. */
  staleEnd: PartitionEnd | null = null
  readonly #index: number
  readonly #records: ModelEntry[]
  #open: Transaction | null = null
  #greatestEnd = 0

  /** @param records all records of the topic, by id. */
  constructor(index: number, records: ModelEntry[]) {
    this.#index = index
    this.#records = records
  }

  get end(): PartitionEnd {
    const { entries, logStartOffset, leaderEpoch } = this
    const stableEnd = this.#open?.startOffset ?? entries.length
    const lastVisible = entries.findLastIndex((entry) => entry.offset < stableEnd && isCommitted(entry))
    const visibleEnd = Math.max(logStartOffset, lastVisible + 1)
    return { logStartOffset, visibleEnd, stableEnd, highWatermark: entries.length, leaderEpoch }
  }

  append(count: number, day: number | null = 0, isTransactional = false): void {
    if (isTransactional) this.#open ??= { state: 'open', startOffset: this.entries.length }
    for (let index = 0; index < count; index++) {
      this.#records.push(this.#push(this.#records.length, day, isTransactional ? this.#open : null))
    }
  }

  endTransaction(state: 'committed' | 'aborted'): void {
    if (this.#open === null) return
    this.#push(null, null, this.#open)
    this.#open.state = state
    this.#open = null
  }

  changeLeader(): void {
    this.staleEnd = this.end
    this.#beginEpoch(this.leaderEpoch + 1)
  }

  /** Deletes the records below the offset, except those of an open transaction. */
  deleteBelow(offset: number): void {
    this.logStartOffset = Math.max(this.logStartOffset, Math.min(offset, this.end.stableEnd))
  }

  /** Loses the entries from the offset on, as a recovery may. Does nothing if that would divide a transaction. */
  truncate(offset: number): void {
    const { end } = this
    if (!this.#removeFrom(offset)) return
    this.staleEnd = end
    this.#beginEpoch(this.leaderEpoch + RECOVERY_EPOCH_GAP)
  }

  /** Like {@link truncate}, but as the restore of a snapshot does: the leader epochs after it are used again. */
  rollBack(offset: number): void {
    // A log from before a recovery looks like that of a replaced site, and needs `table adopt`.
    if (recoveryCountAt(this.entries[offset - 1]?.epoch ?? 1) < recoveryCountAt(this.leaderEpoch)) return
    if (!this.#removeFrom(offset)) return
    this.staleEnd = null
    this.wasRolledBack = true
    this.#beginEpoch((this.entries.at(-1)?.epoch ?? 1) + 1)
  }

  #removeFrom(offset: number): boolean {
    const isDivided = ({ transaction }: ModelEntry): boolean => (transaction?.startOffset ?? offset) < offset
    if (offset < this.logStartOffset || this.entries.slice(offset).some(isDivided)) return false
    this.entries.length = offset
    if (this.#open !== null && this.#open.startOffset >= offset) this.#open = null
    return true
  }

  #beginEpoch(leaderEpoch: number): void {
    this.leaderEpoch = leaderEpoch
    this.#push(null, null, null)
  }

  #push(id: number | null, day: number | null, transaction: Transaction | null): ModelEntry {
    const offset = this.entries.length
    const isReused = offset < this.#greatestEnd
    const entry = { id, partition: this.#index, offset, epoch: this.leaderEpoch, day, transaction, isReused }
    this.entries.push(entry)
    this.#greatestEnd = Math.max(this.#greatestEnd, offset + 1)
    return entry
  }
}

export class ModelLog {
  readonly topicId: string
  readonly partitions: ModelPartition[] = []
  /** Every record that was ever appended, by id. */
  readonly records: ModelEntry[] = []

  constructor(partitionCount: number, topicId: string = 'a'.repeat(32)) {
    this.topicId = topicId
    while (this.partitions.length < partitionCount) this.addPartition()
  }

  addPartition(): void {
    this.partitions.push(new ModelPartition(this.partitions.length, this.records))
  }

  ends(): (PartitionEnd | StratalogError)[] {
    return this.partitions.map(({ isAvailable, staleEnd, end }) => {
      return isAvailable ? (staleEnd ?? end) : new StratalogError('LEADER_NOT_AVAILABLE')
    })
  }

  /** Each offset counts as one byte. */
  measure(topicId: string, { partition, startOffset, endOffset }: PartitionRange): RangeInfo | StratalogError {
    const found = this.#partition(topicId, partition)
    if (found instanceof StratalogError) return found
    const { entries, logStartOffset } = found
    if (startOffset < logStartOffset || endOffset > entries.length) return new StratalogError('OFFSET_OUT_OF_RANGE')
    return { bytes: endOffset - startOffset, firstEpoch: startOffset < endOffset ? entries[startOffset]!.epoch : 0 }
  }

  /** Returns what a reader of committed records gets at an offset of the split: null for an omitted batch. */
  read(
    split: Pick<ReplaySplit, 'topicId' | 'partition' | 'leaderEpochMax'>,
    offset: number,
  ): ModelEntry | 'deleted' | null {
    const found = this.#partition(split.topicId, split.partition)
    if (found instanceof StratalogError) throw found
    if (offset < found.logStartOffset) return 'deleted'
    if (offset >= found.end.stableEnd) throw new StratalogError('OFFSET_NOT_AVAILABLE')
    const entry = found.entries[offset]!
    if (!isCommitted(entry)) return null
    if (entry.epoch > (split.leaderEpochMax ?? entry.epoch)) throw new StratalogError('OFFSET_OUT_OF_RANGE')
    return entry
  }

  #partition(topicId: string, index: number): ModelPartition | StratalogError {
    if (topicId !== this.topicId) return new StratalogError('UNKNOWN_TOPIC_ID')
    const partition = this.partitions[index]!
    return partition.isAvailable ? partition : new StratalogError('LEADER_NOT_AVAILABLE')
  }
}
