/**
 * `npm test`: runs the repository checks, each counted as one test, and all tests, then prints the totals.
 *
 * Tests run from source, in two processes per core, because many of them wait for brokers and timers. Unit test files
 * share processes. Every other file runs in its own process, and the slowest start first.
 * `--quick` runs only unit tests. Other arguments select test files by a substring of their path, and skip the checks.
 */
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { scaled, TEST_DEPTH, TEST_SEED } from '@stratalog/test-support'
import { LONG_ONLY } from './long-parts.ts'
import { runTestBatch, runTestFile } from './test-file.ts'
import {
  type NamedResult,
  prepareEnvironment,
  report,
  reportTotals,
  runInParallel,
  runProgram,
  secondsOf,
} from './test-run.ts'
import { TestTimes } from './test-times.ts'
import { ROOT, readTestFiles, type SourceFile } from './tidy/source-tree.ts'

/**
 * The timeout of one test file. It is several times what the slowest file needs on a busy machine, and is capped at the
 * longest delay that Node's timers support.
 */
const FILE_TIMEOUT_MS = Math.min(scaled(900_000), 2 ** 31 - 1)
const REPORTED_SLOWEST_COUNT = 10
/**
 * The number of unit test files that share a process and its loaded modules. Chosen so that each core gets two batches.
 */
const FILES_PER_BATCH = 70
/** Directories and files whose tests simulate or start whole clusters. */
const SLOW_TEST_PATH =
  /\/(test|sim|mutants|scenarios|load|security-rollout)\/|run-workload|broker-lines|stratalog-system|idle-memory|checks\/packages\/installation|[/-](property|crash|burst)\b/

const CHECKS: readonly { readonly name: string; readonly args: readonly string[] }[] = [
  { name: 'generated code is current', args: ['proto/generate.mjs', '--check'] },
  { name: 'generated Kafka messages are current', args: ['proto/kafka/generate.mjs', '--check'] },
  { name: 'lint and format', args: ['node_modules/@biomejs/biome/bin/biome', 'ci', '--colors=off', '.'] },
  { name: 'types', args: ['node_modules/typescript/bin/tsc', '-b'] },
]

async function runTests(checks: typeof CHECKS, files: readonly SourceFile[]): Promise<NamedResult[]> {
  const times = new TestTimes()
  const runFile = async (path: string): Promise<NamedResult> => {
    const result = await runTestFile(join(ROOT, path), FILE_TIMEOUT_MS)
    times.set(path, result.durationMs)
    return report(path, result)
  }
  const jobs = [
    ...checks.map(
      ({ name, args }) =>
        async () =>
          report(name, await runProgram(args, FILE_TIMEOUT_MS)),
    ),
    ...batchesOf(files.filter((file) => !needsOwnProcess(file))).map((batch) => () => runBatch(batch)),
    ...times.sort(files.filter(needsOwnProcess)).map((path) => () => runFile(path)),
  ]
  const results = await runInParallel(jobs, 2 * availableParallelism())
  times.save()
  if (results.length > REPORTED_SLOWEST_COUNT) {
    const slowest = results.sort((a, b) => b.result.durationMs - a.result.durationMs).slice(0, REPORTED_SLOWEST_COUNT)
    console.log('\nthe slowest:')
    for (const { name, result } of slowest) console.log(`${secondsOf(result).padStart(8)} s  ${name}`)
  }
  return results
}

/**
 * Whether a file is slow, or mocks the global timers. In a shared process, background timers that other files left
 * behind would use the mock too, and clearing one of them can cancel a timer of the test.
 */
function needsOwnProcess({ path, text }: SourceFile): boolean {
  return SLOW_TEST_PATH.test(path) || text.includes('mock.timers')
}

/** Distributes files round-robin, because adjacent files take similar times. */
function batchesOf(files: readonly SourceFile[]): SourceFile[][] {
  const count = Math.ceil(files.length / FILES_PER_BATCH)
  return Array.from({ length: count }, (_, index) => files.filter((_, i) => i % count === index))
}

async function runBatch(batch: readonly SourceFile[]): Promise<NamedResult> {
  const paths = batch.map(({ path }) => join(ROOT, path))
  const name = batch.length === 1 ? batch[0]!.path : `unit tests of ${batch.length} files`
  return report(name, await runTestBatch(paths, FILE_TIMEOUT_MS))
}

const args = process.argv.slice(2)
const quick = args.includes('--quick')
const pathFilters = args.filter((arg) => !arg.startsWith('--'))
const files = readTestFiles()
  .filter(({ path }) => !(quick && SLOW_TEST_PATH.test(path)))
  .filter(({ path }) =>
    pathFilters.length === 0 ? !LONG_ONLY.test(path) : pathFilters.some((part) => path.includes(part)),
  )

await prepareEnvironment(TEST_SEED)
const results = await runTests(pathFilters.length === 0 ? CHECKS : [], files)
reportTotals(results, `TEST_SEED=${TEST_SEED} TEST_DEPTH=${TEST_DEPTH}`)
