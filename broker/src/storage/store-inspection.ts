/**
 * Reads every row of a key-value store, and compares the rows with the store's digest and checkpoint. Changes nothing.
 *
 * A release before 0.4.0 writes rows without updating the digest. It also adds the id of its start to the store and not
 * to the checkpoint, which distinguishes its writes from corruption.
 */
import { storedRuns } from './incarnations.ts'
import { type PersistentStore, StoreError } from './key-value-store.ts'
import type { StoreCheckpoint } from './store-checkpoint.ts'
import {
  DIGEST_KEY,
  decodeDigest,
  EMPTY_DIGEST,
  type StoreDigest,
  UNSYNCED_PREFIX,
  withRowChanged,
} from './store-digest.ts'

export type StoreCondition =
  /**
   * - `intact`: every row is as it was written.
   * - `groups-incomplete`: only rows of groups differ, as they may after a power loss.
   * - `unverified`: an earlier release has written last, so missing and outdated rows cannot be detected.
   *
   * `digest` is that of the rows that were found.
   */
  | { readonly kind: 'intact' | 'groups-incomplete' | 'unverified'; readonly digest: StoreDigest }
  /** Any row may be missing or outdated. */
  | { readonly kind: 'corrupt'; readonly reason: string }

const LOOKUP_COUNT = 1024
/** Of the rows of groups, which can be millions, about one per block of a table file is looked up. */
const GROUP_LOOKUP_INTERVAL = 16
const ALL_KEYS = { from: '', to: '\uffff' }

/**
 * Errors: StoreError if the disk fails.
 * @param wasUsed whether a broker is known to have run on this data directory.
 */
export async function inspectStore(
  store: PersistentStore,
  checkpoint: StoreCheckpoint | null,
  wasUsed: boolean,
): Promise<StoreCondition> {
  try {
    return await compareRows(store, checkpoint, wasUsed)
  } catch (error) {
    if (error instanceof StoreError && error.code === 'STORE_VALUE_CORRUPT') return corrupt(error.message)
    throw error
  }
}

async function compareRows(
  store: PersistentStore,
  checkpoint: StoreCheckpoint | null,
  wasUsed: boolean,
): Promise<StoreCondition> {
  const row = await store.get(DIGEST_KEY)
  const stored = row === null ? EMPTY_DIGEST : decodeDigest(row)
  if (checkpoint !== null && stored.sequence < checkpoint.sequence)
    return corrupt(`it has ${stored.sequence} of the ${checkpoint.sequence} writes that were synced`)
  const lastRun = (await storedRuns(store)).at(-1)
  if (lastRun === undefined && wasUsed) return corrupt("it has no record of the broker's earlier starts")
  const sums = await digestOfRows(store)
  if (sums === null) return corrupt('a row cannot be found by its key')
  const digest = { ...sums, sequence: stored.sequence }
  if (digest.syncedSum === stored.syncedSum)
    return { kind: digest.unsyncedSum === stored.unsyncedSum ? 'intact' : 'groups-incomplete', digest }
  const hasEarlierReleaseRun = checkpoint !== null && lastRun !== undefined && !checkpoint.runs.includes(lastRun)
  if (row === null || hasEarlierReleaseRun) return { kind: 'unverified', digest }
  return corrupt('its rows do not match their digest')
}

/** Returns null if a lookup misses a row. Lookups use LevelDB's indexes and Bloom filters, which a scan does not test. */
async function digestOfRows(store: PersistentStore): Promise<StoreDigest | null> {
  let digest = EMPTY_DIGEST
  let groupRowCount = 0
  const rows: (readonly [string, Buffer])[] = []
  const findsRows = async (): Promise<boolean> => {
    const found = await store.getMany(rows.map(([key]) => key))
    return rows.splice(0).every(([, value], index) => found[index]?.equals(value))
  }
  for await (const row of store.iterate(ALL_KEYS)) {
    if (row[0] !== DIGEST_KEY) digest = withRowChanged(digest, row[0], null, row[1])
    if (row[0].startsWith(UNSYNCED_PREFIX) && groupRowCount++ % GROUP_LOOKUP_INTERVAL !== 0) continue
    if (rows.push(row) >= LOOKUP_COUNT && !(await findsRows())) return null
  }
  return (await findsRows()) ? digest : null
}

function corrupt(reason: string): StoreCondition {
  return { kind: 'corrupt', reason }
}
