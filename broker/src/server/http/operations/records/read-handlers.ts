/** HTTP handlers that read a partition forwards, search a topic backwards, and report record counts over time. */
import type { RecordsOperations } from '@stratalog/proto/http-api'
import type { LogRecord } from '@stratalog/proto/records'
import type { FetchApi } from '../../../../service/fetch/fetch-api.ts'
import { decodeRecords } from '../../../../service/plain-records/record-messages.ts'
import type { TopicDecoder } from '../../../../service/record-search/topic-decoder.ts'
import { whileAuthorized } from '../../../../service/request-context.ts'
import type { DecodedRecord } from '../../../../service/schemas/records/record-types.ts'
import { apiErrorOf } from '../../error-response.ts'
import type { Handlers } from '../../handlers.ts'
import { parsePosition, parseTime } from './read-position.ts'
import { matchAsJson, recordAsJson, respond } from './record-json.ts'

/** Maximum size of one response, unless its first record is larger. */
const RESPONSE_BYTES_MAX = 1024 * 1024
const ANY_TOPIC_ID = new Uint8Array()

export function readingHandlers(
  fetch: Pick<FetchApi, 'fetchRecords' | 'openDecoder' | 'searchRecords' | 'activity'>,
): Pick<Handlers<RecordsOperations>, 'readRecords' | 'searchRecords' | 'readActivity'> {
  return {
    readRecords: async (call, { topic, partition, from, limit, waitMs, decode }) => {
      const query = { topic, partition, topicId: ANY_TOPIC_ID, ...parsePosition('from', from) }
      const limits = { records: limit, bytes: RESPONSE_BYTES_MAX }
      const [result] = await fetch.fetchRecords(call, { queries: [query], limits, maxWaitMs: waitMs, isReplay: false })
      const { error, records, nextOffset, logStartOffset, visibleEnd } = result!
      if (error !== null) throw error
      const all = decodeRecords(records)
      const decoder = decode === undefined ? null : await fetch.openDecoder(call, topic)
      const sent = decoder === null ? all : await whileAuthorized(call, firstChunk(decoder, all))
      const response = {
        records: sent.map((record) => recordAsJson(partition, record)),
        nextOffset: all[sent.length]?.offset ?? nextOffset,
        logStartOffset,
        endOffset: visibleEnd,
      }
      return respond(call, response, decode)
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
  }
}

/** A response holds one chunk, because decoded records can be far larger than the stored ones. */
export async function firstChunk(
  decoder: TopicDecoder,
  records: readonly LogRecord[],
): Promise<readonly DecodedRecord[]> {
  for await (const chunk of decoder.chunks(records)) return chunk
  return []
}
