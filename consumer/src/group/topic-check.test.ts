import assert from 'node:assert/strict'
import { test } from 'node:test'
import { matchesAny } from './topic-check.ts'

/** The time limit is wall-clock time, which a busy machine uses up. */
const AMPLE_MS = 60_000

test('a pattern matches whole names, in the syntax of the brokers', () => {
  assert.equal(matchesAny('orders-.*', ['payments', 'orders-eu'], AMPLE_MS), true)
  assert.equal(matchesAny('orders', ['orders-eu'], AMPLE_MS), false)
  assert.equal(matchesAny('(?i)ORDERS-(?P<region>..)', ['orders-eu'], AMPLE_MS), true)
  assert.equal(matchesAny('orders', [], AMPLE_MS), false)
})

test('a pattern counts as matching if JavaScript cannot evaluate it, or times out', () => {
  // The name does not match, so `true` shows that the backtracking was interrupted.
  assert.equal(matchesAny('([a-z]+-?)+', [`${'a-name-that-is-long-enough-'.repeat(8)}_`]), true)
  for (const pattern of ['[[:alpha:]]+', '\\pL+', '\\Qa.b\\E', '('])
    assert.equal(matchesAny(pattern, ['5']), true, pattern)
})
