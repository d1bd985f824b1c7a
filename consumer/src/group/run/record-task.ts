/** A record that `run` has taken, until it is processed or left to the next run or owner. */
import type { ConsumerRecord } from '../../consumer-record.ts'
import type { GroupPartition } from '../group-partition.ts'
import type { DeliveredEntry } from '../offset-tracker.ts'
import type { PartitionWindow } from './partition-windows.ts'
import type { RecordOutputs } from './record-series.ts'

/** A revocation waits only for the early, quick retries of a record. */
const GAP_RETRY_COUNT_MAX = 3
const GAP_BACKOFF_MS_MAX = 1000

export class RecordTask<K, V> {
  readonly record: ConsumerRecord<K, V>
  readonly partition: GroupPartition
  readonly entry: DeliveredEntry
  readonly window: PartitionWindow
  /** The writes that the record's handler makes in a transaction; null if the run has no transactions. */
  outputs: RecordOutputs | null = null
  /** Whether the cluster has rejected its outputs. */
  wasRejected = false
  attemptCount = 0
  /** Set while the record is to be handled again, after this delay. */
  backoffMs: number | null = null
  /** When its retries are reported next, by the clock of StalledHandlerDetector; null before the first failure. */
  reportDueMs: number | null = null
  /** Whether its handler started during the partition's revocation. */
  isFillingGap = false
  lastBackoffMs = 0
  /** The number of processes that the record is known to have crashed. */
  crashCount = 0
  /** Set while a search for a poison record waits for this record. */
  onProcessingEnded: (() => void) | null = null

  constructor(record: ConsumerRecord<K, V>, partition: GroupPartition, entry: DeliveredEntry, window: PartitionWindow) {
    this.record = record
    this.partition = partition
    this.entry = entry
    this.window = window
  }

  /** Whether there was a seek since the record was taken. */
  get isBeforeSeek(): boolean {
    return this.entry.generation !== this.window.state.generation
  }

  /** Whether the record waits for an attempt, and keeps later ones that have started from being committed. */
  get isGap(): boolean {
    const { startedEnd, firstAbandoned } = this.window
    if (this.onProcessingEnded !== null || this.window.isPaused()) return false
    const { offset } = this.record
    if (this.attemptCount === 0) return offset < Math.min(startedEnd, firstAbandoned)
    const isSoon = this.attemptCount <= GAP_RETRY_COUNT_MAX && this.lastBackoffMs <= GAP_BACKOFF_MS_MAX
    return isSoon && offset < Math.min(startedEnd - 1, firstAbandoned)
  }

  /** Marks the record as processed, effective once its outputs are committed. */
  finish(): void {
    if (this.outputs === null) {
      this.entry.finish()
      return
    }
    // The handler has returned, so it can no longer stall.
    this.entry.sinceMs = null
    this.outputs.finish()
  }

  /** Leaves the record to the next run or owner. */
  abandon(): void {
    if (!this.isBeforeSeek) this.window.firstAbandoned = Math.min(this.window.firstAbandoned, this.record.offset)
    if (this.outputs === null) this.entry.abandon()
    else this.outputs.drop()
  }
}
