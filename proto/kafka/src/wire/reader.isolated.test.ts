import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KafkaMessageError } from './message-error.ts'
import { KafkaReader } from './reader.ts'

function readerOf(hex: string, isFlexible = false): KafkaReader {
  const reader = new KafkaReader(Buffer.from(hex.replaceAll(' ', ''), 'hex'))
  reader.isFlexible = isFlexible
  return reader
}

function refuses(read: () => unknown, pattern: RegExp): void {
  assert.throws(read, (error) => error instanceof KafkaMessageError && pattern.test(error.message))
}

test('lengths beyond the message are refused before anything is allocated for them', () => {
  const before = process.memoryUsage()
  for (const [length, isFlexible] of [['7fffffff', false] as const, ['ffffffff0f', true] as const]) {
    for (let count = 0; count < 1000; count++) {
      refuses(() => readerOf(`${length} 00`, isFlexible).bytes(), /bytes are needed, and 1 are left/)
      refuses(() => readerOf(`${length} 00`, isFlexible).array((reader) => reader.int8(), 0), /items in 1 bytes/)
    }
  }
  refuses(() => readerOf('7fff 00').string(), /32767 bytes are needed/)
  refuses(() => readerOf('01 00 ffffffff0f', true).skipTags(), /tagged field 0 has 4294967295 bytes/)
  const after = process.memoryUsage()
  assert.ok(after.arrayBuffers - before.arrayBuffers < 2 ** 24)
  assert.ok(after.heapUsed - before.heapUsed < 2 ** 26)
})

test('the items of all arrays together are limited, as objects are larger than their bytes', () => {
  const bytes = Buffer.alloc(204, 1)
  bytes.writeInt32BE(200, 0)
  assert.equal(new KafkaReader(bytes, 0, 200).array((reader) => reader.int8(), 0).length, 200)
  refuses(() => new KafkaReader(bytes, 0, 199).array((reader) => reader.int8(), 0), /too many items/)
})

test('strings are valid UTF-8 of at most 32,767 bytes', () => {
  assert.equal(readerOf('0004 f09f9982').string(), '🙂')
  assert.equal(readerOf('0003 efbfbd').string(), '\ufffd')
  for (const invalid of ['0001 ff', '0002 c3 28', '0003 eda080', '0002 c080']) {
    refuses(() => readerOf(invalid).string(), /not valid UTF-8/)
  }
  const long = Buffer.alloc(40_000, 'a')
  long.set([0x81, 0x80, 0x02])
  const reader = new KafkaReader(long)
  reader.isFlexible = true
  refuses(() => reader.string(), /a string of 32768 bytes/)
})

test('null is rejected for non-nullable fields, and lengths below -1 for all fields', () => {
  assert.equal(readerOf('ffff').nullableString(), null)
  assert.equal(
    readerOf('00', true).nullableArray((reader) => reader.int8(), 0),
    null,
  )
  refuses(() => readerOf('ffff').string(), /null for a non-nullable/)
  refuses(() => readerOf('ffffffff').bytes(), /null for a non-nullable/)
  refuses(() => readerOf('fffe').nullableString(), /invalid length -2/)
  refuses(() => readerOf('80000000').nullableArray((reader) => reader.int8(), 0), /invalid length -2147483648/)
})

test('int64 values are read exactly or rejected, and the minimum and maximum become infinities', () => {
  assert.equal(readerOf('001fffffffffffff').int64(), Number.MAX_SAFE_INTEGER)
  assert.equal(readerOf('ffe0000000000001').int64(), Number.MIN_SAFE_INTEGER)
  assert.equal(readerOf('7fffffffffffffff').int64(), Number.POSITIVE_INFINITY)
  assert.equal(readerOf('8000000000000000').int64(), Number.NEGATIVE_INFINITY)
  refuses(() => readerOf('0020000000000000').int64(), /9007199254740992 is outside the safe integer range/)
})

test('varints of more than 32 bits are rejected', () => {
  assert.equal(readerOf('ffffffff0f').uvarint(), 2 ** 32 - 1)
  refuses(() => readerOf('ffffffff10').uvarint(), /more than 32 bits/)
  refuses(() => readerOf('808080808000').uvarint(), /more than 32 bits/)
})

test('a tagged field must match its declared length', () => {
  const reader = readerOf('02 05 0203 01 00 00', true)
  assert.equal(reader.uvarint(), 2)
  assert.equal(reader.beginTag(), 5)
  refuses(() => reader.tagged((each) => each.int8(), 0), /does not match its declared length/)
})
