/**
 * Writes a table as a Parquet file, one row group at a time. The package hyparquet-writer encodes the page headers, the
 * levels and the footer. Its own row writer is not used, because it needs a whole row group as JavaScript values, which
 * takes several times the memory and time.
 */
import { gzipSync } from 'node:zlib'
import { nodeZstd } from '@stratalog/proto/records'
import type { ParquetWriter } from 'hyparquet-writer'
import type { ByteTarget } from '../sinks/record-encoder.ts'
import type { PageFunctions } from './parquet-column.ts'
import { ParquetRowGroup } from './parquet-row-group.ts'
import { parquetSchema } from './parquet-schema.ts'
import type { TableField, TableValue } from './table-type.ts'
import { isRowGroupFull, loadFormatPackage, type TableWriter } from './table-writer.ts'

export type ParquetCodec = 'none' | 'snappy' | 'gzip' | 'zstd'

type ParquetModule = typeof import('hyparquet-writer') & PageFunctions

const CODECS = { none: 'UNCOMPRESSED', snappy: 'SNAPPY', gzip: 'GZIP', zstd: 'ZSTD' } as const
const COMPRESSORS = {
  GZIP: (bytes: Uint8Array): Uint8Array => gzipSync(bytes),
  ZSTD: (bytes: Uint8Array): Uint8Array => nodeZstd().zstdCompressSync(bytes),
}

/** Returns a factory for writers. Errors: UNSUPPORTED_FORMAT if the optional package is not installed. */
export async function loadParquetWriter(): Promise<
  (target: ByteTarget, columns: readonly TableField[], codec: ParquetCodec) => TableWriter
> {
  const parquet = await loadFormatPackage('parquet', 'hyparquet-writer', async () => ({
    ...(await import('hyparquet-writer')),
    ...(await import('hyparquet-writer/src/datapage.js')),
    ...(await import('hyparquet-writer/src/encoding.js')),
  }))
  return (target, columns, codec) => new ParquetTableWriter(parquet, target, columns, codec)
}

class ParquetTableWriter implements TableWriter {
  readonly #file: ParquetWriter
  readonly #createRowGroup: () => ParquetRowGroup
  #rowGroup: ParquetRowGroup | null = null

  constructor(parquet: ParquetModule, target: ByteTarget, columns: readonly TableField[], codecName: ParquetCodec) {
    const codec = CODECS[codecName]
    this.#file = new parquet.ParquetWriter({
      writer: writerInto(parquet, target),
      schema: parquetSchema(columns),
      compressors: COMPRESSORS,
      createdBy: 'stratalog replay',
    })
    const compress = this.#file.compressors[codec] ?? ((bytes) => bytes)
    this.#createRowGroup = () => new ParquetRowGroup(columns, { functions: parquet, codec, compress })
  }

  add(row: readonly TableValue[]): void {
    this.#rowGroup ??= this.#createRowGroup()
    this.#rowGroup.add(row)
    if (isRowGroupFull(this.#rowGroup.rowCount, this.#rowGroup.sizeBytes)) this.#writeRowGroup(this.#rowGroup)
  }

  finish(): void {
    if (this.#rowGroup !== null) this.#writeRowGroup(this.#rowGroup)
    // The target is synchronous, so there is no promise to wait for.
    void this.#file.finish()
  }

  #writeRowGroup({ columns, rowCount }: ParquetRowGroup): void {
    const file = this.#file
    const start = file.writer.offset
    const written = columns.map((column) => column.writeTo(file.writer))
    const chunks = written.map(({ chunk }) => chunk)
    file.row_groups.push({
      columns: chunks,
      total_byte_size: chunks.reduce((sum, chunk) => sum + chunk.meta_data!.total_uncompressed_size, 0n),
      num_rows: BigInt(rowCount),
      total_compressed_size: BigInt(file.writer.offset - start),
    })
    file.num_rows += BigInt(rowCount)
    file.pendingIndexes.push(...written)
    void file.writer.flush?.()
    this.#rowGroup = null
  }
}

/** Returns a hyparquet-writer buffer that is flushed to the target after each row group. */
function writerInto(parquet: ParquetModule, target: ByteTarget): ParquetWriter['writer'] {
  const writer = new parquet.ByteWriter(1024 * 1024)
  const flush = (): void => {
    if (writer.index === 0) return
    target.write(writer.getBytes())
    writer.index = 0
  }
  return Object.assign(writer, { flush, finish: flush })
}
