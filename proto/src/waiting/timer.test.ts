import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTimer } from './timer.ts'

const DAY_MS = 24 * 3_600_000

test('a timer of 40 days fires after 40 days, unless it is cancelled on the way', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const fired: string[] = []
  startTimer(40 * DAY_MS, () => fired.push('kept'))
  const cancel = startTimer(40 * DAY_MS, () => fired.push('cancelled'))
  for (let day = 1; day < 40; day++) t.mock.timers.tick(DAY_MS)
  cancel()
  assert.deepEqual(fired, [])
  t.mock.timers.tick(2 * DAY_MS)
  assert.deepEqual(fired, ['kept'])
})
