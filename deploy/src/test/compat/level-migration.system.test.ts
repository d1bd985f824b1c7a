/** The migration of an earlier release's cluster to feature level 6, also when it is interrupted or blocked. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { test } from 'node:test'
import { type TemporaryDirectory, until } from '@stratalog/test-support'
import { ProcessCluster } from '../cluster/process-cluster.ts'
import { bucketSettings, clockFlags, compare, extractArchive } from './archives.ts'
import { Cli, linesOf } from './cli.ts'
import { topicsWithMovedKeys } from './observations.ts'

const IDS = [1, 2, 3]
const TIMEOUT_MS = 120_000

function planArchived(archive: TemporaryDirectory): Promise<ProcessCluster> {
  const directory = archive.join('data')
  return ProcessCluster.plan({ directory, settings: bucketSettings(archive), nodeFlags: clockFlags(archive) })
}

function logOf(cluster: ProcessCluster, brokerId: number): string {
  const path = `${cluster.dataDir(brokerId)}.log`
  return existsSync(path) ? readFileSync(path, 'utf8') : ''
}

/** Starts a broker, and returns a function that kills it, also before it is ready. */
function launch(cluster: ProcessCluster, brokerId: number, settings = {}): () => Promise<void> {
  const exited = cluster.deploy(brokerId, { settings }).then(() => cluster.broker(brokerId).exited, String)
  return async () => {
    const pids = linesOf(logOf(cluster, brokerId)).flatMap((line) => /"pid":(\d+)/.exec(line)?.[1] ?? [])
    process.kill(Number(pids.at(-1)), 'SIGKILL')
    await exited
  }
}

async function readyCli(cluster: ProcessCluster): Promise<Cli> {
  await cluster.run(['cluster', 'ready', '--wait', '2m'])
  return new Cli(cluster.bootstrap)
}

for (const archive of ['0.1.0-killed', '0.2.0-moving', '0.3.0-killed', '0.4.0-moving', '0.5.0-killed']) {
  test(`${archive}: all brokers are killed while the level is raised`, async () => {
    using directory = await extractArchive(`${archive}.tar.br`)
    await using cluster = await planArchived(directory)
    const kills = IDS.map((id) => launch(cluster, id))
    const isRaising = (): boolean => IDS.some((id) => logOf(cluster, id).includes('raising the feature level'))
    await until(isRaising, 'the migration', TIMEOUT_MS)
    await Promise.all(kills.map((kill) => kill()))
    await cluster.deployAll()
    const cli = await readyCli(cluster)
    assert.equal(await cli.featureLevel(), 6)
    await compare(cli, directory.join('expected'))
  })
}

test('a broker that has lost its disk is rebuilt after the migration', async () => {
  using directory = await extractArchive('0.2.0-stopped.tar.br')
  rmSync(directory.join('data', 'broker-2'), { recursive: true })
  await using cluster = await planArchived(directory)
  await cluster.deployAll()
  await compare(await readyCli(cluster), directory.join('expected'))
})

test('the level is not raised until the topic defaults agree', async () => {
  using directory = await extractArchive('0.2.0-stopped.tar.br')
  await using cluster = await planArchived(directory)
  const agreeing = Promise.all([cluster.deploy(1), cluster.deploy(2)])
  const killThird = launch(cluster, 3, { 'topic.defaults.segment.ms': '86400000' })
  const reason = /topic defaults disagree: topic.defaults.segment.ms is .* 86400000 on broker 3, and applies to/
  await until(() => IDS.every((id) => reason.test(logOf(cluster, id))), 'every broker gives the reason', TIMEOUT_MS)
  await killThird()
  assert.ok(IDS.every((id) => !logOf(cluster, id).includes('raising the feature level')))
  await Promise.all([agreeing, cluster.deploy(3)])
  const cli = await readyCli(cluster)
  assert.equal(await cli.featureLevel(), 6)
  await compare(cli, directory.join('expected'))
})

function markedTopics(cli: Cli): Promise<string[]> {
  return topicsWithMovedKeys(cli, ['grown', 'same', 'chosen'])
}

test('from level 5, a majority migrates without comparing topic defaults, and marks the grown topics', async () => {
  using directory = await extractArchive('0.1.0-grown.tar.br')
  await using cluster = await planArchived(directory)
  await Promise.all([cluster.deploy(1), cluster.deploy(2, { settings: { 'topic.defaults.segment.ms': '86400000' } })])
  assert.ok([1, 2].every((id) => !logOf(cluster, id).includes('topic defaults of broker')))
  await cluster.deploy(3)
  assert.deepEqual(await markedTopics(await readyCli(cluster)), ['grown'])
})

test('a restore marks the topics that had grown below level 6', async () => {
  using directory = await extractArchive('0.1.0-grown.tar.br')
  await using cluster = await ProcessCluster.plan({ nodeFlags: clockFlags(directory) })
  await cluster.deployAll()
  const cli = await readyCli(cluster)
  await cli.run(['restore', directory.join('grown-backup')])
  assert.deepEqual(await markedTopics(cli), ['grown'])
})
