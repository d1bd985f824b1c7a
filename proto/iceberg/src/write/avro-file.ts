/** Reads and writes Avro container files. The header keeps the schema as given, because Iceberg's field ids are in it. */
import { createHash } from 'node:crypto'
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { objectCorrupt } from '@stratalog/bucket'
import { messageOf } from '@stratalog/proto'
import { nodeZstd } from '@stratalog/proto/records'
import avsc from 'avsc'

/** An Avro `long`: a bigint only beyond 2^53. */
export type Long = number | bigint

const MAGIC = Buffer.from('Obj\x01', 'latin1')
const SYNC = { type: 'fixed', name: 'Sync', size: 16 }
const HEADER = recordType({ meta: { type: 'map', values: 'bytes' }, sync: SYNC })
const BLOCK = recordType({ count: 'long', data: 'bytes', sync: SYNC })
const BLOCK_LIMIT = { maxOutputLength: 256 * 1024 * 1024 }
const DECOMPRESSORS: Readonly<Record<string, (data: Buffer) => Buffer>> = {
  null: (data) => data,
  deflate: (data) => inflateRawSync(data, BLOCK_LIMIT),
  zstandard: (data) => nodeZstd().zstdDecompressSync(data, BLOCK_LIMIT),
}

const EXACT_LONG = avsc.types.LongType.__with({
  fromBuffer(bytes: Buffer): Long {
    const value = bytes.readBigInt64LE()
    return Number.isSafeInteger(Number(value)) ? Number(value) : value
  },
  toBuffer(value: Long): Buffer {
    const bytes = Buffer.allocUnsafe(8)
    bytes.writeBigInt64LE(BigInt(value))
    return bytes
  },
  fromJSON: Number,
  toJSON: Number,
  isValid: (value: unknown) => typeof value === 'bigint' || Number.isSafeInteger(value),
  compare: (a: Long, b: Long) => (a < b ? -1 : Number(a > b)),
})

const TYPE_CACHE_SIZE = 32
const typesBySchema = new Map<string, avsc.Type>()

export function encodeAvroFile(
  schema: string,
  metadata: Readonly<Record<string, string>>,
  records: readonly object[],
): Buffer {
  const type = typeOf(schema)
  const data = deflateRawSync(Buffer.concat(records.map((record) => type.toBuffer(record))))
  const sync = createHash('sha256').update(data).digest().subarray(0, SYNC.size)
  const entries = Object.entries({ ...metadata, 'avro.schema': schema, 'avro.codec': 'deflate' })
  const meta = Object.fromEntries(entries.map(([name, text]) => [name, Buffer.from(text)]))
  const blocks = records.length === 0 ? [] : [BLOCK.toBuffer({ count: records.length, data, sync })]
  return Buffer.concat([MAGIC, HEADER.toBuffer({ meta, sync }), ...blocks])
}

/**
 * Errors: OBJECT_CORRUPT.
 * @param url names the file in errors.
 */
export function decodeAvroFile<Item>(bytes: Buffer, url: string): Item[] {
  try {
    return decodeRecords(bytes) as Item[]
  } catch (error) {
    throw objectCorrupt(url, messageOf(error).slice(0, 200))
  }
}

function decodeRecords(bytes: Buffer): unknown[] {
  if (!bytes.subarray(0, MAGIC.length).equals(MAGIC)) throw new Error('it is not an Avro file')
  const header = decodeAt(HEADER, bytes, MAGIC.length)
  const { meta, sync } = header.value
  const type = typeOf(String(meta['avro.schema']))
  const codec = String(meta['avro.codec'] ?? 'null')
  if (!Object.hasOwn(DECOMPRESSORS, codec)) throw new Error(`its codec ${codec} is not supported`)
  const records: unknown[] = []
  for (let position = header.offset; position < bytes.length; ) {
    const { value: block, offset } = decodeAt(BLOCK, bytes, position)
    if (!sync.equals(block.sync)) throw new Error('a block has the wrong sync marker')
    const data = DECOMPRESSORS[codec]!(block.data)
    if (block.count > data.length) throw new Error('a block has more records than bytes')
    for (let count = 0, at = 0; count < block.count; count++) {
      const record = decodeAt(type, data, at)
      records.push(record.value)
      at = record.offset
    }
    position = offset
  }
  return records
}

function decodeAt(type: avsc.Type, bytes: Buffer, position: number): ReturnType<avsc.Type['decode']> {
  const result = type.decode(bytes, position)
  if (result.offset < 0) throw new Error('it is truncated')
  return result
}

function typeOf(schema: string): avsc.Type {
  const cached = typesBySchema.get(schema)
  if (cached !== undefined) return cached
  if (typesBySchema.size === TYPE_CACHE_SIZE) typesBySchema.clear()
  const type = avsc.Type.forSchema(JSON.parse(schema), { registry: { long: EXACT_LONG } })
  typesBySchema.set(schema, type)
  return type
}

function recordType(types: Readonly<Record<string, unknown>>): avsc.Type {
  const fields = Object.entries(types).map(([name, type]) => ({ name, type }))
  return avsc.Type.forSchema({ type: 'record', name: 'Part', fields } as avsc.Schema)
}
