/** Checks each version against Iceberg's rules, the table's limits and the previous version. */
import { currentSchema, currentSnapshot, type TableHead, type TableMetadata } from '@stratalog/iceberg'
import type { TableInspector } from '@stratalog/iceberg/testing'
import type { TableLimits } from '@stratalog/iceberg/write'
import { ownFileAt } from '@stratalog/iceberg/write'
import { isChangeInProgress, isOutdated } from '../../columns/revisions.ts'
import { columnsOfTable, type TableColumns } from '../../columns/table-columns.ts'
import { check } from './sim-world.ts'

/** Manifests have size classes up to this number of entries. */
const LARGE_MANIFEST_ENTRY_COUNT = 512

function idOf(reference: { readonly 'snapshot-id': unknown }): string {
  return JSON.stringify(reference['snapshot-id'])
}

export class MetadataChecker {
  readonly #inspector: TableInspector
  readonly #limits: TableLimits
  readonly #retentionMs: number
  /** The snapshot id and the sequence number with which each data file was added. */
  readonly #origins = new Map<string, string>()
  /** The first manifest of each data file. */
  readonly #addingManifests = new Map<string, string>()
  /** The time of each snapshot's child. */
  readonly #replacedAtMs = new Map<string, number>()
  readonly #foreignKeysOfChange = new Set<string>()
  #lastChange: TableColumns | null = null

  constructor(inspector: TableInspector, limits: TableLimits, retentionMs: number) {
    this.#inspector = inspector
    this.#limits = limits
    this.#retentionMs = retentionMs
  }

  checkVersion(previous: TableHead | null, { metadata }: TableHead, isForeign: boolean): void {
    this.#checkReferences(metadata)
    if (previous === null) return
    const before = previous.metadata
    const fields = currentSchema(metadata).fields.map(({ id, name }) => `${id} ${name}`)
    const [earlier, columns] = [columnsOfTable(before), columnsOfTable(metadata)]
    for (const { id, name } of earlier.fields) {
      const isReplaced = (earlier.notes[id]?.replacedBy ?? columns.notes[id]?.replacedBy) !== undefined
      // A table without files replaces a column within one version.
      if (currentSnapshot(before) === null && columns.fields.some((field) => field.name === name)) continue
      check(isReplaced || fields.includes(`${id} ${name}`), 'columns-kept', () => `${name} is not in ${fields}`)
    }
    this.#checkRevisions(metadata, columns, isForeign)
    if (metadata['last-sequence-number'] !== before['last-sequence-number']) this.#checkSnapshot(metadata, isForeign)
    if (!isForeign) this.#checkExpiry(before, metadata)
  }

  /** Once a change of columns is complete, the replaced ones are gone, so no file may still depend on them. */
  #checkRevisions(metadata: TableMetadata, columns: TableColumns, isForeign: boolean): void {
    const snapshot = currentSnapshot(metadata)
    const keys = snapshot === null ? [] : this.#inspector.contentOf(snapshot).entries.map(({ key }) => key)
    if (isChangeInProgress(columns)) {
      this.#lastChange = columns
      // The other engine copies the replaced columns too.
      for (const key of keys) if (ownFileAt(key) === null) this.#foreignKeysOfChange.add(key)
    }
    const change = this.#lastChange
    if (isChangeInProgress(columns) || change === null || isForeign) return
    for (const key of keys) {
      const layout = ownFileAt(key)?.layout
      const isOld = layout === undefined ? this.#foreignKeysOfChange.has(key) : isOutdated(change, layout, () => null)
      check(!isOld, 'replaced-values-moved', () => key)
    }
  }

  #checkReferences(metadata: TableMetadata): void {
    const { snapshots, schemas, refs = {}, 'snapshot-log': log = [], 'metadata-log': versions = [] } = metadata
    const ids = snapshots.map(idOf)
    for (const reference of [...Object.values(refs), ...log]) {
      check(ids.includes(idOf(reference)), 'references-resolve', () => `snapshot ${idOf(reference)} is missing`)
    }
    for (const { 'schema-id': id } of snapshots) {
      const isFound = schemas.some((schema) => schema['schema-id'] === id)
      check(isFound, 'references-resolve', () => `schema ${id} is missing`)
    }
    for (const entries of [log, versions]) {
      const times = [...entries.map((entry) => entry['timestamp-ms']), metadata['last-updated-ms']]
      const isOrdered = times.every((timeMs, index) => timeMs >= (times[index - 1] ?? timeMs))
      check(isOrdered, 'times-ordered', () => String(times))
    }
  }

  #checkSnapshot(metadata: TableMetadata, isForeign: boolean): void {
    const snapshot = currentSnapshot(metadata)!
    const { entries, manifestCount } = this.#inspector.contentOf(snapshot)
    this.#replacedAtMs.set(JSON.stringify(snapshot['parent-snapshot-id']), snapshot['timestamp-ms'])
    for (const { key, isAdded, manifest, snapshotId, sequenceNumber } of entries) {
      const origin = this.#origins.get(key) ?? `${idOf(snapshot)} ${snapshot['sequence-number']}`
      check(origin === `${snapshotId} ${sequenceNumber}`, 'file-origin-kept', () => `${key} was added by ${origin}`)
      this.#origins.set(key, origin)
      const addedIn = this.#addingManifests.get(key) ?? manifest
      check(isAdded === (addedIn === manifest), 'file-added-once', () => `${key} is in ${addedIn} and ${manifest}`)
      this.#addingManifests.set(key, addedIn)
    }
    if (isForeign) return
    const stated = ['total-data-files', 'total-records', 'total-files-size'].map((name) => snapshot.summary?.[name])
    const rowCount = entries.reduce((sum, { rows }) => sum + rows.length, 0)
    const totals = [entries.length, rowCount, entries.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)]
    check(String(stated) === String(totals), 'totals-exact', () => `${stated} instead of ${totals}`)
    const { mergeCount } = this.#limits
    const classCount = Math.ceil(Math.log(LARGE_MANIFEST_ENTRY_COUNT) / Math.log(mergeCount))
    // In addition to the classes: the new manifest, and that of the other engine.
    check(manifestCount <= classCount * (mergeCount - 1) + 2, 'metadata-bounded', () => `${manifestCount} manifests`)
  }

  #checkExpiry(before: TableMetadata, after: TableMetadata): void {
    const { snapshotCount, versionCount } = this.#limits
    const { snapshots, refs = {}, 'metadata-log': versions = [] } = after
    const isBounded = snapshots.length < snapshotCount + Math.max(1, Object.keys(refs).length)
    check(isBounded && versions.length < versionCount, 'metadata-bounded', () => `${snapshots.length} snapshots`)
    for (const name of Object.keys(before.refs ?? {})) check(name in refs, 'tags-kept', () => name)
    const ids = snapshots.map(idOf)
    for (const expired of before.snapshots.filter((snapshot) => !ids.includes(idOf(snapshot)))) {
      const later = [...before.snapshots, ...snapshots].filter(
        (each) => each['sequence-number'] > expired['sequence-number'],
      )
      const isOld = this.#replacedAtMs.get(idOf(expired))! < after['last-updated-ms'] - this.#retentionMs
      check(isOld || new Set(later.map(idOf)).size >= snapshotCount, 'retention-kept', () => idOf(expired))
    }
  }
}
