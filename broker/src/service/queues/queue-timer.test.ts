/** Locks while the broker stalls, and while a test lets time pass. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { OneQueue } from '../../coordinator/queues/test/one-queue.ts'
import { ShiftedClock } from '../../testing/shifted-clock.ts'
import { QueueTimer } from './queue-timer.ts'

const LOCK_MS = 1000

/** A worker holds one job. The timers of the clock do not run during a stall. */
function start() {
  const manual = new ManualClock()
  let stalledMs = 0
  const clock = new ShiftedClock({
    nowMs: () => manual.nowMs() + stalledMs,
    monotonicMs: () => manual.monotonicMs() + stalledMs,
    every: (intervalMs, task) => manual.every(intervalMs, task),
    schedule: (delayMs, task) => manual.schedule(delayMs, task),
  })
  const queue = new OneQueue()
  const run = (): void => {
    queue.advance(timer.nowMs() - queue.nowMs)
    timer.arm()
  }
  const timer = new QueueTimer(clock, queue.dispatch, run)
  run()
  queue.put(1)
  const { lost } = queue.join(1, { lockMs: LOCK_MS })
  run()
  const stall = (ms: number): void => {
    stalledMs += ms
    run()
  }
  return { manual, clock, lost, stall }
}

test('a lock outlasts a stall of the broker, and then expires as usual', async () => {
  const { manual, lost, stall } = start()
  await manual.advance(300)
  stall(10 * LOCK_MS)
  await manual.advance(600)
  assert.equal(lost.length, 0)
  await manual.advance(400)
  assert.equal(lost.length, 1)
})

test('passTime does not expire a lock', async () => {
  const { manual, clock, lost } = start()
  clock.passTime(3_600_000)
  await manual.advance(LOCK_MS - 1)
  assert.equal(lost.length, 0)
  await manual.advance(1)
  assert.equal(lost.length, 1)
})
