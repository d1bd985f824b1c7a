/** A broker as a child process, with its log in a file. */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { onAbort } from '@stratalog/client'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import type { Failure } from '../output/failure.ts'
import type { BrokerMessage } from './broker-messages.ts'

export interface BrokerProcessOptions {
  readonly brokerId: number
  /** Created if missing. */
  readonly dataDir: string
  readonly host: string
  /** 0 picks a free port. */
  readonly port: number
  /** The log is appended to this file. */
  readonly logPath: string
  /** Additional settings (docs/config.md). Without `peer.listen`, a free peer port is used. */
  readonly settings?: Readonly<Record<string, string>>
  /** Flags for Node, such as `--cpu-prof`. */
  readonly nodeFlags?: readonly string[]
}

/** The error that a broker process reported when it failed to start. */
export class BrokerStartError extends Error {
  override readonly name = 'BrokerStartError'
  readonly code: string
  readonly hint: string
  readonly exitStatus: number

  constructor(failure: Failure) {
    super(failure.message)
    this.code = failure.code
    this.hint = failure.hint
    this.exitStatus = failure.exitStatus
  }
}

const STOP_TIMEOUT_MS = 20_000
const RUNS_FROM_SOURCE = import.meta.url.endsWith('.ts')

export class BrokerProcess {
  readonly brokerId: number
  readonly host: string
  readonly port: number
  readonly dataDir: string
  readonly logPath: string
  /** Resolves when the process exits, with the reason, such as `ended with status 1`. */
  readonly exited: Promise<string>
  readonly #child: ChildProcess
  readonly #options: BrokerProcessOptions

  private constructor(child: ChildProcess, exited: Promise<string>, options: BrokerProcessOptions, port: number) {
    this.#child = child
    this.#options = options
    this.exited = exited
    this.brokerId = options.brokerId
    this.host = options.host
    this.port = port
    this.dataDir = options.dataDir
    this.logPath = options.logPath
  }

  /**
   * Resolves when the broker is ready.
   *
   * Errors: BrokerStartError with the broker's own code (`PORT_IN_USE`, `DATA_DIRECTORY_IN_USE`, ...), or
   * `BROKER_EXITED` if it exited without reporting one.
   *
   * @param signal stops a broker that is not ready yet, which would otherwise wait for its controllers indefinitely.
   */
  static async start(options: BrokerProcessOptions, signal?: AbortSignal): Promise<BrokerProcess> {
    const child = spawnBroker(options)
    const exited = new Promise<string>((resolve) => {
      child.once('error', (error) => resolve(`could not be started: ${error.message}`))
      child.once('exit', (status, endedBy) =>
        resolve(endedBy === null ? `ended with status ${status}` : `was ended by ${endedBy}`),
      )
    })
    const stopListening = onAbort(signal, () => child.kill('SIGTERM'))
    const message = await Promise.race([firstMessage(child), exited])
    stopListening()
    if (typeof message === 'string') {
      throw new CommandError(
        'BROKER_EXITED',
        `broker ${options.brokerId} ${message}`,
        `read its log: ${options.logPath}`,
      )
    }
    if (message.kind === 'failed') {
      await exited
      throw new BrokerStartError(message.failure)
    }
    return new BrokerProcess(child, exited, options, message.port)
  }

  /** `host:port` for clients. */
  get address(): string {
    return `${this.host}:${this.port}`
  }

  /** `host:port` for other brokers, as in the settings. */
  get peerAddress(): string {
    return this.#options.settings?.['peer.listen'] ?? ''
  }

  /** Whether the process exited because the cluster removed it. After startup, no other cause has this exit status. */
  get isDecommissioned(): boolean {
    return this.#child.exitCode === EXIT_STATUS.config
  }

  get pid(): number {
    return this.#child.pid ?? -1
  }

  /**
   * Restarts an exited broker with the same options and port. Errors: as {@link start}.
   * @param changes settings to add or override from now on.
   */
  restart(changes: Readonly<Record<string, string>> = {}): Promise<BrokerProcess> {
    const settings = { ...this.#options.settings, ...changes }
    return BrokerProcess.start({ ...this.#options, settings, port: this.port })
  }

  /** @deprecated Use {@link restart}. */
  again(): Promise<BrokerProcess> {
    return this.restart()
  }

  /** Sends SIGTERM, then SIGKILL after STOP_TIMEOUT_MS. Resolves when the process has exited. */
  async stop(): Promise<void> {
    this.#child.kill('SIGTERM')
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), STOP_TIMEOUT_MS)
    await this.exited
    clearTimeout(timer)
  }

  /** Sends SIGKILL to simulate a crash: nothing is flushed or closed. Resolves when the process has exited. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.exited
  }
}

function spawnBroker(options: BrokerProcessOptions): ChildProcess {
  mkdirSync(dirname(options.logPath), { recursive: true })
  const log = openSync(options.logPath, 'a')
  const main = fileURLToPath(new URL(RUNS_FROM_SOURCE ? '../../main.ts' : '../../main.js', import.meta.url))
  const peerListen = { 'peer.listen': `${options.host}:0` }
  const settings = { 'broker.id': String(options.brokerId), ...peerListen, ...options.settings }
  try {
    return spawn(
      process.execPath,
      [
        ...(RUNS_FROM_SOURCE ? ['--conditions=typescript-source'] : []),
        ...(options.nodeFlags ?? []),
        main,
        'broker',
        ...['--data', options.dataDir, '--listen', `${options.host}:${options.port}`],
        ...Object.entries(settings).flatMap(([name, value]) => ['--set', `${name}=${value}`]),
      ],
      {
        stdio: ['ignore', 'ignore', log, 'ipc'],
        // Detached, so that Ctrl-C reaches only the parent, which stops the brokers after their clients. If the parent
        // dies, the brokers stop because the IPC channel closes.
        detached: process.platform !== 'win32',
        env: { ...process.env, UV_THREADPOOL_SIZE: process.env['UV_THREADPOOL_SIZE'] ?? '24' },
      },
    )
  } finally {
    closeSync(log)
  }
}

function firstMessage(child: ChildProcess): Promise<BrokerMessage> {
  return new Promise((resolve) => child.once('message', (message) => resolve(message as BrokerMessage)))
}
