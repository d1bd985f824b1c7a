/**
 * The columns of a topic's table. The Iceberg schema is their only definition, so that changes by other engines are
 * followed. A table property adds what Iceberg's types cannot express.
 */
import { currentSchema, type IcebergField, jsonProperty, type TableMetadata } from '@stratalog/iceberg'
import { TIMESTAMP_FIELD_ID } from '@stratalog/iceberg/write'
import { isJsonObject } from '@stratalog/proto/exact-json'
import type { FieldHistory, FieldRole } from '../../replay/columnar/table-type.ts'

export interface FieldNote {
  /** The field's name in the records, if it differs. */
  readonly field?: string | undefined
  /** Set for a string that is JSON text. */
  readonly json?: true | undefined
  /**
   * Absent if the type is that of a schema.
   * - `inferred`: from plain JSON values;
   * - `declared`: by `table.fields`;
   * - `whole`: the column is not a field, but holds the values that are not objects.
   */
  readonly origin?: 'inferred' | 'declared' | 'whole' | undefined
  readonly role?: FieldRole | undefined
  readonly history?: FieldHistory | undefined
  /** The attributes of its `TableType` that Iceberg's type lacks. */
  readonly type?: Readonly<Record<string, unknown>> | undefined
  /** The id of the successor of a column that is no longer written. */
  readonly replacedBy?: number | undefined
  /** Only for {@link TABLE_NOTE_ID}: the current revision, and the one below which all files are outdated. */
  readonly revision?: number | undefined
  readonly rewriteBelow?: number | undefined
  /** Only for {@link TABLE_NOTE_ID}: the Avro and Protobuf schemas that the columns were merged from. */
  readonly schemaIds?: readonly number[] | undefined
  /** Only for {@link TABLE_NOTE_ID}: ids with which keys began while no schema had them. Such keys are never decoded. */
  readonly unknownKeyIds?: readonly number[] | undefined
  /** Only for {@link TABLE_NOTE_ID}: how new files are partitioned, as in `table.partition.by`. Default: by day. */
  readonly partitionBy?: string | undefined
}

/** Plain JSON. */
export interface TableColumns {
  /** Includes the built-in columns. */
  readonly fields: readonly IcebergField[]
  readonly lastColumnId: number
  /** By field id. */
  readonly notes: Readonly<Record<number, FieldNote>>
}

export const NOTES_PROPERTY = 'stratalog.fields'
/** Has the notes of a table that release 0.3.0 must not use. */
export const NOTES_V2_PROPERTY = 'stratalog.fields-v2'
/** The note with this id describes the rows as a whole. */
export const TABLE_NOTE_ID = 0
export const REST_FIELD_ID = 6
/** In a row's cells. */
export const KEY_INDEX = 3
export const REST_INDEX = 5
/** The columns that Debezium's envelope adds. */
export const POSITION_FIELD = '_source_position'
export const UNAVAILABLE_FIELD = '_unavailable'
export const SOURCE_FIELD = '_source_table'
/** Bounds the memory and the metadata for a topic in which many records have a schema of their own. */
export const SCHEMA_COUNT_MAX = 1000

/** In the order of a row's cells. */
export const BUILT_IN_FIELDS: readonly IcebergField[] = [
  // Iceberg reserves `_partition`, the name in a replay, and Spark cannot read a column that has it.
  { id: 1, name: '_partition_id', required: false, type: 'int' },
  { id: 2, name: '_offset', required: false, type: 'long' },
  { id: TIMESTAMP_FIELD_ID, name: '_timestamp', required: false, type: 'timestamptz' },
  { id: 4, name: '_key', required: false, type: 'string' },
  { id: 5, name: '_headers', required: false, type: 'string', doc: 'JSON' },
  { id: REST_FIELD_ID, name: '_rest', required: false, type: 'string', doc: 'JSON: whatever fits no other column' },
]

export const BUILT_IN_COLUMNS: TableColumns = {
  fields: BUILT_IN_FIELDS,
  lastColumnId: BUILT_IN_FIELDS.length,
  notes: {},
}

export function isBuiltIn({ id }: IcebergField): boolean {
  return id <= BUILT_IN_FIELDS.length
}

export function lacksFieldColumns({ fields }: TableColumns): boolean {
  return fields.every(
    (field) => isBuiltIn(field) || [POSITION_FIELD, UNAVAILABLE_FIELD, SOURCE_FIELD].includes(field.name),
  )
}

/** Errors: OBJECT_CORRUPT. */
export function columnsOfTable(metadata: TableMetadata): TableColumns {
  return {
    fields: currentSchema(metadata).fields,
    lastColumnId: metadata['last-column-id'],
    notes: jsonProperty(
      metadata,
      NOTES_V2_PROPERTY in metadata.properties ? NOTES_V2_PROPERTY : NOTES_PROPERTY,
      isJsonObject,
    ),
  }
}

export function schemaIdsOf({ notes }: TableColumns): readonly number[] {
  return notes[TABLE_NOTE_ID]?.schemaIds ?? []
}

/** Keeps the lowest ids, which a registry assigns first. */
export function withUnknownKeyIds(columns: TableColumns, ids: readonly number[]): TableColumns {
  if (ids.length === 0) return columns
  const note = columns.notes[TABLE_NOTE_ID]
  const all = [...new Set([...(note?.unknownKeyIds ?? []), ...ids])].sort((a, b) => a - b)
  const unknownKeyIds = all.slice(0, SCHEMA_COUNT_MAX)
  return { ...columns, notes: { ...columns.notes, [TABLE_NOTE_ID]: { ...note, unknownKeyIds } } }
}

export function isSameColumns(first: TableColumns, second: TableColumns): boolean {
  return JSON.stringify([first.fields, first.notes]) === JSON.stringify([second.fields, second.notes])
}
