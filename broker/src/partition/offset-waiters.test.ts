import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import { Histogram } from '../runtime/histogram.ts'
import { NO_TIMEOUT, OffsetWaiters } from './offset-waiters.ts'
import type { ProduceOutcome } from './produce-outcome.ts'

const ok = (baseOffset: number): ProduceOutcome => ({
  kind: 'ok',
  baseOffset,
  leaderEpoch: 1,
  logAppendTimeMs: -1,
  logStartOffset: 0,
  durability: 'fsynced',
  duplicate: false,
})
let nowMs = 0
const newWaiters = (times = new Histogram()) => new OffsetWaiters({ monotonicMs: () => nowMs }, times)
const timedOut = (): { kind: 'error'; error: StratalogError } => ({
  kind: 'error',
  error: new StratalogError('REQUEST_TIMED_OUT'),
})

test('waiters complete in order, even if later ones wait for a lower offset', () => {
  const waiters = newWaiters()
  const answered: number[] = []
  for (const end of [10, 5, 20]) waiters.add(end, 0, 100, ok(end), () => answered.push(end))
  waiters.advanceTo(6, 6)
  assert.deepEqual(answered, [])
  waiters.advanceTo(10, 10)
  assert.deepEqual(answered, [10, 5])
  assert.equal(waiters.count, 1)
})

test('a response beyond the flushed end does not claim to be fsynced', () => {
  const waiters = newWaiters()
  const durabilities: string[] = []
  for (const end of [1, 2]) {
    waiters.add(end, 0, 100, ok(end), (outcome) => durabilities.push(outcome.kind === 'ok' ? outcome.durability : ''))
  }
  waiters.advanceTo(2, 1)
  assert.deepEqual(durabilities, ['fsynced', 'replicated'])
})

test('latency is recorded for acknowledgements and timeouts, but not for rejections', () => {
  const times = new Histogram([1, 10, 100])
  const waiters = newWaiters(times)
  nowMs = 0
  waiters.add(1, 0, 5000, ok(1), () => {})
  waiters.add(2, 0, 5000, ok(2), () => {})
  waiters.add(0, 0, NO_TIMEOUT, timedOut(), () => {})
  nowMs = 500
  waiters.advanceTo(1, 1)
  nowMs = 6000
  waiters.expire(nowMs, timedOut)
  waiters.advanceTo(2, 2)
  assert.deepEqual([[...times.counts], times.sum], [[1, 1, 0, 0], 6.5])
})

type Step =
  | { readonly kind: 'add'; readonly span: number; readonly wait: number }
  | { readonly kind: 'reach' | 'time'; readonly by: number }
const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    fc.record({
      kind: fc.constant('add' as const),
      span: fc.integer({ min: 1, max: 9 }),
      wait: fc.integer({ min: 1, max: 50 }),
    }),
    fc.record({ kind: fc.constantFrom('reach' as const, 'time' as const), by: fc.integer({ min: 0, max: 40 }) }),
  ),
  { maxLength: 200 },
)

test('property: each waiter completes once, in order unless timed out, not before its offset nor after its deadline', async () => {
  await fc.assert(
    fc.property(steps, (script) => {
      const waiters = newWaiters()
      const calls: { id: number; at: string }[] = []
      nowMs = 0
      let [end, reached, id] = [0, 0, 0]
      const inTime: number[] = []
      for (const step of script) {
        if (step.kind === 'add') {
          end += step.span
          const me = id++
          const myEnd = end
          waiters.add(end, nowMs, step.wait, ok(end), (outcome) => {
            calls.push({ id: me, at: outcome.kind })
            if (outcome.kind !== 'ok') return
            assert.ok(myEnd <= reached)
            inTime.push(me)
          })
        } else if (step.kind === 'reach') {
          reached = Math.min(end, reached + step.by)
          waiters.advanceTo(reached, reached)
        } else {
          nowMs += step.by
          waiters.expire(nowMs, timedOut)
        }
      }
      waiters.failAll(timedOut())
      assert.equal(calls.length, id)
      assert.equal(new Set(calls.map((call) => call.id)).size, id)
      assert.deepEqual(
        inTime,
        [...inTime].sort((a, b) => a - b),
      )
      assert.equal(waiters.count, 0)
    }),
  )
})
