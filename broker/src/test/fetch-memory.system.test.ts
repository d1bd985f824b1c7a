/** `limits.fetch.outstanding.bytes` in every protocol: memory is reserved before a read, and held until the response is sent. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { after, before, type TestContext, test } from 'node:test'
import { IncrementalAlterConfigs, ListOffsets, Produce } from '@stratalog/kafka'
import { AdminService } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { until } from '@stratalog/test-support'
import { CONCURRENT_LOOKUPS_MAX } from '../partition/read-path.ts'
import type { FileHandle, OpenOptions } from '../storage/file-system.ts'
import { NodeFileSystem } from '../storage/node-file-system.ts'
import { KafkaWireClient } from '../testing/clients/kafka-wire-client.ts'
import { PROTOCOL_READERS, type ReadTarget } from '../testing/clients/protocol-readers.ts'
import { WireClient } from '../testing/clients/wire-client.ts'
import { startTestBroker, type TestBroker } from '../testing/test-broker.ts'

const KIB = 1024
const MIB = 1024 * KIB
const BROKER_RESOURCE = 4
const LIMIT_BYTES = MIB
const READER_COUNT = 8
const SMALL = { topic: 'small-record', valueBytes: 400 * KIB }
/** More than the limit, and more than the kernel buffers for a client that does not read. */
const LARGE = { topic: 'large-record', valueBytes: 12 * MIB }

/** Can suspend reads of records, and counts the buffers that they hold. */
class SuspendingFileSystem extends NodeFileSystem {
  suspendedBytes: number[] = []
  #gate: PromiseWithResolvers<void> | null = null

  suspend(): void {
    this.#gate = Promise.withResolvers()
  }

  resume(): void {
    this.#gate?.resolve()
    this.#gate = null
    this.suspendedBytes = []
  }

  override async open(path: string, options?: OpenOptions): Promise<FileHandle> {
    const file = await super.open(path, options)
    const read = file.read.bind(file)
    file.read = async (buffer, position) => {
      if (this.#gate !== null && path.includes(SMALL.topic) && path.endsWith('.log')) {
        this.suspendedBytes.push(buffer.length)
        await this.#gate.promise
      }
      return await read(buffer, position)
    }
    return file
  }
}

const disk = new SuspendingFileSystem()
let broker: TestBroker
let groupCount = 0

before(async () => {
  // The scrubber's reads would be counted with those of clients.
  const settings = { 'offsets.topic.partitions': 1, 'log.scrub.bytes.per.second': 0 }
  broker = await startTestBroker({ settings, dependencies: { fileSystem: disk } })
  using admin = new WireClient(broker.bootstrap)
  using producer = await KafkaWireClient.connect(broker.bootstrap)
  for (const { topic, valueBytes } of [SMALL, LARGE]) {
    await admin.call(AdminService.createTopic, { name: topic, configs: { 'max.message.bytes': String(16 * MIB) } })
    const builder = new RecordBatchBuilder()
    builder.append({ key: null, value: Buffer.alloc(valueBytes, 'x'), timestamp: Date.now() })
    const topicData = [{ name: topic, partitionData: [{ index: 0, records: builder.buildSync() }] }]
    const { responses } = await producer.call(Produce, 9, { acks: -1, timeoutMs: 60_000, topicData })
    assert.equal(responses[0]?.partitionResponses[0]?.errorCode, 0)
  }
  // Empties the tail cache.
  await broker.restart()
  await setLimit(LIMIT_BYTES)
})

after(async () => {
  await broker?.[Symbol.asyncDispose]()
})

async function setLimit(bytes: number): Promise<void> {
  using client = await KafkaWireClient.connect(broker.bootstrap)
  const configs = [{ name: 'limits.fetch.outstanding.bytes', configOperation: 0, value: String(bytes) }]
  const resources = [{ resourceType: BROKER_RESOURCE, resourceName: '', configs }]
  assert.equal((await client.call(IncrementalAlterConfigs, 1, { resources })).responses[0]?.errorCode, 0)
  await until(() => broker.broker.config.settings['limits.fetch.outstanding.bytes'] === bytes, 'the new limit')
}

function targetOf(record: typeof SMALL, address: string = broker.bootstrap): ReadTarget {
  return { ...record, address, group: `group-${++groupCount}` }
}

async function allReleased(): Promise<void> {
  await until(() => broker.broker.fetchMemory.usedBytes === 0, 'the release of all memory')
  assert.equal(broker.broker.fetchMemory.waitingCount, 0)
}

/** A proxy to the broker that stops reading responses after 256 KiB. */
async function startStallingProxy(t: TestContext): Promise<{ readonly address: string; isStalled: boolean }> {
  const server = createServer((client) => {
    const upstream = connect(broker.broker.address)
    t.after(() => {
      client.destroy()
      upstream.destroy()
    })
    client.on('error', () => {}).pipe(upstream.on('error', () => {}))
    upstream.on('data', (chunk: Buffer) => {
      client.write(chunk)
      proxy.isStalled = upstream.bytesRead > 256 * KIB
      if (proxy.isStalled) upstream.pause()
    })
  }).listen(0, '127.0.0.1')
  t.after(() => void server.close())
  await once(server, 'listening')
  const proxy = { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, isStalled: false }
  return proxy
}

for (const [protocol, read] of Object.entries(PROTOCOL_READERS)) {
  test(`${protocol}: concurrent reads stay within the limit, and every reader is served`, async (t) => {
    t.after(() => disk.resume())
    disk.suspend()
    const readers = Promise.all(Array.from({ length: READER_COUNT }, () => read(targetOf(SMALL))))
    const arrivedCount = (): number => disk.suspendedBytes.length + broker.broker.fetchMemory.waitingCount
    await Promise.race([readers, until(() => arrivedCount() === READER_COUNT, 'the arrival of all readers')])
    const readingBytes = disk.suspendedBytes.reduce((sum, bytes) => sum + bytes, 0)
    assert.ok(readingBytes > 0 && readingBytes <= broker.broker.fetchMemory.usedBytes, 'all buffers are reserved')
    assert.ok(readingBytes <= LIMIT_BYTES + SMALL.valueBytes, `${readingBytes} bytes are being read`)
    disk.resume()
    await readers
    await allReleased()
  })
}

test('a record search waits for memory before it reads', async (t) => {
  t.after(() => disk.resume())
  disk.suspend()
  const url = `http://${broker.bootstrap}/v1/topics/${SMALL.topic}/search`
  const searches = Promise.all(Array.from({ length: READER_COUNT }, async () => (await fetch(url)).json()))
  await until(() => broker.broker.fetchMemory.waitingCount === READER_COUNT - 1, 'the arrival of all searches')
  assert.ok(disk.suspendedBytes.length <= 1)
  disk.resume()
  for (const found of await searches) assert.equal((found as { records: unknown[] }).records.length, 1)
  await allReleased()
})

test('only a few timestamp lookups hold a batch at a time', async (t) => {
  t.after(() => disk.resume())
  const clients = await Promise.all(
    Array.from({ length: READER_COUNT }, () => KafkaWireClient.connect(broker.bootstrap)),
  )
  for (const client of clients) t.after(() => client[Symbol.dispose]())
  disk.suspend()
  const topics = [{ name: SMALL.topic, partitions: [{ partitionIndex: 0, timestamp: 1 }] }]
  const lookups = Promise.all(clients.map((client) => client.call(ListOffsets, 7, { replicaId: -1, topics })))
  await until(() => disk.suspendedBytes.length >= CONCURRENT_LOOKUPS_MAX, 'the first lookups')
  // A later request that completes shows that the broker has received all lookups.
  await PROTOCOL_READERS['HTTP value download']!(targetOf(LARGE))
  assert.equal(disk.suspendedBytes.length, CONCURRENT_LOOKUPS_MAX)
  disk.resume()
  for (const response of await lookups) assert.equal(response.topics[0]?.partitions[0]?.errorCode, 0)
  await allReleased()
})

test('in every protocol a stalled client holds its memory, and is disconnected once another reader waits', async (t) => {
  await setLimit(2048 * MIB)
  for (const [protocol, read] of Object.entries(PROTOCOL_READERS)) {
    const heldBytes = broker.broker.fetchMemory.usedBytes
    const proxy = await startStallingProxy(t)
    read(targetOf(LARGE, proxy.address)).catch(() => {})
    await until(() => proxy.isStalled, `the stall of ${protocol}`)
    assert.ok(broker.broker.fetchMemory.usedBytes >= heldBytes + LARGE.valueBytes, `${protocol} holds its memory`)
  }
  await setLimit(LIMIT_BYTES)
  await PROTOCOL_READERS['Kafka Fetch']!(targetOf(LARGE))
  await allReleased()
})
