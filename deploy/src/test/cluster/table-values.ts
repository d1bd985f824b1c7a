/** Reads the table of a topic of plain text from its directory. */
import { openStore } from '@stratalog/bucket'
import { checkLocation, keyOfPath, loadHead, parseTableLocation, type TableGap } from '@stratalog/iceberg'
import { currentManifests, readLiveEntries } from '@stratalog/iceberg/write'
import { nodeZstd } from '@stratalog/proto/records'
import { parquetReadObjects } from 'hyparquet'

export interface TableValues {
  /** Sorted. */
  readonly values: readonly string[]
  readonly gaps: readonly TableGap[]
}

const DECOMPRESSORS = { ZSTD: (bytes: Uint8Array): Uint8Array => nodeZstd().zstdDecompressSync(bytes) }

export async function readTableValues(directory: string): Promise<TableValues> {
  const { bucket, url } = parseTableLocation(directory)
  const storage = { store: openStore(bucket), url }
  const head = await loadHead(storage.store)
  if (head === null) return { values: [], gaps: [] }
  const values: string[] = []
  for (const manifest of await currentManifests(storage, head.metadata)) {
    for (const { data_file } of await readLiveEntries(storage, manifest)) {
      const file = new Uint8Array(await storage.store.get(keyOfPath(storage, data_file.file_path))).buffer
      const rows = await parquetReadObjects({ file, columns: ['value'], compressors: DECOMPRESSORS })
      values.push(...rows.map(({ value }) => String(value)))
    }
  }
  return { values: values.sort(), gaps: checkLocation(storage, head).gaps }
}
