/** A schema as it is sent to a worker thread, which caches the parsed form by key. */
import { createHash } from 'node:crypto'
import type { SchemaSource } from '@stratalog/registry'
import type { RegistryState, StoredSchema } from '@stratalog/registry/state'

export interface KeyedSource {
  /** A hash of the other fields. An id would not do, because an import can give a deleted id another schema. */
  readonly key: string
  readonly source: SchemaSource
  readonly isStrict: boolean
  /** The length of all texts. */
  readonly charCount: number
}

/** A stored schema's references cannot change while it exists. */
const STORED_SOURCES = new WeakMap<StoredSchema, KeyedSource>()

export function keyedSource(source: SchemaSource, isStrict: boolean): KeyedSource {
  const json = JSON.stringify([source, isStrict])
  return { key: createHash('sha256').update(json).digest('base64'), source, isStrict, charCount: json.length }
}

/** @param id must exist. Errors: INVALID_SCHEMA if a reference is missing, as after an interrupted restore. */
export function storedSource(state: RegistryState, id: number): KeyedSource {
  return STORED_SOURCES.getOrInsertComputed(state.schema(id)!, (schema) => keyedSource(state.sourceOf(schema), false))
}
