/**
 * Computes record sizes before encoding. A field is measured once and its length is passed on, because measuring a
 * string costs as much as writing it.
 */
import type { RecordBytes, RecordHeaderInput } from './record.ts'

/** Maximum sizes of the record length, attributes, timestamp, offset, key length, value length and header count. */
const RECORD_OVERHEAD_BYTES_MAX = 5 + 1 + 10 + 5 + 5 + 5 + 5
/** Key and value lengths of a header. */
const HEADER_OVERHEAD_BYTES_MAX = 5 + 5
/** Strings up to this length are measured in a loop, which is faster than a native call (measured on x64). */
const LOOP_LENGTH_MAX = 32

/** Bytes of a key or value; -1 for null. */
export function fieldLength(bytes: RecordBytes): number {
  if (bytes === null) return -1
  return typeof bytes === 'string' ? utf8Length(bytes) : bytes.length
}

/**
 * An upper bound on the bytes that the record adds to an uncompressed batch. It overestimates by at most 35 bytes, plus
 * 10 per header.
 */
export function estimateRecordBytes(
  key: RecordBytes,
  value: RecordBytes,
  headers?: readonly RecordHeaderInput[],
): number {
  return estimateMeasuredBytes(fieldLength(key), fieldLength(value), headers)
}

/** Like {@link estimateRecordBytes}, but takes key and value lengths that {@link fieldLength} has already measured. */
export function estimateMeasuredBytes(
  keyLength: number,
  valueLength: number,
  headers: readonly RecordHeaderInput[] | undefined,
): number {
  let total = RECORD_OVERHEAD_BYTES_MAX + storedBytes(keyLength) + storedBytes(valueLength)
  if (headers === undefined) return total
  for (const header of headers) {
    total += HEADER_OVERHEAD_BYTES_MAX + utf8Length(header.key) + storedBytes(fieldLength(header.value))
  }
  return total
}

function storedBytes(length: number): number {
  return length === -1 ? 0 : length
}

function utf8Length(text: string): number {
  const { length } = text
  if (length > LOOP_LENGTH_MAX) return Buffer.byteLength(text)
  for (let index = 0; index < length; index++) if (text.charCodeAt(index) > 0x7f) return Buffer.byteLength(text)
  return length
}
