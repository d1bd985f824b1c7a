/**
 * Runs test files in child processes. Each child has exited when the call returns, even if a test left a handle open.
 */
import { fork } from 'node:child_process'
import { relative } from 'node:path'
import { run } from 'node:test'
import type { TestEvent } from 'node:test/reporters'
import { fileURLToPath } from 'node:url'
import { inspect } from 'node:util'
import { isMissingTool, readStrict } from '@stratalog/test-support'
import { ROOT } from './tidy/source-tree.ts'

/** Test counts. Cancelled tests count as failed, and so do skips that are not allowed. */
export interface TestCounts {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
}

export interface TestFileResult extends TestCounts {
  readonly durationMs: number
  /** A description of each failure, followed by the process's output; empty if all tests passed. */
  readonly failures: readonly string[]
  /** The name and skip reason of each skipped test. */
  readonly skips: readonly string[]
}

const IS_STRICT = readStrict(process.env)
const OUTPUT_CHARACTERS_MAX = 20_000
const EXEC_ARGV = [
  '--conditions=typescript-source',
  `--import=${new URL('./untracked-promises.mjs', import.meta.url).href}`,
]
/** The message of `node:test` for an error that it cannot attribute to a test. */
const UNATTRIBUTED_ERROR = /created the error "(.*)" which triggered an (?:uncaughtException|unhandledRejection) event/s

export function runTestFile(path: string, timeoutMs: number): Promise<TestFileResult> {
  const signal = AbortSignal.timeout(timeoutMs)
  return runAndCollect({ files: [path], timeout: timeoutMs, signal, execArgv: EXEC_ARGV })
}

/**
 * Runs the files in one process.
 * @param env environment variables to set in that process; `undefined` unsets a variable.
 */
export async function runTestBatch(
  paths: readonly string[],
  timeoutMs: number,
  env: NodeJS.ProcessEnv = {},
): Promise<TestFileResult> {
  const startedAtMs = performance.now()
  const batch = fileURLToPath(new URL('./test-batch.ts', import.meta.url))
  const child = fork(batch, [String(timeoutMs), ...paths], {
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    env: { ...process.env, ...env },
    execArgv: EXEC_ARGV,
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  })
  let output = ''
  const appendOutput = (chunk: Buffer): void => {
    if (output.length < OUTPUT_CHARACTERS_MAX) output += chunk.toString()
  }
  child.stdout?.on('data', appendOutput)
  child.stderr?.on('data', appendOutput)
  const results: TestFileResult[] = []
  child.once('message', (message) => results.push(message as TestFileResult))
  const exitStatus = await new Promise((resolve) => child.once('close', (status, signal) => resolve(signal ?? status)))
  const durationMs = performance.now() - startedAtMs
  const indentedOutput = indent(output.trimEnd())
  const [result] = results
  if (result === undefined) {
    const failureText = `FAILED the batch as a whole: it ended with ${exitStatus}\n${indentedOutput}`
    return { passed: 0, failed: 1, skipped: 0, durationMs, failures: [failureText], skips: [] }
  }
  return result.failed === 0 ? result : { ...result, failures: [...result.failures, `its output:\n${indentedOutput}`] }
}

export async function runAndCollect(options: Parameters<typeof run>[0]): Promise<TestFileResult> {
  const startedAtMs = performance.now()
  const failures: string[] = []
  const skips: string[] = []
  let output = ''
  let passed = 0
  for await (const event of run(options) as AsyncIterable<TestEvent>) {
    if (event.type === 'test:fail' && event.data.details.type !== 'suite') {
      failures.push(describeFailure(event))
    } else if (event.type === 'test:diagnostic') {
      const [, error] = UNATTRIBUTED_ERROR.exec(event.data.message) ?? []
      if (error !== undefined) failures.push(`FAILED with an uncaught error: ${error}`)
    } else if (event.type === 'test:pass' && (event.data.skip || event.data.todo)) {
      const reason = event.data.skip || event.data.todo
      const violation = skipViolation(reason)
      if (violation === null) skips.push(`skipped ${event.data.name}: ${reason}`)
      else failures.push(`FAILED ${event.data.name}: ${violation}`)
    } else if (event.type === 'test:stdout' || event.type === 'test:stderr') {
      if (output.length < OUTPUT_CHARACTERS_MAX) output += event.data.message
    } else if (event.type === 'test:summary' && event.data.file === undefined) {
      passed = event.data.counts.passed
    }
  }
  const failed = failures.length
  if (failed > 0 && output !== '') failures.push(`its output:\n${indent(output.trimEnd())}`)
  return { passed, failed, skipped: skips.length, durationMs: performance.now() - startedAtMs, failures, skips }
}

/** Returns why a skipped test counts as a failure; null if the skip is allowed. */
function skipViolation(reason: string | boolean | undefined): string | null {
  if (typeof reason !== 'string') return 'skipped without a reason'
  return IS_STRICT && isMissingTool(reason) ? `${reason} (TEST_STRICT=1)` : null
}

function describeFailure({ data }: Extract<TestEvent, { type: 'test:fail' }>): string {
  const { error } = data.details
  const file = data.file === undefined ? '' : ` (${relative(ROOT, data.file)})`
  const name = data.name === data.file ? 'the file as a whole' : data.name
  return `FAILED ${name}${file}\n${indent(inspect(error.cause ?? error, { colors: false, depth: 4 }))}`
}

function indent(text: string): string {
  return text.replace(/^/gm, '    ')
}
