/** Reads `TEST_SEED`, `TEST_DEPTH` and `TEST_STRICT` from the environment. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'

type Environment = Readonly<Record<string, string | undefined>>

/** Seeds are counted up from `TEST_SEED`, and must still fit the 32 bits that the generators use. */
export const SEED_MAX: number = 2 ** 31 - 1
/** The seed of a source tree that is not a git checkout. */
export const FALLBACK_SEED = 1
const DEPTH_MAX = 100_000
const HASH_DIGIT_COUNT = 7

/** `TEST_SEED`, or else the first digits of the hash of the commit that is checked out in `root`. */
export function readSeed(env: Environment, root: string): number {
  return readInteger(env, 'TEST_SEED', 0, SEED_MAX) ?? commitSeed(root) ?? FALLBACK_SEED
}

/** `TEST_DEPTH`: the factor by which randomized tests multiply their number of runs. */
export function readDepth(env: Environment): number {
  return readInteger(env, 'TEST_DEPTH', 1, DEPTH_MAX) ?? 1
}

/** `TEST_STRICT`: whether a missing tool makes a test fail instead of being skipped. */
export function readStrict(env: Environment): boolean {
  return readInteger(env, 'TEST_STRICT', 0, 1) === 1
}

function readInteger(env: Environment, name: string, min: number, max: number): number | null {
  const text = env[name]
  if (text === undefined || text === '') return null
  const value = Number(text)
  if (/^\d+$/.test(text) && value >= min && value <= max) return value
  throw new RangeError(`invalid value "${text}" for ${name}: expected an integer from ${min} to ${max}`)
}

function commitSeed(root: string): number | null {
  // Without this check, git would report the commit of an unrelated repository that contains the tree.
  if (!existsSync(join(root, '.git'))) return null
  const { status, stdout } = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' })
  return status === 0 ? Number.parseInt(stdout.slice(0, HASH_DIGIT_COUNT), 16) : null
}
