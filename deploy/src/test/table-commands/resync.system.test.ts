/** The state `diverged` and its repair, through a broker and the CLI. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { createProducer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { TableFixture } from './table-fixture.ts'

const UPSERT = { 'table.mode': 'upsert' }
const DEBEZIUM = { ...UPSERT, 'table.envelope': 'debezium' }
const fixture = await TableFixture.start()
const producer = createProducer(fixture.client)
after(() => fixture[Symbol.asyncDispose]())
let lsn = 0

/** Sends an event for each row, or a truncation if there is none. `r` makes them a snapshot. */
async function send(topic: string, op: string, rows: { id: number }[], table = 'users'): Promise<void> {
  lsn++
  for (const [index, after] of (rows.length === 0 ? [null] : rows).entries()) {
    const snapshot = op !== 'r' ? 'false' : index === rows.length - 1 ? 'last' : index === 0 ? 'first' : 'true'
    const source = { connector: 'postgresql', schema: 'public', table, lsn, ts_ms: lsn, snapshot }
    const key = after && JSON.stringify({ id: after.id })
    await producer.send({ topic, key, value: JSON.stringify({ op, after, source }) })
  }
}

async function query(topic: string, columns: string, status = 0): Promise<string> {
  await fixture.write(topic)
  return await fixture.run(`sql select\t${columns}\tfrom\t${topic}\torder\tby\t1 --format csv --quiet`, status)
}

test('a replaced column makes a table diverge until a resync adopts a new snapshot', async () => {
  await fixture.createTopic('prices', DEBEZIUM)
  const before = [1, 2, 3].map((id) => ({ id, price: 450 }))
  await send('prices', 'r', before)
  assert.doesNotMatch(await query('prices', 'id'), /DIVERGED/)
  const rows = [1, 2].map((id) => ({ id, euros: 4.5 }))
  await send('prices', 'u', rows.slice(0, 1))
  assert.match(await query('prices', 'id', 6), /price was dropped or renamed/)
  assert.match(await fixture.run('table run prices --once --parallel 1', 6), /TABLE_DIVERGED/)
  assert.match(await fixture.run('table describe prices'), /diverged/)
  assert.match(await fixture.run('table resync prices --yes', 1), /precedes a change/)
  await send('prices', 'r', rows)
  assert.match(await fixture.run('table resync prices', 2), /drops 1 of the table's 3 rows/)
  assert.match(await fixture.run('table resync prices --yes'), /in sync, with 2 rows/)
  assert.equal(await query('prices', "columns('^[a-z]')"), 'id,euros\n1,4.5\n2,4.5\n')
})

test('a truncation and a resync affect only their own source table', async () => {
  await fixture.createTopic('shards', DEBEZIUM)
  for (const [index, table] of ['a', 'b', 'c'].entries())
    await send('shards', 'c', [{ id: 10 * index }, { id: 10 * index + 1 }, { id: 10 * index + 2 }], table)
  await fixture.write('shards')
  await send('shards', 't', [], 'a')
  assert.equal(await query('shards', 'id'), 'id\n10\n11\n12\n20\n21\n22\n')
  await send('shards', 'r', [{ id: 10 }, { id: 11 }], 'b')
  assert.match(await fixture.run('table resync shards --yes'), /Other source tables keep 3 rows/)
  assert.equal(await query('shards', 'id'), 'id\n10\n11\n20\n21\n22\n')
})

test('a table that begins after retention has diverged until that is accepted', async () => {
  await fixture.createTopic('late', UPSERT)
  await fixture.produce('late', 1, 2, 3)
  await fixture.run('topic delete-records late --partition 0 --before end --yes')
  await fixture.produce('late', 4)
  assert.match(await query('late', 'id', 6), /deleted before the table was created/)
  assert.match(await fixture.run('table resync late --accept --yes'), /no longer diverged/)
  assert.equal(await query('late', 'id'), 'id\n4\n')
})

test('a resync keeps large values whose snapshot rows compaction has removed', async () => {
  const compacted = { 'cleanup.policy': 'compact', 'segment.ms': '50', 'min.cleanable.dirty.ratio': '0' }
  await fixture.createTopic('posts', { ...DEBEZIUM, ...compacted })
  const rows = [1, 2, 3].map((id) => ({ id, body: `text${id}` }))
  for (const snapshot of [rows, rows.slice(0, 2)]) {
    await send('posts', 'r', snapshot)
    await fixture.write('posts')
  }
  const unchanged = { id: 1, body: '__debezium_unavailable_value' }
  await send('posts', 'u', [unchanged])
  await until(async () => {
    await send('posts', 'u', rows.slice(1, 2))
    return !(await fixture.run('consume posts --quiet')).includes('text1')
  }, 'compaction')
  await fixture.run('table resync posts --yes')
  assert.equal(await query('posts', 'id,body'), 'id,body\n1,text1\n2,text2\n')
})

for (const [name, positionOf] of Object.entries({
  sqlserver: (count: number) => ({ commit_lsn: `00000027:0000075${count}:0005` }),
  oracle: (count: number) => ({ scn: String(1000 + count) }),
  unknown: () => ({}),
})) {
  test(`an interrupted snapshot is not merged with the next one, from the source ${name}`, async () => {
    await fixture.createTopic(name, DEBEZIUM)
    const events = [
      [1, 1, 'first'],
      [1, 2, 'true'],
      [2, 1, 'first'],
      [2, 3, 'last'],
    ] as const
    for (const [index, [count, id, snapshot]] of events.entries()) {
      const source = { table: 'users', ts_ms: count, snapshot, ...positionOf(count) }
      const value = JSON.stringify({ op: 'r', after: { id }, source })
      await producer.send({ topic: name, key: JSON.stringify({ id }), value, timestamp: Date.now() + index })
    }
    await fixture.run(`table resync ${name} --yes`)
    assert.equal(await query(name, 'id'), 'id\n1\n3\n')
  })
}
