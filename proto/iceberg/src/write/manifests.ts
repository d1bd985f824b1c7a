/** Reads and writes manifests and manifest lists. */

import { objectCorrupt } from '@stratalog/bucket'
import {
  currentSchema,
  currentSnapshot,
  FORMAT_VERSION,
  type IcebergField,
  type IcebergType,
  type PartitionField,
  type Snapshot,
  snapshotIdText,
  type TableMetadata,
} from '../metadata.ts'
import { keyOfPath, type TableStorage, tableMismatch } from '../table-location.ts'
import { decodeAvroFile, encodeAvroFile } from './avro-file.ts'
import { manifestKey, manifestListKey } from './file-names.ts'
import {
  DATA_CONTENT,
  ENTRY_STATUS,
  MANIFEST_LIST_SCHEMA,
  type ManifestEntry,
  type ManifestFile,
  manifestSchema,
  type PartitionSummary,
} from './manifest-schemas.ts'
import { findSpec, type PartitionValue } from './partition-spec.ts'
import type { TableContext } from './table-context.ts'

/** A snapshot whose files are being written. */
export interface SnapshotDraft {
  readonly baseVersion: number
  /** Has the snapshot's schema. */
  readonly metadata: TableMetadata
  readonly snapshotId: number
  readonly sequenceNumber: number
}

export function liveFileCount(manifest: ManifestFile): number {
  return manifest.added_files_count + manifest.existing_files_count
}

/** Returns the current snapshot's manifests that have live files. */
export async function currentManifests(storage: TableStorage, metadata: TableMetadata): Promise<ManifestFile[]> {
  const snapshot = currentSnapshot(metadata)
  return snapshot === null ? [] : (await readManifestList(storage, snapshot)).filter((each) => liveFileCount(each) > 0)
}

/** Errors: OBJECT_CORRUPT; those of the store. */
export async function readManifestList(storage: TableStorage, snapshot: Snapshot): Promise<ManifestFile[]> {
  const path = snapshot['manifest-list']
  return (await readAvroFile<Record<string, unknown> | null>(storage, path)).map((record) => {
    // Iceberg's Java library used other names for three fields before its release 1.5.
    const manifest = {
      added_files_count: record?.['added_data_files_count'],
      existing_files_count: record?.['existing_data_files_count'],
      deleted_files_count: record?.['deleted_data_files_count'],
      ...record,
    } as ManifestFile
    const counts = [manifest.added_files_count, manifest.existing_files_count]
    if (typeof manifest.manifest_path === 'string' && counts.every(Number.isSafeInteger)) return manifest
    throw objectCorrupt(path, 'an entry lacks the path or the file counts of its manifest')
  })
}

/**
 * Returns the files that the manifest has not deleted, as entries that another manifest can take over.
 * Errors: OBJECT_CORRUPT; those of the store.
 */
export async function readLiveEntries(storage: TableStorage, manifest: ManifestFile): Promise<ManifestEntry[]> {
  const path = manifest.manifest_path
  const entries = await readAvroFile<ManifestEntry>(storage, path)
  if (entries.some((entry) => typeof entry?.data_file?.file_path !== 'string')) {
    throw objectCorrupt(path, 'an entry lacks the path of its file')
  }
  const live = entries.filter(({ status }) => status !== ENTRY_STATUS.deleted)
  // Avro does not detect a missing last block, and a sweep would delete the files of its entries.
  if (live.length !== liveFileCount(manifest)) {
    throw objectCorrupt(path, `it has ${live.length} live files instead of ${liveFileCount(manifest)}`)
  }
  return live.map((entry) => ({
    status: ENTRY_STATUS.existing,
    snapshot_id: entry.snapshot_id ?? manifest.added_snapshot_id,
    sequence_number: entry.sequence_number ?? manifest.sequence_number,
    file_sequence_number: entry.file_sequence_number ?? manifest.sequence_number,
    data_file: entry.data_file,
  }))
}

/** @param entries at least one, all with the same partition fields, whose spec the draft has. */
export async function writeManifest(
  { store, url, randomId }: TableContext,
  { baseVersion, metadata, snapshotId, sequenceNumber }: SnapshotDraft,
  entries: readonly ManifestEntry[],
): Promise<ManifestFile> {
  const key = manifestKey(baseVersion, randomId())
  const names = Object.keys(entries[0]!.data_file.partition)
  const { content } = entries[0]!.data_file
  const spec = findSpec(metadata, names)!
  const columns = spec.fields.map((field, index) => {
    return { id: field['field-id'], name: names[index]!, type: partitionTypeOf(metadata, field) }
  })
  const header = {
    schema: JSON.stringify(currentSchema(metadata)),
    'schema-id': String(metadata['current-schema-id']),
    'partition-spec': JSON.stringify(spec.fields),
    'partition-spec-id': String(spec['spec-id']),
    'format-version': String(FORMAT_VERSION),
    content: content === DATA_CONTENT ? 'data' : 'deletes',
  }
  const bytes = encodeAvroFile(manifestSchema(columns), header, entries)
  await store.put(key, bytes)
  const withStatus = (wanted: number): ManifestEntry[] => entries.filter(({ status }) => status === wanted)
  const rowCountOf = (status: number): number =>
    withStatus(status).reduce((sum, { data_file }) => sum + data_file.record_count, 0)
  const { added, existing, deleted } = ENTRY_STATUS
  return {
    manifest_path: `${url}/${key}`,
    manifest_length: bytes.length,
    partition_spec_id: spec['spec-id'],
    content,
    sequence_number: sequenceNumber,
    min_sequence_number: Math.min(sequenceNumber, ...withStatus(existing).map((entry) => entry.sequence_number!)),
    added_snapshot_id: snapshotId,
    added_files_count: withStatus(added).length,
    existing_files_count: withStatus(existing).length,
    deleted_files_count: withStatus(deleted).length,
    added_rows_count: rowCountOf(added),
    existing_rows_count: rowCountOf(existing),
    deleted_rows_count: rowCountOf(deleted),
    partitions: columns.map(({ name, type }) =>
      summarizePartitions(
        type,
        entries.map(({ data_file }) => data_file.partition[name] ?? null),
      ),
    ),
  }
}

/** Returns the list's path. */
export async function writeManifestList(
  { store, url, randomId }: TableContext,
  { baseVersion, metadata, snapshotId, sequenceNumber }: SnapshotDraft,
  manifests: readonly ManifestFile[],
): Promise<string> {
  const key = manifestListKey(baseVersion, randomId())
  const parent = currentSnapshot(metadata)
  const header = {
    'snapshot-id': String(snapshotId),
    'parent-snapshot-id': parent === null ? 'null' : snapshotIdText(parent),
    'sequence-number': String(sequenceNumber),
    'format-version': String(FORMAT_VERSION),
  }
  await store.put(key, encodeAvroFile(MANIFEST_LIST_SCHEMA, header, manifests))
  return `${url}/${key}`
}

async function readAvroFile<Item>(storage: TableStorage, path: string): Promise<Item[]> {
  return decodeAvroFile<Item>(await storage.store.get(keyOfPath(storage, path)), path)
}

/** Returns the Iceberg type of the field's values. Errors: TABLE_MISMATCH if another engine has dropped its source. */
function partitionTypeOf(metadata: TableMetadata, field: PartitionField): string {
  if (field.transform === 'day') return 'date'
  if (!/^(identity|truncate)/.test(field.transform)) return 'int'
  const type = findType(currentSchema(metadata).fields, field['source-id'])
  if (typeof type === 'string') return type
  throw tableMismatch(metadata.location, `no longer has the source column of its partition field ${field.name}`)
}

function summarizePartitions(type: string, values: readonly PartitionValue[]): PartitionSummary {
  const sorted = values
    .filter((value) => value !== null)
    .map((value) => (typeof value === 'string' ? Buffer.from(value) : BigInt(value)))
    .sort((a, b) => (typeof a === 'bigint' ? Number(a - (b as bigint)) : a.compare(b as Buffer)))
  return {
    contains_null: sorted.length < values.length,
    contains_nan: false,
    lower_bound: encodeBound(type, sorted[0]),
    upper_bound: encodeBound(type, sorted.at(-1)),
  }
}

function encodeBound(type: string, value: Buffer | bigint | undefined): Buffer | null {
  if (typeof value !== 'bigint') return value ?? null
  if (type === 'boolean') return Buffer.of(Number(value))
  const bytes = Buffer.alloc(8)
  bytes.writeBigInt64LE(value)
  return type === 'int' || type === 'date' ? bytes.subarray(0, 4) : bytes
}

function findType(fields: readonly IcebergField[], wantedId: number): IcebergType | null {
  for (const { id, type } of fields) {
    if (id === wantedId) return type
    const nested = typeof type === 'object' && type.type === 'struct' ? findType(type.fields, wantedId) : null
    if (nested !== null) return nested
  }
  return null
}
