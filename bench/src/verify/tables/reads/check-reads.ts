/** Checks that each engine reads the produced rows: through the catalog and by path, from a directory and from MinIO. */
import assert from 'node:assert/strict'
import { mkdtemp, rename } from 'node:fs/promises'
import { join } from 'node:path'
import type { Engine } from '../engine.ts'
import { checkEngines, createTable, type Lake, runWriter, STORAGES } from '../lake.ts'
import { assertSameRows, type Row } from '../rows.ts'
import type { TestTable } from '../test-table.ts'
import type { Dataset, Filter } from './dataset.ts'
import { DATASETS } from './datasets.ts'

interface WrittenTable {
  readonly dataset: Dataset
  readonly table: TestTable
  readonly steps: AsyncGenerator<void, void>
  /** The state after the first commit. */
  first?: { readonly snapshotId: string | null; readonly rows: readonly Row[] }
}

/** @param names selects datasets; all if it is empty. */
export async function checkReads(lake: Lake, names: readonly string[]): Promise<void> {
  const written = await writeTables(
    lake,
    DATASETS.filter(({ name }) => names.length === 0 || names.includes(name)),
  )
  const topics = written.map(({ table }) => table.topic).sort()
  await checkEngines(lake, 'lists the tables', async (engine) => {
    const listed = await engine.listTables(lake.catalog)
    assert.deepEqual(listed, topics)
  })
  for (const each of written) {
    const { dataset, table, first } = each
    for (const [access, source] of Object.entries(table.sources)) {
      await checkEngines(lake, `${table.topic} by ${access}`, async (engine) => {
        assertSameRows(await engine.read(source), asReadBy(engine, dataset, table.rows))
        if (!dataset.travelsInTime) return
        const earlierRows = await engine.read({ ...source, snapshotId: first!.snapshotId! })
        assertSameRows(earlierRows, asReadBy(engine, dataset, first!.rows), 'the rows of the first snapshot')
      })
    }
    for (const filter of dataset.filters ?? []) await checkFilter(lake, each, filter)
  }
}

/** Advances all datasets together, so that they share the runs of the writer. */
async function writeTables(lake: Lake, datasets: readonly Dataset[]): Promise<WrittenTable[]> {
  const written: WrittenTable[] = []
  for (const dataset of datasets) {
    for (const storage of STORAGES) {
      const table = await createTable(lake, dataset.name, storage)
      written.push({ dataset, table, steps: dataset.write(table) })
    }
  }
  const tables = written.map(({ table }) => table)
  for (let isDone = false; !isDone;) {
    isDone = true
    for (const { steps } of written) if (!(await steps.next()).done) isDone = false
    await runWriter(lake, tables)
    for (const each of written) each.first ??= { snapshotId: await each.table.snapshotId(), rows: [...each.table.rows] }
  }
  return written
}

function asReadBy({ name }: Engine, { structCollections = [] }: Dataset, rows: readonly Row[]): readonly Row[] {
  if (name !== 'pyiceberg') return rows
  return rows.map((row) => ({ ...Object.fromEntries(structCollections.map((column) => [column, []])), ...row }))
}

/**
 * In a directory, the days without a matching row are moved away, so an engine that opens their files fails. On MinIO,
 * only the first filter is repeated, and those for which an engine needs all files.
 */
async function checkFilter(lake: Lake, { dataset, table }: WrittenTable, filter: Filter): Promise<void> {
  const { where, matches, notPrunedBy } = filter
  const expected = table.rows.filter(matches)
  assert.ok(expected.length > 0, `no row matches ${where}`)
  const source = table.isInBucket ? table.sources.catalog : table.sources.path
  const check = async (engine: Engine): Promise<void> => {
    assertSameRows(await engine.read({ ...source, where }), asReadBy(engine, dataset, expected))
  }
  if (!table.isInBucket) {
    await using _hidden = await hideExcludedDays(lake, table, filter)
    const engines = lake.engines.filter(({ name }) => !notPrunedBy.includes(name))
    await checkEngines({ ...lake, engines }, `${table.topic} skips files where ${where}`, check)
  } else if (filter === dataset.filters![0] || notPrunedBy.length > 0) {
    await checkEngines(lake, `${table.topic} where ${where}`, check)
  }
}

/** A day on which the column is always null stays, because DuckDB opens the files that have no bounds. */
async function hideExcludedDays(lake: Lake, table: TestTable, { where, matches }: Filter): Promise<AsyncDisposable> {
  const dayOf = (row: Row): string => (row['_timestamp'] as Date | undefined)?.toISOString().slice(0, 10) ?? 'null'
  const [column] = /^\w+/.exec(where)!
  const days = new Set(table.rows.filter((row) => row[column] !== undefined).map(dayOf))
  for (const row of table.rows.filter(matches)) days.delete(dayOf(row))
  const [data, hidden] = [join(table.path, 'data'), await mkdtemp(join(lake.directory, 'hidden-'))]
  const names = [...days].map((day) => `_timestamp_day=${day}`)
  assert.ok(names.length > 0, 'a filter must exclude a day')
  const move = async (from: string, to: string): Promise<void> => {
    for (const name of names) await rename(join(from, name), join(to, name))
  }
  await move(data, hidden)
  return { [Symbol.asyncDispose]: () => move(hidden, data) }
}
