/**
 * A wrapper of fast-check that uses the test run's seed (`TEST_SEED`) and run count multiplier (`TEST_DEPTH`).
 * Usage: `import * as fc from '@stratalog/test-support/fast-check'`.
 */
import * as fc from 'fast-check'
import { scaled, TEST_SEED } from './seeds.ts'

export * from 'fast-check'

/** fast-check's default number of runs per property. */
const RUN_COUNT = 100

/**
 * The return type of `assert`. It is a type lookup instead of overloads, because the linter mistakes every call of an
 * overloaded function for a floating promise.
 */
type Outcome<IsAsync extends boolean> = { true: Promise<void>; false: undefined }[`${IsAsync}`]

/** Checks a property, seeded with `TEST_SEED` and with `numRuns` multiplied by `TEST_DEPTH`. */
export function assert<Ts, IsAsync extends boolean>(
  property: fc.IRawProperty<Ts, IsAsync>,
  parameters: fc.Parameters<Ts> = {},
): Outcome<IsAsync> {
  const seeded = { seed: TEST_SEED, ...parameters, numRuns: scaled(parameters.numRuns ?? RUN_COUNT) }
  return fc.assert(property as fc.IRawProperty<Ts>, seeded) as Outcome<IsAsync>
}

/** Generates exactly `count` values from `TEST_SEED`. */
export function sample<Ts>(arbitrary: fc.Arbitrary<Ts>, count: number): Ts[] {
  return fc.sample(arbitrary, { seed: TEST_SEED, numRuns: count })
}
