/** A data file that is built in memory, and then stored with one PUT. */
import { randomBytes } from 'node:crypto'
import type { ObjectStore } from '@stratalog/bucket'
import { type ColumnMetrics, type DataFile, dataFileKey, type Partition } from '@stratalog/iceberg/write'
import { bytesOfInteger } from '@stratalog/registry'
import { loadParquet, ParquetFile, type ParquetModule } from '../../replay/columnar/parquet-file.ts'
import type { SchemaElement } from '../../replay/columnar/parquet-schema.ts'
import type { Bound } from '../../replay/columnar/plain-values.ts'
import { leafColumnsOf, schemaTreeOf } from './leaf-columns.ts'

/** Iceberg's default. It bounds the size of manifests. */
const COLUMN_COUNT_MAX = 100
/** In characters of a string, or bytes of binary data. It holds a UUID. */
const BOUND_LENGTH_MAX = 36
const CODE_POINT_MAX = 0x10ffff
const LAST_BEFORE_SURROGATES = 0xd7ff

/** The hint of the error for a missing Parquet package. */
export const PARQUET_HINT = 'Install Stratalog with its optional dependencies, which tables and SQL queries need.'

/** Errors: UNSUPPORTED_FORMAT if the optional package is not installed. */
export function loadParquetWriter(): Promise<ParquetModule> {
  return loadParquet(PARQUET_HINT)
}

export interface FileDestination {
  readonly store: ObjectStore
  /** The table version from which the work began. */
  readonly baseVersion: number
  readonly signal: AbortSignal
  /** Default: {@link randomId}. */
  readonly randomId?: () => string
}

export class BufferedFile {
  readonly parquet: ParquetFile
  readonly #partition: Partition
  readonly #layout: string
  readonly #chunks: Buffer[] = []

  /** @param layout identifies the schema: see `dataFileKey`. */
  constructor(module: ParquetModule, schema: SchemaElement[], layout: string, partition: Partition) {
    const target = { write: (bytes: Uint8Array): void => void this.#chunks.push(Buffer.from(bytes)) }
    this.parquet = new ParquetFile(module, target, schema, 'zstd')
    this.#partition = partition
    this.#layout = layout
  }

  /** The Parquet file must be finished. */
  async upload({ store, baseVersion, signal, randomId: nextId = randomId }: FileDestination): Promise<DataFile> {
    const key = dataFileKey(baseVersion, nextId(), this.#partition, this.#layout)
    const { rowGroups, sizeBytes } = this.parquet
    await store.put(key, Buffer.concat(this.#chunks.splice(0)), { signal })
    return {
      key,
      partition: this.#partition,
      rowCount: rowGroups.reduce((sum, { num_rows }) => sum + Number(num_rows), 0),
      sizeBytes,
      rowGroupOffsets: rowGroups.map(({ columns }) => Number(columns[0]!.file_offset)),
      columns: columnMetricsOf(this.parquet),
    }
  }
}

/** Returns 24 random hexadecimal digits. */
export function randomId(): string {
  return randomBytes(12).toString('hex')
}

/**
 * Derives the metrics of a manifest entry, by which readers skip files, from the statistics of a Parquet file.
 * The values in lists and maps have no metrics.
 */
function columnMetricsOf({ schema, rowGroups }: ParquetFile): ColumnMetrics[] {
  const leaves = [...leafColumnsOf(schemaTreeOf(schema)).entries()].filter(
    ([, { position }]) => position.repetitionMax === 0,
  )
  return leaves.slice(0, COLUMN_COUNT_MAX).map(([index, { element }]) => {
    const chunks = rowGroups.map(({ columns }) => columns[index]!.meta_data!)
    const total = (select: (chunk: (typeof chunks)[number]) => bigint | undefined): number =>
      chunks.reduce((sum, chunk) => sum + Number(select(chunk) ?? 0), 0)
    const bounds = chunks.flatMap(({ statistics }) => [statistics?.min_value ?? [], statistics?.max_value ?? []].flat())
    const nanCount = total((chunk) => (chunk.statistics as { nan_count?: bigint }).nan_count)
    // A chunk with NaN has no bounds, so the file has none either.
    const sorted = nanCount > 0 ? [] : (bounds as (Bound | boolean)[]).sort(compareBounds)
    const isFloat = element.type === 'FLOAT' || element.type === 'DOUBLE'
    return {
      fieldId: element.field_id!,
      sizeBytes: total((chunk) => chunk.total_compressed_size),
      valueCount: total((chunk) => chunk.num_values),
      nullCount: total((chunk) => chunk.statistics?.null_count),
      nanCount: isFloat ? nanCount : null,
      lowerBound: sorted.length === 0 ? null : encodeBound(element, sorted[0]!, false),
      upperBound: sorted.length === 0 ? null : encodeBound(element, sorted.at(-1)!, true),
    }
  })
}

function compareBounds(a: Bound | boolean, b: Bound | boolean): number {
  if (typeof a === 'object') return a.compare(b as Buffer)
  return a < b ? -1 : Number(a > b)
}

/** Returns a copy, because a view would bring its whole buffer along to another thread. */
function encodeBound(element: SchemaElement, bound: Bound | boolean, isUpper: boolean): Uint8Array | null {
  if (typeof bound === 'boolean') return Uint8Array.of(Number(bound))
  if (typeof bound === 'object') {
    const bytes = element.converted_type === undefined ? binaryBound(bound, isUpper) : stringBound(bound, isUpper)
    return bytes && Uint8Array.from(bytes)
  }
  if (element.converted_type === 'DECIMAL') return Uint8Array.from(bytesOfInteger(BigInt(bound)))
  const view = new DataView(new ArrayBuffer(element.type === 'INT32' || element.type === 'FLOAT' ? 4 : 8))
  // Iceberg orders -0 before 0.
  const float = bound === 0 ? (isUpper ? 0 : -0) : Number(bound)
  if (element.type === 'INT32') view.setInt32(0, Number(bound), true)
  else if (element.type === 'INT64') view.setBigInt64(0, BigInt(bound), true)
  else if (element.type === 'FLOAT') view.setFloat32(0, float, true)
  else view.setFloat64(0, float, true)
  return new Uint8Array(view.buffer)
}

function binaryBound(bytes: Buffer, isUpper: boolean): Buffer | null {
  const units = shorten([...bytes.subarray(0, BOUND_LENGTH_MAX + 1)], isUpper, (byte) => byte < 0xff)
  return units && Buffer.from(units)
}

function stringBound(bytes: Buffer, isUpper: boolean): Buffer | null {
  const text = bytes.toString('utf8', 0, 4 * (BOUND_LENGTH_MAX + 1))
  const codePoints = Array.from(text, (character) => character.codePointAt(0)!)
  const units = shorten(codePoints, isUpper, (unit) => unit !== CODE_POINT_MAX && unit !== LAST_BEFORE_SURROGATES)
  return units && Buffer.from(String.fromCodePoint(...units))
}

/** A prefix is a lower bound. It becomes an upper bound by incrementing its last unit; null if no unit allows that. */
function shorten(units: readonly number[], isUpper: boolean, canIncrement: (unit: number) => boolean): number[] | null {
  const prefix = units.slice(0, BOUND_LENGTH_MAX)
  if (!isUpper || units.length <= BOUND_LENGTH_MAX) return prefix
  const index = prefix.findLastIndex(canIncrement)
  return index === -1 ? null : [...prefix.slice(0, index), prefix[index]! + 1]
}
