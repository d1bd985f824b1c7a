/** HTTP handlers that read a partition forwards, search a topic backwards, and report record counts over time. */
import type { RecordsOperations } from '@stratalog/proto/http-api'
import type { FetchApi } from '../../../../service/fetch/fetch-api.ts'
import { decodeRecords } from '../../../../service/plain-records/record-messages.ts'
import { whileAuthorized } from '../../../../service/request-context.ts'
import { apiErrorOf } from '../../error-response.ts'
import type { Handlers } from '../../handlers.ts'
import { parsePosition, parseTime } from './read-position.ts'
import { matchAsJson, recordAsJson } from './record-json.ts'

/** Maximum size of one response, unless its first record is larger. */
const RESPONSE_BYTES_MAX = 1024 * 1024
const ANY_TOPIC_ID = new Uint8Array()

export function readingHandlers(
  fetch: Pick<FetchApi, 'fetchRecords' | 'searchRecords' | 'activity'>,
): Pick<Handlers<RecordsOperations>, 'readRecords' | 'searchRecords' | 'readActivity'> {
  return {
    readRecords: async (call, { topic, partition, from, limit, waitMs }) => {
      const query = { topic, partition, topicId: ANY_TOPIC_ID, ...parsePosition('from', from) }
      const limits = { records: limit, bytes: RESPONSE_BYTES_MAX }
      const [result] = await fetch.fetchRecords(call, { queries: [query], limits, maxWaitMs: waitMs, isReplay: false })
      const { error, records, nextOffset, logStartOffset, visibleEnd } = result!
      if (error !== null) throw error
      return {
        records: decodeRecords(records).map((record) => recordAsJson(partition, record)),
        nextOffset,
        logStartOffset,
        endOffset: visibleEnd,
      }
    },
    searchRecords: async (call, { topic, filter, cursor = null, before, limit }) => {
      const beforeMs = before === undefined ? null : parseTime('before', before)
      const result = await whileAuthorized(call, fetch.searchRecords(call, { topic, filter, cursor, beforeMs, limit }))
      return {
        records: result.matches.map(matchAsJson),
        searchedCount: result.recordCount,
        searchedBackToMs: result.reachedMs,
        cursor: result.cursor,
        problems: result.problems.map(apiErrorOf),
      }
    },
    readActivity: async (call, { topic, parts }) => {
      const { startAtMs, endAtMs, counts, problems } = await whileAuthorized(call, fetch.activity(call, topic, parts))
      return { startAtMs, endAtMs, counts: [...counts], problems: problems.map(apiErrorOf) }
    },
  }
}
