/**
 * A wrapper of fast-check that uses the test run's seed (`TEST_SEED`) and run count multiplier (`TEST_DEPTH`).
 * Usage: `import * as fc from '@stratalog/test-support/fast-check'`.
 */
import * as fc from 'fast-check'
import { scaled, TEST_SEED } from './seeds.ts'

export * from 'fast-check'

/** fast-check's default number of runs per property. */
const RUN_COUNT = 100

/** Checks a property, seeded with `TEST_SEED` and with `numRuns` multiplied by `TEST_DEPTH`. */
export function assert<Ts>(property: fc.Property<Ts>, parameters: fc.Parameters<Ts> = {}): Promise<void> {
  return fc.assert(property, { seed: TEST_SEED, ...parameters, numRuns: scaled(parameters.numRuns ?? RUN_COUNT) })
}

/** Generates exactly `count` values from `TEST_SEED`. */
export function sample<Ts>(arbitrary: fc.Arbitrary<Ts>, count: number): Promise<Ts[]> {
  return fc.sample(arbitrary, { seed: TEST_SEED, numRuns: count })
}
