import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shortText } from './short-text.ts'

test('a short text is unchanged', () => {
  assert.equal(shortText('a'.repeat(60), 60), 'a'.repeat(60))
})

test('a long text keeps its start and end, with a note of the omitted length', () => {
  const text = `name ${'a'.repeat(70_000)} is too long`
  const short = shortText(text, 100)
  assert.ok(short.length <= 100)
  assert.match(short, /^name a+… \(\d+ characters omitted\) …a* ?is too long$/)
})

test('lone surrogates are replaced, including those created by truncation', () => {
  assert.equal(shortText('a\ud800b', 60), 'a\ufffdb')
  assert.equal(Buffer.from(shortText('\u{1f600}'.repeat(100), 61)).toString(), shortText('\u{1f600}'.repeat(100), 61))
})
