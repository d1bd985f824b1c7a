/**
 * Request and response types for plain records: individual records rather than encoded batches, for clients that have
 * no client library.
 */

import type { StratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import type { Isolation } from '../../partition/partition-types.ts'
import type { Acks, Durability } from '../../partition/produce-outcome.ts'
import { assertAtMost, invalidField } from '../invalid-field.ts'

export interface PlainRecord {
  readonly key?: Uint8Array | null
  readonly value?: Uint8Array | null
  readonly headers?: { readonly key?: string | null; readonly value?: Uint8Array | null }[] | null
  /** In ms since 1970. 0 or absent = the current time; -1 = the record has no timestamp. */
  readonly timestampMs?: number | null
  /** The record's partition, if the request specifies none. */
  readonly partition?: number
}

export interface PlainProduceRequest {
  readonly topic: string
  /** Null = partition by key. Records without a key rotate over the partitions that this broker leads. */
  readonly partition: number | null
  readonly acks: Acks
  /** 0 = the default timeout. */
  readonly timeoutMs: number
  readonly records: readonly PlainRecord[]
}

export interface RecordResult {
  readonly partition: number
  /** -1 if the record was rejected. */
  readonly offset: number
  readonly timestampMs: number
  readonly durability: Durability | null
  readonly error: StratalogError | null
}

/** Limits on a response: either its total capacity, or the capacity that remains while it is being filled. */
export interface RecordLimits {
  readonly records: number
  readonly bytes: number
}

/** A partition and a start position. One of `offset`, `anchor` and `timestampMs` is set. */
export interface RecordQuery {
  readonly topic: string
  readonly partition: number
  /** The expected topic id (16 bytes), or empty. */
  readonly topicId: Uint8Array
  readonly offset: number | null
  readonly anchor: 'earliest' | 'latest' | null
  /** Selects the first record at or after this time, or the end of the readable records if there is none. */
  readonly timestampMs: number | null
}

export interface RecordRequest {
  readonly queries: readonly RecordQuery[]
  readonly limits: RecordLimits
  /** Maximum time to wait for records. */
  readonly maxWaitMs: number
  /** Whether this is a bulk read of historical data. */
  readonly isReplay: boolean
  /** Default `committed`. */
  readonly isolation?: Isolation
  /** If true, partitions that this broker leads return their records in `decoded` instead of `records`. */
  readonly isDecoded?: boolean
  /** If true, the read only validates positions. Its records are neither sent to the client nor charged to a quota. */
  readonly isProbe?: boolean
}

/** One partition's part of a response. */
export interface PartitionRecords {
  readonly topic: string
  readonly partition: number
  /** The start offset for the next request. After an error, the offset at which it occurred; -1 if unknown. */
  readonly nextOffset: number
  /** This field and the next three are 0 if the partition was not found. */
  readonly visibleEnd: number
  readonly highWatermark: number
  readonly logStartOffset: number
  readonly leaderEpoch: number
  readonly error: StratalogError | null
  /**
   * The encoded records, in chunks that each hold whole records (see `encodeRecords`). Each chunk is encoded as soon as
   * it is read, so that a large response does not block the event loop.
   */
  readonly records: readonly Uint8Array[]
  /** Set instead of `records`; see {@link RecordRequest.isDecoded}. Keys and values are slices of larger buffers. */
  readonly decoded?: readonly LogRecord[]
}

const PARTITIONS_MAX = 1000
const WAIT_MS_MAX = 300_000
/** Keeps the whole response below the 4 MiB that gRPC clients accept by default. */
const BYTES_MAX = 3 * 1024 * 1024

/** Errors: INVALID_REQUEST, which names the field, its value and the limit. */
export function checkRecordRequest({ queries, limits, maxWaitMs }: RecordRequest): void {
  if (queries.length === 0 || queries.length > PARTITIONS_MAX) {
    const text = `partitions has ${queries.length} entries; it must have 1 to ${PARTITIONS_MAX}`
    throw invalidField('partitions', text)
  }
  assertAtMost('max_wait_ms', maxWaitMs, WAIT_MS_MAX)
  assertAtMost('max_bytes', limits.bytes, BYTES_MAX)
  const seen = new Set<string>()
  for (const query of queries) checkQuery(query, seen)
}

function checkQuery({ topic, partition, topicId, offset, anchor, timestampMs }: RecordQuery, seen: Set<string>): void {
  const name = `${topic}-${partition}`
  if (seen.has(name)) throw invalidField('partitions', `partitions names ${name} twice`)
  seen.add(name)
  if (topicId.length !== 0 && topicId.length !== 16) {
    throw invalidField('topic_id', `topic_id of ${name} has ${topicId.length} bytes; it must have 16, or none`)
  }
  if (offset !== null && offset < 0) {
    throw invalidField('offset', `offset of ${name} is ${offset}; it must be 0 or more`)
  }
  if (offset === null && anchor === null && timestampMs === null) {
    throw invalidField('position', `${name} has no position: set offset, anchor or timestamp_ms`)
  }
}

/** An empty topic id, which skips the id check. */
export const ANY_TOPIC_ID: Uint8Array = new Uint8Array()

/** Requests the record at `offset`, or the next one if it has been removed. */
export function singleRecordRequest(topic: string, partition: number, offset: number): RecordRequest {
  const query = { topic, partition, topicId: ANY_TOPIC_ID, offset, anchor: null, timestampMs: null }
  // The first record is always returned, regardless of the byte limit.
  return { queries: [query], limits: { records: 1, bytes: 1 }, maxWaitMs: 0, isReplay: false }
}
