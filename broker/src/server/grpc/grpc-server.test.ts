import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect as connectHttp2, constants } from 'node:http2'
import { connect as connectTcp } from 'node:net'
import { type TestContext, test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Client, compressionAlgorithms, credentials, type Metadata, type ServiceError } from '@grpc/grpc-js'
import {
  decodeStatusDetails,
  type GatheredMessage,
  HealthService,
  InvariantError,
  ProduceService,
  type RpcMethod,
  STATUS_DETAILS_KEY,
  StratalogError,
} from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import { onCapacityReached } from '../../runtime/capacities.ts'
import { SYSTEM_CLOCK } from '../../runtime/clock.ts'
import { createLogger } from '../../runtime/logger.ts'
import { StartupError } from '../../runtime/startup-error.ts'
import { disabledAuthentication } from '../../testing/authentication.ts'
import { HandlerMemory } from '../handler-memory.ts'
import { ClientPort } from '../port/client-port.ts'
import { GrpcServer } from './grpc-server.ts'
import { CONNECTION_WINDOW_BYTES } from './http2-options.ts'
import { STREAM_WINDOW_BYTES } from './stream-memory.ts'

const WAIT_MS = 60_000
const STREAM_COUNT_MAX = 256

interface Options {
  readonly connectionsMax?: number
  readonly messageBytesMax?: number
  readonly silenceMs?: number
  readonly onInvariantBroken?: (error: InvariantError) => void
}

function create({ messageBytesMax = 64 << 20, onInvariantBroken = () => {}, ...limits }: Options = {}) {
  const logger = createLogger({ level: 'silent', brokerId: 1 })
  const budgets = { produceInFlightBytes: 1 << 20, fetchOutstandingBytes: 1 << 20 }
  const clientPort = new ClientPort({ connectionsMax: 2000, ...budgets, ...limits }, logger)
  const callLimits = { streamsPerConnectionMax: STREAM_COUNT_MAX, messageBytesMax }
  const shared = {
    port: clientPort,
    handlerMemory: new HandlerMemory(1 << 20),
    logins: disabledAuthentication(),
    clock: SYSTEM_CLOCK,
    logger,
    onInvariantBroken,
  }
  return { clientPort, server: new GrpcServer({ ...shared, limits: callLimits }) }
}

async function start(t: TestContext, limits: Options = {}) {
  const broken: InvariantError[] = []
  const { server, clientPort } = create({ ...limits, onInvariantBroken: (error) => broken.push(error) })
  const { host, port } = await clientPort.listen({ host: '127.0.0.1', port: 0 })
  clientPort.admit()
  t.after(() => clientPort.stop(0))
  const client = (options = {}) => {
    const created = new Client(`${host}:${port}`, credentials.createInsecure(), options)
    t.after(() => created.close())
    return created
  }
  return { server, clientPort, host, port, client, broken }
}

function call<RequestIn, ResponseOut>(
  client: Client,
  method: RpcMethod<RequestIn, unknown, never, ResponseOut>,
  request: RequestIn,
): Promise<ResponseOut> {
  return new Promise((resolve, reject) =>
    client.makeUnaryRequest<RequestIn, ResponseOut>(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      request,
      { deadline: Date.now() + WAIT_MS },
      (error, response) => (error ? reject(error) : resolve(response as ResponseOut)),
    ),
  )
}

function detailsOf(error: unknown): StratalogError {
  const [packed] = (error as ServiceError).metadata.get(STATUS_DETAILS_KEY)
  const decoded = decodeStatusDetails(packed as Buffer)
  assert.ok(decoded)
  return decoded
}

test('a client may send the whole window of a stream, and of a connection, before anything is read', async (t) => {
  const { server, host, port } = await start(t)
  server.bidirectional(ProduceService.produceStream, (stream) => stream.pause())
  const session = connectHttp2(`http://${host}:${port}`)
  t.after(() => session.destroy())
  await once(session, 'remoteSettings')
  assert.equal(session.remoteSettings.initialWindowSize, STREAM_WINDOW_BYTES)
  // The connection's window comes in a frame of its own, after the settings.
  await until(() => (session.state.remoteWindowSize ?? 0) === CONNECTION_WINDOW_BYTES, 'the open connection window')
  const stream = session.request({
    [constants.HTTP2_HEADER_METHOD]: 'POST',
    [constants.HTTP2_HEADER_PATH]: ProduceService.produceStream.path,
    'content-type': 'application/grpc',
    te: 'trailers',
  })
  stream.on('error', () => {})
  const messageBytes = STREAM_WINDOW_BYTES - 5
  const frame = Buffer.alloc(STREAM_WINDOW_BYTES)
  frame.writeUInt32BE(messageBytes, 1)
  // The server cannot have the complete message before it is all sent, so only the window size lets this write finish.
  await new Promise((resolve) => stream.write(frame, resolve))
  assert.ok((session.state.remoteWindowSize ?? 0) <= CONNECTION_WINDOW_BYTES - STREAM_WINDOW_BYTES + 65_535)
})

test('a client that cancels thousands of calls keeps its connection and its other calls', async (t) => {
  const { server, client } = await start(t)
  server.bidirectional(ProduceService.produceStream, (stream) => stream.onMessage(() => stream.write({}, 1)))
  const { path, requestSerialize, responseDeserialize } = ProduceService.produceStream
  const shared = client()
  const open = () => shared.makeBidiStreamRequest(path, requestSerialize, responseDeserialize).on('error', () => {})
  const exchange = async (duplex: ReturnType<typeof open>): Promise<void> => {
    duplex.write({})
    await once(duplex, 'data')
  }
  const lasting = open()
  const failure = new Promise((resolve) => lasting.once('error', resolve))
  const assertConnected = async () => assert.ifError(await Promise.race([failure, exchange(lasting)]))
  await assertConnected()
  for (let round = 0; round < 150; round++) {
    const calls = Array.from({ length: 20 }, open)
    await Promise.all(calls.map(exchange))
    for (const duplex of calls) duplex.cancel()
  }
  // Some replacements may be rejected, because the cancelled calls briefly still count against the limit.
  for (let round = 0; round < 5; round++) {
    const calls = Array.from({ length: STREAM_COUNT_MAX - 1 }, open)
    await Promise.allSettled(calls.map(exchange))
    await assertConnected()
    for (const duplex of calls) duplex.cancel()
  }
  await assertConnected()
  lasting.cancel()
})

test('responses have no date header', async (t) => {
  const { server, client } = await start(t)
  server.serverStream(HealthService.watch, (_request, stream) => stream.write({ status: 1 }, 1))
  const { path, requestSerialize, responseDeserialize } = HealthService.watch
  const responses = client().makeServerStreamRequest(path, requestSerialize, responseDeserialize, {})
  responses.on('error', () => {})
  const [metadata] = (await once(responses, 'metadata')) as [Metadata]
  assert.deepEqual(Object.keys(metadata.getMap()), ['content-type'])
})

test('a paused stream reads one message ahead at most', async (t) => {
  const { server, client } = await start(t)
  let readCount = 0
  server.bidirectional(ProduceService.produceStream, (stream) => {
    stream.onMessage(() => {
      readCount++
      stream.pause()
    })
  })
  const { path, requestSerialize, responseDeserialize } = ProduceService.produceStream
  const duplex = client().makeBidiStreamRequest(path, requestSerialize, responseDeserialize)
  duplex.on('error', () => {})
  for (let i = 0; i < 100; i++) duplex.write({ timeoutMs: i })
  await until(() => readCount > 0, 'the first message')
  for (let i = 0; i < 50; i++) await nextTurn()
  assert.ok(readCount <= 2, `${readCount} messages were read`)
  duplex.cancel()
})

test('a StratalogError keeps its code, other errors are converted, and a broken invariant is reported', async (t) => {
  const { server, client, broken } = await start(t)
  const failures: unknown[] = [
    new StratalogError('OVERLOADED', 'too much', { metadata: { limit: '5' } }),
    new TypeError('surprise'),
    new InvariantError('1 != 2'),
  ]
  server.unary(HealthService.check, () => {
    throw failures.shift()
  })
  const ask = () => call(client(), HealthService.check, {}).catch((error: unknown) => error)
  const ours = await ask()
  assert.equal((ours as ServiceError).code, 8)
  assert.equal(detailsOf(ours).code, 'OVERLOADED')
  assert.deepEqual(detailsOf(ours).metadata, { limit: '5' })
  const other = await ask()
  assert.equal((other as ServiceError).code, 13)
  assert.equal(detailsOf(other).code, 'UNKNOWN_SERVER_ERROR')
  assert.equal(broken.length, 0)
  assert.equal(detailsOf(await ask()).code, 'UNKNOWN_SERVER_ERROR')
  assert.equal(broken.length, 1)
})

test('a request that is not protobuf is INVALID_REQUEST, one over the limit RESOURCE_EXHAUSTED', async (t) => {
  const { server, client } = await start(t, { messageBytesMax: 100_000 })
  server.unary(HealthService.check, () => ({ status: 1 }))
  server.bidirectional(ProduceService.produceStream, (stream) => stream.onMessage(() => stream.end()))
  const garbage = { ...HealthService.check, requestSerialize: () => Buffer.from([0x0a, 0xff, 0xff, 0xff]) }
  const error = await call(client(), garbage, {}).catch((thrown: unknown) => thrown)
  assert.equal(detailsOf(error).code, 'INVALID_REQUEST')
  const large = { ...HealthService.check, requestSerialize: () => Buffer.alloc(200_000) }
  const refused = await call(client(), large, {}).catch((thrown: unknown) => thrown)
  assert.equal((refused as ServiceError).code, 8)
  const { path, responseDeserialize } = ProduceService.produceStream
  const duplex = client().makeBidiStreamRequest(path, () => Buffer.from([0x1a, 0x7f, 1]), responseDeserialize)
  duplex.write({})
  const [streamError] = (await once(duplex, 'error')) as [ServiceError]
  assert.equal(detailsOf(streamError).code, 'INVALID_REQUEST')
  assert.equal((await call(client(), HealthService.check, {})).status, 1)
})

test('a port in use is an error that names it', async (t) => {
  const { port } = await start(t)
  const { clientPort: second } = create()
  await assert.rejects(second.listen({ host: '127.0.0.1', port }), (error) => {
    assert.ok(error instanceof StartupError)
    assert.equal(error.code, 'PORT_IN_USE')
    assert.match(error.message, new RegExp(`port ${port} on 127\\.0\\.0\\.1`))
    return true
  })
  await second.stop(0)
})

test('connections over the limit are closed immediately; dropped ones no longer count', async (t) => {
  const { clientPort, host, port } = await start(t, { connectionsMax: 3 })
  const sockets = Array.from({ length: 5 }, () => connectTcp(port, host))
  let closedCount = 0
  for (const socket of sockets) {
    socket.on('error', () => {})
    socket.on('close', () => closedCount++)
    socket.resume()
  }
  await until(() => closedCount === 2, 'the refusal of two')
  assert.equal(clientPort.size, 3)
  for (const socket of sockets) socket.destroy()
  await until(() => clientPort.size === 0, 'forgetting')
})

test('bytes that are not HTTP/2 close only their own connection', async (t) => {
  const { server, client, host, port } = await start(t)
  server.unary(HealthService.check, () => ({ status: 1 }))
  const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
  const attacks = [
    Buffer.from('GET / HTTP/1.1\r\n\r\n'),
    Buffer.alloc(100_000, 0xff),
    Buffer.concat([preface, Buffer.alloc(50_000, 0xff)]),
    Buffer.concat([preface, Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]), Buffer.alloc(9, 9)]),
    Buffer.from([0]),
  ]
  for (const bytes of attacks) {
    const socket = connectTcp(port, host)
    socket.on('error', () => {})
    socket.resume()
    socket.end(bytes)
    await once(socket, 'close')
  }
  assert.equal((await call(client(), HealthService.check, {})).status, 1)
})

test('a client that connects before the broker is ready is served once it is', async (t) => {
  const { server, clientPort } = create()
  let isReady = false
  server.unary(HealthService.check, () => {
    assert.ok(isReady)
    return { status: 1 }
  })
  const { host, port } = await clientPort.listen({ host: '127.0.0.1', port: 0 })
  t.after(() => clientPort.stop(0))
  const client = new Client(`${host}:${port}`, credentials.createInsecure())
  t.after(() => client.close())
  const response = call(client, HealthService.check, {})
  await until(() => clientPort.size === 1, 'the connection')
  isReady = true
  clientPort.admit()
  assert.equal((await response).status, 1)
})

test('an unresponsive client is disconnected, and one that sends anything is not', async (t) => {
  const { clientPort, host, port } = await start(t, { silenceMs: 300 })
  const [mute, talker] = [connectTcp({ host, port }), connectTcp({ host, port })]
  for (const socket of [mute, talker]) socket.on('error', () => {}).resume()
  await Promise.all([once(mute, 'connect'), once(talker, 'connect')])
  // The HTTP/2 preface, sent byte by byte once the protocol is recognizable.
  const words = ['PRI ', ...'* HTTP/2.0']
  talker.write(words.shift()!)
  const talking = setInterval(() => talker.write(words.shift() ?? ''), 50)
  t.after(() => {
    clearInterval(talking)
    talker.destroy()
  })
  await once(mute, 'close')
  await until(() => clientPort.size === 1, 'one connection left')
  assert.ok(!talker.destroyed)
})

for (const encoding of ['identity', 'gzip', 'deflate'] as const) {
  const options = { 'grpc.default_compression_algorithm': compressionAlgorithms[encoding] }

  test(`large calls are handled one after another, within their method's limit (${encoding})`, async (t) => {
    const { server, client } = await start(t)
    const [begun, waiting] = [[] as number[], [] as string[]]
    t.after(onCapacityReached((name) => waiting.push(name)))
    const gate = Promise.withResolvers<void>()
    server.unary(ProduceService.produceRecords, async ({ records }) => {
      begun.push(records[0]!.value!.length)
      if (begun.length === 1) await gate.promise
      return {}
    })
    const shared = client(options)
    const write = (bytes: number) =>
      call(shared, ProduceService.produceRecords, { records: [{ value: Buffer.alloc(bytes) }] })
    const large = [write(1 << 20), write(1 << 20), write(1 << 20)]
    await until(() => waiting.length === 2, 'two waiting calls')
    await write(10)
    assert.deepEqual(begun, [1 << 20, 10])
    gate.resolve()
    await Promise.all(large)
    await assert.rejects(write(5 << 20), (error) => /4194304/.test(detailsOf(error).message))
    assert.equal(server.memory.requests.usedBytes, 0)
  })
}

test('compressed messages of a stream keep their order, and large ones wait for the produce budget', async (t) => {
  const { server, client } = await start(t)
  const sizes = [2 << 20, 10, 2 << 20, 20, 2 << 20]
  const received: number[] = []
  let budget: ByteBudget | undefined
  server.bidirectional(ProduceService.produceStream, (stream) => {
    budget = stream.context.connection.produceBudget
    stream.onMessage(({ batches }) => {
      const { length } = batches[0]!.recordBatch
      if (length > 100) assert.equal(budget!.isExhausted, false)
      received.push(length)
      budget!.acquire(length)
    })
    stream.onHalfClose(() => stream.end())
  })
  const { path, requestSerialize, responseDeserialize } = ProduceService.produceStream
  const serialize = (request: Parameters<typeof requestSerialize>[0]): Buffer =>
    (requestSerialize(request) as unknown as GatheredMessage).toBuffer()
  const compressing = client({ 'grpc.default_compression_algorithm': compressionAlgorithms.gzip })
  const duplex = compressing.makeBidiStreamRequest(path, serialize, responseDeserialize).resume()
  for (const bytes of sizes) duplex.write({ batches: [{ recordBatch: Buffer.alloc(bytes) }] })
  const ended = once(duplex.end(), 'status')
  for (const count of [2, 4]) {
    await until(() => received.length === count, `${count} messages`)
    budget!.release(budget!.usedBytes)
  }
  assert.equal((await ended)[0].code, 0)
  assert.deepEqual(received, sizes)
})
