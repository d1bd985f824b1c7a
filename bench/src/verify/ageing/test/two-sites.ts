/** A cluster of two sites with one broker each, in this process, and the events that end its history. Its addresses stay. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { cp, mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { reservePorts } from '@stratalog/broker/free-ports'
import {
  CuttablePeerNetwork,
  startTestBroker,
  type TestBroker,
  type TestBrokerOptions,
} from '@stratalog/broker/testing'
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { completes, eventually } from '@stratalog/test-support'

export const TOPICS = { events: 'events', keys: 'accounts', jobs: 'jobs' } as const
const CLI = fileURLToPath(new URL('../../../../../deploy/src/main.ts', import.meta.url))
const SITES = ['A', 'B'] as const

export class TwoSites implements AsyncDisposable {
  readonly #brokers: TestBroker[] = []
  readonly #networks: CuttablePeerNetwork[] = []
  readonly #settings: NonNullable<TestBrokerOptions['settings']>[] = []
  readonly #directory: string
  #activeIndex = 0
  #isCut = false
  #copyCount = 0
  #releasePorts: () => void = () => undefined

  private constructor(directory: string) {
    this.#directory = directory
  }

  /** @param directory for backups and snapshots. */
  static async start(directory: string): Promise<TwoSites> {
    const sites = new TwoSites(directory)
    const { ports, release } = await reservePorts(SITES.length)
    sites.#releasePorts = release
    const peers = ports.map((port) => `127.0.0.1:${port}`)
    for (const [index, site] of SITES.entries()) {
      const settings = {
        'broker.id': index + 1,
        'broker.site': site,
        'peer.listen': peers[index]!,
        controllers: `1@${peers[0]}`,
        join: peers.join(','),
        'offsets.topic.partitions': 1,
        'group.initial.rebalance.delay.ms': 0,
        'auto.create.topics.enable': false,
      }
      const aroundNetwork = (inner: ConstructorParameters<typeof CuttablePeerNetwork>[0]): CuttablePeerNetwork => {
        sites.#networks[index] = new CuttablePeerNetwork(inner, () => sites.#isCut)
        return sites.#networks[index]
      }
      sites.#settings.push(settings)
      sites.#brokers.push(await startTestBroker({ settings, dependencies: { aroundNetwork } }))
    }
    return sites
  }

  get bootstrap(): string {
    return this.#brokers.map(({ bootstrap }) => bootstrap).join(',')
  }

  /** A client that knows nothing of earlier histories. */
  newClient(): Client {
    return createClient({ bootstrap: this.#active.bootstrap, logger: SILENT_LOGGER })
  }

  /** Creates the topics of records and keys, in place of any that exist. */
  async createTopics(partitionCount: number): Promise<void> {
    await using client = this.newClient()
    const existing = (await client.admin.listTopics()).map(({ name }) => name)
    const keyed = { 'cleanup.policy': 'compact', 'key.index': 'true' }
    for (const [name, configs] of [
      [TOPICS.events, {}],
      [TOPICS.keys, keyed],
    ] as const) {
      if (existing.includes(name)) await client.admin.deleteTopic(name)
      await client.admin.createTopic({ name, partitionCount, configs })
    }
  }

  /** Takes a backup. The returned function replaces the cluster by a new one, and restores the backup. */
  async backUp(): Promise<() => Promise<void>> {
    const backup = this.#newPath()
    await runCli(this.#active.bootstrap, 'backup', backup)
    return async () => {
      for (const broker of this.#brokers) await wipe(broker)
      this.#activeIndex = 0
      await this.#whileElsewhere(({ bootstrap }) => runCli(bootstrap, 'restore', backup))
      for (const broker of this.#brokers) await broker.restart()
    }
  }

  /**
   * Copies the active broker's disk while it is stopped. The returned function puts the copy back.
   * @param repeatsEpochs whether the restored broker leads in the same epochs as the lost one, instead of later ones.
   */
  async takeSnapshot(repeatsEpochs: boolean): Promise<() => Promise<void>> {
    const snapshot = this.#newPath()
    const active = this.#active
    await active.stop()
    await cp(active.dataDir, snapshot, { recursive: true })
    await active.restart()
    return async () => {
      await this.caughtUp()
      await wipe(active)
      await cp(snapshot, active.dataDir, { recursive: true })
      if (!repeatsEpochs) await this.#whileElsewhere(async () => undefined)
      await active.restart()
      await completes(this.#standby.broker.removed, 'the standby is fenced')
      await this.#rejoin(this.#standby)
    }
  }

  /** Cuts the link. The returned function stops the active site, promotes the other, and makes the old one its standby. */
  async cutLink(): Promise<() => Promise<void>> {
    await this.caughtUp()
    this.#setCut(true)
    return async () => {
      const lost = this.#active
      await lost.broker.stop({ graceMs: 0 })
      this.#setCut(false)
      this.#activeIndex = 1 - this.#activeIndex
      await runCli(this.#active.bootstrap, 'site', 'promote', SITES[this.#activeIndex]!, '--yes')
      await this.#rejoin(lost)
    }
  }

  async caughtUp(): Promise<void> {
    await using client = this.newClient()
    await eventually(async () => {
      const { standby } = await client.admin.sites.describe()
      assert.deepEqual([standby?.lagBytes, standby?.worstPartitions], [0, []])
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#brokers.map((broker) => broker.close({ timeoutMs: 0 })))
    this.#releasePorts()
  }

  get #active(): TestBroker {
    return this.#brokers[this.#activeIndex]!
  }

  get #standby(): TestBroker {
    return this.#brokers[1 - this.#activeIndex]!
  }

  async #rejoin(broker: TestBroker): Promise<void> {
    await wipe(broker)
    await broker.restart()
  }

  #setCut(isCut: boolean): void {
    this.#isCut = isCut
    for (const network of this.#networks) network.reportPeerChanges()
  }

  #newPath(): string {
    return join(this.#directory, `copy-${this.#copyCount++}`)
  }

  /** Runs the stopped active broker at an address that no client knows, which uses up a leader epoch of each partition. */
  async #whileElsewhere(use: (broker: TestBroker) => Promise<void>): Promise<void> {
    const settings = this.#settings[this.#activeIndex]!
    await using broker = await startTestBroker({ dataDir: this.#active.dataDir, settings })
    await use(broker)
  }
}

async function runCli(bootstrap: string, ...args: string[]): Promise<void> {
  await promisify(execFile)(process.execPath, [
    '--conditions=typescript-source',
    CLI,
    ...args,
    '--bootstrap',
    bootstrap,
  ])
}

async function wipe(broker: TestBroker): Promise<void> {
  await broker.broker.stop({ graceMs: 0 })
  await rm(broker.dataDir, { recursive: true })
  await mkdir(broker.dataDir)
}
