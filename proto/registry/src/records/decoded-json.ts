/**
 * `@stratalog/registry/decoded-json` (internal): the JSON form of a decoded key or value, which is the same in the HTTP
 * API, the CLI and exports.
 */
import type { PayloadCodec } from '../formats/format.ts'
import type { SchemaKey } from '../schema-types.ts'
import type { RecordPart } from '../subjects.ts'
import { containsType, type DataType, type DataValue } from '../values/data-type.ts'
import { toJsonText } from '../values/to-json.ts'
import type { DecodedPart, RecordSchema } from './record-schema.ts'

export { JsonBytes } from '../values/json-bytes.ts'

export interface PayloadJson {
  /** JSON on one line, with all digits of its numbers. */
  readonly text: string
  /** The name of a Protobuf message that is not the first of its file; otherwise null. */
  readonly message: string | null
  /** Only for searches: the result of {@link comparableJson}, unless that is null. */
  readonly comparableText?: string | undefined
}

export interface DecodedJson extends PayloadJson {
  readonly schemaKey: SchemaKey
}

const HAS_OTHER_FORM = new WeakMap<DataType, boolean>()

export function payloadJson(schema: RecordSchema, { codec, value }: DecodedPart): PayloadJson {
  const isLaterMessage = schema.schemaType === 'PROTOBUF' && codec !== schema.codec()
  return { text: toJsonText(codec.type, value), message: isLaterMessage ? codec.name : null }
}

/**
 * Returns the second form with which filters compare a value: without the names of union branches, with bytes as their
 * text, and with logical types decoded. Null if values of this type have no other form.
 */
export function comparableJson(codec: Pick<PayloadCodec, 'type' | 'declaredJson'>, value: DataValue): string | null {
  const { type, declaredJson } = codec
  if (declaredJson !== undefined) return declaredJson(value as string)
  return hasComparableJson(codec) ? toJsonText(type, value, 'comparable') : null
}

export function hasComparableJson({ type, declaredJson }: Pick<PayloadCodec, 'type' | 'declaredJson'>): boolean {
  return declaredJson !== undefined || HAS_OTHER_FORM.getOrInsertComputed(type, hasOtherForm)
}

function hasOtherForm(type: DataType): boolean {
  return containsType(type, ({ kind }) => kind === 'union' || kind === 'binary')
}

/** The fields that name the schema of a key or value, as `produce --format jsonl` and the HTTP API read them. */
export function schemaFields(part: RecordPart, { schemaKey, message }: DecodedJson): Record<string, SchemaKey> {
  const fields = { [typeof schemaKey === 'number' ? `${part}SchemaId` : `${part}SchemaGuid`]: schemaKey }
  return message === null ? fields : { ...fields, [`${part}Message`]: message }
}

/** The text of the member for a key or value, followed by that of its {@link schemaFields}. */
export function membersText(part: RecordPart, { text, message }: PayloadJson, schemaKey: SchemaKey): string {
  return `"${part}":${text}${schemaMembersText(part, message, schemaKey)}`
}

/** The text of {@link schemaFields}, each after a comma. */
export function schemaMembersText(part: RecordPart, message: string | null, schemaKey: SchemaKey): string {
  const id = typeof schemaKey === 'number' ? `Id":${schemaKey}` : `Guid":"${schemaKey}"`
  return `,"${part}Schema${id}${message === null ? '' : `,"${part}Message":${JSON.stringify(message)}`}`
}
