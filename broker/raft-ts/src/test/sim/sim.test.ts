/**
 * The simulator in CI: a fixed set of seeds, a few from `TEST_SEED`, and proof that a seed always runs the same way.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testSeedRange } from '@stratalog/test-support'
import { explainViolation, parseSeedArguments, SimTotals, simulate } from '../../testing/index.ts'
import { raftSimulator } from './simulator.ts'

const FIXED_COUNT = 15
const RANDOM_COUNT = 5

async function runAll(seeds: readonly number[]): Promise<SimTotals> {
  const totals = new SimTotals()
  for (const seed of seeds) {
    const report = await raftSimulator.run(seed, null)
    totals.add(report)
    if (report.violation !== null) assert.fail(await explainViolation(raftSimulator, report))
  }
  return totals
}

test('fixed seeds violate no invariant, and cover enough proposals, reads, elections and recoveries', async () => {
  const totals = await runAll(Array.from({ length: FIXED_COUNT }, (_, i) => i + 1))
  assert.ok(totals.acknowledged > 4_000, `${totals.acknowledged} proposals acknowledged`)
  assert.ok(totals.read > 400, `${totals.read} reads served`)
  assert.ok(totals.elections > FIXED_COUNT, `${totals.elections} elections`)
  assert.ok(totals.recoveries > FIXED_COUNT / 2, `${totals.recoveries} recoveries`)
})

test('regression seeds violate no invariant', async () => {
  await runAll(raftSimulator.regressionSeeds)
})

test('new seeds violate no invariant', async () => {
  await runAll(testSeedRange(RANDOM_COUNT))
})

test('the same seed gives the same hash, and a different seed a different one', () => {
  const seeds = [3, 14, 159, 2653]
  const hashes = seeds.map((seed) => simulate(seed).hash)
  assert.deepEqual(
    seeds.map((seed) => simulate(seed).hash),
    hashes,
  )
  assert.equal(new Set(hashes).size, seeds.length)
})

test('the command line selects seeds, and invalid arguments print the usage', () => {
  const parse = (...argv: string[]) => {
    const { seeds, ...how } = parseSeedArguments(argv, raftSimulator)
    const first: number[] = []
    for (const seed of seeds) if (first.push(seed) === 3) break
    return { ...how, seeds: first }
  }
  const plain = { minutes: Infinity, trace: false, twice: false }
  assert.deepEqual(parse('--seeds', '3..9'), { ...plain, seeds: [3, 4, 5] })
  assert.deepEqual(parse('--seed', '7', '--trace'), { ...plain, trace: true, seeds: [7] })
  assert.deepEqual(parse('--minutes', '2', '--from', '77'), { ...plain, minutes: 2, seeds: [77, 78, 79] })
  assert.deepEqual(parse('--regressions').seeds, raftSimulator.regressionSeeds.slice(0, 3))
  assert.throws(() => parse('--seed', 'x'), /not a whole number: x[\s\S]*npm run sim -- --seed N/)
  assert.throws(() => parse('--what'), /Unknown option '--what'[\s\S]*npm run sim -- --seed N/)
})
