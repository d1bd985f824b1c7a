/** Encodes the keys and values of a write request that select a schema. Schema code is loaded for the first of them. */
import type { StratalogError } from '@stratalog/proto'
import type { PlainRecord } from '../../../../service/plain-records/record-types.ts'
import { whileAuthorized } from '../../../../service/request-context.ts'
import type { LazySchemaServices } from '../../../../service/schemas/lazy-schema-services.ts'
import type { EncodedValue, ValueToEncode } from '../../../../service/schemas/records/record-types.ts'
import type { ValueEncoder } from '../../../../service/schemas/records/value-encoder.ts'
import type { HttpCall } from '../../http-call.ts'
import type { ParsedRecord } from './new-records.ts'
import type { Part } from './schema-fields.ts'

export interface EncodedRecords {
  /** The records before the first that cannot be encoded. */
  readonly records: readonly PlainRecord[]
  /** The error of that record; null if there is none. */
  readonly error: StratalogError | null
}

export type EncodeRecords = (records: readonly ParsedRecord[]) => Promise<EncodedRecords>

/** Returns the function that encodes the records of one request. */
export function recordEncoder(schemas: Pick<LazySchemaServices, 'load'>, call: HttpCall, topic: string): EncodeRecords {
  let encoder: ValueEncoder | null = null
  return async (parsed) => {
    const values = parsed.flatMap(({ unencoded }) => unencoded)
    if (values.length === 0) return { records: parsed.map(({ record }) => record), error: null }
    encoder ??= (await schemas.load()).records.encoderFor({ caller: call, topic })
    const { produceBudget } = call.connection
    const heldBytes = values.reduce((sum, { text }) => sum + text.length, 0)
    produceBudget.acquire(heldBytes)
    const encoding = encoder.encode(values).finally(() => produceBudget.release(heldBytes))
    const { encoded, error } = await whileAuthorized(call, encoding)
    const records: PlainRecord[] = []
    let index = 0
    for (const { record, unencoded } of parsed) {
      if (index + unencoded.length > encoded.length) break
      records.push(unencoded.reduce((result, value) => withEncoded(result, value, encoded[index++]!), record))
    }
    return { records, error }
  }
}

/**
 * The schema id precedes the payload. It is put in the id header instead if it is a GUID, or if the record has that
 * header, because readers then expect a bare payload.
 */
function withEncoded(
  record: PlainRecord,
  { part, schema }: ValueToEncode & { readonly part: Part },
  { prefix, payload }: EncodedValue,
): PlainRecord {
  const idHeader = `__${part}_schema_id`
  const headers = record.headers ?? []
  const hasIdHeader = headers.some(({ key }) => key === idHeader)
  const isGuid = 'key' in schema && typeof schema.key === 'string'
  if (!hasIdHeader && !isGuid) return { ...record, [part]: Buffer.concat([prefix, payload]) }
  const header = { key: idHeader, value: prefix }
  const newHeaders = hasIdHeader ? headers.map((each) => (each.key === idHeader ? header : each)) : [...headers, header]
  return { ...record, [part]: payload, headers: newHeaders }
}
