/**
 * `@stratalog/registry/decoded-json` (internal): the JSON form of a decoded key or value, which is the same in the HTTP
 * API, the CLI and exports.
 */
import type { SchemaKey } from '../schema-types.ts'
import type { RecordPart } from '../subjects.ts'
import { toJsonText } from '../values/to-json.ts'
import type { DecodedPart, RecordSchema } from './record-schema.ts'

export interface PayloadJson {
  /** JSON on one line, with all digits of its numbers. */
  readonly text: string
  /** The name of a Protobuf message that is not the first of its file; otherwise null. */
  readonly message: string | null
}

export interface DecodedJson extends PayloadJson {
  readonly schemaKey: SchemaKey
}

export function payloadJson(schema: RecordSchema, { codec, value }: DecodedPart): PayloadJson {
  const isLaterMessage = schema.schemaType === 'PROTOBUF' && codec !== schema.codec()
  return { text: toJsonText(codec.type, value), message: isLaterMessage ? codec.name : null }
}

/** The fields that name the schema of a key or value, as `produce --format jsonl` and the HTTP API read them. */
export function schemaFields(part: RecordPart, { schemaKey, message }: DecodedJson): Record<string, SchemaKey> {
  const fields = { [typeof schemaKey === 'number' ? `${part}SchemaId` : `${part}SchemaGuid`]: schemaKey }
  return message === null ? fields : { ...fields, [`${part}Message`]: message }
}

/** The text of the member for a key or value, followed by that of its {@link schemaFields}. */
export function membersText(part: RecordPart, { text, message }: PayloadJson, schemaKey: SchemaKey): string {
  const id = typeof schemaKey === 'number' ? `Id":${schemaKey}` : `Guid":"${schemaKey}"`
  return `"${part}":${text},"${part}Schema${id}${message === null ? '' : `,"${part}Message":${JSON.stringify(message)}`}`
}
