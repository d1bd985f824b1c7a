/** Parses and caches the JSON fields of a record's value. */
import type { Record as ApiRecord } from '@stratalog/proto/http-api'
import { fieldsOf, isObjectText, type JsonField } from './json-text.ts'

const cache = new WeakMap<ApiRecord, ReadonlyMap<string, JsonField> | null>()

/** Returns the fields by path; null if the value is not a JSON object. */
export function recordFields(record: ApiRecord): ReadonlyMap<string, JsonField> | null {
  let fields = cache.get(record)
  if (fields === undefined) {
    const { value } = record
    fields = typeof value === 'string' && isObjectText(value) ? fieldsOf(value) : null
    cache.set(record, fields)
  }
  return fields
}
