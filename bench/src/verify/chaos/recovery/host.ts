/** One host that runs `stratalog broker`: a configuration file, a data directory, a log, and at most one broker process. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, writeFileSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { BenchBroker } from '../broker/bench-cluster.ts'
import { spawnCli } from './cli-process.ts'

export interface HostOptions {
  readonly brokerId: number
  readonly directory: string
  readonly address: string
  /** For the configuration file, which a host that is started with another one does not need. */
  readonly peerAddress?: string
  readonly settings?: Readonly<Record<string, string>>
}

export class Host implements BenchBroker {
  readonly brokerId: number
  readonly brokerIds: readonly number[]
  readonly address: string
  readonly peerAddress: string
  readonly configPath: string
  readonly dataDir: string
  readonly logPath: string
  #child: ChildProcess | null = null
  #exited: Promise<number | null> = Promise.resolve(null)

  constructor({ brokerId, directory, address, peerAddress = '', settings }: HostOptions) {
    this.brokerId = brokerId
    this.brokerIds = [brokerId]
    this.address = address
    this.peerAddress = peerAddress
    this.configPath = join(directory, 'broker.toml')
    this.dataDir = join(directory, 'data')
    this.logPath = join(directory, 'broker.log')
    const identity = { 'broker.id': brokerId, 'data.dir': this.dataDir, listen: address, 'peer.listen': peerAddress }
    const lines = Object.entries({ ...identity, ...settings }).map(
      ([name, value]) => `"${name}" = ${JSON.stringify(value)}\n`,
    )
    mkdirSync(directory, { recursive: true })
    writeFileSync(this.configPath, lines.join(''))
  }

  /** Resolves with the exit status of the current process. */
  get exited(): Promise<number | null> {
    return this.#exited
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  dataDirOf(): string {
    return this.dataDir
  }

  /** Starts the broker without waiting for it, because it does not become ready without the controllers. */
  start(args: readonly string[] = ['broker', '--config', this.configPath]): void {
    const log = openSync(this.logPath, 'a')
    // A broker stops when its IPC channel closes, so none outlives the scenario.
    const child = spawnCli(args, { stdio: ['ignore', 'ignore', log, 'ipc'] })
    closeSync(log)
    this.#child = child
    this.#exited = once(child, 'exit').then(([status]) => {
      this.#child = null
      return status
    })
  }

  /** Call it right after {@link start}. Throws with the end of the log if the broker exits instead. */
  async waitUntilReady(): Promise<void> {
    const ready = once(this.#child!, 'message').then(([{ kind }]) => kind === 'ready')
    if (await Promise.race([ready, this.#exited.then(() => false)])) return
    await this.#exited
    throw new Error(`broker ${this.brokerId} exited: ${(await readFile(this.logPath, 'utf8')).slice(-1500)}`)
  }

  stop(): Promise<void> {
    return this.kill('SIGTERM')
  }

  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    this.#child?.kill(signal)
    await this.#exited
  }

  /** Kills the broker and deletes its data. */
  async destroy(): Promise<void> {
    await this.kill()
    await rm(this.dataDir, { recursive: true, force: true })
  }

  partitionDirectory(topic: string, partition: number): string {
    return join(this.dataDir, 'topics', `${topic}-${partition}`)
  }
}
