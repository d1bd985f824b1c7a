/** The creation of a table, and the check of its store. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VERSION_FILE } from '../testing/intercepted-store.ts'
import { TestTable } from '../testing/test-table.ts'
import { checkConditionalWrites } from './create-table.ts'

test('a location with other files is rejected and left unchanged', async () => {
  for (const [key, named] of [
    ['notes.txt', 'notes.txt'],
    ['data/part-0.parquet', 'data/'],
    ['metadata/00001-6f1c.metadata.json', 'metadata/00001-6f1c.metadata.json'],
  ] as const) {
    const table = new TestTable()
    await table.store.put(key, Buffer.of())
    await assert.rejects(table.open(), { code: 'TABLE_MISMATCH', message: new RegExp(`contains ${named}$`) })
    assert.deepEqual([...table.store.objects.keys()], [key])
  }
})

test('hidden files and the leftovers of an interrupted creation are ignored', async () => {
  const table = new TestTable()
  for (const key of ['.DS_Store', '.snapshot/a', 'lost+found/a', 'metadata/v1.metadata.json.0a1b.tmp']) {
    await table.store.put(key, Buffer.of())
  }
  const { version, metadata } = await table.open()
  assert.equal(version, 1)
  assert.match(metadata['table-uuid'], /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}$/)
  assert.equal(String(await table.store.get('metadata/version-hint.text')), '1')
})

test('writers that create a table concurrently open the same one', async () => {
  for (const [kind, key] of [
    ['list', /^$/],
    ['put', VERSION_FILE],
  ] as const) {
    const table = new TestTable()
    table.store.before(kind, key, async () => (await TestTable.create(table.store)).append([1]))
    assert.deepEqual(table.inspector.rows(await table.open()), [1])
  }
})

test('a store that ignores conditional writes is rejected, and the table is unchanged', async () => {
  const table = await TestTable.create()
  const head = await table.head()
  await checkConditionalWrites(table.context, head)
  table.store.intercept('put', VERSION_FILE, (apply) => table.store.delete(head.key).then(apply))
  const expected = { code: 'BUCKET_REQUEST_REJECTED', message: /ignores conditional writes/ }
  await assert.rejects(checkConditionalWrites(table.context, head), expected)
  assert.deepEqual(await table.head(), head)
})

test('a store is not rejected because another writer deletes the version during the check', async () => {
  const table = await TestTable.create()
  table.store.before('put', VERSION_FILE, () => table.appendEach(0, 5))
  await checkConditionalWrites(table.context, await table.head())
  assert.deepEqual(table.inspector.versions(), [1, 4, 5, 6])
})
