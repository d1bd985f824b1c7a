/** Which snapshots expire, and what is removed with them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Snapshot, TableMetadata } from '../metadata.ts'
import { expireSnapshots } from './expire-snapshots.ts'

/** Snapshot N has the time 100 N, schema N and the parent N - 1. The last one is current. */
function tableOf(count: number, change: (id: number) => Partial<Snapshot> = () => ({})): TableMetadata {
  const ids = Array.from({ length: count }, (_, index) => index + 1)
  const log = ids.map((id) => ({ 'snapshot-id': id, 'timestamp-ms': 100 * id }))
  const snapshots = ids.map((id) => {
    return { ...log[id - 1], 'parent-snapshot-id': id - 1, 'sequence-number': id, 'schema-id': id, ...change(id) }
  })
  const schemas = ids.map((id) => ({ type: 'struct', 'schema-id': id, fields: [] }))
  const current = { 'current-snapshot-id': count, 'current-schema-id': count }
  return { ...current, snapshots, schemas, 'snapshot-log': log, statistics: log } as unknown as TableMetadata
}

function idsOf(references: readonly { readonly 'snapshot-id': unknown }[] = []): unknown[] {
  return references.map((reference) => reference['snapshot-id'])
}

test('the age of a snapshot counts from its replacement, and the current one never expires', () => {
  assert.deepEqual(idsOf(expireSnapshots(tableOf(5), 400, 10).snapshots), [3, 4, 5])
  assert.deepEqual(idsOf(expireSnapshots(tableOf(5), 401, 10).snapshots), [4, 5])
  assert.deepEqual(idsOf(expireSnapshots(tableOf(5), 9999, 10).snapshots), [5])
  assert.deepEqual(idsOf(expireSnapshots(tableOf(0), 9999, 10).snapshots), [])
})

test('a snapshot to which the table was rolled back is kept for the queries that read it', () => {
  const table = tableOf(5, (id) => (id === 5 ? { 'parent-snapshot-id': 1 } : {}))
  assert.deepEqual(idsOf(expireSnapshots(table, 500, 10).snapshots), [1, 4, 5])
})

test('the limit on their number overrides the retention, but not a tag', () => {
  const kept = expireSnapshots({ ...tableOf(5), refs: { old: { 'snapshot-id': 2, type: 'tag' } } }, 0, 2)
  assert.deepEqual(idsOf(kept.snapshots), [2, 4, 5])
  assert.deepEqual(idsOf(kept.statistics), [2, 4, 5])
  assert.deepEqual(
    kept.schemas.map((schema) => schema['schema-id']),
    [2, 4, 5],
  )
  assert.deepEqual(idsOf(kept['snapshot-log']), [4, 5], 'the log has no hole')
})

test('the snapshots of a topic with 10,000 partitions, or of a wide table that evolves, stay within 4 MiB', () => {
  const summary = { 'stratalog.offsets': JSON.stringify(new Array(10_000).fill(123_456_789)) }
  const fields = Array.from({ length: 1000 }, (_, id) => ({ id, name: `column_${id}`, required: false, type: 'long' }))
  const wide = tableOf(1000)
  for (const table of [
    tableOf(1000, () => ({ summary })),
    { ...wide, schemas: wide.schemas.map((schema) => ({ ...schema, fields })) },
  ]) {
    const kept = expireSnapshots(table, 0, 1000)
    assert.equal(Math.round(JSON.stringify(kept).length / 2 ** 20), 4)
    assert.equal(idsOf(kept.snapshots).at(-1), 1000)
  }
})
