/** Parses and caches the JSON fields of a record's value. */
import type { Record as ApiRecord } from '@stratalog/proto/http-api'
import { fieldsOf, isObjectText, type JsonField } from './json-text.ts'

const known = new WeakMap<ApiRecord, ReadonlyMap<string, JsonField> | null>()

/** Returns null if the value is not a JSON object. */
export function recordFields(record: ApiRecord): ReadonlyMap<string, JsonField> | null {
  let fields = known.get(record)
  if (fields === undefined) {
    const { value } = record
    fields = typeof value === 'string' && isObjectText(value) ? fieldsOf(value) : null
    known.set(record, fields)
  }
  return fields
}
