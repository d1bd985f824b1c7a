/**
 * Peer requests that forward plain records to a partition leader. They reuse the client protocol's protobuf messages.
 *
 * The broker that receives a client request authorizes it. Brokers trust each other, so these requests carry no user.
 */
import { stratalog } from '@stratalog/proto'
import { type BodyCodec, EMPTY_BODY, type PeerRequestType } from '../../peer/peer-requests.ts'
import {
  fetchMessage,
  headMessage,
  partitionRecordsOf,
  plainRecordsOf,
  produceMessage,
  recordRequestOf,
  resultOf,
  resultsMessage,
} from './record-messages.ts'
import type { PartitionRecords, PlainRecords, RecordRequest, RecordResult } from './record-types.ts'

const v1 = stratalog.v1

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

/** Forwards records to their leader. Its timeout is added to the client's produce timeout. */
export const PRODUCE_RECORDS: PeerRequestType<PlainRecords, readonly RecordResult[]> = {
  kind: 'produce-records',
  timeoutMs: 2000,
  request: messageBody(v1.ProduceRecordsRequest, produceMessage, plainRecordsOf),
  response: messageBody(v1.ProduceRecordsResponse, resultsMessage, ({ acks }) => acks.map(resultOf)),
}

/** A forwarded long poll. Its id, unique on the sending broker, allows cancelling it. */
export interface ForwardedFetch {
  readonly request: RecordRequest
  readonly waitId: number
}

/** Forwards a fetch to the leader. Its timeout is added to the fetch's maximum wait time. */
export const FETCH_RECORDS: PeerRequestType<ForwardedFetch, readonly PartitionRecords[]> = {
  kind: 'fetch-records',
  timeoutMs: 5000,
  request: messageBody(
    v1.PeerFetchRecords,
    ({ request, waitId }) => ({ request: fetchMessage(request), waitId }),
    ({ request, waitId }) => ({ request: recordRequestOf(v1.FetchRecordsRequest.create(request ?? {})), waitId }),
  ),
  response: messageBody(
    v1.PeerFetchedRecords,
    (responses) => ({
      partitions: responses.map((each) => ({ head: headMessage(each), records: Buffer.concat(each.records) })),
    }),
    ({ partitions }) => partitions.map(partitionRecordsOf),
  ),
}

/** Cancels the forwarded fetch with this id. */
export const END_FETCH_RECORDS: PeerRequestType<number, null> = {
  kind: 'end-fetch-records',
  timeoutMs: 5000,
  request: { encode: (waitId) => Buffer.from(String(waitId)), decode: (bytes) => Number(bytes.toString()) },
  response: EMPTY_BODY,
}
