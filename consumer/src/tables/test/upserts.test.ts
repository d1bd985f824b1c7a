/** Upsert tables with real Parquet files: winners, maintenance, purging and the key map. */

import assert from 'node:assert/strict'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { listObjects } from '@stratalog/bucket'
import { loadHead, summarizeTable } from '@stratalog/iceberg'
import { ForeignEngine } from '@stratalog/iceberg/testing'
import { currentManifests, readLiveEntries } from '@stratalog/iceberg/write'
import type { RecordInput } from '@stratalog/proto/records'
import { scaled, TemporaryDirectory, testRandom } from '@stratalog/test-support'
import { avroRecord } from '../../replay/test/schema-export.ts'
import { DiskKeyCache } from '../files/key-cache.ts'
import { runRowTask } from '../files/row-tasks.ts'
import { MemoryTopic, type MemoryTopicOptions, NOW_MS } from './memory-topic.ts'
import { liveFiles, readTable } from './read-table.ts'

function upsertTopic(options?: MemoryTopicOptions): MemoryTopic {
  const topic = new MemoryTopic(options)
  topic.settings = { ...topic.settings, mode: 'upsert' }
  return topic
}

function put(key: string | Buffer, n: unknown, afterMs = 0): RecordInput {
  return { key, value: n === null ? null : JSON.stringify({ n }), timestamp: NOW_MS + afterMs }
}

async function stateOf(topic: MemoryTopic): Promise<string[]> {
  return (await readTable(topic.table)).map((row) => `${row['_key']}=${row['n']}`).sort()
}

test('a table equals its model through updates, deletes, merges, column changes and losses of the key map', async () => {
  const random = testRandom('upserts')
  const topic = upsertTopic({ partitionCount: 2, limits: { taskCount: 2, taskBytes: 8 } })
  const model = new Map<string, unknown>()
  for (let step = 0; step < scaled(30); step++) {
    for (const byte of random.bytes(20)) {
      const n = byte > 200 ? null : step < 10 ? step : step < 20 ? step + 0.5 : `text${step}`
      topic.append([put(`k${byte % 64}`, n)], byte % 2)
      if (n === null) model.delete(`k${byte % 64}`)
      else model.set(`k${byte % 64}`, n)
    }
    if (step % 7 === 0) topic.keyCache.contents.clear()
    await Promise.all([topic.commit(), topic.merge()])
    await topic.rewrite()
    assert.deepEqual(await stateOf(topic), [...model].map(([key, n]) => `${key}=${n}`).sort())
    assert.equal(summarizeTable((await loadHead(topic.table.store))!).rowCount, model.size)
  }
  await topic.merge()
  assert.ok((await liveFiles(topic.table)).length < 64)
  assert.ok(topic.keyCache.contents.size < 96)
})

test('a few keys are found in a large file, and a merge keeps the lists of the other rows', async () => {
  const topic = upsertTopic()
  const encode = await topic.schemas.add('AVRO', avroRecord('Row', { n: { type: 'array', items: 'int' } }))
  const lists = Array.from({ length: 3000 }, (_, index) => new Array(index % 3).fill(index))
  await topic.commit(...lists.map((n, index) => ({ key: `${index}`, value: encode({ n }) })))
  await topic.sync.sweep(await topic.commit(put('0', null), put('1', null), put('2', null)))
  assert.deepEqual(
    await topic.values(),
    lists.slice(3).map((n) => ({ n })),
  )
  assert.ok((await liveFiles(topic.table)).every(({ content }) => content === 0))
})

test('keys are compared by their decoded value, and records without one are rejected', async () => {
  const topic = upsertTopic()
  const first = await topic.schemas.add('AVRO', avroRecord('Key', { id: 'int' }))
  const second = await topic.schemas.add('AVRO', avroRecord('Key', { id: 'long' }))
  const undecodable = first({ id: 1 }).subarray(0, 5)
  await topic.commit(put(first({ id: 1 }), 1), put(undecodable, 1), put('bad', 1), '{"other":1}', null)
  await topic.commit(put(second({ id: 1 }), 2), put(undecodable, 3), { key: 'bad', value: '{' })
  assert.deepEqual(await topic.values(), [{ n: 2n }, { n: 3n }, { _rest: '"{"' }])
  assert.equal((await topic.checkpoint()).rejectedCount, 3)
  assert.deepEqual(topic.events[1], { type: 'diverged', topic: 't', reason: 'records without a key have no row' })
})

test('a key that gains an optional field stays the same row, and one that gains a value makes the table diverge', async () => {
  const topic = upsertTopic()
  const part = avroRecord('Part', { id: 'int' })
  const optional = ['null', 'string']
  const first = await topic.schemas.add('AVRO', avroRecord('Key', { part }))
  const wider = { zone: optional, part: avroRecord('Part', { id: 'int', tenant: optional }) }
  const second = await topic.schemas.add('AVRO', avroRecord('Key', wider))
  const third = await topic.schemas.add('AVRO', avroRecord('Key', { part, region: 'string' }))
  const reasons = (): string[] => topic.events.flatMap((event) => (event.type === 'diverged' ? event.reason : []))
  await topic.commit(put(first({ part: { id: 1 } }), 1), put(first({ part: { id: 2 } }), 2))
  await topic.commit(
    ...[10, null].map((n, index) => put(second({ zone: null, part: { id: index + 1, tenant: null } }), n)),
  )
  assert.deepEqual([await topic.values(), reasons()], [[{ n: 10n }], []])
  await topic.commit(put(third({ part: { id: 1 }, region: '' }), null))
  assert.match(reasons()[0]!, /fields of the key Key have changed/)
})

for (const mode of ['append', 'upsert'] as const) {
  test(`a binary key of an ${mode} table outlives the registration of the schema id that it resembles`, async () => {
    const topic = upsertTopic()
    topic.settings = { ...topic.settings, mode }
    const key = Buffer.from('0000000001818001', 'hex')
    await topic.commit(put(key, 1))
    await topic.schemas.add('AVRO', avroRecord('Key', { id: 'int' }))
    await topic.commit(put(key, 2))
    const rows = (mode === 'append' ? [1, 2] : [2]).map((n) => `data:application/octet-stream;base64,AAAAAAGBgAE==${n}`)
    assert.deepEqual(await stateOf(topic), rows)
  })
}

test('a key that has moved to an added partition has its latest row, in rounds of any size', async () => {
  for (const taskBytes of [1, 3, 100]) {
    const topic = upsertTopic({ partitionCount: 2, limits: { taskCount: 1, taskBytes } })
    topic.append([put('c', 1, 9), put('c', 2, 1), put('d', 1), put('a', 1), put('b', 1)], 0)
    topic.append([put('b', null, 5), put('a', 2, 5), put('e', 1, 5), put('d', null, 5)], 1)
    await topic.sync.sweep((await topic.sync.round()).head)
    const { metadata } = await topic.commit()
    assert.deepEqual(await stateOf(topic), ['a=2', 'c=2', 'e=1'])
    assert.equal(metadata.properties['stratalog.tombstones'], '[]')
  }
})

test('an idle table loses all bytes of a deleted key after twice the retention of snapshots', async () => {
  let nowMs = NOW_MS
  const topic = upsertTopic({ table: { nowMs: () => nowMs, snapshotRetentionMs: () => 1000 } })
  const { store } = topic.table
  await topic.commit(put('secret', 'secret 1'), put('a', 'a'), put('b', 'b'), put('c', 'c'))
  await topic.commit(put('secret', 'secret 2'), put('d', 'd'), put('e', 'e'))
  await topic.commit(put('secret', null))
  const filesWithSecret = async (): Promise<number> => {
    let count = 0
    // As the greatest value of its columns, it is in the footer of each file that has it.
    for await (const { key } of listObjects(store, '')) count += Number((await store.get(key)).includes('secret'))
    return count
  }
  for (let count = 0; count < 2; count++) {
    assert.notEqual(await filesWithSecret(), 0)
    nowMs += 1100
    await topic.sync.sweep(await topic.commit())
  }
  assert.equal(await filesWithSecret(), 0)
  const { metadata } = await topic.commit()
  assert.equal(metadata.snapshots.length, 1)
  for (const manifest of await currentManifests(topic.table, metadata)) {
    const bounds = (await readLiveEntries(topic.table, manifest)).flatMap(({ data_file }) => data_file.upper_bounds!)
    assert.ok(!bounds.some(({ value }) => value.includes('secret')))
  }
  assert.deepEqual(await stateOf(topic), ['a=a', 'b=b', 'c=c', 'd=d', 'e=e'])
})

test("another engine's position deletes are followed, and its equality deletes stop the writer", async () => {
  for (const keys of ['abc', 'abcde']) {
    const topic = upsertTopic()
    const { store } = topic.table
    const engine = new ForeignEngine(topic.table)
    await topic.commit(...[...keys].map((key) => put(key, 1)))
    const { file_path: path, partition } = (await liveFiles(topic.table))[0]!
    const task = { type: 'write-deletes', path, partition, rows: Uint32Array.of(0, 1, 2), layout: '' } as const
    const { key } = await runRowTask(task, { store, baseVersion: 0, signal: new AbortController().signal })
    await engine.deleteRows(await store.get(key))
    await topic.sync.sweep(await topic.commit(put('a', 2), put('d', 2)))
    assert.deepEqual(await stateOf(topic), keys === 'abc' ? ['a=2', 'd=2'] : ['a=2', 'd=2', 'e=1'])
    assert.ok((await liveFiles(topic.table)).every(({ content }) => content === 0))
    await engine.deleteRows(Buffer.alloc(0), 2)
    await assert.rejects(topic.commit(put('a', 3)), { code: 'TABLE_MISMATCH', message: /equality deletes/ })
  }
})

test('the key cache removes what earlier processes have left, and reports lost content', async () => {
  using directory = new TemporaryDirectory()
  const [first, second] = [new DiskKeyCache(directory.path), new DiskKeyCache(directory.path)]
  const id = await first.write(Buffer.from('abcdef'))
  const [name] = await readdir(directory.path)
  await mkdir(join(directory.path, name!.replace(/\+.*/, `+${process.pid}-1-earlier`)))
  await mkdir(join(directory.path, name!.replace(/\+.*/, '+99999999-1-killed')))
  await second.write(Buffer.from('x'))
  await second.close()
  assert.deepEqual(await readdir(directory.path), [name])
  assert.equal(
    Buffer.from(
      (await first.read(id, [
        [0, 1],
        [4, 6],
      ]))!,
    ).toString(),
    'aef',
  )
  await rm(join(directory.path, name!), { recursive: true })
  assert.equal(await first.read(id, [[0, 1]]), null)
  await first.close()
})
