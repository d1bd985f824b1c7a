/** Test helpers that export records with schemas from memory, in the calling thread, and read the result back. */
import assert from 'node:assert/strict'
import type { RecordInput } from '@stratalog/proto/records'
import {
  integerOfBytes,
  parseSchema,
  RecordSchema,
  type SchemaKey,
  type SchemaSource,
  type SchemaType,
} from '@stratalog/registry'
import { type Compressors, parquetMetadata, parquetReadObjects } from 'hyparquet'
import { followVersions, resolveForm } from '../engine/prepare-run.ts'
import { type RecordFilter, toReplayFilter } from '../engine/record-filter.ts'
import { SplitWorker } from '../engine/split-worker.ts'
import type { FromWorker, SplitResult } from '../engine/thread-messages.ts'
import type { ReplayManifest } from '../manifest.ts'
import { ReplayDecoder } from '../schemas/replay-decoder.ts'
import { SchemaLoader } from '../schemas/schema-loader.ts'
import type { SourceSchemas } from '../schemas/source-schemas.ts'
import type { FileForm } from '../sinks/file-format.ts'
import type { FormOptions } from '../sinks/form-options.ts'
import { FakeFiles } from './fake-files.ts'
import { memorySource, splitOf } from './memory-source.ts'

export type Encode = (value: unknown) => Buffer

/** A registry whose schemas are all versions of the subject `t-value`. */
export class TestSchemas implements SourceSchemas {
  requestCount = 0
  readonly #sources: SchemaSource[] = []

  /** Registers a schema with the next id, beginning with 1. */
  async add(schemaType: SchemaType, schema: string | object, message?: string): Promise<Encode> {
    const source = {
      schemaType,
      schema: typeof schema === 'string' ? schema : JSON.stringify(schema),
      dependencies: [],
    }
    const id = this.#sources.push(source)
    return new RecordSchema(schemaType, await parseSchema(source)).encoder(id, message)
  }

  async resolve(key: SchemaKey): Promise<SchemaSource | null> {
    this.requestCount++
    return this.#sources[Number(key) - 1] ?? null
  }

  async idsOf(subject: string): Promise<number[]> {
    return subject === 't-value' ? this.#sources.map((_, index) => index + 1) : []
  }
}

/** An Avro record whose fields have these types. */
export function avroRecord(name: string, types: object): object {
  return { type: 'record', name, fields: Object.entries(types).map(([name, type]) => ({ name, type })) }
}

export function avroDecimal(precision: number, scale: number): object {
  return { type: 'bytes', logicalType: 'decimal', precision, scale }
}

export interface ExportOptions extends FormOptions {
  readonly filter?: RecordFilter
  /** The number of records that the sample sees. Default: all. */
  readonly sampledCount?: number
  /** The form of an export to append to. */
  readonly existing?: FileForm
}

export interface Exported {
  readonly form: FileForm
  readonly result: SplitResult
  /** Empty if no record was exported. */
  readonly bytes: Buffer
}

/** Exports one batch of the topic `t`, without compression. A Buffer or a string stands for a record with that value. */
export async function exportRecords(
  schemas: SourceSchemas,
  records: readonly (RecordInput | Buffer | string)[],
  { filter, sampledCount = records.length, existing, ...options }: ExportOptions,
): Promise<Exported> {
  const batch = records.map((each) => (typeof each === 'string' || Buffer.isBuffer(each) ? { value: each } : each))
  const source = {
    ...memorySource('t', [[batch.map((each) => ({ timestamp: 1, ...each }))]]),
    schemas: async () => schemas,
  }
  const manifest = { topics: [], splits: [splitOf('t', 0, 0, sampledCount)] } as unknown as ReplayManifest
  const loader = new SchemaLoader(source, undefined)
  const decoder = new ReplayDecoder(loader)
  const readOptions = { filter: toReplayFilter(filter, undefined, decoder) }
  const requested = { kind: 'files', compression: 'none', ...options } as const
  const resolved = existing
    ? await followVersions(existing, loader, [{ topic: 't' }])
    : await resolveForm(requested, { source, manifest, loader, decoder, readOptions })
  // A checkpoint stores the form as JSON.
  const form = JSON.parse(JSON.stringify(resolved))
  const setup = {
    source: source.spec,
    output: { kind: 'files', directory: 'out', form },
    filter,
    decode: true,
    readPolicy: { prefetchBytes: 1024 * 1024 },
    rateLimit: null,
  } as const
  const files = new FakeFiles()
  const messages: FromWorker[] = []
  const worker = await SplitWorker.open(setup, (message) => messages.push(message), source, files)
  await worker.run(splitOf('t', 0, 0, records.length), true)
  const last = messages.at(-1)
  assert.ok(last?.type === 'done', JSON.stringify(last))
  const { result } = last
  return { form, result, bytes: result.file === null ? Buffer.alloc(0) : files.read(`out/${result.file.path}`) }
}

/** Reads the fields and `_rest` of an uncompressed Parquet file. Decimals, dates and times are their stored integers. */
export async function parquetRows(bytes: Buffer): Promise<Record<string, unknown>[]> {
  return (await storedRows(bytes)).map(
    ({ _partition, _offset, _timestamp, _key, _headers, _type, _schema_id, ...row }) => row,
  )
}

/** Like {@link parquetRows}, with all columns. */
export async function storedRows(bytes: Buffer, compressors: Compressors = {}): Promise<Record<string, unknown>[]> {
  const stored = (value: unknown): never => value as never
  const parsers = {
    timestampFromMilliseconds: stored,
    timestampFromMicroseconds: stored,
    timestampFromNanoseconds: stored,
    dateFromDays: stored,
  }
  const file = new Uint8Array(bytes).buffer
  const metadata = parquetMetadata(file)
  // The reader would convert decimals to doubles.
  const decimals = metadata.schema.filter(({ converted_type }) => converted_type === 'DECIMAL')
  for (const element of decimals) Object.assign(element, { converted_type: undefined, logical_type: undefined })
  const rows = await parquetReadObjects({ file, metadata, utf8: false, parsers, compressors })
  return rows.map((row) => {
    for (const { name } of decimals)
      if (row[name] instanceof Uint8Array) row[name] = integerOfBytes(Buffer.from(row[name]))
    return withNulls(row) as Record<string, unknown>
  })
}

/** Lists the misfits as `reason field count`. */
export function misfitsOf({ result }: Exported): string[] {
  return (result.misfits ?? []).map(({ reason, field, count }) => `${reason} ${field} ${count}`).sort()
}

/** The reader returns undefined for some nulls. */
function withNulls(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value ?? null
  if (Array.isArray(value)) return Array.from(value, withNulls)
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, withNulls(member)]))
}
