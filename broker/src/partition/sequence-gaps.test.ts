import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { onCapacityReached } from '../runtime/capacities.ts'
import { type BatchSequence, SequenceGaps } from './sequence-gaps.ts'

function batchOf(baseSequence: number, producerId = 1, producerEpoch = 0): BatchSequence {
  return { producerId, producerEpoch, baseSequence }
}

/** The position of the first of these batches whose gap is lasting; -1 if there is none. */
function firstLasting(sequences: readonly number[]): number {
  const gaps = new SequenceGaps(new ManualClock())
  return sequences.findIndex((sequence) => gaps.isLasting('orders-0', batchOf(sequence)))
}

test('a gap is lasting when its batch returns with no earlier one in between', () => {
  assert.equal(firstLasting([7, 8, 9, 7]), 3)
  assert.equal(firstLasting([9, 8, 9, 7, 8, 9]), -1)
  assert.equal(firstLasting([1, 2 ** 31 - 1, 1, 2 ** 31 - 1]), 3, 'across the wraparound')
})

test('a batch that its producer has given up does not block the later ones', () => {
  assert.equal(firstLasting([7, 8, 9, 8]), 3)
  assert.equal(firstLasting([7, 8, 9, 9]), 3)
  assert.equal(firstLasting([7, 8, 9, 10, 11, 10]), 5)
})

test('each scope, producer and epoch has its own gap', () => {
  const gaps = new SequenceGaps(new ManualClock())
  assert.ok(!gaps.isLasting('orders-0', batchOf(7)))
  assert.ok(!gaps.isLasting('orders-1', batchOf(7)))
  assert.ok(!gaps.isLasting('orders-0', batchOf(7, 2)))
  assert.ok(!gaps.isLasting('orders-0', batchOf(7, 1, 1)))
})

test('more producers than the table holds all continue, in turns', (t) => {
  const reported = new Set<string>()
  t.after(onCapacityReached((name) => reported.add(name)))
  const gaps = new SequenceGaps(new ManualClock(), 10)
  const waiting = new Set(Array.from({ length: 50 }, (_, producerId) => batchOf(7, producerId)))
  for (let round = 0; round < 6; round++) {
    for (const batch of waiting) {
      if (!gaps.isLasting('orders-0', batch)) continue
      gaps.forget('orders-0', batch)
      waiting.delete(batch)
    }
    assert.equal(waiting.size, 50 - 10 * round)
  }
  assert.ok(reported.has('sequence-gaps'))
})

test('producers that never return lose their place in a full table', async () => {
  const clock = new ManualClock()
  const gaps = new SequenceGaps(clock, 1)
  gaps.isLasting('orders-0', batchOf(7))
  const send = (): boolean => gaps.isLasting('orders-0', batchOf(7, 2))
  assert.deepEqual([send(), send()], [false, false])
  await clock.advance(30_000)
  assert.deepEqual([send(), send()], [false, true])
})
