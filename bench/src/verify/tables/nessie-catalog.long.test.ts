/** PyIceberg reads a table that a writer mirrors to Nessie. Needs Maven, Python, and `micromamba` for Java 21. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { type S3TestServer, startS3TestServer } from '@stratalog/bucket/testing'
import { createClient } from '@stratalog/client'
import { runTableWriter } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { freePorts } from 'stratalog'
import { COMPETITORS_DIRECTORY } from '../../perf/competitors/install-directory.ts'
import { BackgroundProgram } from '../kafka-compat/engines/background-program.ts'
import { installOnce } from '../kafka-compat/install-once.ts'
import { JVM_FLAGS } from '../kafka-compat/kafka-jars.ts'
import { outputOf } from '../kafka-compat/run-process.ts'
import { startStratalog } from '../kafka-compat/servers.ts'
import { Engine } from './engine.ts'

const VERSION = '0.99.0'

/** Returns the URL of its Iceberg API. */
async function startNessie(stack: AsyncDisposableStack, s3: S3TestServer): Promise<string> {
  const directory = join(COMPETITORS_DIRECTORY, `nessie-${VERSION}`)
  const artifact = `-Dartifact=org.projectnessie.nessie:nessie-quarkus:${VERSION}:jar:runner`
  await installOnce(directory, async (output) => {
    const options = { timeoutMs: 900_000 }
    await outputOf(['mvn', '-q', '-B', 'dependency:copy', artifact, `-DoutputDirectory=${output}`], options)
    await outputOf(
      ['micromamba', 'create', '-qy', '-p', join(output, 'java'), '-c', 'conda-forge', 'openjdk=21'],
      options,
    )
  })
  const [port, managementPort] = await freePorts(2)
  const settings = {
    'quarkus.http.host': '127.0.0.1',
    'quarkus.http.port': port,
    'quarkus.management.host': '127.0.0.1',
    'quarkus.management.port': managementPort,
    'nessie.catalog.default-warehouse': 'lake',
    'nessie.catalog.warehouses.lake.location': `s3://${s3.bucket}/`,
    'nessie.catalog.service.s3.default-options.endpoint': s3.endpoint,
    'nessie.catalog.service.s3.default-options.region': 'us-east-1',
    'nessie.catalog.service.s3.default-options.path-style-access': true,
    'nessie.catalog.service.s3.default-options.request-signing-enabled': false,
    'nessie.catalog.service.s3.default-options.access-key': 'urn:nessie-secret:quarkus:key',
    'key.name': s3.env['AWS_ACCESS_KEY_ID'],
    'key.secret': s3.env['AWS_SECRET_ACCESS_KEY'],
  }
  const flags = Object.entries(settings).map(([name, value]) => `-D${name}=${value}`)
  const jar = join(directory, `nessie-quarkus-${VERSION}-runner.jar`)
  const nessie = stack.use(
    new BackgroundProgram([join(directory, 'java/lib/jvm/bin/java'), ...JVM_FLAGS, ...flags, '-jar', jar]),
  )
  const url = `http://127.0.0.1:${port}/iceberg`
  await nessie.waitUntil('it responded', async () => (await fetch(`${url}/v1/config`)).status > 0)
  return url
}

test('Nessie follows new columns and partitioning, and catches up after its snapshot has expired', async () => {
  await using stack = new AsyncDisposableStack()
  const directory = stack.use(new TemporaryDirectory())
  const s3 = stack.adopt(await startS3TestServer({ ignoresDigests: true }), (server) => server.close())
  Object.assign(process.env, s3.env)
  const url = await startNessie(stack, s3)
  const engine = stack.use(await Engine.start('pyiceberg', { directory: directory.path, s3Endpoint: s3.endpoint }))
  const client = stack.use(createClient({ bootstrap: stack.use(await startStratalog(1)).brokers }))
  const producer = stack.use(createProducer(client))
  const configs = {
    'table.location': s3.urlOf('events'),
    'table.catalog': 'topics.{topic}',
    'table.snapshot.retention.ms': 1000,
  }
  await client.admin.createTopic({ name: 'events', partitionCount: 1, configs })
  const expected: string[] = []
  const write = async (amount?: number, catalogUrl = url): Promise<void> => {
    const id = expected.length
    await producer.send({ topic: 'events', value: JSON.stringify({ id, kind: `k${id % 3}`, amount }) })
    expected.push(`${id} ${amount}`)
    await runTableWriter(client, { once: true, parallelism: 1, catalog: { url: catalogUrl } })
    const rows = await engine.read({ catalog: { uri: url }, table: 'events' })
    assert.deepEqual(
      rows.map((row) => `${row['id']} ${row['amount'] && Number(row['amount'])}`).sort(),
      expected.toSorted(),
    )
  }
  for (const amount of [undefined, undefined, 5, 2.5]) await write(amount)
  for (const by of ['kind', 'bucket(4,id)', 'none', 'kind']) {
    await client.admin.alterTopicConfig('events', { set: { 'table.partition.by': by } })
    await write()
  }
  const [closedPort] = await freePorts(1)
  for (const endMs = Date.now() + 3000; Date.now() < endMs;)
    await assert.rejects(write(1, `http://127.0.0.1:${closedPort}`), { code: 'CATALOG_UNAVAILABLE' })
  await write()
})
