/** Three hosts, each a `stratalog broker --processes 2`, which is started again when it exits, as by a service manager. */
import { readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { reservePorts } from '@stratalog/broker/free-ports'
import { type BenchBroker, BenchCluster } from '../broker/bench-cluster.ts'
import { CHAOS_CLIENT } from '../broker/chaos-cluster.ts'
import { Host } from '../recovery/host.ts'

export const HOST_COUNT = 3
export const PROCESS_COUNT = 2
const ID_STEP = 1000
const RESTART_DELAY_MS = 200
/** A stop, or a start while the processes of a killed service still hold their ports. */
const EXPECTED_STATUSES: readonly (number | null)[] = [0, 75, null]

export class HostService implements BenchBroker {
  readonly name: string
  readonly address: string
  readonly brokerIds: readonly number[]
  readonly host: Host
  readonly #onUnexpectedExit: (message: string) => void
  #running: Promise<void> | null = null
  #isWanted = false

  constructor(name: string, host: Host, onUnexpectedExit: (message: string) => void) {
    this.name = name
    this.host = host
    this.address = host.address
    this.brokerIds = Array.from({ length: PROCESS_COUNT }, (_, index) => host.brokerId + index * ID_STEP)
    this.#onUnexpectedExit = onUnexpectedExit
  }

  dataDirOf(brokerId: number): string {
    return brokerId === this.host.brokerId ? this.host.dataDir : join(this.host.dataDir, `process-${brokerId}`)
  }

  async start(): Promise<void> {
    this.#isWanted = true
    this.#running ??= this.#keepRunning()
  }

  /** Signals the brokers that are running. */
  signal(signal: NodeJS.Signals, brokerIds: readonly number[] = this.brokerIds): void {
    for (const brokerId of brokerIds) {
      try {
        process.kill(Number.parseInt(readFileSync(join(this.dataDirOf(brokerId), 'broker.pid'), 'utf8'), 10), signal)
      } catch {
        // It has not started yet, or has exited.
      }
    }
  }

  pause(): void {
    this.signal('SIGSTOP')
  }

  resume(): void {
    this.signal('SIGCONT')
  }

  endFaults(): void {
    this.resume()
  }

  async kill(): Promise<void> {
    const ended = this.#end('SIGKILL')
    this.signal('SIGKILL')
    await ended
  }

  stop(): Promise<void> {
    return this.#end('SIGTERM')
  }

  async destroy(): Promise<void> {
    await this.kill()
    await rm(this.host.dataDir, { recursive: true, force: true, maxRetries: 5 })
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    this.#isWanted = false
    await this.host.kill(signal)
    await this.#running
    this.#running = null
  }

  async #keepRunning(): Promise<void> {
    while (this.#isWanted) {
      this.host.start()
      const status = await this.host.exited
      if (!EXPECTED_STATUSES.includes(status)) this.#onUnexpectedExit(`${this.name} exited with status ${status}`)
      if (this.#isWanted) await sleep(RESTART_DELAY_MS)
    }
  }
}

export function startHostServices(directory: string): Promise<BenchCluster<HostService>> {
  return BenchCluster.start<HostService>(directory, async (cluster) => {
    const { ports, release } = await reservePorts(2 * HOST_COUNT, '127.0.0.1', PROCESS_COUNT)
    cluster.resources.defer(release)
    cluster.clientOptions = CHAOS_CLIENT
    const ids = Array.from({ length: HOST_COUNT }, (_, index) => index + 1)
    const peerAddressOf = (id: number): string => `127.0.0.1:${ports[HOST_COUNT + id - 1]}`
    const controllers = ids.map((id) => `${id}@${peerAddressOf(id)}`).join(',')
    for (const brokerId of ids) {
      const name = `host-${brokerId}`
      const host = new Host({
        brokerId,
        directory: join(directory, name),
        address: `127.0.0.1:${ports[brokerId - 1]}`,
        peerAddress: peerAddressOf(brokerId),
        settings: { controllers, 'broker.host': name, 'broker.processes': String(PROCESS_COUNT) },
      })
      cluster.add(new HostService(name, host, (message) => cluster.unexpectedExits.push(message)))
    }
    await cluster.startBrokers()
  })
}
