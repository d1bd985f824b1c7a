/** The requests of a produce stream on a data connection, from a client that keeps to produce.proto and from one that does not. */
import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { type TestContext, test } from 'node:test'
import { DATA_CONNECTION_START, isStratalogError, ProduceService, produceFrame } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { settled } from '@stratalog/test-support/manual-clock'
import { clientBatch } from '../testing/client-batches.ts'
import { startServedCore } from '../testing/served-core.ts'

const BATCH = clientBatch('a', { valueBytes: 70_000 })

function requestOf(correlationId: number) {
  return { batches: [{ correlationId, topic: 't', partition: 0, recordBatch: BATCH }] }
}

function frameOf(correlationId: number): Buffer {
  return Buffer.concat(produceFrame(requestOf(correlationId)))
}

/** A stream whose broker has its data connection. */
async function start(t: TestContext) {
  const served = await startServedCore(t)
  await served.core.createTopic('t')
  const stream = served.connectGrpc('writer').stream(ProduceService.produceStream)
  stream.send({ wantsDataConnection: true })
  const ticket = await stream.next(({ dataTicket }) => dataTicket.length > 0 && dataTicket, 'a ticket')
  const socket = connect({ ...served.address, noDelay: true }).on('error', () => {})
  t.after(() => socket.destroy())
  socket.resume().write(Buffer.concat([Buffer.from(DATA_CONNECTION_START), ticket]))
  await stream.next(({ dataReady }) => dataReady, 'data_ready')
  const acks = () => stream.received.flatMap((response) => response.acks)
  const answered = () =>
    acks().map(({ correlationId, baseOffset, error }) => [correlationId, error?.code ?? baseOffset])
  return { ...served, stream, socket, answered }
}

test('requests on the data connection wait for the last one on the stream, however they are fragmented', async (t) => {
  const { stream, socket, answered } = await start(t)
  const frames = Buffer.concat([frameOf(2), frameOf(3)])
  for (const [from, to] of [[0, 1], [1, 5], [5, 70_000], [70_000]]) {
    await new Promise((resolve) => socket.write(frames.subarray(from, to), resolve))
    await settled()
  }
  stream.send({ ...requestOf(1), dataMoves: true })
  await until(() => answered().length === 3, 'three answers')
  assert.deepEqual(answered(), [
    [1, 0],
    [2, 1],
    [3, 2],
  ])
})

test('when the connection closes, complete requests get a response and the stream ends', async (t) => {
  const { stream, socket, answered } = await start(t)
  stream.send({ dataMoves: true })
  socket.end(Buffer.concat([frameOf(1), frameOf(2).subarray(0, 100)]))
  assert.equal(await stream.end(), null)
  assert.deepEqual(answered(), [[1, 0]])
})

test('a client over its quota is not read during its throttle time', async (t) => {
  const { core, clock, stream, socket, answered } = await start(t)
  const quota = { entity: { clientId: 'writer' }, key: 'producer_byte_rate', value: 1000 } as const
  await core.controller.changeSecurity([{ type: 'quota-set', ...quota }])
  stream.send({ dataMoves: true })
  socket.write(Buffer.concat([frameOf(1), frameOf(2)]))
  const throttleMs = await stream.next((response) => response.throttleMs > 0 && response.throttleMs, 'a wait')
  await until(() => answered().length > 0, 'an answer')
  await settled()
  assert.deepEqual(answered(), [[1, 0]])
  await clock.advance(throttleMs)
  await until(() => answered().length === 2, 'the second answer')
})

for (const [what, hex, text] of [
  ['a length beyond the limit', 'ffffffff', /limits\.message\.bytes\.max/],
  ['an empty message', '00000000', /0 bytes/],
  ['what is no protobuf', '000000021aff', /not valid protobuf/],
] as const) {
  test(`${what} ends stream and connection with an error`, async (t) => {
    const { stream, socket } = await start(t)
    stream.send({ dataMoves: true })
    socket.write(Buffer.from(hex, 'hex'))
    const error = await stream.end()
    assert.ok(isStratalogError(error, 'INVALID_REQUEST'), String(error))
    assert.match(error.message, text)
    await until(() => socket.destroyed, 'the end of the connection')
  })
}

test('a stream that switches to a data connection without having one ends with an error', async (t) => {
  const { connectGrpc } = await startServedCore(t)
  const stream = connectGrpc('writer').stream(ProduceService.produceStream)
  stream.send({ dataMoves: true })
  assert.ok(isStratalogError(await stream.end(), 'INVALID_REQUEST'))
})
