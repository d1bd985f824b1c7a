import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeText } from './decode-text.ts'

test('UTF-8 and UTF-16 with a BOM decode to the same text, and invalid UTF-8 is rejected', () => {
  const text = 'listen = "café:9400"\r\n'
  const marked = `\ufeff${text}`
  for (const bytes of [
    Buffer.from(text),
    Buffer.from(marked),
    Buffer.from(marked, 'utf16le'),
    Buffer.from(marked, 'utf16le').swap16(),
  ]) {
    assert.equal(decodeText(bytes), text)
  }
  assert.throws(() => decodeText(Buffer.from(text, 'latin1')), /not utf-8 text: save it as UTF-8/)
})
