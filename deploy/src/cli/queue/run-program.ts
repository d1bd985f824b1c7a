/** `stratalog queue run`: a worker that runs a program for each job, until a signal stops it. */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants } from 'node:fs'
import type { Socket } from 'node:net'
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Job, Queue } from '@stratalog/consumer'
import { whenAborted } from '@stratalog/proto/waiting'
import { type CommandError, usageError } from '../../diagnostics/command-error.ts'
import { formatDuration } from '../output/quantity.ts'
import { forwardProgramErrors, writeDiagnostic } from '../output/standard-streams.ts'
import { printWarning } from '../output/warning.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { type QueueOptions, withQueue } from './open-queue.ts'

/** How many final bytes of standard error go into the error message. Dead letters truncate it at 4,096 characters. */
const STDERR_TAIL_BYTES = 3000
/** The delay between SIGTERM and SIGKILL. */
const KILL_AFTER_MS = 2000
/** How long to wait for standard error to close after the program exits. A background process may keep it open. */
const STDERR_DRAIN_MS = 250
const HAS_PROCESS_GROUPS = process.platform !== 'win32'

/** The error of a job whose program did not exit with status 0. */
class ProgramError extends Error {
  override readonly name = 'ProgramError'
  /** The error message without the program's standard error output. */
  readonly summary: string

  constructor(summary: string, stderrTail: string) {
    super(stderrTail === '' ? summary : `${summary}: ${stderrTail}`)
    this.summary = summary
    // The CLI's stack trace is irrelevant to the program's failure.
    this.stack = ''
  }
}

/**
 * Runs a program for one job. The program receives the job on standard input.
 *
 * Except on Windows, the program has its own process group. So Ctrl-C in the terminal does not interrupt the program,
 * and terminating the program also terminates its child processes.
 */
class JobProgram {
  /** Resolves on exit status 0. Errors: {@link ProgramError}; Node's error if the program cannot be started. */
  readonly result: Promise<void>
  readonly #child: ChildProcess
  #stderrTail: Buffer = Buffer.alloc(0)
  #hasExited = false
  /** Why the program is being terminated; null if `terminate` has not been called. */
  #stopReason: string | null = null
  #killTimer: NodeJS.Timeout | undefined

  /** Starts the program. It is terminated after `timeoutMs`, unless that is null. */
  constructor(job: Job<Buffer>, [command = '', ...args]: readonly string[], timeoutMs: number | null) {
    this.#child = spawn(command, args, {
      env: environmentOf(job),
      detached: HAS_PROCESS_GROUPS,
      stdio: ['pipe', 'inherit', 'pipe'],
    })
    this.result = this.#run(command, job.value, timeoutMs)
  }

  /**
   * Sends SIGTERM, and SIGKILL shortly after. The job fails whatever the exit status.
   *
   * @param reason the text that follows the program's name in the error message.
   */
  terminate(reason: string): void {
    if (this.#hasExited || this.#stopReason !== null) return
    this.#stopReason = reason
    this.#signal('SIGTERM')
    this.#killTimer = setTimeout(() => this.kill(), KILL_AFTER_MS)
  }

  kill(): void {
    this.#signal('SIGKILL')
  }

  async #run(command: string, input: Buffer | null, timeoutMs: number | null): Promise<void> {
    const child = this.#child
    await once(child, 'spawn')
    const stderr = child.stderr as Socket
    const stderrClosed = new Promise((resolve) => stderr.once('close', resolve))
    stderr.on('data', (chunk: Buffer) => this.#onStderr(chunk))
    // A program may exit without reading all of the job.
    child.stdin!.on('error', () => undefined).end(input ?? '')
    const onTimeout = (): void => this.terminate(`timed out after ${formatDuration(timeoutMs!)}`)
    const timer = timeoutMs === null ? undefined : setTimeout(onTimeout, timeoutMs)
    const [status, signalName] = (await once(child, 'exit')) as [number | null, string | null]
    this.#hasExited = true
    clearTimeout(timer)
    clearTimeout(this.#killTimer)
    // The program's child processes may have ignored SIGTERM.
    if (this.#stopReason !== null) this.kill()
    await Promise.race([stderrClosed, sleep(STDERR_DRAIN_MS, null, { ref: false })])
    if (!stderr.destroyed) stderr.unref()
    if (status === 0 && this.#stopReason === null) return
    const exitText = signalName === null ? `exited with status ${status}` : `was killed by ${signalName}`
    throw new ProgramError(`${command} ${this.#stopReason ?? exitText}`, this.#stderrTail.toString().trim())
  }

  #onStderr(chunk: Buffer): void {
    forwardProgramErrors(chunk)
    this.#stderrTail = Buffer.concat([this.#stderrTail, chunk]).subarray(-STDERR_TAIL_BYTES)
  }

  #signal(signal: NodeJS.Signals): void {
    const { pid } = this.#child
    if (pid === undefined) return
    try {
      process.kill(HAS_PROCESS_GROUPS ? -pid : pid, signal)
    } catch {
      // All of its processes have exited.
    }
  }
}

/** Durations are in ms. */
interface RunOptions extends QueueOptions<'exclusive'> {
  readonly concurrency: number
  readonly jobTimeout?: number
  readonly stopTimeout: number
}

/** Time allowed for reporting the last job's outcome to the broker after its program has exited. */
const REPORT_OUTCOME_MS = 3000
/** Error codes that mean that the program cannot be started, so every further job would fail too. */
const START_ERRORS: readonly unknown[] = ['ENOENT', 'EACCES', 'ENOTDIR']

/** Errors: `USAGE` if the program cannot be started; any error from `Queue.run`. */
export async function runProgram(name: string, command: readonly string[], options: RunOptions): Promise<void> {
  if (command[0] === '') throw usageError('the name of the program is empty', 'give the program after --')
  const code = predictSpawnError(command[0]!)
  if (code !== null) throw cannotStart(command[0]!, code)
  using shutdown = new ShutdownSignal()
  await withQueue(name, options, (queue) => new ProgramWorker(queue, command, options).run(shutdown.signal))
}

function cannotStart(program: string, code: string): CommandError {
  return usageError(`${program} cannot be started (${code})`, 'check the name of the program, PATH and its permissions')
}

class ProgramWorker {
  readonly #queue: Queue<Buffer>
  readonly #command: readonly string[]
  readonly #options: RunOptions
  readonly #programs = new Set<JobProgram>()
  readonly #stop = new AbortController()
  #startError: CommandError | null = null

  constructor(queue: Queue<Buffer>, command: readonly string[], options: RunOptions) {
    this.#queue = queue
    this.#command = command
    this.#options = options
  }

  async run(shutdown: AbortSignal): Promise<void> {
    const { concurrency, exclusive = false, stopTimeout } = this.#options
    const signal = AbortSignal.any([shutdown, this.#stop.signal])
    const stopped = new Promise<void>((resolve) => whenAborted(signal, () => resolve()))
    // A second Ctrl-C exits immediately, and must not leave programs behind.
    const killAll = (): void => {
      for (const program of this.#programs) program.kill()
    }
    process.on('exit', killAll)
    writeDiagnostic(`waiting for the jobs of ${this.#queue.name}; stop with Ctrl-C\n`)
    let timer: NodeJS.Timeout | undefined
    try {
      const running = this.#queue.run({ concurrency, exclusive, handler: (job) => this.#handle(job) })
      await Promise.race([running, stopped])
      const reason = `was still running ${formatDuration(stopTimeout)} after its worker was stopped`
      timer = setTimeout(() => this.#terminateAll(reason), stopTimeout)
      // The first `close` stops deliveries. Once the programs have exited, the second one shortens the deadline, in
      // case the cluster is unreachable.
      const closing = this.#queue.close({ timeoutMs: stopTimeout + KILL_AFTER_MS + REPORT_OUTCOME_MS })
      await Promise.race([closing, this.#waitForPrograms()])
      await this.#queue.close({ timeoutMs: REPORT_OUTCOME_MS })
    } finally {
      clearTimeout(timer)
      this.#terminateAll('was terminated because its worker failed')
      await this.#waitForPrograms()
      process.off('exit', killAll)
    }
    if (this.#startError !== null) throw this.#startError
  }

  async #waitForPrograms(): Promise<void> {
    await Promise.allSettled([...this.#programs].map(({ result }) => result))
  }

  #terminateAll(reason: string): void {
    for (const program of this.#programs) program.terminate(reason)
  }

  async #handle(job: Job<Buffer>): Promise<void> {
    // The timeout is applied here and not by the library, so that the job is retried only after its program has exited.
    const program = new JobProgram(job, this.#command, this.#options.jobTimeout ?? null)
    whenAborted(job.signal, () => program.terminate('was terminated because its job lost its lock'))
    this.#programs.add(program)
    try {
      await program.result
    } catch (error) {
      this.#onJobFailed(job, error as NodeJS.ErrnoException)
      throw error
    } finally {
      this.#programs.delete(program)
    }
  }

  #onJobFailed({ id, attempt }: Job<Buffer>, error: NodeJS.ErrnoException): void {
    if (START_ERRORS.includes(error.code)) {
      this.#startError ??= cannotStart(this.#command[0]!, error.code!)
      this.#stop.abort()
      return
    }
    const message = `job ${id}, attempt ${attempt}: ${error instanceof ProgramError ? error.summary : error.message}`
    const hint = 'it is retried, or dead-lettered after its last attempt'
    printWarning({ code: 'JOB_FAILED', message, hint }, this.#options.output)
  }
}

/**
 * Checks up front that a program can be started, so that no job wastes an attempt on it.
 * Returns the error code with which starting the program would fail; null if no problem is found. Checks nothing on
 * Windows, which has different search rules.
 */
function predictSpawnError(program: string): string | null {
  const searchPath = process.env['PATH']
  if (process.platform === 'win32' || searchPath === undefined) return null
  const paths = program.includes('/') ? [program] : searchPath.split(delimiter).map((each) => join(each, program))
  const codes = paths.map(accessErrorOf)
  if (codes.includes(null)) return null
  return codes.includes('EACCES') ? 'EACCES' : 'ENOENT'
}

function accessErrorOf(path: string): string | null {
  try {
    accessSync(path, constants.X_OK)
    return null
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? 'ENOENT'
  }
}

function environmentOf({ id, putId, key, attempt }: Job<Buffer>): NodeJS.ProcessEnv {
  return {
    ...process.env,
    STRATALOG_JOB_ID: id,
    // The id under which the job was enqueued ("put"), if it has one.
    STRATALOG_JOB_PUT_ID: escapeNul(putId),
    STRATALOG_JOB_KEY: escapeNul(key),
    STRATALOG_JOB_ATTEMPT: String(attempt),
  }
}

/** Escapes NUL characters, which an environment variable cannot contain. Null becomes the empty string. */
function escapeNul(text: string | null): string {
  return text?.replaceAll('\0', '\\u0000') ?? ''
}
