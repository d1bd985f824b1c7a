/** A table's mode, partitioning and retention, through a broker and the CLI. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { TablesService } from '@stratalog/proto'
import { eventually } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import { idsAt, TableFixture } from './table-fixture.ts'

const fixture = await TableFixture.start()
after(() => fixture[Symbol.asyncDispose]())

async function warningsOf(command: string): Promise<string> {
  return (await runCommand(command.split(' '), { bootstrap: fixture.broker.bootstrap })).stderr
}

test('partitions are not added to a topic whose keys have current values', async () => {
  for (const [index, setting] of ['cleanup.policy=compact', 'table.mode=upsert'].entries()) {
    await fixture.run(`topic create keyed-${index} --config ${setting}`)
    assert.match(await warningsOf(`topic add-partitions keyed-${index} --partitions 9`), /move its keys.*--into NEW/s)
  }
})

test('invalid values and combinations are rejected', async () => {
  for (const [configs, message] of [
    [{ 'table.partition.by': 'week(at)' }, /is not COLUMN/],
    [{ 'table.partition.by': 'a,' }, /is not COLUMN/],
    [{ 'table.partition.by': 'bucket(0,id)' }, /must be from 1/],
    [{ 'table.partition.by': 'day(at),hour(at)' }, /listed twice/],
    [{ 'table.envelope': 'debezium' }, /table.envelope=debezium cannot be combined/],
    [{ 'table.mode': 'upsert', 'table.partition.by': 'id' }, /table.partition.by=id cannot be combined/],
    [{ 'table.mode': 'upsert', 'table.retention.ms': '0' }, /table.retention.ms=0 cannot be combined/],
  ] as const) {
    await assert.rejects(fixture.createTopic('invalid', configs), { code: 'INVALID_CONFIG', message })
  }
})

test('a writer that does not know the settings is not assigned the table', async () => {
  await fixture.createTopic('plain')
  await fixture.createTopic('expiring', { 'table.retention.ms': '1000' })
  const { tables, rejected } = await fixture.client.call(TablesService.heartbeat, {
    writerName: 'old',
    topics: ['plain', 'expiring'],
  })
  assert.deepEqual([tables.length, tables[0]?.topic, rejected[0]?.topic], [1, 'plain', 'expiring'])
})

test('another mode needs another location, and deleted rows are not counted', async () => {
  const location = await fixture.createTopic('users')
  await fixture.produce('users', 1, 1, 2, 3, 4, 5)
  await fixture.write('users')
  assert.match(await warningsOf('topic alter users --set table.mode=upsert'), /set table.mode=append/)
  await assert.rejects(fixture.write('users'), { code: 'TABLE_MISMATCH', hint: /set table.mode=append/ })
  await fixture.run(`topic alter users --set table.location=${location}-current`)
  await fixture.write('users')
  await fixture.produce('users', 1, 6)
  await fixture.write('users')
  await eventually(async () => assert.match(await fixture.run('table describe users'), /^mode: +upsert$.*^rows: +6$/ms))
})

test('a restored topic keeps the settings and continues its table, which retention can empty', async () => {
  const location = await fixture.createTopic('events', {
    'table.partition.by': 'bucket(4,id)',
    'table.retention.ms': '3600000',
  })
  await fixture.produce('events', 1, 2)
  await fixture.write('events')
  await fixture.run(`backup ${location}-backup --topic events`)
  await fixture.client.admin.deleteTopic('events')
  await fixture.run(`restore ${location}-backup`)
  await fixture.run(`topic alter events --set table.location=${location}`)
  await fixture.run('table adopt events --from checkpoint --output json')
  await fixture.produce('events', 3)
  await fixture.write('events')
  assert.deepEqual(await idsAt(location), [1, 2, 3])
  assert.match(await fixture.run('table describe events'), /partitioned by: +bucket\(4,id\)\nrow retention: +1 h/)
  await fixture.run('topic alter events --set table.retention.ms=0')
  await fixture.write('events')
  assert.deepEqual(await idsAt(location), [])
})
