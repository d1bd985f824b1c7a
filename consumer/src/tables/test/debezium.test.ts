/** Debezium's change events in an upsert table, in each format and in rounds of several sizes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RecordInput } from '@stratalog/proto/records'
import { avroRecord } from '../../replay/test/schema-export.ts'
import { isPlaceholder } from '../columns/debezium.ts'
import { MemoryTopic, NOW_MS } from './memory-topic.ts'
import { readTable } from './read-table.ts'

const FORMATS = ['json', 'connect', 'avro'] as const
const UNCHANGED = '__debezium_unavailable_value'
const PARTITION_COUNT = 3

interface Source {
  readonly topic: MemoryTopic
  /** The row has the fields `a` and `b`, and only its key has `id`. */
  send(lsn: number, op: string, id: number | null, row?: readonly string[], more?: Partial<RecordInput>): void
  /** Commits, and returns each row as `id a b`. */
  rows(): Promise<string[]>
}

const OLD_KEY = { headers: [{ key: '__debezium.oldkey', value: '{}' }] }
const NEW_KEY = { headers: [{ key: '__debezium.newkey', value: '{}' }] }

function connectStruct(fields: Record<string, string | object>): object {
  const members = Object.entries(fields).map(([field, type]) => ({
    field,
    ...(typeof type === 'string' ? { type } : type),
  }))
  return { type: 'struct', optional: true, fields: members }
}

async function openSource(
  format: (typeof FORMATS)[number],
  taskBytes = 100,
  nowMs = (): number => NOW_MS,
): Promise<Source> {
  const topic = new MemoryTopic({
    partitionCount: PARTITION_COUNT,
    limits: { taskCount: 2, taskBytes },
    table: { nowMs },
  })
  topic.settings = { ...topic.settings, mode: 'upsert', envelope: 'debezium' }
  const encoder = async (avro: object, schema: object): Promise<(payload: object) => Buffer | string> =>
    format === 'avro'
      ? await topic.schemas.add('AVRO', avro)
      : (payload) => JSON.stringify(format === 'json' ? payload : { schema, payload })
  const row = { a: 'string', b: 'string' }
  const key = await encoder(avroRecord('Key', { id: 'int' }), connectStruct({ id: 'int32' }))
  const value = await encoder(
    avroRecord('Envelope', {
      after: ['null', avroRecord('Value', row)],
      source: avroRecord('Source', { lsn: 'long' }),
      op: 'string',
    }),
    connectStruct({ after: connectStruct(row), source: connectStruct({ lsn: 'int64' }), op: 'string' }),
  )
  return {
    topic,
    send(lsn, op, id, [a, b] = [], more = {}) {
      const event = value({ after: a === undefined ? null : { a, b }, source: { lsn }, op })
      topic.append([{ key: id === null ? null : key({ id }), value: event, ...more }], (id ?? 0) % PARTITION_COUNT)
    },
    async rows() {
      await topic.commit()
      return (await readTable(topic.table)).map(({ id, a = null, b }) => `${id} ${a} ${b}`).sort()
    },
  }
}

for (const format of FORMATS) {
  for (const taskBytes of [1, 100]) {
    test(`${format}, ${taskBytes} records per task: unchanged values follow updates and changed keys`, async () => {
      const { topic, send, rows } = await openSource(format, taskBytes)
      for (const id of [1, 4, 7, 10]) send(1, 'r', id, [`a${id}`, `b${id}`])
      send(2, 'u', 1, [UNCHANGED, 'new'])
      send(3, 'u', 1, [UNCHANGED, UNCHANGED])
      send(4, 'd', 4)
      send(5, 'd', 7)
      send(5, 'd', 7, [], { value: null })
      for (const id of [1, 2]) {
        send(5 + id, 'd', id, [], NEW_KEY)
        send(5 + id, 'c', id + 1, [UNCHANGED, UNCHANGED], OLD_KEY)
      }
      assert.deepEqual(await rows(), ['10 a10 b10', '3 a1 new'])
      send(8, 'u', 3, ['last', UNCHANGED])
      assert.deepEqual(await rows(), ['10 a10 b10', '3 last new'])
      const { rejectedCount, misfitCount } = await topic.checkpoint()
      assert.deepEqual([rejectedCount, misfitCount], [0, 0])
      assert.ok((await topic.columns()).includes(format === 'json' ? 'id long' : 'id int'))
    })
  }

  test(`${format}: a truncation deletes the earlier rows of all partitions, whenever they are read`, async () => {
    const { topic, send, rows } = await openSource(format)
    send(1, 'c', 1, ['old', 'old'])
    send(6, 'c', 4, ['new', 'new'])
    await rows()
    topic.keyCache.contents.clear()
    send(2, 'c', 3, ['old', 'old'])
    send(5, 't', null)
    assert.deepEqual(await rows(), ['4 new new'])
    send(3, 'c', 2, ['late', 'late'])
    send(1, 'r', 5, ['other', 'database'], { timestamp: NOW_MS + 86_400_000 })
    assert.deepEqual(await rows(), ['4 new new', '5 other database'])
    assert.equal((await topic.checkpoint()).rejectedCount, 0)
  })
}

test('key changes that are sent again keep their values, wherever a commit divides them', async () => {
  for (const partitionStep of [1, PARTITION_COUNT]) {
    const [x, y, spare] = [0, partitionStep, 2 * partitionStep]
    for (let commitAt = 9; commitAt <= 18; commitAt++) {
      let nowMs = NOW_MS
      const { send, rows } = await openSource('json', 100, () => nowMs)
      send(1, 'c', x, ['x', 'b'])
      send(2, 'c', y, ['y', 'b'])
      const swap = [
        [x, spare],
        [y, x],
        [spare, y],
      ].flatMap(([from, to], index): Parameters<Source['send']>[] => [
        [3 + index, 'd', from!, [], NEW_KEY],
        [3 + index, 'd', from!, [], { value: null }],
        [3 + index, 'c', to!, [UNCHANGED, 'b'], OLD_KEY],
      ])
      for (const [index, event] of [...swap, ...swap].entries()) {
        if (index === commitAt) await rows()
        send(...event)
      }
      // A duplicate whose other half is committed waits like any single half.
      nowMs += 30_000
      assert.deepEqual(await rows(), [`${x} y b`, `${y} x b`])
    }
  }
})

test('a duplicate delete is skipped with its tombstone, but other events with lower positions apply', async () => {
  const { send, rows } = await openSource('json')
  send(9, 'c', 1, ['a', 'b'])
  send(5, 'd', 1)
  await rows()
  send(5, 'd', 1, [], { value: null })
  assert.deepEqual(await rows(), ['1 a b'])
  send(1, 'u', 1, ['other', 'database'], { timestamp: NOW_MS + 60_000 })
  send(9, 'r', 2, ['a', 'b'])
  send(8, 'u', 2, ['during', 'snapshot'])
  assert.deepEqual(await rows(), ['1 other database', '2 during snapshot'])
})

test('renamed fields are reported, in a key and with an unchanged value', async () => {
  const { topic, send, rows } = await openSource('json')
  send(1, 'c', 1, ['a', 'b'])
  send(2, 'u', 1, [], { value: JSON.stringify({ op: 'u', after: { renamed: UNCHANGED } }) })
  await rows()
  assert.deepEqual(await topic.values(), [{ _unavailable: '["renamed"]', id: 1n }])
  for (const lsn of [3, 4]) {
    send(lsn, 'u', 1, ['a', 'b'], { key: '{"doc":1}' })
    await rows()
  }
  assert.deepEqual(
    topic.events.filter(({ type }) => type !== 'committed'),
    [
      { type: 'unavailable', topic: 't', rowCount: 1 },
      { type: 'diverged', topic: 't', reason: 'in the source table, the column a was dropped or renamed' },
    ],
  )
})

test('half of a key change waits for the other half, but not forever', async () => {
  let nowMs = NOW_MS
  const { topic, send, rows } = await openSource('json', 100, () => nowMs)
  send(1, 'c', 1, ['a', 'b'])
  send(2, 'd', 1, [], NEW_KEY)
  assert.deepEqual(await rows(), ['1 a b'])
  send(2, 'c', 2, [UNCHANGED, 'b'], OLD_KEY)
  send(3, 'c', 3, [UNCHANGED, 'b'], OLD_KEY)
  assert.deepEqual(await rows(), ['2 a b'])
  nowMs += 30_000
  assert.deepEqual(await rows(), ['2 a b', '3 null b'])
  assert.ok((await readTable(topic.table)).every(({ _headers }) => _headers === null))
})

test('values that no row has, and values that are no events, are marked and counted', async () => {
  const { topic, send, rows } = await openSource('json')
  send(1, 'u', 1, [UNCHANGED, 'b'])
  await rows()
  send(2, 'u', 1, [UNCHANGED, UNCHANGED])
  send(3, 'c', 2, [], { value: '{}' })
  await rows()
  assert.deepEqual(await topic.values(), [
    { _source_position: 2n, _unavailable: '["a"]', id: 1n, b: 'b' },
    { _rest: '"{}"' },
  ])
  const { rejectedCount, misfitCount } = await topic.checkpoint()
  assert.deepEqual([rejectedCount, misfitCount], [1, 2])
  assert.equal(topic.events.filter(({ type }) => type === 'unavailable').length, 2)
})

test('an unchanged value comes from a file whose column has been replaced since', async () => {
  const { topic, send, rows } = await openSource('json')
  send(1, 'c', 1, ['12', 'text'])
  await rows()
  topic.declaredFields = 'a:int64,b:int64'
  send(2, 'u', 1, [UNCHANGED, UNCHANGED])
  await rows()
  await topic.rewrite()
  assert.deepEqual(await topic.values(), [{ _rest: '{"b":"text"}', _source_position: 2n, id: 1n, a: 12n }])
})

test('a backfill takes an unchanged value from the end of the partition that its key had before', async () => {
  const { topic, send, rows } = await openSource('json', 1)
  for (const lsn of [1, 2, 3, 4, 5]) send(lsn, 'u', 0, [`a${lsn}`, 'old'])
  const value = JSON.stringify({ op: 'u', after: { a: UNCHANGED, b: 'new' } })
  topic.append([{ key: '{"id":0}', value, timestamp: NOW_MS + 1 }], 2)
  assert.deepEqual(await rows(), ['0 a5 new'])
})

test('the placeholder is recognized in each type', () => {
  const bytes = Buffer.from(UNCHANGED)
  const placeholders = [
    bytes,
    bytes.toString('base64'),
    [UNCHANGED],
    [bytes],
    [...bytes],
    [...bytes].map(BigInt),
    { [UNCHANGED]: UNCHANGED },
  ]
  assert.deepEqual(placeholders.filter(isPlaceholder), placeholders)
  assert.deepEqual(
    [null, 95, [], {}, `${UNCHANGED}!`, [UNCHANGED, UNCHANGED], [...bytes].reverse()].filter(isPlaceholder),
    [],
  )
})
