/** A child process that runs test files, one after another. Its other end is test-process-main.ts. */
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface, type Interface } from 'node:readline'
import type { Duplex } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { isMissingTool, readStrict } from '@stratalog/test-support'

/** Test counts. Cancelled tests count as failed, and so do skips that are not allowed. */
export interface TestCounts {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
}

export interface TestFileResult extends TestCounts {
  readonly durationMs: number
  /** CPU time, on Linux including that of child processes; null if it was not measured. */
  readonly cpuMs: number | null
  /** A description of each failure, followed by the process's output; empty if all tests passed. */
  readonly failures: readonly string[]
  /** The name and skip reason of each skipped test. */
  readonly skips: readonly string[]
}

/** What the process reports while it runs a file. */
export type TestMessage =
  | { readonly kind: 'started'; readonly name: string }
  | { readonly kind: 'failed'; readonly text: string }
  | { readonly kind: 'skipped'; readonly name: string; readonly reason: string | boolean }
  | { readonly kind: 'ended'; readonly passed: number; readonly cpuMs: number; readonly residentBytes: number }

/** How a file has ended: with the process's last message, or with the reason why there is none. */
type Outcome = Extract<TestMessage, { kind: 'ended' }> | string

const MAIN = fileURLToPath(new URL('./test-process-main.ts', import.meta.url))
const EXEC_ARGV = [
  '--conditions=typescript-source',
  `--import=${new URL('./untracked-promises.mjs', import.meta.url).href}`,
]
/** Only the end of a longer output is kept, because that is where a failure shows. */
const OUTPUT_CHARACTERS_MAX = 20_000
/** A process that has grown beyond this is replaced, because garbage collection would slow down later files. */
const RESIDENT_BYTES_MAX = 1024 * 1024 * 1024

export class TestProcess {
  readonly #child: ChildProcess
  /** Carries paths to the process, and messages back. The code under test would use Node's IPC channel itself. */
  readonly #channel: Duplex
  readonly #lines: Interface
  readonly #isStrict: boolean
  readonly #exited: Promise<string>
  readonly #earlierPaths: string[] = []
  #output = ''
  #isReusable = true

  /** @param variables environment variables to set in the process. */
  constructor(variables: NodeJS.ProcessEnv = {}) {
    const env = { ...process.env, ...variables }
    this.#isStrict = readStrict(env)
    this.#child = spawn(process.execPath, [...EXEC_ARGV, MAIN], { stdio: ['ignore', 'pipe', 'pipe', 'pipe'], env })
    this.#channel = this.#child.stdio[3] as Duplex
    // The exit of the process is reported instead.
    this.#lines = createInterface({ input: this.#channel }).on('error', () => undefined)
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.#output = (this.#output + chunk.toString()).slice(-OUTPUT_CHARACTERS_MAX)
      })
    }
    this.#exited = new Promise((resolve) =>
      this.#child.once('exit', (status, signal) => resolve(`${signal ?? status}`)),
    )
  }

  /** Whether the process can run another file. It cannot after a failure, which may have left anything behind. */
  get isReusable(): boolean {
    return this.#isReusable && this.#channel.writable
  }

  /** Runs a file. It ends when its tests have ended and nothing keeps the event loop alive. */
  async run(path: string, timeoutMs: number): Promise<TestFileResult> {
    const startedAtMs = performance.now()
    const failures: string[] = []
    const skips: string[] = []
    let lastName = 'none'
    let end!: (outcome: Outcome) => void
    const outcome = new Promise<Outcome>((resolve) => {
      end = resolve
    })
    const onLine = (line: string): void => {
      const message = JSON.parse(line) as TestMessage
      if (message.kind === 'started') lastName = message.name
      else if (message.kind === 'ended') end(message)
      else if (message.kind === 'failed') failures.push(message.text)
      else {
        const violation = this.#skipViolation(message.reason)
        if (violation === null) skips.push(`skipped ${message.name}: ${message.reason}`)
        else failures.push(`FAILED ${message.name}: ${violation}`)
      }
    }
    this.#output = ''
    this.#lines.on('line', onLine)
    this.#channel.write(`${path}\n`)
    const timer = setTimeout(() => end(`it did not end within ${timeoutMs / 1000} s`), timeoutMs)
    const ended = await Promise.race([outcome, this.#exited.then((exit) => `its process ended with ${exit}`)])
    clearTimeout(timer)
    this.#lines.off('line', onLine)
    if (typeof ended === 'string') failures.push(`FAILED the file as a whole: ${ended}; the last test was: ${lastName}`)
    const { passed = 0, cpuMs = null, residentBytes = 0 } = typeof ended === 'string' ? {} : ended
    const failed = failures.length
    if (failed > 0) failures.push(...this.#circumstances())
    this.#isReusable = failed === 0 && residentBytes < RESIDENT_BYTES_MAX
    this.#earlierPaths.push(path)
    return {
      passed,
      failed,
      skipped: skips.length,
      durationMs: performance.now() - startedAtMs,
      cpuMs,
      failures,
      skips,
    }
  }

  /** Resolves when the process has exited, even if a test left a handle open. */
  async close(): Promise<void> {
    if (this.isReusable) this.#channel.end()
    else this.#child.kill('SIGKILL')
    await this.#exited
    for (const stream of this.#child.stdio) stream?.destroy()
  }

  /** Returns why a skipped test counts as a failure; null if the skip is allowed. */
  #skipViolation(reason: string | boolean): string | null {
    if (typeof reason !== 'string') return 'skipped without a reason'
    return this.#isStrict && isMissingTool(reason) ? `${reason} (TEST_STRICT=1)` : null
  }

  #circumstances(): string[] {
    const output = this.#output.trimEnd()
    const recent = this.#earlierPaths.slice(-3)
    return [
      ...(output === '' ? [] : [`its output:\n${output.replace(/^/gm, '    ')}`]),
      ...(recent.length === 0 ? [] : [`its process last ran: ${recent.join(' ')}`]),
    ]
  }
}

/** Runs a file in a process of its own. */
export async function runTestFile(path: string, timeoutMs: number, env?: NodeJS.ProcessEnv): Promise<TestFileResult> {
  const testProcess = new TestProcess(env)
  try {
    return await testProcess.run(path, timeoutMs)
  } finally {
    await testProcess.close()
  }
}
