/** Commits, merges and sweeps that other writers or engines overtake, and tables that must not be changed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { currentSnapshot, type TableMetadata } from '../metadata.ts'
import { loadHead } from '../table-head.ts'
import { ForeignEngine } from '../testing/foreign-engine.ts'
import { InterceptedStore, VERSION_FILE } from '../testing/intercepted-store.ts'
import { TableInspector } from '../testing/table-inspector.ts'
import { TestTable } from '../testing/test-table.ts'
import { encodeAvroFile } from './avro-file.ts'
import { headOf, repairHint } from './commit.ts'
import { manifestSchema } from './manifest-schemas.ts'
import { expireIfDue, sweep } from './sweep.ts'

/** Reads every file, without a cache. */
const storedRows = ({ store }: TestTable): number[] => new TableInspector(store).rows()

test('a commit whose request is retried after it has succeeded is reported once', async () => {
  const table = await TestTable.create()
  table.store.intercept('put', VERSION_FILE, (apply) => apply().then(apply))
  assert.equal((await table.append([1]))?.version, 2)
  assert.deepEqual(storedRows(table), [1])
})

test('a version that a paused writer re-creates is not a commit, and no sweep relies on it', async () => {
  const table = await TestTable.create(new InterceptedStore({ pageKeysMax: 2 }))
  const other = new TestTable(table.store)
  await table.appendEach(0, 2)
  let recreated = await table.head()
  table.store.intercept('put', VERSION_FILE, async (apply) => {
    await other.appendEach(2, 6)
    const result = await apply()
    const text = String(await table.store.get('metadata/v4.metadata.json'))
    recreated = headOf(4, JSON.parse(text))
    return result
  })
  assert.equal(await table.append([99]), null)
  assert.equal(await sweep(table.context, recreated), 0)
  // Between two pages of the sweep's listing, the versions gain a digit and so move before the page's start.
  table.store.before('list', /^metadata\/metadata\/v/, () => other.appendEach(6, 12))
  assert.equal(await sweep(table.context, recreated), 0)
  assert.deepEqual(storedRows(table), [...new Array(12).keys()])
})

test('the files of a paused merge are deleted only once it can no longer commit', async () => {
  const table = await TestTable.create()
  const other = new TestTable(table.store)
  await table.appendEach(0, 3)
  table.store.intercept('put', /\.parquet$/, async (apply) => {
    const result = await apply()
    assert.equal(await sweep(other.context, await other.head()), 0)
    assert.equal(await sweep(other.context, (await other.append([3]))!), 1)
    return result
  })
  assert.equal(await table.merge(), null)
  assert.deepEqual(storedRows(table), [0, 1, 2, 3])
})

test("a writer's own appends do not fence its merge", async () => {
  const table = await TestTable.create()
  await table.appendEach(0, 3)
  table.store.before('put', /\.parquet$/, () => table.appendEach(3, 9))
  await sweep(table.context, (await table.merge())!)
  assert.deepEqual(storedRows(table), [...new Array(9).keys()])
})

test('files are not merged once another engine has deleted rows, and its totals are kept', async () => {
  const table = await TestTable.create()
  await table.appendEach(0, 3)
  table.store.before('put', /\.parquet$/, () => new ForeignEngine(table.context).deleteRows())
  assert.equal(await table.merge(), null)
  const { summary } = currentSnapshot((await table.append([3]))!.metadata)!
  const names = ['data-files', 'delete-files', 'position-deletes', 'equality-deletes', 'files-size']
  assert.deepEqual(
    names.map((name) => Number(summary?.[`total-${name}`])),
    [4, 1, 3, 0, 4002],
  )
  assert.equal(await table.merge(), null)
})

test('an idle table expires its snapshots, and the hint is repaired', async () => {
  let nowMs = 0
  const table = await TestTable.create(undefined, { nowMs: () => nowMs })
  await table.appendEach(0, 3)
  assert.equal((await expireIfDue(table.context, await table.head())).version, 4)
  nowMs = 61_000
  const head = await expireIfDue(table.context, await table.head())
  assert.deepEqual([head.metadata.snapshots.length, await sweep(table.context, head)], [1, 2])
  await table.store.put('metadata/version-hint.text', Buffer.from('1'))
  await repairHint(table.context, head)
  assert.equal(String(await table.store.get('metadata/version-hint.text')), '5')
})

test('a table that another engine has made unwritable gets no commit and loses no file', async () => {
  const changes: [Partial<TableMetadata>, object][] = [
    [{ 'format-version': 3 }, { code: 'TABLE_MISMATCH', message: /format version 3/ }],
    [{ 'partition-specs': [] }, { code: 'TABLE_MISMATCH', message: /partition spec/ }],
    [{ snapshots: [] }, { code: 'OBJECT_CORRUPT', message: /current snapshot is missing/ }],
  ]
  for (const [change, expected] of changes) {
    const table = await TestTable.create()
    await table.append([1])
    await new ForeignEngine(table.context).update(() => change)
    await assert.rejects(table.append([2]), expected)
    await assert.rejects(sweep(table.context, await table.head()), expected)
  }
})

test('a sweep deletes nothing if a manifest or a manifest list has lost entries or has other records', async () => {
  const other = encodeAvroFile('{"type":"record","name":"r","fields":[{"name":"a","type":"int"}]}', {}, [{ a: 1 }])
  for (const [keyIndex, body] of [
    [0, other],
    [1, other],
    [1, encodeAvroFile(manifestSchema([]), {}, [])],
  ] as const) {
    const table = await TestTable.create()
    const head = (await table.append([1]))!
    await table.store.put(table.inspector.contentOf(currentSnapshot(head.metadata)!).keys[keyIndex]!, body)
    await assert.rejects(sweep(table.context, head), { code: 'OBJECT_CORRUPT' })
  }
})

test('a sweep deletes nothing of a table that has replaced its own', async () => {
  const table = await TestTable.create()
  await table.appendEach(0, 2)
  table.store.before('list', /^data\//, async () => {
    table.store.objects.clear()
    await (await TestTable.create(table.store)).append([7])
  })
  assert.equal(await sweep(table.context, (await loadHead(table.store))!), 0)
  assert.deepEqual(storedRows(table), [7])
})
