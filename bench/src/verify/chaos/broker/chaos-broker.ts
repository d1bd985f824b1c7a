/**
 * One broker of a fault-injection run. It can be started, killed, paused and given disk faults any number of times.
 *
 * Invariant: at most one process runs for the broker. An unexpected exit is reported to `onUnexpectedExit`.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { DiskFaults, PowerLossReport } from '@stratalog/broker/testing'
import type { BenchBroker } from './bench-cluster.ts'
import type { BrokerCommand, BrokerMessage, BrokerSpec } from './broker-messages.ts'

export interface ChaosBrokerOptions {
  readonly brokerId: number
  readonly dataDir: string
  readonly logPath: string
  /** `host:port` for clients. */
  readonly address: string
  /** In addition to the id, the data directory and the address. */
  readonly settings: Readonly<Record<string, string>>
  /** Called at each start. Returns whether the new process's disk loses unsynced data in a simulated power loss. */
  readonly shouldUseLossyDisk?: (() => boolean) | undefined
  readonly startTimeoutMs: number
  /** Additional environment variables. */
  readonly environment?: Readonly<Record<string, string>> | undefined
  /** A command that executes the broker's command in its own process, such as `nsenter`. Default: none. */
  readonly launcher?: readonly string[]
  readonly onUnexpectedExit: (description: string) => void
}

const STOP_TIMEOUT_MS = 30_000
/** `.ts` when running from source, `.js` when compiled. */
const EXTENSION = import.meta.filename.slice(-3)

export class ChaosBroker implements BenchBroker {
  readonly options: ChaosBrokerOptions
  readonly brokerIds: readonly number[]
  readonly address: string
  #child: ChildProcess | null = null
  #state: 'running' | 'paused' | 'down' = 'down'
  #diskFaults: DiskFaults = {}
  #exitExpected = false

  constructor(options: ChaosBrokerOptions) {
    this.options = options
    this.brokerIds = [options.brokerId]
    this.address = options.address
  }

  get brokerId(): number {
    return this.options.brokerId
  }

  get name(): string {
    return `broker ${this.brokerId}`
  }

  get isRunning(): boolean {
    return this.#state === 'running'
  }

  dataDirOf(): string {
    return this.options.dataDir
  }

  /** Resolves when the broker is ready; does nothing if it is already running. Throws if startup fails or times out. */
  async start(): Promise<void> {
    if (this.#state !== 'down') return
    const child = this.#spawn()
    const ended = once(child, 'exit').then(([status, signal]) => `exited with ${signal ?? `status ${status}`}`)
    const timeout = new AbortController()
    const timedOut = once(
      AbortSignal.any([AbortSignal.timeout(this.options.startTimeoutMs), timeout.signal]),
      'abort',
    ).then(() => `is not ready after ${this.options.startTimeoutMs} ms`)
    const outcome = await Promise.race([nextMessage(child, 'ready', 'failed'), ended, timedOut])
    timeout.abort()
    if (typeof outcome !== 'string' && outcome.kind === 'ready') return
    await this.kill()
    const reason = typeof outcome === 'string' ? outcome : outcome.kind === 'failed' ? outcome.message : outcome.kind
    throw new Error(`${this.name} ${reason}; its log is ${this.options.logPath}`)
  }

  async kill(): Promise<void> {
    await this.#terminate((child) => child.kill('SIGKILL'))
  }

  async stop(): Promise<void> {
    this.resume()
    let hasTimedOut = false
    await this.#terminate((child) => {
      child.kill('SIGTERM')
      const timer = setTimeout(() => {
        hasTimedOut = true
        child.kill('SIGKILL')
      }, STOP_TIMEOUT_MS)
      child.once('exit', () => clearTimeout(timer))
    })
    if (hasTimedOut) throw new Error(`${this.name} did not stop in ${STOP_TIMEOUT_MS} ms`)
  }

  pause(): void {
    if (this.#state !== 'running') return
    this.#child?.kill('SIGSTOP')
    this.#state = 'paused'
  }

  resume(): void {
    if (this.#state !== 'paused') return
    this.#child?.kill('SIGCONT')
    this.#state = 'running'
  }

  async endFaults(): Promise<void> {
    this.resume()
    await this.setDiskFaults({})
  }

  /** Sets the broker's disk faults, which also apply after restarts. */
  async setDiskFaults(faults: DiskFaults): Promise<void> {
    this.#diskFaults = faults
    const child = this.#child
    if (this.#state !== 'running' || child === null) return
    const faultsApplied = nextMessage(child, 'disk-set')
    this.#sendCommand(child, { kind: 'disk', faults })
    const done = new AbortController()
    await Promise.race([faultsApplied, once(child, 'exit', { signal: done.signal })])
    done.abort()
  }

  /** Simulates a power loss. Returns what the disk lost, or null if the process had already exited. */
  async losePower(seed: number): Promise<PowerLossReport | null> {
    let report: PowerLossReport | null = null
    await this.#terminate((child) => {
      child.on('message', (message: BrokerMessage) => {
        if (message.kind === 'power-lost') report = message.report
      })
      this.#sendCommand(child, { kind: 'power-loss', seed })
    })
    return report
  }

  /** Sets whether the process is allowed to exit by itself, for example after a failed fsync. */
  setExitExpected(isExpected: boolean): void {
    this.#exitExpected = isExpected
  }

  #spawn(): ChildProcess {
    const { options } = this
    mkdirSync(dirname(options.logPath), { recursive: true })
    const log = openSync(options.logPath, 'a')
    const deletedFilesDir = options.shouldUseLossyDisk?.() ? `${options.dataDir}.attic` : null
    const identity = { 'broker.id': String(this.brokerId), 'data.dir': options.dataDir, listen: options.address }
    const spec: BrokerSpec = {
      settings: { ...identity, ...options.settings },
      deletedFilesDir,
      diskFaults: this.#diskFaults,
    }
    const main = fileURLToPath(new URL(`./broker-main${EXTENSION}`, import.meta.url))
    const conditions = EXTENSION === '.ts' ? ['--conditions=typescript-source'] : []
    const [command, ...args] = [
      ...(options.launcher ?? []),
      process.execPath,
      ...conditions,
      main,
      JSON.stringify(spec),
    ]
    const child = spawn(command!, args, {
      stdio: ['ignore', 'ignore', log, 'ipc'],
      env: { ...process.env, UV_THREADPOOL_SIZE: '24', ...options.environment },
    })
    closeSync(log)
    this.#child = child
    this.#state = 'running'
    this.#exitExpected = false
    child.once('exit', (status, signal) => {
      this.#state = 'down'
      if (this.#exitExpected) return
      options.onUnexpectedExit(
        `${this.name} exited with ${signal ?? `status ${status}`}; its log is ${options.logPath}`,
      )
    })
    child.on('error', (error) => options.onUnexpectedExit(`${this.name}: ${error.message}`))
    return child
  }

  async #terminate(sendSignal: (child: ChildProcess) => void): Promise<void> {
    const child = this.#child
    if (this.#state === 'down' || child === null) return
    this.#exitExpected = true
    const exited = once(child, 'exit')
    sendSignal(child)
    await exited
  }

  #sendCommand(child: ChildProcess, command: BrokerCommand): void {
    if (child.connected) child.send(command, () => {})
  }
}

function nextMessage(child: ChildProcess, ...kinds: BrokerMessage['kind'][]): Promise<BrokerMessage> {
  return new Promise((resolve) => {
    const listener = (message: BrokerMessage): void => {
      if (!kinds.includes(message.kind)) return
      child.off('message', listener)
      resolve(message)
    }
    child.on('message', listener)
  })
}
