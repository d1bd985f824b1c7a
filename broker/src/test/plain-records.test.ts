/** Reading without a client library: the records of FetchRecords are those that were written, wherever a request ends. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { AdminService, FetchService, ProduceService, StratalogError, stratalog } from '@stratalog/proto'
import { type CompressionName, crc32c, RecordBatchBuilder } from '@stratalog/proto/records'
import { completes, NEVER_MS, until } from '@stratalog/test-support'
import { WireClient } from '../testing/clients/wire-client.ts'
import { startTestBroker, type TestBroker } from '../testing/test-broker.ts'

type Part = stratalog.v1.PartitionRecords.$Properties
type Query = stratalog.v1.RecordQuery.$Properties
type Request = stratalog.v1.FetchRecordsRequest.$Properties

const { OffsetAnchor, RecordEncoder } = stratalog.v1
const EARLIEST = OffsetAnchor.OFFSET_ANCHOR_EARLIEST
const LATEST = OffsetAnchor.OFFSET_ANCHOR_LATEST
const MIB = 1024 * 1024

/** A broker with the topic `t`, and what a program without a library would do with it. */
class PlainReader {
  readonly broker: TestBroker
  #client: WireClient

  constructor(broker: TestBroker) {
    this.broker = broker
    this.#client = new WireClient(broker.bootstrap)
  }

  static async start(t: TestContext, partitionCount = 1, settings = {}): Promise<PlainReader> {
    const broker = await startTestBroker({ settings })
    const reader = new PlainReader(broker)
    t.after(async () => {
      reader.client[Symbol.dispose]()
      await broker[Symbol.asyncDispose]()
    })
    await reader.client.call(AdminService.createTopic, { name: 't', partitionCount })
    return reader
  }

  get client(): WireClient {
    return this.#client
  }

  async restart(): Promise<void> {
    this.#client[Symbol.dispose]()
    await this.broker.restart()
    this.#client = new WireClient(this.broker.bootstrap)
  }

  async write(...values: readonly (string | Buffer)[]): Promise<void> {
    const records = values.map((value) => ({ value: Buffer.from(value) }))
    const { acks } = await this.client.call(ProduceService.produceRecords, { topic: 't', partition: 0, records })
    assert.equal(acks[0]?.error ?? null, null)
  }

  async writeBatch(recordBatch: Buffer): Promise<void> {
    const stream = this.client.stream(ProduceService.produceStream)
    // The broker leaves the records of this encoder alone, whatever they are.
    const recordEncoder = RecordEncoder.RECORD_ENCODER_STRATALOG
    stream.send({ recordEncoder, batches: [{ correlationId: 1, topic: 't', recordBatch }] })
    const ack = await stream.next((message) => message.acks[0], 'the acknowledgement')
    assert.equal(ack.error ?? null, null)
    stream.cancel()
  }

  async fetch(query: Query, options: Request = {}): Promise<Part> {
    const request = { ...options, partitions: [{ topic: 't', ...query }] }
    const { partitions } = await this.client.call(FetchService.fetchRecords, request)
    assert.equal(partitions.length, 1)
    return partitions[0]!
  }

  /** One request after another to the end of the log. */
  async readAll(query: Query, options: Request = {}): Promise<stratalog.v1.FetchedRecord.$Properties[]> {
    const records: stratalog.v1.FetchedRecord.$Properties[] = []
    let from = query
    for (;;) {
      const part = await this.fetch(from, options)
      assert.equal(part.error ?? null, null)
      records.push(...(part.records ?? []))
      if (part.nextOffset! >= part.visibleEnd!) return records
      from = { offset: part.nextOffset! }
    }
  }
}

function valuesOf(part: Part): string[] {
  return (part.records ?? []).map(({ value }) => Buffer.from(value ?? []).toString())
}

test('records of every codec are returned unchanged at any response size, skipping control batches', async (t) => {
  const reader = await PlainReader.start(t)
  const codecs: readonly CompressionName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
  const written: object[] = []
  for (const [i, codec] of codecs.entries()) {
    const builder = new RecordBatchBuilder({ codec })
    for (let j = 0; j < 7; j++) {
      const record = {
        key: j === 0 ? null : `key ${j}`,
        value: j === 1 ? null : 'v'.repeat(j * 100),
        timestamp: 1000 * i + j,
        headers:
          j === 2
            ? [
                { key: 'h', value: null },
                { key: 'h', value: 'x' },
              ]
            : [],
      }
      builder.append(record)
      written.push(record)
    }
    await reader.writeBatch(builder.buildSync())
    // A new leader writes a control batch, which takes an offset but is not a client record.
    if (i === 2) await reader.restart()
  }
  for (const options of [{}, { maxRecords: 1 }, { maxRecords: 4 }, { maxBytes: 1 }, { maxBytes: 700 }]) {
    const records = await reader.readAll({ anchor: EARLIEST }, options)
    const plain = records.map(({ key, value, timestampMs, headers }) => ({
      key: key ? String(key) : null,
      value: value ? String(value) : null,
      timestamp: timestampMs,
      headers: headers!.map((header) => ({ key: header.key, value: header.value ? String(header.value) : null })),
    }))
    assert.deepEqual(plain, written, JSON.stringify(options))
    const offsets = records.map(({ offset }) => offset!)
    assert.deepEqual(
      offsets,
      offsets.toSorted((a, b) => a - b),
    )
  }
})

test('a position is an offset, an anchor or a timestamp; records written after "latest" are read', async (t) => {
  const reader = await PlainReader.start(t)
  for (const timestamp of [10, 20, 30]) {
    const builder = new RecordBatchBuilder()
    builder.append({ value: String(timestamp), timestamp })
    await reader.writeBatch(builder.buildSync())
  }
  assert.deepEqual(valuesOf(await reader.fetch({ anchor: EARLIEST })), ['10', '20', '30'])
  assert.deepEqual(valuesOf(await reader.fetch({ timestampMs: 11 })), ['20', '30'])
  const [offset] = (await reader.fetch({ timestampMs: 30 })).records!.map((record) => record.offset)
  assert.deepEqual(valuesOf(await reader.fetch({ offset: offset! })), ['30'])
  const late = await reader.fetch({ timestampMs: 31 })
  const latest = await reader.fetch({ anchor: LATEST })
  assert.deepEqual([late.nextOffset, latest.nextOffset], [latest.visibleEnd, latest.visibleEnd])
  await reader.write('new')
  assert.deepEqual(valuesOf(await reader.fetch({ offset: latest.nextOffset! })), ['new'])
})

test('a fetch waits for the first record up to its maximum wait, and several partitions share one wait', async (t) => {
  const reader = await PlainReader.start(t, 3)
  const empty = await reader.fetch({ anchor: EARLIEST }, { maxWaitMs: 50 })
  assert.deepEqual([empty.error ?? null, empty.records], [null, []])
  const partitions = [1, 2, 0].map((partition) => ({ topic: 't', partition, anchor: LATEST }))
  const waiting = reader.client.call(FetchService.fetchRecords, { partitions, maxWaitMs: 60_000 })
  await reader.fetch({ anchor: EARLIEST })
  await reader.write('news')
  const response = await waiting
  assert.deepEqual(response.partitions.map(valuesOf), [[], [], ['news']])
  assert.deepEqual(
    response.partitions.map(({ partition }) => partition),
    [1, 2, 0],
  )
})

test('a stopping broker responds to waiting fetches', async (t) => {
  const reader = await PlainReader.start(t, 1, { 'shutdown.grace.ms': NEVER_MS })
  const maxWaitMs = 60_000
  const sentMs = performance.now()
  const waiting = reader.fetch({ anchor: LATEST }, { maxWaitMs }).catch((error: unknown) => error)
  await reader.fetch({ anchor: EARLIEST })
  await completes(reader.broker.stop(), 'stop')
  const response = await waiting
  if (response instanceof StratalogError) assert.equal(response.retriable, true)
  assert.ok(performance.now() - sentMs < maxWaitMs, 'the stop waited for the fetch to expire')
  await reader.broker.restart()
})

test('limits are respected, except that an oversized record is returned alone', async (t) => {
  const reader = await PlainReader.start(t, 2)
  await reader.write('small', Buffer.alloc(300_000, 'x'), 'small')
  const first = await reader.fetch({ anchor: EARLIEST }, { maxBytes: 1000 })
  const second = await reader.fetch({ offset: first.nextOffset! }, { maxBytes: 1000 })
  const third = await reader.fetch({ offset: second.nextOffset! }, { maxBytes: 1000 })
  assert.deepEqual(
    [first, second, third].map((part) => part.records!.map(({ value }) => value!.length)),
    [[5], [300_000], [5]],
  )
  const many = Array.from({ length: 25_000 }, (_, i) => `${i} ${'y'.repeat(150)}`)
  await reader.write(...many)
  const full = await reader.fetch({ offset: third.nextOffset! }, { maxBytes: 3 * MIB })
  const bytes = stratalog.v1.PartitionRecords.encode(full).finish().length
  assert.ok(bytes > 2 * MIB && bytes < 4 * MIB, `${bytes} bytes`)
})

test('unreadable records cause an error with the offset to resume at, after the preceding records', async (t) => {
  const reader = await PlainReader.start(t)
  await reader.write('before')
  const builder = new RecordBatchBuilder()
  for (const value of ['a', 'b']) builder.append({ value })
  const bad = builder.buildSync()
  // The second record claims more bytes than there are; the CRC is that of these bytes.
  bad[61 + (bad.length - 61) / 2] = 0x7e
  bad.writeUInt32BE(crc32c(bad, 21, bad.length), 17)
  await reader.writeBatch(bad)
  await reader.write('behind')
  const before = await reader.fetch({ anchor: EARLIEST })
  assert.deepEqual(valuesOf(before), ['before', 'a'])
  const failed = await reader.fetch({ offset: before.nextOffset! })
  assert.equal(failed.error?.reason, 'CORRUPT_MESSAGE')
  assert.equal(failed.nextOffset, before.nextOffset)
  const behind = Number(failed.error?.metadata?.['nextOffset'])
  assert.deepEqual(valuesOf(await reader.fetch({ offset: behind })), ['behind'])
})

test('the error for an invalid fetch names the field, value and limit, or the partition', async (t) => {
  const reader = await PlainReader.start(t)
  const bad: readonly [Request, RegExp][] = [
    [{}, /partitions has 0 entries; it must have 1 to 1000/],
    [{ partitions: [{ topic: 't' }] }, /t-0 has no position/],
    [{ partitions: [{ topic: 't', offset: -1 }] }, /offset of t-0 is -1/],
    [{ partitions: [{ topic: 't', anchor: 3 }] }, /anchor of t-0 is 3/],
    [{ partitions: [1, 1].map((offset) => ({ topic: 't', offset })) }, /names t-0 twice/],
    [{ partitions: [{ topic: 't', offset: 0 }], maxBytes: 4 * MIB }, /max_bytes is 4194304; at most 3145728/],
    [{ partitions: [{ topic: 't', offset: 0 }], maxWaitMs: 300_001 }, /max_wait_ms is 300001; at most 300000/],
  ]
  for (const [request, message] of bad) {
    const error = await reader.client.failure(FetchService.fetchRecords, request)
    assert.equal(error.code, 'INVALID_REQUEST')
    assert.match(error.message, message)
  }
  const beyond = await reader.fetch({ offset: 100 })
  assert.deepEqual([beyond.error?.reason, beyond.error?.metadata?.['reason']], ['OFFSET_OUT_OF_RANGE', 'beyond-end'])
  const unknown = await reader.fetch({ topic: 'nowhere', offset: 0 }, { maxWaitMs: 60_000 })
  assert.equal(unknown.error?.reason, 'UNKNOWN_TOPIC_OR_PARTITION')
})

test('a reader that disconnects while it waits leaks nothing', async (t) => {
  const reader = await PlainReader.start(t)
  const partitions = [{ topic: 't', anchor: LATEST }]
  const gone = new WireClient(reader.broker.bootstrap)
  const waiting = gone.watch(FetchService.fetchRecords, { partitions, maxWaitMs: 300_000 })
  await until(() => reader.broker.broker.connectionCount === 2, 'the connection')
  waiting.cancel()
  gone[Symbol.dispose]()
  await until(() => reader.broker.broker.connectionCount === 1, 'the end of the connection')
  await reader.write('later')
  assert.deepEqual(valuesOf(await reader.fetch({ anchor: EARLIEST })), ['later'])
})
