/** A broker with helpers for the tests of `stratalog sql`. */
import assert from 'node:assert/strict'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { runTableWriter } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import type { ReadReport } from '../../sql/reporter.ts'
import { type CommandResult, runCommand } from '../run-command.ts'

export interface TestRecord {
  /** An object is sent as JSON. */
  readonly value: object | string | null
  /** Default 0. */
  readonly partition?: number
  readonly timestamp?: number
  readonly key?: string
}

export interface QueryResult {
  readonly rows: Record<string, unknown>[]
  readonly reads: ReadReport[]
  readonly warnings: { readonly code: string; readonly message: string }[]
}

export class SqlBroker implements AsyncDisposable {
  readonly broker: TestBroker
  readonly client: Client
  readonly directory: TemporaryDirectory = new TemporaryDirectory()

  static async start(settings: Readonly<Record<string, string>> = {}): Promise<SqlBroker> {
    return new SqlBroker(await startTestBroker({ settings }))
  }

  private constructor(broker: TestBroker) {
    this.broker = broker
    this.client = createClient({ bootstrap: broker.bootstrap })
  }

  async createTopic(
    name: string,
    records: readonly TestRecord[],
    configs: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const partitionCount = records.reduce((count, { partition = 0 }) => Math.max(count, partition + 1), 1)
    await this.client.admin.createTopic({ name, partitionCount, configs })
    await this.send(name, records)
  }

  async send(topic: string, records: readonly TestRecord[]): Promise<void> {
    await using producer = createProducer(this.client)
    await producer.sendBatch(
      records.map(({ value, ...record }) => {
        const isEncoded = value === null || typeof value === 'string' || value instanceof Uint8Array
        return { topic, partition: 0, ...record, value: isEncoded ? value : JSON.stringify(value) }
      }),
    )
  }

  syncTable(topic: string): Promise<void> {
    return runTableWriter(this.client, { topics: [topic], once: true, onIncomplete: 'ignore', parallelism: 1 })
  }

  run(...args: string[]): Promise<CommandResult> {
    return runCommand(['sql', ...args], { bootstrap: this.broker.bootstrap })
  }

  /** Runs a query that must succeed, and returns its output. */
  async text(...args: string[]): Promise<string> {
    const { status, stdout, stderr } = await this.run(...args)
    assert.equal(status, 0, `${args[0]}\n${stderr}`)
    return String(stdout)
  }

  /** Runs a query that must succeed. */
  async query(...args: string[]): Promise<QueryResult> {
    const { status, stdout, stderr } = await this.run(...args, '--output', 'jsonl', '--verbose')
    assert.equal(status, 0, `${args[0]}\n${stderr}`)
    const parse = (text: string): Record<string, unknown>[] => text.match(/.+/g)?.map((line) => JSON.parse(line)) ?? []
    const diagnostics = <Item>(name: string): Item[] => parse(stderr).flatMap((line) => (line[name] as Item) ?? [])
    return { rows: parse(String(stdout)), reads: diagnostics('read'), warnings: diagnostics('warning') }
  }

  /** Returns the values of the first column. */
  async column(...args: string[]): Promise<unknown[]> {
    return (await this.query(...args)).rows.map((row) => Object.values(row)[0])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close()
    await this.broker.close()
    this.directory[Symbol.dispose]()
  }
}

export function numbered(
  start: number,
  end: number,
  more: (n: number) => Partial<TestRecord> = () => ({}),
): TestRecord[] {
  return Array.from({ length: end - start }, (_, index) => ({ value: { n: start + index }, ...more(start + index) }))
}
