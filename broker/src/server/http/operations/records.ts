/** Handlers that write, read, search and follow the records of a topic through any broker. */

import { setTimeout as pause } from 'node:timers/promises'
import { asStratalogError, StratalogError } from '@stratalog/proto'
import type { RecordsOperations } from '@stratalog/proto/http-api'
import type { LogRecord } from '@stratalog/proto/records'
import type { FetchApi } from '../../../service/fetch/fetch-api.ts'
import type { GroupApi } from '../../../service/groups/group-api.ts'
import { decodeRecords } from '../../../service/plain-records/record-messages.ts'
import { ANY_TOPIC_ID, singleRecordRequest } from '../../../service/plain-records/record-types.ts'
import type { LiveRecords } from '../../../service/record-search/live-records.ts'
import type { TopicDecoder } from '../../../service/record-search/topic-decoder.ts'
import { assertAuthorized, whileAuthorized } from '../../../service/request-context.ts'
import type { DecodedRecord } from '../../../service/schemas/records/record-types.ts'
import { apiErrorOf } from '../error-response.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import type { HttpCall } from '../http-call.ts'
import type { EventStream } from '../streaming-response.ts'
import { parsePosition, parseTime } from './records/read-position.ts'
import {
  type DecodeMode,
  matchAsJson,
  recordAsJson,
  respond,
  responseText,
  sendDecodedPage,
} from './records/record-json.ts'
import { tailHandlers } from './records/tail-handlers.ts'
import { writingHandlers } from './records/write-handlers.ts'

/** How often to check whether the previous event has been sent. The next event waits for that (backpressure). */
const UNSENT_POLL_INTERVAL_MS = 100

/** Maximum size of one response, unless its first record is larger. */
const RESPONSE_BYTES_MAX = 1024 * 1024

export function recordHandlers({ services }: HandlerOptions): Handlers<RecordsOperations> {
  const { fetch, groups } = services
  return {
    ...writingHandlers(services),
    ...readingHandlers(fetch),
    ...singleRecordHandlers(fetch, groups),
    ...liveHandlers(fetch),
    ...tailHandlers(fetch),
  }
}

/** HTTP handlers that read a partition forwards, search a topic backwards, and report record counts over time. */
function readingHandlers(fetch: FetchApi) {
  return {
    readRecords: async (call, { topic, partition, from, limit, waitMs, decode }) => {
      const query = { topic, partition, topicId: ANY_TOPIC_ID, ...parsePosition('from', from) }
      const limits = { records: limit, bytes: RESPONSE_BYTES_MAX }
      const request = { queries: [query], limits, maxWaitMs: waitMs, isReplay: false, isDecoded: true }
      const [result] = await fetch.fetchRecords(call, request)
      const { error, records, decoded, nextOffset, logStartOffset, visibleEnd } = result!
      if (error !== null) throw error
      const all = decoded ?? decodeRecords(records)
      const decoder = decode === undefined ? null : await fetch.openDecoder(call, topic)
      const sent = decoder === null ? all : await whileAuthorized(call, firstChunk(decoder, all))
      const offsets = { nextOffset: all[sent.length]?.offset ?? nextOffset, logStartOffset, endOffset: visibleEnd }
      if (decode !== 'json') return { records: sent.map((record) => recordAsJson(partition, record)), ...offsets }
      sendDecodedPage(call, partition, sent, offsets)
      return null
    },
    searchRecords: async (call, { topic, filter, cursor = null, before, limit, decode }) => {
      const beforeMs = before === undefined ? null : parseTime('before', before)
      const request = { topic, filter, cursor, beforeMs, limit, decodes: decode !== undefined }
      const result = await whileAuthorized(call, fetch.searchRecords(call, request))
      const response = {
        records: result.matches.map(matchAsJson),
        searchedCount: result.recordCount,
        searchedBackToMs: result.reachedMs,
        cursor: result.cursor,
        problems: result.problems.map(apiErrorOf),
        ...(result.warnings.length > 0 && { warnings: [...result.warnings] }),
      }
      return respond(call, response, decode)
    },
    readActivity: async (call, { topic, parts }) => {
      const { startAtMs, endAtMs, counts, problems } = await whileAuthorized(call, fetch.activity(call, topic, parts))
      return { startAtMs, endAtMs, counts: [...counts], problems: problems.map(apiErrorOf) }
    },
  } satisfies Partial<Handlers<RecordsOperations>>
}

/** A response holds one chunk, because decoded records can be far larger than the stored ones. */
export async function firstChunk(
  decoder: TopicDecoder,
  records: readonly LogRecord[],
): Promise<readonly DecodedRecord[]> {
  for await (const chunk of decoder.chunks(records, 'sent')) return chunk
  return []
}

/**
 * HTTP handlers for a single record. One returns its contents, its storage details and the groups that read its
 * partition. The other returns its value as a download.
 */
function singleRecordHandlers(fetch: FetchApi, groups: GroupApi) {
  return {
    readRecord: async (call, { topic, partition, offset, decode }) => {
      const details = await fetch.describeRecord(call, topic, partition, offset, decode !== undefined)
      const { record, valueBytes, ...storageDetails } = details
      const { readers, problems } = await groups.readersOf(call, topic, partition)
      const response = {
        record: matchAsJson({ partition, record, valueBytes }),
        ...storageDetails,
        groups: readers.map(({ groupId, committedOffset }) => {
          return { group: groupId, committedOffset, hasRead: committedOffset > offset }
        }),
        problems: problems.map(apiErrorOf),
      }
      return respond(call, response, decode)
    },
    downloadValue: async (call, { topic, partition, offset }) => {
      const [result] = await fetch.fetchRecords(call, singleRecordRequest(topic, partition, offset))
      if (result!.error !== null) throw result!.error
      const [record] = decodeRecords(result!.records)
      if (record?.offset !== offset || record.value === null) {
        const reason = record?.offset === offset ? 'the value is null' : 'there is no such record'
        throw new StratalogError('RESOURCE_NOT_FOUND', `${topic}-${partition} at offset ${offset}: ${reason}`)
      }
      const name = `${topic}-${partition}-${offset}.bin`
      const headers = {
        'content-type': 'application/octet-stream',
        'content-disposition': `attachment; filename="${name}"`,
      }
      call.send(200, headers, record.value)
      return null
    },
  } satisfies Partial<Handlers<RecordsOperations>>
}

/** Streams a live view of a topic's new records as server-sent events. If there are too many, it sends a sample. */
function liveHandlers(fetch: FetchApi) {
  return {
    followRecords: async (call, { topic, filter, decode }) => {
      const live = await whileAuthorized(call, fetch.follow(call, { topic, filter, decodes: decode !== undefined }))
      const events = call.openEventStream()
      whileAuthorized(call, sendLive(call, live, events, decode)).catch((error: unknown) =>
        events.fail(asStratalogError(error)),
      )
      return null
    },
  } satisfies Partial<Handlers<RecordsOperations>>
}

async function sendLive(call: HttpCall, live: LiveRecords, events: EventStream, mode: DecodeMode): Promise<void> {
  for await (const { records, committedCount, share } of live.events()) {
    assertAuthorized(call)
    const event = { records: records.map(matchAsJson), committedCount, share }
    void events.write(`event: records\ndata: ${responseText(event, mode)}\n\n`)
    while (events.unsentBytes > 0 && !call.signal.aborted) await pause(UNSENT_POLL_INTERVAL_MS)
  }
}
