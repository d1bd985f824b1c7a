/**
 * Converts plain records (individual records rather than encoded batches) to and from the protobuf messages that gRPC
 * clients and peers use.
 */
import { bufferOf, fromErrorDetail, nameOfCode, type StratalogError, stratalog, toErrorDetail } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import type { Isolation } from '../../partition/partition-types.ts'
import type { Acks, Durability } from '../../partition/produce-outcome.ts'
import { invalidField } from '../invalid-field.ts'
import type { PartitionRecords, PlainProduceRequest, RecordQuery, RecordRequest, RecordResult } from './record-types.ts'

const v1 = stratalog.v1
const { Isolation: IsolationEnum, OffsetAnchor, ReadClass } = v1
/** The default limit on record bytes in a response. */
const RESPONSE_BYTES_DEFAULT = 1024 * 1024
/** Further records with the same error as an earlier one get it without its text. */
const REPEATED_ERRORS_MAX = 10_000

type ErrorDetail = ReturnType<typeof toErrorDetail>

/** Errors: INVALID_REQUEST. */
export function plainRecordsOf(message: stratalog.v1.ProduceRecordsRequest): PlainProduceRequest {
  const { topic, partition, acks, timeoutMs, records } = message
  return { topic, partition, acks: acksOf(acks), timeoutMs, records }
}

export function produceMessage(request: PlainProduceRequest): stratalog.v1.ProduceRecordsRequest.$Properties {
  const { topic, partition, acks, timeoutMs, records } = request
  return { topic, acks: ACKS[acks], timeoutMs, records: [...records], ...(partition === null ? {} : { partition }) }
}

export function resultsMessage(results: readonly RecordResult[]): stratalog.v1.ProduceRecordsResponse.$Properties {
  // The records of a batch share its error, whose text is a hundred times the size of a small record.
  const details = new Map<StratalogError, ErrorDetail>()
  let repeatedCount = 0
  const detailOf = (error: StratalogError): ErrorDetail => {
    const detail = details.get(error)
    if (detail === undefined) return details.getOrInsertComputed(error, toErrorDetail)
    return ++repeatedCount <= REPEATED_ERRORS_MAX ? detail : { ...detail, message: '', hint: '' }
  }
  const acks = results.map(({ partition, offset, timestampMs, durability, error }) =>
    error === null
      ? { partition, offset, timestampMs, durability: DURABILITY[durability!] }
      : { partition, offset, timestampMs, error: detailOf(error) },
  )
  return { acks }
}

export function resultOf({ partition, offset, timestampMs, durability, error }: stratalog.v1.RecordAck): RecordResult {
  return {
    partition,
    offset,
    timestampMs,
    durability: durabilityOf(durability),
    error: error && fromErrorDetail(error),
  }
}

export function durabilityOf(durability: stratalog.v1.Durability): Durability | null {
  return nameOfCode(DURABILITY, durability)
}

const ACKS: Readonly<Record<Acks, stratalog.v1.Acks>> = {
  all: v1.Acks.ACKS_ALL,
  leader: v1.Acks.ACKS_LEADER,
  none: v1.Acks.ACKS_NONE,
}

export const DURABILITY: Readonly<Record<Durability, stratalog.v1.Durability>> = {
  memory: v1.Durability.DURABILITY_MEMORY,
  replicated: v1.Durability.DURABILITY_REPLICATED,
  fsynced: v1.Durability.DURABILITY_FSYNCED,
}

/** Errors: INVALID_REQUEST for a number that this release does not know. */
export function acksOf(acks: stratalog.v1.Acks): Acks {
  switch (acks) {
    case v1.Acks.ACKS_UNSPECIFIED:
    case v1.Acks.ACKS_ALL:
      return 'all'
    case v1.Acks.ACKS_LEADER:
      return 'leader'
    case v1.Acks.ACKS_NONE:
      return 'none'
    default:
      throw invalidField('acks', `acks is ${String(acks)}; it must be 0 to 3`)
  }
}

/** Errors: INVALID_REQUEST for a number that this release does not know. */
export function isReplay(readClass: stratalog.v1.ReadClass): boolean {
  if (ReadClass[readClass] !== undefined) return readClass === ReadClass.READ_CLASS_REPLAY
  throw invalidField('read_class', `read_class is ${readClass}; it is 1 (live) or 2 (replay)`)
}

/** Errors: INVALID_REQUEST for a number that this release does not know. */
export function isolationOf(isolation: stratalog.v1.Isolation): Isolation {
  if (IsolationEnum[isolation] === undefined) {
    throw invalidField('isolation', `isolation is ${isolation}; it is 1 (committed) or 2 (uncommitted)`)
  }
  return isolation === IsolationEnum.ISOLATION_UNCOMMITTED ? 'uncommitted' : 'committed'
}

/**
 * Converts a fetch request. Errors: INVALID_REQUEST for an anchor (`earliest` or `latest`), read class or isolation
 * level that this release does not know.
 */
export function recordRequestOf(message: stratalog.v1.FetchRecordsRequest): RecordRequest {
  const { partitions, maxWaitMs, maxRecords, maxBytes, readClass, isolation } = message
  return {
    queries: partitions.map((query) => ({ ...query, anchor: anchorOf(query) })),
    limits: { records: maxRecords || Number.POSITIVE_INFINITY, bytes: maxBytes || RESPONSE_BYTES_DEFAULT },
    maxWaitMs,
    isReplay: isReplay(readClass),
    isolation: isolationOf(isolation),
  }
}

function anchorOf({ topic, partition, anchor }: stratalog.v1.RecordQuery): RecordQuery['anchor'] {
  if (anchor === null) return null
  if (anchor === OffsetAnchor.OFFSET_ANCHOR_EARLIEST) return 'earliest'
  if (anchor === OffsetAnchor.OFFSET_ANCHOR_LATEST) return 'latest'
  throw invalidField('anchor', `anchor of ${topic}-${partition} is ${anchor}; it is 1 (earliest) or 2 (latest)`)
}

export function fetchMessage(request: RecordRequest): stratalog.v1.FetchRecordsRequest.$Properties {
  const { queries, limits, maxWaitMs } = request
  return {
    partitions: queries.map(queryMessage),
    maxWaitMs: Math.ceil(maxWaitMs),
    maxRecords: Number.isFinite(limits.records) ? limits.records : 0,
    maxBytes: limits.bytes,
    readClass: request.isReplay ? ReadClass.READ_CLASS_REPLAY : ReadClass.READ_CLASS_LIVE,
    ...(request.isolation === 'uncommitted' ? { isolation: IsolationEnum.ISOLATION_UNCOMMITTED } : {}),
  }
}

function queryMessage(query: RecordQuery): stratalog.v1.RecordQuery.$Properties {
  const { topic, partition, topicId, offset, timestampMs } = query
  const name = { topic, partition, topicId }
  if (offset !== null) return { ...name, offset }
  if (timestampMs !== null) return { ...name, timestampMs }
  const isEarliest = query.anchor === 'earliest'
  return { ...name, anchor: isEarliest ? OffsetAnchor.OFFSET_ANCHOR_EARLIEST : OffsetAnchor.OFFSET_ANCHOR_LATEST }
}

/** All fields of a partition's result except its records, which are already encoded. */
export function headMessage(result: PartitionRecords): stratalog.v1.PartitionRecords.$Properties {
  const { error, records: _, ...head } = result
  return error === null ? head : { ...head, error: toErrorDetail(error) }
}

export function partitionRecordsOf({ head, records }: stratalog.v1.PeerPartitionRecords): PartitionRecords {
  const { error, ...rest } = head ?? v1.PartitionRecords.create()
  return { ...rest, error: error && fromErrorDetail(error), records: records.length > 0 ? [records] : [] }
}

/** A record for clients without a client library. */
export type PlainRecord = stratalog.v1.FetchedRecord.$Properties

/** Encodes plain records for a response. The encoded pieces may be concatenated. */
export function encodeRecords(records: PlainRecord[]): Uint8Array {
  return v1.PartitionRecords.encode({ records }).finish()
}

/** The inverse of {@link encodeRecords}. */
export function decodeRecords(pieces: readonly Uint8Array[]): LogRecord[] {
  return pieces.flatMap((piece) => v1.PartitionRecords.decode(piece).records.map(toLogRecord))
}

export function toLogRecord({ offset, timestampMs, key, value, headers }: PlainRecord): LogRecord {
  return {
    offset: offset ?? 0,
    timestamp: timestampMs ?? 0,
    key: bufferOf(key),
    value: bufferOf(value),
    headers: (headers ?? []).map((header) => ({ key: header.key ?? '', value: bufferOf(header.value) })),
  }
}

export function toPlainRecord({ offset, timestamp, key, value, headers }: LogRecord): PlainRecord {
  return { offset, timestampMs: timestamp, key, value, headers: headers as LogRecord['headers'][number][] }
}
