/** The JSON form of keys and values that were decoded with their schema. */
import type { RecordPart, SchemaKey } from '@stratalog/registry'

export interface DecodedJson {
  /** JSON on one line, with all digits of its numbers. */
  readonly text: string
  readonly schemaKey: SchemaKey
  /** The name of a Protobuf message that is not the first of its file; otherwise null. */
  readonly message: string | null
}

/** A part is null if it was not decoded. */
export type DecodedParts = Readonly<Record<RecordPart, DecodedJson | null>>

/** The fields that name the schema of a key or value, as `produce --format jsonl` reads them. */
export function schemaFields(part: RecordPart, { schemaKey, message }: DecodedJson): Record<string, SchemaKey> {
  const fields = { [typeof schemaKey === 'number' ? `${part}SchemaId` : `${part}SchemaGuid`]: schemaKey }
  return message === null ? fields : { ...fields, [`${part}Message`]: message }
}
