import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { NEVER_MS } from '@stratalog/test-support'
import { CloseTimer, checkCloseTimeout, closeTimeoutOf } from './closing-time.ts'
import { afterPendingIo } from './deadline.ts'

const STEP_MS = 100

/** The time after which a close is over, on a manual clock; Infinity if it is not over within `NEVER_MS`. */
async function lengthMs(
  t: TestContext,
  timeoutMs: number | undefined,
  silentMs: number,
  shorten?: (time: CloseTimer) => void,
): Promise<number> {
  let nowMs = 0
  let overMs = Infinity
  const clock = t.mock.method(performance, 'now', () => nowMs)
  t.mock.timers.enable({ apis: ['setInterval'] })
  const closing = new CloseTimer(timeoutMs, {
    silentMs: () => silentMs,
    onOver: () => {
      overMs = nowMs
    },
  })
  shorten?.(closing)
  while (nowMs <= NEVER_MS) {
    await new Promise<void>((resolve) => afterPendingIo(resolve))
    if (overMs < Infinity) break
    nowMs += STEP_MS
    t.mock.timers.tick(STEP_MS)
  }
  closing.end()
  t.mock.timers.reset()
  clock.mock.restore()
  return overMs
}

test('a close ends at its timeout, sooner when shortened, and in a lasting outage when no timeout was given', async (t) => {
  assert.equal(await lengthMs(t, 0, 0), 0)
  assert.equal(await lengthMs(t, 300, 0), 300)
  assert.equal(await lengthMs(t, 60_000, 0, (time) => time.shorten(300)), 300)
  assert.equal(await lengthMs(t, undefined, 5_000), 1_000)
  assert.equal(await lengthMs(t, undefined, 1_000), 30_000)
  assert.equal(await lengthMs(t, 60_000, 5_000), 60_000)
})

test('an invalid timeout is rejected', () => {
  assert.equal(checkCloseTimeout(undefined), undefined)
  assert.equal(checkCloseTimeout(0.5), 0.5)
  for (const bad of [-1, Number.NaN, Infinity, '5' as unknown as number]) {
    assert.throws(() => checkCloseTimeout(bad), { code: 'INVALID_CONFIG' })
  }
})

test('close rejects misspelled options, and ignores the arguments that callbacks receive', () => {
  assert.equal(closeTimeoutOf({ timeoutMs: 5 }), 5)
  assert.throws(() => closeTimeoutOf({ timeout: 5 } as object), { message: /did you mean timeoutMs/ })
  for (const given of [null, 'SIGTERM', 15, new Error('x'), new Event('abort')]) {
    assert.equal(closeTimeoutOf(given as never), undefined)
  }
})
