import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { ByteBudget } from '../runtime/byte-budget.ts'
import { RequestGate } from './request-gate.ts'
import { RequestMemory } from './request-memory.ts'

const MIB = 1024 * 1024

function setUp(): { readonly budget: ByteBudget; readonly gates: readonly [RequestGate, RequestGate] } {
  const memory = new RequestMemory(10 * MIB, new ManualClock())
  const budget = new ByteBudget(20 * MIB)
  const gate = (): RequestGate => new RequestGate(memory, { budget, onChange: () => undefined, abort: assert.fail })
  return { budget, gates: [gate(), gate()] }
}

test('above the limit, a large message waits until the older one is complete', () => {
  const [older, newer] = setUp().gates
  older.onProgress(8 * MIB)
  newer.onProgress(4 * MIB)
  assert.deepEqual([older.isClosed, newer.isClosed], [false, true])
  older.onProgress(0)
  assert.equal(newer.isClosed, false)
})

test('a large message waits while complete ones fill the budget, but a small one does not', () => {
  const { budget, gates } = setUp()
  const [large, small] = gates
  budget.acquire(20 * MIB)
  large.onProgress(MIB)
  small.onProgress(1000)
  assert.deepEqual([large.isClosed, small.isClosed], [true, false])
  budget.release(20 * MIB)
  assert.equal(large.isClosed, false)
})
