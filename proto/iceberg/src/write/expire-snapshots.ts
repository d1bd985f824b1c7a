/** Removes old snapshots from the metadata, with everything that only they need. A sweep deletes their files later. */
import {
  currentSnapshot,
  type Snapshot,
  type SnapshotReference,
  snapshotIdText,
  type TableMetadata,
} from '../metadata.ts'

/** Each snapshot has the offsets of all partitions and may have its own schema, so their number bounds no size. */
const HISTORY_BYTES_MAX = 4 * 1024 * 1024

/**
 * Keeps the latest `countMax` snapshots unless they were replaced before `replacedSinceMs`, and all that a tag or a
 * branch names. The age counts from the replacement, because until then a query may have begun to read the snapshot.
 */
export function expireSnapshots(metadata: TableMetadata, replacedSinceMs: number, countMax: number): TableMetadata {
  const current = currentSnapshot(metadata)
  const named = [...Object.values(metadata.refs ?? {}), ...(current === null ? [] : [current])]
  const latest = latestSnapshots(metadata, countMax)
  const isNew = (snapshot: Snapshot | undefined): boolean => (snapshot?.['timestamp-ms'] ?? Infinity) >= replacedSinceMs
  // After a rollback, or with branches, a snapshot's child is not the next one in sequence.
  const parentIds = new Set(latest.filter(isNew).map((snapshot) => JSON.stringify(snapshot['parent-snapshot-id'])))
  const recent = latest.filter((snapshot, index) => isNew(latest[index + 1]) || parentIds.has(snapshotIdText(snapshot)))
  const keptIds = new Set([...named, ...recent].map(snapshotIdText))
  const isKept = (reference: SnapshotReference): boolean => keptIds.has(snapshotIdText(reference))
  const snapshots = metadata.snapshots.filter(isKept)
  const schemaIds = new Set([metadata['current-schema-id'], ...snapshots.map((snapshot) => snapshot['schema-id'])])
  const { 'snapshot-log': log = [], statistics = [], 'partition-statistics': partitionStatistics = [] } = metadata
  return {
    ...metadata,
    schemas: metadata.schemas.filter((schema) => schemaIds.has(schema['schema-id'])),
    snapshots,
    // A log with a hole would resolve a time in that hole to the wrong snapshot.
    'snapshot-log': log.slice(log.findLastIndex((entry) => !isKept(entry)) + 1),
    statistics: statistics.filter(isKept),
    'partition-statistics': partitionStatistics.filter(isKept),
  }
}

/** Returns as many snapshots as the limits allow, oldest first. */
function latestSnapshots({ snapshots, schemas }: TableMetadata, countMax: number): Snapshot[] {
  const ordered = snapshots.toSorted((a, b) => a['sequence-number'] - b['sequence-number']).slice(-countMax)
  const uncounted = new Map(schemas.map((schema) => [schema['schema-id'], schema]))
  let bytes = 0
  const lastExcluded = ordered.findLastIndex((snapshot) => {
    const schemaId = snapshot['schema-id'] ?? -1
    bytes += JSON.stringify([snapshot, uncounted.get(schemaId)]).length
    uncounted.delete(schemaId)
    return bytes > HISTORY_BYTES_MAX
  })
  return ordered.slice(lastExcluded + 1)
}
