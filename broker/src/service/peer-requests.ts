/**
 * Peer requests that reuse the client protocol's protobuf messages: plain records that are forwarded to a partition
 * leader, and queries about the groups that another broker coordinates.
 *
 * The broker that receives a client request authorizes it. Brokers trust each other, so these requests carry no user.
 *
 * A decoded message has its default values on its prototype, so it is changed in place and never spread.
 */
import * as v from '@badrap/valita'
import { fromErrorDetail, stratalog, toErrorDetail } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import type { DescribedSetting, SettingSource, SettingType } from '../config/described-setting.ts'
import type { GroupStateName } from '../coordinator/consumer-groups/group-types.ts'
import type { Isolation } from '../partition/partition-types.ts'
import type { Acks, Durability } from '../partition/produce-outcome.ts'
import { type BodyCodec, EMPTY_BODY, jsonBody, type PeerRequestType } from '../peer/peer-requests.ts'
import type { CertificateIdentity } from '../runtime/certificate-identity.ts'
import type { GroupDetails, GroupList } from './groups/group-descriptions.ts'
import type { OffsetResult } from './groups/group-topics.ts'
import { invalidField } from './invalid-field.ts'
import type {
  PartitionRecords,
  PlainRecords,
  RecordQuery,
  RecordRequest,
  RecordResult,
} from './plain-records/record-types.ts'

const v1 = stratalog.v1
const { DescribeGroupResponse, FetchOffsetsResponse, GroupState, ListGroupsResponse, OffsetAnchor, ReadClass } = v1
const { Isolation: Isolations } = v1
type CommittedOffset = stratalog.v1.CommittedOffset
/** The default limit on record bytes in a response. */
const BYTES_DEFAULT = 1024 * 1024

interface MessageType<Message, Properties> {
  encode(message: Properties): { finish(): Uint8Array }
  decode(bytes: Uint8Array): Message
}

/** @param read throws a StratalogError for invalid fields. */
function messageBody<Body, Message, Properties>(
  type: MessageType<Message, Properties>,
  write: (body: Body) => Properties,
  read: (message: Message) => Body,
): BodyCodec<Body> {
  return {
    encode: (body) => {
      const bytes = type.encode(write(body)).finish()
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    },
    decode: (bytes) => read(type.decode(bytes)),
  }
}

const settingSource = v.union(
  ...(['topic', 'dynamic-broker', 'dynamic-default', 'broker', 'default'] as const).map((source) => v.literal(source)),
) as v.Type<SettingSource>
const settingType = v.union(
  ...(['boolean', 'string', 'int', 'long', 'double', 'list'] as const).map((type) => v.literal(type)),
) as v.Type<SettingType>
const settings: v.Type<DescribedSetting[]> = v.array(
  v.object({
    name: v.string(),
    value: v.string().nullable(),
    source: settingSource,
    isReadOnly: v.boolean(),
    type: settingType,
    documentation: v.string(),
    origins: v.array(v.object({ name: v.string(), value: v.string(), source: settingSource })),
  }),
)

/** The certificate that a broker presents to its peers; null without TLS between brokers. From feature level 3. */
export const PEER_CERTIFICATE: PeerRequestType<null, { readonly certificate: CertificateIdentity | null }> = {
  kind: 'peer-certificate',
  timeoutMs: 2000,
  request: EMPTY_BODY,
  answer: jsonBody(
    v.object({
      certificate: v
        .object({
          serial: v.string(),
          keyHash: v.string(),
          commonName: v.string(),
          notBeforeS: v.number(),
          issuer: v.string(),
        })
        .nullable(),
    }),
  ),
}

/** A broker's own settings, which only it knows. Release 0.1.0 does not support this request. */
export const BROKER_SETTINGS: PeerRequestType<null, readonly DescribedSetting[]> = {
  kind: 'broker-settings',
  timeoutMs: 5000,
  request: EMPTY_BODY,
  answer: jsonBody<readonly DescribedSetting[]>(settings),
}

/** The timeout is added to the client's own. */
export const PRODUCE_RECORDS: PeerRequestType<PlainRecords, readonly RecordResult[]> = {
  kind: 'produce-records',
  timeoutMs: 2000,
  request: messageBody(v1.ProduceRecordsRequest, produceMessage, plainRecordsOf),
  answer: messageBody(v1.ProduceRecordsResponse, resultsMessage, ({ acks }) => acks.map(resultOf)),
}

/** A forwarded long poll. Its id, unique on the sending broker, allows cancelling it. */
export interface ForwardedFetch {
  readonly request: RecordRequest
  readonly waitId: number
}

/** The timeout is added to the wait for records. */
export const FETCH_RECORDS: PeerRequestType<ForwardedFetch, readonly PartitionRecords[]> = {
  kind: 'fetch-records',
  timeoutMs: 5000,
  request: messageBody(
    v1.PeerFetchRecords,
    ({ request, waitId }) => ({ request: fetchMessage(request), waitId }),
    ({ request, waitId }) => ({ request: recordRequestOf(v1.FetchRecordsRequest.create(request ?? {})), waitId }),
  ),
  answer: messageBody(
    v1.PeerFetchedRecords,
    (answers) => ({
      partitions: answers.map((each) => ({ head: headMessage(each), records: Buffer.concat(each.records) })),
    }),
    ({ partitions }) => partitions.map(partitionRecordsOf),
  ),
}

/** Cancels the forwarded fetch with this id. */
export const END_FETCH_RECORDS: PeerRequestType<number, null> = {
  kind: 'end-fetch-records',
  timeoutMs: 5000,
  request: { encode: (waitId) => Buffer.from(String(waitId)), decode: (bytes) => Number(bytes.toString()) },
  answer: EMPTY_BODY,
}

/** Errors: INVALID_REQUEST. */
export function plainRecordsOf(message: stratalog.v1.ProduceRecordsRequest): PlainRecords {
  const { topic, partition, acks, timeoutMs, records } = message
  return { topic, partition: partition ?? null, acks: acksOf(acks), timeoutMs, records }
}

function produceMessage(request: PlainRecords): stratalog.v1.ProduceRecordsRequest.$Properties {
  const { topic, partition, acks, timeoutMs, records } = request
  return { topic, acks: ACKS[acks], timeoutMs, records: [...records], ...(partition === null ? {} : { partition }) }
}

export function resultsMessage(results: readonly RecordResult[]): stratalog.v1.ProduceRecordsResponse.$Properties {
  const acks = results.map(({ partition, offset, timestampMs, durability, error }) =>
    error === null
      ? { partition, offset, timestampMs, durability: DURABILITY[durability!] }
      : { partition, offset, timestampMs, error: toErrorDetail(error) },
  )
  return { acks }
}

function resultOf(ack: stratalog.v1.RecordAck.$Properties): RecordResult {
  const { partition, offset, timestampMs, durability, error } = ack as stratalog.v1.RecordAck
  const name = Object.entries(DURABILITY).find(([, value]) => value === durability)?.[0]
  return {
    partition,
    offset,
    timestampMs,
    durability: (name as Durability | undefined) ?? null,
    error: error ? fromErrorDetail(error) : null,
  }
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
  if (Isolations[isolation] === undefined) {
    throw invalidField('isolation', `isolation is ${isolation}; it is 1 (committed) or 2 (uncommitted)`)
  }
  return isolation === Isolations.ISOLATION_UNCOMMITTED ? 'uncommitted' : 'committed'
}

/** Errors: INVALID_REQUEST for an anchor, class or isolation that this release does not know. */
export function recordRequestOf(message: stratalog.v1.FetchRecordsRequest): RecordRequest {
  const { partitions, maxWaitMs, maxRecords, maxBytes, readClass, isolation } = message
  return {
    queries: partitions.map(recordQueryOf),
    limits: { records: maxRecords || Number.POSITIVE_INFINITY, bytes: maxBytes || BYTES_DEFAULT },
    maxWaitMs,
    isReplay: isReplay(readClass),
    isolation: isolationOf(isolation),
  }
}

function recordQueryOf(query: stratalog.v1.RecordQuery.$Properties): RecordQuery {
  const { topic, partition, topicId, offset, timestampMs } = query as stratalog.v1.RecordQuery
  const name = { topic, partition, topicId }
  return { ...name, offset: offset ?? null, anchor: anchorOf(query), timestampMs: timestampMs ?? null }
}

function anchorOf({ topic, partition, anchor }: stratalog.v1.RecordQuery.$Properties): RecordQuery['anchor'] {
  if (anchor === null || anchor === undefined) return null
  if (anchor === OffsetAnchor.OFFSET_ANCHOR_EARLIEST) return 'earliest'
  if (anchor === OffsetAnchor.OFFSET_ANCHOR_LATEST) return 'latest'
  throw invalidField('anchor', `anchor of ${topic}-${partition} is ${anchor}; it is 1 (earliest) or 2 (latest)`)
}

function fetchMessage(request: RecordRequest): stratalog.v1.FetchRecordsRequest.$Properties {
  const { queries, limits, maxWaitMs } = request
  return {
    partitions: queries.map(queryMessage),
    maxWaitMs: Math.ceil(maxWaitMs),
    maxRecords: Number.isFinite(limits.records) ? limits.records : 0,
    maxBytes: limits.bytes,
    readClass: request.isReplay ? ReadClass.READ_CLASS_REPLAY : ReadClass.READ_CLASS_LIVE,
    ...(request.isolation === 'uncommitted' ? { isolation: Isolations.ISOLATION_UNCOMMITTED } : {}),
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
export function headMessage(answer: PartitionRecords): stratalog.v1.PartitionRecords.$Properties {
  const { error, records: _, ...head } = answer
  return error === null ? head : { ...head, error: toErrorDetail(error) }
}

function partitionRecordsOf({ head, records }: stratalog.v1.PeerPartitionRecords.$Properties): PartitionRecords {
  const { topic, partition, error, nextOffset, visibleEnd, highWatermark, logStartOffset, leaderEpoch } =
    v1.PartitionRecords.create(head ?? {})
  const bounds = { visibleEnd, highWatermark, logStartOffset, leaderEpoch }
  return {
    topic,
    partition,
    nextOffset,
    ...bounds,
    error: error ? fromErrorDetail(error) : null,
    records: records?.length ? [records] : [],
  }
}

/** A record for programs without a client library. */
export type PlainRecord = stratalog.v1.FetchedRecord.$Properties

/** Encodes plain records for a response. The encoded pieces may be concatenated. */
export function encodeRecords(records: PlainRecord[]): Uint8Array {
  return v1.PartitionRecords.encode({ records }).finish()
}

/** The inverse of {@link encodeRecords}. */
export function decodeRecords(pieces: readonly Uint8Array[]): LogRecord[] {
  return pieces.flatMap((piece) => v1.PartitionRecords.decode(piece).records.map(logRecord))
}

export function logRecord({ offset, timestampMs, key, value, headers }: PlainRecord): LogRecord {
  return {
    offset: offset ?? 0,
    timestamp: timestampMs ?? 0,
    key: bufferOf(key),
    value: bufferOf(value),
    headers: (headers ?? []).map((header) => ({ key: header.key ?? '', value: bufferOf(header.value) })),
  }
}

function bufferOf(bytes: Uint8Array | null | undefined): Buffer | null {
  return bytes ? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength) : null
}

/** The timeout of group requests. */
const GROUP_TIMEOUT_MS = 3000
const GROUP_ID: BodyCodec<string> = { encode: (groupId) => Buffer.from(groupId), decode: (bytes) => bytes.toString() }

/** The groups that a broker coordinates. */
export const LIST_GROUPS: PeerRequestType<null, GroupList> = {
  kind: 'list-groups',
  timeoutMs: GROUP_TIMEOUT_MS,
  request: EMPTY_BODY,
  answer: {
    encode: (list) => bytesOf(ListGroupsResponse.encode(groupListMessage(list))),
    decode: (bytes) => {
      const { groups, errors } = ListGroupsResponse.decode(bytes)
      return {
        groups: groups.map((group) => withKind(withStateName(group))) as unknown as GroupList['groups'],
        errors: errors.map((each) => fromErrorDetail(each)),
      }
    },
  },
}

export const DESCRIBE_GROUP: PeerRequestType<string, GroupDetails> = {
  kind: 'describe-group',
  timeoutMs: GROUP_TIMEOUT_MS,
  request: GROUP_ID,
  answer: {
    encode: (details) => bytesOf(DescribeGroupResponse.encode(groupDetailsMessage(details))),
    decode: (bytes) => withStateName(DescribeGroupResponse.decode(bytes)) as unknown as GroupDetails,
  },
}

/** All offsets that a group has committed. */
export const GROUP_OFFSETS: PeerRequestType<string, readonly OffsetResult[]> = {
  kind: 'group-offsets',
  timeoutMs: GROUP_TIMEOUT_MS,
  request: GROUP_ID,
  answer: {
    encode: (offsets) => bytesOf(FetchOffsetsResponse.encode({ offsets: offsets.map(offsetMessage) })),
    decode: (bytes) => {
      const offsets = FetchOffsetsResponse.decode(bytes).offsets as CommittedOffset[]
      return offsets.map((each) => Object.assign(each, { error: null })) as unknown as OffsetResult[]
    },
  },
}

const GROUP_STATES: Readonly<Record<GroupStateName, stratalog.v1.GroupState>> = {
  empty: GroupState.GROUP_STATE_EMPTY,
  reconciling: GroupState.GROUP_STATE_RECONCILING,
  stable: GroupState.GROUP_STATE_STABLE,
}

/** Null for a state that no group is in. */
export function groupStateName(state: stratalog.v1.GroupState): GroupStateName | null {
  const names = Object.keys(GROUP_STATES) as GroupStateName[]
  return names.find((name) => GROUP_STATES[name] === state) ?? null
}

export function groupListMessage({ groups, errors }: GroupList): stratalog.v1.ListGroupsResponse.$Properties {
  return {
    groups: groups.map((group) => ({ ...group, state: GROUP_STATES[group.state] })),
    errors: errors.map((error) => toErrorDetail(error)),
  }
}

export function groupDetailsMessage(details: GroupDetails): stratalog.v1.DescribeGroupResponse.$Properties {
  return { ...details, state: GROUP_STATES[details.state] }
}

export function offsetMessage(result: OffsetResult): stratalog.v1.CommittedOffset.$Properties {
  const { error, ...rest } = result
  return error === null ? rest : { ...rest, error: toErrorDetail(error) }
}

function withStateName<Message extends { state?: stratalog.v1.GroupState | null }>(message: Message) {
  return Object.assign(message, { state: groupStateName(message.state ?? 0) ?? 'reconciling' })
}

/** Release 0.1.0 has only one kind of group, and omits the field. */
function withKind(group: stratalog.v1.GroupListing): object {
  const { protocolType, classicState } = group
  return Object.assign(group, { protocolType: protocolType || 'consumer', classicState: classicState || null })
}

function bytesOf(writer: { finish(): Uint8Array }): Buffer {
  return Buffer.from(writer.finish())
}
