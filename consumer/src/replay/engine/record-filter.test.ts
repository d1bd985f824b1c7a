/** Record filter matching. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RecordParts, record } from '../test/sink-records.ts'
import {
  parseWhere,
  type RecordFilter,
  storedFilter,
  toReplayFilter,
  type WhereFindings,
  whereFilterOf,
} from './record-filter.ts'

function takes(filter: RecordFilter, parts: RecordParts): boolean {
  const resolved = toReplayFilter(filter)
  return resolved?.where?.(record(parts)) ?? true
}

test('an empty condition set yields no filter, and timestamps pass through unchanged', () => {
  assert.equal(toReplayFilter(undefined), undefined)
  assert.equal(toReplayFilter({}), undefined)
  assert.deepEqual(toReplayFilter({ fromTimestampMs: 5, toTimestampMs: 9 }), { fromTimestampMs: 5, toTimestampMs: 9 })
})

test('keys are matched by text and by pattern', () => {
  assert.ok(takes({ keys: ['a', 'b'] }, { key: 'b' }))
  assert.ok(!takes({ keys: ['a', 'b'] }, { key: 'c' }))
  assert.ok(!takes({ keys: ['a'] }, { key: null }))
  assert.ok(takes({ keyPattern: '^a.c$' }, { key: 'abc' }))
  assert.ok(!takes({ keyPattern: '^a.c$' }, { key: 'abcd' }))
  assert.ok(!takes({ keyPattern: '.' }, { key: Buffer.from([0xff]) }))
  assert.throws(() => toReplayFilter({ keyPattern: '(' }), {
    code: 'INVALID_REQUEST',
    message: /"\(" is not a valid regular/,
  })
})

test('a misspelled or malformed filter is rejected instead of matching everything', () => {
  const wrong: [object, string, RegExp][] = [
    [{ key: ['a'] }, 'INVALID_CONFIG', /no option key: did you mean keys/],
    [{ keys: 'abc' }, 'INVALID_CONFIG', /keys of filter of replay is "abc"; it must be a list/],
    [{ headers: [{ key: 'a' }] }, 'INVALID_CONFIG', /no option key: it takes name, value/],
    [{ where: ['a=5'] }, 'INVALID_CONFIG', /takes an object/],
    [{ where: [{ path: ['a'], comparison: '==', operand: 5 }] }, 'INVALID_REQUEST', /"==".* is not a valid condition/],
    [
      { where: [{ path: 'a', comparison: '=', operand: 5 }] },
      'INVALID_CONFIG',
      /path of a condition of the filter is "a"; it must be a list/,
    ],
  ]
  for (const [filter, code, message] of wrong) assert.throws(() => toReplayFilter(filter), { code, message })
})

test('headers are matched by name and value, including repeated ones', () => {
  const headers = [
    { key: 'a', value: Buffer.from('1') },
    { key: 'a', value: Buffer.from('2') },
    { key: 'n', value: null },
  ]
  assert.ok(takes({ headers: [{ name: 'a', value: '2' }, { name: 'n' }] }, { headers }))
  assert.ok(!takes({ headers: [{ name: 'a', value: '3' }] }, { headers }))
  assert.ok(!takes({ headers: [{ name: 'b' }] }, { headers }))
})

test('integers beyond 2^53 are compared by all their digits', () => {
  const meets = (condition: string): boolean =>
    takes({ where: [parseWhere(condition)] }, { value: '{"id":653247040368672769,"n":5}' })
  for (const condition of [
    'id=653247040368672769',
    'id!=653247040368672768',
    'id>653247040368672768',
    'id>=653247040368672769',
    'id<653247040368672770',
    'id>5',
    'id!=5',
    'id!=x',
    'n<653247040368672769',
  ]) {
    assert.ok(meets(condition), condition)
  }
  for (const condition of ['id=653247040368672768', 'id!=653247040368672769', 'id>653247040368672769', 'id=5']) {
    assert.ok(!meets(condition), condition)
  }
  assert.deepEqual(JSON.parse(JSON.stringify(parseWhere('id=653247040368672769'))), parseWhere('id=653247040368672769'))
})

test('numbers match regardless of notation', () => {
  const meets = (condition: string): boolean =>
    takes({ where: [parseWhere(condition)] }, { value: '{"a":1.50,"b":5e0}' })
  assert.ok(['a=1.5', 'a>1', 'b=5', 'b<=5.0'].every(meets))
})

test('conditions on JSON values', () => {
  const value = '{"n":5,"s":"x=1","b":true,"z":null,"o":{"p":["q",{"r":7}]},"big":12345678901234567890}'
  const meets = (...conditions: string[]): boolean => takes({ where: conditions.map(parseWhere) }, { value })
  for (const condition of [
    'n=5',
    'n>4',
    'n>=5',
    'n<=5',
    'n<6',
    'n!=4',
    's=x=1',
    's~^x',
    'b=true',
    'z=null',
    'o.p.1.r=7',
    'o.p.0=q',
    ' n = 5 ',
  ]) {
    assert.ok(meets(condition), condition)
  }
  for (const condition of [
    'n=6',
    'n="5"',
    'n>5',
    's>5',
    'b=false',
    'missing=1',
    'missing!=1',
    'o.p.2=1',
    's~^y',
    'toString=1',
  ]) {
    assert.ok(!meets(condition), condition)
  }
  assert.ok(!meets('n=5', 'n=6'))
  assert.ok(!takes({ where: [parseWhere('a=1')] }, { value: 'no json' }))
  assert.ok(!takes({ where: [parseWhere('a=1')] }, { value: null }))
  assert.ok(!takes({ where: [parseWhere('a=1')] }, { value: '{"a":1,' }))
  for (const wrong of ['', 'a', '=5', 'a..b=5', 'a=1 b=2']) {
    assert.throws(() => parseWhere(wrong), { code: 'INVALID_REQUEST' }, wrong)
  }
})

test('conditions mean what they mean in a search', () => {
  const value = String.raw`{"id":2,"n":"03","zip":"80331","v":"1.10","title":"Anna Karenina","who":"O'Hare","note":"a\nb",
    "a/b":1,"items":[{"sku":"x"},{"sku":"y"}],"at":"2026-01-01T00:30:00+01:00"}`
  const meets = (text: string): boolean => takes(whereFilterOf([text]), { value })
  const found = `title=Anna Karenina;title=Anna*;id=2 n>=3;id==1 OR id = 2 and title='Anna Karenina';zip=80331;v=1.10
who=O'Hare;note="a\\nb";a/b=1;items.sku=y;at<2026-01-01T00:00:00Z;title~^Anna K`
  for (const text of found.split(/[;\n]/)) assert.ok(meets(text), text)
  for (const text of ['title="Anna*"', 'id=2 n>3', 'v=1.1', 'zip!=80331', 'items.sku!=y']) assert.ok(!meets(text), text)
})

test('an ambiguous condition is rejected', () => {
  for (const text of [
    'title=War and Peace',
    'a=x or',
    'a=x||a=y',
    'a~x or b=2',
    'a=x y b=2',
    'a=>5',
    'a=True',
    '(a=1)',
    'a=',
  ])
    assert.throws(() => whereFilterOf([text]), { code: 'INVALID_REQUEST' }, text)
})

test('a checkpoint does not depend on the spelling of a number', () => {
  const stored = (text: string): unknown => storedFilter(whereFilterOf([text]), true).where
  assert.deepEqual(stored('a>=10.50'), [{ path: ['a'], comparison: '>=', operand: 10.5 }])
  assert.notDeepEqual(stored('a>0.10000000000000000001'), stored('a>0.1'))
})

test('fields that are absent, or never have a comparable value, are reported', () => {
  const findings: WhereFindings = { absentFields: undefined }
  const filter = toReplayFilter(whereFilterOf(['n>=2 id="5" ok=1 at>2026-01-01 typo=1']), findings)!
  filter.where!(record({ value: '{"n":"3","id":5,"ok":true,"at":1767225600000}' }))
  assert.deepEqual(findings, { absentFields: ['typo'], incomparableFields: ['id', 'ok', 'at', 'typo'] })
})
