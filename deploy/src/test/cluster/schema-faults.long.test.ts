/** The schema registry on brokers in this process: upgrades, growth, compaction, and the loss of its majority. */
import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { requestHttp, startTestBroker, startTestCluster, type TestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { until } from '@stratalog/test-support'
import { planDevCluster } from '../../cli/cluster/dev-topology.ts'
import { runCommand } from '../run-command.ts'
import { numberedSchema, registryAt, SCHEMAS_TOPIC } from './numbered-schemas.ts'

const DAY_MS = 24 * 3_600_000
const NOT_FOUND = { code: 'SCHEMA_NOT_FOUND' }

async function startBroker(
  t: TestContext,
  id: number,
  settings: Record<string, string>,
  dependencies = {},
): Promise<TestBroker> {
  const broker = await startTestBroker({ settings: { 'broker.id': id, ...settings }, dependencies })
  t.after(() => broker.close())
  return broker
}

async function run({ bootstrap }: TestBroker, ...args: string[]): Promise<string> {
  const { status, stdout, stderr } = await runCommand(args, { bootstrap })
  assert.equal(status, 0, stderr)
  return String(stdout)
}

/** Returns the text of a broker's segments of the registry; null if they are missing or being replaced. */
async function storedText({ dataDir }: TestBroker): Promise<string | null> {
  const directory = join(dataDir, 'topics', `${SCHEMAS_TOPIC}-0`)
  try {
    const names = (await readdir(directory)).filter((name) => name.endsWith('.log'))
    return (await Promise.all(names.map((name) => readFile(join(directory, name), 'latin1')))).join('')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

async function untilStored(brokers: readonly TestBroker[], text: string, isStored = true): Promise<void> {
  for (const broker of brokers) {
    await until(async () => (await storedText(broker))?.includes(text) === isStored, `${text} is stored: ${isStored}`)
  }
}

test('the topic gains replicas as a single broker grows into a cluster', async (t) => {
  const [single] = await planDevCluster({ brokerCount: 1, basePort: 0, host: '127.0.0.1' })
  const first = await startBroker(t, 1, single!.settings)
  await registryAt(first.bootstrap).register('a', numberedSchema(1))
  const joined = await Promise.all([2, 3].map((id) => startBroker(t, id, { join: single!.settings['peer.listen']! })))
  await using client = createClient({ bootstrap: first.bootstrap })
  await until(async () => {
    const topics = await client.admin.listTopics({ includeInternal: true })
    return topics.find(({ name }) => name === SCHEMAS_TOPIC)?.partitions[0]?.replicas.length === 3
  }, 'three replicas')
  await untilStored(joined, 'field_1')
  assert.equal(await registryAt(joined[1]!.bootstrap).register('a', numberedSchema(2)), 2)
})

test('without a majority, brokers serve the ids that they know, and deny none', async () => {
  await using cluster = await startTestCluster()
  const registries = cluster.brokers.map(({ bootstrap }) => registryAt(bootstrap))
  for (const registry of registries) await registry.register('a', numberedSchema(1))
  await registries[0]!.register('b', numberedSchema(1))
  await registries[0]!.deleteSubject('b')
  await registries[0]!.schema(1)
  cluster.cut(1)
  assert.equal(await registries[1]!.register('a', numberedSchema(2)), 2)
  cluster.cut(2)
  const statusOf = async ({ bootstrap }: TestBroker, path: string, body?: object): Promise<unknown> => {
    const { status, json } = await requestHttp(bootstrap, path, { method: body ? 'POST' : 'GET', body })
    return json?.['error_code'] ?? status
  }
  const statuses = await Promise.all([
    ...cluster.brokers.map((broker) => statusOf(broker, '/schemas/ids/1')),
    ...cluster.brokers.map((broker) => statusOf(broker, '/subjects/a/versions/1')),
    ...cluster.brokers.map((broker) => statusOf(broker, '/schemas/ids/9')),
    statusOf(cluster.brokers[0]!, '/schemas/ids/2'),
    // The deleted version may have been registered again.
    statusOf(cluster.brokers[0]!, '/subjects/b/versions/1'),
    statusOf(cluster.brokers[0]!, '/subjects/a/versions/latest'),
    statusOf(cluster.brokers[1]!, '/subjects/a/versions', numberedSchema(3)),
  ])
  assert.deepEqual(statuses, [...Array(6).fill(200), ...Array(7).fill(503)])
  cluster.heal()
  assert.equal((await registries[0]!.schema(2)).schema, numberedSchema(2).schema)
  await assert.rejects(registries[0]!.schema(9), NOT_FOUND)
})

test('compaction erases a deleted schema and then its tombstones, and a restart frees no id', async () => {
  await using cluster = await startTestCluster({ settings: { 'log.cleaner.backoff.ms': 100 } })
  const registry = registryAt(cluster.brokers[0]!.bootstrap)
  await registry.register('kept', numberedSchema(1))
  await registry.register('hidden', numberedSchema(2))
  await registry.register('erased', numberedSchema(3))
  await registry.deleteSubject('hidden')
  await registry.deleteSubject('erased')
  await registry.deleteSubject('erased', { permanent: true })
  await untilStored(cluster.brokers, 'field_3')
  cluster.passTime(2 * DAY_MS)
  // This write rolls the segment.
  await registry.setCompatibility('kept', 'FULL')
  await untilStored(cluster.brokers, 'field_3', false)
  await until(async () => {
    cluster.passTime(DAY_MS)
    // Expired tombstones alone would be removed only after an hour.
    for (const level of ['NONE', 'FULL'] as const) await registry.setCompatibility('kept', level)
    const texts = await Promise.all(cluster.brokers.map(storedText))
    return texts.every((text) => text?.includes('erased') === false)
  }, 'the removal of the tombstones')
  await Promise.all(cluster.brokers.map((broker) => broker.stop()))
  await Promise.all(cluster.brokers.map((broker) => broker.restart()))
  assert.deepEqual(await registry.subjects(), ['kept'])
  assert.deepEqual(await registry.subjects({ deleted: true }), ['hidden', 'kept'])
  assert.equal(await registry.compatibility('kept'), 'FULL')
  assert.equal((await registry.schema(2)).schema, numberedSchema(2).schema)
  await assert.rejects(registry.schema(3), NOT_FOUND)
  assert.ok((await registry.register('erased', numberedSchema(4))) > 3)
})

for (const hasTopic of [true, false]) {
  const loss = hasTopic ? 'the latest schema' : 'the whole topic'
  test(`a recovery that loses ${loss} issues no id again, and the schema can be imported`, async () => {
    await using cluster = await startTestCluster()
    const [survivor, ...lost] = cluster.brokers as [TestBroker, TestBroker, TestBroker]
    const registry = registryAt(survivor.bootstrap)
    if (hasTopic) {
      await registry.register('a', numberedSchema(1))
      await untilStored([survivor], 'field_1')
    }
    cluster.cut(1)
    const lostId = await registryAt(lost[0].bootstrap).register('a', numberedSchema(2))
    await untilStored(lost.slice(0, 1), 'field_2')
    await Promise.all(lost.map((broker) => broker.stop()))
    const output = await run(survivor, 'cluster', 'recover', '--lost', '2,3', '--yes')
    if (hasTopic) assert.match(output, /schemas may be lost.*schemas may be lost.*import mode/s)
    assert.deepEqual(await registry.subjects(), hasTopic ? ['a'] : [])
    const nextId = await registry.register('b', numberedSchema(3))
    assert.ok(nextId > 1_000_000, `the next id is ${nextId}`)
    await assert.rejects(registry.schema(lostId), NOT_FOUND)
    const source = ['--data', lost[0].dataDir, '--unsafe-to-log-end']
    const exported = await runCommand(['replay', SCHEMAS_TOPIC, ...source])
    assert.match(String(exported.stdout), /field_2/, exported.stderr)
    await registry.setMode('a', 'IMPORT', { force: true })
    assert.equal(await registry.register('a', { ...numberedSchema(2), id: lostId }), lostId)
    await survivor.restart()
    assert.equal((await registry.schema(lostId)).schema, numberedSchema(2).schema)
    assert.ok((await registry.register('b', numberedSchema(4))) > nextId)
  })
}
