/**
 * Code shared by `npm test` and `npm run test:long`: the environment of test processes, the job queue, and the report.
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { bundlePrograms } from './bundled-programs.ts'
import type { TestCounts, TestFileResult } from './test-file.ts'
import { ROOT } from './tidy/source-tree.ts'

export interface NamedResult {
  readonly name: string
  readonly result: TestFileResult
}

/** Sets the variables that all test processes inherit. */
export async function prepareEnvironment(seed: number): Promise<void> {
  process.env['TEST_SEED'] = String(seed)
  // Tests start many processes from the same sources. With a compile cache, only the first process compiles them.
  process.env['NODE_COMPILE_CACHE'] ??= join(ROOT, 'node_modules', '.cache', 'compiled')
  const quickImports = new URL('./quick-imports.mjs', import.meta.url).href
  process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import=${quickImports}`.trim()
  process.env['TEST_PROGRAMS'] = await bundlePrograms()
}

/** Runs Node with `args` and counts that as one test. The output is kept only if it fails. */
export async function runProgram(args: readonly string[], timeoutMs: number): Promise<TestFileResult> {
  const startedAtMs = performance.now()
  const child = spawn(process.execPath, args, {
    cwd: ROOT,
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  })
  let output = ''
  const appendOutput = (chunk: Buffer): void => {
    output += chunk.toString()
  }
  child.stdout.on('data', appendOutput)
  child.stderr.on('data', appendOutput)
  const exit = await new Promise<number | string | null>((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (status, signal) => resolve(signal ?? status))
  })
  const failures = exit === 0 ? [] : [`${output.trimEnd()}\nexited with ${exit}`]
  const durationMs = performance.now() - startedAtMs
  return { passed: 1 - failures.length, failed: failures.length, skipped: 0, failures, skips: [], durationMs }
}

/** Starts the jobs in their order, at most `concurrency` at a time. */
export async function runInParallel<Result>(
  jobs: readonly (() => Promise<Result>)[],
  concurrency: number,
): Promise<Result[]> {
  const waiting = jobs.values()
  const results: Result[] = []
  const work = async (): Promise<void> => {
    for (const job of waiting) results.push(await job())
  }
  await Promise.all(Array.from({ length: concurrency }, work))
  return results
}

/** Prints the result of one test file or program. */
export function report(name: string, result: TestFileResult): NamedResult {
  const skipped = result.skipped === 0 ? '' : `, ${result.skipped} skipped`
  const failed = result.failed === 0 ? '' : `, ${result.failed} failed`
  const status = failed === '' ? 'ok    ' : 'FAILED'
  console.log(`${status} ${name} (${result.passed} passed${failed}${skipped}, ${secondsOf(result)} s)`)
  for (const text of [...result.failures, ...result.skips]) console.log(text.replace(/^/gm, '  '))
  return { name, result }
}

export function secondsOf({ durationMs }: TestFileResult): string {
  return (durationMs / 1000).toFixed(1)
}

/**
 * Prints the variables that reproduce the run, then the totals, and sets the exit status. The totals are alone on the
 * last line, because CI parses them.
 */
export function reportTotals(results: readonly NamedResult[], variables: string): void {
  const sum = (field: keyof TestCounts): number => results.reduce((total, { result }) => total + result[field], 0)
  const skipped = sum('skipped') === 0 ? '' : `, ${sum('skipped')} skipped`
  console.log(`\n${variables}\n${sum('passed')} passed, ${sum('failed')} failed${skipped}`)
  process.exitCode = sum('failed') === 0 && sum('passed') > 0 ? 0 : 1
}
