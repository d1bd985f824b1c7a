import assert from 'node:assert/strict'
import { test } from 'node:test'
import { InOrder } from './in-order.ts'

test('available results are delivered synchronously unless an earlier one is pending', async () => {
  const order = new InOrder()
  const taken: string[] = []
  const take = (result: string): void => {
    taken.push(result)
  }
  order.pass('a', take)
  assert.deepEqual(taken, ['a'])
  let finish = (_result: string): void => {}
  const slow = new Promise<string>((resolve) => {
    finish = resolve
  })
  order.pass(slow, take)
  order.pass(Promise.resolve('c'), take)
  order.pass('d', take)
  await new Promise((resolve) => setImmediate(resolve))
  assert.deepEqual(taken, ['a'])
  finish('b')
  await new Promise((resolve) => setImmediate(resolve))
  assert.deepEqual(taken, ['a', 'b', 'c', 'd'])
  order.pass('e', take)
  assert.deepEqual(taken, ['a', 'b', 'c', 'd', 'e'])
})
