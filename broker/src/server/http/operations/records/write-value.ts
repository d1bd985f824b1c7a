/** Writes an HTTP request body as one record. This suits file uploads, and senders such as webhooks. */
import type { IncomingMessage } from 'node:http'
import type { WriteValueParameters, WrittenRecord } from '@stratalog/proto/http-api'
import { invalidField } from '../../../../service/invalid-field.ts'
import type { PlainRecord } from '../../../../service/plain-records/record-types.ts'
import type { ProduceApi } from '../../../../service/produce/produce-api.ts'
import { whileAuthorized } from '../../../../service/request-context.ts'
import type { HttpCall } from '../../http-call.ts'
import { decodeBase64 } from './new-records.ts'
import { writeResultAsJson } from './record-json.ts'
import { withTraceContext } from './trace-headers.ts'

/** Headers with credentials, which are never copied into a record. */
const SECRET_HEADERS = new Set(['authorization', 'cookie'])
/** Substituted for bytes that are not valid UTF-8. */
const REPLACEMENT_CHARACTER = '\ufffd'

/** Errors: INVALID_REQUEST, and any error from appending the record. */
export async function writeValue(
  produce: Pick<ProduceApi, 'appendRecords'>,
  call: HttpCall,
  parameters: Readonly<WriteValueParameters>,
): Promise<WrittenRecord> {
  const { topic, partition, timestamp } = parameters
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
  if (result!.error !== null) throw result!.error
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
