/**
 * Parses position options: `earliest`, `latest`, an offset, a time ago, or a time prefixed with `@`. The prefix is
 * optional for dates.
 */
import { parseDuration } from '@stratalog/proto'
import { usageError } from '../../diagnostics/command-error.ts'
import { formatTimestamp, parseTimestamp } from './timestamp.ts'

/** A position in a topic. It is resolved to an offset separately for each partition. */
export type RecordPosition =
  | { readonly kind: 'earliest' }
  | { readonly kind: 'latest' }
  | { readonly kind: 'offset'; readonly offset: number }
  /** The first record at or after this time (ms since 1970). */
  | { readonly kind: 'timestamp'; readonly timestampMs: number }

/**
 * The first offset to keep when deleting records: an offset, the end of the committed records, or the first record at
 * or after a time.
 */
export type DeletionEnd = number | 'end' | Extract<RecordPosition, { kind: 'timestamp' }>

/**
 * Parses a position. A time is a date, an ISO 8601 time (local if it has no zone) or ms since 1970.
 * @param nowMs without it, a time ago is invalid.
 * Errors: `USAGE` naming the option and the valid forms.
 */
export function parseRecordPosition(option: string, text: string, nowMs?: number): RecordPosition {
  if (['earliest', 'beginning', 'start', 'oldest'].includes(text)) return { kind: 'earliest' }
  if (['latest', 'end', 'newest'].includes(text)) return { kind: 'latest' }
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return { kind: 'offset', offset: Number(text) }
  if (text.startsWith('@') || /^\d{4}-/.test(text)) {
    const timestampMs = parseTimestamp(text.replace('@', ''))
    if (timestampMs !== null) return { kind: 'timestamp', timestampMs }
  }
  const agoMs = parseDuration(text.replace(/^@?-?/, ''))
  if (agoMs !== null && nowMs !== undefined) return { kind: 'timestamp', timestampMs: Math.max(0, nowMs - agoMs) }
  throw usageError(
    `${option} ${JSON.stringify(text)} is not a position`,
    'use earliest, latest, an offset such as 1500, a time such as @2026-01-31T12:00:00Z or @1769860800000, a day such as @2026-01-31, or a time ago such as 1h',
  )
}

/** Formats a time position as `--from is 2026-01-31T00:00:00+09:00`; returns `null` for other positions. */
export function resolvedTimeText(option: string, position: RecordPosition | null): string | null {
  if (position?.kind !== 'timestamp') return null
  const mayBeSeconds = position.timestampMs >= 1e9 && position.timestampMs < 1e10
  return `${option} is ${formatTimestamp(position.timestampMs)}${mayBeSeconds ? ' (the number is read as ms, not as seconds)' : ''}`
}
