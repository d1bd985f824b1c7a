/** Parses the target of an offset reset. */

import type { ResetTarget } from '../../../../service/groups/offset-resets.ts'
import { invalidField } from '../../../../service/invalid-field.ts'
import { parseTime } from '../records/read-position.ts'

const GROUP_PREFIX = 'group:'

/** Errors: INVALID_REQUEST. */
export function readResetTarget(text: string): ResetTarget {
  if (text === 'earliest' || text === 'latest') return { kind: text }
  if (text.startsWith(GROUP_PREFIX)) return { kind: 'group', groupId: text.slice(GROUP_PREFIX.length) }
  if (/^[+-]?\d+$/.test(text)) {
    const number = Number(text)
    if (!Number.isSafeInteger(number)) throw invalidField('to', `to is ${text}; offsets are below 2^53`)
    return /^\d/.test(text) ? { kind: 'offset', offset: number } : { kind: 'shift', by: number }
  }
  return {
    kind: 'timestamp',
    timestampMs: parseTime('to', text, 'an offset, earliest, latest, +N, -N, group:NAME, or '),
  }
}
