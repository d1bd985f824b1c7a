/**
 * Plain records on three broker processes: any broker accepts and serves records of all partitions, also when a leader
 * is killed.
 */
import assert from 'node:assert/strict'
import { after, before, beforeEach, describe, it } from 'node:test'
import { WireClient } from '@stratalog/broker/testing'
import { FetchService, ProduceService, stratalog } from '@stratalog/proto'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'
const PARTITIONS = [0, 1, 2]
const EARLIEST = stratalog.v1.OffsetAnchor.OFFSET_ANCHOR_EARLIEST

type Json = Readonly<Record<string, unknown>>
type Query = stratalog.v1.RecordQuery.$Properties

/** A program that knows one broker and nothing of leaders. */
class Reader {
  readonly values: string[] = []
  readonly #client: WireClient
  #queries: Query[] = PARTITIONS.map((partition) => ({ topic: TOPIC, partition, anchor: EARLIEST }))

  constructor(client: WireClient) {
    this.#client = client
  }

  /** @returns errors that cannot be retried. */
  async readUntil(count: number): Promise<void> {
    while (this.values.length < count) {
      const request = { partitions: this.#queries, maxWaitMs: 10_000, maxRecords: 50 }
      const { partitions } = await this.#client.call(FetchService.fetchRecords, request)
      this.#queries = partitions.map(({ topic, partition, error, nextOffset, records }, place) => {
        if (error) assert.ok(error.retriable, error.message ?? '')
        for (const { value } of records ?? []) this.values.push(Buffer.from(value!).toString())
        return error ? this.#queries[place]! : { topic: topic!, partition: partition!, offset: nextOffset! }
      })
    }
  }
}

describe('one cluster', () => {
  let cluster: ProcessCluster
  before(async () => {
    cluster = await ProcessCluster.start()
  })
  after(() => cluster[Symbol.asyncDispose]())
  beforeEach(() => cluster.waitUntilHealthy())

  it('over HTTP, too, each broker writes, finds and shows the records of all partitions', async () => {
    const topic = 'over-http'
    await cluster.createTopic(topic)
    await cluster.waitUntilHealthy()
    for (const [turn, { address }] of cluster.brokers.entries()) {
      const ask = async (path: string, init: RequestInit = {}): Promise<Json> => {
        const response = await fetch(`http://${address}/v1/topics/${topic}/${path}`, init)
        const body = (await response.json()) as Json
        assert.ok(response.ok || init.method === 'POST', JSON.stringify(body))
        return body
      }
      const values = PARTITIONS.map((partition) => ({ partition, value: { turn, partition } }))
      const offsets: number[] = []
      await cluster.until(async () => {
        // Leaders are still moving to the preferred replicas; resend the affected records.
        const missing = values.filter(({ partition }) => offsets[partition] === undefined)
        const body = JSON.stringify({ records: missing })
        const written = (await ask('records', { method: 'POST', body }))['records'] as Json[]
        for (const { partition, offset } of written) if (typeof offset === 'number') offsets[Number(partition)] = offset
        return written.every(({ error }) => error === undefined)
      }, 'not all records are written')
      const { records, cursor, problems } = await ask(`search?filter=turn%3D${turn}`)
      const found = (records as Json[]).map(({ partition, offset }) => [partition, offset])
      assert.deepEqual([cursor, problems], [null, []])
      for (const partition of PARTITIONS) {
        assert.ok(found.some(([each, offset]) => each === partition && offset === offsets[partition]))
      }
      for (const partition of PARTITIONS) {
        const details = await ask(`partitions/${partition}/records/${offsets[partition]}`)
        assert.equal((details['record'] as Json)['value'], JSON.stringify(values[partition]!.value))
      }
      const { counts } = await ask('activity?parts=1')
      assert.ok((counts as number[])[0]! >= 3 * (turn + 1))
    }
  })

  it('one broker accepts records for all partitions, and returns the position of each', async () => {
    const topic = 'placed'
    await cluster.createTopic(topic)
    await cluster.waitForPreferredLeaders()
    for (const { address } of cluster.brokers) {
      using client = new WireClient(address)
      const records = Array.from({ length: 30 }, (_, i) => ({
        key: Buffer.from(`key ${i}`),
        value: Buffer.from(address),
      }))
      const { acks } = await client.call(ProduceService.produceRecords, { topic, records })
      assert.deepEqual(
        acks.filter(({ error }) => error),
        [],
      )
      assert.deepEqual(new Set(acks.map(({ partition }) => partition)), new Set(PARTITIONS))
      const [first] = acks
      const partitions = [{ topic, partition: first!.partition!, offset: first!.offset! }]
      const { partitions: found } = await client.call(FetchService.fetchRecords, { partitions, maxRecords: 1 })
      const [record] = found[0]!.records!
      assert.deepEqual([String(record!.key), record!.timestampMs], ['key 0', first!.timestampMs])
    }
  })

  it('one broker serves the records of all leaders exactly once while a leader is killed', async () => {
    await cluster.createTopic(TOPIC)
    await cluster.waitUntilHealthy()
    const { brokers } = cluster
    const clients = brokers.map(({ address }) => new WireClient(address))
    try {
      await cluster.send(TOPIC, 300)
      const readers = clients.map((client) => new Reader(client))
      await Promise.all(readers.map((reader) => reader.readUntil(300)))
      // All wait now, for records that another broker gets.
      const waiting = readers.map((reader) => reader.readUntil(303))
      await cluster.send(TOPIC, 3)
      await Promise.all(waiting)
      const leader = await cluster.client.metadata.leader(TOPIC, 0)
      const killed = brokers.findIndex(({ address }) => address.endsWith(`:${leader.port}`))
      await brokers[killed]!.kill()
      const others = readers.filter((_, i) => i !== killed).map((reader) => reader.readUntil(333))
      await cluster.send(TOPIC, 30)
      await Promise.all(others)
      const [survivor] = readers.filter((_, i) => i !== killed)
      assert.equal(new Set(survivor!.values).size, 333)
      assert.equal(survivor!.values.length, 333)
    } finally {
      for (const client of clients) client[Symbol.dispose]()
    }
  })
})
