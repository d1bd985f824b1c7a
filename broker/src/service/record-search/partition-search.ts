/**
 * Searches the newest records of a partition before an offset, on its leader.
 *
 * A log can only be read forward. The search therefore uses the offset index to step back by about one read, and scans
 * forward from there. Like any bulk read of old records (a replay), it gives priority to live consumers. It yields to
 * the event loop every {@link YIELD_INTERVAL_MS}.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { parseFilter } from '@stratalog/proto/filter-text'
import { iterateBatches, type RecordReader } from '@stratalog/proto/records'
import type { SearchablePartition } from '../fetch/offset-queries.ts'
import type { FetchPosition, PartitionReader } from '../fetch/partition-reader.ts'
import { withRecords } from '../plain-records/with-records.ts'
import { DecodingScan, undecodedProblem } from './decoding-scan.ts'
import type { TargetPartition } from './leader-queries.ts'
import { NewestMatches } from './newest-matches.ts'
import { recordPredicate } from './record-predicate.ts'
import type { ScanResult, SearchLimits } from './search-progress.ts'
import type { TopicDecoder } from './topic-decoder.ts'

export interface PartitionQuery extends TargetPartition {
  readonly filter: string
  /**
   * The search covers offsets below this one. If null, it covers those below the first offset at or after `beforeMs`,
   * or the whole partition if that is null too.
   */
  readonly endOffset: number | null
  readonly beforeMs: number | null
  /** Maximum number of offsets to scan. */
  readonly span: number
  readonly limits: SearchLimits
  /** Maximum time to wait while other readers have priority. */
  readonly waitMs: number
}

export interface PartitionSearchOptions {
  /** Creates a reader for a partition, starting at the given position. */
  readonly find: (start: FetchPosition) => PartitionReader | StratalogError
  readonly registry: {
    get(topic: string, partition: number, topicId: Uint8Array): SearchablePartition | StratalogError
  }
}

const YIELD_INTERVAL_MS = 2
/** The number of records that are scanned between two checks of the elapsed time. */
const RECORDS_PER_TIME_CHECK = 16
/** The factor by which the next scan's span grows after a scan that read few bytes. */
const SPAN_GROWTH = 8
const SPAN_MAX = 2 ** 40
/** Pending records are decoded between batches at the first size. At the second, a batch is interrupted for them. */
const PENDING_BYTES = { betweenBatches: 1024 * 1024, withinBatch: 16 * 1024 * 1024 }

/**
 * Scans one range of the partition. Returns null if other readers had priority for all of `waitMs`. Throws the
 * partition's error if it cannot be read.
 * @param decoder decodes records for the filter. The matches are returned as they are stored.
 */
export async function searchPartition(
  query: PartitionQuery,
  { find, registry }: PartitionSearchOptions,
  decoder: TopicDecoder | null = null,
): Promise<ScanResult | null> {
  const { topic, partition, span, limits, filter, waitMs } = query
  const topicId = Buffer.from(query.topicId, 'hex')
  const replica = orThrow(registry.get(topic, partition, topicId))
  const { logStartOffset } = replica.bounds()
  const endOffset = await searchEndOffset(replica, query)
  const emptyResult = { matches: [], recordCount: 0, readBytes: 0, oldestMs: null, problem: null }
  if (endOffset <= logStartOffset) return { ...emptyResult, startOffset: endOffset, isDone: true, nextSpan: span }
  const start = { topic, partition, topicId, offset: 0, endOffset, lastEpoch: 0, anyReplica: false, isReplay: true }
  const reader = orThrow(find(start))
  const rangeBytes = reader.readBytesMax
  const ranges = await replica.splits(Math.max(logStartOffset, endOffset - span), endOffset, rangeBytes)
  const { startOffset, sizeBytes } = ranges.at(-1)!
  reader.position = startOffset
  const matches = new NewestMatches(recordPredicate(parseFilter(filter)), limits)
  let undecoded: StratalogError | null = null
  const scan = new DecodingScan(decoder, (record) => {
    undecoded ??= undecodedProblem(query, record)
    matches.examine(record)
  })
  const rangeScan = await scanRange(reader, endOffset, waitMs, scan)
  if (rangeScan === null) return null
  await scan.flush()
  const isSmall = ranges.length === 1 && sizeBytes < rangeBytes / SPAN_GROWTH
  const { cutoffOffset } = matches
  return {
    matches: matches.newestFirst,
    startOffset: cutoffOffset ?? startOffset,
    recordCount: matches.recordCount,
    readBytes: rangeScan.bytes,
    oldestMs: matches.oldestMs,
    isDone: cutoffOffset === null && startOffset <= logStartOffset,
    nextSpan: Math.min(SPAN_MAX, isSmall ? span * SPAN_GROWTH : 2 * (endOffset - startOffset)),
    problem: rangeScan.problem === null ? undecoded : unreadableBatchError(topic, partition, rangeScan.problem),
  }
}

/** The offset from which the backward search starts or resumes. */
async function searchEndOffset(replica: SearchablePartition, { endOffset, beforeMs }: PartitionQuery): Promise<number> {
  const state = replica.state()
  if (state.kind === 'unavailable') throw state.error
  const { visibleEnd } = replica.bounds()
  if (endOffset !== null) return Math.min(endOffset, visibleEnd)
  return (beforeMs === null ? null : await replica.offsetForTimestamp(beforeMs))?.offset ?? visibleEnd
}

interface RangeScan {
  readonly bytes: number
  /** The error of the first batch that was skipped. */
  readonly problem: { readonly offset: number; readonly cause: StratalogError } | null
}

async function scanRange(
  reader: PartitionReader,
  endOffset: number,
  waitMs: number,
  scan: DecodingScan,
): Promise<RangeScan | null> {
  const startOffset = reader.position
  let bytes = 0
  let problem: RangeScan['problem'] = null
  const turn = { startMs: performance.now() }
  // Once started, a range is read to its end, because a partial read would have to be repeated.
  for (let remainingMs = waitMs; reader.position < endOffset; remainingMs = Number.POSITIVE_INFINITY) {
    if (!(await awaitReadPermission(reader, remainingMs))) return null
    const batches = await reader.read(reader.readBytesMax)
    if (batches === null) break
    bytes += batches.length
    for (const { position, header } of iterateBatches(batches)) {
      const use = (records: RecordReader): Promise<void> => scanRecords(records, startOffset, endOffset, scan, turn)
      try {
        await withRecords(batches, position, header, use)
      } catch (cause) {
        if (!isStratalogError(cause)) throw cause
        problem ??= { offset: header.baseOffset, cause }
      }
      if (scan.pendingBytes >= PENDING_BYTES.betweenBatches) await scan.flush()
    }
  }
  return { bytes, problem }
}

async function scanRecords(
  records: RecordReader,
  startOffset: number,
  endOffset: number,
  scan: DecodingScan,
  turn: { startMs: number },
): Promise<void> {
  let count = 0
  for (let record = records.next(); record !== null; record = records.next()) {
    if (record.offset >= endOffset) return
    if (record.offset >= startOffset) scan.add(record)
    if (scan.pendingBytes >= PENDING_BYTES.withinBatch) await scan.flush()
    if (++count % RECORDS_PER_TIME_CHECK === 0 && performance.now() - turn.startMs > YIELD_INTERVAL_MS) {
      await nextTurn()
      turn.startMs = performance.now()
    }
  }
}

/** Waits up to `timeoutMs` for permission to read. If the result is true, the caller must call `reader.read`. */
async function awaitReadPermission(reader: PartitionReader, timeoutMs: number): Promise<boolean> {
  const endMs = performance.now() + timeoutMs
  for (;;) {
    const remainingMs = endMs - performance.now()
    const isAllowed = await new Promise<boolean>((resolve) => {
      const timer =
        remainingMs > 0 && Number.isFinite(remainingMs) ? setTimeout(resolve, remainingMs, false) : undefined
      const wake = (): void => {
        clearTimeout(timer)
        resolve(false)
      }
      if (reader.tryBeginRead(wake)) {
        clearTimeout(timer)
        resolve(true)
      } else if (remainingMs <= 0) resolve(false)
    })
    if (isAllowed) return true
    if (performance.now() >= endMs) return false
  }
}

export function orThrow<Value>(value: Value | StratalogError): Value {
  if (isStratalogError(value)) throw value
  return value
}

function unreadableBatchError(
  topic: string,
  partition: number,
  { offset, cause }: NonNullable<RangeScan['problem']>,
): StratalogError {
  const text = `records of ${topic}-${partition} from offset ${offset} onward were skipped: ${cause.message}`
  return new StratalogError(cause.code, text, { cause, topic, partition, metadata: { offset: String(offset) } })
}
