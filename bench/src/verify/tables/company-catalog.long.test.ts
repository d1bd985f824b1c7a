/** PyIceberg and Spark read tables that writers mirror to Iceberg's own REST catalog. Needs Java, Maven and Python. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { eventually, scaled, TemporaryDirectory, testRandom, until } from '@stratalog/test-support'
import { freePorts } from 'stratalog'
import { BackgroundProgram } from '../kafka-compat/engines/background-program.ts'
import { compileJava, javaCommand } from '../kafka-compat/engines/java-programs.ts'
import { installJars } from '../kafka-compat/kafka-jars.ts'
import { startStratalog } from '../kafka-compat/servers.ts'
import { Engine } from './engine.ts'
import { OverlappingWriter, type WriterOutput } from './kills/overlapping-writer.ts'

const ARTIFACTS = [
  'org.apache.iceberg:iceberg-core:1.12.0',
  'org.apache.iceberg:iceberg-core:1.12.0:tests',
  'org.eclipse.jetty.ee10:jetty-ee10-servlet:12.0.22',
  'org.xerial:sqlite-jdbc:3.50.3.0',
  'org.apache.hadoop:hadoop-client-api:3.5.0',
  'org.apache.hadoop:hadoop-client-runtime:3.5.0',
]
const TABLES = { events: {}, users: { 'table.mode': 'upsert' } }
const SHARED = {
  'table.catalog': 'topics.{topic}',
  'table.commit.interval.ms': 200,
  'table.snapshot.retention.ms': 5000,
}
const KEY_COUNT = 30
const TIMEOUT_MS = 120_000
const random = testRandom('company-catalog')

async function startSite(stack: AsyncDisposableStack) {
  const directory = stack.use(new TemporaryDirectory())
  const libraries = await installJars('iceberg-catalog-1.12.0-hadoop-3.5.0', ARTIFACTS)
  const jars = await compileJava('tables/RestCatalogServer.java', libraries, directory.path)
  const [port = 0] = await freePorts(1)
  const uri = `http://127.0.0.1:${port}`
  const { brokers } = stack.use(await startStratalog(1))
  const client = stack.use(createClient({ bootstrap: brokers }))
  for (const [name, configs] of Object.entries(TABLES)) {
    const location = { 'table.location': directory.join(name) }
    await client.admin.createTopic({ name, partitionCount: 2, configs: { ...SHARED, ...location, ...configs } })
  }
  const output: WriterOutput = { events: [], warnings: [] }
  const options = { directory: directory.path }
  return {
    client,
    uri,
    output,
    engines: [stack.use(await Engine.start('pyiceberg', options)), stack.use(await Engine.start('spark', options))],
    async startCatalog(): Promise<BackgroundProgram> {
      const command = javaCommand(jars, 'org.apache.iceberg.rest.RestCatalogServer', String(port), directory.path)
      const catalog = stack.use(new BackgroundProgram(command))
      await catalog.waitUntil('it responded', async () => (await fetch(`${uri}/v1/config`)).ok)
      return catalog
    },
    startWriter: (): OverlappingWriter =>
      stack.adopt(new OverlappingWriter(brokers, output, ['--catalog', uri]), (writer) => writer.kill()),
  }
}

test('engines read the right rows through the catalog', async (t) => {
  await using stack = new AsyncDisposableStack()
  const { client, uri, output, engines, startCatalog, startWriter } = await startSite(stack)
  const producer = stack.use(createProducer(client))
  const rows = { events: new Map<number, string>(), users: new Map<number, string>() }
  let fields: Record<string, unknown> = {}
  const produce = async (): Promise<void> => {
    for (let count = 0; count < 20; count++) {
      const [id, key] = [rows.events.size, random.integer(0, KEY_COUNT)]
      const value = JSON.stringify({ id, kind: `k${id % 3}`, ...fields })
      const isDeleted = random.fraction() < 0.2
      await producer.send({ topic: 'events', value })
      await producer.send({ topic: 'users', key: String(key), value: isDeleted ? null : value })
      rows.events.set(id, `${id} k${id % 3} ${fields['amount']}`)
      if (isDeleted) rows.users.delete(key)
      else rows.users.set(key, rows.events.get(id)!)
    }
  }
  const check = async (): Promise<void> => {
    for (const engine of engines) {
      for (const [table, expected] of Object.entries(rows)) {
        await eventually(async () => {
          const found = await engine.read({ catalog: { uri }, table })
          const texts = found.map(({ id, kind, amount }) => `${id} ${kind} ${amount && Number(amount)}`)
          assert.deepEqual(texts.sort(), [...expected.values()].sort(), `${engine.name}, ${table}: ${output.warnings}`)
        }, TIMEOUT_MS)
      }
    }
  }
  const step = (name: string, change: () => unknown): Promise<void> =>
    t.test(name, async () => {
      await change()
      await produce()
      await check()
    })
  const countOf = (event: string): number => output.events.filter((each) => each.event === event).length
  const lagOf = async (): Promise<number> => (await client.admin.tables.describe('events')).contents?.catalogLag ?? 0
  const catalog = await startCatalog()
  let writer = startWriter()

  await step('registration', () => {})
  for (const amount of [5, 2.5]) await step(`a new column or type: ${amount}`, () => (fields = { amount }))
  for (const by of ['kind', 'bucket(4,id)', 'none'])
    await step(`partitioning by ${by}`, () =>
      client.admin.alterTopicConfig('events', { set: { 'table.partition.by': by } }),
    )
  await step('expiry of snapshots', async () => {
    const count = countOf('table-swept')
    await until(() => countOf('table-swept') > count, 'a sweep', TIMEOUT_MS)
  })
  await step('killed writers', async () => {
    for (let count = 0; count < scaled(8); count++) {
      const commitCount = writer.commitCountOf('events')
      while (writer.commitCountOf('events') === commitCount && !writer.hasCrashed) await produce()
      assert.ok(!writer.hasCrashed, output.warnings.join('\n'))
      await writer.kill()
      writer = startWriter()
    }
  })
  await step('an outage that outlasts the snapshots', async () => {
    await catalog[Symbol.asyncDispose]()
    const before = { events: new Map(rows.events), users: new Map(rows.users) }
    // A sweep is due every ten seconds.
    for (const endMs = Date.now() + 30_000; Date.now() < endMs; await produce()) await lagOf()
    assert.ok((await lagOf()) > 1)
    await writer.kill()
    await startCatalog()
    const after = { ...rows }
    Object.assign(rows, before)
    await check()
    Object.assign(rows, after)
    writer = startWriter()
  })
  await eventually(async () => assert.equal(await lagOf(), 0))
})
