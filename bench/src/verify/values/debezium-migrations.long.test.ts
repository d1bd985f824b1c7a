/** Random DML and DDL reach upsert tables through Debezium. Needs PostgreSQL, MySQL, Java, Maven and Python. */
import assert from 'node:assert/strict'
import { delimiter, join } from 'node:path'
import { test } from 'node:test'
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { runTableWriter } from '@stratalog/consumer'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import { eventually, scaled, TemporaryDirectory, testRandom } from '@stratalog/test-support'
import { runCli } from '../chaos/recovery/cli-process.ts'
import { BackgroundProgram } from '../kafka-compat/engines/background-program.ts'
import { prepareWorker } from '../kafka-compat/engines/connect-worker.ts'
import { compileJava, installDebezium } from '../kafka-compat/engines/java-programs.ts'
import { startMysql } from '../kafka-compat/engines/mysql-server.ts'
import { readAll } from '../kafka-compat/engines/numbered-records.ts'
import { installJars } from '../kafka-compat/kafka-jars.ts'
import { startStratalog } from '../kafka-compat/servers.ts'
import { Engine } from '../tables/engine.ts'
import type { Row } from './check-chains.ts'
import { connectorConfig, isSameCell } from './postgres-connector.ts'
import { startPostgres } from './postgres-server.ts'
import { type Database, SourceTable } from './random-migrations.ts'

const FORMATS = ['json', 'avro'] as const
const TABLE_COUNT = 4
const ROUND_COUNT = scaled(6)
const TIMEOUT_MS = 180_000

interface Site {
  readonly client: Client
  readonly brokers: string
  readonly engine: Engine
  readonly directory: string
  readonly query: (sql: string) => Promise<string[]>
  readonly topicsOf: (table: string) => string[]
  /** Starts the connectors, or restarts them with a new snapshot. */
  readonly snapshot: () => Promise<void>
  /** Resolves when the connectors have sent a change that is made now. */
  readonly capture: () => Promise<void>
}

for (const database of ['postgres', 'mysql'] as const) {
  test(`${database}: a table equals its source or has diverged, and equals it after a resync`, async (t) => {
    await using stack = new AsyncDisposableStack()
    const site = await startSite(database, stack)
    const random = testRandom(database)
    const tables = Array.from({ length: TABLE_COUNT }, (_, index) => new SourceTable(`t${index}`, database, random))
    for (const table of tables) {
      await createTopics(site, table)
      await site.query(table.create() + table.changeRows())
    }
    await site.snapshot()
    await site.capture()
    let resyncCount = 0
    for (let round = 0; round < ROUND_COUNT; round++) {
      // The first table is never migrated, and the second always.
      const migrated = tables.filter((_, index) => index === 1 || (index > 1 && random.fraction() < 0.5))
      for (const table of tables) await site.query(table.changeRows())
      // Debezium reads some types from PostgreSQL's current catalog, and fails on events that precede a change of them.
      await site.capture()
      for (const table of tables) {
        const change = migrated.includes(table) ? table.migrate() : random.fraction() < 0.7 ? table.extend() : ''
        if (change !== '') t.diagnostic(change)
        await site.query(change + table.changeRows())
      }
      await site.capture()
      const diverged = await divergedTopics(site, tables, migrated)
      if (diverged.length === 0) continue
      await site.snapshot()
      for (const topic of diverged) await resync(site, topic)
      await site.capture()
      assert.deepEqual(await divergedTopics(site, tables, []), [])
      resyncCount += diverged.length
    }
    assert.ok(resyncCount > 0)
    t.diagnostic(`${resyncCount} resyncs`)
  })
}

async function createTopics({ client, directory, topicsOf }: Site, table: SourceTable): Promise<void> {
  for (const name of topicsOf(table.name)) {
    const configs = { 'table.mode': 'upsert', 'table.envelope': 'debezium', 'table.location': join(directory, name) }
    await client.admin.createTopic({ name, partitionCount: 3, configs })
  }
}

/** Waits until each table equals its source. That of a migrated source may have diverged instead. */
function divergedTopics(site: Site, tables: SourceTable[], migrated: SourceTable[]): Promise<string[]> {
  return eventually(async () => {
    await runTableWriter(site.client, { once: true, onIncomplete: 'ignore', parallelism: 1 })
    const diverged: string[] = []
    for (const table of tables) {
      const source = (await site.query(table.select())).map((line) => parseVerbatim(line) as Row)
      for (const topic of site.topicsOf(table.name)) {
        const { state, contents } = await site.client.admin.tables.describe(topic)
        assert.ok(state !== 'diverged' || migrated.includes(table), `${topic}: ${contents?.divergence?.reason}`)
        if (state === 'diverged') diverged.push(topic)
        else assertSameCells(topic, await site.engine.read({ path: join(site.directory, topic) }), source)
      }
    }
    return diverged
  }, TIMEOUT_MS)
}

/** The command refuses until the new snapshot is complete. */
function resync({ brokers }: Site, topic: string): Promise<void> {
  return eventually(async () => {
    const { status, stderr } = await runCli(['table', 'resync', topic, '--yes'], brokers)
    assert.equal(status, 0, `${topic}: ${stderr}`)
  }, TIMEOUT_MS)
}

function assertSameCells(topic: string, rows: readonly Row[], source: readonly Row[]): void {
  assert.equal(rows.length, source.length, `${topic} has ${rows.length} rows, not ${source.length}`)
  for (const expected of source) {
    const row = rows.find(({ id }) => isSameCell(id, expected['id'])) ?? assert.fail(`${topic} lacks ${expected['id']}`)
    for (const column of new Set([...Object.keys(expected), ...Object.keys(row).filter((name) => name[0] !== '_')])) {
      const [found, wanted] = [row[column], expected[column]]
      assert.ok(
        isSameCell(found, wanted),
        `${topic}: ${column} of ${row['id']} is ${found}, not ${JSON.stringify(wanted)}`,
      )
    }
  }
}

async function startSite(database: Database, stack: AsyncDisposableStack): Promise<Site> {
  const directory = stack.use(new TemporaryDirectory()).path
  const avro = await installJars('apicurio-2.6.13.Final', [
    'io.apicurio:apicurio-registry-utils-converter:2.6.13.Final',
  ])
  const libraries = [await installDebezium(database), avro].join(delimiter)
  const jars = await compileJava('schemas/RegistryAvroConverter.java', libraries, directory)
  const server = stack.use(await (database === 'mysql' ? startMysql(directory) : startPostgres(directory)))
  const { brokers } = stack.use(await startStratalog(3))
  const client = stack.use(createClient({ bootstrap: brokers, logger: SILENT_LOGGER }))
  const engine = stack.use(await Engine.start('pyiceberg', { directory }))
  const worker = await prepareWorker(jars, directory, brokers)
  const connect = stack.use(new BackgroundProgram(worker.command))
  const topicsOf = (table: string): string[] => FORMATS.map((format) => `${format}.public.${table}`)
  const query = (sql: string): Promise<string[]> => server.query(database === 'mysql' ? `USE public; ${sql}` : sql)
  if (database === 'mysql') await server.query('CREATE DATABASE public')
  await query('CREATE TABLE markers (id int PRIMARY KEY)')
  for (const name of topicsOf('markers')) await client.admin.createTopic({ name, partitionCount: 1 })
  await client.schemas.setCompatibility(null, 'NONE')
  let [snapshotCount, markerCount] = [0, 0]
  const snapshot = async (): Promise<void> => {
    // Only a changed configuration restarts a connector.
    const changed = { 'snapshot.mode': 'always', 'max.queue.size': String(10_000 + ++snapshotCount) }
    await connect.waitUntil('it accepted the connectors', async () => {
      for (const format of FORMATS)
        await worker.configure(format, { ...configOf(database, format, server.port, brokers), ...changed })
      return true
    })
  }
  const capture = async (): Promise<void> => {
    const marker = `marker ${++markerCount}`
    await query(
      `ALTER TABLE markers ADD m${markerCount} text; INSERT INTO markers (id, m${markerCount}) VALUES (${markerCount}, '${marker}')`,
    )
    await connect.waitUntil(`it captured ${marker}`, async () => {
      for (const format of FORMATS) await worker.assertRunning(format)
      const topics = await Promise.all(topicsOf('markers').map((topic) => readAll(brokers, topic)))
      return topics.every((records) => records.some(({ value }) => value.includes(marker)))
    })
  }
  return { client, brokers, engine, directory, query, topicsOf, snapshot, capture }
}

function configOf(database: Database, format: string, port: number, brokers: string): Record<string, string> {
  const mysql = {
    'connector.class': 'io.debezium.connector.mysql.MySqlConnector',
    'database.user': 'root',
    'database.dbname': 'public',
    'database.server.id': format === 'json' ? '2' : '3',
    'database.connectionTimeZone': 'UTC',
    'database.include.list': 'public',
    'include.schema.changes': 'false',
    'schema.history.internal.kafka.bootstrap.servers': brokers,
    'schema.history.internal.kafka.topic': `${format}-history`,
  }
  const converter = (part: string): Record<string, string> =>
    format === 'json'
      ? { [`${part}.converter.replace.null.with.default`]: 'false' }
      : { [`${part}.converter`]: 'RegistryAvroConverter', [`${part}.converter.url`]: `http://${brokers.split(',')[0]}` }
  return {
    ...connectorConfig(port),
    ...(database === 'mysql' ? mysql : { 'slot.name': format, 'publication.name': format }),
    ...converter('key'),
    ...converter('value'),
    'topic.prefix': format,
    'skipped.operations': 'none',
  }
}
