import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settled } from '@stratalog/test-support/manual-clock'
import { KeyedQueue } from './keyed-queue.ts'

/** Queues whose steps are noted when they begin, and end when the test says so. */
function noted() {
  const queues = new KeyedQueue()
  const begun: string[] = []
  const ends = new Map<string, () => void>()
  const step = (name: string) => async (): Promise<string> => {
    begun.push(name)
    const { promise, resolve } = Promise.withResolvers<void>()
    ends.set(name, resolve)
    await promise
    return name
  }
  const end = async (name: string): Promise<void> => {
    ends.get(name)?.()
    await settled()
  }
  return { queues, begun, step, end }
}

test('tasks of one key run in order, and those of different keys concurrently', async () => {
  const { queues, begun, step, end } = noted()
  const first = queues.run('a', step('a1'))
  void queues.run('a', step('a2'))
  void queues.run('b', step('b1'))
  await settled()
  assert.deepEqual(begun, ['a1', 'b1'])
  await end('a1')
  assert.equal(await first, 'a1')
  assert.deepEqual(begun, ['a1', 'b1', 'a2'])
})

test('an exclusive task waits for all earlier tasks and blocks all later ones', async () => {
  const { queues, begun, step, end } = noted()
  void queues.run('a', step('a1'))
  void queues.run('b', step('b1'))
  void queues.runExclusive(step('alone'))
  void queues.run('a', step('a2'))
  void queues.run('c', step('c1'))
  await settled()
  await end('a1')
  assert.deepEqual(begun, ['a1', 'b1'])
  await end('b1')
  assert.deepEqual(begun, ['a1', 'b1', 'alone'])
  await end('alone')
  assert.deepEqual(begun, ['a1', 'b1', 'alone', 'a2', 'c1'])
})

test('a failure reaches only its caller, and later tasks still run', async () => {
  const queues = new KeyedQueue()
  const failing = queues.run('a', () => Promise.reject(new Error('no')))
  const next = queues.run('a', async () => 'next')
  const alone = queues.runExclusive(() => Promise.reject(new Error('neither')))
  const last = queues.run('a', async () => 'last')
  await assert.rejects(failing, /no/)
  await assert.rejects(alone, /neither/)
  assert.deepEqual(await Promise.all([next, last]), ['next', 'last'])
})

test('settled() resolves when the current tasks of the key are done', async () => {
  const { queues, step, end } = noted()
  void queues.run('a', step('a1'))
  let isSettled = false
  void queues.settled('a').then(() => {
    isSettled = true
  })
  void queues.run('a', step('a2'))
  await queues.settled('b')
  await settled()
  assert.equal(isSettled, false)
  await end('a1')
  assert.equal(isSettled, true)
  await end('a2')
  await queues.settled('a')
})
