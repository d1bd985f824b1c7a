/** A broker as a child process, with its log in a file. */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { HostProbes } from '@stratalog/broker'
import { formatAddress, onAbort } from '@stratalog/client'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import type { Failure } from '../output/failure.ts'
import type { BrokerMessage } from './broker-messages.ts'
import { ProbeChannel } from './probe-channel.ts'

export interface BrokerProcessOptions {
  readonly brokerId: number
  /** Created if missing. */
  readonly dataDir: string
  readonly host: string
  /** 0 picks a free port. */
  readonly port: number
  /** The log is appended to this file; null for this process's standard error. */
  readonly logPath: string | null
  /** Additional settings (docs/config.md). Without `peer.listen`, a free peer port is used. */
  readonly settings?: Readonly<Record<string, string>>
  /** Flags for Node, such as `--cpu-prof`. */
  readonly nodeFlags?: readonly string[]
  /**
   * Whether the broker has a session of its own, so that Ctrl-C reaches only the parent. Linux then also gives it as much
   * CPU time as all processes of the parent's session together. Default true.
   */
  readonly isDetached?: boolean
  /** Further flags for `stratalog broker`. */
  readonly flags?: readonly string[]
  /** The time after which {@link BrokerProcess.stop} kills it. Default 20 s. */
  readonly stopTimeoutMs?: number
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
/** A process that responds later is left out of its host's metrics, and counts as not ready. */
const PROBE_TIMEOUT_MS = 2500
const RUNS_FROM_SOURCE = import.meta.url.endsWith('.ts')

export class BrokerProcess {
  readonly brokerId: number
  readonly host: string
  readonly port: number
  readonly dataDir: string
  /** Empty if it has no log file. */
  readonly logPath: string
  /** Resolves when the process exits, with the reason, such as `ended with status 1`. */
  readonly exited: Promise<string>
  readonly #child: ChildProcess
  readonly #options: BrokerProcessOptions
  readonly #probes: ProbeChannel

  private constructor(child: ChildProcess, exited: Promise<string>, options: BrokerProcessOptions, port: number) {
    this.#child = child
    this.#options = options
    this.exited = exited
    this.brokerId = options.brokerId
    this.host = options.host
    this.port = port
    this.dataDir = options.dataDir
    this.logPath = options.logPath ?? ''
    this.#probes = new ProbeChannel(child, PROBE_TIMEOUT_MS)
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
    const stopListening = onAbort(signal, () => void terminate(child, exited, options))
    const message = await Promise.race([firstMessage(child), exited])
    stopListening()
    if (typeof message === 'string') {
      throw new CommandError(
        'BROKER_EXITED',
        `broker ${options.brokerId} ${message}`,
        `read its log${options.logPath === null ? '' : `: ${options.logPath}`}`,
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
    return formatAddress(this)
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

  /** @internal Only a process of a host answers them. */
  get probes(): HostProbes {
    return this.#probes
  }

  /** @internal Answers the probes that the process makes for its host. */
  serveProbes(probes: HostProbes): void {
    this.#probes.served = probes
  }

  reloadCertificates(): void {
    if (process.platform !== 'win32') this.#child.kill('SIGHUP')
  }

  /**
   * Restarts an exited broker with the same options and port. Errors: as {@link start}.
   * @param changes settings to add or override from now on.
   */
  restart(changes: Readonly<Record<string, string>> = {}): Promise<BrokerProcess> {
    const settings = { ...this.#options.settings, ...changes }
    return BrokerProcess.start({ ...this.#options, settings, port: this.port })
  }

  /** Sends SIGTERM, then SIGKILL after `stopTimeoutMs`. Resolves when the process has exited. */
  stop(): Promise<void> {
    return terminate(this.#child, this.exited, this.#options)
  }

  /** Sends SIGKILL to simulate a crash: nothing is flushed or closed. Resolves when the process has exited. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.exited
  }
}

async function terminate(child: ChildProcess, exited: Promise<string>, options: BrokerProcessOptions): Promise<void> {
  // On Windows, every signal is a hard kill. A broker also stops when its IPC channel closes.
  if (process.platform !== 'win32') child.kill('SIGTERM')
  else if (child.connected) child.disconnect()
  const timer = setTimeout(() => child.kill('SIGKILL'), options.stopTimeoutMs ?? STOP_TIMEOUT_MS)
  await exited
  clearTimeout(timer)
}

function spawnBroker(options: BrokerProcessOptions): ChildProcess {
  const { logPath } = options
  if (logPath !== null) mkdirSync(dirname(logPath), { recursive: true })
  const log = logPath === null ? 'inherit' : openSync(logPath, 'a')
  const main = fileURLToPath(new URL(RUNS_FROM_SOURCE ? '../../main.ts' : '../../main.js', import.meta.url))
  const peerListen = { 'peer.listen': `${options.host}:0` }
  // Kafka's variables describe one broker, but every child process inherits them.
  const settings = {
    'broker.id': String(options.brokerId),
    'kafka.environment': 'false',
    ...peerListen,
    ...options.settings,
  }
  try {
    return spawn(
      process.execPath,
      [
        ...(RUNS_FROM_SOURCE ? ['--conditions=typescript-source'] : []),
        ...(options.nodeFlags ?? []),
        main,
        'broker',
        ...['--data', options.dataDir, '--listen', formatAddress(options)],
        ...(options.flags ?? []),
        ...Object.entries(settings).flatMap(([name, value]) => ['--set', `${name}=${value}`]),
      ],
      {
        stdio: ['ignore', 'ignore', log, 'ipc'],
        // If the parent dies, the broker stops because the IPC channel closes.
        detached: (options.isDetached ?? true) && process.platform !== 'win32',
        env: { ...process.env, UV_THREADPOOL_SIZE: process.env['UV_THREADPOOL_SIZE'] ?? '24' },
      },
    )
  } finally {
    if (log !== 'inherit') closeSync(log)
  }
}

function firstMessage(child: ChildProcess): Promise<BrokerMessage> {
  return new Promise((resolve) => {
    child.on('message', (message: BrokerMessage) => {
      if (message.kind === 'ready' || message.kind === 'failed') resolve(message)
    })
  })
}
