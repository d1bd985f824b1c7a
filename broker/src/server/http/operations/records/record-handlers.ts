/**
 * HTTP handlers for a single record. One returns its contents, its storage details and the groups that read its
 * partition. The other returns its value as a download.
 */
import { StratalogError } from '@stratalog/proto'
import type { RecordsOperations } from '@stratalog/proto/http-api'
import type { FetchApi } from '../../../../service/fetch/fetch-api.ts'
import type { GroupApi } from '../../../../service/groups/group-api.ts'
import { decodeRecords } from '../../../../service/plain-records/record-messages.ts'
import { apiErrorOf } from '../../error-response.ts'
import type { Handlers } from '../../handlers.ts'
import { matchAsJson, respond } from './record-json.ts'

/** An empty topic id, which skips the id check. */
const ANY_TOPIC_ID = new Uint8Array()

export function singleRecordHandlers(
  fetch: Pick<FetchApi, 'fetchRecords' | 'describeRecord'>,
  groups: Pick<GroupApi, 'readersOf'>,
): Pick<Handlers<RecordsOperations>, 'readRecord' | 'downloadValue'> {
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
      const query = { topic, partition, topicId: ANY_TOPIC_ID, offset, anchor: null, timestampMs: null }
      // The first record is always returned, regardless of the byte limit.
      const request = { queries: [query], limits: { records: 1, bytes: 1 }, maxWaitMs: 0, isReplay: false }
      const [result] = await fetch.fetchRecords(call, request)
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
  }
}
