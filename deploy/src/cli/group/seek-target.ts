/** Parses `--to` of `group seek`. */

import type { ResetTarget } from '@stratalog/client'
import { parseDuration } from '@stratalog/proto'
import { type CommandError, usageError } from '../../diagnostics/command-error.ts'
import { parseRecordPosition } from '../input/record-position.ts'
import { formatTimestamp } from '../input/timestamp.ts'

const GROUP_PREFIX = 'group:'

/** Parses the target. A duration is counted back from `nowMs`. Errors: `USAGE`, with a list of the valid forms. */
export function parseSeekTarget(text: string, nowMs: number): ResetTarget {
  if (/^[+-]\d+$/.test(text) && Number.isSafeInteger(Number(text))) return { shift: Number(text) }
  if (text.startsWith(GROUP_PREFIX) && text.length > GROUP_PREFIX.length) {
    return { group: text.slice(GROUP_PREFIX.length) }
  }
  const durationMs = parseDuration(text)
  if (durationMs !== null && durationMs <= nowMs) return { timestamp: nowMs - durationMs }
  try {
    const position = parseRecordPosition('--to', text)
    if (position.kind === 'offset') return { offset: position.offset }
    return position.kind === 'timestamp' ? { timestamp: position.timestampMs } : position.kind
  } catch {
    throw invalidTarget(text)
  }
}

/** Formats a timestamp target as ` to 2026-01-31T00:00:00+09:00`; returns an empty string for other targets. */
export function seekTimeText(target: ResetTarget): string {
  return typeof target === 'object' && 'timestamp' in target ? ` to ${formatTimestamp(target.timestamp)}` : ''
}

function invalidTarget(text: string): CommandError {
  return usageError(
    `invalid value ${JSON.stringify(text)} for --to`,
    'use earliest, latest, an offset, a time such as 2026-01-31T12:00:00Z, a duration ago such as 2h, +N, -N or group:OTHER',
  )
}
