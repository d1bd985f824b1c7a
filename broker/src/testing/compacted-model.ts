/**
 * A model of a compacted log. It holds every record ever written, and computes the values that a reader must end up
 * with. Property, crash and replication tests compare real logs with this model.
 */
import assert from 'node:assert/strict'
import {
  type AbortedTransaction,
  abortedTransactionIn,
  decodeBatchSync,
  iterateBatches,
} from '@stratalog/proto/records'

interface WrittenBatch {
  readonly baseOffset: number
  readonly lastOffset: number
  readonly epoch: number
  readonly control: boolean
}

interface WrittenRecord {
  readonly key: string | null
  readonly value: string | null
  readonly timestamp: number
  /** The producer whose transaction wrote the record; null if the record is not transactional. */
  readonly producerId: number | null
  isAborted: boolean
}

/** Statistics about the batches that were read from a log. */
export interface CompactedContent {
  readonly recordCount: number
  /** Number of records that were aborted, or superseded by a later record with the same key. */
  readonly replacedCount: number
  readonly tombstoneCount: number
  readonly emptyBatchCount: number
  readonly endOffset: number
}

export class CompactedModel {
  readonly #batches: WrittenBatch[] = []
  readonly #records = new Map<number, WrittenRecord>()
  endOffset = 0

  /** Records an append of one or more whole batches. */
  append(bytes: Buffer): void {
    for (const { position, header } of iterateBatches(bytes)) {
      assert.equal(header.baseOffset, this.endOffset)
      const { baseOffset, lastOffset, leaderEpoch: epoch, control } = header
      this.#batches.push({ baseOffset, lastOffset, epoch, control })
      this.endOffset = lastOffset + 1
      if (control) {
        this.#abort(abortedTransactionIn(bytes, position))
        continue
      }
      for (const { offset, key, value, timestamp } of decodeBatchSync(bytes, position)) {
        this.#records.set(offset, {
          key: key?.toString() ?? null,
          value: value?.toString() ?? null,
          timestamp,
          producerId: header.transactional ? header.producerId : null,
          isAborted: false,
        })
      }
    }
  }

  #abort(aborted: AbortedTransaction | null): void {
    if (aborted === null) return
    for (const [offset, record] of this.#records) {
      if (offset >= aborted.firstOffset && record.producerId === aborted.producerId) record.isAborted = true
    }
  }

  /** The last value of every key among the records in [start, end), without deleted keys. */
  latestValues(start = 0, end: number = this.endOffset): Map<string, string> {
    const state = new Map<string, string>()
    for (const [offset, { key, value, isAborted }] of this.#records) {
      if (isAborted || key === null || offset < start || offset >= end) continue
      if (value === null) state.delete(key)
      else state.set(key, value)
    }
    return state
  }

  /** Returns the offset of the first record in `bytes` at or after this timestamp, or null. */
  static firstOffsetAt(bytes: Buffer, timestampMs: number): number | null {
    for (const { position, header } of iterateBatches(bytes)) {
      if (header.control) continue
      for (const { offset, timestamp } of decodeBatchSync(bytes, position)) if (timestamp >= timestampMs) return offset
    }
    return null
  }

  /**
   * Asserts that `bytes`, which holds all batches of a log from `start` on, equals what was appended, except for
   * records that compaction may remove.
   * @param start the log start offset, on a batch boundary
   */
  assertMatches(bytes: Buffer, start = 0): CompactedContent {
    const state = new Map<string, string>()
    const lastOffsets = new Map<string, number>()
    const keptOffsets = new Set<number>()
    let [tombstoneCount, emptyBatchCount, end] = [0, 0, start]
    let batchIndex = this.#batches.findIndex(({ baseOffset }) => baseOffset >= start)
    for (const { position, header } of iterateBatches(bytes)) {
      const { baseOffset, lastOffset, leaderEpoch: epoch, control } = header
      const coveredBatches = this.#batches.slice(
        batchIndex,
        this.#batches.findIndex((each) => each.lastOffset === lastOffset) + 1,
      )
      batchIndex += coveredBatches.length
      const coversWrittenBatches =
        coveredBatches[0]?.baseOffset === baseOffset && coveredBatches.every((each) => each.epoch === epoch)
      assert.ok(coversWrittenBatches, `the batch at ${baseOffset} has different offsets or a different epoch`)
      const isMerged = coveredBatches.length > 1 || coveredBatches[0]!.control !== control
      assert.ok(!isMerged || (header.recordCount === 0 && !control), `records are merged at ${baseOffset}`)
      end = lastOffset + 1
      if (control) continue
      if (header.recordCount === 0) emptyBatchCount++
      for (const { offset, key, value, timestamp } of decodeBatchSync(bytes, position)) {
        const record = { key: key?.toString() ?? null, value: value?.toString() ?? null, timestamp }
        const { producerId: _, isAborted, ...written } = this.#records.get(offset)!
        assert.deepEqual(record, written, `the record at ${offset} has changed`)
        keptOffsets.add(offset)
        if (record.key === null || isAborted) continue
        lastOffsets.set(record.key, offset)
        if (record.value === null) {
          tombstoneCount++
          state.delete(record.key)
        } else state.set(record.key, record.value)
      }
    }
    assert.deepEqual(sorted(state), sorted(this.latestValues(start, end)), 'the last values of keys differ')
    for (const [offset, { key }] of this.#records) {
      if (key === null && offset >= start && offset < end)
        assert.ok(keptOffsets.has(offset), `a record without key, at ${offset}`)
    }
    const keylessCount = [...keptOffsets].filter((offset) => this.#records.get(offset)!.key === null).length
    const replacedCount = keptOffsets.size - keylessCount - lastOffsets.size
    return { recordCount: keptOffsets.size, replacedCount, tombstoneCount, emptyBatchCount, endOffset: end }
  }
}

function sorted(state: ReadonlyMap<string, string>): [string, string][] {
  return [...state].sort(([a], [b]) => (a < b ? -1 : 1))
}
