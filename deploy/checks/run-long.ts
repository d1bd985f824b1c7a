/**
 * `npm run test:long`: runs the randomized tests with many more seeds, the mutation tests, and the compatibility checks
 * that need other releases or tools.
 *
 * Arguments are names of parts (default: all); `--list` prints them. The seed is random unless `TEST_SEED` is set.
 * `TEST_DEPTH` multiplies the depth (the number of seeds or runs) of every part.
 */
import { randomInt } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { SEED_MAX, scaled, TEST_DEPTH, TEST_SEED } from '@stratalog/test-support'
import { type LongPart, resolveParts, seedRanges } from './long-parts.ts'
import { runTestFile } from './test-process.ts'
import { type NamedResult, runInParallel, runProgram, TestRun } from './test-run.ts'
import { ROOT, readTestFiles } from './tidy/source-tree.ts'

const HOUR_MS = 3_600_000
/** A generous timeout, meant only to detect a hang. It is capped at the longest delay of Node's timers. */
const JOB_TIMEOUT_MS = Math.min(scaled(3 * HOUR_MS), 2 ** 31 - 1)

function jobsOf(run: TestRun, part: LongPart, seed: number): (() => Promise<NamedResult>)[] {
  if ('program' in part) {
    return seedRanges(seed, scaled(part.seedCount), availableParallelism()).map((range) => async () => {
      const args = ['--conditions=typescript-source', part.program, ...(part.args ?? []), '--seeds', range]
      return run.report(`${part.name}: seeds ${range}`, await runProgram(args, JOB_TIMEOUT_MS))
    })
  }
  const depth = String(scaled(part.depth))
  return part.files.map((path) => async () => {
    const result = await runTestFile(join(ROOT, path), JOB_TIMEOUT_MS, { TEST_DEPTH: depth })
    const reproduction = `reproduce: TEST_SEED=${seed} TEST_DEPTH=${depth} npm test -- ${path}`
    const failures = result.failed === 0 ? [] : [...result.failures, reproduction]
    return run.report(`${part.name}: ${path}`, { ...result, failures })
  })
}

function describe(part: LongPart): string {
  if ('program' in part) return `${part.seedCount} seeds of ${part.program}`
  return `depth ${part.depth}: ${part.files.length > 3 ? `${part.files.length} test files` : part.files.join(', ')}`
}

const parts = resolveParts(readTestFiles())
const names = process.argv.slice(2).filter((arg) => arg !== '--list')
const unknown = names.filter((name) => !parts.some((part) => part.name === name))
const chosen = parts.filter(({ name }) => names.length === 0 || names.includes(name))

if (unknown.length > 0) {
  console.error(`error: unknown part ${unknown.join(', ')}\nhint: npm run test:long -- --list`)
  process.exitCode = 2
} else if (process.argv.includes('--list')) {
  const width = Math.max(...chosen.map(({ name }) => name.length))
  for (const part of chosen) console.log(`${part.name.padEnd(width)}  ${describe(part)}`)
} else {
  // A random seed comes from the lower half of the range, so that seeds counted up from it are still valid.
  const seed = process.env['TEST_SEED'] ? TEST_SEED : randomInt(Math.floor(SEED_MAX / 2))
  const variables = `TEST_SEED=${seed} TEST_DEPTH=${TEST_DEPTH}`
  console.log(variables)
  const paths = new Set(chosen.flatMap((part) => ('files' in part ? part.files : [])))
  const run = await TestRun.prepare(seed, [...paths])
  const jobs = chosen.flatMap((part) => jobsOf(run, part, seed))
  run.finish(await runInParallel(jobs, availableParallelism()), variables)
}
