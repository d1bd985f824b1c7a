import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from './seeded-random.ts'

test('the sequence of a seed never changes, because tests and mutants name seeds', () => {
  const random = seededRandom(1)
  const draw = (): number => random() * 2 ** 32
  assert.deepEqual([draw(), draw(), draw()], [2693262067, 11749833, 2265367787])
})
