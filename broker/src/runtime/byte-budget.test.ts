import assert from 'node:assert/strict'
import { test } from 'node:test'
import { InvariantError } from '@stratalog/proto'
import { ByteBudget } from './byte-budget.ts'

test('a budget is exhausted at its limit, and all waiters are woken once when it falls to half', () => {
  const budget = new ByteBudget(100)
  budget.acquire(99)
  assert.equal(budget.isExhausted, false)
  budget.acquire(1)
  assert.equal(budget.isExhausted, true)
  const woken: string[] = []
  budget.onHalfFree(() => woken.push('a'))
  budget.onHalfFree(() => woken.push('b'))
  budget.release(49)
  assert.deepEqual(woken, [])
  budget.release(1)
  assert.deepEqual(woken, ['a', 'b'])
  budget.release(50)
  assert.deepEqual(woken, ['a', 'b'])
  assert.equal(budget.usedBytes, 0)
})

test('a waiter may take and wait again while others are being woken', () => {
  const budget = new ByteBudget(10)
  const woken: string[] = []
  budget.acquire(10)
  budget.onHalfFree(() => {
    woken.push('greedy')
    budget.acquire(10)
    budget.onHalfFree(() => woken.push('greedy again'))
  })
  budget.onHalfFree(() => woken.push('patient'))
  budget.release(10)
  assert.deepEqual(woken, ['greedy', 'patient'])
  budget.release(10)
  assert.deepEqual(woken, ['greedy', 'patient', 'greedy again'])
})

test('releasing too much, or waiting on a budget that is not exhausted, violates an invariant', () => {
  const budget = new ByteBudget(10)
  assert.throws(() => budget.release(1), InvariantError)
  assert.throws(() => new ByteBudget(10).onHalfFree(() => {}), InvariantError)
})
