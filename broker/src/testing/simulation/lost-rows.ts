/** The ways in which the key-value store of a stopped broker loses synced rows without reporting an error. */
import type { Random } from 'raft-ts/testing'
import { DIGEST_KEY, UNSYNCED_PREFIX } from '../../storage/store-digest.ts'
import { MemoryStore } from '../disk/memory-store.ts'

/**
 * Returns the store after the loss; null if the loss would affect only rows of groups, and so no vote.
 * @param older an earlier state of the store.
 */
export function withRowsLost(store: MemoryStore, older: MemoryStore, random: Random): MemoryStore | null {
  const current = store.durableRows
  const rows = new Map(current)
  const revert = (key: string, source: ReadonlyMap<string, Buffer>): void => {
    const value = source.get(key)
    if (value === undefined) rows.delete(key)
    else rows.set(key, value)
  }
  const keys = [...new Set([...current.keys(), ...older.durableRows.keys()])].sort()
  // All rows revert if the end of LevelDB's log or its whole directory is lost, and some if a block is.
  const prefix = random.pick(['', '', '', 'raft/', 'meta/topic/', 'meta/'])
  const fraction = random.pick([0.2, 0.5, 1])
  const source = random.chance(0.5) ? older.durableRows : new Map<string, Buffer>()
  for (const key of keys) if (key.startsWith(prefix) && random.chance(fraction)) revert(key, source)
  const isChanged = (key: string): boolean => String(rows.get(key)) !== String(current.get(key))
  const hasEffect = keys.some((key) => key !== DIGEST_KEY && !key.startsWith(UNSYNCED_PREFIX) && isChanged(key))
  return hasEffect ? new MemoryStore(rows) : null
}
