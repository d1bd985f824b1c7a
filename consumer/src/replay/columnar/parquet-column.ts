/**
 * Encodes one leaf column of a Parquet row group while its values arrive, so that no JavaScript values are retained.
 *
 * A column begins with dictionary encoding, and continues with PLAIN pages once its dictionary is large or has few
 * repetitions.
 */
import type { ParquetWriter } from 'hyparquet-writer'
import type { SchemaElement } from './parquet-schema.ts'
import { type Bound, PlainValues } from './plain-values.ts'

type Writer = ParquetWriter['writer']
export type WrittenChunk = ParquetWriter['pendingIndexes'][number]

/** The parts of hyparquet-writer that encode pages. */
export type PageFunctions = Pick<typeof import('hyparquet-writer'), 'ByteWriter'> &
  Pick<typeof import('hyparquet-writer/src/datapage.js'), 'writePageHeader'> &
  Pick<typeof import('hyparquet-writer/src/encoding.js'), 'writeRleBitPackedHybrid'>

/** Shared by the columns of one row group. */
export interface RowGroupContext {
  readonly functions: PageFunctions
  readonly codec: ParquetWriter['codec']
  /** The result may be its argument. */
  readonly compress: (bytes: Uint8Array) => Uint8Array
  /** The approximate size of all columns so far, before compression. */
  sizeBytes: number
}

export interface LeafPosition {
  readonly path: readonly string[]
  /** The definition level of a value that is not null. */
  readonly definitionMax: number
  readonly repetitionMax: number
}

interface Page {
  readonly bytes: Uint8Array
  readonly uncompressedBytes: number
  readonly firstRow: number
}

const PAGE_BYTES = 1024 * 1024
const PAGE_LEVEL_COUNT = 65_536
const DICTIONARY_BYTES_MAX = 1024 * 1024
/** From this many entries on, a dictionary is abandoned if nine of ten values were new. */
const DICTIONARY_TRIAL_COUNT = 2048
/** A dictionary of long values is tried for fewer entries. */
const DICTIONARY_TRIAL_BYTES = 32 * 1024
const DICTIONARY_ENTRY_OVERHEAD_BYTES = 48
/** The approximate memory of a value's levels and dictionary index. */
const LEVEL_BYTES = 4

export class ParquetColumn {
  readonly #context: RowGroupContext
  readonly #element: SchemaElement
  readonly #position: LeafPosition
  /** The dictionary's entries, and after it has been closed the values of the current page. */
  readonly #values: PlainValues
  /** Null once it has been closed, and for booleans. */
  #dictionary: Map<unknown, number> | null
  #dictionaryPage: Page | null = null
  readonly #pages: Page[] = []
  readonly #pageCounts = new Map<'PLAIN' | 'RLE_DICTIONARY', number>()
  /** The levels of the current page, and its dictionary indexes or booleans. */
  readonly #definitions = new IntegerList()
  readonly #repetitions = new IntegerList()
  readonly #indexes = new IntegerList()
  #isPageFull = false
  readonly #counts = { rows: 0, levels: 0, values: 0, nans: 0, trues: 0 }
  #countsBeforePage = { ...this.#counts }

  constructor(context: RowGroupContext, element: SchemaElement, position: LeafPosition) {
    this.#context = context
    this.#element = element
    this.#position = position
    this.#values = new PlainValues(element)
    this.#dictionary = element.type === 'BOOLEAN' ? null : new Map()
  }

  /** Adds levels without a value, which stand for a null or an empty list. */
  addLevels(definition: number, repetition: number): void {
    if (repetition === 0) {
      // A page must begin with a row.
      if (this.#isPageFull || this.#definitions.length >= PAGE_LEVEL_COUNT) this.#endPage(this.#isPageFull)
      this.#counts.rows++
    }
    this.#definitions.push(definition)
    if (this.#position.repetitionMax > 0) this.#repetitions.push(repetition)
    this.#context.sizeBytes += LEVEL_BYTES
  }

  add(value: boolean | number | bigint | string | Buffer, repetition: number): void {
    this.addLevels(this.#position.definitionMax, repetition)
    this.#counts.values++
    if (typeof value === 'boolean') {
      this.#indexes.push(value ? 1 : 0)
      if (value) this.#counts.trues++
      return
    }
    if (Number.isNaN(value)) this.#counts.nans++
    const dictionary = this.#dictionary
    if (dictionary !== null && this.#addIndex(dictionary, value)) return
    const values = this.#values
    const sizeBefore = values.sizeBytes
    values.add(value)
    this.#context.sizeBytes += values.sizeBytes - sizeBefore
    if (values.sizeBytes >= (dictionary === null ? PAGE_BYTES : DICTIONARY_BYTES_MAX)) this.#isPageFull = true
  }

  /** Writes the column chunk. The column must have at least one row, and cannot be used afterwards. */
  writeTo(writer: Writer): WrittenChunk {
    this.#endPage(true)
    const start = BigInt(writer.offset)
    if (this.#dictionaryPage !== null) writer.appendBytes(this.#dictionaryPage.bytes)
    const locations = this.#pages.map(({ bytes, firstRow }) => {
      const offset = BigInt(writer.offset)
      writer.appendBytes(bytes)
      return { offset, compressed_page_size: bytes.length, first_row_index: BigInt(firstRow) }
    })
    const pages = this.#dictionaryPage === null ? this.#pages : [this.#dictionaryPage, ...this.#pages]
    const pageCounts = [
      ...(this.#dictionaryPage === null
        ? []
        : [{ page_type: 'DICTIONARY_PAGE', encoding: 'PLAIN', count: 1 } as const]),
      ...Array.from(this.#pageCounts, ([encoding, count]) => ({ page_type: 'DATA_PAGE_V2', encoding, count }) as const),
    ]
    const metadata = {
      type: this.#element.type!,
      // Levels are always RLE.
      encodings: [...new Set(['RLE' as const, ...pageCounts.map(({ encoding }) => encoding)])],
      encoding_stats: pageCounts,
      path_in_schema: [...this.#position.path],
      codec: this.#context.codec,
      num_values: BigInt(this.#counts.levels),
      total_compressed_size: BigInt(writer.offset) - start,
      total_uncompressed_size: BigInt(pages.reduce((sum, page) => sum + page.uncompressedBytes, 0)),
      data_page_offset: locations[0]!.offset,
      ...(this.#dictionaryPage === null ? {} : { dictionary_page_offset: start }),
      statistics: this.#statistics(),
    }
    const chunk = { file_offset: start, meta_data: metadata }
    return locations.length > 1 ? { chunk, offsetIndex: { page_locations: locations } } : { chunk }
  }

  /** Returns whether the dictionary already had the value. */
  #addIndex(dictionary: Map<unknown, number>, value: number | bigint | string | Buffer): boolean {
    const key = dictionaryKeyOf(value)
    const index = dictionary.get(key)
    this.#indexes.push(index ?? dictionary.size)
    if (index !== undefined) return true
    dictionary.set(key, dictionary.size)
    this.#context.sizeBytes += DICTIONARY_ENTRY_OVERHEAD_BYTES
    const { size } = dictionary
    const hasTried = size >= DICTIONARY_TRIAL_COUNT || (size >= 256 && this.#values.sizeBytes >= DICTIONARY_TRIAL_BYTES)
    if (hasTried && size * 10 > this.#counts.values * 9) this.#isPageFull = true
    return false
  }

  #endPage(closesDictionary: boolean): void {
    const { ByteWriter, writeRleBitPackedHybrid } = this.#context.functions
    const { definitionMax, repetitionMax } = this.#position
    const levels = new ByteWriter()
    const repetitionBytes = writeRleBitPackedHybrid(levels, this.#repetitions.values, bitWidthOf(repetitionMax))
    const definitionBytes =
      definitionMax === 0 ? 0 : writeRleBitPackedHybrid(levels, this.#definitions.values, bitWidthOf(definitionMax))
    // Nulls before the first value need no dictionary.
    const hasIndexes = this.#dictionary !== null && this.#dictionary.size > 0
    const encoding = hasIndexes ? 'RLE_DICTIONARY' : 'PLAIN'
    const before = this.#countsBeforePage
    const levelCount = this.#definitions.length
    const header = {
      num_values: levelCount,
      num_nulls: levelCount - (this.#counts.values - before.values),
      num_rows: this.#counts.rows - before.rows,
      encoding,
      definition_levels_byte_length: definitionBytes,
      repetition_levels_byte_length: repetitionBytes,
      is_compressed: true,
    } as const
    const values = hasIndexes ? this.#encodeIndexes() : this.#takePlainValues()
    this.#pages.push(this.#page({ type: 'DATA_PAGE_V2', data_page_header_v2: header }, levels.getBytes(), values))
    this.#pageCounts.set(encoding, (this.#pageCounts.get(encoding) ?? 0) + 1)
    if (closesDictionary && hasIndexes) this.#closeDictionary()
    this.#counts.levels += levelCount
    this.#countsBeforePage = { ...this.#counts }
    for (const list of [this.#definitions, this.#repetitions, this.#indexes]) list.length = 0
    this.#isPageFull = false
  }

  #closeDictionary(): void {
    const header = { num_values: this.#dictionary!.size, encoding: 'PLAIN' } as const
    const values = this.#values.take()
    this.#dictionaryPage = this.#page(
      { type: 'DICTIONARY_PAGE', dictionary_page_header: header },
      new Uint8Array(),
      values,
    )
    this.#dictionary = null
  }

  /** Booleans are single bits. Their RLE encoding is not used, because some of Iceberg's readers lack it. */
  #takePlainValues(): Uint8Array {
    if (this.#element.type !== 'BOOLEAN') return this.#values.take()
    const bits = this.#indexes.values
    const bytes = new Uint8Array(Math.ceil(bits.length / 8))
    for (let index = 0; index < bits.length; index++) bytes[index >> 3]! |= bits[index]! << (index & 7)
    return bytes
  }

  #encodeIndexes(): Uint8Array {
    const { ByteWriter, writeRleBitPackedHybrid } = this.#context.functions
    const writer = new ByteWriter()
    const bitWidth = Math.max(1, bitWidthOf(this.#dictionary!.size - 1))
    writer.appendUint8(bitWidth)
    writeRleBitPackedHybrid(writer, this.#indexes.values, bitWidth)
    return writer.getBytes()
  }

  #page(header: PageHeader, levels: Uint8Array, values: Uint8Array): Page {
    const { functions, compress } = this.#context
    const compressed = compress(values)
    const writer = new functions.ByteWriter(64)
    functions.writePageHeader(writer, {
      ...header,
      uncompressed_page_size: levels.length + values.length,
      compressed_page_size: levels.length + compressed.length,
    })
    const bytes = Buffer.concat([writer.getBytes(), levels, compressed])
    const uncompressedBytes = writer.offset + levels.length + values.length
    return { bytes, uncompressedBytes, firstRow: this.#countsBeforePage.rows }
  }

  #statistics(): { null_count: bigint; nan_count?: bigint; min_value?: Bound | boolean; max_value?: Bound | boolean } {
    const { type, converted_type } = this.#element
    const { levels, values, nans, trues } = this.#counts
    const isFloat = type === 'FLOAT' || type === 'DOUBLE'
    const counts = { null_count: BigInt(levels - values), ...(isFloat ? { nan_count: BigInt(nans) } : {}) }
    if (type === 'BOOLEAN' && values > 0) return { ...counts, min_value: trues === values, max_value: trues > 0 }
    const { min, max } = this.#values
    // The bounds of JSON cannot be truncated, and are of no use to a query.
    if (min === undefined || max === undefined || converted_type === 'JSON') return counts
    // Bounds cannot include NaN, and readers that ignore its count would skip its rows.
    if (nans > 0) return counts
    // The format requires the signs of zero bounds to cover both zeros.
    if (isFloat) return { ...counts, min_value: min === 0 ? -0 : min, max_value: max === 0 ? 0 : max }
    const isNumber = type === 'INT32' && converted_type !== 'DECIMAL'
    return { ...counts, min_value: isNumber ? Number(min) : min, max_value: isNumber ? Number(max) : max }
  }
}

type PageHeader = Omit<Parameters<PageFunctions['writePageHeader']>[1], `${string}_page_size`>

/** A growing list in a typed array, which the garbage collector need not scan. */
class IntegerList {
  length = 0
  #array = new Int32Array(16)

  get values(): Int32Array {
    return this.#array.subarray(0, this.length)
  }

  push(value: number): void {
    if (this.length === this.#array.length) {
      const larger = new Int32Array(2 * this.length)
      larger.set(this.#array)
      this.#array = larger
    }
    this.#array[this.length++] = value
  }
}

/** A Map compares Buffers by identity, and does not distinguish -0 from 0. A column may mix strings and Buffers. */
function dictionaryKeyOf(value: number | bigint | string | Buffer): unknown {
  if (typeof value !== 'object') return Object.is(value, -0) ? '-0' : value
  // No string value contains a lone surrogate.
  return `\ud800${value.toString('latin1')}`
}

function bitWidthOf(max: number): number {
  return 32 - Math.clz32(max)
}
