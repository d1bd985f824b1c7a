/**
 * Merges data files that the writer created with the same Parquet schema. It copies the levels and physical values of
 * each column without assembling rows, so no value is converted. The package hyparquet decodes the pages.
 */
import { objectCorrupt } from '@stratalog/bucket'
import type { DataFile, SmallFile } from '@stratalog/iceberg/write'
import { bufferOf, invariant, messageOf } from '@stratalog/proto'
import { nodeZstd } from '@stratalog/proto/records'
import { integerOfBytes } from '@stratalog/registry'
import type { ColumnMetaData, DecodedArray, FileMetaData, SchemaElement } from 'hyparquet'
import { ParquetColumn, type RowGroupContext } from '../../replay/columnar/parquet-column.ts'
import { loadParquet, type ParquetFile } from '../../replay/columnar/parquet-file.ts'
import { isRowGroupFull, missingFormatPackage } from '../../replay/columnar/table-writer.ts'
import { BufferedFile, type FileDestination, PARQUET_HINT } from './buffered-file.ts'
import { type LeafColumn, leafColumnsOf } from './leaf-columns.ts'

type ParquetReader = Pick<typeof import('hyparquet'), 'parquetMetadata'> &
  typeof import('hyparquet/src/column.js') &
  typeof import('hyparquet/src/datapage.js') &
  typeof import('hyparquet/src/plain.js') &
  typeof import('hyparquet/src/schema.js')

type ColumnDecoder = Parameters<ParquetReader['readDataPageV2']>[2]
type PhysicalValue = Parameters<ParquetColumn['add']>[0]

const DECOMPRESSORS = { ZSTD: (bytes: Uint8Array): Uint8Array => nodeZstd().zstdDecompressSync(bytes) }

/** Errors: UNSUPPORTED_FORMAT if the optional package is not installed. */
export async function loadParquetReader(): Promise<ParquetReader> {
  const fail = missingFormatPackage('parquet', 'hyparquet', PARQUET_HINT)
  return {
    ...(await import('hyparquet').catch(fail)),
    ...(await import('hyparquet/src/column.js').catch(fail)),
    ...(await import('hyparquet/src/datapage.js').catch(fail)),
    ...(await import('hyparquet/src/plain.js').catch(fail)),
    ...(await import('hyparquet/src/schema.js').catch(fail)),
  }
}

/** Errors: OBJECT_CORRUPT; those of the store. */
export async function mergeFiles(files: readonly SmallFile[], destination: FileDestination): Promise<DataFile> {
  const { store, signal } = destination
  const [module, reader] = await Promise.all([loadParquet(PARQUET_HINT), loadParquetReader()])
  let merged: { readonly file: BufferedFile; readonly copier: RowGroupCopier } | null = null
  for (const { key, day, layout, sizeBytes } of files) {
    const bytes = await store.get(key, { signal })
    try {
      if (bytes.length !== sizeBytes) throw new Error(`it has ${bytes.length} bytes instead of ${sizeBytes}`)
      const metadata = reader.parquetMetadata(Uint8Array.from(footerOf(bytes)).buffer)
      if (merged === null) {
        const file = new BufferedFile(module, metadata.schema, layout, day)
        merged = { file, copier: new RowGroupCopier(reader, file.parquet) }
      }
      merged.copier.copy(bytes, metadata)
    } catch (error) {
      throw objectCorrupt(`${store.url}/${key}`, messageOf(error))
    }
  }
  invariant(merged !== null, 'a merge must have files')
  merged.copier.flush()
  merged.file.parquet.finish()
  return await merged.file.upload(destination)
}

/** A file ends with its metadata, the length of that, and four magic bytes. */
function footerOf(bytes: Buffer): Buffer {
  return bytes.subarray(-(bytes.readUInt32LE(bytes.length - 8) + 8))
}

class RowGroupCopier {
  readonly #reader: ParquetReader
  readonly #file: ParquetFile
  readonly #leaves: readonly LeafColumn[]
  #group: { readonly context: RowGroupContext; readonly columns: ParquetColumn[]; rowCount: number } | null = null

  constructor(reader: ParquetReader, file: ParquetFile) {
    this.#reader = reader
    this.#file = file
    this.#leaves = leafColumnsOf(file.schema)
  }

  copy(bytes: Buffer, { schema, row_groups }: FileMetaData): void {
    if (JSON.stringify(schema) !== JSON.stringify(this.#file.schema)) throw new Error('it has an unexpected schema')
    for (const { columns, num_rows } of row_groups) {
      if (this.#group === null) {
        const context = { ...this.#file.encoding, sizeBytes: 0 }
        const created = this.#leaves.map(({ element, position }) => new ParquetColumn(context, element, position))
        this.#group = { context, columns: created, rowCount: 0 }
      }
      const group = this.#group
      for (const [index, leaf] of this.#leaves.entries()) {
        this.#copyChunk(bytes, columns[index]!.meta_data!, schema, leaf, group.columns[index]!)
      }
      group.rowCount += Number(num_rows)
      if (isRowGroupFull(group.rowCount, group.context.sizeBytes)) this.flush()
    }
  }

  flush(): void {
    if (this.#group !== null) this.#file.writeRowGroup(this.#group.columns, this.#group.rowCount)
    this.#group = null
  }

  #copyChunk(
    bytes: Buffer,
    chunk: ColumnMetaData,
    schema: SchemaElement[],
    { element, position }: LeafColumn,
    target: ParquetColumn,
  ): void {
    const { parquetHeader, decompressPage, readDataPageV2, readPlain, getSchemaPath } = this.#reader
    const { type, codec } = chunk
    const schemaPath = getSchemaPath(schema, chunk.path_in_schema)
    // The other members serve the conversion of values, which pages do not need.
    const decoder = { type, element, schemaPath, codec, compressors: DECOMPRESSORS } as unknown as ColumnDecoder
    const start = Number(chunk.dictionary_page_offset ?? chunk.data_page_offset)
    const pages = bytes.subarray(start, start + Number(chunk.total_compressed_size))
    const cursor = cursorOf(pages)
    let dictionary: ArrayLike<PhysicalValue> = []
    let levelCount = 0
    while (cursor.offset < pages.length) {
      const header = parquetHeader(cursor)
      const page = pages.subarray(cursor.offset, cursor.offset + header.compressed_page_size)
      cursor.offset += page.length
      if (header.dictionary_page_header !== undefined) {
        const plain = cursorOf(decompressPage(page, header.uncompressed_page_size, codec, DECOMPRESSORS))
        dictionary = valuesOf(
          element,
          readPlain(plain, type, header.dictionary_page_header.num_values, element.type_length),
        )
        continue
      }
      const decoded = readDataPageV2(page, header, decoder)
      const { definitionLevels = [], repetitionLevels, dataPage } = decoded
      const isPlain = header.data_page_header_v2!.encoding === 'PLAIN'
      const values = isPlain ? valuesOf(element, dataPage) : (dataPage as number[]).map((index) => dictionary[index]!)
      for (let level = 0, next = 0; level < definitionLevels.length; level++) {
        const [definition, repetition] = [definitionLevels[level]!, repetitionLevels[level] ?? 0]
        if (definition === position.definitionMax) target.add(values[next++]!, repetition)
        else target.addLevels(definition, repetition)
      }
      levelCount += definitionLevels.length
    }
    if (levelCount !== Number(chunk.num_values)) throw new Error(`column ${element.name} lacks values`)
  }
}

function valuesOf({ type }: SchemaElement, values: DecodedArray): ArrayLike<PhysicalValue> {
  if (type === 'BYTE_ARRAY') return (values as Uint8Array[]).map((bytes) => bufferOf(bytes))
  if (type === 'FIXED_LEN_BYTE_ARRAY') return (values as Uint8Array[]).map((bytes) => integerOfBytes(bufferOf(bytes)))
  return values
}

function cursorOf(bytes: Uint8Array): { readonly view: DataView; offset: number } {
  return { view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), offset: 0 }
}
