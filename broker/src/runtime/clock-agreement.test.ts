/** The agreed time under wrong clocks. The true origin is {@link TRUE}. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { ClockAgreement, SOLE_SETTLE_MS } from './clock-agreement.ts'

const DAY_MS = 86_400_000
const TRUE = 1_700_000_000_000
const AHEAD = TRUE + 8 * DAY_MS
const BEHIND = TRUE - 8 * DAY_MS

/** Returns a function that lets seconds pass with the given clocks, and returns the expiry time and the date. */
function start(ownMs: number, storedMs: number | null = null) {
  const agreement = new ClockAgreement(ownMs, storedMs)
  let atMs = 0
  return (seconds: number, own: number, peers: readonly number[] | 'sole'): [number, number] => {
    for (const endMs = atMs + seconds * 1000; atMs < endMs; atMs += 1000) {
      if (peers === 'sole') agreement.observeSole(atMs, own)
      else agreement.observeCluster(atMs, own, peers)
    }
    return [agreement.expiryMs(own), agreement.dateMs(own)]
  }
}

test('one wrong clock never makes data expire early or be dated back, whichever brokers are reachable', async () => {
  const clock = fc.constantFrom(TRUE, AHEAD, BEHIND)
  const step = fc.record({ seconds: fc.integer({ min: 1, max: 40 }), wrong: clock, reached: fc.subarray([1, 2, 3, 4]) })
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 4 }), fc.array(step, { minLength: 1 }), (wrongId, steps) => {
      const pass = start(wrongId === 0 ? steps[0]!.wrong : TRUE)
      let hasReachedPeer = false
      for (const { seconds, wrong, reached } of steps) {
        const clockOf = (id: number): number => (id === wrongId ? wrong : TRUE)
        const [expiryMs, dateMs] = pass(seconds, clockOf(0), reached.map(clockOf))
        hasReachedPeer ||= reached.length > 0
        assert.ok(expiryMs <= TRUE)
        assert.ok(dateMs >= TRUE || !hasReachedPeer)
        if (reached.length >= 2 && seconds > 5) assert.deepEqual([expiryMs, dateMs], [TRUE, TRUE])
      }
    }),
  )
})

test('two brokers keep their time when one clock jumps, and so does a broker that is cut off', () => {
  const pass = start(TRUE)
  pass(1, TRUE, [TRUE])
  for (const wrong of [AHEAD, BEHIND]) {
    assert.deepEqual(pass(100, wrong, [TRUE]), [TRUE, TRUE])
    assert.deepEqual(pass(100, TRUE, [wrong]), [TRUE, TRUE])
    assert.equal(pass(100, wrong, [])[0], TRUE)
  }
})

test('two clocks that disagree from the start expire by the earlier one and date by the later one', () => {
  const pass = start(BEHIND)
  assert.deepEqual(pass(100, BEHIND, [TRUE]), [BEHIND, TRUE])
  assert.deepEqual(pass(6, TRUE, [TRUE]), [TRUE, TRUE])
})

test('a majority moves the time, unless it lasts only a moment', () => {
  const pass = start(TRUE)
  pass(1, TRUE, [TRUE, TRUE])
  assert.deepEqual(pass(2, TRUE, [AHEAD, AHEAD]), [TRUE, AHEAD])
  assert.deepEqual(pass(10, TRUE, [TRUE, AHEAD]), [TRUE, TRUE])
  assert.deepEqual(pass(6, AHEAD, [AHEAD, AHEAD]), [AHEAD, AHEAD])
})

test('a broker that starts alone continues from the stored time', () => {
  assert.deepEqual(start(AHEAD, TRUE)(100, AHEAD, []), [TRUE, AHEAD])
  assert.deepEqual(start(BEHIND, TRUE)(100, BEHIND, []), [BEHIND, TRUE])
})

test('a sole broker ignores a short jump, and follows a lasting one', () => {
  const pass = start(TRUE)
  assert.deepEqual(pass(1, TRUE, 'sole'), [TRUE, TRUE])
  assert.deepEqual(pass(10, BEHIND, 'sole'), [TRUE, TRUE])
  assert.deepEqual(pass(10, AHEAD, 'sole'), [TRUE, AHEAD])
  assert.deepEqual(pass(1, TRUE, 'sole'), [TRUE, TRUE])
  assert.deepEqual(pass(SOLE_SETTLE_MS / 1000 + 1, AHEAD, 'sole'), [AHEAD, AHEAD])
})

test('a sole broker trusts a short downtime at once, and a long one when its clock has held', () => {
  assert.deepEqual(start(TRUE, TRUE - 600_000)(1, TRUE, 'sole'), [TRUE, TRUE])
  const pass = start(TRUE, BEHIND)
  assert.deepEqual(pass(10, TRUE, 'sole'), [BEHIND, TRUE])
  assert.deepEqual(pass(SOLE_SETTLE_MS / 1000, TRUE, 'sole'), [TRUE, TRUE])
})

test("the first broker's clock loses its authority when a second broker joins", () => {
  const pass = start(AHEAD)
  pass(100, AHEAD, 'sole')
  assert.deepEqual(pass(1, AHEAD, [TRUE]), [TRUE, AHEAD])
})
