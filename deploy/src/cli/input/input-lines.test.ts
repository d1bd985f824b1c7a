/** A text yields the same lines in any encoding; input that would be garbled causes an error. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { InputLines, type InputLinesOptions } from './input-lines.ts'

const TEXT = ['first', 'café', '', '12 €', '{"a": 1}']
const MARK = '\ufeff'

function utf16be(text: string): Buffer {
  return Buffer.from(text, 'utf16le').swap16()
}

function read(input: Buffer | string, options: Partial<InputLinesOptions> = {}, chunkBytes = 1): string[] {
  const lines = new InputLines({
    source: 'export.txt',
    encoding: 'auto',
    isText: false,
    lineBytesMax: 100,
    ...options,
  })
  const bytes = Buffer.from(input)
  const found: string[] = []
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    for (const line of lines.push(bytes.subarray(at, at + chunkBytes))) found.push(line.toString())
  }
  for (const line of lines.end()) found.push(line.toString())
  assert.equal(lines.lineNumber, found.length)
  return found
}

test('text with a byte order mark or an explicit encoding yields the same lines in every encoding', () => {
  const windows1252 = Buffer.from(TEXT.join('\r\n').replace('€', '\x80'), 'latin1')
  for (const chunkBytes of [1, 3, 1000]) {
    for (const [input, encoding] of [
      [TEXT.join('\n'), 'utf-8'],
      [`${TEXT.join('\r\n')}\r\n`, 'utf-8'],
      [`${TEXT.join('\r')}\r`, 'utf-8'],
      [MARK + TEXT.join('\n'), 'auto'],
      [`${MARK}${TEXT.join('\r\n')}\r\n`, 'auto'],
      [Buffer.from(`${MARK}${TEXT.join('\r\n')}`, 'utf16le'), 'auto'],
      [utf16be(`${MARK}${TEXT.join('\n')}\n`), 'auto'],
      [utf16be(`${MARK}${TEXT.join('\n')}\n`), 'utf-16'],
      [utf16be(TEXT.join('\r')), 'utf-16be'],
      [Buffer.from(TEXT.join('\n'), 'utf16le'), 'utf-16le'],
      [windows1252, 'windows-1252'],
    ] as const) {
      assert.deepEqual(read(input, { encoding }, chunkBytes), TEXT, `${encoding} in chunks of ${chunkBytes}`)
    }
  }
})

test('input is text by default, and only --encoding binary keeps all bytes', () => {
  assert.deepEqual(read('a\nb\r\nc\rd\r\n'), ['a', 'b', 'c\rd'])
  assert.deepEqual(read('a\rb\rc'), ['a', 'b', 'c'])
  assert.throws(() => read(Buffer.from('ok\ncafé\n', 'latin1')), { hint: /windows-1252, or --encoding binary/ })
  assert.deepEqual(read(`${MARK}a\r\n`, { encoding: 'binary' }), [`${MARK}a\r`])
  assert.deepEqual(read(''), [])
})

test('undecodable input is rejected with file, line and a hint', () => {
  const latin = Buffer.from('ok\ncafé\n', 'latin1')
  const refusal = {
    code: 'INPUT_INVALID',
    message: 'line 2 of export.txt is not utf-8',
    hint: /--encoding windows-1252/,
  }
  assert.throws(() => read(latin, { isText: true }), refusal)
  assert.throws(() => read(latin, { encoding: 'utf-8' }), refusal)
  const half = Buffer.concat([Buffer.from(`${MARK}ok\nx`, 'utf16le'), Buffer.of(0x61)])
  assert.throws(() => read(half), { message: 'line 2 of export.txt is not utf-16le' })
  const unmarked = { message: 'export.txt looks like utf-16le without a byte order mark', hint: /--encoding utf-16le/ }
  assert.throws(() => read(Buffer.from('hello world\n', 'utf16le'), {}, 1000), unmarked)
  assert.throws(() => read(Buffer.from('\ufeff\0a\0', 'utf16le')), { message: /is UTF-32/ })
  assert.throws(() => read(`${MARK}a`, { encoding: 'windows-1252' }), {
    message: /begins with the byte order mark of utf-8/,
  })
  assert.throws(() => read(`ok\n${'x'.repeat(101)}`), { message: 'line 2 of export.txt is longer than 100 bytes' })
})
