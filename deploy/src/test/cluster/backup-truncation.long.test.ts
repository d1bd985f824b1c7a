/** Incremental backups across a `partition recover` that truncates their partitions. All cases share one recovery. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { BackupStorage } from '../../backup/backup-storage.ts'
import { BackupWriter } from '../../backup/backup-writer.ts'
import { runCommand } from '../run-command.ts'
import type { InProcessCluster } from './in-process-cluster.ts'
import { beginLag, createTopic, recover, type Survivor, startSixBrokers } from './truncation-fixture.ts'

interface Case {
  readonly topic: string
  readonly survivor: Survivor
  /** The number of records that are saved and then lost. */
  readonly lostCount: number
  /** The number of records that are written after the recovery. */
  readonly freshCount: number
  readonly isTransactional?: true
  readonly isCompacted?: true
  /** Whether the backup lacks leader epochs, as one of release 0.2.0 does. */
  readonly isOldBackup?: true
}

const TIMEOUT = { timeout: 300_000 }
const CASES: readonly Case[] = [
  { topic: 'plain', survivor: 'lagging', lostCount: 5, freshCount: 15 },
  { topic: 'transactional', survivor: 'lagging', lostCount: 5, freshCount: 15, isTransactional: true },
  { topic: 'one-lost', survivor: 'lagging', lostCount: 1, freshCount: 15 },
  { topic: 'one-transaction-lost', survivor: 'lagging', lostCount: 1, freshCount: 15, isTransactional: true },
  { topic: 'compacted', survivor: 'lagging', lostCount: 5, freshCount: 15, isCompacted: true },
  { topic: 'shorter', survivor: 'lagging', lostCount: 10, freshCount: 0 },
  { topic: 'empty', survivor: 'none', lostCount: 5, freshCount: 0 },
  { topic: 'refilled', survivor: 'none', lostCount: 5, freshCount: 15, isTransactional: true },
  { topic: 'old', survivor: 'lagging', lostCount: 5, freshCount: 15, isTransactional: true, isOldBackup: true },
  { topic: 'intact', survivor: 'lagging', lostCount: 0, freshCount: 3, isTransactional: true },
  { topic: 'intact-old', survivor: 'lagging', lostCount: 0, freshCount: 3, isOldBackup: true },
]

const directory = new TemporaryDirectory()
let world: InProcessCluster

/** Writes each record in its own batch or transaction. */
async function write({ topic, isTransactional }: Case, prefix: string, count: number): Promise<void> {
  await using producer = createProducer(world.client)
  for (let index = 0; index < count; index++) {
    const record = { topic, key: `key ${index}`, value: `${prefix} ${index}` }
    if (isTransactional) await producer.transaction((tx) => tx.send(record))
    else await producer.send(record)
  }
}

async function valuesOf(topic: string): Promise<string[]> {
  await using consumer = createConsumer(world.client)
  const values: string[] = []
  for await (const { value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
    values.push(String(value))
  }
  return values
}

function contentsOf(path: string): Map<string, Buffer> {
  const files = readdirSync(path, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  const paths = files.map(({ parentPath, name }) => join(parentPath, name))
  return new Map(paths.map((each) => [each, readFileSync(each)]))
}

async function takeFirstBackup({ topic, isOldBackup }: Case): Promise<void> {
  await world.run(['consume', topic, '--group', `${topic}-readers`, '--quiet'])
  await world.run(['backup', directory.join(topic), '--topic', topic])
  if (!isOldBackup) return
  await using writer = new BackupWriter(BackupStorage.open(directory.join(topic)))
  const manifest = (await writer.open())!
  delete manifest.topics[0]!.partitions[0]!.leaderEpoch
  await writer.save(manifest)
}

before(async () => {
  world = await startSixBrokers()
  const forAll = (step: (each: Case) => Promise<void>): Promise<unknown> => Promise.all(CASES.map(step))
  await forAll(async (each) => {
    await createTopic(world, each.topic, each.survivor)
    if (each.isCompacted)
      await world.client.admin.alterTopicConfig(each.topic, { set: { 'cleanup.policy': 'compact' } })
    await write(each, 'kept', 3)
  })
  await beginLag(world)
  await forAll((each) => write(each, 'lost', each.lostCount))
  for (const each of CASES) await takeFirstBackup(each)
  await recover(world)
  await forAll((each) => write(each, 'fresh', each.freshCount))
}, TIMEOUT)
after(async () => {
  await world?.[Symbol.asyncDispose]()
  directory[Symbol.dispose]()
})

for (const { topic } of CASES.filter(({ lostCount }) => lostCount > 0)) {
  test(`a backup with lost records is not continued (${topic})`, TIMEOUT, async () => {
    const path = directory.join(topic)
    const saved = contentsOf(path)
    const { stderr } = await world.run(['backup', path, '--prune'], { status: 6 })
    assert.match(stderr, new RegExp(`BACKUP_MISMATCH: the log of ${topic}-0 [^]*new directory`))
    assert.deepEqual(contentsOf(path), saved)
    const verified = await runCommand(['backup', 'verify', path])
    assert.deepEqual([verified.status, verified.stderr], [0, ''])
  })
}

for (const { topic } of CASES.filter(({ lostCount }) => lostCount === 0)) {
  test(`a backup without lost records is continued (${topic})`, TIMEOUT, async () => {
    const path = directory.join(topic)
    await world.run(['backup', path, '--topic', topic])
    await world.run(['backup', path, '--topic', topic])
    await world.run(['restore', path, '--rename', `${topic}=${topic}-copy`, '--no-groups'])
    assert.deepEqual(await valuesOf(`${topic}-copy`), ['kept 0', 'kept 1', 'kept 2', 'fresh 0', 'fresh 1', 'fresh 2'])
  })
}
