/** Checks that the Java consumer, librdkafka and a replay agree on transactions that span objects and the local start. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { type Client, createClient } from '@stratalog/client'
import { createProducer, type Producer } from '@stratalog/producer'
import { DevCluster } from 'stratalog'
import { withRetries } from '../../../with-retries.ts'
import { installKafka, JVM_FLAGS } from '../kafka-jars.ts'
import type { Report } from '../report.ts'
import { outputOf } from '../run-process.ts'

const CLI = fileURLToPath(new URL('../../../../../deploy/bin/stratalog.mjs', import.meta.url))
const TOPIC = 'ledger'
const VALUE = Buffer.alloc(512 * 1024, 'x')
/** Each transaction is larger than an object. */
const RECORDS_PER_TRANSACTION = 40
const PAIR_COUNT = 2

export async function checkTieredTransactions(report: Report): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-tiered-'))
  try {
    const jars = await installKafka()
    const settings = { 'remote.storage.url': pathToFileURL(join(directory, 'bucket')).href }
    await using cluster = await DevCluster.start({
      brokerCount: 1,
      dataDir: join(directory, 'data'),
      basePort: 0,
      settings,
    })
    const bootstrap = String(cluster.bootstrap)
    await using client = createClient({ bootstrap })
    const committed = await writeTopic(client)
    const consoleConsumer = ['java', ...JVM_FLAGS, '-cp', jars, 'org.apache.kafka.tools.consumer.ConsoleConsumer']
    const readers = {
      "Kafka's Java consumer": [
        ...[...consoleConsumer, '--bootstrap-server', bootstrap, '--topic', TOPIC, '--partition', '0'],
        ...['--offset', 'earliest', '--isolation-level', 'read_committed', '--timeout-ms', '10000'],
        ...['--formatter-property', 'print.key=true', '--formatter-property', 'print.value=false'],
      ],
      librdkafka: [
        'kcat',
        '-C',
        '-b',
        bootstrap,
        '-t',
        TOPIC,
        '-e',
        '-X',
        'isolation.level=read_committed',
        '-f',
        '%k\n',
      ],
      'a replay': [
        ...[process.execPath, CLI, 'replay', TOPIC, '--bootstrap', bootstrap],
        // Selects nothing of the large values.
        ...['--fields', 'none', '--allow-absent-fields'],
      ],
    }
    for (const [name, command] of Object.entries(readers)) {
      await report.check(`${name} reads exactly the committed records of a tiered topic`, async () => {
        assert.deepEqual((await outputOf(command)).match(/(committed|aborted)-\d+-\d+/g), committed)
      })
    }
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

/** Leaves the local start inside the last pair of transactions. Returns the committed keys. */
async function writeTopic(client: Client): Promise<string[]> {
  const { admin } = client
  const configs = { 'remote.storage.enable': 'true', 'segment.bytes': String(4 * VALUE.length) }
  const localBytes = String(RECORDS_PER_TRANSACTION * VALUE.length)
  await admin.createTopic({
    name: TOPIC,
    partitionCount: 1,
    configs: { ...configs, 'local.retention.bytes': localBytes },
  })
  await using producer = createProducer(client)
  const keys: string[] = []
  for (let pair = 0; pair < PAIR_COUNT; pair++) keys.push(...(await writePair(producer, pair)))
  await withRetries(async () => {
    await admin.bucket.sync({ topic: TOPIC })
    const { localStartOffset, remoteEndOffset } = (await admin.bucket.describe({ topic: TOPIC })).partitions[0]!.status!
    const localCount = remoteEndOffset! - localStartOffset
    assert.ok(localCount > RECORDS_PER_TRANSACTION / 2 && localCount < 1.5 * RECORDS_PER_TRANSACTION)
  })
  return keys
}

/** Interleaves a transaction that commits with one that aborts later. Returns the committed keys. */
async function writePair(producer: Producer, pair: number): Promise<string[]> {
  const numbers = Array.from({ length: RECORDS_PER_TRANSACTION }, (_, index) => `${pair}-${index}`)
  const abort = new Error('aborted on purpose')
  const aborting = producer.transaction(async (aborted) => {
    await producer.transaction(async (committed) => {
      for (const number of numbers) {
        await committed.send({ topic: TOPIC, key: `committed-${number}`, value: VALUE })
        await aborted.send({ topic: TOPIC, key: `aborted-${number}`, value: VALUE })
      }
    })
    throw abort
  })
  await assert.rejects(aborting, abort)
  return numbers.map((number) => `committed-${number}`)
}
