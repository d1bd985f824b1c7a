/**
 * `@stratalog/test-support/seeded-random`: the generator of simulations. Unlike the main entry point, it does not read
 * the seed of the test run, so programs other than tests can import it.
 */

/** Returns a generator of numbers in [0, 1) (mulberry32). Fixed seeds in tests and mutants depend on its sequence. */
export function seededRandom(seed: number): () => number {
  let state = seed >>> 0
  return () => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
}
