/** A broker, a directory for tables, and the steps that the tests of tables share. */
import assert from 'node:assert/strict'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, type ClientOptions, createClient, SILENT_LOGGER, type TableGap } from '@stratalog/client'
import { runTableWriter, type TableEvent, type TableWriterOptions } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { InProcessTransport } from '../../embed/embed.ts'
import { runCommand } from '../run-command.ts'
import { readTableColumn } from '../table-column.ts'

const SETTINGS = { 'log.cleaner.backoff.ms': 100, 'retention.check.ms': 100, 'offsets.topic.partitions': 1 }

export class TableFixture implements AsyncDisposable {
  readonly directory: TemporaryDirectory = new TemporaryDirectory()
  readonly broker: TestBroker
  /** Without options it is an in-process client, with which a writer saves the time to start worker threads. */
  readonly client: Client

  private constructor(broker: TestBroker, options: ClientOptions | undefined) {
    this.broker = broker
    const connection = options
      ? { bootstrap: broker.bootstrap, ...options }
      : { transport: new InProcessTransport(broker.broker, true) }
    this.client = createClient({ ...connection, logger: SILENT_LOGGER })
  }

  static async start(settings: Record<string, string | number> = {}, options?: ClientOptions): Promise<TableFixture> {
    return new TableFixture(await startTestBroker({ settings: { ...SETTINGS, ...settings } }), options)
  }

  /** Creates a topic with one partition and a table, and returns the table's location. */
  async createTopic(name: string, configs: Record<string, string> = {}): Promise<string> {
    const location = this.directory.join(name)
    const table = { 'table.location': location, 'table.commit.interval.ms': '100' }
    await this.client.admin.createTopic({ name, partitionCount: 1, configs: { ...table, ...configs } })
    return location
  }

  /** Writes a JSON record for each id. */
  async produce(topic: string, ...ids: number[]): Promise<void> {
    await using producer = createProducer(this.client)
    for (const id of ids) await producer.send({ topic, key: String(id), value: JSON.stringify({ id }) })
  }

  /** Runs the CLI with arguments that are split at spaces. Returns standard output followed by standard error. */
  async run(args: string, expectedStatus = 0, input = ''): Promise<string> {
    const { status, stdout, stderr } = await runCommand(args.split(' '), { bootstrap: this.broker.bootstrap, input })
    assert.equal(status, expectedStatus, `${args}: ${stderr}`)
    return `${stdout}${stderr}`
  }

  /** Brings tables up to date. Returns the gaps that it has found. */
  async write(...topics: string[]): Promise<TableGap[]> {
    const gaps: TableGap[] = []
    const onEvent = (event: TableEvent): void => void (event.type === 'gap' && gaps.push(event.gap))
    await runTableWriter(this.client, { topics, once: true, onIncomplete: 'ignore', parallelism: 1, onEvent })
    return gaps
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close()
    await this.broker.close({ timeoutMs: 0 })
    this.directory[Symbol.dispose]()
  }
}

/** A writer that runs until it is disposed of. */
export class BackgroundWriter implements AsyncDisposable {
  readonly events: TableEvent[] = []
  readonly #controller = new AbortController()
  readonly #running: Promise<void>

  constructor(client: Client, options: TableWriterOptions) {
    const { signal } = this.#controller
    const onEvent = (event: TableEvent): void => void this.events.push(event)
    this.#running = runTableWriter(client, { parallelism: 1, ...options, signal, onEvent })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#controller.abort()
    await this.#running
  }
}

/** The column `id` of the table's rows, in ascending order. */
export async function idsAt(location: string): Promise<number[]> {
  const { values } = await readTableColumn(location, 'id')
  return values.map(Number).sort((a, b) => a - b)
}
