/** A fetch stream on a data connection: when its answers move there, how large they are, and the credit that comes there. */
import assert from 'node:assert/strict'
import { connect, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import {
  creditFrame,
  DATA_CONNECTION_START,
  DataFrameReader,
  FetchService,
  isStratalogError,
  ProduceService,
  type stratalog,
} from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { clientBatch } from '../testing/client-batches.ts'
import { startServedCore } from '../testing/served-core.ts'

type Responses = readonly stratalog.v1.FetchResponse.$Properties[]

const MIB = 1024 * 1024
const BATCH = clientBatch('a', { valueBytes: 250_000 })
const BATCH_COUNT = 48
/** As many batches as a read of 1 MiB has. */
const FIRST_BYTES = 4 * BATCH.length
const LOG_BYTES = BATCH_COUNT * BATCH.length

function sizesOf(responses: Responses): number[] {
  const sizes = responses.flatMap(({ data }) => (data ?? []).map(({ recordBatches }) => recordBatches?.length ?? 0))
  return sizes.filter((size) => size > 0)
}

function bytesOf(responses: Responses): number {
  return sizesOf(responses).reduce((sum, size) => sum + size, 0)
}

/** A stream that has begun to read a backlog. */
async function start(t: TestContext, { recordBytesMax = 64 * MIB, creditBytes = FIRST_BYTES } = {}) {
  const served = await startServedCore(t)
  await served.core.createTopic('t')
  const client = served.connectGrpc('reader')
  const writer = client.stream(ProduceService.produceStream)
  for (let correlationId = 1; correlationId <= BATCH_COUNT; correlationId++) {
    writer.send({ batches: [{ correlationId, topic: 't', partition: 0, recordBatch: BATCH }] })
  }
  await until(() => writer.received.flatMap(({ acks }) => acks).length === BATCH_COUNT, 'all acknowledgements')
  const stream = client.stream(FetchService.fetchStream)
  const starts = [{ handle: 1, topic: 't', partition: 0, offset: 0, creditBytes }]
  stream.send({ starts, wantsDataConnection: true, recordBytesMax })
  const ticket = () => stream.next(({ dataTicket }) => dataTicket.length > 0 && dataTicket, 'a ticket')
  /**
   * Resolves when the first credit is used.
   * @returns what comes on the data connection, then and later.
   */
  async function openData(): Promise<{ socket: Socket; moved: Responses }> {
    const moved: Responses[number][] = []
    const reader = new DataFrameReader(64 * MIB, (response) => void moved.push(response))
    const socket = connect(served.address).on('error', () => {})
    t.after(() => socket.destroy())
    socket.on('data', (bytes: Buffer) => reader.push(bytes))
    socket.write(Buffer.concat([Buffer.from(DATA_CONNECTION_START), await ticket()]))
    await until(() => bytesOf(moved) === creditBytes, 'what the first credit allows')
    return { socket, moved }
  }
  async function readMoved(): Promise<Responses> {
    const { moved } = await openData()
    stream.send({ credits: [{ handle: 1, bytes: LOG_BYTES - creditBytes }] })
    await until(() => bytesOf(moved) === LOG_BYTES, 'the whole log')
    return moved
  }
  return { ...served, stream, ticket, openData, readMoved }
}

test('a backlog waits for the data connection, and is delivered on it in order', async (t) => {
  const { stream, readMoved } = await start(t, { creditBytes: LOG_BYTES })
  const moved = await readMoved()
  assert.equal(bytesOf(stream.received), 0)
  const offsets = moved.flatMap(({ data }) => data!.map(({ nextOffset }) => nextOffset!))
  assert.deepEqual(
    offsets,
    offsets.toSorted((a, b) => a - b),
  )
})

test('without a data connection the backlog is sent on the stream after 100 ms', async (t) => {
  const { stream, ticket, clock } = await start(t, { creditBytes: LOG_BYTES })
  await ticket()
  await clock.advance(100)
  await until(() => bytesOf(stream.received) === LOG_BYTES, 'the whole log')
})

test('pending data is sent before the stream ends', async (t) => {
  const { stream } = await start(t)
  stream.halfClose()
  assert.equal(await stream.end(), null)
  assert.equal(bytesOf(stream.received), FIRST_BYTES)
})

test('a reader with little credit is not offered a data connection', async (t) => {
  const { stream } = await start(t, { creditBytes: BATCH.length })
  await until(() => bytesOf(stream.received) > 0, 'a batch')
  assert.ok(stream.received.every(({ dataTicket }) => dataTicket.length === 0))
})

for (const [recordBytesMax, largestCount] of [
  [64 * MIB, 25],
  [2 * MIB, 8],
  [0, 4],
] as const) {
  test(`on a fast link a client that accepts ${recordBytesMax} bytes gets ${largestCount} batches per response`, async (t) => {
    const { readMoved } = await start(t, { recordBytesMax })
    assert.equal(Math.max(...sizesOf(await readMoved())), largestCount * BATCH.length)
  })
}

test('on a link that takes 250 ms per response, responses stay within 1 MiB', async (t) => {
  const { ticket, readMoved, clock } = await start(t)
  await ticket()
  let nowMs = clock.monotonicMs()
  t.mock.method(clock, 'monotonicMs', () => {
    nowMs += 250
    return nowMs
  })
  assert.equal(Math.max(...sizesOf(await readMoved())), FIRST_BYTES)
})

test('one read uses a whole credit grant, including the batch that exceeds it', async (t) => {
  const { stream, openData } = await start(t)
  const { moved } = await openData()
  stream.send({ credits: [{ handle: 1, bytes: 17 * BATCH.length + 1 }] })
  await until(() => bytesOf(moved) === FIRST_BYTES + 18 * BATCH.length, 'all that the credit allows')
  assert.deepEqual(sizesOf(moved), [FIRST_BYTES, 18 * BATCH.length])
})

test('credit is accepted on both the stream and the data connection', async (t) => {
  const { stream, openData } = await start(t)
  const { socket, moved } = await openData()
  const frame = creditFrame([{ handle: 1, bytes: BATCH.length }])
  socket.write(Buffer.concat([frame, frame.subarray(0, 5)]))
  await until(() => bytesOf(moved) === FIRST_BYTES + BATCH.length, 'a batch for the whole frame')
  socket.write(frame.subarray(5))
  stream.send({ credits: [{ handle: 1, bytes: BATCH.length }] })
  await until(() => bytesOf(moved) === FIRST_BYTES + 3 * BATCH.length, 'a batch for each grant')
})

for (const [what, bytes] of [
  ['a length beyond the limit', [0xff, 0xff, 0xff, 0xff]],
  ['what is no request', [0, 0, 0, 2, 0x12, 0x7f]],
] as const) {
  test(`${what} ends the stream and its data connection`, async (t) => {
    const { stream, openData } = await start(t)
    const { socket } = await openData()
    socket.write(Buffer.from(bytes))
    assert.ok(isStratalogError(await stream.end(), 'INVALID_REQUEST'))
    await until(() => socket.destroyed, 'the end of the data connection')
  })
}
