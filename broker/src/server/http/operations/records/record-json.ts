/** Records as JSON, in the format of `stratalog consume --format json`. Binary data is encoded as base64. */
import { bytesAsJson } from '@stratalog/proto'
import type { Record as JsonRecord, WrittenRecord } from '@stratalog/proto/http-api'
import type { LogRecord } from '@stratalog/proto/records'
import type { RecordResult } from '../../../../service/plain-records/record-types.ts'
import type { FoundRecord } from '../../../../service/record-search/search-progress.ts'
import { apiErrorOf } from '../../error-response.ts'

interface FoundInPartition extends FoundRecord {
  readonly partition: number
}

export function recordAsJson(partition: number, record: LogRecord): JsonRecord {
  const { offset, timestamp, key, value, headers } = record
  return {
    partition,
    offset,
    timestamp: timestamp < 0 ? null : timestamp,
    ...bytesAsJson('key', key),
    ...bytesAsJson('value', value),
    ...(headers.length === 0
      ? {}
      : { headers: headers.map((header) => ({ key: header.key, ...bytesAsJson('value', header.value) })) }),
  }
}

/** Converts a search result to JSON. If its value was truncated, `valueBytes` is the full size. */
export function matchAsJson({ partition, record, valueBytes }: FoundInPartition): JsonRecord {
  return { ...recordAsJson(partition, record), ...(valueBytes === null ? {} : { valueBytes }) }
}

export function writeResultAsJson({ partition, offset, timestampMs, durability, error }: RecordResult): WrittenRecord {
  if (error !== null) return { partition, error: apiErrorOf(error) }
  return { partition, offset, timestamp: timestampMs, ...(durability === null ? {} : { durability }) }
}
