/** Lets the fixed columns of an appended export follow their fields through the versions registered since. */
import { subjectOf } from '@stratalog/registry'
import { withVersionOrder } from '../columnar/derive-type.ts'
import { ownerOf } from '../columnar/match-fields.ts'
import { JSON_TYPE, sourceOf, type TableField, type TableStruct, type TableType } from '../columnar/table-type.ts'
import type { SchemaLoader } from '../schemas/schema-loader.ts'
import { loadVersions, mergeVersions } from '../schemas/version-types.ts'
import type { FileForm } from '../sinks/file-format.ts'

/** Names and types stay as they are. Errors: those of the registry. */
export async function followVersions(
  form: FileForm,
  loader: SchemaLoader,
  topics: readonly { readonly topic: string }[],
): Promise<FileForm> {
  const columns = form.schema.fields
  const knownIds = columns.flatMap(({ history }) => history?.schemaId ?? [])
  if (knownIds.length === 0) return form
  const names = new Set(columns.flatMap(({ history }) => history?.keys.map(ownerOf) ?? []))
  const before = columns.map((column): TableField => ({ ...column, type: column.dataType ?? JSON_TYPE }))
  let merged: TableStruct = { kind: 'struct', fields: before }
  for (const { topic } of topics) {
    const orders = await loader.versionOrders(subjectOf(topic, 'value'), knownIds)
    const ids = orders.flatMap((order) => order.slice(order.findIndex((id) => knownIds.includes(id)) + 1))
    merged = mergeVersions(await loadVersions(loader, ids, names), orders, withVersionOrder(merged, orders))
  }
  const fields = columns.map((column, index) => {
    const { field, history, type } = followed(before[index]!, merged.fields[index]!)
    return { ...column, field, history, dataType: column.dataType && type }
  })
  return { ...form, schema: { ...form.schema, fields } }
}

function followed(field: TableField, merged: TableField): TableField {
  if (field.history === undefined) return field
  const source = sourceOf(merged) === field.name ? undefined : sourceOf(merged)
  return { ...field, field: source, history: merged.history, type: followedType(field.type, merged.type) }
}

/** A merge keeps the positions of the fields. */
function followedType(type: TableType, merged: TableType): TableType {
  if (type.kind === 'list' && merged.kind === 'list')
    return { ...type, element: followedType(type.element, merged.element) }
  if (type.kind === 'map' && merged.kind === 'map') return { ...type, value: followedType(type.value, merged.value) }
  if (type.kind !== 'struct' || merged.kind !== 'struct') return type
  return { ...type, fields: type.fields.map((field, index) => followed(field, merged.fields[index]!)) }
}
