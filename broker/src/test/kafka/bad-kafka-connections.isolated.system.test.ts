/**
 * Misbehaving Kafka clients: whatever they send or leave unread costs the broker bounded memory and does not affect
 * other clients.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { ApiVersions, encodeRequest, Fetch, Produce } from '@stratalog/kafka'
import { AdminService } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { until } from '@stratalog/test-support'
import { BufferMeter } from '../../testing/buffer-meter.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { DurabilityFixture } from '../../testing/durability-fixture.ts'

const MIB = 1024 * 1024
/** Linux answers to all of 127.0.0.0/8, so that a test can come from several addresses. */
const OTHER_ADDRESS = '127.0.0.2'

/** Fewer than may wait to be accepted: of more the operating system forgets some. */
const WAVE = 200

async function open(
  t: TestContext,
  { broker }: DurabilityFixture,
  count: number,
  localAddress?: string,
): Promise<Socket[]> {
  const { host, port } = broker.broker.address
  const sockets: Socket[] = []
  t.after(() => {
    for (const socket of sockets) socket.destroy()
  })
  while (sockets.length < count) {
    const wave = Array.from({ length: Math.min(WAVE, count - sockets.length) }, () => {
      const socket = connect({ host, port, ...(localAddress === undefined ? {} : { localAddress }) })
      return socket.on('error', () => {}).resume()
    })
    sockets.push(...wave)
    await Promise.all(wave.map((socket) => once(socket, 'connect')))
  }
  return sockets
}

test('garbage, truncated requests and sizes of 2 GB close only their own connection', async (t) => {
  const kept = await DurabilityFixture.start(t)
  using good = await KafkaWireClient.connect(kept.broker.bootstrap)
  const versions = Buffer.concat(encodeRequest(ApiVersions, 0, { correlationId: 1, clientId: 'c' }, {}))
  for (const bytes of [
    Buffer.alloc(200_000),
    Buffer.alloc(200_000, 1),
    Buffer.from([0x7f, 0xff, 0xff, 0xff]),
    Buffer.from([6, 0x7f, 0xff, 0xff, 0, 0]),
    Buffer.from([0xff, 0xff, 0xff, 0xff]),
    Buffer.concat([versions, Buffer.from([0, 0, 0, 9]), Buffer.alloc(9, 0xff)]),
    versions.subarray(0, 9),
    Buffer.from([0]),
  ]) {
    const [socket] = await open(t, kept, 1)
    socket!.end(bytes)
    await once(socket!, 'close')
  }
  assert.equal((await good.call(ApiVersions, 0, {})).errorCode, 0)
  await kept.assertHealthy()
})

test('large requests that are announced but never sent hold no memory', async (t) => {
  const kept = await DurabilityFixture.start(t)
  const records = Buffer.alloc(1000)
  const request = { acks: 1, topicData: [{ name: 't', partitionData: [{ index: 0, records }] }] }
  const beginning = Buffer.concat(encodeRequest(Produce, 9, { correlationId: 1, clientId: 'c' }, request))
  beginning.writeInt32BE(90 * MIB)
  using meter = new BufferMeter()
  const sockets = await open(t, kept, 1000)
  for (const socket of sockets) socket.write(beginning)
  await until(() => meter.sampleCount >= 10, 'ten looks at the memory')
  assert.ok(meter.peakMib < 20, `${meter.peakMib} MiB were held`)
  assert.ok(sockets.every((socket) => !socket.destroyed))
  await kept.assertHealthy()
})

test('clients that never read hold bounded memory, and are disconnected', async (t) => {
  const kept = await DurabilityFixture.start(t, {
    settings: { 'limits.write.stall.ms': 3000, 'tail.cache.bytes': MIB, 'limits.fetch.outstanding.bytes': 16 * MIB },
  })
  await kept.client.call(AdminService.createTopic, { name: 'big' })
  using producer = await KafkaWireClient.connect(kept.broker.bootstrap)
  const builder = new RecordBatchBuilder()
  builder.append({ key: null, value: Buffer.alloc(MIB - 1000, 1), timestamp: 1 })
  const records = builder.buildSync()
  for (let count = 0; count < 16; count++) {
    const topicData = [{ name: 'big', partitionData: [{ index: 0, records }] }]
    const { responses } = await producer.call(Produce, 9, { acks: -1, timeoutMs: 60_000, topicData })
    assert.equal(responses[0]?.partitionResponses[0]?.errorCode, 0)
  }
  const partition = { partition: 0, fetchOffset: 0, partitionMaxBytes: 16 * MIB }
  const fetch = encodeRequest(
    Fetch,
    12,
    { correlationId: 1, clientId: 'c' },
    {
      maxWaitMs: 100,
      minBytes: 1,
      maxBytes: 16 * MIB,
      topics: [{ topic: 'big', partitions: [partition] }],
    },
  )
  using meter = new BufferMeter()
  const sockets = await open(t, kept, 40)
  for (const socket of sockets) {
    socket.pause()
    for (let count = 0; count < 10; count++) socket.write(Buffer.concat(fetch))
  }
  await kept.assertHealthy()
  // A reader whose requests all expire while it waits for memory gets empty responses, holds nothing, and stays connected.
  const { broker } = kept.broker
  const isFree = (): boolean => broker.fetchMemory.usedBytes === 0 && broker.fetchMemory.waitingCount === 0
  await until(() => broker.connectionCount < sockets.length && isFree(), 'the end of the connections that hold memory')
  // The budget, what is being read, and a batch or two for each connection, of 6,400 MiB that were asked for.
  assert.ok(meter.peakMib < 16 + 32 + 80, `${meter.peakMib} MiB were held`)
  await kept.assertHealthy()
})

test('4,000 idle connections from one address do not lock out other clients', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async (t) => {
  const kept = await DurabilityFixture.start(t)
  const sockets = await open(t, kept, 4000, OTHER_ADDRESS)
  const openCount = (): number => sockets.filter((socket) => !socket.destroyed).length
  await until(() => openCount() <= 2048, 'the refusals')
  using other = await KafkaWireClient.connect(kept.broker.bootstrap)
  assert.equal((await other.call(ApiVersions, 0, {})).errorCode, 0)
  await kept.assertHealthy()
  assert.equal(openCount(), 2048)
})
