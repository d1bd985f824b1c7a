/**
 * Broker-to-broker requests that forward writes and reads of plain records (individual records, not record batches) to
 * the partition leader. They reuse the client protocol's protobuf messages.
 *
 * The broker that receives a client request authorizes it. Brokers trust each other, so these requests carry no user.
 */

import { stratalog } from '@stratalog/proto'
import { EMPTY_BODY, type PeerRequestType } from '../../peer/peer-requests.ts'
import { protobufCodec } from '../protobuf-codec.ts'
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
import type { PartitionRecords, PlainProduceRequest, RecordRequest, RecordResult } from './record-types.ts'

const v1 = stratalog.v1

/** Forwards records to their leader. The request times out after the client's produce timeout plus `timeoutMs`. */
export const PRODUCE_RECORDS: PeerRequestType<PlainProduceRequest, readonly RecordResult[]> = {
  kind: 'produce-records',
  timeoutMs: 2000,
  request: protobufCodec(v1.ProduceRecordsRequest, produceMessage, plainRecordsOf),
  response: protobufCodec(v1.ProduceRecordsResponse, resultsMessage, ({ acks }) => acks.map(resultOf)),
}

/** A forwarded long poll. `waitId` is unique on the sending broker, which uses it to cancel the poll. */
export interface ForwardedFetch {
  readonly request: RecordRequest
  readonly waitId: number
}

/** Forwards a fetch to the leader. The request times out after the fetch's maximum wait time plus `timeoutMs`. */
export const FETCH_RECORDS: PeerRequestType<ForwardedFetch, readonly PartitionRecords[]> = {
  kind: 'fetch-records',
  timeoutMs: 5000,
  request: protobufCodec(
    v1.PeerFetchRecords,
    ({ request, waitId }) => ({ request: fetchMessage(request), waitId }),
    ({ request, waitId }) => ({ request: recordRequestOf(v1.FetchRecordsRequest.create(request ?? {})), waitId }),
  ),
  response: protobufCodec(
    v1.PeerFetchedRecords,
    (responses) => ({
      partitions: responses.map((each) => ({ head: headMessage(each), records: Buffer.concat(each.records) })),
    }),
    ({ partitions }) => partitions.map(partitionRecordsOf),
  ),
}

/** Cancels the forwarded fetch with this id. */
export const CANCEL_FETCH_RECORDS: PeerRequestType<number, null> = {
  kind: 'end-fetch-records',
  timeoutMs: 5000,
  request: { encode: (waitId) => Buffer.from(String(waitId)), decode: (bytes) => Number(bytes.toString()) },
  response: EMPTY_BODY,
}
