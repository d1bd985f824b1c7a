/** Avro container files, including those that avsc wrote and corrupt ones. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import avsc from 'avsc'
import { decodeAvroFile, encodeAvroFile } from './avro-file.ts'

const LONGS = JSON.stringify({
  type: 'record',
  name: 'r',
  fields: [{ name: 'a', type: { type: 'array', items: 'long' } }],
})
const SYNC = Buffer.alloc(16, 7)
const longOf = (value: number): Buffer => avsc.Type.forSchema('long').toBuffer(value)

/** A file with one block. */
function fileOf(schema: unknown, count: number, data: Buffer, codec = 'null'): Buffer {
  const meta = { 'avro.schema': JSON.stringify(schema), 'avro.codec': codec }
  const header = avsc.Type.forSchema({ type: 'map', values: 'string' }).toBuffer(meta)
  return Buffer.concat([Buffer.from('Obj\x01'), header, SYNC, longOf(count), longOf(data.length), data, SYNC])
}

function assertCorrupt(bytes: Buffer, message: RegExp): void {
  assert.throws(() => decodeAvroFile(bytes, 'file'), { code: 'OBJECT_CORRUPT', message })
}

test('64-bit integers are exact, and are numbers up to 2^53', async () => {
  const edges = [0n, 2n ** 48n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 63n - 1n].flatMap((value) => [value, -value - 1n])
  await fc.assert(
    fc.property(fc.array(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n })), (values) => {
      const a = [...edges, ...values].map((value) => (Number.isSafeInteger(Number(value)) ? Number(value) : value))
      assert.deepEqual(decodeAvroFile(encodeAvroFile(LONGS, {}, [{ a }]), 'file'), [{ a }])
    }),
  )
})

test('all types that Iceberg uses are read', () => {
  const types = {
    flag: 'boolean',
    day: ['null', { type: 'int', logicalType: 'date' }],
    small: 'float',
    large: 'double',
    id: { type: 'fixed', name: 'Id', namespace: 'a.b', size: 2 },
    sameId: 'a.b.Id',
    names: { type: 'map', values: 'string' },
    raw: 'bytes',
  }
  const schema = { type: 'record', name: 'r', fields: Object.entries(types).map(([name, type]) => ({ name, type })) }
  const id = Buffer.of(1, 2)
  const record = { flag: true, day: -3, small: 0.5, large: 0.1, id, sameId: id, names: { é: 'ü' }, raw: id }
  const data = avsc.Type.forSchema(schema as avsc.Schema).toBuffer(record)
  assert.deepEqual(decodeAvroFile(fileOf(schema, 1, data), 'file'), [record])
  const sizedBlock = Buffer.concat([-2, 2, 5, 6, 0].map(longOf))
  assert.deepEqual(decodeAvroFile(fileOf({ type: 'array', items: 'int' }, 1, sizedBlock), 'file'), [[5, 6]])
})

test('a file that ends within its header or a block is rejected', () => {
  const bytes = encodeAvroFile(LONGS, {}, [{ a: [1, 2] }])
  const headerLength = encodeAvroFile(LONGS, {}, []).length
  for (let length = 0; length < bytes.length; length++) {
    if (length !== headerLength) assertCorrupt(bytes.subarray(0, length), /truncated|does not fit|not an Avro file/)
  }
})

test('a wrong count, marker, codec or schema is rejected', () => {
  const data = Buffer.of(2, 4)
  assertCorrupt(fileOf('int', 1, data), /more than its 1 records/)
  assertCorrupt(fileOf('int', 3, data), /truncated/)
  assertCorrupt(fileOf('int', -1, data), /count of -1/)
  assertCorrupt(Buffer.concat([fileOf('int', 2, data).subarray(0, -1), Buffer.of(0)]), /sync marker/)
  assertCorrupt(fileOf('int', 2, data, 'snappy'), /codec snappy is not supported/)
  assertCorrupt(fileOf('int', 2, Buffer.of(0xff, 0xff), 'deflate'), /invalid block type/)
  assertCorrupt(fileOf('int', 1, Buffer.alloc(11, 0x80)), /more than 64 bits/)
  assertCorrupt(fileOf(['null', 'int'], 1, Buffer.of(4)), /no such branch/)
  assertCorrupt(fileOf({ type: 'record', name: 'r', fields: [{ name: 'a', type: 'r' }] }, 1, data), /type r is not/)
})

test('a huge count allocates nothing', () => {
  for (const items of ['long', 'null']) {
    assertCorrupt(fileOf({ type: 'array', items }, 1, longOf(2 ** 31)), /count of 2147483648/)
  }
  assertCorrupt(Buffer.concat([Buffer.from('Obj\x01'), longOf(2 ** 50)]), /count of/)
})
