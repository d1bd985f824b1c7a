/**
 * Checks that Spark reads topics in parallel, by offset and by time, and that a streaming query survives a broker kill.
 */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Client, createClient } from '@stratalog/client'
import { COMPETITORS_DIRECTORY } from '../../../perf/competitors/install-directory.ts'
import { installPythonPackage } from '../python-packages.ts'
import type { Report } from '../report.ts'
import { outputOf } from '../run-process.ts'
import { type StratalogServer, startStratalog } from '../servers.ts'
import { BackgroundProgram } from './background-program.ts'
import { FIRST_TIMESTAMP_MS, readAll, type StoredRecord, TIMESTAMP_STEP_MS, writeNumbered } from './numbered-records.ts'
import { readDocExample } from './page-example.ts'
import { assertSameElements } from './same-elements.ts'

/** The Spark version that the examples in docs/replay.md use. */
const SPARK = 'pyspark==4.3.0'
const JVM_ARGUMENTS = "--driver-memory 600m --driver-java-options '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'"
const BATCH_RUNNER = fileURLToPath(new URL('../../../../programs/engines/spark_together.py', import.meta.url))
const TOPIC = 'flights'
const TIMEOUT_MS = 900_000
const RECORD_COUNT = 6000
const PARTITION_COUNT = 3
const SPLIT_COUNT = 8
/** The record numbers to replay by time, with an exclusive end. */
const BY_TIME_RECORD_RANGE = [1000, 4000] as const
/** The offset range to replay in each partition. */
const OFFSET_RANGE = [100, 900] as const

interface Spark {
  /** Directory of the programs from the docs, and of their output. */
  readonly directory: string
  readonly env: Readonly<Record<string, string>>
}

export async function checkSpark(report: Report): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-spark-'))
  try {
    const spark = { directory, env: await sparkEnvironment(directory) }
    for (const name of ['spark_replay.py', 'spark_follow.py']) {
      await writeFile(join(directory, name), await readDocExample('replay.md', 'python', `# ${name}`))
    }
    await using server = await startStratalog(3)
    await using client = createClient({ bootstrap: server.brokers })
    await client.admin.createTopic({ name: TOPIC, partitionCount: PARTITION_COUNT, replicationFactor: 3 })
    await runStreamingQuery(spark, server, client)
    const records = await readAll(server.brokers, TOPIC)
    const numbers = Array.from({ length: RECORD_COUNT }, (_, number) => String(number))
    const values = records.map(({ value }) => value)
    assertSameElements(values, numbers, 'the records of the topic')
    const rows = await replay(spark, server.brokers)
    await report.check('a streaming query of Spark loses and repeats nothing when a broker is killed', async () =>
      assertSameElements(rows.get('live') ?? [], records.map(lineOf), 'the files of the query'),
    )
    await report.check('Spark reads a topic in parallel, by time and by offsets, into Parquet', () =>
      checkReplays(directory, rows, records),
    )
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

/**
 * Returns the environment variables for Spark's programs. They select two cores and a small heap, and keep the
 * downloaded Kafka connector for later runs.
 */
export async function sparkEnvironment(
  directory: string,
  requirement: string = SPARK,
): Promise<Record<string, string>> {
  const settings = {
    'spark.jars.ivy': join(COMPETITORS_DIRECTORY, 'ivy'),
    // Spark already includes these.
    'spark.jars.excludes': 'org.apache.hadoop:hadoop-client-api,org.apache.hadoop:hadoop-client-runtime',
    'spark.ui.enabled': 'false',
    'spark.driver.bindAddress': '127.0.0.1',
    'spark.driver.host': '127.0.0.1',
    'spark.sql.shuffle.partitions': '2',
    'spark.local.dir': directory,
  }
  const confs = Object.entries(settings).map(([name, value]) => `--conf ${name}=${value}`)
  return {
    PYTHONPATH: await installPythonPackage(requirement),
    PYSPARK_SUBMIT_ARGS: `--master local[2] ${JVM_ARGUMENTS} ${confs.join(' ')} pyspark-shell`,
  }
}

/** Runs a streaming query that continues while the leader of a partition is killed. */
async function runStreamingQuery(spark: Spark, { brokers, cluster }: StratalogServer, client: Client): Promise<void> {
  await writeNumbered(client, TOPIC, 0, RECORD_COUNT / 2)
  const source = [`kafka.bootstrap.servers=${brokers}`, `subscribe=${TOPIC}`, 'startingOffsets=earliest']
  const command = ['python3', 'spark_follow.py', 'live', ...source]
  await using query = new BackgroundProgram(command, { cwd: spark.directory, env: spark.env })
  const positions = Array.from({ length: PARTITION_COUNT }, (_, partition) => ({ topic: TOPIC, partition }))
  const waitUntilAllWritten = () =>
    query.waitUntil('it has written all records', async () => {
      const finished = await finishedOffsets(join(spark.directory, 'live.checkpoint'))
      const ends = await client.admin.listOffsets(positions.map((each) => ({ ...each, position: 'latest' })))
      return ends.every(({ partition, visibleEnd }) => finished[partition] === visibleEnd)
    })
  await waitUntilAllWritten()
  const [description] = await client.admin.describeTopics([TOPIC])
  await cluster.broker(description?.partitions[0]?.leaderId ?? Number.NaN).kill()
  await writeNumbered(client, TOPIC, RECORD_COUNT / 2, RECORD_COUNT)
  await waitUntilAllWritten()
}

/** The options of each replay, by output directory. */
const REPLAYS: Readonly<Record<string, readonly string[]>> = {
  all: [`minPartitions=${SPLIT_COUNT}`],
  'by-time': [
    `startingTimestamp=${timeOf(BY_TIME_RECORD_RANGE[0])}`,
    `endingTimestamp=${timeOf(BY_TIME_RECORD_RANGE[1])}`,
  ],
  'by-offset': [
    `startingOffsets=${formatOffsetsOption(OFFSET_RANGE[0])}`,
    `endingOffsets=${formatOffsetsOption(OFFSET_RANGE[1])}`,
  ],
}

/**
 * Runs the replays. Returns the rows of each output directory, including that of the streaming query. Rows have the
 * format of {@link lineOf}.
 */
async function replay({ directory, env }: Spark, brokers: string): Promise<Map<string, string[]>> {
  const source = [`kafka.bootstrap.servers=${brokers}`, `subscribe=${TOPIC}`]
  const runs = Object.entries(REPLAYS).map(([name, options]) => ['spark_replay.py', name, ...source, ...options])
  const rows = new Map<string, string[]>(['live', ...Object.keys(REPLAYS)].map((name) => [name, []]))
  const input = JSON.stringify({ runs, folders: [...rows.keys()] })
  const output = await outputOf(['python3', BATCH_RUNNER], { cwd: directory, env, input, timeoutMs: TIMEOUT_MS })
  for (const [, name = '', row = ''] of output.matchAll(/^row (\S+) (.*)$/gm)) rows.get(name)?.push(row)
  return rows
}

async function checkReplays(
  directory: string,
  rows: ReadonlyMap<string, readonly string[]>,
  records: readonly StoredRecord[],
): Promise<void> {
  const expected = {
    all: records,
    'by-time': records.filter(
      ({ timestamp }) => timestamp >= timeOf(BY_TIME_RECORD_RANGE[0]) && timestamp < timeOf(BY_TIME_RECORD_RANGE[1]),
    ),
    'by-offset': records.filter(({ offset }) => offset >= OFFSET_RANGE[0] && offset < OFFSET_RANGE[1]),
  }
  for (const [name, part] of Object.entries(expected)) assertSameElements(rows.get(name) ?? [], part.map(lineOf), name)
  const files = (await readdir(join(directory, 'all'))).filter((name) => name.endsWith('.parquet'))
  if (files.length < SPLIT_COUNT) throw new Error(`the topic was read in ${files.length} parts, not ${SPLIT_COUNT}`)
}

/** Returns the offset up to which the query's completed micro-batches have read each partition. */
async function finishedOffsets(checkpoint: string): Promise<Record<string, number>> {
  const microBatchIds = (await readdir(join(checkpoint, 'commits'))).filter((name) => /^\d+$/.test(name)).map(Number)
  const lines = (await readFile(join(checkpoint, 'offsets', String(Math.max(...microBatchIds))), 'utf8'))
    .trim()
    .split('\n')
  return (JSON.parse(lines.at(-1) ?? '') as Record<string, Record<string, number>>)[TOPIC] ?? {}
}

function timeOf(number: number): number {
  return FIRST_TIMESTAMP_MS + number * TIMESTAMP_STEP_MS
}

/** Formats the same offset for every partition, as Spark's options expect it. */
function formatOffsetsOption(offset: number): string {
  const partitions = Array.from({ length: PARTITION_COUNT }, (_, partition) => [partition, offset])
  return JSON.stringify({ [TOPIC]: Object.fromEntries(partitions) })
}

function lineOf({ partition, offset, value }: StoredRecord): string {
  return `${partition} ${offset} ${value}`
}
