/**
 * Code shared by all test commands: the environment of test processes, the job queue, and the report.
 */
import { execFileSync, spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { TestBundle } from './test-bundle.ts'
import type { TestCounts, TestFileResult } from './test-process.ts'
import { ROOT } from './tidy/source-tree.ts'

export interface NamedResult {
  readonly name: string
  readonly result: TestFileResult
}

const CACHE = join(ROOT, 'node_modules', '.cache')
/** The tests that run `npm pack`, which builds the package into `dist` unless that is current. */
const PACKING_TEST = /\/packages\/(installation|first-hour|platforms)\./

export class TestRun {
  readonly #bundle: TestBundle

  private constructor(bundle: TestBundle) {
    this.#bundle = bundle
  }

  /** Bundles the test files at `paths`, and sets the variables that all test processes inherit. */
  static async prepare(seed: number, paths: readonly string[]): Promise<TestRun> {
    // One directory per run, so that runs can overlap.
    mkdirSync(CACHE, { recursive: true })
    const directory = mkdtempSync(join(CACHE, 'test-run-'))
    process.once('exit', () => rmSync(directory, { recursive: true, force: true }))
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.once(signal, () => process.exit(128 + constants.signals[signal]))
    }
    // Concurrent builds would delete each other's files.
    if (paths.filter((path) => PACKING_TEST.test(path)).length > 1)
      execFileSync(process.execPath, ['deploy/packaging/build.mjs'], { cwd: ROOT, stdio: 'inherit' })
    const bundle = await TestBundle.build(directory, paths)
    process.env['TEST_SEED'] = String(seed)
    process.env['TEST_BUNDLE'] = bundle.manifestPath
    // With a compile cache, only the first process compiles a file.
    process.env['NODE_COMPILE_CACHE'] ??= join(directory, 'compiled')
    const quickImports = new URL('./quick-imports.mjs', import.meta.url).href
    process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import=${quickImports}`.trim()
    return new TestRun(bundle)
  }

  /** Prints the result of one test file or program. */
  report(name: string, result: TestFileResult): NamedResult {
    const { passed, failed, skipped, durationMs, cpuMs } = result
    const parts = [
      `${passed} passed`,
      ...(failed === 0 ? [] : [`${failed} failed`]),
      ...(skipped === 0 ? [] : [`${skipped} skipped`]),
      `${secondsOf(durationMs)} s`,
      ...(cpuMs === null ? [] : [`${secondsOf(cpuMs)} s CPU`]),
    ]
    console.log(`${failed === 0 ? 'ok    ' : 'FAILED'} ${name} (${parts.join(', ')})`)
    for (const text of [...result.failures, ...result.skips]) {
      console.log(this.#bundle.mapToSources(text).replace(/^/gm, '  '))
    }
    return { name, result }
  }

  /**
   * Repeats the failures, because a CI log may keep only its end. Then prints the variables that reproduce the run and
   * the totals, and sets the exit status. The totals are alone on the last line, because CI parses them.
   */
  finish(results: readonly NamedResult[], variables: string): void {
    const failed = results.filter(({ result }) => result.failed > 0)
    if (results.length > 1 && failed.length > 0) {
      console.log('\nthe failures:')
      for (const { name, result } of failed) this.report(name, result)
    }
    const sum = (field: keyof TestCounts): number => results.reduce((total, { result }) => total + result[field], 0)
    const skipped = sum('skipped') === 0 ? '' : `, ${sum('skipped')} skipped`
    console.log(`\n${variables}\n${sum('passed')} passed, ${sum('failed')} failed${skipped}`)
    process.exitCode = sum('failed') === 0 && sum('passed') > 0 ? 0 : 1
  }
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
  return {
    passed: 1 - failures.length,
    failed: failures.length,
    skipped: 0,
    failures,
    skips: [],
    durationMs,
    cpuMs: null,
  }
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

export function secondsOf(ms: number): string {
  return (ms / 1000).toFixed(1)
}
