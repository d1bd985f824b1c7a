/**
 * Finds the records of a key on the leader, from its proposals, its index and its log.
 *
 * Invariant: an offset from the index counts only if the log has a record of that key there. A record that has expired,
 * or that a since removed tombstone deleted, is thus absent whatever the index has.
 */
import { StratalogError } from '@stratalog/proto'
import { copyRecord, decodeBatchSync, type LogRecord, readBatchHeader } from '@stratalog/proto/records'
import type { ProposedRecord } from '../partition/proposed-keys.ts'
import { IndexMismatchError, type IndexRows } from './index-rows.ts'
import type { IndexContext, PartitionIndex } from './partition-index.ts'
import { memoryOf } from './record-cache.ts'

/** The wait for the index or a transaction. Clients retry after it. */
const WAIT_MS = 500
const PAGE_BYTES_MAX = 512 * 1024

export interface KeyQuery {
  readonly key: Buffer
  readonly fingerprint: string
  /** The query fails when this leadership ends. */
  readonly leaderEpoch: number
}

export interface HistoryPage {
  readonly records: readonly LogRecord[]
  /** Null on the last page. */
  readonly nextVersion: number | null
}

/** Errors of all methods: KEY_INDEX_NOT_READY, CONCURRENT_TRANSACTIONS, and those of reading the partition. */
export class KeyReads {
  readonly #index: PartitionIndex
  readonly #context: IndexContext

  constructor(index: PartitionIndex, context: IndexContext) {
    this.#index = index
    this.#context = context
  }

  /** Returns a committed record that was the key's last one at some time during the call; it may be a tombstone. */
  async last(query: KeyQuery): Promise<LogRecord | null> {
    const { fingerprint, leaderEpoch } = query
    const { path } = this.#index
    const { cache } = this.#context
    // Compaction can replace a record before it is read, so a missing one counts only if it is still the last.
    for (let missingOffset = -1; ;) {
      path.assertLeading(leaderEpoch)
      const proposed = path.proposed.lastOf(fingerprint)
      const isPlain = proposed !== null && !proposed.isTransactional
      const neededEnd = this.#neededEnd(proposed)
      if (isPlain) await path.whenCommitted(proposed.offset + 1, leaderEpoch)
      const rows = isPlain ? this.#index.rows : (this.#index.rowsAt(neededEnd) ?? (await this.#waitForRows(neededEnd)))
      const cached = this.#cached(rows, fingerprint)
      if (cached !== null && (!isPlain || cached.offset >= proposed.offset)) return cached
      const { compactionCount } = path
      const checkpoint = rows?.checkpoint
      const offset = isPlain ? proposed.offset : await this.#fromRows(rows!, rows!.lastOffset(fingerprint))
      if (offset === null || offset === missingOffset) return null
      const [record] = (await this.#read(query, [offset])).records
      missingOffset = offset
      if (record === undefined) continue
      // An entry is dropped when a later record is applied, so none may have been applied already.
      if (rows !== null && (offset >= rows.checkpoint.appliedEnd || (!isPlain && rows.checkpoint === checkpoint))) {
        cache.set(rows.prefix + fingerprint, { record, rows, compactionCount })
      }
      return record
    }
  }

  /** Caches the last record of a batch that was just committed, because its key is likely to be used again. */
  onCommitted({ fingerprint }: KeyQuery, batch: Buffer): void {
    const { rows, path } = this.#index
    const { lastOffset } = readBatchHeader(batch, 0)
    if (rows === null || lastOffset < rows.checkpoint.appliedEnd) return
    for (const view of decodeBatchSync(batch, 0)) {
      if (view.offset !== lastOffset) continue
      const entry = { record: copyRecord(view), rows, compactionCount: path.compactionCount }
      this.#context.cache.set(rows.prefix + fingerprint, entry)
    }
  }

  async history(query: KeyQuery, fromVersion: number, countMax: number): Promise<HistoryPage> {
    const { path } = this.#index
    path.assertLeading(query.leaderEpoch)
    const rows = await this.#waitForRows(this.#neededEnd(path.proposed.lastOf(query.fingerprint)))
    const from = Math.max(fromVersion, path.startOffset)
    const offsets = await this.#fromRows(rows, rows.offsets(query.fingerprint, from, countMax + 1))
    const { records, nextVersion } = await this.#read(query, offsets.slice(0, countMax))
    const last = offsets.at(-1)
    // If compaction has removed the last record, its replacement is on the next page.
    const afterRemoved = last === undefined || last === records.at(-1)?.offset ? null : last + 1
    return { records, nextVersion: nextVersion ?? offsets[countMax] ?? afterRemoved }
  }

  #neededEnd(proposed: ProposedRecord | null): number {
    return Math.max(this.#index.path.proposed.untrackedEnd, (proposed?.offset ?? -1) + 1)
  }

  #cached(rows: IndexRows | null, fingerprint: string): LogRecord | null {
    const { compactionCount, startOffset } = this.#index.path
    const entry = rows === null ? undefined : this.#context.cache.get(rows.prefix + fingerprint)
    const isValid =
      entry?.rows === rows && entry.compactionCount === compactionCount && entry.record.offset >= startOffset
    return isValid ? entry.record : null
  }

  async #waitForRows(endOffset: number): Promise<IndexRows> {
    const index = this.#index
    await index.whenApplied(endOffset, WAIT_MS)
    const rows = index.rowsAt(endOffset)
    if (rows !== null) return rows
    index.path.assertLeading()
    const { topic, partition, lastStableOffset, committedEnd } = index.partition
    if (lastStableOffset >= Math.min(endOffset, committedEnd)) throw this.#notReady()
    const text = `the key may depend on the open transaction at offset ${lastStableOffset} of ${topic}-${partition}`
    const hint = 'Retry when that transaction has ended. `stratalog transaction list` shows it.'
    throw StratalogError.withoutStack('CONCURRENT_TRANSACTIONS', text, { topic, partition, hint })
  }

  /** Rows that were replaced during the read may have been partly deleted. */
  async #fromRows<Result>(rows: IndexRows, read: Promise<Result>): Promise<Result> {
    try {
      const result = await read
      if (this.#index.rows === rows) return result
    } catch (error) {
      if (this.#index.rows === rows) this.#index.fail(error)
    }
    throw this.#notReady()
  }

  /** Reads the records that the log still has at these ascending offsets, each batch once. */
  #read({ key }: KeyQuery, offsets: readonly number[]): Promise<HistoryPage> {
    const { partition, path } = this.#index
    const records: LogRecord[] = []
    let next = 0
    let bytes = 0
    const skipBelow = (offset: number): void => {
      while (offsets[next]! < offset) next++
    }
    const wantsMore = (): boolean => next < offsets.length && bytes < PAGE_BYTES_MAX
    const visit = (record: LogRecord): boolean => {
      skipBelow(record.offset)
      if (record.offset !== offsets[next]) return wantsMore()
      if (record.key?.equals(key) !== true) {
        this.#index.fail(new IndexMismatchError(`the record at offset ${record.offset} has another key`))
        throw this.#notReady()
      }
      records.push(copyRecord(record))
      bytes += memoryOf(records.at(-1)!)
      next++
      return wantsMore()
    }
    skipBelow(path.startOffset)
    return this.#context.lookups.run(partition, offsets[next] ?? path.endOffset, async () => {
      while (wantsMore()) {
        const visitedEnd = await this.#context.maps.visit(this.#index, offsets[next]!, visit)
        if (wantsMore()) skipBelow(visitedEnd)
      }
      return { records, nextVersion: offsets[next] ?? null }
    })
  }

  #notReady(): StratalogError {
    const { failure, lag, rows } = this.#index
    const { topic, partition } = this.#index.partition
    const reason = failure ?? (rows === null ? 'it is being verified or rebuilt' : `it is ${lag} offsets behind`)
    const text = `the key index of ${topic}-${partition} is not ready: ${reason}`
    return StratalogError.withoutStack('KEY_INDEX_NOT_READY', text, { topic, partition })
  }
}
