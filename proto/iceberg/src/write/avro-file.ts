/** Reads and writes Avro container files. The header keeps the schema as given, because Iceberg's field ids are in it. */
import { createHash } from 'node:crypto'
import zlib from 'node:zlib'
import { objectCorrupt } from '@stratalog/bucket'
import { messageOf } from '@stratalog/proto'
import avsc from 'avsc'
import { AvroInput, decoderOf, type Long } from './avro-decoder.ts'

const MAGIC = Buffer.from('Obj\x01', 'latin1')
const SYNC = { type: 'fixed', name: 'Sync', size: 16 }
const HEADER = recordType({ meta: { type: 'map', values: 'bytes' }, sync: SYNC })
const BLOCK = recordType({ count: 'long', data: 'bytes', sync: SYNC })
const decodeHeader = decoderOf(JSON.stringify(HEADER))
const BLOCK_LIMIT = { maxOutputLength: 256 * 1024 * 1024 }
const DECOMPRESSORS: Readonly<Record<string, (data: Buffer) => Buffer>> = {
  null: (data) => data,
  deflate: (data) => zlib.inflateRawSync(data, BLOCK_LIMIT),
  zstandard: (data) => zlib.zstdDecompressSync(data, BLOCK_LIMIT),
}

const EXACT_LONG = avsc.types.LongType.__with({
  fromBuffer: (bytes: Buffer): Long => bytes.readBigInt64LE(),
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

const typesBySchema = new Map<string, avsc.Type>()

export function encodeAvroFile(
  schema: string,
  metadata: Readonly<Record<string, string>>,
  records: readonly object[],
  codec: 'deflate' | 'null' = 'deflate',
): Buffer {
  const type = typeOf(schema)
  const plain = Buffer.concat(records.map((record) => type.toBuffer(record)))
  const data = codec === 'null' ? plain : zlib.deflateRawSync(plain)
  const sync = createHash('sha256').update(data).digest().subarray(0, SYNC.size)
  const entries = Object.entries({ ...metadata, 'avro.schema': schema, 'avro.codec': codec })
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
  const file = new AvroInput(bytes.subarray(MAGIC.length))
  const { meta, sync } = decodeHeader(file) as { readonly meta: Record<string, Buffer>; readonly sync: Buffer }
  const decode = decoderOf(String(meta['avro.schema']))
  const codec = String(meta['avro.codec'] ?? 'null')
  if (!Object.hasOwn(DECOMPRESSORS, codec)) throw new Error(`its codec ${codec} is not supported`)
  const records: unknown[] = []
  while (!file.isAtEnd) {
    const [count, data] = [Number(file.long()), file.bytes()]
    if (!sync.equals(file.fixed(SYNC.size))) throw new Error('a block has the wrong sync marker')
    const block = new AvroInput(DECOMPRESSORS[codec]!(data))
    block.repeat(count, () => records.push(decode(block)))
    if (!block.isAtEnd) throw new Error(`a block has more than its ${count} records`)
  }
  return records
}

function typeOf(schema: string): avsc.Type {
  const cached = typesBySchema.get(schema)
  if (cached !== undefined) return cached
  // avsc does not look up a type that has attributes in the registry.
  const plain = JSON.parse(schema, (_, value) => (value?.logicalType === 'timestamp-micros' ? 'long' : value))
  const type = avsc.Type.forSchema(plain, { registry: { long: EXACT_LONG } })
  typesBySchema.set(schema, type)
  return type
}

function recordType(types: Readonly<Record<string, unknown>>): avsc.Type {
  const fields = Object.entries(types).map(([name, type]) => ({ name, type }))
  return avsc.Type.forSchema({ type: 'record', name: 'Part', fields } as avsc.Schema)
}
