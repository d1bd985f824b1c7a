/** Key versions, tables, tiered history, forks and the lifecycle of topics, across a switch and a promotion. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { runTableWriter } from '@stratalog/consumer'
import { createKeyStore } from '@stratalog/producer'
import { eventually, TemporaryDirectory, until } from '@stratalog/test-support'
import { BACKUP_SETTINGS } from '../backup/backup-fixture.ts'
import { History } from '../backup/history.ts'
import { openTransaction } from '../backup/topic-steps.ts'
import { idsAt } from '../table-commands/table-fixture.ts'
import { TIERED } from '../tiering/tiering-fixture.ts'
import { caughtUp, startSites, switchTo } from './site-fixture.ts'

const directory = new TemporaryDirectory()
const settings = { ...BACKUP_SETTINGS, 'remote.storage.url': pathToFileURL(directory.join('bucket')).href }
const cluster = await startSites({ settingsOf: () => settings })
// These clients run through all tests.
const { client, producer } = cluster
const { admin } = client
const keys = createKeyStore(client)
after(async () => {
  await cluster[Symbol.asyncDispose]()
  directory[Symbol.dispose]()
})

/** The acknowledged records of each topic, as `PARTITION OFFSET VALUE`. */
const written = new Map<string, string[]>()
const tableIds: number[] = []
let keyVersion: number | 'absent' = 'absent'

async function create(name: string, configs: Readonly<Record<string, string>> = {}): Promise<void> {
  await admin.createTopic({ name, partitionCount: 1, configs })
  written.set(name, [])
}

/** Writes to every topic and to the key, and checks everything that was written so far. */
async function writeAndCheck(): Promise<void> {
  const id = tableIds.length
  const value = JSON.stringify({ id })
  tableIds.push(id)
  for (const [topic, expected] of written) {
    const { partition, offset } = await producer.send({ topic, value })
    expected.push(`${partition} ${offset} ${value}`)
    const found = (await cluster.records(topic)).map((each) => `${each.partition} ${each.offset} ${each.value}`)
    assert.deepEqual(found.sort(), expected.sort(), topic)
  }
  keyVersion = (await keys.append('stock', 'apples', [{ value }], { ifVersion: keyVersion })).version
  await runTableWriter(client, { topics: ['table'], once: true, parallelism: 1 })
  assert.deepEqual(await idsAt(directory.join('table')), tableIds)
  await admin.bucket.sync()
}

test('the standby follows topics that are offloaded, forked, grown, expired and re-created in its absence', async () => {
  await admin.createTopic({ name: 'stock', partitionCount: 1, configs: { 'key.index': 'true' } })
  await create('table', { 'table.location': directory.join('table') })
  await create('tiered', TIERED)
  for (const name of ['grown', 'expired', 'recreated', 'purged', 'undeleted']) await create(name)
  await writeAndCheck()
  await caughtUp(cluster)
  await cluster.stop('B')
  const { dataDir } = cluster.brokers[1]!
  assert.ok(existsSync(join(dataDir, 'topics', 'purged-0')))

  await writeAndCheck()
  await cluster.run(['topic', 'fork', 'tiered', 'fork'])
  written.set('fork', [...written.get('tiered')!])
  await cluster.run(['topic', 'add-partitions', 'grown', '--partitions', '2'])
  await admin.alterTopicConfig('expired', { set: { 'retention.ms': '1', 'segment.ms': '1' } })
  await eventually(async () => assert.deepEqual(await cluster.records('expired'), []))
  await admin.alterTopicConfig('expired', { unset: ['retention.ms', 'segment.ms'] })
  written.set('expired', [])
  for (const name of ['recreated', 'purged']) await cluster.run(['topic', 'delete', name, '--permanent', '--yes'])
  written.delete('purged')
  await create('recreated')
  await eventually(async () => {
    const [partition] = await admin.describePartitions({ topics: ['tiered'] })
    assert.ok(partition!.tiers!.localStartOffset >= 2)
  })

  await cluster.restart('B')
  await caughtUp(cluster)
  await until(() => !existsSync(join(dataDir, 'topics', 'purged-0')), 'the standby replica is deleted')
})

test('a standby whose data directory is replaced by an older snapshot catches up', async () => {
  const { dataDir } = cluster.brokers[1]!
  await cluster.stop('B')
  cpSync(dataDir, directory.join('snapshot'), { recursive: true })
  await cluster.restart('B')
  await writeAndCheck()
  await caughtUp(cluster)
  await cluster.stop('B')
  rmSync(dataDir, { recursive: true })
  cpSync(directory.join('snapshot'), dataDir, { recursive: true })
  await cluster.restart('B')
  await writeAndCheck()
  await caughtUp(cluster)
})

test('a switch keeps all of it, an open transaction and a deleted topic', async () => {
  await admin.createTopic({ name: 'ledger', partitionCount: 1 })
  const end = await openTransaction(new History(cluster, 1), 'ledger')
  await cluster.run(['topic', 'delete', 'undeleted', '--yes'])
  await switchTo(cluster, 'B')
  await end(true)
  await eventually(async () => assert.equal((await cluster.records('ledger')).length, 2))
  await cluster.run(['topic', 'undelete', 'undeleted'])
  await eventually(async () => {
    const partitions = await admin.describePartitions({ includeInternal: true })
    for (const { topic, leaderId, replicas } of partitions) assert.deepEqual([leaderId, replicas.length], [2, 1], topic)
  })
  await writeAndCheck()
})

test('a promotion keeps all of it', async () => {
  await caughtUp(cluster)
  await cluster.stop('B')
  await cluster.run(['site', 'promote', 'A', '--yes'], { site: 'A' })
  await writeAndCheck()
  await cluster.run(['bucket', 'verify', settings['remote.storage.url']])
})
