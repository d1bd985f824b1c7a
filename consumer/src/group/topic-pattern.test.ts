import assert from 'node:assert/strict'
import { test } from 'node:test'
import { matchesAny } from './topic-pattern.ts'

test('a pattern matches whole names, in the syntax of the brokers', () => {
  assert.equal(matchesAny('orders-.*', ['payments', 'orders-eu']), true)
  assert.equal(matchesAny('orders', ['orders-eu']), false)
  assert.equal(matchesAny('(?i)ORDERS-(?P<region>..)', ['orders-eu']), true)
  assert.equal(matchesAny('orders', []), false)
})

test('where JavaScript cannot tell, in time or at all, a pattern counts as matching', () => {
  // The name does not match, so `true` shows that the backtracking was interrupted.
  assert.equal(matchesAny('([a-z]+-?)+', [`${'a-name-that-is-long-enough-'.repeat(8)}_`]), true)
  for (const pattern of ['[[:alpha:]]+', '\\pL+', '\\Qa.b\\E', '('])
    assert.equal(matchesAny(pattern, ['5']), true, pattern)
})
