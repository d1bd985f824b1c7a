import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inPreviousOrder } from './steady-order.ts'

test('rows keep their order, new ones come last, and removed ones leave no gap', () => {
  const order = ['c', 'a', 'b']
  assert.deepEqual(
    inPreviousOrder(['a', 'b', 'd', 'e', 'c'], (item) => item, order),
    ['c', 'a', 'b', 'd', 'e'],
  )
  assert.deepEqual(
    inPreviousOrder(['b', 'c'], (item) => item, order),
    ['c', 'b'],
  )
  assert.deepEqual(
    inPreviousOrder(['x', 'y'], (item) => item, []),
    ['x', 'y'],
  )
})
