import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { parseVerbatim } from '../exact-json.ts'
import { compactJson, indentedJson } from './layout.ts'
import { containerEnd, jsonItems, jsonMembers, jsonTokens, memberCount, nextNumber } from './scanner.ts'

const UNUSUAL = String.raw`{"2":9007199254740993,"1":1.10,"a":"\\","a":"\":[ 1.0 ","__proto__":{"\ud800":[-0,1e400]}}`

const texts = (object: string): [string, string][] => jsonMembers(object).map(({ name, text }) => [name, text])

test('values keep their digits, order, repetitions, escapes and white space', () => {
  assert.deepEqual(
    texts(
      ' { "2":653247040368672769 , "1" : 1.10,"a":1e400,"a":-0, "\\u0062\\"":"\\u00e9\\\\" ,"o":{ "x" : [1,"}]"] } } ',
    ),
    [
      ['2', '653247040368672769'],
      ['1', '1.10'],
      ['a', '1e400'],
      ['a', '-0'],
      ['b"', '"\\u00e9\\\\"'],
      ['o', '{ "x" : [1,"}]"] }'],
    ],
  )
  assert.deepEqual(texts('{}'), [])
  assert.deepEqual(texts('{ }'), [])
})

test('array items keep their source text', () => {
  assert.deepEqual(jsonItems(' [ 1.10 ,"a,]", {"x":[ 1 ]},[],null]'), ['1.10', '"a,]"', '{"x":[ 1 ]}', '[]', 'null'])
  assert.deepEqual(jsonItems('[ ]'), [])
})

test('any object has the members that JSON.parse finds', async () => {
  await fc.assert(
    fc.property(fc.dictionary(fc.string(), fc.jsonValue()), fc.constantFrom(0, 1, 2), (object, indent) => {
      const found = jsonMembers(JSON.stringify(object, null, indent))
      const parsed = found.map(({ name, text }) => [name, JSON.parse(text)])
      assert.deepEqual(parsed, Object.entries(JSON.parse(JSON.stringify(object))))
    }),
  )
})

test('big integers, exact decimals, duplicate names, __proto__ and lone surrogates are kept', () => {
  assert.equal(compactJson(indentedJson(UNUSUAL)), UNUSUAL)
  assert.equal(memberCount(UNUSUAL), 6)
  assert.deepEqual(
    jsonMembers(UNUSUAL).map(({ name }) => name),
    ['2', '1', 'a', 'a', '__proto__'],
  )
  assert.equal(
    JSON.stringify(parseVerbatim(UNUSUAL)),
    String.raw`{"1":1.10,"2":9007199254740993,"a":"\":[ 1.0 ","__proto__":{"\ud800":[-0,1e400]}}`,
  )
})

test('any value is laid out as JSON.stringify does it', async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ stringUnit: 'binary-ascii' }), (value) => {
      const [compact, indented] = [JSON.stringify(value), JSON.stringify(value, null, 2)]
      assert.equal(indentedJson(compact), indented)
      assert.equal(compactJson(indented), compact)
    }),
  )
})

test('nothing inside a string is a token, wherever the text is truncated', () => {
  const text = String.raw`["1 true: [{ \" 2 \\", "\\\" 3"]`
  for (let length = 1; length < text.length; length++) {
    const start = text.slice(0, length)
    assert.equal(nextNumber(start, 0), -1, start)
    assert.equal(memberCount(start), 0, start)
    assert.equal(containerEnd(Buffer.from(start), 0, 1), length, start)
    const tokens = jsonTokens(start)
    assert.deepEqual(tokens, jsonTokens(text).slice(0, tokens.length), start)
  }
})

test('deep nesting and millions of escapes need no stack', () => {
  const depth = 100_000
  const nested = '['.repeat(depth) + ']'.repeat(depth)
  assert.deepEqual(jsonItems(`[${nested},1]`), [nested, '1'])
  assert.equal(containerEnd(Buffer.from(nested), 0, depth), nested.length)
  assert.equal(containerEnd(Buffer.from(nested), 0, depth - 1), null)
  const escapes = JSON.stringify('\n'.repeat(10_000_000))
  assert.equal(compactJson(` ${escapes} `), escapes)
})
