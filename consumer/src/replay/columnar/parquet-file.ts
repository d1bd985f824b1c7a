/**
 * Writes encoded row groups as a Parquet file. The package hyparquet-writer encodes the page headers, the levels and the
 * footer. Its own row writer is not used, because it needs a whole row group as JavaScript values, which takes several
 * times the memory and time.
 */
import zlib from 'node:zlib'
import { VERSION } from '@stratalog/proto'
import type { ParquetWriter } from 'hyparquet-writer'
import type { ByteTarget } from '../sinks/record-encoder.ts'
import type { PageFunctions, ParquetColumn, RowGroupContext } from './parquet-column.ts'
import type { SchemaElement } from './parquet-schema.ts'
import { missingFormatPackage } from './table-writer.ts'

export type ParquetCodec = 'none' | 'snappy' | 'gzip' | 'zstd'
export type ParquetModule = typeof import('hyparquet-writer') & PageFunctions

const CODECS = { none: 'UNCOMPRESSED', snappy: 'SNAPPY', gzip: 'GZIP', zstd: 'ZSTD' } as const
const COMPRESSORS = {
  GZIP: (bytes: Uint8Array): Uint8Array => zlib.gzipSync(bytes),
  ZSTD: (bytes: Uint8Array): Uint8Array => zlib.zstdCompressSync(bytes),
}
/** Parquet's Java library ignores the statistics of a file whose writer is not named in this form. */
const CREATED_BY = `stratalog version ${VERSION} (build ${VERSION})`
const INITIAL_BUFFER_BYTES = 4096

/** Errors: UNSUPPORTED_FORMAT if the optional package is not installed. */
export async function loadParquet(hint?: string): Promise<ParquetModule> {
  const fail = missingFormatPackage('parquet', 'hyparquet-writer', hint)
  return {
    ...(await import('hyparquet-writer').catch(fail)),
    ...(await import('hyparquet-writer/src/datapage.js').catch(fail)),
    ...(await import('hyparquet-writer/src/encoding.js').catch(fail)),
  }
}

export class ParquetFile {
  /** What the columns of its row groups are encoded with. */
  readonly encoding: Omit<RowGroupContext, 'sizeBytes'>
  readonly #file: ParquetWriter

  constructor(parquet: ParquetModule, target: ByteTarget, schema: SchemaElement[], codecName: ParquetCodec) {
    const codec = CODECS[codecName]
    const writer = writerInto(parquet, target)
    this.#file = new parquet.ParquetWriter({ writer, schema, compressors: COMPRESSORS, createdBy: CREATED_BY })
    const compressPage = this.#file.compressors[codec] ?? ((bytes) => bytes)
    // In a sparse table, most pages have only nulls, and each call of a compressor has a high fixed cost.
    const emptyPage = compressPage(new Uint8Array())
    const compress = (bytes: Uint8Array): Uint8Array => (bytes.length === 0 ? emptyPage : compressPage(bytes))
    this.encoding = { functions: parquet, codec, compress }
  }

  get schema(): readonly SchemaElement[] {
    return this.#file.schema
  }

  get rowGroups(): Readonly<ParquetWriter['row_groups']> {
    return this.#file.row_groups
  }

  /** The bytes that were written so far. */
  get sizeBytes(): number {
    return this.#file.writer.offset
  }

  /** @param columns in the order of the schema. They cannot be used afterwards. */
  writeRowGroup(columns: readonly ParquetColumn[], rowCount: number): void {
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
  }

  /** Writes the footer. */
  finish(): void {
    // The target is synchronous, so there is no promise to wait for.
    void this.#file.finish()
  }
}

/** Returns a hyparquet-writer buffer that is flushed to the target after each row group. */
function writerInto(parquet: ParquetModule, target: ByteTarget): ParquetWriter['writer'] {
  const writer = new parquet.ByteWriter(INITIAL_BUFFER_BYTES)
  const flush = (): void => {
    if (writer.index === 0) return
    target.write(writer.getBytes())
    writer.index = 0
  }
  return Object.assign(writer, { flush, finish: flush })
}
