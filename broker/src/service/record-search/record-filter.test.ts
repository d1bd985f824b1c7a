/** Tests the filter syntax and its matching rules. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseFilter } from '@stratalog/proto/filter-text'
import type { LogRecord } from '@stratalog/proto/records'
import * as fc from '@stratalog/test-support/fast-check'
import { mayHaveMatches, recordPredicate } from './record-predicate.ts'

interface Draft {
  readonly key?: string | null
  readonly value?: string | Buffer | null
  readonly headers?: Readonly<Record<string, string | null>>
  readonly offset?: number
}

function record({ key = null, value = null, headers = {}, offset = 5 }: Draft): LogRecord {
  const bytes = (content: string | Buffer | null): Buffer | null => (content === null ? null : Buffer.from(content))
  return {
    offset,
    timestamp: 1,
    key: bytes(key),
    value: bytes(value),
    headers: Object.entries(headers).map(([name, content]) => ({ key: name, value: bytes(content) })),
  }
}

function matches(filter: string, draft: Draft): boolean {
  return recordPredicate(parseFilter(filter))(record(draft))
}

const ORDER: Draft = {
  key: 'C-2041',
  value: `{"amount": 500.50, "depot": {"city": "New York", "a.b": 1}, "id": 9007199254740993, "paid": true, "note": null,
    "name": "Jos\\u00e9", "items": [{"sku": "x-1", "n": 2}, {"sku": "y", "n": 9}], "tags": ["red", "new"], "price": "12.5", "key": "inner"}`,
  headers: { type: 'order', trace: null },
}

test('every term must match', () => {
  const found = [
    '',
    'new',
    '"new york"',
    'josé',
    'C-20 ORDER',
    'key=C-20*',
    'key=*41',
    'key=C*4*',
    'key!=C-1',
    'amount>500',
    'amount=500.5',
    'amount<=500.50',
    'amount=5*',
    'depot.city="New York"',
    'depot.city=New*',
    'depot.a.b=1',
    'id=9007199254740993',
    'id>9007199254740992',
    'paid=true',
    'note=null',
    'name=José',
    'name>=Jo',
    'items.sku=y',
    'items.0.sku=x-1',
    'items.n>8',
    'tags=red',
    'tags.1=new',
    'price>12',
    '.key=inner',
    'header.type=order',
    'offset>=5 offset<6',
    'depot=*',
  ]
  for (const filter of found) assert.equal(matches(filter, ORDER), true, filter)
  const missed = [
    'newyork',
    'york amount>501',
    'key=c-20*',
    'key=C-204',
    'key=inner',
    'key!=C-2041',
    'amount>500.50',
    'amount="500.50"',
    'id=9007199254740992',
    'city=*',
    'missing!=1',
    'tags!=red',
    'items.2.sku=*',
    'header.type=x',
    'header.trace=*',
    'offset>5',
    'name>5',
  ]
  for (const filter of missed) assert.equal(matches(filter, ORDER), false, filter)
})

test('a value that is not JSON has no fields, and binary data causes no error', () => {
  for (const value of ['{"a": 1', '"a"', 'a=1', '', '[', Buffer.from([0x7b, 0xff, 0x7d]), null]) {
    assert.equal(matches('a=*', { value }), false, String(value))
    assert.equal(matches('a=1 0=1', { value }), false, String(value))
  }
  assert.equal(matches('x', { value: Buffer.from([0xff, 0x78]) }), true)
  assert.equal(matches('key=*', { key: null }), false)
})

test('only partitions that can match are searched', () => {
  const terms = parseFilter('p>=2 p!=3 text')
  assert.deepEqual(
    [1, 2, 3, 4].map((partition) => mayHaveMatches(terms, partition)),
    [false, true, false, true],
  )
})

test('and, or, == and single quotes work between conditions', () => {
  for (const [filter, expected] of [
    ['amount>500 and paid=true', true],
    ['amount>600 OR paid==true', true],
    ['amount > 600 || paid <> true', false],
    ["depot.city='New York'", true],
    ['paid=true or amount>600 and key=x', true],
    ['paid=true or amount>600 key=x', false],
    ['depot.city=New* York', true],
    ['amount>500 york', true],
    ['paid=true "york"', true],
    ['new "or" york', true],
  ] as const)
    assert.equal(matches(filter, ORDER), expected, filter)
  assert.deepEqual(
    [0, 1, 2].map((partition) => mayHaveMatches(parseFilter('p=0 or p=2'), partition)),
    [true, false, true],
  )
  assert.throws(() => parseFilter('p=0 or a=1'), { code: 'INVALID_REQUEST' })
})

test('an invalid filter is rejected with a hint', () => {
  for (const [filter, text] of [
    ['=5', /no name before it/],
    ['http://x/?a=5', /not a valid field name.*quotes/],
    ['a=', /no value after it.*write ""/],
    ['title=Anna Karenina', /part of the value.*title="Anna Karenina"/],
    ['t>2026-01-01 12:00', /part of the value/],
    ['city=Porto or Lyon', /"or" is not an operator here/],
    ['note is null', /"is" is not an operator here/],
    ['title~^Anna', /no operator ~/],
    ['n=>5', /the operators are/],
    ['city=Porto||city=Lyon', /join conditions/],
    ['(a=1 or a=2)', /parentheses/],
    ['"open', /do not enclose/],
    ['a"b', /do not enclose/],
    ['"a"b', /do not enclose/],
    [`${'a.'.repeat(20)}b=1`, /more than 20 names/],
  ] as const) {
    assert.throws(() => parseFilter(filter), { code: 'INVALID_REQUEST', message: text }, filter)
  }
  assert.equal(matches('a=""', { value: '{"a": ""}' }), true)
  assert.equal(matches('"say \\"hi\\""', { value: '{"a": "say \\"hi\\""}' }), true)
})

test('any text is parsed or rejected, and any field of any JSON is found by its name', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary', maxLength: 40 }), (filter) => {
      try {
        recordPredicate(parseFilter(filter))(record(ORDER))
      } catch (error) {
        assert.equal((error as { code?: string }).code, 'INVALID_REQUEST')
      }
    }),
  )
  const taken = ['key', 'p', 'offset', 'header', 'other']
  const name = fc.stringMatching(/^[a-z_][a-z0-9_]{0,5}$/).filter((each) => !taken.includes(each))
  const names = fc.array(name, { minLength: 1, maxLength: 4 })
  const other = fc.jsonValue({ maxDepth: 2 })
  await fc.assert(
    fc.property(names, other, fc.string(), (path, beside, text) => {
      const value = path.reduceRight<unknown>((inner, each) => ({ other: beside, [each]: inner }), text)
      const filter = `${path.join('.')}="${text.replace(/["\\]/g, '\\$&')}"`
      assert.equal(matches(filter, { value: JSON.stringify(value, null, 1) }), true, filter)
    }),
    { numRuns: 50 },
  )
})

test('times and numbers are compared by value', () => {
  const text = '{"t":"2026-01-01T00:00:00.000Z","at":["12:30:00.000"],"sum":12345678901234567890.10}'
  const decoded = (json: string) => ({ text: json, schemaKey: 1, message: null })
  const isMatch = (filter: string, key = '1.50'): boolean =>
    recordPredicate(parseFilter(filter))({ ...record({}), decodedKey: decoded(key), decodedValue: decoded(text) })
  for (const filter of ['t>=2026-01-01T00:00:00Z', 't="2026-01-01"', 't>2026-01-01T00:30:00+01:00', 'at=12:30']) {
    assert.deepEqual([isMatch(filter), matches(filter, { value: text })], [true, true], filter)
  }
  for (const filter of ['t=2026-01*', 't>2025-12', 'sum=12345678901234567890.1', 'key=1.5', 'key="1.50"'])
    assert.ok(isMatch(filter), filter)
  for (const filter of ['t<2026-01-01T00:00:00Z', 't!=2026-01-01', 'sum>=12345678901234567890.11', 'key!=1.5'])
    assert.ok(!isMatch(filter), filter)
  assert.ok(isMatch('key=2026-01-01T01:00+01:00', '"2026-01-01T00:00:00.000Z"'))
})
