/**
 * Encodes the body of a record. RecordBatchBuilder writes the length prefix.
 *
 * This is the producer's hot path, so it allocates nothing and reuses the key and value lengths from `fieldLength`.
 * Short fields are copied in JavaScript, because a native call would cost more than the copy.
 */
import { invariant } from '../invariant.ts'
import type { RecordBytes, RecordHeaderInput, RecordInput } from './record.ts'
import { fieldLength } from './record-size.ts'
import { varintSizeBytes, varlongSizeBytes, writeVarint, writeVarlong } from './varint.ts'

/** Up to this size a loop is faster than a native copy (measured on x64). */
const LOOP_COPY_BYTES_MAX = 32

/** Returns the size of a record's body: everything after its length prefix. */
export function recordBodyBytes(
  headers: readonly RecordHeaderInput[] | undefined,
  keyLength: number,
  valueLength: number,
  timestampDelta: number,
  offsetDelta: number,
): number {
  let total = 1 + varlongSizeBytes(timestampDelta) + varintSizeBytes(offsetDelta)
  total += fieldBytes(keyLength) + fieldBytes(valueLength)
  if (headers === undefined || headers.length === 0) return total + 1
  total += varintSizeBytes(headers.length)
  for (const header of headers) total += fieldBytes(fieldLength(header.key)) + fieldBytes(fieldLength(header.value))
  return total
}

/** Writes a record's body, and returns the position after it. `target` must have space for {@link recordBodyBytes}. */
export function writeRecordBody(
  target: Buffer,
  position: number,
  record: RecordInput,
  keyLength: number,
  valueLength: number,
  timestampDelta: number,
  offsetDelta: number,
): number {
  const { headers } = record
  target[position] = 0
  let at = writeVarlong(target, position + 1, timestampDelta)
  at = writeVarint(target, at, offsetDelta)
  at = writeField(target, at, record.key ?? null, keyLength)
  at = writeField(target, at, record.value, valueLength)
  at = writeVarint(target, at, headers === undefined ? 0 : headers.length)
  if (headers === undefined) return at
  for (const header of headers) {
    at = writeField(target, at, header.key, fieldLength(header.key))
    at = writeField(target, at, header.value, fieldLength(header.value))
  }
  return at
}

function fieldBytes(length: number): number {
  return length === -1 ? 1 : varintSizeBytes(length) + length
}

function writeField(target: Buffer, position: number, bytes: RecordBytes, length: number): number {
  const start = writeVarint(target, position, length)
  if (bytes === null) return start
  if (typeof bytes === 'string') return writeString(target, start, bytes, length)
  // If the array's memory was detached since it was measured, old contents of `target` would be sent in its place.
  invariant(bytes.length === length, 'a key or value changed its length after it was measured')
  if (length > LOOP_COPY_BYTES_MAX) {
    target.set(bytes, start)
  } else {
    for (let index = 0; index < length; index++) target[start + index] = bytes[index]!
  }
  return start + length
}

function writeString(target: Buffer, start: number, text: string, length: number): number {
  const isAscii = length === text.length
  if (isAscii && length <= LOOP_COPY_BYTES_MAX) {
    for (let index = 0; index < length; index++) target[start + index] = text.charCodeAt(index)
    return start + length
  }
  return start + target.write(text, start, length, isAscii ? 'latin1' : 'utf8')
}
