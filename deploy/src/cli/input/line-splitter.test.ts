import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { LineSplitter } from './line-splitter.ts'

function split(chunks: readonly Buffer[], lineBytesMax = 1 << 20, newline?: Buffer): Buffer[] {
  const splitter = new LineSplitter(lineBytesMax, () => new Error('too long'), newline)
  const lines = chunks.flatMap((chunk) => [...splitter.push(chunk)])
  const last = splitter.end()
  return last === null ? lines : [...lines, last]
}

function cutUp(whole: Buffer, cuts: readonly number[]): Buffer[] {
  let at = 0
  const chunks = cuts.map((cut) => {
    at += cut
    return whole.subarray(at - cut, at)
  })
  return [...chunks, whole.subarray(at)]
}

test('splits at newline only and keeps every other byte', () => {
  const input = Buffer.from([0x61, 0x0d, 0x0a, 0x00, 0xff, 0xfe, 0x0a, 0x0a, 0xe2, 0x80, 0xa8])
  assert.deepEqual(split([input]), [
    Buffer.from([0x61, 0x0d]),
    Buffer.from([0x00, 0xff, 0xfe]),
    Buffer.alloc(0),
    Buffer.from([0xe2, 0x80, 0xa8]),
  ])
})

test('an empty input has no lines, a lone newline has one empty line', () => {
  assert.deepEqual(split([]), [])
  assert.deepEqual(split([Buffer.from('\n')]), [Buffer.alloc(0)])
})

const cuts = fc.array(fc.nat(40), { maxLength: 20 })

test('any chunking gives the same lines as splitting the whole', async () => {
  const bytes = fc.array(fc.oneof(fc.constant(0x0a), fc.integer({ min: 0, max: 255 })), { maxLength: 200 })
  await fc.assert(
    fc.property(bytes, cuts, (content, cutAt) => {
      const whole = Buffer.from(content)
      const lines = split(cutUp(whole, cutAt))
      const joined = Buffer.concat(lines.flatMap((line) => [line, Buffer.from('\n')]))
      const closed = whole.length === 0 || whole.at(-1) === 0x0a ? whole : Buffer.concat([whole, Buffer.from('\n')])
      assert.deepEqual(joined, closed)
      assert.ok(lines.every((line) => !line.includes(0x0a)))
    }),
  )
})

test('UTF-16 characters are never split, even if adjacent bytes look like a newline', async () => {
  const text = fc.array(fc.constantFrom('a', '\n', '\u0a00', '\u000a\u0a0a', 'ਊ'), { maxLength: 40 })
  await fc.assert(
    fc.property(text, cuts, (characters, cutAt) => {
      const whole = characters.join('')
      const lines = split(cutUp(Buffer.from(whole, 'utf16le'), cutAt), 1000, Buffer.from('\n', 'utf16le'))
      const expected = whole.replace(/\n$/, '').split('\n')
      assert.deepEqual(
        lines.map((line) => line.toString('utf16le')),
        whole === '' ? [] : expected,
      )
    }),
  )
})

test('a line above the limit is refused, however it is chunked', () => {
  assert.throws(() => split([Buffer.from('ok\nabcde\n')], 4), /too long/)
  assert.throws(() => split([Buffer.from('ok\nabc'), Buffer.from('de')], 4), /too long/)
  assert.equal(split([Buffer.from('ok\nabcd')], 4).length, 2)
})
