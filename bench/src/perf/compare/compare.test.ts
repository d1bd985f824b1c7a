import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'
import type { Sample } from '../results/samples.ts'
import { type Change, compareSamples } from './compare.ts'

const run = (contender: string, ...values: readonly number[]): Sample[] =>
  values.map((value, index) => ({
    contender,
    round: index + 1,
    durabilityClass: 'majority-fsync',
    cell: '1 KiB',
    figures: { writeMegabytesPerSecond: value, produceP50Microseconds: value },
  }))

const verdicts = (changes: readonly Change[]): string[] => changes.map(({ verdict }) => verdict)

test('a change counts only if it exceeds the variation between rounds', () => {
  const before = run('stratalog', 95, 100, 105)
  deepEqual(verdicts(compareSamples(before, run('stratalog', 101, 107, 110))), ['same', 'same'])
  deepEqual(verdicts(compareSamples(before, run('stratalog', 118, 120, 122))), ['better', 'worse'])
  deepEqual(verdicts(compareSamples(before, run('stratalog', 79, 80, 81))), ['worse', 'better'])
})

test('the noise band has a minimum width, even if all rounds are equal', () => {
  const [change] = compareSamples(run('stratalog', 100, 100, 100), run('stratalog', 102, 102, 102))
  equal(change?.verdict, 'same')
  equal(change?.band, 0.03)
})

test('two rounds are too few to estimate noise', () => {
  const [change] = compareSamples(run('stratalog', 100, 100), run('stratalog', 10, 10, 10))
  equal(change?.verdict, 'too few rounds')
  equal(change?.band, null)
})

test('relative to another contender, a slower machine is not a change', () => {
  const before = [...run('stratalog', 90, 100, 110), ...run('bare', 180, 200, 220)]
  const after = [...run('stratalog', 45, 50, 55), ...run('bare', 90, 100, 110)]
  deepEqual(verdicts(compareSamples(before, after, 'bare')), ['same', 'same'])
  equal(
    compareSamples(before, after).some(({ verdict }) => verdict === 'worse'),
    true,
  )
})
