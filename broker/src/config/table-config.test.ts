/** Tests the validation of table configs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkLocationUnused } from './table-config.ts'
import { checkTopicConfig } from './topic-config.ts'

test('valid locations and fields are accepted', () => {
  const locations = ['', '/lake/a b', 'file:///lake/{topic}', 's3://lake', 's3://lake/{topic}?endpoint=http://s3:9000']
  for (const location of locations) assert.equal(checkTopicConfig('table.location', location), null, location)
  for (const fields of ['', 'id:int64, user.name : string,"a,b":json']) {
    assert.equal(checkTopicConfig('table.fields', fields), null, fields)
  }
})

test('an invalid value gets its reason, and a secret is not repeated', () => {
  const cases: readonly (readonly [string, string, RegExp])[] = [
    ['table.location', './lake', /relative path/],
    ['table.location', '~/lake', /~ is not expanded/],
    ['table.location', 'gs://lake', /scheme gs is not supported/],
    ['table.location', 's3://key:sec/ret@lake/a', /must not contain credentials/],
    ['table.location', '/lake/a?b', /must not contain \? or #/],
    ['table.location', 's3://lake/a%23b', /must not contain \? or #/],
    ['table.location', 's3://lake/a%zz', /not a valid URL/],
    ['table.location', 'file://lake/a', /must be absolute/],
    ['table.location', '/lake/{name}', /only placeholder/],
    ['table.location', 's3://lake/a?region={topic}', /parameters must not contain/],
    ['table.location', `/${'a'.repeat(1024)}`, /the limit is 1024/],
    ['table.fields', 'id', /"id" has no type/],
    ['table.fields', 'id:bigint', /has the type "bigint".*int64/],
    ['table.fields', 'id:int64,', /a field has no name/],
    ['table.fields', 'id:int64,"id":string', /"id" is listed twice/],
    ['table.fields', '"id:int64', /invalid at/],
    ['table.fields', 'price:decimal(39,2)', /1 to 38 digits/],
    ['table.fields', 'at:timestamp(h)', /s, ms, us or ns/],
    ['table.commit.interval.ms', '99', /from 100/],
  ]
  for (const [key, value, message] of cases) {
    const error = checkTopicConfig(key, value)
    assert.match(error?.message ?? '', message)
    assert.doesNotMatch(JSON.stringify([error?.message, error?.metadata]), /sec\/ret/)
  }
})

test('locations are compared by what they refer to', () => {
  const isUsed = (location: string, other: string): boolean =>
    checkLocationUnused('a', location, [['b', other]]) !== null
  assert.ok(isUsed('file:///lake/x%20y/', '/lake//z/../x y'))
  assert.ok(isUsed('s3://lake/b?region=eu-west-1', 's3://lake/{topic}/'))
  assert.ok(isUsed('s3://lake', 's3://lake/b'))
  assert.ok(!isUsed('/lake/{topic}', '/lake/{topic}'))
  assert.ok(!isUsed('/lake/b2', '/lake/b'))
  assert.ok(!isUsed('s3://lake/b?endpoint=http://one', 's3://lake/b?endpoint=http://two'))
})
