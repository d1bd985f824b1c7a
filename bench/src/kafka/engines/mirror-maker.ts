/** MirrorMaker 2, configured as docs/kafka-migration.md says, copies a topic and the offsets of groups from Apache Kafka and back. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClient } from '@stratalog/client'
import { type EachMessagePayload, Kafka, logLevel } from 'kafkajs'
import type { Report } from '../report.ts'
import { startReference, startStratalog } from '../servers.ts'
import { BackgroundProgram } from './background-program.ts'
import { installConnect, javaCommand } from './java-programs.ts'
import { FIRST_TIMESTAMP_MS, readAll, STEP_MS } from './numbered-records.ts'
import { pageExample } from './page-example.ts'
import { sameElements } from './same-elements.ts'

/** Names of the example. */
const TOPIC = 'orders'
const [FAST_GROUP, SLOW_GROUP] = ['billing', 'audit']
const PARTITION_COUNT = 3
/** In each partition. */
const RECORD_COUNT = 1000
/** Where the slow group is in each partition. */
const SLOW_OFFSET = 400
/** Four years: Kafka deletes older records at once. */
const RETENTION_MS = '123456789000'

interface Setup {
  readonly folder: string
  readonly jars: string
  readonly kafka: string
  readonly stratalog: string
}

export async function checkMirrorMaker(report: Report): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'stratalog-mirror-'))
  try {
    const jars = await installConnect()
    await using kafka = await startReference()
    await using stratalog = await startStratalog(3)
    const setup = { folder, jars, kafka: kafka.brokers, stratalog: stratalog.brokers }
    const records = await writeOrders(kafka.brokers)
    await report.check('MirrorMaker 2 copies a topic and the offsets of its groups from Apache Kafka', () =>
      movesIn(setup, records),
    )
    await report.check('MirrorMaker 2 copies them back', () => movesBack(setup, records))
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** @returns lines PARTITION TIMESTAMP KEY VALUE. */
async function writeOrders(brokers: string): Promise<string[]> {
  const messages = Array.from({ length: PARTITION_COUNT * RECORD_COUNT }, (_, number) => ({
    partition: number % PARTITION_COUNT,
    timestamp: String(FIRST_TIMESTAMP_MS + number * STEP_MS),
    key: `key-${number % 100}`,
    value: String(number),
  }))
  const kafka = clientOf(brokers)
  const [admin, producer] = [kafka.admin(), kafka.producer()]
  await Promise.all([admin.connect(), producer.connect()])
  try {
    const configEntries = [{ name: 'retention.ms', value: RETENTION_MS }]
    await admin.createTopics({ topics: [{ topic: TOPIC, numPartitions: PARTITION_COUNT, configEntries }] })
    await producer.send({ topic: TOPIC, messages })
    for (const [groupId, offset] of [
      [FAST_GROUP, RECORD_COUNT],
      [SLOW_GROUP, SLOW_OFFSET],
    ] as const) {
      const partitions = Array.from({ length: PARTITION_COUNT }, (_, partition) => ({ partition, offset: `${offset}` }))
      await admin.setOffsets({ groupId, topic: TOPIC, partitions })
    }
  } finally {
    await Promise.all([admin.disconnect(), producer.disconnect()])
  }
  return messages.map(({ partition, timestamp, key, value }) => [partition, timestamp, key, value].join(' '))
}

async function movesIn(setup: Setup, records: readonly string[]): Promise<void> {
  const { stratalog } = setup
  await mirror(setup, stratalog, (text) => text)
  await hasCopied(stratalog, records)
  await using client = createClient({ bootstrap: stratalog })
  const retention = (await client.admin.describeTopicConfig(TOPIC)).find(({ key }) => key === 'retention.ms')
  if (retention?.value !== RETENTION_MS) throw new Error(`the copy has a retention.ms of ${retention?.value}`)
}

async function hasCopied(stratalog: string, records: readonly string[]): Promise<void> {
  const copied = await readAll(stratalog, TOPIC)
  const lines = copied.map(({ partition, timestamp, key, value }) => [partition, timestamp, key, value].join(' '))
  sameElements(lines, records, 'the copied records')
}

/** The topic is deleted in Kafka first, as the page says. */
async function movesBack(setup: Setup, records: readonly string[]): Promise<void> {
  const { kafka } = setup
  const admin = clientOf(kafka).admin()
  await admin.connect()
  await admin.deleteTopics({ topics: [TOPIC] })
  await admin.disconnect()
  // The reference has one node.
  const names = ['config.storage', 'offset.storage', 'status.storage', 'checkpoints.topic', 'offset-syncs.topic']
  const copies = names.map((name) => `${name}.replication.factor = 1\n`).join('')
  await mirror(
    setup,
    kafka,
    (text) =>
      text.replace('kafka->stratalog.enabled', 'stratalog->kafka.enabled').replace('factor = 3', 'factor = 1') + copies,
  )
  sameElements(await readFromKafka(kafka, records.length), records, 'the records that were copied back')
}

/**
 * Runs MirrorMaker 2 until the target has the topic and the offsets of both groups: the end for the one without lag, and for the other
 * one an offset that skips nothing.
 *
 * @param change of the page's configuration
 */
async function mirror(setup: Setup, target: string, change: (text: string) => string): Promise<void> {
  const { folder, jars, kafka, stratalog } = setup
  const text = (await pageExample('kafka-migration.md', 'properties', '# mirror.properties'))
    .replace('kafka.example:9092', kafka)
    .replace('127.0.0.1:9400', stratalog)
  await writeFile(join(folder, 'mirror.properties'), change(text))
  const command = javaCommand(jars, 'org.apache.kafka.connect.mirror.MirrorMaker', 'mirror.properties')
  const admin = clientOf(target).admin()
  await admin.connect()
  try {
    await using program = new BackgroundProgram(command, { cwd: folder })
    const haveAll = (partitions: readonly { readonly offset: string }[], isRight: (offset: number) => boolean) =>
      partitions.length === PARTITION_COUNT && partitions.every(({ offset }) => isRight(Number(offset)))
    const offsetsOf = async (groupId: string) =>
      (await admin.fetchOffsets({ groupId, topics: [TOPIC] })).flatMap(({ partitions }) => partitions)
    await program.until('the topic was copied', async () =>
      haveAll(await admin.fetchTopicOffsets(TOPIC), (offset) => offset === RECORD_COUNT),
    )
    await program.until('a group without lag had its offsets', async () =>
      haveAll(await offsetsOf(FAST_GROUP), (offset) => offset === RECORD_COUNT),
    )
    await program.until('a group with a lag had offsets that skip nothing', async () =>
      haveAll(await offsetsOf(SLOW_GROUP), (offset) => offset >= 0 && offset <= SLOW_OFFSET),
    )
  } finally {
    await admin.disconnect()
  }
}

/** @returns lines PARTITION TIMESTAMP KEY VALUE. */
async function readFromKafka(brokers: string, count: number): Promise<string[]> {
  const consumer = clientOf(brokers).consumer({ groupId: 'checker' })
  const lines: string[] = []
  await consumer.connect()
  try {
    await consumer.subscribe({ topic: TOPIC, fromBeginning: true })
    await new Promise<void>((resolve, reject) => {
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
      const eachMessage = async ({ partition, message }: EachMessagePayload) => {
        lines.push([partition, message.timestamp, message.key, message.value].join(' '))
        if (lines.length >= count) resolve()
      }
      consumer.run({ eachMessage }).catch(reject)
    })
  } finally {
    await consumer.disconnect()
  }
  return lines
}

function clientOf(brokers: string): Kafka {
  return new Kafka({ brokers: brokers.split(','), logLevel: logLevel.NOTHING, requestTimeout: 120_000 })
}
