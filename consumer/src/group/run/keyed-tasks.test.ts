import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { KeyedTasks, TaskLane } from './keyed-tasks.ts'

describe('tasks with keys', () => {
  it('keep the order of each key, never exceed the concurrency, and all finish unless they are removed (property)', async () => {
    const tasks = fc.array(fc.tuple(fc.option(fc.nat(3)), fc.nat(3)), { maxLength: 60 })
    await fc.assert(
      fc.property(tasks, fc.integer({ min: 1, max: 5 }), fc.nat(59), async (list, concurrency, dropAt) => {
        const done: number[] = []
        const underWay = new Set<string>()
        let most = 0
        let count = 0
        const running = new KeyedTasks<{ readonly index: number; readonly key: string | null; readonly turns: number }>(
          {
            concurrency,
            afterRun: () => null,
            after: () => assert.fail('no task is retried'),
            run: async ({ index, key, turns }) => {
              if (key !== null) {
                assert.ok(!underWay.has(key), 'two tasks of one key ran concurrently')
                underWay.add(key)
              }
              most = Math.max(most, ++count)
              for (let turn = 0; turn < turns; turn++) await Promise.resolve()
              count--
              if (key !== null) underWay.delete(key)
              done.push(index)
            },
          },
        )
        const lane = new TaskLane(() => false)
        const dropped: number[] = []
        for (const [index, [number, turns]] of list.entries()) {
          const key = number === null ? null : `k${number}`
          running.add(lane, key, { index, key, turns })
          if (index === dropAt)
            running.remove(
              (task) => task.key === 'k1',
              (task) => dropped.push(task.index),
            )
        }
        await running.whenIdle()
        assert.ok(most <= concurrency)
        assert.deepEqual(
          [...done, ...dropped].toSorted((a, b) => a - b),
          list.map((_, index) => index),
        )
        for (const wanted of [0, 1, 2, 3]) {
          const order = done.filter((index) => list[index]?.[0] === wanted)
          assert.deepEqual(
            order,
            order.toSorted((a, b) => a - b),
          )
        }
      }),
    )
  })
})
