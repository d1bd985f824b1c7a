/** Resolves `--from` and `--until` of `stratalog consume` to each partition's offsets, once at startup. No I/O. */
import { type OffsetQuery, type OffsetResult, StratalogError } from '@stratalog/client'
import { usageError } from '../../diagnostics/command-error.ts'
import type { RecordPosition } from '../input/record-position.ts'
import { noSuchPartition } from '../partition/no-such-partition.ts'

/** September 2001. */
const TIME_LIKE_MS_MIN = 1e12

export interface ReadRequest {
  readonly topic: string
  readonly from: RecordPosition
  readonly until: RecordPosition | null
  readonly follow: boolean
}

/** The offsets to read in one partition. `end` is exclusive and never below `start`; `null` = no end. */
export interface ReadRange {
  readonly partition: number
  readonly start: number
  readonly end: number | null
}

/** The chosen partitions, or all of them. Errors: `UNKNOWN_TOPIC_OR_PARTITION` for one that does not exist. */
export function choosePartitions(topic: string, existing: readonly number[], chosen?: readonly number[]): number[] {
  if (chosen === undefined) return [...existing]
  const missing = chosen.find((partition) => !existing.includes(partition))
  if (missing !== undefined) throw noSuchPartition(topic, missing, existing.length)
  return [...new Set(chosen)]
}

/** Returns two queries per partition: its start, then its end. Errors: `USAGE` for conflicting options. */
export function planQueries(request: ReadRequest, partitions: readonly number[]): OffsetQuery[] {
  const { topic, from, until, follow } = request
  if (follow && until !== null && until.kind !== 'offset') {
    throw usageError('--follow with --until needs an offset to end at', 'omit --follow, or give --until an offset')
  }
  return partitions.flatMap((partition) => [
    { topic, partition, position: queryPositionOf(from) },
    { topic, partition, position: until?.kind === 'earliest' ? 'earliest' : 'latest' },
  ])
}

/**
 * @param results the results of the queries of `planQueries`, in order.
 * Errors: the queries' errors; `OFFSET_OUT_OF_RANGE` for an offset that does not exist.
 */
export function planRanges(request: ReadRequest, results: readonly OffsetResult[]): ReadRange[] {
  const ranges: ReadRange[] = []
  for (let index = 0; index + 1 < results.length; index += 2) {
    const fromResult = results[index]!
    const untilResult = results[index + 1]!
    const error = fromResult.error ?? untilResult.error
    if (error !== null) throw error
    const start = startOf(request, fromResult)
    const end = endOf(request, untilResult)
    ranges.push({ partition: fromResult.partition, start, end: end === null ? null : Math.max(start, end) })
  }
  return ranges
}

function queryPositionOf(position: RecordPosition): OffsetQuery['position'] {
  if (position.kind === 'timestamp') return { timestamp: position.timestampMs }
  return position.kind === 'earliest' ? 'earliest' : 'latest'
}

function startOf({ topic, from }: ReadRequest, result: OffsetResult): number {
  const { partition, logStartOffset, visibleEnd } = result
  if (from.kind === 'earliest') return logStartOffset
  if (from.kind === 'latest') return visibleEnd
  if (from.kind === 'timestamp') return result.offset ?? visibleEnd
  if (from.offset >= logStartOffset && from.offset <= visibleEnd) return from.offset
  throw new StratalogError(
    'OFFSET_OUT_OF_RANGE',
    `offset ${from.offset} of ${topic}-${partition} does not exist: it holds ${logStartOffset} to ${visibleEnd} (exclusive)`,
    {
      topic,
      partition,
      hint:
        from.offset >= TIME_LIKE_MS_MIN
          ? `if it is a time in ms since 1970, write --from @${from.offset}`
          : 'use an existing offset, earliest or latest, or select partitions with --partition',
    },
  )
}

function endOf({ until, follow }: ReadRequest, result: OffsetResult): number | null {
  const { logStartOffset, visibleEnd } = result
  if (until === null) return follow ? null : visibleEnd
  if (until.kind === 'offset') return follow ? until.offset : Math.min(until.offset, visibleEnd)
  return until.kind === 'earliest' ? logStartOffset : visibleEnd
}

/** Timestamps may go backwards within a partition, so a time bounds the records, and not only the offsets. */
export function isInPeriod({ from, until }: ReadRequest, timestamp: number): boolean {
  if (from.kind === 'timestamp' && timestamp < from.timestampMs) return false
  return until?.kind !== 'timestamp' || timestamp < until.timestampMs
}
