/** Seeded replacements for `Math.random`, `randomInt` and `randomBytes` in tests. */
import { createCipheriv, createHash } from 'node:crypto'
import { TEST_SEED } from './seeds.ts'

/** A seeded source of random values. Its functions do not use `this`, so they can be passed as callbacks. */
export interface TestRandom {
  /** A number in [0, 1). */
  readonly fraction: () => number
  /** An integer in [min, end). */
  readonly integer: (min: number, end: number) => number
  /** Incompressible bytes. */
  readonly bytes: (count: number) => Buffer
}

/**
 * Returns a random stream that depends only on `name` and the seed. Each test file creates its own stream, so that its
 * values do not depend on the other files that share the process.
 */
export function testRandom(name: string, seed: number = TEST_SEED): TestRandom {
  const key = createHash('sha256').update(`${seed} ${name}`).digest()
  const keyStream = createCipheriv('aes-256-ctr', key, Buffer.alloc(16))
  const bytes = (count: number): Buffer => keyStream.update(Buffer.alloc(count))
  const fraction = (): number => bytes(6).readUIntBE(0, 6) / 2 ** 48
  return { fraction, integer: (min, end) => min + Math.floor(fraction() * (end - min)), bytes }
}
