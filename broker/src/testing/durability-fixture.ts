/**
 * A fixture for checking that a broker survives invalid input. After each invalid request, the broker must still serve
 * all acknowledged records and accept new ones.
 */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { AdminService, FetchService, MetadataService, ProduceService, type stratalog } from '@stratalog/proto'
import { decodeBatchSync, iterateBatches } from '@stratalog/proto/records'
import { WireClient } from './clients/wire-client.ts'
import { startTestBroker, type TestBroker, type TestBrokerOptions } from './test-broker.ts'

/** Values of the records in fetched data, in order. */
export function valuesOf(data: readonly stratalog.v1.FetchData.$Properties[]): string[] {
  const values: string[] = []
  for (const { recordBatches } of data) {
    if (!recordBatches) continue
    const bytes = Buffer.from(recordBatches)
    for (const { position } of iterateBatches(bytes)) {
      const reader = decodeBatchSync(bytes, position)
      for (let record = reader.next(); record !== null; record = reader.next()) values.push(String(record.value))
    }
  }
  return values
}

/** Reads a partition from its beginning to `endOffset`. */
export async function readUpTo(client: WireClient, topic: string, endOffset: number): Promise<string[]> {
  const stream = client.stream(FetchService.fetchStream)
  stream.send({ starts: [{ handle: 1, topic, partition: 0, offset: 0, creditBytes: 1 << 20, endOffset }] })
  await stream.next((message) => {
    const failed = message.data.find((data) => data.error)
    if (failed) throw new Error(`reading ${topic} failed: ${failed.error?.message}`)
    return message.data.some((data) => data.endReached)
  }, `the end of ${topic}`)
  stream.cancel()
  return valuesOf(stream.received.flatMap((message) => message.data))
}

/** A test broker with a topic named `kept`, whose acknowledged records must never be lost. */
export class DurabilityFixture {
  readonly broker: TestBroker
  readonly client: WireClient
  readonly #acknowledged: string[] = []
  /**
   * The exclusive end offset. It exceeds the record count after restarts, because each new leader appends a control
   * batch.
   */
  #endOffset = 0

  private constructor(broker: TestBroker, client: WireClient) {
    this.broker = broker
    this.client = client
  }

  /** Starts the broker, and stops it when the test ends. */
  static async start(t: TestContext, options: TestBrokerOptions = {}): Promise<DurabilityFixture> {
    const broker = await startTestBroker(options)
    const client = new WireClient(broker.bootstrap)
    t.after(async () => {
      client[Symbol.dispose]()
      await broker[Symbol.asyncDispose]()
    })
    const kept = new DurabilityFixture(broker, client)
    await client.call(AdminService.createTopic, { name: 'kept' })
    for (let i = 0; i < 3; i++) await kept.add()
    return kept
  }

  /** Writes another record, which must be acknowledged. */
  async add(): Promise<void> {
    const value = `record ${this.#acknowledged.length}`
    const { acks } = await this.client.call(ProduceService.produceRecords, {
      topic: 'kept',
      records: [{ value: Buffer.from(value) }],
    })
    assert.equal(acks[0]?.error ?? null, null)
    const offset = acks[0]?.offset ?? -1
    assert.ok(offset >= this.#endOffset, `offset ${offset} was already assigned`)
    this.#endOffset = offset + 1
    this.#acknowledged.push(value)
  }

  /** Asserts that all acknowledged records can be read. */
  async assertReadable(): Promise<void> {
    assert.deepEqual(await readUpTo(this.client, 'kept', this.#endOffset), this.#acknowledged)
  }

  /** Asserts that no acknowledged record is lost, a new one is accepted, and the broker reports no problems. */
  async assertHealthy(): Promise<void> {
    await this.add()
    await this.assertReadable()
    const { problems } = await this.client.call(MetadataService.describeCluster, {})
    assert.deepEqual(problems, [])
  }
}
