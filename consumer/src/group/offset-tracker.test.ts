import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { type DeliveredEntry, OffsetTracker } from './offset-tracker.ts'

const START = { offset: 10, leaderEpoch: -1 }

describe('the offsets of a partition', () => {
  it('are committed up to the first record that is not finished', () => {
    const tracker = new OffsetTracker(START)
    const [first, second, third] = [10, 11, 12].map((offset) => tracker.deliver(offset, offset + 1, 4, 0))
    second!.finish()
    assert.deepEqual(tracker.commitPosition({ position: 13, lastEpoch: 5 }), START)
    first!.finish()
    assert.deepEqual(tracker.commitPosition({ position: 13, lastEpoch: 5 }), { offset: 12, leaderEpoch: 4 })
    third!.finish()
    assert.deepEqual(tracker.commitPosition({ position: 13, lastEpoch: 5 }), { offset: 13, leaderEpoch: 4 })
    // Behind a control batch of a later leader: the epoch goes with it.
    assert.deepEqual(tracker.commitPosition({ position: 14, lastEpoch: 5 }), { offset: 14, leaderEpoch: 5 })
  })

  it('wait for an abandoned record, which does not count as being processed', () => {
    let settledCount = 0
    const left: DeliveredEntry[] = []
    const tracker = new OffsetTracker(START, {
      onProcessingEnded: () => settledCount++,
      onAbandoned: (each) => left.push(each),
    })
    const entry = tracker.deliver(10, 11, 4, 0)
    entry.abandon()
    assert.equal(settledCount, 1)
    assert.equal(tracker.processing.size, 0)
    assert.equal(tracker.commitPosition({ position: 11, lastEpoch: 4 }).offset, 10)
    assert.deepEqual(left, [entry])
    tracker.redeliver(entry, 0)
    assert.equal(tracker.processing.size, 1)
    entry.finish()
    assert.equal(tracker.commitPosition({ position: 11, lastEpoch: 4 }).offset, 11)
  })

  it('restart after a rewind, and ignore entries from before it', () => {
    const tracker = new OffsetTracker(START)
    const before = tracker.deliver(10, 11, 4, 0)
    tracker.rewind({ offset: 3, leaderEpoch: -1 })
    before.finish()
    assert.equal(tracker.commitPosition({ position: 3, lastEpoch: -1 }).offset, 3)
    tracker.deliver(3, 4, 2, 0).finish()
    assert.deepEqual(tracker.commitPosition({ position: 4, lastEpoch: 2 }), { offset: 4, leaderEpoch: 2 })
  })

  it('can be computed in advance for records that are not processed yet (property)', async () => {
    const entries = fc.array(
      fc.record({
        gap: fc.nat(1),
        count: fc.integer({ min: 1, max: 3 }),
        fate: fc.constantFrom('finish', 'name', 'leave'),
      }),
      { minLength: 1, maxLength: 12 },
    )
    await fc.assert(
      fc.property(entries, fc.nat(2), (plan, partCount) => {
        const trackers = [new OffsetTracker(START), new OffsetTracker(START)] as const
        const ranges: { offset: number; nextOffset: number }[] = []
        let next = START.offset
        for (const { gap, count, fate } of plan) {
          const offset = next + gap
          next = offset + count
          for (const tracker of trackers) {
            const entry = tracker.deliver(offset, next, 4, null)
            if (fate === 'finish') entry.finish()
          }
          // A record of a batch stands for those before it.
          if (fate === 'name') ranges.push({ offset, nextOffset: Math.max(offset + 1, next - partCount) })
        }
        const [ahead, later] = trackers
        const position = ahead.positionWith(ranges)
        for (const { offset, nextOffset } of ranges) later.finishRange(offset, nextOffset)
        assert.deepEqual(position, later.commitPosition({ position: next, lastEpoch: 4 }))
        assert.deepEqual(ahead.positionWith([]).offset, ahead.commitPosition({ position: next, lastEpoch: 4 }).offset)
      }),
    )
  })

  it('never pass an unfinished record, whatever the order (property)', async () => {
    const steps = fc.array(fc.tuple(fc.constantFrom('out', 'finish', 'abandon'), fc.nat(20)), { maxLength: 200 })
    await fc.assert(
      fc.property(steps, (schedule) => {
        const tracker = new OffsetTracker({ offset: 0, leaderEpoch: -1 })
        const handed: { readonly entry: DeliveredEntry; state: 'open' | 'finished' | 'abandoned' }[] = []
        let next = 0
        let last = 0
        for (const [kind, number] of schedule) {
          if (kind === 'out') {
            const offset = next + (number % 3)
            next = offset + 1 + (number % 2)
            handed.push({ entry: tracker.deliver(offset, next, 1, null), state: 'open' })
          } else {
            const chosen = handed[number % Math.max(1, handed.length)]
            if (chosen === undefined) continue
            if (kind === 'finish') chosen.state = 'finished'
            else if (chosen.state === 'open') chosen.state = 'abandoned'
            if (kind === 'finish') chosen.entry.finish()
            else chosen.entry.abandon()
          }
          const firstOpen = handed.find(({ state }) => state !== 'finished')
          const { offset } = tracker.commitPosition({ position: next, lastEpoch: 1 })
          assert.ok(offset >= last)
          last = offset
          if (firstOpen === undefined) assert.equal(offset, next)
          else assert.ok(offset <= firstOpen.entry.offset)
          for (const { entry, state } of handed) {
            if (state !== 'finished') assert.equal(tracker.find(entry.offset), entry)
          }
          assert.equal(tracker.processing.size, handed.filter(({ state }) => state === 'open').length)
        }
      }),
    )
  })
})
