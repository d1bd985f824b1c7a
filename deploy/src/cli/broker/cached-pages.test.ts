/** Kafka clients read a topic that the broker sends from the page cache. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KafkaWireClient, startTestBroker } from '@stratalog/broker/testing'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
import { ApiVersions, Fetch } from '@stratalog/kafka'
import { createProducer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { cachedPagesOf } from './cached-pages.ts'

const MIB = 1024 * 1024
const PARTITIONS = [0, 1, 2, 3]
const RECORD_COUNT = 820

async function startWithRecords() {
  const sends = { bytes: 0, fullCount: 0 }
  const counted: typeof cachedPagesOf = (descriptor) => {
    const pages = cachedPagesOf!(descriptor)
    const send = (socket: number, position: number, length: number): number => {
      const bytes = pages.send(socket, position, length)
      sends.bytes += bytes
      if (bytes < length) sends.fullCount++
      return bytes
    }
    return { ...pages, send }
  }
  const topics = [{ name: 'orders', partitionCount: PARTITIONS.length }]
  const broker = await startTestBroker({ topics, dependencies: { cachedPagesOf: counted } })
  {
    await using client = createClient({ bootstrap: broker.bootstrap, logger: SILENT_LOGGER })
    await using producer = createProducer(client, { compression: 'none' })
    const value = (index: number): Buffer => Buffer.alloc(10_000, `record ${index} `)
    await Promise.all(
      PARTITIONS.flatMap((partition) =>
        Array.from({ length: RECORD_COUNT }, (_, index) =>
          producer.send({ topic: 'orders', partition, value: value(index) }),
        ),
      ),
    )
  }
  await broker.restart()
  return { broker, sends }
}

async function fetchAll(client: KafkaWireClient, fetchOffset = 300): Promise<Buffer[]> {
  const partitions = PARTITIONS.map((partition) => ({ partition, fetchOffset, partitionMaxBytes: 8 * MIB }))
  const { responses } = await client.call(Fetch, 12, { maxBytes: 50 * MIB, topics: [{ topic: 'orders', partitions }] })
  return responses[0]!.partitions.map(({ records }) => Buffer.from(records ?? []))
}

test('a later reader gets the same bytes without a copy, also if it is slow or disconnects', async (t) => {
  if (cachedPagesOf === undefined) return t.skip('needs Linux')
  const { broker, sends } = await startWithRecords()
  await using _ = broker
  using client = await KafkaWireClient.connect(broker.bootstrap)
  const isWhole = (found: readonly Buffer[]): boolean => found.every(({ length }) => length > 4 * MIB)
  await until(async () => isWhole(await fetchAll(client, 0)), 'the leaders')
  const expected = await fetchAll(client)
  assert.ok(isWhole(expected))
  const assertSame = (found: readonly Buffer[]): void =>
    assert.ok(found.every((records, partition) => records.equals(expected[partition]!)))
  await until(async () => {
    assertSame(await fetchAll(client))
    return sends.bytes > 20 * MIB
  }, 'the bindings')

  /** Returns a connection whose socket is full in the middle of a response. */
  const stalled = async () => {
    const slow = await KafkaWireClient.connect(broker.bootstrap)
    const { fullCount } = sends
    slow.socket.pause()
    const fetched = fetchAll(slow)
    await until(() => sends.fullCount > fullCount, 'a full socket')
    return { slow, fetched }
  }
  const first = await stalled()
  const next = first.slow.call(ApiVersions, 0, {})
  first.slow.socket.resume()
  assertSame(await first.fetched)
  assert.equal((await next).errorCode, 0)
  first.slow.socket.destroy()

  const second = await stalled()
  second.slow.socket.destroy()
  await assert.rejects(second.fetched)
  await until(() => broker.broker.fetchMemory.usedBytes === 0, 'the release of the ranges')

  // A shutdown lets the response finish.
  const third = await stalled()
  const stopped = broker.broker.stop({ graceMs: 60_000 })
  third.slow.socket.resume()
  assertSame(await third.fetched)
  third.slow.socket.destroy()
  await stopped
})
