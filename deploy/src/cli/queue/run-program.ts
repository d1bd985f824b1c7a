/** `stratalog queue run`: a worker that runs a program for each job, until a signal stops it. */

import type { Job, Queue } from '@stratalog/consumer'
import { whenAborted } from '@stratalog/proto/waiting'
import { type CommandError, usageError } from '../../diagnostics/command-error.ts'
import { formatDuration } from '../output/quantity.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { printWarning } from '../output/warning.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { predictSpawnError } from './find-program.ts'
import { JobProgram, KILL_AFTER_MS, ProgramError } from './job-program.ts'
import { type QueueOptions, withQueue } from './open-queue.ts'

/** Durations are in ms. */
interface RunOptions extends QueueOptions {
  readonly concurrency: number
  readonly exclusive?: true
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
  const shutdown = new ShutdownSignal()
  try {
    await withQueue(name, options, (queue) => new ProgramWorker(queue, command, options).run(shutdown.signal))
  } finally {
    shutdown.release()
  }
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
