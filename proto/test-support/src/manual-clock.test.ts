import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from './manual-clock.ts'

test('step fires timers by due time, then in the order of their creation, and skips cancelled ones', async () => {
  const clock = new ManualClock(100)
  const fired: string[] = []
  const schedule = (name: string, delayMs: number) =>
    clock.schedule(delayMs, () => fired.push(`${name} at ${clock.nowMs()}`))
  schedule('late', 20)
  schedule('first', 5)
  schedule('second', 5)
  schedule('cancelled', 1)()
  while (await clock.step());
  assert.deepEqual(fired, ['first at 105', 'second at 105', 'late at 120'])
})
