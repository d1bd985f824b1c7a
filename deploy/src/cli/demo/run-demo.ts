/**
 * `stratalog demo`, which `npm start` runs: starts a cluster, writes and reads real records, and prints the throughput
 * and commands to try.
 */

import { resolve } from 'node:path'
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { createConsumer, createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { fallbackOn, formatCount } from '@stratalog/proto'
import { delay } from '@stratalog/proto/waiting'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { DevCluster } from '../cluster/dev-cluster.ts'
import { superviseUntilShutdown } from '../cluster/run-dev.ts'
import { formatPartitions } from '../group/partition-selection.ts'
import { ignoreOutputErrors } from '../output/closed-output.ts'
import { formatBytes, formatDuration, formatRate } from '../output/quantity.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { FLIGHTS_GROUP, FlightReaders, type MemberSummary, type ReadResult } from './flight-readers.ts'
import { FLIGHT_COUNT, readFlights } from './flights.ts'
import { FLIGHTS_TOPIC, type LoadResult, loadFlights } from './load-flights.ts'

const DEPARTURES_TOPIC = 'departures'
const GROUP = 'departure-board'
const QUEUE = 'delay-notices'
const RETENTION_MS = String(3_600_000)
const STEP_MS = 1000
/** The rate swings between 10 and 130 records per second in about six minutes. */
const [RATE_MEAN, RATE_SWING, SWING_MS] = [70, 60, 60_000]
const NOTICE_DELAY_MINUTES = 120
const CLOSE_TIMEOUT_MS = 2000

/** One broker for each replica of a partition. */
const BROKER_COUNT = 3
const DEFAULT_BOOTSTRAP = '127.0.0.1:9400,127.0.0.1:9401,127.0.0.1:9402'

interface DemoOptions {
  readonly data: string
  readonly port: number
}

/**
 * Errors: broker startup errors (`PORT_IN_USE`, `DATA_DIRECTORY_IN_USE`, ...); `UNHEALTHY` for a wrong record count.
 */
export async function runDemo(options: DemoOptions): Promise<void> {
  ignoreOutputErrors()
  const shutdown = new ShutdownSignal()
  await using cluster = await startCluster(options)
  for (const { brokerId, address, dataDir, logPath } of cluster.brokers) {
    printLine(`broker ${brokerId} serves at ${address} (data ${dataDir}, log ${logPath})`)
  }
  try {
    await using client = createClient({ bootstrap: cluster.bootstrap, clientId: 'stratalog-demo' })
    printLoadResult(await loadFlights(client, shutdown.signal))
    await using readers = await FlightReaders.join(cluster.bootstrap, shutdown.signal)
    printReadResult(await readers.readAll(client.admin, shutdown.signal))
    printNextSteps(cluster.bootstrap)
    readers.failed.catch((error: Error) => {
      if (!shutdown.signal.aborted) printLine(`a member of group ${FLIGHTS_GROUP} has failed: ${error.message}`)
    })
    const departures = runDepartures(cluster.bootstrap, options.data, shutdown.signal).catch((error: Error) => {
      if (!shutdown.signal.aborted) printLine(`the live records of ${DEPARTURES_TOPIC} have stopped: ${error.message}`)
    })
    await superviseUntilShutdown(cluster, shutdown, 'table')
    await departures
  } catch (error) {
    if (shutdown.signal.aborted) return
    throw error
  }
  printLine('stopping; the data is kept')
}

async function startCluster(options: DemoOptions): Promise<DevCluster> {
  try {
    return await DevCluster.start({ brokerCount: BROKER_COUNT, dataDir: options.data, basePort: options.port })
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && /_IN_USE$/.test(String(error.code)))) throw error
    printLine(
      'another demo or broker seems to be running; to start a second one: npm start -- --port 9500 --data ./data-2',
    )
    throw error
  }
}

function printLoadResult(result: LoadResult): void {
  const { created, partitionCount, sentCount, bytes, durationMs, durability } = result
  if (created) printLine(`created topic ${FLIGHTS_TOPIC} with ${partitionCount} partitions`)
  if (sentCount === 0) {
    printLine(`topic ${FLIGHTS_TOPIC} is already loaded: nothing was sent`)
    return
  }
  const noun = sentCount === FLIGHT_COUNT ? 'flights' : 'flights that an earlier run did not load'
  const rate = formatRate(sentCount, bytes, durationMs)
  printLine(`loaded ${formatCount(sentCount)} ${noun} (key = origin) in ${formatDuration(durationMs)}: ${rate}`)
  printLine(`every record was acknowledged as ${durability}`)
}

function printReadResult(result: ReadResult): void {
  const { recordCount, bytes, durationMs, duplicateCount, resumed, members, samples } = result
  if (duplicateCount > 0 || (!resumed && recordCount < FLIGHT_COUNT)) {
    const count = `${formatCount(recordCount)} of ${formatCount(FLIGHT_COUNT)} flights were read back`
    const message = duplicateCount > 0 ? `${count}, ${formatCount(duplicateCount)} of them duplicates` : `only ${count}`
    throw new CommandError(
      'UNHEALTHY',
      message,
      `this is a bug: please report it with the brokers' logs`,
      EXIT_STATUS.failure,
    )
  }
  const group = `group ${FLIGHTS_GROUP}, two members,`
  const rate = formatRate(recordCount, bytes, durationMs)
  const amount = `${formatCount(recordCount)}${resumed ? ' more' : ''}, ${formatBytes(bytes)}`
  if (recordCount === 0) printLine(`${group} resumes from its committed offsets: it has already read everything\n`)
  else printLine(`${group} read ${amount}, in ${formatDuration(durationMs)}: ${rate}; no duplicates\n`)
  const columns: readonly Column<MemberSummary>[] = [
    leftColumn('MEMBER', ({ name }) => name),
    leftColumn('PARTITIONS', ({ partitions }) => formatPartitions(partitions)),
    rightColumn('RECORDS', ({ recordCount: count }) => formatCount(count)),
  ]
  printLine(renderTable(columns, members))
  if (samples.length > 0) printLine(`some of them:\n${samples.map((line) => `  ${line}`).join('\n')}\n`)
}

function printNextSteps(bootstrap: string): void {
  const bootstrapOption = bootstrap === DEFAULT_BOOTSTRAP ? '' : ` --bootstrap ${bootstrap}`
  printLine(`both members keep running, and the topic ${DEPARTURES_TOPIC} feeds a group, a queue and a table
see them in a browser: http://${bootstrap.split(',')[0]}/
or inspect and join the group from another terminal:
  npx stratalog group describe ${FLIGHTS_GROUP} --watch${bootstrapOption}
  npx stratalog consume ${FLIGHTS_TOPIC} --group ${FLIGHTS_GROUP} --follow${bootstrapOption}
  npx stratalog consume ${FLIGHTS_TOPIC} --group my-group --count 5 --format '%p@%o %k %v\\n'${bootstrapOption}
  npx stratalog sql "select origin, count(*), avg(delay) from ${FLIGHTS_TOPIC} group by 1 order by 2 desc limit 5"${bootstrapOption}
  echo hello | npx stratalog produce ${FLIGHTS_TOPIC}${bootstrapOption}
  npx stratalog topic describe ${FLIGHTS_TOPIC}${bootstrapOption}
npx takes seconds in a checkout; node_modules/.bin/stratalog is the same command without it
stop with Ctrl-C; the data is kept`)
}

function printLine(line: string): void {
  writeOutput(`${line}\n`)
}

/**
 * The demo's live workload: dozens of departures per second, a group that reads them, a queue of delay notices, and a table.
 * Retention bounds all of it.
 * Runs until the signal aborts, or something fails. Always rejects.
 */
async function runDepartures(bootstrap: string, dataDir: string, stop: AbortSignal): Promise<void> {
  // Warnings about redeliveries would only disturb the demo's output.
  await using client = createClient({ bootstrap, clientId: GROUP, logger: SILENT_LOGGER })
  const ended = new AbortController()
  const signal = AbortSignal.any([stop, ended.signal])
  // A re-created topic needs a location of its own.
  await createTopic(client, resolve(dataDir, 'tables', `${DEPARTURES_TOPIC}-${Date.now()}`), signal)
  const [producer, consumer, notices] = [createProducer(client), createConsumer(client), createQueue(client, QUEUE)]
  const produce = async (): Promise<never> => {
    const flights = await readFlights()
    for (let next = 0; ; await delay(STEP_MS, signal)) {
      const length = Math.round(RATE_MEAN + RATE_SWING * Math.sin(Date.now() / SWING_MS))
      const records = Array.from({ length }, () => ({ topic: DEPARTURES_TOPIC, ...flights[next++ % flights.length]! }))
      await producer.sendBatch(records, { signal })
    }
  }
  const board = consumer.run({
    group: GROUP,
    topics: [DEPARTURES_TOPIC],
    from: 'earliest',
    sessionTimeoutMs: 6000,
    closeTimeoutMs: CLOSE_TIMEOUT_MS,
    onError: 'skip',
    signal,
    handler: async ({ value }) => {
      const flight: { delay: number } = JSON.parse(String(value))
      if (flight.delay >= NOTICE_DELAY_MINUTES) await notices.put(flight, { delayMs: 10 * STEP_MS, signal })
    },
  })
  try {
    await Promise.all([produce(), board, notices.run({ signal, handler: () => delay(STEP_MS / 2) })])
  } finally {
    ended.abort()
    await Promise.allSettled([producer, consumer, notices].map((each) => each.close({ timeoutMs: CLOSE_TIMEOUT_MS })))
  }
}

async function createTopic(client: Client, tableLocation: string, signal: AbortSignal): Promise<void> {
  const configs = {
    'retention.ms': RETENTION_MS,
    'segment.ms': '600000',
    'table.location': tableLocation,
    'table.commit.interval.ms': '20000',
    'table.retention.ms': RETENTION_MS,
    'table.snapshot.retention.ms': '600000',
  }
  await client.admin
    .createTopic({ name: DEPARTURES_TOPIC, partitionCount: 3, configs }, { signal })
    .catch(fallbackOn('TOPIC_ALREADY_EXISTS', null))
}
