/**
 * Decides the restore of entries from a backup. It adds what the registry lacks and keeps what it has, so it can be
 * repeated. An id or version that the registry uses for another schema is a conflict, because records would be decoded
 * with the wrong schema.
 */
import { registryError } from '../registry-error.ts'
import { type Decision, decided } from './commands.ts'
import type { RegistryEntry } from './entries.ts'
import type { RegistryState } from './registry-state.ts'

const RESTORE_ORDER: readonly RegistryEntry['kind'][] = ['sequence', 'schema', 'version', 'config', 'mode']

/** Sorts entries so that they can be restored in several commands. The sequence is first, which reserves the ids. */
export function inRestoreOrder(entries: Iterable<RegistryEntry>): RegistryEntry[] {
  return [...entries].sort((a, b) => RESTORE_ORDER.indexOf(a.kind) - RESTORE_ORDER.indexOf(b.kind))
}

/** Errors: SCHEMA_REQUEST_REJECTED. */
export function decideRestore(state: RegistryState, entries: readonly RegistryEntry[]): Decision {
  const restoredIds = new Set(entries.flatMap((entry) => (entry.kind === 'schema' && entry.value ? entry.id : [])))
  const missing = inRestoreOrder(entries).filter((entry) => isMissing(state, entry, restoredIds))
  const lastId = entries.reduce((max, entry) => Math.max(max, greatestIdOf(entry)), 0)
  if (lastId <= state.sequence.lastId) return decided(missing)
  return decided([{ kind: 'sequence', value: { ...state.sequence, lastId } }, ...missing])
}

function greatestIdOf(entry: RegistryEntry): number {
  if (entry.kind === 'sequence') return entry.value.lastId
  return entry.kind === 'schema' ? entry.id : 0
}

function isMissing(state: RegistryState, entry: RegistryEntry, restoredIds: ReadonlySet<number>): boolean {
  if (entry.value === null) throw registryError('notPermitted', 'A restore cannot delete entries')
  switch (entry.kind) {
    case 'schema': {
      const existing = state.schema(entry.id)
      if (existing === undefined || existing.digest === entry.value.digest) return existing === undefined
      throw registryError(
        'notPermitted',
        `Schema ${entry.id} cannot be restored: the registry has another schema with that id`,
      )
    }
    case 'version': {
      const { id } = entry.value
      const name = `Version ${entry.version} of subject '${entry.subject}'`
      if (state.schema(id) === undefined && !restoredIds.has(id)) {
        throw registryError('notPermitted', `${name} cannot be restored: schema ${id} is missing`)
      }
      const existing = state.version(entry)
      if (existing === undefined || existing.id === id) return existing === undefined
      throw registryError('notPermitted', `${name} cannot be restored with schema ${id}: it has schema ${existing.id}`)
    }
    case 'config':
      return state.ownConfig(entry.subject) === undefined
    case 'mode':
      return state.ownMode(entry.subject) === undefined
    case 'sequence':
      return false
  }
}
