/**
 * The random seed of this test run, and its depth: a multiplier for the number of random cases. The same commit, seed
 * and depth always test the same inputs.
 */
import { fileURLToPath } from 'node:url'
import { readDepth, readSeed } from './settings.ts'

/** The source of every random draw in tests: `TEST_SEED`, by default derived from the commit hash. */
export const TEST_SEED: number = readSeed(process.env, fileURLToPath(new URL('../../../', import.meta.url)))

/** The factor for every count of seeds, runs and faults: `TEST_DEPTH`, by default 1. */
export const TEST_DEPTH: number = readDepth(process.env)

/** Whether tests that normally sample a set of cases, such as mutants or ways to lose data in a crash, run them all. */
export const IS_DEEP: boolean = TEST_DEPTH > 1

/** Multiplies `count`, the number that a plain `npm test` uses, by `TEST_DEPTH`. */
export function scaled(count: number): number {
  return count * TEST_DEPTH
}

/**
 * Returns `scaled(count)` consecutive seeds, starting at `TEST_SEED`. To reproduce a failure of seed n, set
 * `TEST_SEED=n`, which makes it the first seed.
 */
export function testSeedRange(count: number): number[] {
  return range(TEST_SEED, scaled(count))
}

/**
 * Returns the seeds 1 to `count`, for tests that assert that their seeds reach certain cases and so need the same seeds
 * in every run. With a depth above 1, it adds seeds starting at `TEST_SEED`, up to a total of `scaled(count)`.
 */
export function fixedSeeds(count: number): number[] {
  return [...range(1, count), ...range(Math.max(TEST_SEED, count + 1), scaled(count) - count)]
}

function range(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => first + index)
}
