/**
 * The error for a batch with invalid records. It lists the invalid records, so that a client can resend the valid ones.
 */
import { StratalogError } from '@stratalog/proto'
import type { RecordCheckOptions, RecordFault } from '@stratalog/proto/records'
import type { PartitionName } from './partition-errors.ts'

export interface InvalidRecord {
  readonly recordIndex: number
  /** Explains why the record is invalid, and names the topic setting that it violates, if any. */
  readonly message: string
}

/** Maximum number of invalid records reported for one batch. */
export const INVALID_RECORDS_MAX = 100_000
/** Maximum number of invalid records listed in the error's metadata, which is sent as text. */
const LISTED_MAX = 100

/**
 * The code is INVALID_TIMESTAMP if any record has an invalid timestamp, else INVALID_RECORD.
 *
 * Metadata: `recordIndex` and `reason` of the first invalid record, `recordIndexes` (comma-separated),
 * `invalidRecordCount`.
 */
export class InvalidRecordsError extends StratalogError {
  /**
   * The index and reason of each invalid record. Typed arrays need only five bytes per record, which matters because
   * one request may produce thousands of these errors.
   */
  readonly #indexes: Uint32Array
  readonly #reasonIds: Uint8Array
  readonly #messages: readonly string[]

  /** @param faults must not be empty. */
  constructor(faults: readonly RecordFault[], recordCount: number, limits: RecordCheckOptions, target: PartitionName) {
    const first = faults[0]!
    const reportedFault = faults.find(({ kind }) => kind === 'timestamp') ?? first
    const subject =
      reportedFault.recordIndex < recordCount
        ? `record ${reportedFault.recordIndex} of the batch`
        : 'the end of the batch'
    const total = faults.length === 1 ? '' : `; ${faults.length} of its ${recordCount} records are invalid`
    const code = reportedFault.kind === 'timestamp' ? 'INVALID_TIMESTAMP' : 'INVALID_RECORD'
    const indexes = Uint32Array.from(faults, ({ recordIndex }) => recordIndex)
    super(code, `${subject} ${explain(reportedFault, limits, target.topic)}${total}`, {
      topic: target.topic,
      partition: target.partition,
      metadata: {
        recordIndex: String(first.recordIndex),
        reason: first.reason,
        recordIndexes: indexes.subarray(0, LISTED_MAX).join(','),
        invalidRecordCount: String(faults.length),
      },
    })
    const distinct = new Map(faults.map((fault) => [fault.reason, fault]))
    const reasons = [...distinct.keys()]
    // Omit a fault that lies after the last record, because clients look records up by these indexes and would fail.
    this.#indexes = faults.at(-1)!.recordIndex < recordCount ? indexes : indexes.subarray(0, -1)
    this.#reasonIds = Uint8Array.from(faults, ({ reason }) => reasons.indexOf(reason))
    this.#messages = [...distinct.values()].map((fault) => `the record ${explain(fault, limits, target.topic)}`)
  }

  /** The first `countMax` invalid records. */
  records(countMax: number): InvalidRecord[] {
    return Array.from(this.#indexes.subarray(0, countMax), (recordIndex, at) => ({
      recordIndex,
      message: this.#messages[this.#reasonIds[at]!]!,
    }))
  }
}

function explain({ kind, reason }: RecordFault, limits: RecordCheckOptions, topic: string): string {
  switch (kind) {
    case 'unreadable':
      return `cannot be read: ${reason}`
    case 'keyless':
      return `has no key, which the compacted topic ${topic} requires (cleanup.policy)`
    case 'misplaced':
      return `has a key that hashes to another partition, but ${topic} has key.index=true: use Java's default partitioner, which librdkafka calls partitioner=murmur2_random`
    case 'oversized':
      return `decompresses to more than ${limits.recordBytesMax} bytes (max.decompressed.message.bytes of ${topic})`
    case 'headers':
      return `has ${reason}`
    case 'timestamp':
      return `is invalid: ${reason}; ${topic} accepts timestamps ${describeRange(limits)}`
  }
}

function describeRange({ earliestMs, latestMs }: RecordCheckOptions): string {
  const from = Number.isFinite(earliestMs) ? [`from ${earliestMs} (message.timestamp.before.max.ms)`] : []
  const upTo = Number.isFinite(latestMs) ? [`up to ${latestMs} (message.timestamp.after.max.ms)`] : []
  return [...from, ...upTo].join(' ')
}
