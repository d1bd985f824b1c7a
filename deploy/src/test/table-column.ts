/** Reads one column of a table from its files. */
import { zstdDecompressSync } from 'node:zlib'
import { openStore } from '@stratalog/bucket'
import { checkLocation, keyOfPath, loadHead, parseTableLocation, type TableGap } from '@stratalog/iceberg'
import { currentManifests, readLiveEntries } from '@stratalog/iceberg/write'
import { parquetReadObjects } from 'hyparquet'

export interface TableColumn {
  /** As text, and sorted. */
  readonly values: readonly string[]
  readonly gaps: readonly TableGap[]
}

const DECOMPRESSORS = { ZSTD: (bytes: Uint8Array): Uint8Array => zstdDecompressSync(bytes) }

/** A table that does not exist yet has no values. */
export async function readTableColumn(location: string, name: string): Promise<TableColumn> {
  const { bucket, url } = parseTableLocation(location)
  const storage = { store: openStore(bucket), url }
  try {
    const head = await loadHead(storage.store)
    if (head === null) return { values: [], gaps: [] }
    const values: string[] = []
    for (const manifest of await currentManifests(storage, head.metadata)) {
      for (const { data_file } of await readLiveEntries(storage, manifest)) {
        const file = new Uint8Array(await storage.store.get(keyOfPath(storage, data_file.file_path))).buffer
        const rows = await parquetReadObjects({ file, columns: [name], compressors: DECOMPRESSORS })
        values.push(...rows.map((row) => String(row[name])))
      }
    }
    return { values: values.sort(), gaps: checkLocation(storage, head).gaps }
  } finally {
    await storage.store.close()
  }
}
