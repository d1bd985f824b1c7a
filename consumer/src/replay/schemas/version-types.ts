/** Merges the versions of a topic's schemas, so that a path finds its field in each of them. */
import { type PayloadCodec, type RecordSchema, ValueError } from '@stratalog/registry'
import { withLimitedLeaves, withVersionOrder } from '../columnar/derive-type.ts'
import type { TableStruct } from '../columnar/table-type.ts'
import type { VersionOrders } from '../columnar/version-order.ts'
import { mergeRows, NO_COLUMNS, rowColumnsOf } from './row-types.ts'
import type { SchemaLoader } from './schema-loader.ts'

export interface SchemaVersion {
  readonly id: number
  readonly codec: PayloadCodec
}

/**
 * Omits the schemas that are missing or invalid. Errors: those of the registry.
 * @param names of the Protobuf messages that are wanted.
 */
export async function loadVersions(
  loader: SchemaLoader,
  ids: readonly number[],
  names: ReadonlySet<string | null>,
): Promise<SchemaVersion[]> {
  const versions: SchemaVersion[] = []
  for (const id of ids) {
    const schema = await loader.fetch(id)
    if (!('kind' in schema)) versions.push(...codecsOf(schema, names).map((codec) => ({ id, codec })))
  }
  return versions
}

export function mergeVersions(
  versions: readonly SchemaVersion[],
  orders: VersionOrders,
  existing: TableStruct = NO_COLUMNS,
): TableStruct {
  return versions.reduce((merged, { id, codec }) => {
    const rows = rowColumnsOf(codec.type, id).map((row) => withVersionOrder(row, orders))
    return withLimitedLeaves(mergeRows(merged, rows, 'text')) as TableStruct
  }, existing)
}

/** Returns the Protobuf messages that have one of the names, or else the schema's first or only type. */
function codecsOf(schema: RecordSchema, names: ReadonlySet<string | null>): PayloadCodec[] {
  const found = [...names].map((name) => (name === null ? null : (schema.parsed.messageIndexesOf?.(name) ?? null)))
  const indexes = found.filter((each) => each !== null)
  try {
    return indexes.length === 0 ? [schema.codec()] : indexes.map((each) => schema.codec(each))
  } catch (error) {
    // A Protobuf file may have no message.
    if (error instanceof ValueError) return []
    throw error
  }
}
