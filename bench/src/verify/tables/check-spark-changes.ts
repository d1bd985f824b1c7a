/**
 * Spark changes a table through its Hadoop catalog. After each change the writer must continue at the right offsets, and
 * its merges and sweeps must neither lose rows nor restore deleted ones.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readdir, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Engine } from './engine.ts'
import { checkEngines, createTable, type Lake, runWriter } from './lake.ts'
import { assertSameRows, type Row } from './rows.ts'
import { recordSchema, type TestTable } from './test-table.ts'

const TABLE = 'lake.tables.changed_directory'
const RECORDS_PER_COMMIT = 12
/** Spark refuses to remove orphans that are less than a day old. */
const ORPHAN_AGE_MS = 5 * 86_400_000

/** Each step changes the table, and the rows that are expected. */
class SparkChanges {
  /** The snapshot that has a tag, and its rows. */
  tagged: { readonly snapshotId: string; readonly rows: readonly Row[] } | null = null
  readonly #spark: Engine
  readonly #table: TestTable
  #types: Record<string, string> = { id: 'int', note: 'string', extra: 'string' }
  #nextId = 0

  constructor(spark: Engine, table: TestTable) {
    this.#spark = spark
    this.#table = table
  }

  async produce(): Promise<void> {
    const records = Array.from({ length: RECORDS_PER_COMMIT }, () => {
      const id = this.#nextId++
      const texts = Object.keys(this.#types).map((name) => [name, `${name} ${id}`])
      return { value: { ...Object.fromEntries(texts), id }, day: id % 3 }
    })
    await this.#table.send(records, recordSchema('Changed', this.#types))
  }

  async createTag(): Promise<void> {
    this.tagged = { snapshotId: (await this.#table.snapshotId())!, rows: [...this.#table.rows] }
    await this.#spark.sql(`alter table ${TABLE} create tag audit`)
  }

  async rewriteDataFiles(): Promise<void> {
    const options = "options => map('rewrite-all', 'true', 'remove-dangling-deletes', 'true')"
    await this.#call('rewrite_data_files', 'rewritten_data_files_count', options)
  }

  async rewriteManifests(): Promise<void> {
    await this.#call('rewrite_manifests', 'rewritten_manifests_count')
  }

  /** Afterwards, the current snapshot is one of Spark's, and none of the writer's precedes it. */
  async expireSnapshots(): Promise<void> {
    await this.rewriteDataFiles()
    await this.#call('expire_snapshots', 'deleted_data_files_count', "older_than => timestamp '2999-01-01 00:00:00'")
  }

  async removeOrphanFiles(): Promise<void> {
    const { path } = this.#table
    const orphan = join(path, 'data', 'orphan.parquet')
    await writeFile(orphan, '')
    const time = new Date(Date.now() - ORPHAN_AGE_MS)
    for (const name of await readdir(path, { recursive: true })) await utimes(join(path, name), time, time)
    await this.#spark.sql(`call lake.system.remove_orphan_files(table => '${TABLE}')`)
    assert.ok(!existsSync(orphan))
  }

  /** Deletes rows of Spark's files and of the writer's. */
  async deleteRows(mode: 'copy-on-write' | 'merge-on-read', remainder: number): Promise<void> {
    await this.#spark.sql(`alter table ${TABLE} set tblproperties ('write.delete.mode' = '${mode}')`)
    await this.#spark.sql(`delete from ${TABLE} where id % 5 = ${remainder}`)
    const deleteFiles = await this.#spark.sql(`select file_path from ${TABLE}.delete_files`)
    assert.equal(deleteFiles.length > 0, mode === 'merge-on-read')
    this.#table.rows = this.#table.rows.filter(({ id }) => Number(id) % 5 !== remainder)
  }

  /** Later records still have the fields `note` and `extra`, which get new columns. */
  async alterColumns(): Promise<void> {
    for (const change of ['rename column note to remark', 'drop column extra', 'add column region string']) {
      await this.#spark.sql(`alter table ${TABLE} ${change}`)
    }
    this.#table.rows = this.#table.rows.map(({ note, extra: _, ...others }) => ({ ...others, remark: note }))
    this.#types = { ...this.#types, region: 'string' }
  }

  /** Calls a procedure, whose result must show that it had an effect. */
  async #call(procedure: string, countName: string, ...args: string[]): Promise<void> {
    const [result] = await this.#spark.sql(`call lake.system.${procedure}(${[`table => '${TABLE}'`, ...args]})`)
    assert.ok(Number(result![countName]) > 0, `${procedure} had no effect`)
  }
}

export async function checkSparkChanges(lake: Lake): Promise<void> {
  const spark = lake.engines.find(({ name }) => name === 'spark')
  if (spark === undefined) return lake.report.skipped('changes by Spark', 'Spark is not among the engines')
  const table = await createTable(lake, 'changed', 'directory')
  await table.retainNoSnapshots()
  const changes = new SparkChanges(spark, table)
  const steps: Readonly<Record<string, () => Promise<void>>> = {
    'a tag': () => changes.createTag(),
    rewrite_data_files: () => changes.rewriteDataFiles(),
    rewrite_manifests: () => changes.rewriteManifests(),
    expire_snapshots: () => changes.expireSnapshots(),
    remove_orphan_files: () => changes.removeOrphanFiles(),
    'a copy-on-write DELETE': () => changes.deleteRows('copy-on-write', 1),
    'ALTER TABLE': () => changes.alterColumns(),
    'a merge-on-read DELETE': () => changes.deleteRows('merge-on-read', 2),
    'a rewrite of the delete files': () => changes.rewriteDataFiles(),
  }
  await changes.produce()
  await runWriter(lake, [table])
  for (const [name, change] of Object.entries(steps)) {
    await lake.report.check(`the writer commits and maintains the table after ${name}`, async () => {
      await change()
      const events: string[] = []
      for (let commitCount = 0; commitCount < 2; commitCount++) {
        await changes.produce()
        events.push(...(await runWriter(lake, [table])))
      }
      // A merge would restore the rows of delete files.
      assert.equal(events.includes('merged'), name !== 'a merge-on-read DELETE', `the events are ${events}`)
      assert.ok(events.includes('swept'), `the events are ${events}`)
    })
    await checkEngines(lake, `the rows after ${name}`, async (engine) => {
      for (const source of Object.values(table.sources)) assertSameRows(await engine.read(source), table.rows)
    })
  }
  await checkEngines(lake, 'the tagged snapshot has its rows', async (engine) => {
    const { snapshotId, rows } = changes.tagged!
    assertSameRows(await engine.read({ ...table.sources.catalog, snapshotId }), rows)
  })
}
