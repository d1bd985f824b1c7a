/** Reads the levels and physical values of Parquet column chunks. The package hyparquet decodes the pages. */
import zlib from 'node:zlib'
import { bufferOf } from '@stratalog/proto'
import { integerOfBytes } from '@stratalog/registry'
import type { ColumnMetaData, DecodedArray, SchemaElement } from 'hyparquet'
import type { ParquetColumn } from '../../replay/columnar/parquet-column.ts'
import { missingFormatPackage } from '../../replay/columnar/table-writer.ts'
import { PARQUET_HINT } from './buffered-file.ts'
import type { SchemaNode } from './leaf-columns.ts'

export type ParquetReader = Pick<typeof import('hyparquet'), 'parquetMetadata'> &
  typeof import('hyparquet/src/column.js') &
  typeof import('hyparquet/src/datapage.js') &
  typeof import('hyparquet/src/plain.js') &
  typeof import('hyparquet/src/schema.js')

type ColumnDecoder = Parameters<ParquetReader['readDataPageV2']>[2]
/** A fixed-length byte array is the integer of a decimal. */
export type PhysicalValue = Parameters<ParquetColumn['add']>[0]

export interface DataPage {
  /** The number of values, including nulls. */
  readonly levelCount: number
  /** Empty if the column has no such levels, or if all have their maximum. */
  readonly definitionLevels: ArrayLike<number>
  readonly repetitionLevels: ArrayLike<number>
  /** Those that are not null. */
  readonly values: ArrayLike<PhysicalValue>
}

const DECOMPRESSORS = {
  ZSTD: (bytes: Uint8Array): Uint8Array => zlib.zstdDecompressSync(bytes),
  GZIP: (bytes: Uint8Array): Uint8Array => zlib.gunzipSync(bytes),
}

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

/** A file ends with its metadata, the length of that, and four magic bytes. Returns the size of all three. */
export function footerSizeOf(tail: Buffer): number {
  return tail.readUInt32LE(tail.length - 8) + 8
}

/** The position of a chunk in its file. */
export function chunkRangeOf(chunk: ColumnMetaData): { readonly start: number; readonly end: number } {
  const start = Number(chunk.dictionary_page_offset || chunk.data_page_offset)
  return { start, end: start + Number(chunk.total_compressed_size) }
}

/** Throws an Error if the chunk is corrupt. */
export function* readPages(
  reader: ParquetReader,
  bytes: Buffer,
  chunk: ColumnMetaData,
  schema: readonly SchemaElement[],
  { element }: SchemaNode,
): Generator<DataPage, void, undefined> {
  const { parquetHeader, decompressPage, readDataPage, readDataPageV2, readPlain, getSchemaPath } = reader
  const { type, codec } = chunk
  const schemaPath = getSchemaPath(schema as SchemaElement[], chunk.path_in_schema)
  // The other members serve the conversion of values, which pages do not need.
  const decoder = { type, element, schemaPath, codec, compressors: DECOMPRESSORS } as unknown as ColumnDecoder
  const cursor = cursorOf(bytes)
  let dictionary: ArrayLike<PhysicalValue> = []
  let totalCount = 0
  while (cursor.offset < bytes.length) {
    const header = parquetHeader(cursor)
    const { dictionary_page_header: dictionaryHeader, data_page_header: oldHeader } = header
    const page = bytes.subarray(cursor.offset, cursor.offset + header.compressed_page_size)
    const decompress = (): Uint8Array => decompressPage(page, header.uncompressed_page_size, codec, DECOMPRESSORS)
    cursor.offset += page.length
    if (dictionaryHeader !== undefined) {
      dictionary = valuesOf(
        element,
        readPlain(cursorOf(decompress()), type, dictionaryHeader.num_values, element.type_length),
      )
      continue
    }
    const decoded = oldHeader ? readDataPage(decompress(), oldHeader, decoder) : readDataPageV2(page, header, decoder)
    const { definitionLevels = [], repetitionLevels, dataPage } = decoded
    const { encoding, num_values: levelCount } = oldHeader ?? header.data_page_header_v2!
    const values = encoding.endsWith('DICTIONARY')
      ? Array.from(dataPage as number[], (index) => dictionary[index]!)
      : valuesOf(element, dataPage)
    totalCount += levelCount
    yield { levelCount, definitionLevels, repetitionLevels, values }
  }
  if (totalCount !== Number(chunk.num_values)) throw new Error(`column ${element.name} lacks values`)
}

function valuesOf({ type }: SchemaElement, values: DecodedArray): ArrayLike<PhysicalValue> {
  if (type === 'BYTE_ARRAY') return (values as Uint8Array[]).map((bytes) => bufferOf(bytes))
  if (type === 'FIXED_LEN_BYTE_ARRAY') return (values as Uint8Array[]).map((bytes) => integerOfBytes(bufferOf(bytes)))
  return values
}

function cursorOf(bytes: Uint8Array): { readonly view: DataView; offset: number } {
  return { view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), offset: 0 }
}
