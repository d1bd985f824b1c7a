/** Reads a table's current rows the way an Iceberg reader does: through its manifests, and with columns matched by id. */

import assert from 'node:assert/strict'
import { zstdDecompressSync } from 'node:zlib'
import { currentSchema, keyOfPath, loadHead, type TableStorage } from '@stratalog/iceberg'
import { currentManifests, type DataFileRecord, readLiveEntries } from '@stratalog/iceberg/write'
import { parquetMetadata } from 'hyparquet'
import { storedRows } from '../../replay/test/schema-export.ts'

export type Row = Record<string, unknown>

const DECOMPRESSORS = { ZSTD: (bytes: Uint8Array): Uint8Array => zstdDecompressSync(bytes) }

export async function liveFiles(storage: TableStorage): Promise<DataFileRecord[]> {
  const head = await loadHead(storage.store)
  const manifests = head === null ? [] : await currentManifests(storage, head.metadata)
  const entries = await Promise.all(manifests.map((manifest) => readLiveEntries(storage, manifest)))
  return entries.flat().map(({ data_file }) => data_file)
}

/** The rows are sorted by partition and offset. Decimals, dates and times are their stored integers. */
export async function readTable(storage: TableStorage): Promise<Row[]> {
  const files = await liveFiles(storage)
  const head = await loadHead(storage.store)
  const fields = head === null ? [] : currentSchema(head.metadata).fields
  const rows: Row[] = []
  const deleted = new Set<string>()
  for (const { file_path } of files.filter(({ content }) => content !== 0)) {
    const deletes = await storedRows(await storage.store.get(keyOfPath(storage, file_path)), DECOMPRESSORS)
    for (const row of deletes) deleted.add(`${row['file_path']} ${row['pos']}`)
  }
  for (const { file_path, record_count, file_size_in_bytes } of files.filter(({ content }) => content === 0)) {
    const bytes = await storage.store.get(keyOfPath(storage, file_path))
    const { schema } = parquetMetadata(new Uint8Array(bytes).buffer)
    const names = new Map(schema.map(({ field_id, name }) => [field_id, name]))
    const stored = await storedRows(bytes, DECOMPRESSORS)
    assert.deepEqual([stored.length, bytes.length], [record_count, file_size_in_bytes])
    for (const row of stored.filter((_, position) => !deleted.has(`${file_path} ${position}`))) {
      rows.push(Object.fromEntries(fields.map(({ id, name }) => [name, names.has(id) ? row[names.get(id)!] : null])))
    }
  }
  return rows.sort(
    (a, b) => Number(a['_partition_id']) - Number(b['_partition_id']) || Number(a['_offset']) - Number(b['_offset']),
  )
}
