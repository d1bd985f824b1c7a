/** Defines the tests that run a simulation with fixed seeds, regression seeds, and seeds starting at `TEST_SEED`. */
import { test } from 'node:test'

export interface SeedTests {
  /** Throws, or rejects, if the seed finds a violation. */
  readonly run: (seed: number) => unknown
  /** The number of fixed seeds, which start at 1. */
  readonly fixedCount: number
  /** The number of seeds to run from `TEST_SEED` on. It is multiplied by `TEST_DEPTH`. */
  readonly newCount: number
  /** Regression seeds, each with the bug that it found. */
  readonly found?: readonly (readonly [number, string])[]
}

export function testSeeds({ run, fixedCount, newCount, found = [] }: SeedTests): void {
  const runSeeds = async (seeds: Iterable<number>): Promise<void> => {
    for (const seed of seeds) {
      try {
        await run(seed)
      } catch (cause) {
        const message = cause instanceof Error ? cause.message : String(cause)
        throw new Error(`seed ${seed}: ${message} (TEST_SEED=${seed} reproduces it)`, { cause })
      }
    }
  }
  test('fixed seeds', () => runSeeds(Array.from({ length: fixedCount }, (_, index) => index + 1)))
  for (const [seed, bugDescription] of found) test(`seed ${seed}: ${bugDescription}`, () => runSeeds([seed]))
  test('new seeds', async () => {
    // Imported lazily, so that `raft-ts/testing` also loads outside this repository.
    const { testSeedRange } = await import('@stratalog/test-support')
    await runSeeds(testSeedRange(newCount))
  })
}
