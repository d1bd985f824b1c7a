/**
 * Searches the newest records of a partition before an offset, on its leader.
 *
 * A log can only be read forward. The search therefore uses the offset index to step back by about one read, and scans
 * forward from there. Like any bulk read of old records (a replay), it gives priority to live consumers.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { parseFilter } from '@stratalog/proto/filter-text'
import { baseOffsetOf } from '@stratalog/proto/records'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { SearchablePartition } from '../fetch/offset-queries.ts'
import type { FetchPosition, PartitionReader } from '../fetch/partition-reader.ts'
import { headerCountError, RecordCursor, type RecordVisitor } from '../plain-records/record-cursor.ts'
import { DecodingScan, undecodedProblem } from './decoding-scan.ts'
import type { TargetPartition } from './leader-queries.ts'
import { NewestMatches } from './newest-matches.ts'
import { recordPredicate } from './record-predicate.ts'
import type { ScanResult, SearchLimits } from './search-progress.ts'
import { TextPrefilter } from './text-prefilter.ts'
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

/** The factor by which the next scan's span grows after a scan that read few bytes. */
const SPAN_GROWTH = 8
/** A filter needs more records for the same number of matches. */
const FILTERED_READS_PER_SCAN = 4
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
  const terms = parseFilter(filter)
  const rangeBytes = reader.readBytesMax * (terms.length === 0 ? 1 : FILTERED_READS_PER_SCAN)
  const ranges = await replica.splits(Math.max(logStartOffset, endOffset - span), endOffset, rangeBytes)
  const { sizeBytes } = ranges.at(-1)!
  reader.position = ranges.at(-1)!.startOffset
  const matches = new NewestMatches(recordPredicate(terms), limits)
  let undecoded: StratalogError | null = null
  const scan = new DecodingScan(decoder, (record, mayMatch) => {
    undecoded ??= undecodedProblem(query, record)
    matches.examine(record, mayMatch)
  })
  const rangeScan = await scanRange(
    reader,
    { endOffset, waitMs, isFiltered: terms.length > 0 },
    scan,
    TextPrefilter.of(terms),
  )
  if (rangeScan === null) return null
  await scan.flush()
  const { startOffset } = rangeScan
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
  readonly startOffset: number
  readonly bytes: number
  /** The error of the first batch that was skipped. */
  readonly problem: { readonly offset: number; readonly cause: StratalogError } | null
}

async function scanRange(
  reader: PartitionReader,
  {
    endOffset,
    waitMs,
    isFiltered,
  }: { readonly endOffset: number; readonly waitMs: number; readonly isFiltered: boolean },
  scan: DecodingScan,
  prefilter: TextPrefilter | null,
): Promise<RangeScan | null> {
  let startOffset = reader.position
  let bytes = 0
  let problem: RangeScan['problem'] = null
  const visit: RecordVisitor = (record, records) => {
    if (scan.pendingBytes >= PENDING_BYTES.withinBatch) return false
    if (record.offset >= endOffset) return true
    const cause = headerCountError(record)
    if (cause === null) scan.add(record, prefilter?.mayMatch(records) ?? true)
    else problem ??= { offset: record.offset, cause }
    return true
  }
  // Once started, a range is read to its end, because a partial read would have to be repeated.
  for (let remainingMs = waitMs; reader.position < endOffset; remainingMs = Number.POSITIVE_INFINITY) {
    if (!(await awaitReadPermission(reader, remainingMs))) return null
    const batches = await reader.read(reader.readBytesMax)
    if (batches === null) break
    // A search with a filter is likely to continue, and would read the first batch again for its earlier records.
    if (bytes === 0 && isFiltered)
      startOffset = Math.min(startOffset, Math.max(baseOffsetOf(batches, 0), reader.bounds().readableFrom))
    bytes += batches.length
    for (const cursor = new RecordCursor(batches, reader.position); !cursor.isAtEnd;) {
      try {
        await cursor.visitBatch(startOffset, visit)
      } catch (cause) {
        if (!isStratalogError(cause)) throw cause
        problem ??= { offset: cursor.header?.baseOffset ?? startOffset, cause }
      }
      if (scan.pendingBytes >= PENDING_BYTES.betweenBatches) await scan.flush()
    }
  }
  return { startOffset, bytes, problem }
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

function unreadableBatchError(
  topic: string,
  partition: number,
  { offset, cause }: NonNullable<RangeScan['problem']>,
): StratalogError {
  const text = `records of ${topic}-${partition} were skipped at offset ${offset}: ${cause.message}`
  return new StratalogError(cause.code, text, { cause, topic, partition, metadata: { offset: String(offset) } })
}
