/** Encodes the resume position of a newest-first record search as a cursor, kept short because it is part of a URL. */
import { crc32c } from '@stratalog/proto/records'
import { invalidField } from '../invalid-field.ts'
import type { SearchPosition } from './search-progress.ts'

/** The parameters that all requests of a search share. */
export interface SearchParameters {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly filter: string
  readonly beforeMs: number | null
}

export interface SearchCursor {
  /** How far back the search has come: all records after this time were scanned. Null if no such time is known. */
  readonly reachedMs: number | null
  /** The resume position of each partition, by partition number. */
  readonly positions: ReadonlyMap<number, SearchPosition>
}

/** The special positions, encoded as their index in this list. An offset is encoded as `offset + CODES.length`. */
const SPECIAL_POSITIONS = ['end', 'done'] as const
const CHECKSUM_BYTES = 4

export function encodeCursor(subject: SearchParameters, { reachedMs, positions }: SearchCursor): string {
  const count = positions.size === 0 ? 0 : Math.max(...positions.keys()) + 1
  const codes = Array.from({ length: count }, (_, partition) => {
    const position = positions.get(partition) ?? 'done'
    return typeof position === 'number' ? position + SPECIAL_POSITIONS.length : SPECIAL_POSITIONS.indexOf(position)
  })
  const numbers = [reachedMs === null ? 0 : reachedMs + 1, ...codes].flatMap(encodeVarint)
  return Buffer.concat([checksumOf(subject), Buffer.from(numbers)]).toString('base64url')
}

/** Errors: INVALID_REQUEST. */
export function decodeCursor(subject: SearchParameters, text: string): SearchCursor {
  const bytes = Buffer.from(text, 'base64url')
  const numbers = bytes.toString('base64url') === text ? decodeVarints(bytes.subarray(CHECKSUM_BYTES)) : null
  if (numbers === null || numbers.length === 0) throw invalidField('cursor', 'cursor is not from a previous response')
  if (!bytes.subarray(0, CHECKSUM_BYTES).equals(checksumOf(subject))) {
    throw invalidField('cursor', 'cursor belongs to another search: topic, filter and before must stay the same')
  }
  const [reached = 0, ...codes] = numbers
  const positions = codes.map(
    (code, partition) => [partition, SPECIAL_POSITIONS[code] ?? code - SPECIAL_POSITIONS.length] as const,
  )
  return { reachedMs: reached === 0 ? null : reached - 1, positions: new Map(positions) }
}

function checksumOf({ topicId, filter, beforeMs }: SearchParameters): Buffer {
  const checksum = Buffer.alloc(CHECKSUM_BYTES)
  const text = Buffer.from(JSON.stringify([topicId, filter, beforeMs]))
  checksum.writeUInt32BE(crc32c(text, 0))
  return checksum
}

/** Encodes seven bits per byte, least significant first. */
function encodeVarint(number: number): number[] {
  const bytes: number[] = []
  for (let remaining = number; ; remaining = Math.floor(remaining / 128)) {
    if (remaining < 128) return [...bytes, remaining]
    bytes.push((remaining % 128) + 128)
  }
}

/** Returns null if the last varint is truncated or too large. */
function decodeVarints(bytes: Uint8Array): number[] | null {
  const numbers: number[] = []
  let number = 0
  let factor = 1
  for (const byte of bytes) {
    number += (byte % 128) * factor
    factor *= 128
    if (!Number.isSafeInteger(number)) return null
    if (byte >= 128) continue
    numbers.push(number)
    number = 0
    factor = 1
  }
  return factor === 1 ? numbers : null
}
