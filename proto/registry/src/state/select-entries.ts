/** Selects a part of a registry that is usable by itself. */
import type { RegistryEntry } from './entries.ts'
import type { RegistryState, VersionInfo } from './registry-state.ts'

/** Returns the entries of these versions, of all that they reference directly or indirectly, and of their schemas. */
export function entriesOfVersions(state: RegistryState, versions: Iterable<VersionInfo>): RegistryEntry[] {
  const entries: RegistryEntry[] = []
  const ids = new Set<number>()
  const reached = new Set(versions)
  for (const { subject, version, id, deleted } of reached) {
    entries.push({ kind: 'version', subject, version, value: { id, deleted } })
    const schema = state.schema(id)
    if (schema === undefined || ids.has(id)) continue
    ids.add(id)
    entries.push({ kind: 'schema', id, value: schema })
    for (const referenced of schema.references.flatMap((each) => state.version(each) ?? [])) reached.add(referenced)
  }
  return entries
}
