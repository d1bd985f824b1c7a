/**
 * The row `local/repair`, which says that the store was rebuilt at startup and may lack the state of replicas. It is
 * removed once that state is restored, so that a crash cannot interrupt the repair.
 */
import type { KeyValueStore, StoreOperation } from './key-value-store.ts'

const KEY = 'local/repair'

export interface RepairMarker {
  /** What was wrong with the store; null if it was only written by a release without a digest. */
  readonly corruption: string | null
}

export async function readRepairMarker(store: KeyValueStore): Promise<RepairMarker | null> {
  const row = await store.get(KEY)
  return row === null ? null : (JSON.parse(row.toString()) as RepairMarker)
}

/** Returns the operation that stores the marker, or removes it if it is null. */
export function repairMarkerRow(marker: RepairMarker | null): StoreOperation {
  return marker === null
    ? { kind: 'delete', key: KEY }
    : { kind: 'put', key: KEY, value: Buffer.from(JSON.stringify(marker)) }
}
