/** The checkpoint in a table's properties, and the metadata around it, which other engines may have changed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  checkpointOf,
  checkpointProperties,
  emptyCheckpoint,
  NOT_STARTED,
  nextOffsetOf,
  withGaps,
} from './checkpoint.ts'
import { parseMetadata, type TableMetadata } from './metadata.ts'
import { checkLocation, keyOfPath } from './table-location.ts'
import { TestTable } from './testing/test-table.ts'

const table = await TestTable.create()
const head = (await table.append([1]))!
const GAP = { cause: 'deleted', partition: 1, startOffset: 3, endOffset: 5, foundAtMs: 7 } as const

function changed(change: object): TableMetadata {
  return parseMetadata(JSON.stringify({ ...head.metadata, ...change }), 'v2')
}

function withProperty(name: string, value: unknown): TableMetadata {
  return changed({ properties: { ...head.metadata.properties, [name]: value } })
}

test('a checkpoint is read as it was written', () => {
  const progress = { offsets: [NOT_STARTED, 2 ** 53 - 1], leaderEpochs: [0, 4], completeAtMs: 9, misfitCount: 2 }
  const checkpoint = withGaps({ ...emptyCheckpoint('t', 'f'.repeat(32)), ...progress }, [GAP])
  assert.deepEqual(checkpointOf(changed({ properties: checkpointProperties(checkpoint) })), checkpoint)
})

test('fingerprints are optional, and those of another topic are ignored', () => {
  const { topicId } = checkpointOf(head.metadata)!
  const values = [JSON.stringify([topicId, '0.1.1']), JSON.stringify(['other', '0.1.1']), undefined]
  const trails = values.map((value) => checkpointOf(withProperty('stratalog.fingerprints', value))!.trails)
  assert.deepEqual(trails, [['0.1.1'], [], []])
})

test('a partition that was added later begins at 0', () => {
  const offsets = [[], [7], [7, 8]].map((each) => nextOffsetOf({ offsets: each }, 1))
  assert.deepEqual(offsets, [NOT_STARTED, 0, 8])
})

test('only deleted offsets count as missed, also after their gaps were dropped', () => {
  const gaps = [...Array.from({ length: 120 }, () => GAP), { ...GAP, cause: 'truncated' as const }]
  const checkpoint = withGaps(emptyCheckpoint('t', ''), gaps)
  assert.deepEqual([checkpoint.missedCount, checkpoint.gaps], [240, gaps.slice(-100)])
})

test('a missing or invalid property is an error that names it', () => {
  const invalid = {
    'stratalog.offsets': [undefined, '', '{}', '[1.5]', '["1"]', '[9007199254740993]', '[-2]'],
    'stratalog.leader-epochs': [undefined, 'null'],
    'stratalog.fingerprints': ['null', '[1]'],
    'stratalog.complete-at-ms': [undefined, '"now"'],
    'stratalog.missed-offsets': [undefined, 'many'],
    'stratalog.gaps': [undefined, '[null]', '[{}]', JSON.stringify([{ ...GAP, cause: 1 }])],
  }
  for (const [name, values] of Object.entries(invalid)) {
    for (const value of values) {
      const expected = { code: 'OBJECT_CORRUPT', message: new RegExp(name) }
      assert.throws(() => checkpointOf(withProperty(name, value)), expected, `${name}=${value}`)
    }
  }
})

test('metadata with members of the wrong type is rejected', () => {
  const schemaOf = (...fields: unknown[]): object => ({ schemas: [{ 'schema-id': 0, fields }] })
  let deep: unknown = 'long'
  for (let depth = 0; depth < 600; depth++) deep = { type: 'list', element: deep }
  for (const change of [
    { properties: { 'stratalog.topic': { toString: 1 } } },
    { snapshots: [{}] },
    { snapshots: [{ 'snapshot-id': 1, summary: { 'total-records': { valueOf: 1 } } }] },
    { 'current-snapshot-id': [] },
    { 'current-schema-id': 9 },
    schemaOf(null),
    schemaOf({ id: 1, name: 'a' }),
    schemaOf({ id: 1, name: 'a', type: { type: 'struct' } }),
    schemaOf({ id: 1, name: 'a', type: deep }),
  ]) {
    assert.throws(() => changed(change), { code: 'OBJECT_CORRUPT', message: /^v2 is corrupt/ })
  }
})

test('a table of another program, and a moved one, are rejected', () => {
  const foreign = { ...head, metadata: withProperty('stratalog.topic-id', undefined) }
  assert.throws(() => checkLocation(table.context, foreign), {
    code: 'TABLE_MISMATCH',
    message: /not created for a topic/,
  })
  const moved = { store: table.store, url: 's3://memory/moved' }
  assert.throws(() => checkLocation(moved, head), {
    code: 'TABLE_MISMATCH',
    message: /moved or copied from s3:\/\/memory$/,
  })
  for (const path of ['s3://memory/moved-2/a', 's3://memory/moved/../a']) {
    assert.throws(() => keyOfPath(moved, path), { code: 'TABLE_MISMATCH', message: /outside/ })
  }
})

test("Hadoop's spelling of a location is not a move", () => {
  for (const [url, location] of [
    ['s3://lake/t', 's3a://lake/t/'],
    ['file:///lake/t', 'file:/lake/t'],
  ] as const) {
    assert.equal(checkLocation({ store: table.store, url }, { ...head, metadata: changed({ location }) }).topic, 't')
  }
})
