import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { ProducerBudget } from './producer-budget.ts'
import { type ProducerBatch, ProducerState } from './producer-state.ts'

const COUNT_MAX = 100

function batchOf(producerId: number): ProducerBatch {
  return { producerId, producerEpoch: 0, baseSequence: 0, recordCount: 1 }
}

function setUp(count: number) {
  const clock = new ManualClock()
  const budget = new ProducerBudget(COUNT_MAX * 512, clock)
  const [busy, quiet] = [new ProducerState(10_000), new ProducerState(10_000)]
  const append = (state: ProducerState, producerId: number): void => {
    const position = { baseOffset: state.endOffset, lastOffset: state.endOffset, leaderEpoch: 1, logAppendTimeMs: -1 }
    state.append(batchOf(producerId), position, clock.nowMs())
  }
  for (const state of [busy, quiet]) budget.add(state)
  append(quiet, 0)
  for (let id = 1; id < count; id++) append(busy, id)
  return { clock, budget, busy, quiet, append }
}

test('a producer that may still retry is not evicted: new ones wait, but not in a quiet partition', async () => {
  const { clock, budget, busy, quiet } = setUp(COUNT_MAX)
  await clock.advance(299_000)
  assert.deepEqual([budget.admits(busy), budget.admits(quiet)], [false, true])
  assert.equal(busy.check(batchOf(1)).kind, 'duplicate')
  await clock.advance(2000)
  assert.equal(budget.admits(busy), true)
})

test('a follower, which cannot reject, evicts at twice the limit', async () => {
  const { clock, busy, append } = setUp(1)
  for (let id = 1; id <= 3 * COUNT_MAX; id++) {
    append(busy, id)
    await clock.advance(100)
  }
  assert.ok(busy.producerCount >= 2 * COUNT_MAX && busy.producerCount <= 2.2 * COUNT_MAX, String(busy.producerCount))
})
