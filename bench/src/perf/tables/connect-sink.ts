/** Runs Apache Iceberg's sink in a standalone Kafka Connect worker, and measures it. */
import { randomUUID } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from '@stratalog/broker/free-ports'
import { summarizeTable, type TableMetadata } from '@stratalog/iceberg'
import { CLIENT_FLAGS, logConfigurationFlag, writeLogConfiguration } from '../competitors/kafka/jvm.ts'
import { renderProperties } from '../competitors/kafka/node-properties.ts'
import { ServerGroup } from '../competitors/server-group.ts'
import { readProcessStats } from '../host-usage/process-stats.ts'
import { MS_PER_SECOND } from '../scenarios/scenario.ts'
import {
  CONNECTOR_NAME,
  connectorSettings,
  installSink,
  type SinkOptions,
  sinkTableLocation,
  workerSettings,
} from './connect-settings.ts'
import { TableDirectory } from './table-directory.ts'
import type { BackfillUsage } from './writer-process.ts'

interface ConnectorStatus {
  readonly tasks: readonly { readonly state: string }[]
}

const MAIN_CLASS = 'org.apache.kafka.connect.cli.ConnectStandalone'
const WORKER = 'worker'
const POLL_MS = 100
const WAIT_TIMEOUT_MS = 180_000
const FATAL_LOG_LINE = /Task is being killed|Stopping (after connector|due to) error/
const LOG_TAIL_CHARS = 4000

export class ConnectSink implements AsyncDisposable {
  readonly table: TableDirectory
  readonly #options: SinkOptions
  readonly #logPath: string
  readonly #servers = new ServerGroup()
  #restUrl = ''

  constructor(options: SinkOptions) {
    this.table = new TableDirectory(sinkTableLocation(options))
    this.#options = options
    this.#logPath = join(options.directory, 'worker.log')
  }

  /** Creates the table with the schema and the partitioning of `model`, and starts the worker. */
  async start(model: TableMetadata): Promise<void> {
    const { directory } = this.#options
    const classPath = await installSink()
    const port = (await freePorts(1))[0]!
    this.#restUrl = `http://127.0.0.1:${port}`
    await createEmptyTable(this.table.location, model)
    await writeLogConfiguration(directory)
    const files = {
      'worker.properties': workerSettings(this.#options, this.#restUrl),
      'connector.properties': connectorSettings(this.#options),
    }
    for (const [name, settings] of Object.entries(files)) {
      await writeFile(join(directory, name), renderProperties(settings))
    }
    const args = [...CLIENT_FLAGS, logConfigurationFlag(directory), '-cp', classPath, MAIN_CLASS, ...Object.keys(files)]
    await this.#servers.start({ [WORKER]: { command: 'java', args, directory, logPath: this.#logPath, port } })
  }

  /** Pauses the tasks once the table has `rowCount` rows. They stay members of their consumer group. */
  async pauseAt(rowCount: number): Promise<void> {
    await this.#untilRowCount(rowCount)
    await this.#request('PUT', 'pause')
    await this.#until('pause', async () => {
      const { tasks } = (await (await this.#request('GET', 'status')).json()) as ConnectorStatus
      return tasks.filter(({ state }) => state === 'PAUSED').length === this.#options.taskCount
    })
  }

  /** Resumes the tasks, measures them until the table has `rowCount` rows, and kills the worker. */
  async finishAt(rowCount: number): Promise<BackfillUsage> {
    const pid = this.#servers.pids()[WORKER]!
    const startCpuSeconds = readProcessStats(pid).cpuSeconds
    await this.#request('PUT', 'resume')
    const startMs = performance.now()
    await this.#untilRowCount(rowCount)
    const seconds = (performance.now() - startMs) / MS_PER_SECOND
    const { cpuSeconds, peakRssBytes } = readProcessStats(pid)
    await this.#servers.kill(WORKER)
    return { seconds, cpuSeconds: cpuSeconds - startCpuSeconds, peakRssBytes }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#servers[Symbol.asyncDispose]()
    await this.table[Symbol.asyncDispose]()
  }

  #untilRowCount(rowCount: number): Promise<void> {
    const isReached = async (): Promise<boolean> => summarizeTable(await this.table.head()).rowCount >= rowCount
    return this.#until(`commit ${rowCount} rows`, isReached)
  }

  async #until(goal: string, isReached: () => Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + WAIT_TIMEOUT_MS
    while (!(await isReached())) {
      // Reading the log costs the worker no CPU time, unlike a status request.
      const log = await readFile(this.#logPath, 'utf8')
      if (FATAL_LOG_LINE.test(log) || performance.now() > deadlineMs) {
        throw new Error(`the sink did not ${goal}; its log ends with:\n${log.slice(-LOG_TAIL_CHARS)}`)
      }
      await sleep(POLL_MS)
    }
  }

  async #request(method: string, action: string): Promise<Response> {
    const response = await fetch(`${this.#restUrl}/connectors/${CONNECTOR_NAME}/${action}`, { method })
    if (!response.ok) throw new Error(`Kafka Connect rejected the ${action} request: ${await response.text()}`)
    return response
  }
}

/** The sink cannot create this table itself, because it infers a number from the `_timestamp` of a JSON record. */
async function createEmptyTable(location: string, model: TableMetadata): Promise<void> {
  const metadata = {
    ...model,
    'table-uuid': randomUUID(),
    location,
    properties: { 'write.parquet.compression-codec': 'zstd', 'write.parquet.compression-level': '3' },
    'last-sequence-number': 0,
    'current-snapshot-id': undefined,
    snapshots: [],
    refs: {},
    'snapshot-log': [],
    'metadata-log': [],
  }
  await mkdir(join(location, 'metadata'), { recursive: true })
  await writeFile(join(location, 'metadata/v1.metadata.json'), JSON.stringify(metadata))
  await writeFile(join(location, 'metadata/version-hint.text'), '1')
}
