/** The seed and the depth of this test run. The same commit, seed and depth always test the same inputs. */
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

/** `scaled(count)` consecutive seeds from `TEST_SEED`, so `TEST_SEED=n` reproduces a failure of seed n first. */
export function testSeedRange(count: number): number[] {
  return range(TEST_SEED, scaled(count))
}

/**
 * The seeds 1 to `count`, for tests that also assert what their seeds cover. A deep run adds seeds from `TEST_SEED`,
 * to a total of `scaled(count)`.
 */
export function fixedSeeds(count: number): number[] {
  return [...range(1, count), ...range(Math.max(TEST_SEED, count + 1), scaled(count) - count)]
}

function range(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => first + index)
}
