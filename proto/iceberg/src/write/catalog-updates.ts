/**
 * Derives what another Iceberg catalog needs to have a table's current state. No side effects.
 * Source: open-api/rest-catalog-open-api.yaml of Apache Iceberg.
 *
 * The catalog numbers schemas itself, so their ids differ from the table's. It numbers partition specs as a writer does.
 */
import {
  currentSchema,
  fieldIdsOf,
  type IcebergSchema,
  type Snapshot,
  snapshotIdText,
  type TableMetadata,
  typeText,
} from '../metadata.ts'

/** What the catalog's `updateTable` receives. */
export interface CatalogCommit {
  readonly requirements: readonly object[]
  readonly updates: readonly object[]
  /** Whether it leaves an expired snapshot, which another commit must remove unless the catalog drops it itself. */
  readonly isPartial: boolean
}

/** Has the state that a writer has given the catalog's table. Any other state is the result of a foreign commit. */
const STATE_PROPERTY = 'stratalog.mirrored'
/** Catalogs refuse a snapshot that is a minute older than their last commit. */
const SNAPSHOT_AGE_MS_MAX = 50_000
const COPIED_PROPERTIES = ['stratalog.topic', 'stratalog.diverged']

/** The metadata with which the table is registered. It lets the catalog delete only its own metadata files. */
export function registeredMetadata(table: TableMetadata): TableMetadata {
  const main = table.refs?.['main']
  const properties = {
    ...copiedProperties(table, stateOf(table)),
    'gc.enabled': 'false',
    'write.metadata.delete-after-commit.enabled': 'true',
    'write.metadata.previous-versions-max': '10',
  }
  return { ...table, properties, refs: main === undefined ? {} : { main }, 'metadata-log': [] }
}

/** Returns why a writer must not update the catalog's table; null if it may. */
export function catalogConflict(catalog: TableMetadata, table: TableMetadata): string | null {
  if (catalog['table-uuid'] !== table['table-uuid']) return `is another table, at ${catalog.location}`
  const state = catalog.properties[STATE_PROPERTY]
  if (state === undefined) return 'was not registered by a writer'
  const hasOtherRefs = Object.keys(catalog.refs ?? {}).some((name) => name !== 'main')
  return state !== stateOf(catalog) || hasOtherRefs ? 'was changed by another engine' : null
}

/** Returns null if the catalog is current. */
export function catalogCommit(catalog: TableMetadata, table: TableMetadata): CatalogCommit | null {
  const updates: object[] = []
  const schemas = [...catalog.schemas]
  const schemaIdOf = (schema: IcebergSchema): number => {
    const known = schemas.find((each) => schemaKeyOf(each) === schemaKeyOf(schema))
    if (known !== undefined) return known['schema-id']
    const added = { ...schema, 'schema-id': Math.max(...schemas.map((each) => each['schema-id'])) + 1 }
    schemas.push(added)
    updates.push({ action: 'add-schema', schema: added, 'last-column-id': table['last-column-id'] })
    return added['schema-id']
  }
  const snapshots = table.snapshots
    .filter((snapshot) => snapshot['sequence-number'] > catalog['last-sequence-number'])
    .sort((a, b) => a['sequence-number'] - b['sequence-number'])
    .map((snapshot): Snapshot => {
      const schema = table.schemas.find((each) => each['schema-id'] === snapshot['schema-id'])
      const timestampMs = Math.max(snapshot['timestamp-ms'], catalog['last-updated-ms'] - SNAPSHOT_AGE_MS_MAX)
      return { ...snapshot, 'timestamp-ms': timestampMs, 'schema-id': schemaIdOf(schema ?? currentSchema(table)) }
    })
  const schemaId = schemaIdOf(currentSchema(table))
  if (schemaId !== catalog['current-schema-id']) updates.push({ action: 'set-current-schema', 'schema-id': schemaId })
  const keptIds = new Set(table.snapshots.map(snapshotIdText))
  const expired = catalog.snapshots.filter((snapshot) => !keptIds.has(snapshotIdText(snapshot)))
  // Nessie lists only its current snapshot, drops that when it gets another, and refuses to remove any.
  const removed = expired.filter(
    (each) => snapshots.length === 0 || !isSameId(each['snapshot-id'], currentIdOf(catalog)),
  )
  updates.push(...specUpdates(catalog, table), ...snapshotUpdates(catalog, table, snapshots, removed))
  const properties = copiedProperties(table, stateOf({ ...table, 'current-schema-id': schemaId }))
  if (Object.entries(properties).some(([name, value]) => catalog.properties[name] !== value))
    updates.push({ action: 'set-properties', updates: properties })
  const requirements = [
    { type: 'assert-table-uuid', uuid: table['table-uuid'] },
    { type: 'assert-ref-snapshot-id', ref: 'main', 'snapshot-id': currentIdOf(catalog) },
    { type: 'assert-current-schema-id', 'current-schema-id': catalog['current-schema-id'] },
    { type: 'assert-default-spec-id', 'default-spec-id': catalog['default-spec-id'] },
  ]
  return updates.length === 0 ? null : { requirements, updates, isPartial: removed.length < expired.length }
}

function specUpdates(catalog: TableMetadata, table: TableMetadata): object[] {
  const knownIds = catalog['partition-specs'].map((spec) => spec['spec-id'])
  const added = table['partition-specs'].filter((spec) => !knownIds.includes(spec['spec-id']))
  const specId = table['default-spec-id']
  return [
    ...added.map((spec) => ({ action: 'add-spec', spec })),
    ...(specId === catalog['default-spec-id'] ? [] : [{ action: 'set-default-spec', 'spec-id': specId }]),
  ]
}

function snapshotUpdates(
  catalog: TableMetadata,
  table: TableMetadata,
  added: readonly Snapshot[],
  removed: readonly Snapshot[],
): object[] {
  const moveMain = (id: unknown): object => ({
    action: 'set-snapshot-ref',
    'ref-name': 'main',
    type: 'branch',
    'snapshot-id': id,
  })
  const currentId = currentIdOf(table)
  const isMoved = currentId !== null && !isSameId(currentId, currentIdOf(catalog))
  return [
    ...added.map((snapshot) => ({ action: 'add-snapshot', snapshot })),
    ...(isMoved ? [moveMain(currentId)] : []),
    ...removed.map((snapshot) => ({ action: 'remove-snapshots', 'snapshot-ids': [snapshot['snapshot-id']] })),
  ]
}

function isSameId(left: unknown, right: unknown): boolean {
  return JSON.stringify(left) === JSON.stringify(right)
}

function currentIdOf(metadata: TableMetadata): unknown {
  const id = metadata['current-snapshot-id'] ?? -1
  return id === -1 ? null : id
}

function stateOf(metadata: TableMetadata): string {
  const { 'current-schema-id': schemaId, 'default-spec-id': specId, 'last-sequence-number': sequenceNumber } = metadata
  return JSON.stringify([currentIdOf(metadata), sequenceNumber, schemaId, specId])
}

function copiedProperties({ properties }: TableMetadata, state: string): Record<string, string> {
  const copied = Object.entries(properties).filter(([name]) => COPIED_PROPERTIES.includes(name))
  return { ...Object.fromEntries(copied), [STATE_PROPERTY]: state }
}

/** Is equal for equal schemas, however the catalog spells them. */
function schemaKeyOf({ fields }: IcebergSchema): string {
  const columns = fields.map(({ name, type, required, doc }) => [
    name,
    typeText(type).replace(/, (?=\d+\))/g, ','),
    required,
    doc,
  ])
  return JSON.stringify([fieldIdsOf(fields), columns])
}
