/**
 * The reference content of a compacted partition: every committed record, captured before any replica compacted it.
 *
 * A replica is checked using only its files. They must hold the last committed value of each key, where the transaction
 * markers in those files determine what is committed. They must also hold the right leader epoch for every offset. A
 * replica that is behind may lack a value that a later record has replaced.
 */
import { join } from 'node:path'
import { partitionForKey } from '@stratalog/proto'
import {
  AbortedBatches,
  type AbortedTransaction,
  abortedTransactionIn,
  type BatchHeader,
  decodeBatchSync,
  iterateBatches,
  lastOffsetOf,
  RECORD_BATCH_OVERHEAD_BYTES,
  sizeOf,
} from '@stratalog/proto/records'
import type { FakeFileSystem } from '../disk/fake-file-system.ts'

export const COMPACTED_TOPIC = 'compacted'
const KEY_COUNT = 6

/** Returns the key for a client's record; null unless the partition is compacted. */
export function keyFor(
  { isCompacted, indexedKeys }: { readonly isCompacted: boolean; readonly indexedKeys?: readonly string[] | undefined },
  sequence: number,
): string | null {
  if (indexedKeys !== undefined) return indexedKeys[sequence % KEY_COUNT]!
  return isCompacted ? `key ${sequence % KEY_COUNT}` : null
}

/** Alternates between a new key and the tombstone of an earlier one, which is never written again. */
export function shortLivedRecord(
  producerId: number,
  sequence: number,
  value: Buffer,
): { readonly key: string; readonly value: Buffer | null } {
  if (sequence % 2 === 0) return { key: `key ${producerId}/${sequence}`, value }
  return { key: `key ${producerId}/${sequence - 1 - 2 * KEY_COUNT}`, value: null }
}

/** Returns keys that the default partitioner assigns to the partition. */
export function keysIn(partition: number, partitionCount: number): string[] {
  const keys: string[] = []
  for (let number = 0; keys.length < KEY_COUNT; number++) {
    const key = `key ${number}`
    if (partitionForKey(Buffer.from(key), partitionCount) === partition) keys.push(key)
  }
  return keys
}

export interface KeyRecord {
  readonly offset: number
  readonly value: string
  /** The value of the first header. */
  readonly header: string | null
}

interface CommittedRecord extends KeyRecord {
  readonly key: string
  readonly producerId: number | null
  isAborted: boolean
}

/** The records of a data batch. A tombstone has the value `null`, as text. */
export type CommittedBatch = readonly Pick<CommittedRecord, 'key' | 'value'>[]

export class CompactedLedger {
  readonly batches: CommittedBatch[] = []
  /** The exclusive end of the offsets that the ledger has recorded. */
  end = 0
  /** The committed records, by offset. */
  readonly #records = new Map<number, CommittedRecord>()
  /** By key, the offset from which its records were lost. Compaction may have removed the earlier ones. */
  readonly #lostFrom = new Map<string, number>()
  #epochs: { readonly epoch: number; readonly start: number }[] = []

  /** Adds a replica's new batches below its high watermark. */
  appendCommitted(fileSystem: FakeFileSystem, directory: string, highWatermark: number): void {
    if (highWatermark <= this.end) return
    const bytes = batchesFrom(fileSystem, directory, this.end)
    for (const { position, header } of iterateBatches(bytes)) {
      const { baseOffset, lastOffset, leaderEpoch: epoch, control, transactional, producerId } = header
      if (baseOffset < this.end) continue
      if (baseOffset > this.end || lastOffset >= highWatermark) return
      this.end = lastOffset + 1
      if (epoch !== this.#epochs.at(-1)?.epoch) this.#epochs.push({ epoch, start: baseOffset })
      if (control) {
        this.#markAborted(abortedTransactionIn(bytes, position))
        continue
      }
      const batch = Array.from(decodeBatchSync(bytes, position), ({ offset, key, value, headers }) => {
        const record = { key: String(key), value: String(value), producerId: transactional ? producerId : null }
        this.#records.set(offset, {
          ...record,
          offset,
          header: headers[0]?.value?.toString() ?? null,
          isAborted: false,
        })
        return record
      })
      this.batches.push(batch)
    }
  }

  /** Whether a batch with this end and leader epoch is committed. */
  has({ end, epoch }: { readonly end: number; readonly epoch: number }): boolean {
    return end <= this.end && this.#epochs.findLast(({ start }) => start < end)?.epoch === epoch
  }

  /** Forgets the records that a recovery has lost. */
  truncate(endOffset: number): void {
    this.end = Math.min(this.end, endOffset)
    this.#epochs = this.#epochs.filter(({ start }) => start < endOffset)
    for (const [offset, { key }] of this.#records) {
      if (offset < endOffset) continue
      this.#records.delete(offset)
      this.#lostFrom.set(key, endOffset)
    }
  }

  /**
   * Checks a replica's files up to `decidedEnd`, the offset below which all transactions are decided. Returns a
   * description of the first defect, or null.
   */
  findDefect(fileSystem: FakeFileSystem, directory: string, decidedEnd: number): string | null {
    const bytes = batchesFrom(fileSystem, directory, 0)
    const aborted: AbortedTransaction[] = []
    const batches = [...iterateBatches(bytes)].filter(({ header }) => header.lastOffset < decidedEnd)
    for (const { position, header } of iterateBatches(bytes)) {
      const found = header.control ? abortedTransactionIn(bytes, position) : null
      if (found !== null) aborted.push(found)
    }
    const abortedBatches = new AbortedBatches(aborted)
    const lastValues = new Map<string, string>()
    for (const { position, header } of batches) {
      const { baseOffset, lastOffset, leaderEpoch, control } = header
      for (const offset of [baseOffset, lastOffset]) {
        const epoch = this.#epochs.findLast(({ start }) => start <= offset)?.epoch
        if (epoch !== leaderEpoch)
          return `${baseOffset}..${lastOffset} has epoch ${leaderEpoch}, and ${offset} ${epoch}`
      }
      if (control || abortedBatches.has(bytes, position)) continue
      for (const { offset, key, value } of decodeBatchSync(bytes, position)) {
        const known = this.#records.get(offset)
        if (known?.value !== String(value)) return `${String(value)} at ${offset}, where ${known?.value} was`
        if (known.isAborted) return `${known.value} at ${offset} was aborted, but has no abort marker`
        lastValues.set(String(key), known.value)
      }
    }
    return findMissingMarker(bytes, decidedEnd) ?? this.#findMissingValue(lastValues, decidedEnd)
  }

  /** Returns a key's records in order, without those of aborted transactions. */
  recordsOf(key: string): KeyRecord[] {
    return [...this.#records.values()].filter((record) => record.key === key && !record.isAborted)
  }

  /** Returns the last committed value of each key below an offset. */
  valuesBelow(endOffset: number): Map<string, string> {
    const committed = [...this.#records].filter(([offset, { isAborted }]) => offset < endOffset && !isAborted)
    return new Map(committed.map(([, { key, value }]) => [key, value]))
  }

  #findMissingValue(lastValues: ReadonlyMap<string, string>, decidedEnd: number): string | null {
    const expectedValues = new Map<string, string | null>()
    for (const [offset, { key, value, isAborted }] of this.#records) {
      // Skip keys that were written again at or after `decidedEnd`. The leader may have compacted the older value
      // away before this replica fetched it.
      const isKnown = offset < decidedEnd && offset >= (this.#lostFrom.get(key) ?? 0)
      if (!isAborted) expectedValues.set(key, isKnown ? value : null)
    }
    for (const [key, value] of expectedValues) {
      // A key whose tombstone has expired is absent.
      if (value !== null && (lastValues.get(key) ?? 'null') !== value)
        return `${key} is ${lastValues.get(key)}, and should be ${value}`
    }
    return null
  }

  #markAborted(aborted: AbortedTransaction | null): void {
    if (aborted === null) return
    for (const [offset, record] of this.#records) {
      if (offset >= aborted.firstOffset && record.producerId === aborted.producerId) record.isAborted = true
    }
  }
}

/**
 * A replica that copied a batch without its marker would give it the outcome of the producer's next transaction, or
 * block its readers. Each simulated transaction has its own producer epoch.
 */
function findMissingMarker(bytes: Buffer, decidedEnd: number): string | null {
  const describe = ({ baseOffset }: BatchHeader): string => `the decided transaction at ${baseOffset} has no marker`
  const openBatches = new Map<number | null, BatchHeader>()
  for (const { header } of iterateBatches(bytes)) {
    if (!header.transactional) continue
    const open = openBatches.get(header.producerId)
    if (header.control) openBatches.delete(header.producerId)
    else if (open !== undefined && open.producerEpoch !== header.producerEpoch) return describe(open)
    else if (header.lastOffset < decidedEnd) openBatches.set(header.producerId, header)
  }
  const [open] = openBatches.values()
  return open === undefined ? null : describe(open)
}

/** Returns the complete batches in a directory's segments, starting with the segment that contains `offset`. */
export function batchesFrom(fileSystem: FakeFileSystem, directory: string, offset: number): Buffer {
  const names = fileSystem.namesIn(directory).filter((name) => name.endsWith('.log'))
  const first = names.findLastIndex((name) => Number.parseInt(name, 10) <= offset)
  const segments: Buffer[] = []
  let endOffset = 0
  for (const name of names.slice(Math.max(0, first))) {
    // Compaction has merged this segment into the previous one, and has yet to delete it.
    if (Number.parseInt(name, 10) < endOffset) continue
    const bytes = fileSystem.contentOf(join(directory, name))
    const complete = completeBatchesOf(bytes)
    segments.push(bytes.subarray(0, complete.sizeBytes))
    endOffset = complete.endOffset
  }
  return Buffer.concat(segments)
}

function completeBatchesOf(bytes: Buffer): { readonly sizeBytes: number; readonly endOffset: number } {
  let at = 0
  let endOffset = 0
  while (at + RECORD_BATCH_OVERHEAD_BYTES <= bytes.length) {
    const sizeBytes = sizeOf(bytes, at)
    if (sizeBytes < RECORD_BATCH_OVERHEAD_BYTES || at + sizeBytes > bytes.length) break
    endOffset = lastOffsetOf(bytes, at) + 1
    at += sizeBytes
  }
  return { sizeBytes: at, endOffset }
}
