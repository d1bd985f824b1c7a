/**
 * Runs a program for one job. The program receives the job on standard input.
 *
 * Except on Windows, the program has its own process group. So Ctrl-C in the terminal does not interrupt the program,
 * and terminating the program also terminates its child processes.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Job } from '@stratalog/consumer'
import { formatDuration } from '../output/quantity.ts'
import { forwardProgramErrors } from '../output/standard-streams.ts'

/** How many final bytes of standard error go into the error message. Dead letters truncate it at 4,096 characters. */
const STDERR_TAIL_BYTES = 3000
/** The delay between SIGTERM and SIGKILL. */
export const KILL_AFTER_MS = 2000
/** How long to wait for standard error to close after the program exits. A background process may keep it open. */
const STDERR_DRAIN_MS = 250
const HAS_PROCESS_GROUPS = process.platform !== 'win32'

/** The error of a job whose program did not exit with status 0. */
export class ProgramError extends Error {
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

export class JobProgram {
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
