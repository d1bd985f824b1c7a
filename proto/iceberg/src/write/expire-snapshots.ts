/** Removes old snapshots from the metadata, with everything that only they need. A sweep deletes their files later. */
import { currentSnapshot, type SnapshotReference, snapshotIdText, type TableMetadata } from '../metadata.ts'

/**
 * Keeps the latest `countMax` snapshots unless they were replaced before `replacedSinceMs`, and all that a tag or a
 * branch names. The age counts from the replacement, because until then a query may have begun to read the snapshot.
 */
export function expireSnapshots(metadata: TableMetadata, replacedSinceMs: number, countMax: number): TableMetadata {
  const current = currentSnapshot(metadata)
  const named = [...Object.values(metadata.refs ?? {}), ...(current === null ? [] : [current])]
  const ordered = metadata.snapshots.toSorted((a, b) => a['sequence-number'] - b['sequence-number']).slice(-countMax)
  const recent = ordered.filter((_, index) => (ordered[index + 1]?.['timestamp-ms'] ?? Infinity) >= replacedSinceMs)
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
