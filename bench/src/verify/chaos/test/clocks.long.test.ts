/** Broker processes whose clocks are wrong by eight days, which is beyond every default retention. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { missingTool, until } from '@stratalog/test-support'
import { type ChaosCluster, startChaosCluster } from '../broker/chaos-cluster.ts'
import { FakeClocks } from '../nemesis/fake-clocks.ts'

const DIRECTORY = mkdtempSync(join(tmpdir(), 'stratalog-clocks-'))
const CLOCKS = FakeClocks.find(join(DIRECTORY, 'clocks'))
const skip = CLOCKS === null && missingTool('libfaketime')
const DAY_MS = 86_400_000
/** How long a fault lasts once a broker has noticed it: many retention checks. */
const FAULT_MS = 3000
const KEPT = { logStarts: [0, 0, 0, 0], offsets: 1, deletedTopics: 1, deadJobs: 0, delayedJobs: 1 }
const EXPIRED = { logStarts: [], offsets: 0, deletedTopics: 0, deadJobs: 1, delayedJobs: 0 }
/** The retention of offsets begins again if it has ended when a restarted cluster first knows the time. */
const EXPIRED_AFTER_DOWNTIME = { ...EXPIRED, offsets: 1 }

after(() => rmSync(DIRECTORY, { recursive: true }))

function setClock(brokerId: number, days: number): void {
  CLOCKS!.set(`broker-${brokerId}`, (days * DAY_MS) / 1000)
}

function startCluster(brokerCount: number): Promise<ChaosCluster> {
  return startChaosCluster({
    brokerCount,
    directory: mkdtempSync(join(DIRECTORY, 'cluster-')),
    hasProxy: false,
    settings: { 'retention.check.ms': '200' },
    environmentFor: (name) => CLOCKS!.environmentFor(name),
  })
}

/** Writes one of everything that expires. With three brokers, each has a partition of `single`. */
async function writeState({ client, brokers }: ChaosCluster): Promise<void> {
  const { admin } = client
  await admin.createTopic({ name: 'replicated', partitionCount: 1, replicationFactor: brokers.length })
  await admin.createTopic({ name: 'single', partitionCount: 3, replicationFactor: 1 })
  await using producer = createProducer(client)
  await producer.send({ topic: 'replicated', value: 'kept' })
  for (const partition of [0, 1, 2]) await producer.send({ topic: 'single', partition, value: 'kept' })
  await admin.commitOffsets('readers', [{ topic: 'replicated', partition: 0, offset: 1 }])
  await admin.createTopic({ name: 'deleted', partitionCount: 1 })
  await admin.deleteTopic('deleted')
  await using queue = createQueue<string>(client, 'jobs')
  await queue.put('retried', { ttlMs: DAY_MS / 2 })
  await (await queue.take()).retry({ delayMs: DAY_MS })
  await queue.put('delayed', { delayMs: DAY_MS })
}

/** `logStarts` has an entry for each partition that still has its first record. */
async function readState({ client }: ChaosCluster): Promise<typeof KEPT> {
  const { admin } = client
  await using queue = createQueue<string>(client, 'jobs')
  const queries = [
    { topic: 'replicated', partition: 0 },
    ...[0, 1, 2].map((partition) => ({ topic: 'single', partition })),
  ]
  const starts = await admin.listOffsets(queries.map((query) => ({ ...query, position: 'earliest' })))
  return {
    logStarts: starts.map(({ offset }) => offset).filter((offset) => offset === 0),
    offsets: (await admin.fetchOffsets('readers')).length,
    deletedTopics: (await admin.listDeletedTopics()).length,
    deadJobs: await queue.dead.count(),
    delayedJobs: (await queue.stats()).scheduled,
  }
}

async function assertKept(cluster: ChaosCluster): Promise<void> {
  await sleep(FAULT_MS)
  assert.deepEqual(await readState(cluster), KEPT)
}

function untilExpired(cluster: ChaosCluster, expected = EXPIRED): Promise<void> {
  return until(async () => isDeepStrictEqual(await readState(cluster), expected), 'the expiry')
}

function untilHealth({ client }: ChaosCluster, pattern: RegExp): Promise<void> {
  return until(async () => pattern.test((await client.admin.describeCluster()).problems.join('\n')), String(pattern))
}

test('one wrong clock of three expires nothing and dates nothing back; all three do expire', { skip }, async () => {
  await using cluster = await startCluster(3)
  setClock(1, -8)
  await untilHealth(cluster, /broker 1.*its clock is [78] d [^:]*behind/)
  await writeState(cluster)
  setClock(1, 0)
  for (const broker of cluster.brokers) {
    const { brokerId } = broker
    await untilHealth(cluster, /^$/)
    await cluster.client.admin.transferLeader('replicated', 0, brokerId)
    setClock(brokerId, 8)
    const isAhead = new RegExp(`^broker ${brokerId}.*its clock is [78] d [^:]*ahead[^\\n]*$`)
    await untilHealth(cluster, isAhead)
    await assertKept(cluster)
    await broker.stop()
    await broker.start()
    await untilHealth(cluster, isAhead)
    await cluster.client.admin.transferLeader('replicated', 0, brokerId)
    await assertKept(cluster)
    setClock(brokerId, 0)
  }
  for (const brokerId of cluster.ids) setClock(brokerId, 8)
  await untilExpired(cluster)
})

test('two brokers expire nothing while their clocks disagree, and report that they hold back', { skip }, async () => {
  await using cluster = await startCluster(2)
  await writeState(cluster)
  setClock(2, 8)
  await untilHealth(cluster, /broker 2.*its clock is [78] d [^:]*ahead/)
  await assertKept(cluster)
  await cluster.stop()
  await cluster.heal()
  await untilHealth(cluster, /retention and expiry are held back: the clocks differ/)
  await assertKept(cluster)
  setClock(1, 8)
  await untilExpired(cluster, EXPIRED_AFTER_DOWNTIME)
  for (const brokerId of cluster.ids) setClock(brokerId, 16)
  await until(async () => (await readState(cluster)).offsets === 0, 'the expiry of the offsets')
})

test('a sole broker ignores a jump of some seconds, and expires data after a long downtime', { skip }, async () => {
  await using cluster = await startCluster(1)
  const broker = cluster.broker(1)
  const untilLogged = (text: string) => until(() => readFileSync(broker.options.logPath, 'utf8').includes(text), text)
  await writeState(cluster)
  setClock(1, 8)
  await untilLogged("ahead of the cluster's time")
  await sleep(FAULT_MS)
  setClock(1, 0)
  await untilLogged("agrees with the cluster's time again")
  await assertKept(cluster)
  await broker.stop()
  setClock(1, 8)
  await broker.start()
  await untilExpired(cluster, EXPIRED_AFTER_DOWNTIME)
  setClock(1, 16)
  await until(async () => (await readState(cluster)).offsets === 0, 'the expiry of the offsets')
})
