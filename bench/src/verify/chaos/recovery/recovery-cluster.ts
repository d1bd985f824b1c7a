/** The hosts of a recovery scenario, and the commands that an operator runs against them. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, createClient } from '@stratalog/client'
import { freePorts } from 'stratalog'
import { runCli } from './cli-process.ts'
import { Host } from './host.ts'
import { type RunbookStep, runbookCommand } from './runbook.ts'

export interface RecoveryClusterOptions {
  readonly directory: string
  readonly log: (line: string) => void
}

export type Placeholders = Readonly<Record<string, string | number>>

const LOOPBACK = '127.0.0.1'
const CONTROLLER_COUNT = 3
const WAIT_TIMEOUT_MS = 180_000
const POLL_MS = 100

export class RecoveryCluster implements AsyncDisposable {
  readonly log: (line: string) => void
  readonly #directory: string
  readonly #hosts = new Map<number, Host>()
  #hostCount = 0
  #client: Client | null = null

  constructor({ directory, log }: RecoveryClusterOptions) {
    this.#directory = directory
    this.log = log
  }

  /** Starts brokers 1 to `brokerCount`, of which the first three are controllers. */
  async start(brokerCount: number): Promise<void> {
    const addresses = await freeAddresses(2 * brokerCount)
    const peerAddresses = addresses.slice(0, CONTROLLER_COUNT)
    const controllers = peerAddresses.map((address, index) => `${index + 1}@${address}`).join(',')
    for (let brokerId = 1; brokerId <= brokerCount; brokerId++) {
      const settings = brokerId <= CONTROLLER_COUNT ? { controllers } : { join: peerAddresses.join(',') }
      this.#addHost(brokerId, addresses[brokerCount + brokerId - 1]!, addresses[brokerId - 1]!, settings).start()
    }
    await this.run(['cluster', 'ready', '--wait', '3m'])
    await this.waitForBrokers(brokerCount)
  }

  get hosts(): readonly Host[] {
    return [...this.#hosts.values()]
  }

  /** A client that stays the same through the disaster, as an application's would. */
  get client(): Client {
    this.#client ??= createClient({ bootstrap: this.#bootstrap })
    return this.#client
  }

  /** Replaces the client by one that has the addresses of the current hosts. */
  async updateBootstrap(): Promise<void> {
    await this.#client?.close()
    this.#client = null
  }

  host(brokerId: number): Host {
    return this.#hosts.get(brokerId) ?? assert.fail(`there is no broker ${brokerId}`)
  }

  /** Prepares a host with new addresses and no data, which takes the place of any earlier one with this broker id. */
  async newHost(brokerId: number): Promise<Host> {
    const [address, peerAddress] = await freeAddresses(2)
    return this.#addHost(brokerId, address!, peerAddress!, {})
  }

  /** Runs a command and returns its output. Throws unless it exits with `expectedStatus`. */
  async run(args: readonly string[], { input = '', expectedStatus = 0 } = {}): Promise<string> {
    this.log(`$ stratalog ${args.join(' ')}`)
    const { status, stdout, stderr } = await runCli(args, this.#bootstrap, input)
    assert.equal(status, expectedStatus, `stratalog ${args.join(' ')} exited with ${status}:\n${stdout}${stderr}`)
    return status === 0 ? stdout : `${stdout}${stderr}`
  }

  /** Runs a command of the runbook. @param scriptOptions options that only a script needs, such as `--yes`. */
  follow(step: RunbookStep, values: Placeholders = {}, scriptOptions: readonly string[] = []): Promise<string> {
    return this.run([...runbookCommand(step, values), ...scriptOptions])
  }

  waitForBrokers(count: number): Promise<void> {
    return this.until(`${count} brokers run`, async () => {
      const { brokers } = await this.client.admin.describeCluster({ timeoutMs: 2000 })
      return brokers.filter(({ state }) => state === 'running').length === count
    })
  }

  /** Resolves when `condition` holds. A condition that throws is retried. */
  async until(description: string, condition: () => Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + WAIT_TIMEOUT_MS
    let cause: unknown
    while (performance.now() < deadlineMs) {
      try {
        if (await condition()) return
      } catch (error) {
        cause = error
      }
      await sleep(POLL_MS)
    }
    throw new Error(`timed out waiting until ${description}`, { cause })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.hosts.map((host) => host.kill()))
    await this.#client?.close()
  }

  get #bootstrap(): string {
    return this.hosts.map(({ address }) => address).join(',')
  }

  #addHost(brokerId: number, address: string, peerAddress: string, settings: Record<string, string>): Host {
    const directory = join(this.#directory, `host-${++this.#hostCount}`)
    const host = new Host({ brokerId, directory, address, peerAddress, settings })
    this.#hosts.set(brokerId, host)
    return host
  }
}

async function freeAddresses(count: number): Promise<string[]> {
  return (await freePorts(count, LOOPBACK)).map((port) => `${LOOPBACK}:${port}`)
}
