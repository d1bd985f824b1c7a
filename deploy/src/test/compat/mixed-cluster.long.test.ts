/** A rolling upgrade from the previous release, a rollback and a second upgrade, under load. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { isStratalogError } from '@stratalog/proto'
import { eventually, TemporaryDirectory } from '@stratalog/test-support'
import { BrokerProcess } from '../../cli/cluster/broker-process.ts'
import { HOST, ProcessCluster, type Release } from '../cluster/process-cluster.ts'
import { runCommand } from '../run-command.ts'
import { clockFlags, compare, extractArchive } from './archives.ts'
import { Cli, linesOf } from './cli.ts'
import { buildPreviousRelease, missingPreviousRelease, PREVIOUS } from './previous-release.ts'

const RECORDS_PER_STEP = 5
const BATCH_RECORDS = 20
const PACE_MS = 50

/** This release, as a host with two processes. */
const TWO_PROCESSES: Release = {
  start: (options, signal) => {
    const settings = { ...options.settings, 'broker.processes': '2', 'broker.host': `host-${options.brokerId}` }
    return BrokerProcess.start({ ...options, settings }, signal)
  },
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

const skip = missingPreviousRelease()

const checkout = new TemporaryDirectory()
let previous: Release
before(async () => {
  if (!skip) previous = await buildPreviousRelease(checkout.join('previous'))
})
after(() => checkout[Symbol.dispose]())

test(`a broker exits if ${PREVIOUS.version} runs the cluster at an earlier feature level`, { skip }, async () => {
  using directory = await extractArchive('0.1.0-grown.tar.br')
  await using cluster = await ProcessCluster.plan({
    directory: directory.join('data'),
    nodeFlags: clockFlags(directory),
  })
  await cluster.deployAll({ release: previous })
  const cli = new Cli(cluster.bootstrap)
  await cli.awaitHealthy()
  await assert.rejects(cluster.deploy(3), /feature level 5, .* run `stratalog cluster upgrade` first/)
  await cluster.deploy(3, { release: previous })
  const newcomer = {
    brokerId: 4,
    dataDir: directory.join('new'),
    logPath: directory.join('new.log'),
    host: HOST,
    port: 0,
  }
  const joining = BrokerProcess.start({ ...newcomer, settings: { join: cluster.peerAddresses[0]! } })
  await assert.rejects(joining, /run `stratalog cluster upgrade` first/)
  await eventually(() => cli.run(['cluster', 'upgrade']))
  await cluster.deploy(3)
  await cli.awaitHealthy()
  await compare(cli, directory.join('expected'))
})

test(`a cluster is upgraded from ${PREVIOUS.version} and rolled back without losing a record`, { skip }, async () => {
  await using cluster = await ProcessCluster.plan({})
  await cluster.deployAll({ release: previous })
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
      await verify(`${what} of broker ${brokerId}`, () => cluster.deploy(brokerId, { release }))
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
