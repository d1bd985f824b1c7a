/** Writes the manifests of a new snapshot, and makes it the current one. */

import { type Checkpoint, checkpointSummary } from '../checkpoint.ts'
import { currentSnapshot, type Snapshot, type TableMetadata } from '../metadata.ts'
import { type DataFile, dataFileRecord } from './data-file.ts'
import { ownFileAt } from './file-names.ts'
import {
  DATA_CONTENT,
  DELETE_CONTENT,
  ENTRY_STATUS,
  type ManifestEntry,
  type ManifestFile,
} from './manifest-schemas.ts'
import {
  currentManifests,
  liveFileCount,
  readLiveEntries,
  type SnapshotDraft,
  writeManifest,
  writeManifestList,
} from './manifests.ts'
import { withSpec } from './partition-spec.ts'
import type { TableContext } from './table-context.ts'

export interface SnapshotContent {
  readonly operation: 'append' | 'replace' | 'delete' | 'overwrite'
  readonly checkpoint: Checkpoint
  readonly added: readonly DataFile[]
  /** New position delete files. */
  readonly deleteFiles?: readonly DataFile[]
  /** The parent's manifests that may stay as they are. */
  readonly manifests: readonly ManifestFile[]
  /** The entries of the parent's other manifests that stay in the table, and those that do not. */
  readonly kept: readonly ManifestEntry[]
  readonly removed: readonly ManifestEntry[]
}

/** The totals in a summary that a manifest list does not provide. */
const TOTAL_NAMES = ['total-files-size', 'total-position-deletes', 'total-equality-deletes'] as const
type Totals = Record<(typeof TOTAL_NAMES)[number], number>

const MANIFEST_ENTRY_COUNT_MAX = 4096
/** Manifests with this many entries are not merged. */
const LARGE_MANIFEST_ENTRY_COUNT = 512
/** Ids stay below 2^48, so that every JSON parser reads them exactly. */
const SNAPSHOT_ID_DIGIT_COUNT = 12

export async function addSnapshot(
  context: TableContext,
  baseVersion: number,
  base: TableMetadata,
  content: SnapshotContent,
): Promise<TableMetadata> {
  const metadata = content.added.reduce((each, { partition }) => withSpec(each, Object.keys(partition)), base)
  const snapshotId = Number.parseInt(context.randomId().slice(0, SNAPSHOT_ID_DIGIT_COUNT), 16) + 1
  const sequenceNumber = metadata['last-sequence-number'] + 1
  const draft: SnapshotDraft = { baseVersion, metadata, snapshotId, sequenceNumber }
  const manifests = await writeManifests(context, draft, content)
  const parent = currentSnapshot(metadata)
  // Readers reject a history whose times decrease.
  const timestampMs = Math.max(context.nowMs(), metadata['last-updated-ms'] + 1)
  const snapshot: Snapshot = {
    'snapshot-id': snapshotId,
    ...(parent === null ? {} : { 'parent-snapshot-id': parent['snapshot-id'] }),
    'sequence-number': sequenceNumber,
    'timestamp-ms': timestampMs,
    'manifest-list': await writeManifestList(context, draft, manifests),
    'schema-id': metadata['current-schema-id'],
    summary: summaryOf(content, manifests, await totalsOf(context, metadata)),
  }
  const reference = { 'snapshot-id': snapshotId }
  return {
    ...metadata,
    'last-sequence-number': sequenceNumber,
    'last-updated-ms': timestampMs,
    'current-snapshot-id': snapshotId,
    snapshots: [...metadata.snapshots, snapshot],
    refs: { ...metadata.refs, main: { ...metadata.refs?.['main'], ...reference, type: 'branch' } },
    'snapshot-log': [...(metadata['snapshot-log'] ?? []), { ...reference, 'timestamp-ms': timestampMs }],
  }
}

/** Returns all manifests of the snapshot. */
async function writeManifests(
  context: TableContext,
  draft: SnapshotDraft,
  { added, deleteFiles = [], manifests, kept, removed }: SnapshotContent,
): Promise<ManifestFile[]> {
  const merged = manifestsToMerge(manifests, context.limits.mergeCount)
  const inherited = { snapshot_id: draft.snapshotId, sequence_number: null, file_sequence_number: null }
  const entries: ManifestEntry[] = [
    ...added.map((file) => ({
      status: ENTRY_STATUS.added,
      ...inherited,
      data_file: dataFileRecord(context.url, file),
    })),
    ...deleteFiles.map((file) => ({
      status: ENTRY_STATUS.added,
      ...inherited,
      data_file: { ...dataFileRecord(context.url, file), content: DELETE_CONTENT.position },
    })),
    ...removed.map((entry) => ({
      ...entry,
      status: ENTRY_STATUS.deleted,
      snapshot_id: draft.snapshotId,
      // Bounds would keep values of deleted rows.
      data_file: { ...entry.data_file, lower_bounds: null, upper_bounds: null },
    })),
    ...kept,
    ...(await Promise.all(merged.map((manifest) => readLiveEntries(context, manifest)))).flat(),
  ]
  const written: ManifestFile[] = []
  for (const group of groupEntries(entries)) written.push(await writeManifest(context, draft, group))
  return [...written, ...manifests.filter((manifest) => !merged.includes(manifest))]
}

/** Divides entries among manifests, each of which has one spec, and either data files or delete files. */
function groupEntries(entries: readonly ManifestEntry[]): ManifestEntry[][] {
  const groups: ManifestEntry[][] = []
  const open = new Map<string, ManifestEntry[]>()
  for (const entry of entries) {
    const kind = [entry.data_file.content, ...Object.keys(entry.data_file.partition)].join()
    let group = open.get(kind)
    if (group === undefined || group.length === MANIFEST_ENTRY_COUNT_MAX) {
      group = []
      groups.push(group)
      open.set(kind, group)
    }
    group.push(entry)
  }
  return groups
}

/**
 * Chooses the manifests that the new one absorbs: those of a size class that it would fill. An entry is thus rewritten
 * once per class. The manifests of other engines may have other specs and fields, and are left alone.
 */
function manifestsToMerge(manifests: readonly ManifestFile[], mergeCount: number): ManifestFile[] {
  const own = manifests.filter(({ manifest_path }) => ownFileAt(manifest_path) !== null)
  const kindOf = ({ content, partition_spec_id }: ManifestFile): string => `${content} ${partition_spec_id}`
  for (let min = 1; min < LARGE_MANIFEST_ENTRY_COUNT; min *= mergeCount) {
    const end = Math.min(min * mergeCount, LARGE_MANIFEST_ENTRY_COUNT)
    const sameClass = own.filter((manifest) => liveFileCount(manifest) >= min && liveFileCount(manifest) < end)
    for (const sameKind of Map.groupBy(sameClass, kindOf).values()) {
      if (sameKind.length >= mergeCount) return sameKind
    }
  }
  return []
}

/** Returns the totals of the current snapshot. They are optional in its summary, so other engines may omit them. */
async function totalsOf(context: TableContext, metadata: TableMetadata): Promise<Totals> {
  const summary = currentSnapshot(metadata)?.summary
  const stated = TOTAL_NAMES.map((name) => Number(summary?.[name]))
  if (stated.every(Number.isSafeInteger)) {
    return Object.fromEntries(TOTAL_NAMES.map((name, index) => [name, stated[index]])) as Totals
  }
  const totals = { 'total-files-size': 0, 'total-position-deletes': 0, 'total-equality-deletes': 0 }
  for (const manifest of await currentManifests(context, metadata)) {
    for (const { data_file: file } of await readLiveEntries(context, manifest)) {
      totals['total-files-size'] += file.file_size_in_bytes
      if (file.content === DELETE_CONTENT.position) totals['total-position-deletes'] += file.record_count
      if (file.content === DELETE_CONTENT.equality) totals['total-equality-deletes'] += file.record_count
    }
  }
  return totals
}

function summaryOf(
  { operation, checkpoint, added, deleteFiles = [], removed }: SnapshotContent,
  manifests: readonly ManifestFile[],
  parentTotals: Totals,
): Record<string, string> {
  const addedBytes = sum([...added, ...deleteFiles], ({ sizeBytes }) => sizeBytes)
  const removedBytes = sum(removed, ({ data_file }) => data_file.file_size_in_bytes)
  const dataManifests = manifests.filter(({ content }) => content === DATA_CONTENT)
  const removedData = removed.filter(({ data_file }) => data_file.content === DATA_CONTENT)
  const removedDeletes = removed.filter(({ data_file }) => data_file.content !== DATA_CONTENT)
  const deletes = {
    'added-delete-files': deleteFiles.length,
    'added-position-deletes': sum(deleteFiles, ({ rowCount }) => rowCount),
    'removed-delete-files': removedDeletes.length,
    'removed-position-deletes': sum(removedDeletes, ({ data_file }) => data_file.record_count),
  }
  const removals = {
    'deleted-data-files': removedData.length,
    'deleted-records': sum(removedData, ({ data_file }) => data_file.record_count),
    'removed-files-size': removedBytes,
  }
  const counts = {
    'added-data-files': added.length,
    'added-records': sum(added, ({ rowCount }) => rowCount),
    'added-files-size': addedBytes,
    ...(removed.length === 0 ? {} : removals),
    ...(deleteFiles.length + removedDeletes.length === 0 ? {} : deletes),
    'total-data-files': sum(dataManifests, liveFileCount),
    'total-records': sum(dataManifests, (manifest) => manifest.added_rows_count + manifest.existing_rows_count),
    'total-delete-files': sum(manifests, liveFileCount) - sum(dataManifests, liveFileCount),
    ...parentTotals,
    'total-position-deletes':
      parentTotals['total-position-deletes'] + deletes['added-position-deletes'] - deletes['removed-position-deletes'],
    'total-files-size': parentTotals['total-files-size'] + addedBytes - removedBytes,
  }
  const texts = Object.entries(counts).map(([name, count]) => [name, String(count)])
  return { operation, ...Object.fromEntries(texts), ...checkpointSummary(checkpoint) }
}

function sum<Item>(items: readonly Item[], countOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + countOf(item), 0)
}
