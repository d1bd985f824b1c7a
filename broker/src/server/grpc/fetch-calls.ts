/** The unary calls of the Fetch service. */

import { FetchService, type StratalogError, stratalog } from '@stratalog/proto'
import type { FetchApi } from '../../service/fetch/fetch-api.ts'
import type { OffsetQuery, SplitResponse } from '../../service/fetch/offset-queries.ts'
import { headMessage, recordRequestOf } from '../../service/plain-records/record-messages.ts'
import { recordBytesOf } from '../../service/plain-records/response-memory.ts'
import type { RequestContext } from '../../service/request-context.ts'
import type { OutboundStream } from '../stream-call.ts'
import { errorDetailFor } from './call-status.ts'
import type { GrpcServer } from './grpc-server.ts'

type FetchedRecords = Parameters<typeof FetchService.fetchRecords.responseSerialize>[0]

const { OffsetAnchor } = stratalog.v1
const ANCHORS: Readonly<Record<number, OffsetQuery['anchor']>> = {
  [OffsetAnchor.OFFSET_ANCHOR_EARLIEST]: 'earliest',
  [OffsetAnchor.OFFSET_ANCHOR_LATEST]: 'latest',
  [OffsetAnchor.OFFSET_ANCHOR_MAX_TIMESTAMP]: 'max-timestamp',
}
/** Approximate size of a partition's part of the response, excluding its records. */
const HEAD_BYTES = 100

/** @param assertServing throws SHUTTING_DOWN while the broker stops. */
export function bindFetchCalls(server: GrpcServer, fetch: FetchApi, assertServing: () => void): void {
  // This unary call is served as a stream of one response, so that the broker learns when the response was flushed.
  // The wire format is the same.
  server.serverStream(FetchService.fetchRecords, (request, stream) => {
    assertServing()
    fetchRecords(fetch, request, stream).catch((error: unknown) => stream.fail(server.toClientError(error, 'a read')))
  })
  server.unary(FetchService.listOffsets, async ({ queries }, context) => {
    const results = await fetch.listOffsets(context, queries.map(offsetQueryOf))
    return {
      answers: results.map((response) => ({
        ...withErrorDetail(context, response),
        lastStableOffset: response.readableEnd ?? null,
      })),
    }
  })
  server.unary(FetchService.planSplits, async ({ queries }, context) => {
    const results = await fetch.planSplits(context, queries)
    return { answers: results.map((response) => splitResultMessage(context, response)) }
  })
}

async function fetchRecords(
  fetch: FetchApi,
  request: stratalog.v1.FetchRecordsRequest,
  stream: OutboundStream<FetchedRecords>,
): Promise<void> {
  const results = await fetch.fetchRecords(stream.context, recordRequestOf(request))
  const partitions = results.map((response) => ({ head: headMessage(response), records: response.records }))
  stream.write({ partitions }, recordBytesOf(results) + HEAD_BYTES * partitions.length)
  stream.end()
}

function offsetQueryOf({ topic, partition, anchor, timestampMs }: stratalog.v1.OffsetQuery): OffsetQuery {
  return { topic, partition, anchor: ANCHORS[anchor ?? 0] ?? null, timestampMs }
}

function splitResultMessage(
  context: RequestContext,
  { splits, ...response }: SplitResponse,
): stratalog.v1.SplitAnswer.$Properties {
  const messages = splits?.map(({ sizeBytes, ...split }) => ({ ...split, bytes: sizeBytes }))
  return { ...withErrorDetail(context, response), ...(messages === undefined ? {} : { splits: messages }) }
}

function withErrorDetail<Reply extends { readonly error?: StratalogError }>(
  { connection }: RequestContext,
  { error, ...response }: Reply,
) {
  return error === undefined ? response : { ...response, error: errorDetailFor(connection, error) }
}
