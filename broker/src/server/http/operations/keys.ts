/**
 * HTTP handlers for topics with a key index. The key is never a path segment, because clients and proxies normalize
 * segments such as `..`. Permissions are checked before any work is spent on encoding, and again by the service.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import type {
  AppendKeyParameters,
  GetKeyParameters,
  Record as JsonRecord,
  KeyAppendResult,
  KeyHistory,
  KeyRecord,
  KeysOperations,
  ReadKeyHistoryParameters,
} from '@stratalog/proto/http-api'
import type { ClientServices } from '../../../service/client-services.ts'
import { invalidField } from '../../../service/invalid-field.ts'
import type { AppendRequest, KeyResponse } from '../../../service/keys/key-request.ts'
import type { PlainRecord } from '../../../service/plain-records/record-types.ts'
import { whileAuthorized } from '../../../service/request-context.ts'
import { parseJson } from '../../request-json.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import type { HttpCall } from '../http-call.ts'
import {
  assertUnconditional,
  etagHeader,
  isNotModified,
  preconditionError,
  requiredSuffixOf,
  tagSuffixOf,
  writeConditionOf,
} from '../preconditions.ts'
import { recordEncoder } from './records/encode-records.ts'
import { decodeBase64, readNewRecords } from './records/new-records.ts'
import { recordAsJson, sendRecords } from './records/record-json.ts'
import { defaultSchemasOf } from './records/schema-fields.ts'
import { withTraceContext } from './records/trace-headers.ts'
import { firstChunk } from './records.ts'

type Schemas = ClientServices['schemas']

type KeyRecords = Pick<AppendRequest, 'key' | 'records'>

export function keyHandlers({ services }: HandlerOptions): Handlers<KeysOperations> {
  return {
    getKey: (call, parameters) => get(services, call, parameters),
    getLongKey: (call, parameters, body) => {
      assertUnconditional(call.request.headers)
      return get(services, call, { ...parameters, ...body })
    },
    readKeyHistory: (call, parameters) => history(services, call, parameters),
    readLongKeyHistory: (call, parameters, body) => history(services, call, { ...parameters, ...body }),
    appendKey: (call, parameters) =>
      append(services, call, parameters.topic, () => readKeyRecords(services.schemas, call, parameters)),
    deleteKey: (call, parameters) =>
      append(services, call, parameters.topic, async () => ({
        key: await readKey(services.schemas, call, parameters),
        records: [{ value: null }],
      })),
    describeKeyIndex: async (call, { topic }) => {
      assertUnconditional(call.request.headers)
      return { partitions: await services.keys.describeIndex(call, topic) }
    },
  }
}

async function get(services: ClientServices, call: HttpCall, parameters: GetKeyParameters): Promise<null> {
  const { topic, decode } = parameters
  services.access.assert(call, 'read', 'topic', topic)
  const key = await readKey(services.schemas, call, parameters)
  const history = await services.keys.historyOf(topic, key)
  const { topicId } = history
  return await services.keys.execute(call, { kind: 'get', topic, topicId, key }, 'any-broker', async (response) => {
    const { version, partition } = response
    if (version === 'absent') {
      const hint = 'It has no record, or its last record is a tombstone or has expired.'
      throw new StratalogError('RESOURCE_NOT_FOUND', `the key is absent from topic ${topic}`, {
        topic,
        partition,
        hint,
      })
    }
    const suffix = tagSuffixOf(history, response.records[0]!.value)
    if (isNotModified(call.request.headers, version, suffix)) {
      call.send(304, etagHeader(version, suffix))
      return null
    }
    const [record] = await recordsAsJson(services, call, parameters, response)
    sendRecords<KeyRecord>(call, { version, record: record! }, decode, etagHeader(version, suffix))
    return null
  })
}

async function history(services: ClientServices, call: HttpCall, parameters: ReadKeyHistoryParameters): Promise<null> {
  const { topic, fromVersion, limit, decode } = parameters
  services.access.assert(call, 'read', 'topic', topic)
  assertUnconditional(call.request.headers)
  const key = await readKey(services.schemas, call, parameters)
  const request = { kind: 'history', topic, key, fromVersion, countMax: limit } as const
  return await services.keys.execute(call, request, 'any-broker', async (response) => {
    const completeFrom = response.completeFrom ?? 0
    if (fromVersion < completeFrom && !parameters.allowIncomplete) {
      const text = `the history may be incomplete: retention or compaction may have removed records below version ${completeFrom}`
      const hint = 'To read the records that remain, add allowIncomplete=true.'
      throw new StratalogError('OFFSET_OUT_OF_RANGE', text, {
        topic,
        hint,
        metadata: { completeFrom: String(completeFrom) },
      })
    }
    const records = await recordsAsJson(services, call, parameters, response)
    const nextVersion = response.records[records.length]?.offset ?? response.nextVersion
    sendRecords<KeyHistory>(call, { records, nextVersion, completeFrom }, decode)
    return null
  })
}

async function append(
  services: ClientServices,
  call: HttpCall,
  topic: string,
  readInput: () => Promise<KeyRecords>,
): Promise<null> {
  const { headers } = call.request
  services.access.assert(call, 'write', 'topic', topic)
  const requested = writeConditionOf(headers)
  if (requested !== null) services.access.assert(call, 'read', 'topic', topic)
  const input = await readInput()
  const records = withTraceContext(input.records, headers)
  const history = await services.keys.historyOf(topic, input.key)
  const target = { topic, topicId: history.topicId, key: input.key }
  const readCurrent = () =>
    services.keys.execute(call, { kind: 'get', ...target }, 'any-broker', ({ version, partition, records }) => {
      return { version, partition, suffix: tagSuffixOf(history, records[0]?.value) }
    })
  const conflictAt = ({ version, partition, suffix }: Awaited<ReturnType<typeof readCurrent>>): StratalogError =>
    preconditionError(String(version), suffix, { topic, partition })
  const requiredSuffix = requiredSuffixOf(headers)
  if (requiredSuffix !== undefined) {
    // The leader then compares only the version, which names one record for as long as the cluster runs.
    const current = await readCurrent()
    if (current.suffix !== requiredSuffix) throw conflictAt(current)
  }
  const request = { kind: 'append', ...target, records, condition: requested, producer: null } as const
  const appended = services.keys.execute(call, request, 'any-broker', ({ version, partition, written }) => {
    const { baseOffset, durability } = written!
    const result: KeyAppendResult = {
      version: version === 'absent' ? null : version,
      partition,
      baseOffset,
      durability,
    }
    call.sendJson(200, result, etagHeader(version, tagSuffixOf(history, records.at(-1)!.value)))
    return null
  })
  return await appended.catch(async (error: unknown) => {
    throw isStratalogError(error, 'VERSION_CONFLICT') ? conflictAt(await readCurrent()) : error
  })
}

/** With `decode`, it may return only the first records. */
async function recordsAsJson(
  { fetch }: ClientServices,
  call: HttpCall,
  { topic, decode }: GetKeyParameters,
  { partition, records }: KeyResponse,
): Promise<JsonRecord[]> {
  const decoder = decode === undefined ? null : await fetch.openDecoder(call, topic)
  const sent = decoder === null ? records : await whileAuthorized(call, firstChunk(decoder, records))
  return sent.map((record) => recordAsJson(partition, record))
}

/** Returns the stored bytes of the key, encoded with its schema. Errors: INVALID_REQUEST, and those of encoding. */
async function readKey(schemas: Schemas, call: HttpCall, parameters: AppendKeyParameters): Promise<Buffer> {
  const { topic, key, keyBase64 } = parameters
  const schema = defaultSchemasOf(parameters).key
  if (keyBase64 !== undefined) {
    if (key === undefined && schema === null) return decodeBase64(keyBase64, 'keyBase64')
    throw invalidField('keyBase64', 'keyBase64 cannot be combined with key, or with a schema for the key')
  }
  if (key === undefined) throw invalidField('key', 'one of key and keyBase64 is required')
  assertUtf8(call, key)
  if (schema === null) return Buffer.from(key)
  if (key === '') throw invalidField('key', 'key is empty; with a schema it must be JSON')
  parseJson(key, 'key')
  const unencoded = [{ ...schema, part: 'key', text: key, location: 'key' } as const]
  const { records, error } = await recordEncoder(schemas, call, topic)([{ record: {}, unencoded }])
  if (error !== null) throw error
  return Buffer.from(records[0]!.key!)
}

/** The query names the key, or else every record does. Errors: INVALID_REQUEST, and those of encoding. */
async function readKeyRecords(schemas: Schemas, call: HttpCall, parameters: AppendKeyParameters): Promise<KeyRecords> {
  const defaults = defaultSchemasOf(parameters)
  const { acks, records: parsed } = await readNewRecords(await whileAuthorized(call, call.readText()), defaults)
  if (acks !== 'all') throw invalidField('acks', 'acks must be "all" in an append to a key')
  const { records, error } = await recordEncoder(schemas, call, parameters.topic)(parsed)
  if (error !== null) throw error
  const isInQuery = (parameters.key ?? parameters.keyBase64) !== undefined
  if (isInQuery && defaults.key !== null && records.some(hasKeySchemaHeader)) {
    throw invalidField('key', 'with the header __key_schema_id, the key must be in the records and not in the query')
  }
  const firstKey = records[0]?.key
  const key = isInQuery || firstKey == null ? await readKey(schemas, call, parameters) : Buffer.from(firstKey)
  const index = records.findIndex((record) => (record.key == null ? !isInQuery : !key.equals(record.key)))
  if (index >= 0) throw invalidField(`records.${index}.key`, `records.${index}.key differs from the key of the append`)
  return { key, records: records.map((record) => ({ ...record, key: null })) }
}

function hasKeySchemaHeader({ headers }: PlainRecord): boolean {
  return headers?.some(({ key }) => key === '__key_schema_id') ?? false
}

/** Invalid sequences would become U+FFFD, so that different keys would share their records. */
function assertUtf8({ request }: HttpCall, key: string): void {
  try {
    decodeURIComponent(request.url ?? '')
    encodeURIComponent(key)
  } catch {
    throw invalidField('key', 'key is not UTF-8, or the query is not percent-encoded; use keyBase64 for binary data')
  }
}
