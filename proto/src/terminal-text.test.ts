import assert from 'node:assert/strict'
import { test } from 'node:test'
import { escapeControls, escapeLine } from './terminal-text.ts'

test('control characters are escaped, and ordinary text in any script is not', () => {
  assert.equal(
    escapeControls('a\u001b[2K\u0007\u009b\u007f\r\u202eb'),
    String.raw`a\u001b[2K\u0007\u009b\u007f\u000d\u202eb`,
  )
  const ordinary = 'größe\t日本語 עברית 👩‍💻\r\nC:\\data\n'
  assert.equal(escapeControls(ordinary), ordinary)
  assert.equal(escapeLine('a\tb\nc'), String.raw`a\u0009b\u000ac`)
})

test('a JSON document keeps its value', () => {
  const value = { all: Array.from({ length: 0x2100 }, (_, code) => `\\${String.fromCharCode(code)}`).join('') }
  const escaped = escapeControls(JSON.stringify(value, null, 2))
  assert.deepEqual(JSON.parse(escaped), value)
  assert.doesNotMatch(escaped, /[^\n\P{Cc}]/u)
})
