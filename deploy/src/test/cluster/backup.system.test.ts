/**
 * Backs up an online cluster with a CLI process that is killed midway, restores it into a new cluster, and compares the
 * two.
 */
import assert from 'node:assert/strict'
import { cpSync, existsSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { type Client, createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { testRandom } from '@stratalog/test-support'
import { DevCluster } from '../../cli/cluster/dev-cluster.ts'
import { startCommand } from '../command-process.ts'
import { runCommand } from '../run-command.ts'
import { ProcessCluster } from './process-cluster.ts'

const random = testRandom('backup')

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const
/** Compaction begins at once. */
const SETTINGS = { 'log.cleaner.backoff.ms': '100', 'retention.check.ms': '100' }
const COMPACTED = { 'cleanup.policy': 'compact', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' }
const USER = 'alice'
const PASSWORD = 'the word of alice'

let source: ProcessCluster
let target: ProcessCluster
let directory: string

before(async () => {
  ;[source, target] = await Promise.all([ProcessCluster.start(3, SETTINGS), ProcessCluster.start(3, SETTINGS)])
  directory = `${source.path}/backup`
  await fillTopics(source.client)
  await fillOthers(source.client)
})
after(async () => {
  await source[Symbol.asyncDispose]()
  await target[Symbol.asyncDispose]()
})

async function fillTopics({ admin }: Client): Promise<void> {
  await admin.createTopic({ name: 'mixed', partitionCount: 2, configs: { 'retention.ms': '-1' } })
  await admin.createTopic({
    name: 'stamped',
    partitionCount: 1,
    configs: { 'message.timestamp.type': 'LogAppendTime' },
  })
  await admin.createTopic({ name: 'keyed', partitionCount: 1, configs: COMPACTED })
  await admin.createTopic({ name: 'empty', partitionCount: 1 })
  await source.createTopic('live')
  for (const compression of CODECS) {
    await using producer = createProducer(source.client, { compression })
    const sends = Array.from({ length: 200 }, (_, index) => {
      const key = index % 3 === 0 ? null : `${compression} ${index % 20}`
      const value = index % 7 === 0 ? null : `${compression} ${index} `.repeat(index % 9)
      const headers = index % 5 === 0 ? { codec: compression, empty: '' } : {}
      const timestamp = 1_600_000_000_000 + index
      return [
        producer.send({ topic: 'mixed', partition: index % 2, key, value, headers, timestamp }),
        producer.send({ topic: 'stamped', value: `${index}` }),
        producer.send({
          topic: 'keyed',
          key: `${index % 20}`,
          value: index === 187 ? null : `${compression} ${index}`,
        }),
      ]
    })
    await Promise.all(sends.flat())
  }
  await admin.deleteRecords({ topic: 'mixed', partition: 0, beforeOffset: 123 })
  await source.until(async () => (await recordsOf(source.client, 'keyed')).length < 500, 'nothing was compacted')
}

async function fillOthers({ admin }: Client): Promise<void> {
  const offsets = [
    { topic: 'mixed', partition: 0, offset: 200, metadata: 'a note' },
    { topic: 'mixed', partition: 1, offset: 500 },
    { topic: 'stamped', partition: 0, offset: 7 },
  ]
  for (const { error } of await admin.commitOffsets('readers', offsets)) assert.equal(error, null)
  await admin.security.setPassword(USER, PASSWORD)
  const acl = { resourceType: 'topic', name: 'mixed', principal: `User:${USER}`, operation: 'read' } as const
  await admin.security.createAcls([acl])
  await admin.security.setQuotas({ user: USER }, { set: { producer_byte_rate: 1_000_000 } })
}

/** Everything of each record but the leader's epoch. */
async function recordsOf(client: Client, topic: string): Promise<string[]> {
  await using consumer = createConsumer(client)
  const found: string[] = []
  for await (const record of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
    const { partition, offset, timestamp, key, value } = record
    const headers = record.headers.map((header) => [header.key, header.value?.toString() ?? null])
    found.push(
      JSON.stringify([partition, offset, timestamp, key?.toString() ?? null, value?.toString() ?? null, headers]),
    )
  }
  return found.sort()
}

async function boundsOf({ admin }: Client, topic: string, partitionCount: number): Promise<unknown[]> {
  const partitions = Array.from({ length: partitionCount }, (_, partition) => partition)
  const responses = await admin.listOffsets(partitions.map((partition) => ({ topic, partition, position: 'latest' })))
  return responses.map(({ logStartOffset, visibleEnd, error }) => [logStartOffset, visibleEnd, error])
}

it('a backup that was killed under load is completed by the next runs, and restored record by record', async () => {
  await source.whileSending('live', async () => {
    const first = startCommand(['backup', directory, '--rate-limit', '20KiB'], { bootstrap: source.bootstrap })
    await source.until(async () => existsSync(`${directory}/topics`), 'the backup has begun no file')
    first.kill('SIGKILL')
    await new Promise((resolve) => first.once('close', resolve))
    await source.run(['backup', directory])
    await source.run(['backup', 'verify', directory])
  })
  await source.run(['backup', directory])
  const again = JSON.parse((await source.run(['backup', directory, '--output', 'json'])).stdout.toString())
  assert.equal(again.added.recordCount, 0)
  await source.run(['backup', 'verify', directory])

  await target.run(['restore', directory])
  for (const [topic, partitionCount] of [
    ['mixed', 2],
    ['stamped', 1],
    ['empty', 1],
    ['live', 3],
  ] as const) {
    assert.deepEqual(await recordsOf(target.client, topic), await recordsOf(source.client, topic), topic)
    assert.deepEqual(
      await boundsOf(target.client, topic, partitionCount),
      await boundsOf(source.client, topic, partitionCount),
    )
  }
  // Each cluster compacts by itself: the last record of each key is the same.
  assert.deepEqual(
    lastByKey(await recordsOf(target.client, 'keyed')),
    lastByKey(await recordsOf(source.client, 'keyed')),
  )
  const configs = async ({ admin }: Client) =>
    (await admin.describeTopics(['mixed', 'stamped', 'keyed'])).map((topic) => topic.configs)
  assert.deepEqual(await configs(target.client), await configs(source.client))
})

function lastByKey(records: readonly string[]): [string, string][] {
  const parsed = records.map((text) => JSON.parse(text) as [number, number, number, string, string])
  const last = new Map(parsed.sort((a, b) => a[1] - b[1]).map((record) => [record[3], JSON.stringify(record)]))
  return [...last].sort()
}

it('groups resume at their offsets, and users, ACLs and quotas are restored', async () => {
  const state = async ({ admin }: Client) => {
    const offsets = (await admin.fetchOffsets('readers')).map(({ topic, partition, offset, metadata }) => [
      topic,
      partition,
      offset,
      metadata,
    ])
    const { security } = admin
    return [offsets.sort(), await security.listUsers(), await security.listAcls(), await security.listQuotas()]
  }
  assert.deepEqual(await state(target.client), await state(source.client))
  // A cluster that does not require authentication still accepts and verifies credentials.
  const login = (password: string) => createClient({ bootstrap: target.bootstrap, auth: { user: USER, password } })
  await using right = login(PASSWORD)
  assert.ok((await right.admin.describeCluster()).clusterId)
})

it('a repeated restore changes nothing, and a restore over other records is rejected', async () => {
  await target.run(['restore', directory, '--topic', 'mixed', '--topic', 'live'])
  await using producer = createProducer(target.client)
  await producer.send({ topic: 'live', partition: 1, value: 'new' })
  const before = await recordsOf(target.client, 'live')
  const refused = await target.run(['restore', directory, '--topic', 'live'], { status: 4 })
  assert.match(refused.stderr, /TOPIC_ALREADY_EXISTS.*live-1/)
  assert.deepEqual(await recordsOf(target.client, 'live'), before)
  await target.run([
    'restore',
    directory,
    '--topic',
    'live',
    '--rename',
    'live=live-before',
    '--replication-factor',
    '1',
  ])
  assert.deepEqual(await recordsOf(target.client, 'live-before'), await recordsOf(source.client, 'live'))
})

it('a restore continues through leader changes', async () => {
  await using producer = createProducer(source.client)
  await source.client.admin.createTopic({ name: 'large', partitionCount: 1 })
  for (let index = 0; index < 40; index++) await producer.send({ topic: 'large', value: random.bytes(100_000) })
  await source.run(['backup', directory, '--topic', 'large'])
  const { admin } = target.client
  const restoring = target.run(['restore', directory, '--topic', 'large', '--rate-limit', '1MiB'])
  const isBegun = async (): Promise<boolean> => {
    const [response] = await admin.listOffsets([{ topic: 'large', partition: 0, position: 'latest' }])
    return response!.visibleEnd > 0
  }
  await target.until(isBegun, 'nothing is restored')
  const [topic] = await admin.describeTopics(['large'])
  for (const brokerId of topic!.partitions[0]!.replicas.toReversed()) await admin.transferLeader('large', 0, brokerId)
  assert.doesNotMatch((await restoring).stderr, /RESTORE_REPEATED/)
  assert.deepEqual((await admin.describeTopics(['large']))[0]!.topicId, topic!.topicId)
  assert.deepEqual(await recordsOf(target.client, 'large'), await recordsOf(source.client, 'large'))
})

it('a re-created topic is saved in addition to the old one, until that is pruned', async () => {
  const old = await recordsOf(source.client, 'stamped')
  await source.client.admin.deleteTopic('stamped')
  await source.client.admin.createTopic({ name: 'stamped', partitionCount: 1 })
  await using producer = createProducer(source.client)
  await producer.send({ topic: 'stamped', value: 'another' })
  await source.run(['backup', directory])
  const { topics } = JSON.parse(
    (await source.run(['backup', 'verify', directory, '--output', 'json'])).stdout.toString(),
  )
  const entries = (topics as { topic: string; topicId: string; missingSince: string | null }[]).filter(
    ({ topic }) => topic === 'stamped',
  )
  const gone = entries.find(({ missingSince }) => missingSince !== null)
  assert.equal(entries.length, 2)
  await target.run(['restore', directory, '--topic', gone!.topicId, '--rename', 'stamped=stamped-before'])
  assert.deepEqual(await recordsOf(target.client, 'stamped-before'), old)
  await source.run(['backup', directory, '--prune'])
  const pruned = await source.run(['restore', directory, '--dry-run', '--output', 'json'])
  assert.doesNotMatch(pruned.stdout.toString(), new RegExp(gone!.topicId))
  assert.equal(existsSync(`${directory}/topics/stamped/${gone!.topicId}`), false)
})

/** Copies the data directories while the brokers are paused, like an atomic disk snapshot. */
function copyDirectories(to: string): void {
  const pids = source.brokers.map(({ pid }) => pid)
  for (const pid of pids) process.kill(pid, 'SIGSTOP')
  for (const brokerId of [1, 2, 3])
    cpSync(source.dataDir(brokerId), join(to, `broker-${brokerId}`), { recursive: true })
  for (const pid of pids) process.kill(pid, 'SIGCONT')
}

it('snapshots of data directories taken under load form a cluster with every acknowledged record', async () => {
  const copies = join(source.path, 'copies')
  let acknowledged: string[] = []
  await source.whileSending('live', async () => {
    acknowledged = await recordsOf(source.client, 'live')
    copyDirectories(copies)
  })
  await source.run(['backup', 'verify', join(copies, 'broker-1')])
  // Its segments are of an earlier moment than its other files, as when a tool copies file by file.
  const torn = join(source.path, 'torn')
  cpSync(join(copies, 'broker-1'), torn, { recursive: true })
  truncateSync(join(torn, 'topics', 'live-0', '00000000000000000000.log'), 0)
  const refused = await runCommand(['backup', 'verify', torn])
  assert.equal(refused.status, 6)
  assert.match(refused.stderr, /BACKUP_DAMAGED.*live-0.*it was synced up to offset/)

  // The copies know the addresses of the brokers that they were made from.
  await source.stop()
  await using copied = await DevCluster.start({ brokerCount: 3, dataDir: copies, basePort: 0 })
  await using client = createClient({ bootstrap: copied.bootstrap })
  await source.waitUntilHealthy(client)
  const found = new Set(await recordsOf(client, 'live'))
  assert.deepEqual(
    acknowledged.filter((record) => !found.has(record)),
    [],
  )
})
