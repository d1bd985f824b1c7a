/** A cluster of real broker processes, started as an operator starts them. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { freePorts } from '@stratalog/broker/free-ports'
import { rootPathOf, spawnOnSmallDisk } from '@stratalog/broker/testing'

const MAIN = join(import.meta.dirname, '..', '..', 'src', 'main.ts')
const HOST = '127.0.0.1'
const DISK_BYTES = 256 * 1024 * 1024
/**
 * The fraction of a disk that `fillDisk` leaves free. It is below the free space that the broker reserves, but enough
 * for the broker's key-value store.
 */
const FREE_FRACTION_WHEN_FILLED = 0.03

interface BrokerProcess {
  readonly child: ChildProcess
  /** `HOST:PORT` for clients. */
  readonly address: string
}

export interface ClusterOptions {
  readonly count: number
  readonly settings: Readonly<Record<string, string>>
  /** The id of the broker that gets its own small disk, which can be filled; null for none. */
  readonly smallDiskBrokerId: number | null
  /** Puts the last broker into the standby site B, and the others into site A. */
  readonly hasStandby?: boolean
  readonly env?: Readonly<Record<string, string>>
}

export class BrokerProcesses implements AsyncDisposable {
  readonly #directory: string
  readonly #brokers: readonly BrokerProcess[]

  private constructor(directory: string, brokers: readonly BrokerProcess[]) {
    this.#directory = directory
    this.#brokers = brokers
  }

  static async start({
    count,
    settings,
    smallDiskBrokerId,
    hasStandby,
    env,
  }: ClusterOptions): Promise<BrokerProcesses> {
    const directory = mkdtempSync(join(tmpdir(), 'stratalog-console-'))
    const ports = await freePorts(count)
    const activeCount = hasStandby ? count - 1 : count
    const controllers = ports
      .slice(0, activeCount)
      .map((port, index) => `${index + 1}@${HOST}:${port}`)
      .join(',')
    const brokers = ports.map((port, index) => {
      const brokerSettings = {
        'broker.id': String(index + 1),
        ...(hasStandby && { 'broker.site': index < activeCount ? 'A' : 'B' }),
        'data.dir': join(directory, String(index + 1)),
        listen: `${HOST}:0`,
        'peer.listen': `${HOST}:${port}`,
      }
      return startBroker(
        { ...brokerSettings, controllers, ...settings },
        smallDiskBrokerId === index + 1 ? brokerSettings['data.dir'] : null,
        { ...process.env, ...env },
      )
    })
    return new BrokerProcesses(directory, await Promise.all(brokers))
  }

  /** @param brokerId 1 or more. */
  address(brokerId: number): string {
    return this.#brokers[brokerId - 1]!.address
  }

  /**
   * Fills the small disk of a broker.
   * @returns a function that frees the space.
   */
  fillDisk(brokerId: number): () => void {
    const { child } = this.#brokers[brokerId - 1]!
    const disk = join(rootPathOf(child), this.#directory, String(brokerId))
    const { bavail, bsize } = statfsSync(disk)
    const filler = join(disk, 'filler')
    writeFileSync(filler, Buffer.alloc(Math.floor(bavail * bsize - DISK_BYTES * FREE_FRACTION_WHEN_FILLED)))
    return () => rmSync(filler)
  }

  async kill(brokerId: number): Promise<void> {
    const { child } = this.#brokers[brokerId - 1]!
    if (child.exitCode !== null || child.signalCode !== null) return
    const exited = once(child, 'exit')
    child.kill('SIGKILL')
    await exited
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#brokers.map((_, index) => this.kill(index + 1)))
    rmSync(this.#directory, { recursive: true, force: true })
  }
}

/**
 * Resolves when the broker is ready, and rejects with its log if it exits first.
 * @param disk the directory at which to mount a small disk; null for none.
 */
async function startBroker(
  settings: Readonly<Record<string, string>>,
  disk: string | null,
  env: NodeJS.ProcessEnv,
): Promise<BrokerProcess> {
  const flags = Object.entries(settings).flatMap(([name, value]) => ['--set', `${name}=${value}`])
  const args = ['--conditions=typescript-source', MAIN, 'broker', '--output', 'json', ...flags]
  const options: SpawnOptions = { stdio: ['ignore', 'pipe', 'pipe'], env }
  if (disk !== null) mkdirSync(disk)
  const child =
    disk === null
      ? spawn(process.execPath, args, options)
      : spawnOnSmallDisk({ folder: disk, bytes: DISK_BYTES }, args, options)
  let log = ''
  child.stderr!.on('data', (chunk: Buffer) => {
    log = (log + chunk.toString()).slice(-10_000)
  })
  return await new Promise((resolve, reject) => {
    createInterface(child.stdout!).once('line', (line) => {
      resolve({ child, address: (JSON.parse(line) as { address: string }).address })
    })
    child.once('exit', () => reject(new Error(`a broker exited at startup:\n${log}`)))
  })
}
