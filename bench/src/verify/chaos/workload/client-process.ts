/**
 * Runs a client of the chaos test in a child process. That way, faults injected into brokers do not affect the client,
 * and the client's load does not slow down the process that controls the test.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isProcessStopped } from '../../../perf/host-usage/process-stats.ts'
import type { ClientCommand, ClientMessage, ClientWorkload } from './job.ts'

const MODULE_FILE_EXTENSION = import.meta.filename.slice(-3)
/** Maximum time for a transactional client to commit a transaction, whatever has happened to the brokers. */
const COMMIT_TIMEOUT_MS = 60_000
/** How long a client may take to stop. This exceeds the longest delivery timeout. */
const STOP_TIMEOUT_MS = 180_000

export class ClientProcess {
  readonly name: string
  /** Resolves with the client's counters. Rejects if the client fails or exits unexpectedly. */
  readonly done: Promise<Readonly<Record<string, number>>>
  /** Resolves when the client reports its first record. Only `serve-orders` jobs report this. */
  readonly firstRecordReceived: Promise<void>
  readonly #child: ChildProcess

  private constructor(name: string, child: ChildProcess) {
    this.name = name
    this.#child = child
    this.done = new Promise((resolve, reject) => {
      child.on('message', (message: ClientMessage) => {
        if (message.kind === 'done') resolve(message.counters)
        else if (message.kind === 'failed') reject(new Error(`${name} failed: ${message.message}`))
      })
      child.once('exit', (status, signal) => reject(new Error(`${name} exited with ${signal ?? `status ${status}`}`)))
    })
    this.done.catch(() => {})
    this.firstRecordReceived = new Promise((resolve) => {
      child.on('message', (message: ClientMessage) => {
        if (message.kind === 'working') resolve()
      })
    })
  }

  /** @param environment additional environment variables */
  static async start(
    name: string,
    job: ClientWorkload,
    logPath: string,
    environment: Readonly<Record<string, string>> = {},
  ): Promise<ClientProcess> {
    mkdirSync(dirname(logPath), { recursive: true })
    const log = openSync(logPath, 'a')
    const child = fork(join(import.meta.dirname, `client-main${MODULE_FILE_EXTENSION}`), [JSON.stringify(job)], {
      execArgv: process.execArgv,
      env: { ...process.env, ...environment },
      stdio: ['ignore', log, log, 'ipc'],
      // Use a separate process group, so that pausing the client also pauses its child programs.
      detached: true,
    })
    closeSync(log)
    const client = new ClientProcess(name, child)
    await Promise.race([once(child, 'message'), client.done])
    return client
  }

  /** Stops the client and returns its counters. Throws if it fails, or if it does not exit in time and is killed. */
  async stop(): Promise<Readonly<Record<string, number>>> {
    this.#sendCommand('stop')
    const cancelTimeout = new AbortController()
    const timedOut = sleep(STOP_TIMEOUT_MS, undefined, { signal: cancelTimeout.signal }).then(() => {
      const state = isProcessStopped(this.#child.pid!) ? ': it is paused' : ''
      throw new Error(`${this.name} has not exited ${STOP_TIMEOUT_MS} ms after the stop command${state}`)
    })
    timedOut.catch(() => {})
    try {
      return await Promise.race([this.done, timedOut])
    } catch (error) {
      await this.kill()
      throw error
    } finally {
      cancelTimeout.abort()
    }
  }

  /** Pauses the client during its next commit, and resolves when it is paused. Throws if it commits nothing in time. */
  async pauseAtCommit(): Promise<void> {
    const signal = AbortSignal.timeout(COMMIT_TIMEOUT_MS)
    const pausing = once(this.#child, 'message', { signal })
    this.#sendCommand('pause-at-commit')
    await pausing.catch((error: unknown) => {
      throw new Error(`${this.name} has committed no transaction for ${COMMIT_TIMEOUT_MS} ms`, { cause: error })
    })
    // The client sends its message just before it pauses itself. A SIGCONT in between would have no effect and the
    // client would stay paused indefinitely, so wait until it has paused.
    while (isProcessStopped(this.#child.pid!) === false) await sleep(1, undefined, { signal })
  }

  pause(): void {
    this.#signalGroup('SIGSTOP')
  }

  resume(): void {
    this.#signalGroup('SIGCONT')
  }

  async kill(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    const exited = once(this.#child, 'exit')
    this.#signalGroup('SIGKILL')
    await exited
  }

  #sendCommand(command: ClientCommand): void {
    if (this.#child.connected) this.#child.send(command, () => {})
  }

  #signalGroup(signal: NodeJS.Signals): void {
    const { pid, exitCode, signalCode } = this.#child
    if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, signal)
  }
}
