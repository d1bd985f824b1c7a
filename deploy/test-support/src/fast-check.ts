/** fast-check with the seed and depth of the test run: `import * as fc from '@stratalog/test-support/fast-check'`. */
import * as fc from 'fast-check'
import { scaled, TEST_SEED } from './seeds.ts'

export * from 'fast-check'

/** The default of fast-check. */
const RUN_COUNT = 100

/** Checks a property from `TEST_SEED`, with `numRuns` multiplied by `TEST_DEPTH`. */
export function assert<Ts>(property: fc.IAsyncProperty<Ts>, parameters?: fc.Parameters<Ts>): Promise<void>
export function assert<Ts>(property: fc.IProperty<Ts>, parameters?: fc.Parameters<Ts>): void
export function assert<Ts>(property: fc.IRawProperty<Ts>, parameters: fc.Parameters<Ts> = {}): Promise<void> | void {
  return fc.assert(property, { seed: TEST_SEED, ...parameters, numRuns: scaled(parameters.numRuns ?? RUN_COUNT) })
}

/** Generates exactly `count` values from `TEST_SEED`. */
export function sample<Ts>(arbitrary: fc.Arbitrary<Ts>, count: number): Ts[] {
  return fc.sample(arbitrary, { seed: TEST_SEED, numRuns: count })
}
