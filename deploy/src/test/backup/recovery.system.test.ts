/** Backups after `cluster recover`, before replacements join. cluster/backup-truncation.long.test.ts has more cases. */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { untilReplicasDeleted } from '../cluster/removed-replicas.ts'
import { startBackupCluster } from './backup-fixture.ts'
import { readManifest } from './test-storage.ts'

const directory = new TemporaryDirectory()
let site: InProcessCluster

/** Writes each record in its own transaction, so that every other offset has a marker. */
async function write(topic: string, count: number): Promise<void> {
  await using producer = createProducer(site.client)
  for (let index = 0; index < count; index++) await producer.transaction((tx) => tx.send({ topic, value: 'x' }))
}

before(async () => {
  site = await startBackupCluster(3)
  for (const name of ['kept', 'emptied']) {
    await site.client.admin.createTopic({ name, partitionCount: 1, replicationFactor: 3 })
  }
  await site.run(['partition', 'move', 'emptied', '0', '--to', '2,3', '--wait'])
  await untilReplicasDeleted([site.brokers[0]!], 'emptied-0')
  await write('emptied', 2)
  await site.run(['consume', 'emptied', '--group', 'readers', '--quiet'])
  await site.run(['backup', directory.path])
  await Promise.all(site.brokers.slice(1).map((broker) => broker.close({ timeoutMs: 0 })))
  await site.run(['cluster', 'recover', '--lost', '2,3', '--allow-empty', '--yes'])
})
after(async () => {
  await site?.[Symbol.asyncDispose]()
  directory[Symbol.dispose]()
})

test('a log that has reused saved offsets is rejected, and the backup stays as it was', async () => {
  await write('emptied', 8)
  const manifest = readFileSync(directory.join('backup.json'), 'utf8')
  const { stderr } = await site.run(['backup', directory.path], { status: 6 })
  assert.match(stderr, /BACKUP_MISMATCH: the log of emptied-0 [\s\S]*new directory/)
  assert.equal(readFileSync(directory.join('backup.json'), 'utf8'), manifest)
  assert.equal((await site.run(['backup', 'verify', directory.path])).stderr, '')
})

test('the saved replication factor counts the replicas that have not been replaced yet', async () => {
  using fresh = new TemporaryDirectory()
  await site.run(['backup', fresh.path])
  const { topics } = await readManifest(fresh.path)
  assert.deepEqual(
    topics.map(({ name, replicationFactor }) => [name, replicationFactor]),
    [
      ['emptied', 2],
      ['kept', 3],
    ],
  )
})
