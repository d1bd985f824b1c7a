/** The migration of an earlier release's cluster to feature level 5, when it is interrupted or blocked. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { test } from 'node:test'
import { type TemporaryDirectory, until } from '@stratalog/test-support'
import { BrokerProcess, type BrokerProcessOptions } from '../../cli/cluster/broker-process.ts'
import { planDevCluster } from '../../cli/cluster/dev-topology.ts'
import { bucketSettings, clockFlags, compare, extractArchive } from './archives.ts'
import { Cli, linesOf } from './cli.ts'

const HOST = '127.0.0.1'
const TIMEOUT_MS = 120_000

/** The three brokers of an archive. Unlike those of a DevCluster, they can be killed before they are ready. */
class ArchivedCluster implements AsyncDisposable {
  readonly #options: readonly BrokerProcessOptions[]
  readonly #starts = new Map<number, Promise<BrokerProcess | null>>()

  private constructor(options: readonly BrokerProcessOptions[]) {
    this.#options = options
  }

  static async plan(directory: TemporaryDirectory): Promise<ArchivedCluster> {
    const plan = await planDevCluster({ brokerCount: 3, basePort: 0, host: HOST })
    return new ArchivedCluster(
      plan.map((broker) => ({
        ...broker,
        host: HOST,
        settings: { ...broker.settings, ...bucketSettings(directory) },
        dataDir: directory.join('data', `broker-${broker.brokerId}`),
        logPath: directory.join(`broker-${broker.brokerId}.log`),
        nodeFlags: clockFlags(directory),
      })),
    )
  }

  start(brokerId: number, settings: Record<string, string> = {}): void {
    const options = this.#options[brokerId - 1]!
    const started = BrokerProcess.start({ ...options, settings: { ...options.settings, ...settings } })
    this.#starts.set(
      brokerId,
      started.catch(() => null),
    )
  }

  logOf(brokerId: number): string {
    const path = this.#options[brokerId - 1]!.logPath!
    return existsSync(path) ? readFileSync(path, 'utf8') : ''
  }

  async kill(brokerId: number): Promise<void> {
    const pids = linesOf(this.logOf(brokerId)).flatMap((line) => /"pid":(\d+)/.exec(line)?.[1] ?? [])
    process.kill(Number(pids.at(-1)), 'SIGKILL')
    await (await this.#starts.get(brokerId))?.exited
    this.#starts.delete(brokerId)
  }

  /** Waits until the brokers that were started serve. */
  async cli(): Promise<Cli> {
    const brokers = await Promise.all(this.#starts.values())
    const cli = new Cli(brokers.map((broker) => broker!.address).join(','))
    await cli.run(['cluster', 'ready', '--wait', '2m'])
    return cli
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#starts.keys()].map((brokerId) => this.kill(brokerId)))
  }
}

const IDS = [1, 2, 3]

for (const archive of ['0.1.0-killed', '0.2.0-moving', '0.3.0-killed', '0.4.0-moving']) {
  test(`${archive}: all brokers are killed while the level is raised`, async () => {
    using directory = await extractArchive(`${archive}.tar.br`)
    await using cluster = await ArchivedCluster.plan(directory)
    for (const id of IDS) cluster.start(id)
    const isRaising = (): boolean => IDS.some((id) => cluster.logOf(id).includes('raising the feature level'))
    await until(isRaising, 'the migration', TIMEOUT_MS)
    await Promise.all(IDS.map((id) => cluster.kill(id)))
    for (const id of IDS) cluster.start(id)
    const cli = await cluster.cli()
    assert.equal(await cli.featureLevel(), 5)
    await compare(cli, directory.join('expected'))
  })
}

test('a broker that has lost its disk is rebuilt after the migration', async () => {
  using directory = await extractArchive('0.2.0-stopped.tar.br')
  rmSync(directory.join('data', 'broker-2'), { recursive: true })
  await using cluster = await ArchivedCluster.plan(directory)
  for (const id of IDS) cluster.start(id)
  await compare(await cluster.cli(), directory.join('expected'))
})

test('the level is not raised until the topic defaults agree', async () => {
  using directory = await extractArchive('0.2.0-stopped.tar.br')
  await using cluster = await ArchivedCluster.plan(directory)
  for (const id of IDS) cluster.start(id, id === 3 ? { 'topic.defaults.segment.ms': '86400000' } : {})
  const reason = /topic defaults disagree: topic.defaults.segment.ms is .* 86400000 on broker 3, and applies to/
  await until(() => IDS.every((id) => reason.test(cluster.logOf(id))), 'every broker gives the reason', TIMEOUT_MS)
  await cluster.kill(3)
  assert.ok(IDS.every((id) => !cluster.logOf(id).includes('raising the feature level')))
  cluster.start(3)
  const cli = await cluster.cli()
  assert.equal(await cli.featureLevel(), 5)
  await compare(cli, directory.join('expected'))
})
