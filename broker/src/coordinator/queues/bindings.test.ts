/** Bindings: key patterns against examples and a backtracking model, and header values. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { type Binding, compileBindings, PATTERN_WORDS_MAX } from './bindings.ts'
import type { JobContent } from './queue-types.ts'

type Headers = readonly (readonly [string, string | null])[]

function headersOf(headers: Headers): Binding['headers'] {
  return headers.map(([key, value]) => ({ key, value: value === null ? null : Buffer.from(value) }))
}

function job(key: string | Buffer | null, headers: Headers = []): JobContent {
  return { timestampMs: 0, key: key === null ? null : Buffer.from(key), value: null, headers: headersOf(headers) }
}

function matches(keyPattern: string, key: string | Buffer | null): boolean {
  return compileBindings([{ keyPattern, headers: [] }])(job(key))
}

function modelMatches([first, ...rest]: readonly string[], key: readonly string[]): boolean {
  if (first === undefined) return key.length === 0
  if (first === '#') return modelMatches(rest, key) || (key.length > 0 && modelMatches([first, ...rest], key.slice(1)))
  return key.length > 0 && (first === '*' || first === key[0]) && modelMatches(rest, key.slice(1))
}

test('* matches one word and # any number of words', () => {
  const examples: readonly (readonly [string, readonly (string | null)[], readonly (string | null)[]])[] = [
    ['orders.eu.*', ['orders.eu.new', 'orders.eu.'], ['orders.eu', 'orders.eu.a.b', 'orders.us.new', null]],
    ['orders.#', ['orders', 'orders.eu', 'orders.eu.new'], ['order', 'ordersx.eu', 'a.orders']],
    ['#', [null, '', 'a', 'a.b', '.'], []],
    ['*', ['a', '#'], [null, '', 'a.b']],
    ['#.#.b.#', ['b', 'a.b', 'b.c', 'a.a.b.c'], ['a', 'a.bb']],
    ['a*', ['a*'], ['a', 'ab']],
    ['büro.*', ['büro.1'], ['buro.1']],
    ['', [null, '', 'a.b'], []],
  ]
  for (const [pattern, accepted, rejected] of examples) {
    for (const key of accepted) assert.equal(matches(pattern, key), true, `${pattern} ${key}`)
    for (const key of rejected) assert.equal(matches(pattern, key), false, `${pattern} ${key}`)
  }
  assert.equal(matches('\ufffd', Buffer.of(0xff)), false)
})

test('patterns match the same keys as a backtracking model', async () => {
  const pattern = fc.array(fc.constantFrom('a', 'b', '*', '#'), { minLength: 1, maxLength: 7 })
  const key = fc.array(fc.constantFrom('a', 'b', 'c'), { maxLength: 8 })
  await fc.assert(
    fc.property(pattern, key, (patternWords, keyWords) => {
      assert.equal(matches(patternWords.join('.'), keyWords.join('.')), modelMatches(patternWords, keyWords))
    }),
    { numRuns: 2000 },
  )
})

test('the longest pattern matches a long key without backtracking', { timeout: 60_000 }, () => {
  const pattern = `${'#.a.'.repeat(PATTERN_WORDS_MAX / 2 - 1)}#.b`
  const key = 'a.'.repeat(100_000)
  assert.equal(matches(pattern, `${key}c`), false)
  assert.equal(matches(pattern, `${key}b`), true)
})

test('a job needs the key and all headers of at least one binding', () => {
  const isBound = compileBindings([
    { keyPattern: 'orders.#', headers: headersOf(Object.entries({ region: 'eu', tier: '' })) },
    { keyPattern: '', headers: headersOf([['urgent', null]]) },
  ])
  assert.equal(isBound(job('orders.1', Object.entries({ tier: '', region: 'eu', other: 'x' }))), true)
  assert.equal(isBound(job('orders.1', [['region', 'us'], ...Object.entries({ region: 'eu', tier: '' })])), true)
  assert.equal(isBound(job('orders.1', Object.entries({ region: 'eu', tier: null }))), false)
  assert.equal(isBound(job('orders.1', [['region', 'eu']])), false)
  assert.equal(isBound(job('users.1', Object.entries({ region: 'eu', tier: '' }))), false)
  assert.equal(isBound(job(null, [['urgent', 'yes']])), true)
  assert.equal(compileBindings([])(job(null)), true)
})
