/** Peer requests that query a partition's records on its leader. */

import * as v from '@badrap/valita'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { type BodyCodec, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { headAndBytesCodec } from '../head-and-bytes-codec.ts'
import { decodeRecords, encodeRecords, toPlainRecord } from '../plain-records/record-messages.ts'
import type { ActivityQuery, PartitionActivity } from './activity.ts'
import type { DecodedPartitionQuery } from './decoded-search.ts'
import type { PartitionQuery } from './partition-search.ts'
import type { RecordAddress, RecordDetails } from './record-details.ts'
import type { ScanResult } from './search-progress.ts'

const partitionFields = { topic: v.string(), topicId: v.string(), partition: v.number() }

/** Returns a codec for a body that consists of a length-prefixed JSON object (the head), followed by records. */
function headAndRecordsCodec<Head>(
  schema: v.Type<Head>,
): BodyCodec<{ readonly head: Head; readonly records: readonly LogRecord[] }> {
  const codec = headAndBytesCodec(schema)
  return {
    encode: ({ head, records }) => codec.encode({ head, bytes: encodeRecords(records.map(toPlainRecord)) }),
    decode: (body) => {
      const { head, bytes } = codec.decode(body)
      return { head, records: decodeRecords([bytes]) }
    },
  }
}

const searchFields = {
  ...partitionFields,
  filter: v.string(),
  endOffset: v.number().nullable(),
  beforeMs: v.number().nullable(),
  span: v.number(),
  limits: v.object({ records: v.number(), bytes: v.number() }),
  waitMs: v.number(),
}

const scanResultBody = headAndRecordsCodec(
  v.object({
    startOffset: v.number(),
    recordCount: v.number(),
    readBytes: v.number(),
    oldestMs: v.number().nullable(),
    isDone: v.boolean(),
    nextSpan: v.number(),
    problem: v.object({ code: v.string(), message: v.string() }).nullable(),
    /** The full size of each match's value, which may be truncated in the record that is sent. */
    valueBytes: v.array(v.number().nullable()),
    newerCounts: v.array(v.number()),
  }),
)

/**
 * Searches one partition. The sender must add the query's `waitMs` to the timeout. The response is null if the scan
 * could not start within `waitMs`, because live consumers had priority.
 */
export const SEARCH_PARTITION: PeerRequestType<PartitionQuery, ScanResult | null> = {
  kind: 'search-partition',
  timeoutMs: 5000,
  request: jsonBody(v.object(searchFields)),
  response: {
    encode: (scanResult) => {
      if (scanResult === null) return Buffer.alloc(0)
      const { matches, problem, ...rest } = scanResult
      return scanResultBody.encode({
        head: {
          ...rest,
          problem: problem && { code: problem.code, message: problem.message },
          valueBytes: matches.map(({ valueBytes }) => valueBytes),
          newerCounts: matches.map(({ newerCount = 0 }) => newerCount),
        },
        records: matches.map(({ record }) => record),
      })
    },
    decode: (bytes) => {
      if (bytes.length === 0) return null
      const { head, records } = scanResultBody.decode(bytes)
      const { problem, valueBytes, newerCounts, ...rest } = head
      return {
        ...rest,
        problem: problem && new StratalogError(problem.code as ErrorName, problem.message),
        matches: records.map((record, index) => ({
          record,
          valueBytes: valueBytes[index] ?? null,
          newerCount: newerCounts[index]!,
        })),
      }
    },
  },
}

/** Like {@link SEARCH_PARTITION}, but the filter matches decoded records. The leader may wait for their schemas. */
export const SEARCH_DECODED_PARTITION: PeerRequestType<DecodedPartitionQuery, ScanResult | null> = {
  kind: 'search-decoded-partition',
  timeoutMs: 20_000,
  request: jsonBody(v.object({ ...searchFields, registry: v.string(), user: v.string(), clientAddress: v.string() })),
  response: SEARCH_PARTITION.response,
}

const recordDetailsBody = headAndRecordsCodec(
  v.object({
    valueBytes: v.number().nullable(),
    previousOffset: v.number().nullable(),
    nextOffset: v.number().nullable(),
    batch: v.object({
      baseOffset: v.number(),
      lastOffset: v.number(),
      recordCount: v.number(),
      bytes: v.number(),
      compression: v.string(),
      leaderEpoch: v.number(),
      producerId: v.number().nullable(),
    }),
  }),
)

/** Asks a partition's leader for one record, its batch and its neighbours. */
export const DESCRIBE_RECORD: PeerRequestType<RecordAddress, RecordDetails> = {
  kind: 'describe-record',
  timeoutMs: 5000,
  request: jsonBody(v.object({ ...partitionFields, offset: v.number() })),
  response: {
    encode: ({ record, ...head }) => recordDetailsBody.encode({ head, records: [record] }),
    decode: (bytes) => {
      const { head, records } = recordDetailsBody.decode(bytes)
      return { ...head, record: records[0]! }
    },
  },
}

/** Looks up a partition's offsets at the given timestamps, for a histogram of its records over time. */
export const PARTITION_ACTIVITY: PeerRequestType<ActivityQuery, PartitionActivity> = {
  kind: 'partition-activity',
  timeoutMs: 10_000,
  request: jsonBody(v.object({ ...partitionFields, times: v.array(v.number()) })),
  response: jsonBody(
    v.object({
      logStartOffset: v.number(),
      visibleEnd: v.number(),
      firstMs: v.number().nullable(),
      offsets: v.array(v.number()),
    }),
  ),
}
