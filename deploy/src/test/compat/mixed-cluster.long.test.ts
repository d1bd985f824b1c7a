/**
 * A rolling upgrade from the previous release, a rollback and a second upgrade, under load. The previous release is built from the git
 * history, which needs the npm registry.
 */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { reservePorts } from '@stratalog/broker/free-ports'
import { createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { isStratalogError } from '@stratalog/proto'
import { eventually, missingTool, TemporaryDirectory } from '@stratalog/test-support'
import { BrokerProcess, type BrokerProcessOptions } from '../../cli/cluster/broker-process.ts'
import { ROOT } from '../docs/examples.ts'
import { runCommand } from '../run-command.ts'
import { clockFlags, compare, extractArchive } from './archives.ts'
import { Cli, linesOf } from './cli.ts'

const PREVIOUS = { version: '0.5.0', commit: '183662ef' }
const HOST = '127.0.0.1'
const RECORDS_PER_STEP = 5
const BATCH_RECORDS = 20
const PACE_MS = 50

/** The `BrokerProcess` of a release starts that release's broker. */
type Release = Pick<typeof BrokerProcess, 'start'>

async function buildPreviousRelease(directory: string): Promise<Release> {
  const run = promisify(execFile)
  await run('git', ['clone', '--quiet', '--shared', '--no-checkout', ROOT, directory])
  await run('git', ['checkout', '--quiet', PREVIOUS.commit], { cwd: directory })
  await run(process.execPath, [join('deploy', 'bootstrap.mjs'), 'build'], { cwd: directory })
  const path = join(directory, 'deploy', 'dist', 'cli', 'cluster', 'broker-process.js')
  const module = await import(pathToFileURL(path).href)
  return module.BrokerProcess as Release
}

/** This release, as a host with two processes. */
const TWO_PROCESSES: Release = {
  start: (options) => {
    const settings = { ...options.settings, 'broker.processes': '2', 'broker.host': `host-${options.brokerId}` }
    return BrokerProcess.start({ ...options, settings })
  },
}

/** Three brokers, each of any release, on fixed ports and directories. */
class MixedCluster implements AsyncDisposable {
  readonly #options: readonly BrokerProcessOptions[]
  readonly #running = new Map<number, BrokerProcess>()

  private constructor(options: readonly BrokerProcessOptions[]) {
    this.#options = options
  }

  static async plan(directory: string, nodeFlags: readonly string[] = []): Promise<MixedCluster> {
    const { ports } = await reservePorts(6, HOST, 2)
    const ids = [1, 2, 3]
    const controllers = ids.map((id) => `${id}@${HOST}:${ports[id + 2]}`).join(',')
    return new MixedCluster(
      ids.map((brokerId) => ({
        brokerId,
        dataDir: join(directory, `broker-${brokerId}`),
        logPath: join(directory, `broker-${brokerId}.log`),
        host: HOST,
        nodeFlags,
        port: ports[brokerId - 1]!,
        settings: { controllers, 'peer.listen': `${HOST}:${ports[brokerId + 2]}` },
      })),
    )
  }

  get bootstrap(): string {
    return this.#options.map(({ port }) => `${HOST}:${port}`).join(',')
  }

  get peerAddress(): string {
    return this.#options[0]!.settings!['peer.listen']!
  }

  /** Stops the broker if it runs, and starts `release` on its data. */
  async deploy(brokerId: number, release: Release): Promise<void> {
    await this.#running.get(brokerId)?.stop()
    this.#running.set(brokerId, await release.start(this.#options[brokerId - 1]!))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.values()].map((broker) => broker.stop()))
  }
}

/** Produces numbered records to the topic `log` until `step` is done. Appends their values to `acknowledged`. */
async function produceDuring(bootstrap: string, acknowledged: string[], step: () => Promise<void>): Promise<void> {
  await using producer = createProducer({ bootstrap })
  let isDone = false
  const produce = async (): Promise<void> => {
    while (!isDone) {
      const values = Array.from({ length: BATCH_RECORDS }, (_, index) => String(acknowledged.length + index))
      await producer.sendBatch(values.map((value) => ({ topic: 'log', key: value, value })))
      acknowledged.push(...values)
      await delay(PACE_MS)
    }
  }
  await Promise.all([
    produce(),
    step().finally(() => {
      isDone = true
    }),
  ])
}

/** Puts plain, delayed and failing jobs through the library of this checkout, and expects each to end as it should. */
async function verifyQueue(bootstrap: string, what: string): Promise<void> {
  await using queue = createQueue<string>({ bootstrap }, 'jobs')
  await queue.put('plain')
  await queue.put('delayed', { delayMs: 10, id: what })
  await queue.put('fails')
  /** A group that returns to its preferred coordinator after a restart redelivers the jobs in flight. */
  const finishNext = async (failing: string | null): Promise<string> => {
    for (;;) {
      const job = await queue.take()
      try {
        await (job.value === failing ? job.fail(new Error(what)) : job.done())
        return job.value
      } catch (error) {
        if (!isStratalogError(error, 'LOCK_LOST')) throw error
      }
    }
  }
  const finished: string[] = []
  for (let count = 0; count < 3; count++) finished.push(await finishNext('fails'))
  assert.deepEqual(finished.sort(), ['delayed', 'fails', 'plain'], `jobs after ${what}`)
  while ((await queue.dead.count()) === 0) await delay(PACE_MS)
  await queue.dead.retry()
  assert.equal(await finishNext(null), 'fails', `the redriven job after ${what}`)
}

const hasHistory = spawnSync('git', ['cat-file', '-e', PREVIOUS.commit], { cwd: ROOT }).status === 0
const skip = !hasHistory && missingTool(`git with the commit ${PREVIOUS.commit}`)

const checkout = new TemporaryDirectory()
let previous: Release
before(async () => {
  if (!skip) previous = await buildPreviousRelease(checkout.join('previous'))
})
after(() => checkout[Symbol.dispose]())

test(`a broker exits if ${PREVIOUS.version} runs the cluster at an earlier feature level`, { skip }, async () => {
  using directory = await extractArchive('0.2.0-stopped.tar.br')
  await using cluster = await MixedCluster.plan(directory.join('data'), clockFlags(directory))
  await Promise.all([1, 2, 3].map((brokerId) => cluster.deploy(brokerId, previous)))
  const cli = new Cli(cluster.bootstrap)
  await cli.awaitHealthy()
  await assert.rejects(cluster.deploy(3, BrokerProcess), /feature level 2, .* run `stratalog cluster upgrade` first/)
  await cluster.deploy(3, previous)
  const newcomer = {
    brokerId: 4,
    dataDir: directory.join('new'),
    logPath: directory.join('new.log'),
    host: HOST,
    port: 0,
  }
  const joining = BrokerProcess.start({ ...newcomer, settings: { join: cluster.peerAddress } })
  await assert.rejects(joining, /run `stratalog cluster upgrade` first/)
  await eventually(() => cli.run(['cluster', 'upgrade']))
  await cluster.deploy(3, BrokerProcess)
  await cli.awaitHealthy()
  await compare(cli, directory.join('expected'))
})

test(`a cluster is upgraded from ${PREVIOUS.version} and rolled back without losing a record`, { skip }, async () => {
  using directory = new TemporaryDirectory()
  await using cluster = await MixedCluster.plan(directory.path)
  await Promise.all([1, 2, 3].map((brokerId) => cluster.deploy(brokerId, previous)))
  const cli = new Cli(cluster.bootstrap)
  await cli.awaitHealthy()
  await cli.run(['topic', 'create', 'log', '--partitions', '3', '--replication-factor', '3'])
  await cli.run(['topic', 'create', 'work', '--partitions', '1', '--replication-factor', '3'])
  const work = Array.from({ length: 100 }, (_, index) => String(index))
  await cli.run(['produce', 'work', '--quiet'], `${work.join('\n')}\n`)

  const acknowledged: string[] = []
  const verify = async (what: string, step: () => Promise<unknown>): Promise<void> => {
    await produceDuring(cluster.bootstrap, acknowledged, async () => {
      await step()
      await cli.run(['cluster', 'ready', '--wait', '2m'])
      await cli.awaitHealthy()
    })
    assert.deepEqual((await cli.consume('log', '%v')).sort(), acknowledged.toSorted(), `records after ${what}`)
    const count = ['--count', String(RECORDS_PER_STEP)]
    const read = await cli.run(['consume', 'work', '--group', 'workers', ...count, '--format', '%v\\n', '--quiet'])
    assert.deepEqual(linesOf(read), work.splice(0, RECORDS_PER_STEP), `the group's position after ${what}`)
    await verifyQueue(cluster.bootstrap, what)
  }
  const roll = async (what: string, release: Release): Promise<void> => {
    for (const brokerId of [1, 2, 3])
      await verify(`${what} of broker ${brokerId}`, () => cluster.deploy(brokerId, release))
  }
  await verifyQueue(cluster.bootstrap, 'the first start')
  await roll('the upgrade', BrokerProcess)
  await roll('the rollback', previous)
  await roll('the second upgrade', TWO_PROCESSES)
  await verify('raising the feature level', () => cli.run(['cluster', 'upgrade']))
  await eventually(async () => assert.equal((await cli.run(['broker', 'list'])).match(/ host-\d /g)?.length, 6))
  const removal = ['broker', 'decommission', '--host', 'host-3', '--dry-run']
  assert.match((await runCommand(removal, { bootstrap: cluster.bootstrap })).stderr, /only two hosts remain/)
})
