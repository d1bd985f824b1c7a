/** Copies records out of their batch for a response, truncating long values. Pure. */
import { isText } from '@stratalog/proto'
import { copyRecord, type LogRecord } from '@stratalog/proto/records'
import type { DecodedRecord } from '../schemas/records/record-types.ts'
import type { FoundRecord, Match } from './search-progress.ts'

/** Copies a record. In the result, `valueBytes` is the original size of a truncated value; null if it is complete. */
export function copyTruncated(record: LogRecord, valueBytesMax: number): FoundRecord {
  const { offset, timestamp, key, value, headers } = record
  if (value === null || value.length <= valueBytesMax) return { record: copyRecord(record), valueBytes: null }
  const prefix = truncate(value, valueBytesMax)
  return { record: copyRecord({ offset, timestamp, key, headers, value: prefix }), valueBytes: value.length }
}

/** Adds the decoded key and value to a match. A long value is truncated, and a long key stays undecoded. */
export function truncateDecoded(match: Match, { decodedKey, decodedValue }: DecodedRecord, bytesMax: number): Match {
  const isKeyLong = decodedKey !== undefined && 'text' in decodedKey && decodedKey.text.length > bytesMax
  const reason = `its JSON has more than ${bytesMax} characters, which is the limit in this response`
  const record: DecodedRecord = {
    ...match.record,
    decodedKey: isKeyLong ? { cause: 'limit', reason } : decodedKey,
    decodedValue,
  }
  if (decodedValue === undefined || !('text' in decodedValue)) return { ...match, record }
  const valueBytes = Buffer.byteLength(decodedValue.text)
  if (valueBytes <= bytesMax) return { ...match, record, valueBytes: null }
  const text = truncate(Buffer.from(decodedValue.text.slice(0, bytesMax + 1)), bytesMax).toString()
  return { ...match, record: { ...record, decodedValue: { ...decodedValue, text } }, valueBytes }
}

/** Truncates a value, at a character boundary if it is text. */
function truncate(value: Buffer, bytesMax: number): Buffer {
  for (let end = bytesMax; end > bytesMax - 4; end--) {
    const prefix = value.subarray(0, end)
    if (isText(prefix)) return prefix
  }
  return value.subarray(0, bytesMax)
}
