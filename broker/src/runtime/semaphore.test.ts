import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settled } from '@stratalog/test-support/manual-clock'
import { Histogram } from './histogram.ts'
import { Semaphore } from './semaphore.ts'

test('concurrency is limited and waiting tasks start in order, also after failures', async () => {
  const semaphore = new Semaphore(2)
  const ended: number[] = []
  let runningCount = 0
  const results = await Promise.allSettled(
    Array.from({ length: 9 }, (_, i) =>
      semaphore.run(async () => {
        runningCount++
        assert.ok(runningCount <= 2)
        await settled()
        runningCount--
        ended.push(i)
        if (i % 3 === 0) throw new Error('failed')
        return i
      }),
    ),
  )
  assert.deepEqual(ended, [0, 1, 2, 3, 4, 5, 6, 7, 8])
  assert.equal(results.filter(({ status }) => status === 'rejected').length, 3)
  assert.equal(await semaphore.run(async () => 'free again'), 'free again')
})

test('tasks are timed from their start on, also those that fail', async () => {
  let nowMs = 0
  const times = new Histogram()
  const semaphore = new Semaphore(1, { clock: { monotonicMs: () => nowMs }, times })
  const step = async (): Promise<void> => {
    await settled()
    nowMs += 10
    if (nowMs === 20) throw new Error('failed')
  }
  await Promise.allSettled([semaphore.run(step), semaphore.run(step), semaphore.run(step)])
  assert.deepEqual([times.count, Math.round(times.sum * 1000)], [3, 30])
})
