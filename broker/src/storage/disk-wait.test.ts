/** When a broker says that its writes wait for the disk. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DiskWait, type DiskWaitSample } from './disk-wait.ts'

const START: DiskWaitSample = { syncCount: 0, syncMs: 0, busyMs: 0, hostBusyMs: 0 }
const SATURATED: DiskWaitSample = { syncCount: 30_000, syncMs: 1_800_000, busyMs: 9000, hostBusyMs: 15_000 }

test('a saturated disk is reported and logged once, until it has recovered', () => {
  const messages: string[] = []
  const log = (_fields: object, message: string): void => void messages.push(message)
  const wait = new DiskWait(START, { info: log, warn: log })
  wait.add(SATURATED)
  const doubled = { syncCount: 60_000, syncMs: 3_600_000, busyMs: 18_000, hostBusyMs: 30_000 }
  wait.add(doubled)
  assert.match(wait.notices.join(), /^writes wait for the disk: a sync takes 60 ms on average/)
  wait.add(doubled)
  assert.deepEqual([wait.notices, messages.length], [[], 2])
})

test('fast syncs, a few slow ones, and a busy CPU are not blamed on the disk', () => {
  const ignore = (): void => undefined
  for (const change of [
    { syncMs: 90_000 },
    { syncCount: 20, syncMs: 4000 },
    { busyMs: 28_000 },
    { hostBusyMs: 28_000 },
  ]) {
    const wait = new DiskWait(START, { info: ignore, warn: ignore })
    wait.add({ ...SATURATED, ...change })
    assert.deepEqual(wait.notices, [])
  }
})

test('a busy CPU does not hide very slow syncs', () => {
  const wait = new DiskWait(START, { info: () => undefined, warn: () => undefined })
  wait.add({ syncCount: 6000, syncMs: 3_000_000, busyMs: 28_000, hostBusyMs: 30_000 })
  assert.match(wait.notices.join(), /500 ms on average, at 200 per second/)
})
