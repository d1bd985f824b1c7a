/** Plans the restore of a schema registry: selects the saved entries, and finds those that the target lacks. Pure. */
import { isDeepStrictEqual } from 'node:util'
import type { BackupManifest } from '@stratalog/bucket/backup'
import { DEAD_SUFFIX, isStratalogError } from '@stratalog/proto'
import { subjectOf } from '@stratalog/registry'
import {
  decide,
  entriesOfVersions,
  INT32_MAX,
  inRestoreOrder,
  keyOfEntry,
  RECOVERY_ID_GAP,
  type RegistryEntry,
  RegistryState,
  type VersionInfo,
} from '@stratalog/registry/state'

export interface SavedSchemas {
  readonly current: RegistryState
  /** Schemas that the cluster had deleted permanently, newest first. Empty unless deleted records are restored. */
  readonly deleted: readonly RegistryState[]
  readonly source: Pick<BackupManifest, 'clusterId' | 'foundingId'>
  /** Whether the source may have issued further ids after it last saved the registry, as with tiered history. */
  readonly hasUnsavedIds: boolean
  /** Whether a backup was taken without its registry, so that only its records show the ids to reserve. */
  readonly lacksRegistry: boolean
}

export interface PlannedSchemas extends SavedSchemas {
  /** Null selects the whole registry. Without any subject, the saved ids are only reserved. */
  readonly subjects: ReadonlySet<string> | null
  /** The selected part of `current`. */
  readonly selected: RegistryState
}

export interface SchemaChanges {
  /** The entries to import, in order. */
  readonly entries: readonly RegistryEntry[]
  /** Names the entries that the target has with another value. */
  readonly kept: readonly string[]
}

export function subjectsOfTopics(topics: readonly string[]): Set<string> {
  // A dead letter has the key and value of its job.
  const names = topics.flatMap((name) =>
    name.endsWith(DEAD_SUFFIX) ? [name, name.slice(0, -DEAD_SUFFIX.length)] : name,
  )
  return new Set(names.flatMap((name) => [subjectOf(name, 'key'), subjectOf(name, 'value')]))
}

export function planSchemas(saved: SavedSchemas, subjects: ReadonlySet<string> | null): PlannedSchemas {
  const { current } = saved
  if (subjects === null) return { ...saved, subjects, selected: current }
  const settings = [...current.entries()].filter(
    (entry) =>
      entry.kind === 'sequence' ||
      ((entry.kind === 'config' || entry.kind === 'mode') && entry.subject !== null && subjects.has(entry.subject)),
  )
  const selected = RegistryState.of([...entriesOfVersions(current, versionsOf(current, subjects)), ...settings])
  return { ...saved, subjects, selected }
}

/**
 * Errors: SCHEMA_REQUEST_REJECTED if the target uses a selected id or version for another schema.
 * @param target is modified, and then equals the registry after the restore.
 * @param skipsIds whether to reserve ids above the saved ones.
 * @param usedId the ids up to this one are reserved too.
 */
export function schemaChanges(
  plan: PlannedSchemas,
  target: RegistryState,
  skipsIds: boolean,
  usedId: number,
): SchemaChanges {
  const { current, selected, deleted, subjects } = plan
  const kept = keptNames(selected, target)
  const lastId = skipsIds ? Math.min(INT32_MAX, current.sequence.lastId + RECOVERY_ID_GAP) : usedId
  const reservation: RegistryEntry[] = lastId > 0 ? [{ kind: 'sequence', value: { lastId, recoveryCount: 0 } }] : []
  const entries = addEntries(target, [...reservation, ...selected.entries()])
  for (const state of deleted) {
    for (const version of versionsOf(state, subjects)) entries.push(...addDeletedSchema(target, state, version))
  }
  return { entries: inRestoreOrder(entries), kept }
}

/** Returns the saved schemas that the target lacks, or has another schema in place of. */
export function unmatchedVersions({ current, deleted }: SavedSchemas, target: RegistryState): VersionInfo[] {
  return [current, ...deleted].flatMap((state) =>
    versionsOf(state, null).filter(({ id }) => !hasSchema(target, state, id)),
  )
}

/** Applies the entries that the target lacks, and returns them. Errors: SCHEMA_REQUEST_REJECTED. */
function addEntries(target: RegistryState, entries: readonly RegistryEntry[]): RegistryEntry[] {
  // The brokers check the size, because the restored settings may raise its limit.
  const context = { sizeBytesMax: Number.POSITIVE_INFINITY, recoveryCount: 0 }
  const added = [...decide(target, { type: 'restore', entries }, context).entries]
  for (const entry of added) target.apply(entry)
  return added
}

/** A subject that was created again has reused its version numbers. The old schema then gets the next free one. */
function addDeletedSchema(target: RegistryState, state: RegistryState, saved: VersionInfo): RegistryEntry[] {
  if (hasSchema(target, state, saved.id) && target.versionsWithId(saved.id).length > 0) return []
  const isTaken = target.version(saved) !== undefined
  const version = isTaken ? target.versions(saved.subject, true).at(-1)!.version + 1 : saved.version
  try {
    return addEntries(target, entriesOfVersions(state, [{ ...saved, version }]))
  } catch (error) {
    if (!isStratalogError(error, 'SCHEMA_REQUEST_REJECTED')) throw error
    return []
  }
}

function keptNames(selected: RegistryState, target: RegistryState): string[] {
  const existing = new Map(Array.from(target.entries(), (entry) => [keyOfEntry(entry), entry.value]))
  return selected.sortedEntries().flatMap((entry) => {
    const value = existing.get(keyOfEntry(entry))
    if (value === undefined || entry.kind === 'sequence' || isDeepStrictEqual(value, entry.value)) return []
    if (entry.kind === 'schema') return `GUID and metadata of schema ${entry.id}`
    if (entry.kind === 'version') return `deletion state of ${entry.subject} version ${entry.version}`
    return `${entry.kind === 'config' ? 'configuration' : 'mode'} of ${entry.subject ?? 'the registry'}`
  })
}

function hasSchema(target: RegistryState, source: RegistryState, id: number): boolean {
  return target.schema(id)?.digest === source.schema(id)?.digest
}

/** Includes soft-deleted versions. @param subjects null for all. */
function versionsOf(state: RegistryState, subjects: ReadonlySet<string> | null): VersionInfo[] {
  return [...(subjects ?? state.subjects())].flatMap((subject) => state.versions(subject, true))
}
