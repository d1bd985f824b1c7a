/** Copies records out of their batch for a response, truncating long values. Pure. */
import { isText } from '@stratalog/proto'
import { copyRecord, type LogRecord } from '@stratalog/proto/records'
import type { FoundRecord } from './search-progress.ts'

/** Copies a record. In the result, `valueBytes` is the original size of a truncated value; null if it is complete. */
export function copyTruncated(record: LogRecord, valueBytesMax: number): FoundRecord {
  const { offset, timestamp, key, value, headers } = record
  if (value === null || value.length <= valueBytesMax) return { record: copyRecord(record), valueBytes: null }
  const prefix = truncate(value, valueBytesMax)
  return { record: copyRecord({ offset, timestamp, key, headers, value: prefix }), valueBytes: value.length }
}

/** Truncates a value, at a character boundary if it is text. */
function truncate(value: Buffer, bytesMax: number): Buffer {
  for (let end = bytesMax; end > bytesMax - 4; end--) {
    const prefix = value.subarray(0, end)
    if (isText(prefix)) return prefix
  }
  return value.subarray(0, bytesMax)
}
