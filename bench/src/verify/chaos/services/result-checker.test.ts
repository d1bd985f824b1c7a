import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Result, ResultChecker } from './result-checker.ts'

function violationsOf(orderCount: number, ...results: readonly Partial<Result>[]): readonly string[] {
  const checker = new ResultChecker(['out'])
  for (const each of results) checker.add({ topic: 'out', key: 'k', order: 0, by: 'a', isDropped: false, ...each })
  const { violations, valid } = checker.finish(orderCount)
  assert.equal(valid, violations.length === 0)
  return violations
}

test('each order must have exactly one result, in sequence', () => {
  assert.deepEqual(violationsOf(3, { order: 0 }, { order: 2 }, { order: 1, key: 'other' }), [])
  assert.deepEqual(violationsOf(2, { order: 1 }), ['out: order 0 has no result'])
  assert.deepEqual(violationsOf(1, {}, { by: 'b' }), ['out: the result of order 0 by b is there twice, first by a'])
  assert.deepEqual(violationsOf(2, { order: 1 }, { order: 0 }), [
    'out: the result of order 0 by a comes after out: the result of order 1 by a',
  ])
  assert.deepEqual(violationsOf(0, {}), ['out: the result of order 0 by a is there, and there is no such order'])
  assert.deepEqual(violationsOf(1, { isDropped: true }), [
    'out: the result of order 0 by a is there, and its handler had failed',
  ])
})

test('a verdict names the first violations and counts the others', () => {
  const violations = violationsOf(15)
  assert.equal(violations.length, 11)
  assert.equal(violations.at(-1), 'and 5 more')
})
