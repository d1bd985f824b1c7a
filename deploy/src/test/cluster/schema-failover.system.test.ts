/**
 * The schema registry on three broker processes, whose leader is killed during registrations. `TEST_DEPTH` multiplies
 * the kills.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import type { SchemaRegistryClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import { schemaKeyOf, schemaPrefix } from '@stratalog/registry'
import { scaled, until } from '@stratalog/test-support'
import { numberedSchema, registryAt, SCHEMAS_TOPIC } from './numbered-schemas.ts'
import { ProcessCluster } from './process-cluster.ts'

const KILL_COUNT = scaled(2)
const TOPIC = 'events'
const WRITER_INDEXES = [0, 1, 2]
const SUBJECT_COUNT = 5
/** The pause between two registrations of a writer. It leaves CPU time for a broker that is starting. */
const WRITE_PAUSE_MS = 20
const CALL_OPTIONS = { timeoutMs: 120_000 }

let cluster: ProcessCluster
/** For each broker, a client that starts there and fails over to the others. */
let registries: SchemaRegistryClient[]
/** The acknowledged id of each schema number. */
const ids = new Map<number, number>()

before(async () => {
  cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC)
})
after(() => cluster[Symbol.asyncDispose]())

function reconnect(): void {
  const addresses = cluster.brokers.map(({ address }) => address)
  registries = addresses.map((_, index) => registryAt(...addresses.slice(index), ...addresses.slice(0, index)))
}

function subjectOf(number: number): string {
  return `subject-${number % SUBJECT_COUNT}`
}

class Workload {
  producedCount = 0
  resolvedCount = 0
  isStopping = false
  #attemptCount = 0

  /** Registers schemas and produces a record with each id. Every schema is registered by two writers. */
  async write(producer: Producer, index: number): Promise<void> {
    while (!this.isStopping) {
      const number = Math.floor(this.#attemptCount++ / 2)
      const id = await registries[index]!.register(subjectOf(number), numberedSchema(number), CALL_OPTIONS)
      assert.equal(ids.get(number) ?? id, id, `schema ${number} has two ids`)
      ids.set(number, id)
      const value = Buffer.concat([schemaPrefix(id, undefined), Buffer.of(0)])
      await producer.send({ topic: TOPIC, key: `${number} ${index}`, value })
      this.producedCount++
      await delay(WRITE_PAUSE_MS)
    }
  }

  /** Resolves each record's id at the brokers that its writer did not use. */
  async read(records: AsyncIterable<{ key: Buffer | null; value: Buffer | null }>): Promise<void> {
    for await (const { key, value } of records) {
      const [number, writerIndex] = String(key).split(' ').map(Number)
      const others = registries.filter((_, index) => index !== writerIndex)
      const id = schemaKeyOf(value, [], 'value')!
      const schemas = await Promise.all(others.map((registry) => registry.schema(id, CALL_OPTIONS)))
      for (const { schema } of schemas) assert.equal(schema, numberedSchema(number!).schema)
      this.resolvedCount++
    }
  }

  async awaitProgress(): Promise<void> {
    const target = this.producedCount + 20
    await until(() => this.resolvedCount >= target, 'more resolved ids', CALL_OPTIONS.timeoutMs)
  }
}

async function killLeaders(workload: Workload): Promise<void> {
  for (let killCount = 0; killCount < KILL_COUNT && !workload.isStopping; killCount++) {
    await workload.awaitProgress()
    let leaderId: number | null = null
    await cluster.until(async () => {
      const partitions = await cluster.client.admin.describePartitions({ includeInternal: true })
      leaderId = partitions.find(({ topic }) => topic === SCHEMAS_TOPIC)?.leaderId ?? null
      return leaderId !== null
    }, 'the registry has no leader')
    await cluster.broker(leaderId!).kill()
    await workload.awaitProgress()
    await cluster.restart(leaderId!)
    await cluster.waitUntilHealthy()
    reconnect()
  }
  workload.isStopping = true
}

/** Checks that each broker has exactly the acknowledged schemas, each as one version. */
async function assertComplete(): Promise<void> {
  assert.equal(new Set(ids.values()).size, ids.size, 'an id was issued twice')
  for (const { address } of cluster.brokers) {
    const registry = registryAt(address)
    const subjects = await registry.subjects()
    const versions = await Promise.all(subjects.map((subject) => registry.versions(subject)))
    assert.equal(versions.flat().length, ids.size)
    for (const [number, id] of ids) assert.equal((await registry.schema(id)).schema, numberedSchema(number).schema)
  }
}

test('with leaders killed during registrations, no id is lost, issued twice or unknown to a consumer', async (t) => {
  reconnect()
  const workload = new Workload()
  await using producer = createProducer(cluster.client)
  await using consumer = createConsumer(cluster.client)
  const reading = workload.read(await consumer.assign({ topics: [TOPIC], from: 'earliest' }))
  const writing = WRITER_INDEXES.map((index) => workload.write(producer, index))
  try {
    await Promise.race([reading, Promise.all([...writing, killLeaders(workload)])])
    await Promise.race([reading, until(() => workload.resolvedCount === workload.producedCount)])
  } finally {
    workload.isStopping = true
  }
  await assertComplete()
  t.diagnostic(`${KILL_COUNT} kills, ${ids.size} schemas, ${workload.resolvedCount} records`)
})

test('clients cannot write to, change or delete the topic of the registry', async () => {
  const { admin } = cluster.client
  await using producer = createProducer(cluster.client)
  for (const change of [
    () => producer.send({ topic: SCHEMAS_TOPIC, key: '{"kind":"schema","id":1}', value: null }),
    () => admin.createTopic({ name: SCHEMAS_TOPIC }),
    () => admin.alterTopicConfig(SCHEMAS_TOPIC, { set: { 'cleanup.policy': 'delete' } }),
    () => admin.addPartitions(SCHEMAS_TOPIC, 2),
    () => admin.deleteRecords({ topic: SCHEMAS_TOPIC, partition: 0, beforeOffset: 1 }),
    () => admin.deleteTopic(SCHEMAS_TOPIC),
  ]) {
    await assert.rejects(change, { code: 'INVALID_TOPIC' }, String(change))
  }
})

test('after all brokers are killed, the registry is complete and continues with a greater id', async () => {
  await Promise.all(cluster.brokers.map((broker) => broker.kill()))
  await Promise.all(cluster.brokers.map(({ brokerId }) => cluster.restart(brokerId)))
  await assertComplete()
  const id = await cluster.client.schemas.register('later', { schema: '"int"' })
  assert.ok(id > Math.max(...ids.values()), `id ${id} follows all earlier ones`)
})
