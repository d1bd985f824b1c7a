/**
 * Handlers that write records.
 *
 * The records for one partition are written atomically; partitions can fail independently. The status is 200 only if
 * all records were written, so a client that checks only the status never mistakes a lost record for a written one.
 * Otherwise the response has an error status and the outcome of each record.
 */

import type { IncomingMessage } from 'node:http'
import { StratalogError } from '@stratalog/proto'
import type { RecordsOperations, WriteValueParameters, WrittenRecord } from '@stratalog/proto/http-api'
import { orThrow } from '../../../../runtime/result-or-error.ts'
import type { ClientServices } from '../../../../service/client-services.ts'
import { restating } from '../../../../service/error-options.ts'
import { invalidField } from '../../../../service/invalid-field.ts'
import type { PlainRecord, RecordResult } from '../../../../service/plain-records/record-types.ts'
import type { ProduceApi } from '../../../../service/produce/produce-api.ts'
import { whileAuthorized } from '../../../../service/request-context.ts'
import { apiErrorOf, errorHeaders, httpStatusOf } from '../../error-response.ts'
import type { Handlers } from '../../handlers.ts'
import type { HttpCall } from '../../http-call.ts'
import { assertUnconditional } from '../../preconditions.ts'
import { recordEncoder } from './encode-records.ts'
import { checkTimestampUnit, decodeBase64, readNewRecords } from './new-records.ts'
import { writeResultAsJson } from './record-json.ts'
import { defaultSchemasOf } from './schema-fields.ts'
import { withTraceContext } from './trace-headers.ts'
import { writeLines } from './write-lines.ts'

/** Headers with credentials, which are never copied into a record. */
const SECRET_HEADERS = new Set(['authorization', 'cookie'])
/** Substituted for bytes that are not valid UTF-8. */
const REPLACEMENT_CHARACTER = '\ufffd'

export function writingHandlers(
  services: ClientServices,
): Pick<Handlers<RecordsOperations>, 'writeRecords' | 'writeLines' | 'writeValue'> {
  const { produce, schemas, keys, access } = services
  // A client that mistakes these routes for the conditional one would overwrite a key unnoticed.
  const rejectCondition = (call: HttpCall, topic: string): void => {
    if (!keys.isIndexed(topic)) return
    access.assert(call, 'write', 'topic', topic)
    assertUnconditional(call.request.headers)
  }
  return {
    writeRecords: async (call, parameters) => {
      const { topic } = parameters
      rejectCondition(call, topic)
      const defaults = defaultSchemasOf(parameters)
      const { acks, records: parsed } = await readNewRecords(await whileAuthorized(call, call.readText()), defaults)
      const request = { topic, partition: null, timeoutMs: 0, acks, records: [] }
      // Check authorization before any work is spent on encoding.
      if (parsed.some(({ unencoded }) => unencoded.length > 0)) await produce.appendRecords(call, request)
      const encoded = await recordEncoder(schemas, call, topic)(parsed)
      if (encoded.error !== null) throw encoded.error
      const traced = withTraceContext(encoded.records, call.request.headers)
      const results = await produce.appendRecords(call, { ...request, records: traced })
      const records = results.map(writeResultAsJson)
      const error = errorOf(results)
      if (error === null) return { records }
      const isPartial = results.some((result) => result.error === null)
      call.sendJson(httpStatusOf(error, isPartial), { error: apiErrorOf(error), records }, errorHeaders(error))
      return null
    },
    writeLines: (call, parameters) => {
      rejectCondition(call, parameters.topic)
      return writeLines(produce, recordEncoder(schemas, call, parameters.topic), call, parameters)
    },
    writeValue: (call, parameters) => {
      rejectCondition(call, parameters.topic)
      return writeValue(produce, call, parameters)
    },
  }
}

/**
 * Summarizes the results as one error, or null. A non-retriable error takes precedence, because retrying the request
 * can succeed only if all its errors are retriable.
 */
function errorOf(results: readonly RecordResult[]): StratalogError | null {
  const errors = results.flatMap(({ error }) => error ?? [])
  const first = errors.find(({ retriable }) => !retriable) ?? errors[0]
  if (first === undefined) return null
  const { code, message, hint, metadata } = first
  const writtenCount = results.length - errors.length
  if (writtenCount === 0) return new StratalogError(code, message, restating(first))
  const text = `${errors.length} of ${results.length} records were not written: ${message}`
  return new StratalogError(code, text, {
    ...restating(first),
    hint: `Retry only the records that have an \`error\`. ${hint}`,
    metadata: { ...metadata, writtenCount: String(writtenCount) },
  })
}

/**
 * Writes an HTTP request body as one record. This suits file uploads, and senders such as webhooks.
 *
 * Errors: INVALID_REQUEST, and any error from appending the record.
 */
async function writeValue(
  produce: Pick<ProduceApi, 'appendRecords'>,
  call: HttpCall,
  parameters: Readonly<WriteValueParameters>,
): Promise<WrittenRecord> {
  const { topic, partition, timestamp } = parameters
  if (timestamp !== undefined) checkTimestampUnit(timestamp, 'timestamp')
  // If the `content-encoding` header is copied to the record, the value stays encoded so that the two match.
  const keepsEncoding = parameters.headers.toLowerCase().split(',').includes('content-encoding')
  const record: PlainRecord = {
    key: keyOf(parameters),
    headers: headersOf(call.request, parameters.headers),
    ...(partition === undefined ? {} : { partition }),
    ...(timestamp === undefined ? {} : { timestampMs: timestamp }),
    value: await whileAuthorized(call, call.readBody(keepsEncoding ? 'encoded' : 'decoded')),
  }
  const records = withTraceContext([record], call.request.headers)
  const request = { topic, partition: null, acks: 'all', timeoutMs: 0, records } as const
  const [result] = await produce.appendRecords(call, request)
  orThrow(result!.error)
  return writeResultAsJson(result!)
}

function keyOf({ key, keyBase64 }: Readonly<WriteValueParameters>): Buffer | null {
  if (key !== undefined && keyBase64 !== undefined) {
    throw invalidField('key', 'the record has both key and keyBase64; give one of them')
  }
  if (keyBase64 !== undefined) return decodeBase64(keyBase64, 'keyBase64')
  if (key?.includes(REPLACEMENT_CHARACTER)) throw invalidField('key', 'key is not UTF-8; give its bytes as keyBase64')
  return key === undefined ? null : Buffer.from(key)
}

/**
 * Copies request headers to record headers. A missing header is skipped, and a repeated one keeps all its values.
 * @param names the comma-separated names to copy, spelled as the record should have them.
 */
function headersOf({ rawHeaders }: IncomingMessage, names: string): NonNullable<PlainRecord['headers']> {
  const headers: { key: string; value: Buffer }[] = []
  for (const name of names.split(',').filter((each) => each !== '')) {
    const lowerCaseName = name.toLowerCase()
    if (SECRET_HEADERS.has(lowerCaseName))
      throw invalidField('headers', `headers includes ${name}, which is never stored`)
    for (let i = 0; i < rawHeaders.length; i += 2) {
      // Node decodes header values as one character per byte.
      if (rawHeaders[i]!.toLowerCase() === lowerCaseName)
        headers.push({ key: name, value: Buffer.from(rawHeaders[i + 1]!, 'latin1') })
    }
  }
  return headers
}
