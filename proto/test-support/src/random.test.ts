import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from './fast-check.ts'
import { testRandom } from './random.ts'
import { scaled } from './seeds.ts'

test('a random stream depends on its name and seed only', () => {
  const draw = (name: string, seed: number): string => testRandom(name, seed).bytes(16).toString('hex')
  assert.equal(draw('a', 1), draw('a', 1))
  assert.equal(new Set([draw('a', 1), draw('a', 2), draw('b', 1)]).size, 3)
  const { integer } = testRandom('a', 1)
  assert.deepEqual(new Set(Array.from({ length: 100 }, () => integer(2, 5))), new Set([2, 3, 4]))
})

test('a property is checked with the same values each time, as many as the depth requires', async () => {
  const valuesOfRun = async (): Promise<number[]> => {
    const values: number[] = []
    await fc.assert(
      fc.property(fc.integer(), (value) => void values.push(value)),
      { numRuns: 20 },
    )
    return values
  }
  assert.equal((await valuesOfRun()).length, scaled(20))
  assert.deepEqual(await valuesOfRun(), await valuesOfRun())
})
