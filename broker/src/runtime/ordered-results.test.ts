import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OrderedResults } from './ordered-results.ts'

test('available results are delivered synchronously unless an earlier one is pending', async () => {
  const order = new OrderedResults()
  const taken: string[] = []
  const take = (result: string): void => {
    taken.push(result)
  }
  order.deliver('a', take)
  assert.deepEqual(taken, ['a'])
  let finish = (_result: string): void => {}
  const slow = new Promise<string>((resolve) => {
    finish = resolve
  })
  order.deliver(slow, take)
  order.deliver(Promise.resolve('c'), take)
  order.deliver('d', take)
  await new Promise((resolve) => setImmediate(resolve))
  assert.deepEqual(taken, ['a'])
  finish('b')
  await new Promise((resolve) => setImmediate(resolve))
  assert.deepEqual(taken, ['a', 'b', 'c', 'd'])
  order.deliver('e', take)
  assert.deepEqual(taken, ['a', 'b', 'c', 'd', 'e'])
})
