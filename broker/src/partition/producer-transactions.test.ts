import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { decodeProducerSnapshot, encodeProducerSnapshot } from './producer-snapshot.ts'
import { ProducerState, retriableBatches } from './producer-state.ts'

interface Step {
  readonly producerId: number
  readonly kind: 'write' | 'end' | 'end-without-new-epoch'
}

const steps = fc.array(
  fc.record({
    producerId: fc.integer({ min: 1, max: 3 }),
    kind: fc.constantFrom<Step['kind']>('write', 'write', 'write', 'end', 'end-without-new-epoch'),
  }),
  { maxLength: 50 },
)

/** One offset for each step. */
function play(history: readonly Step[], state: ProducerState): void {
  const next = new Map<number, { producerEpoch: number; baseSequence: number }>()
  for (const [offset, { producerId, kind }] of history.entries()) {
    const { producerEpoch, baseSequence } = next.get(producerId) ?? { producerEpoch: 0, baseSequence: 0 }
    if (kind === 'write') {
      const batch = { producerId, producerEpoch, baseSequence, recordCount: 1, isTransactional: true }
      assert.equal(state.check(batch).kind, 'new')
      state.append(batch, { baseOffset: offset, lastOffset: offset, leaderEpoch: 1, logAppendTimeMs: -1 }, 0)
      next.set(producerId, { producerEpoch, baseSequence: baseSequence + 1 })
    } else {
      const epoch = kind === 'end' ? producerEpoch + 1 : producerEpoch
      state.endTransaction({ producerId, producerEpoch: epoch }, { baseOffset: offset, leaderEpoch: 1 }, 0)
      next.set(producerId, { producerEpoch: epoch, baseSequence: kind === 'end' ? 0 : baseSequence })
    }
    state.checkInvariants()
  }
}

function remembered(state: ProducerState): unknown {
  const entries = [...state.entries()].map(({ producerId, producerEpoch, batches }) => {
    return { producerId, producerEpoch, batches: retriableBatches(batches) }
  })
  return entries.sort((left, right) => left.producerId - right.producerId)
}

test('property: open transactions are correct after a full or partial snapshot and after a truncation', async () => {
  await fc.assert(
    fc.property(steps, fc.double({ min: 0, max: 1, noNaN: true }), (history, fraction) => {
      const state = new ProducerState(10)
      play(history, state)
      const shorter = new ProducerState(10)
      const endOffset = Math.floor(history.length * fraction)
      play(history.slice(0, endOffset), shorter)
      const whole = decodeProducerSnapshot(encodeProducerSnapshot(state, state.endOffset), 10)
      assert.deepEqual(remembered(whole), remembered(state))
      const restored = decodeProducerSnapshot(encodeProducerSnapshot(state, endOffset), 10)
      assert.deepEqual(remembered(restored), remembered(shorter))
      state.truncateTo(endOffset)
      assert.deepEqual(remembered(state), remembered(shorter))
    }),
  )
})

test('a snapshot without transactions is readable by the first release', () => {
  const state = new ProducerState(10)
  const batch = { producerId: 1, producerEpoch: 0, baseSequence: 0, recordCount: 1 }
  state.append(batch, { baseOffset: 0, lastOffset: 0, leaderEpoch: 1, logAppendTimeMs: -1 }, 0)
  assert.equal(encodeProducerSnapshot(state, 1)[0], 1)
  state.endTransaction({ producerId: 2, producerEpoch: 1 }, { baseOffset: 1, leaderEpoch: 1 }, 0)
  assert.equal(encodeProducerSnapshot(state, 2)[0], 2)
})

test('a producer with an open transaction is never evicted', () => {
  const state = new ProducerState(2)
  const write = (producerId: number, isTransactional: boolean): void => {
    const { endOffset } = state
    const place = { baseOffset: endOffset, lastOffset: endOffset, leaderEpoch: 1, logAppendTimeMs: -1 }
    state.append({ producerId, producerEpoch: 0, baseSequence: 0, recordCount: 1, isTransactional }, place, producerId)
  }
  write(1, true)
  write(2, false)
  write(3, false)
  assert.deepEqual(
    [...state.entries()].map(({ producerId }) => producerId),
    [1, 3],
  )
  assert.equal(state.expire(100), 1)
  assert.deepEqual(
    [...state.entries()].map(({ producerId }) => producerId),
    [1],
  )
})
