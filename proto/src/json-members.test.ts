import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { jsonItems, jsonMembers } from './json-members.ts'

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

test('any object has the members that JSON.parse finds', () => {
  fc.assert(
    fc.property(fc.dictionary(fc.string(), fc.jsonValue()), fc.constantFrom(0, 1, 2), (object, indent) => {
      const found = jsonMembers(JSON.stringify(object, null, indent))
      const parsed = found.map(({ name, text }) => [name, JSON.parse(text)])
      assert.deepEqual(parsed, Object.entries(JSON.parse(JSON.stringify(object))))
    }),
  )
})
