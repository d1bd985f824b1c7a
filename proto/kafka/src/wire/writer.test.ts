import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KafkaMessageError } from './message-error.ts'
import { KafkaWriter } from './writer.ts'

function written(write: (writer: KafkaWriter) => void): string {
  const writer = new KafkaWriter()
  write(writer)
  return Buffer.concat(writer.finish()).toString('hex')
}

test('numbers that a type cannot hold are refused', () => {
  const outside = { int8: 128, int16: -32_769, uint16: 65_536, int32: 2 ** 31, uint32: -1, int64: 2 ** 53 } as const
  for (const [type, value] of Object.entries(outside)) {
    for (const each of [value, 0.5, Number.NaN]) {
      assert.throws(() => written((writer) => writer[type as keyof typeof outside](each)), KafkaMessageError)
    }
  }
  assert.equal(
    written((writer) => writer.int8(-1)),
    'ff',
  )
  assert.equal(
    written((writer) => writer.int64(-(2 ** 40))),
    'ffffff0000000000',
  )
})

test('a string that Kafka would refuse is not written', () => {
  for (const isFlexible of [false, true]) {
    const write = (text: string) =>
      written((writer) => {
        writer.isFlexible = isFlexible
        writer.string(text)
      })
    assert.equal(write('é'.repeat(16_383)).length > 0, true)
    assert.throws(() => write('é'.repeat(16_384)), /32768 bytes; the limit is 32767/)
  }
  assert.throws(() => written((writer) => writer.uuid('x'.repeat(32))), /32 hexadecimal digits/)
})

test('large buffers are passed on without copying, in order', () => {
  const large = Buffer.alloc(100_000, 7)
  const writer = new KafkaWriter()
  writer.int32(1)
  writer.bytes([Buffer.from('ab'), large, Buffer.from('c')])
  writer.int8(2)
  const pieces = writer.finish()
  assert.ok(pieces.includes(large))
  const expected = Buffer.concat([Buffer.from('00000001000186a36162', 'hex'), large, Buffer.from('c\u0002')])
  assert.ok(Buffer.concat(pieces).equals(expected))
})
