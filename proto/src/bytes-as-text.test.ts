import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytesAsJson } from './bytes-as-text.ts'

test('a schema id, a fixed-width integer and invalid UTF-8 are base64', () => {
  for (const hex of ['00000000070a7573657231', '00', '07000000', 'ff61']) {
    const bytes = Buffer.from(hex, 'hex')
    assert.deepEqual(bytesAsJson('key', bytes), { keyBase64: bytes.toString('base64') })
  }
})

test('text stays text, also with control characters', () => {
  for (const text of ['', 'é', '\n{}', '\u001b[1mbold', '8=FIX\u0001', 'a\0b']) {
    assert.deepEqual(bytesAsJson('value', Buffer.from(text)), { value: text })
  }
  assert.deepEqual(bytesAsJson('value', null), { value: null })
})
