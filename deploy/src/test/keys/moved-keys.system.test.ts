/** A deleted key must not return from its old partition after Kafka's CreatePartitions. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { STRING_SERDE } from '@stratalog/client'
import { watch } from '@stratalog/consumer'
import { until } from '@stratalog/test-support'
import { createPartitions } from '../kafka-partitions.ts'
import { runCommand } from '../run-command.ts'
import { SqlBroker } from '../sql/sql-broker.ts'

const sql = await SqlBroker.start({ 'log.cleaner.backoff.ms': '100', 'retention.check.ms': '100' })
const { client } = sql
const { bootstrap } = sql.broker
after(() => sql[Symbol.asyncDispose]())

async function keysOf(topic: string, ...args: string[]): Promise<unknown[]> {
  return await sql.column(`select distinct _key from ${topic} order by 1`, ...args)
}

async function assertFails(...args: string[]): Promise<void> {
  const { status, stdout, stderr } = await sql.run('from users', '--latest', ...args)
  assert.deepEqual([status, String(stdout)], [6, ''], stderr)
}

/** Waits until compaction has removed the tombstones of partition 1. */
async function removeTombstones(topic: string): Promise<void> {
  const set = { 'delete.retention.ms': '0', 'max.compaction.lag.ms': '100', 'min.cleanable.dirty.ratio': '0.01' }
  await client.admin.alterTopicConfig(topic, { set })
  await until(async () => {
    await sql.send(topic, [{ key: 'bob', partition: 1, value: { n: 1 } }])
    return (await sql.column(`from ${topic} where _rest = 'null'`, '--no-latest')).length === 0
  }, 'compaction')
}

test('readers that have seen the tombstone are right, and the others fail', async () => {
  const configs = { 'cleanup.policy': 'compact', 'table.mode': 'upsert', 'table.location': sql.directory.join('a') }
  await sql.createTopic('users', [{ key: 'ann', value: { n: 0 }, timestamp: Date.now() - 1000 }], configs)
  await createPartitions(bootstrap, 'users', 2)
  await client.metadata.refresh(['users'])
  await sql.send('users', [{ key: 'ann', partition: 1, value: null }])
  await sql.syncTable('users')
  await using running = await watch(client, 'users', { valueSerde: STRING_SERDE })
  await removeTombstones('users')
  await running.catchUp()
  assert.deepEqual([running.has('ann'), await keysOf('users')], [false, ['bob']])

  await assert.rejects(watch(client, 'users'), { code: 'INVALID_PARTITIONS' })
  await using accepting = await watch(client, 'users', { onIncomplete: 'ignore' })
  assert.ok(accepting.has('ann'))
  await assertFails('--no-table')
  assert.deepEqual(await keysOf('users', '--no-table', '--allow-incomplete'), ['ann', 'bob'])
  const backup = sql.directory.join('backup')
  assert.equal((await runCommand(['backup', backup, '--topic', 'users'], { bootstrap })).status, 0)
  assert.match((await runCommand(['sql', 'from users', '--latest', '--data', backup])).stderr, /keys have moved/)
  const resync = await runCommand(['table', 'resync', 'users', '--yes'], { bootstrap })
  assert.match(resync.stderr, /cannot be rebuilt/)
  assert.deepEqual(await keysOf('users'), ['bob'])
  for (const mode of ['upsert', 'append']) {
    const location = sql.directory.join(mode)
    await client.admin.alterTopicConfig('users', { set: { 'table.mode': mode, 'table.location': location } })
    await sql.syncTable('users')
    await assertFails()
    assert.equal((await runCommand(['sql', 'from users', '--latest', '--data', location])).status, 6)
  }
})

test('a topic that has not grown is not affected by its partitioner', async () => {
  const records = ['ann', 'dee'].map((key) => ({ key, value: { n: 0 } }))
  await sql.createTopic('fixed', [...records, { key: 'cy', partition: 1, value: null }], {
    'cleanup.policy': 'compact',
  })
  await removeTombstones('fixed')
  await using keys = await watch(client, 'fixed')
  assert.deepEqual([keys.size, await keysOf('fixed', '--latest')], [3, ['ann', 'bob', 'dee']])
})
