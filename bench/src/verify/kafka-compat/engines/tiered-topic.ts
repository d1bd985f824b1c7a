/** Checks that Kafka's Java consumer and Spark read a tiered topic that is ten times the size of each broker's disk. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { type Client, createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { startOnSmallDisks } from '../../../small-disk-cluster.ts'
import { installKafka, JVM_FLAGS } from '../kafka-jars.ts'
import type { Report } from '../report.ts'
import { outputOf } from '../run-process.ts'
import { sparkEnvironment } from './spark.ts'

const SPARK_PROGRAM = fileURLToPath(new URL('../../../../programs/engines/spark_keys.py', import.meta.url))
const TOPIC = 'history'
const PARTITION_COUNT = 2
const MEBIBYTE = 1024 * 1024
const DISK_BYTES = 256 * MEBIBYTE
const VALUE_BYTES = 64 * 1024
const RECORD_COUNT = (10 * DISK_BYTES) / VALUE_BYTES
/** About 40 MB/s. */
const WRITES = { recordCount: 64, pauseMs: 100 }
const TIMEOUT_MS = 900_000

export async function checkTieredTopic(report: Report): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-tiered-'))
  try {
    const [jars, env] = [await installKafka(), await sparkEnvironment(directory)]
    await using cluster = await startOnSmallDisks({ directory, brokerCount: 3, diskBytes: DISK_BYTES })
    await using client = createClient({ bootstrap: cluster.bootstrap })
    const written = await writeTopic(client)
    await report.check("Kafka's Java consumer reads a topic that is ten times the size of the disks", async () => {
      const formats = ['partition', 'offset', 'key'].map((field) => `print.${field}=true`).concat('print.value=false')
      const args = [
        ...['--bootstrap-server', cluster.bootstrap, '--topic', TOPIC, '--from-beginning'],
        ...['--max-messages', String(RECORD_COUNT), ...formats.flatMap((each) => ['--formatter-property', each])],
      ]
      const command = ['java', ...JVM_FLAGS, '-cp', jars, 'org.apache.kafka.tools.consumer.ConsoleConsumer', ...args]
      const output = await outputOf(command, { timeoutMs: TIMEOUT_MS })
      assert.deepEqual(rowsOf(output, /^Partition:(\d+)\tOffset:(\d+)\t(\d+)$/gm), written)
    })
    await report.check('Spark reads that topic in parallel', async () => {
      const command = ['python3', SPARK_PROGRAM, cluster.bootstrap, TOPIC, String(VALUE_BYTES)]
      const output = await outputOf(command, { cwd: directory, env, timeoutMs: TIMEOUT_MS })
      assert.deepEqual(rowsOf(output, /^row (\d+) (\d+) (\d+)$/gm), written)
    })
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

/** Returns the partition, offset and key of each record, sorted. */
async function writeTopic(client: Client): Promise<string[]> {
  const configs = {
    'remote.storage.enable': 'true',
    'local.retention.bytes': '0',
    'segment.bytes': String(8 * MEBIBYTE),
  }
  await client.admin.createTopic({ name: TOPIC, partitionCount: PARTITION_COUNT, replicationFactor: 3, configs })
  await using producer = createProducer(client)
  const rows: string[] = []
  const send = async (number: number): Promise<void> => {
    const value = Buffer.alloc(VALUE_BYTES, `${number} `)
    const { partition, offset } = await producer.send({ topic: TOPIC, key: String(number), value })
    rows.push(`${partition} ${offset} ${number}`)
  }
  for (let first = 0; first < RECORD_COUNT; first += WRITES.recordCount) {
    const sending = Array.from({ length: WRITES.recordCount }, (_, index) => send(first + index))
    await Promise.all([...sending, sleep(WRITES.pauseMs)])
  }
  return rows.sort()
}

function rowsOf(output: string, pattern: RegExp): string[] {
  return Array.from(output.matchAll(pattern), (match) => match.slice(1).join(' ')).sort()
}
