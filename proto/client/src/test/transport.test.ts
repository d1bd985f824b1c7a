import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants, createServer as createHttp2Server } from 'node:http2'
import { type AddressInfo, createServer, type Socket, type Server as TcpServer } from 'node:net'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { Metadata, type ServerDuplexStream, type sendUnaryData } from '@grpc/grpc-js'
import {
  encodeStatusDetails,
  isStratalogError,
  MetadataService,
  ProduceService,
  STATUS_DETAILS_KEY,
  StratalogError,
  type stratalog,
} from '@stratalog/proto'
import { completes, NEVER_MS } from '@stratalog/test-support'
import { createClient } from '../client.ts'
import { freeFrame } from '../connection/frame-memory.ts'
import { startWireServer } from './wire-server.ts'

const { describeCluster } = MetadataService
const { produceStream } = ProduceService

type Reply = sendUnaryData<object>
type ProduceCall = ServerDuplexStream<stratalog.v1.ProduceRequest, stratalog.v1.ProduceResponse.$Properties>

const describeClusterBinding = {
  method: describeCluster,
  handler: (_: unknown, reply: Reply) => reply(null, { clusterId: 'one' }),
}

function acknowledge(call: ProduceCall): void {
  call.on('data', (request: stratalog.v1.ProduceRequest) => {
    call.write({
      acks: request.batches.map((batch) => ({
        correlationId: batch.correlationId,
        baseOffset: batch.recordBatch.length ?? 0,
      })),
    })
  })
  call.on('end', () => call.end())
  call.on('error', () => {})
}

test('a call returns its response, and an error in a trailer becomes the error of the broker', async () => {
  const error = new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', 'topic nope does not exist', { topic: 'nope' })
  const metadata = new Metadata()
  metadata.set(STATUS_DETAILS_KEY, encodeStatusDetails(error))
  const server = await startWireServer([
    describeClusterBinding,
    {
      method: MetadataService.describeTopics,
      handler: (_: unknown, reply: Reply) => reply({ code: 5, details: 'x', metadata }),
    },
  ])
  await using client = createClient({ bootstrap: server.bootstrap })
  try {
    assert.equal((await client.call(describeCluster, {})).clusterId, 'one')
    await assert.rejects(
      client.call(MetadataService.describeTopics, {}),
      (thrown) => isStratalogError(thrown, 'UNKNOWN_TOPIC_OR_PARTITION') && thrown.topic === 'nope',
    )
  } finally {
    server.stop()
  }
})

test('a call that is reset because of overload fails with a retriable error, not as too large', async (t) => {
  const server = createHttp2Server().listen(0, '127.0.0.1')
  t.after(() => server.close())
  server.on('stream', (stream) => stream.on('error', () => {}).close(constants.NGHTTP2_ENHANCE_YOUR_CALM))
  await once(server, 'listening')
  const address = { brokerId: 1, host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  await using client = createClient({ bootstrap: `${address.host}:${address.port}` })
  const { promise: ended, resolve: onEnd } = Promise.withResolvers<StratalogError | null>()
  client.openStream(produceStream, address, 'produce', { onMessage: () => {}, onEnd })
  const error = await ended
  assert.deepEqual([error?.code, error?.retriable], ['NETWORK_EXCEPTION', true])
  assert.match(String(error?.message), /too many calls or bytes in flight/)
})

test('a call is aborted by its deadline, by its signal, and when the client is closed', async () => {
  const server = await startWireServer([{ method: describeCluster, handler: () => {} }])
  const client = createClient({ bootstrap: server.bootstrap })
  try {
    await assert.rejects(client.call(describeCluster, {}, { timeoutMs: 100 }), { code: 'REQUEST_TIMED_OUT' })
    await assert.rejects(client.call(describeCluster, {}, { signal: AbortSignal.timeout(50) }), { code: 'CANCELLED' })
    await assert.rejects(client.call(describeCluster, {}, { signal: AbortSignal.abort() }), { code: 'CANCELLED' })
    const pending = assert.rejects(client.call(describeCluster, {}), { code: 'CLIENT_CLOSED' })
    await client.close()
    await pending
    await assert.rejects(client.call(describeCluster, {}), { code: 'CLIENT_CLOSED' })
  } finally {
    await client.close()
    server.stop()
  }
})

test('a broker that is down is named in the error; the next one in the list is tried instead', async () => {
  const server = await startWireServer([describeClusterBinding])
  const port = await closedPort()
  await using lonely = createClient({ bootstrap: `127.0.0.1:${port}` })
  await assert.rejects(lonely.call(describeCluster, {}), (error) => {
    assert.ok(isStratalogError(error, 'BROKER_NOT_AVAILABLE'))
    assert.match(error.message, new RegExp(`127\\.0\\.0\\.1:${port}`))
    return true
  })
  await using client = createClient({ bootstrap: [`127.0.0.1:${port}`, server.bootstrap] })
  assert.equal((await client.call(describeCluster, {})).clusterId, 'one')
  server.stop()
})

test('a host that accepts but never responds fails within connectTimeoutMs', async () => {
  const sockets = new Set<Socket>()
  const mute = createServer((socket) => {
    sockets.add(socket.resume())
    socket.once('error', () => {}).once('close', () => sockets.delete(socket))
  })
  const port = await listen(mute)
  await using client = createClient({ bootstrap: `127.0.0.1:${port}`, connectTimeoutMs: 300 })
  const call = client.call(describeCluster, {}, { timeoutMs: NEVER_MS })
  await assert.rejects(completes(call, 'the call'), { code: 'BROKER_NOT_AVAILABLE', message: /300 ms/ })
  await waitFor(async () => sockets.size === 0)
  mute.close()
})

test('a stream carries gathered messages larger than any window, bounded in bytes, in order', async () => {
  const server = await startWireServer([{ method: produceStream, handler: acknowledge }])
  await using client = createClient({ bootstrap: server.bootstrap })
  const received: number[] = []
  const done = Promise.withResolvers<StratalogError | null>()
  const stream = client.openStream(produceStream, client.options.bootstrap[0]!, 'produce', {
    onMessage: (message) => received.push(...message.acks.map((ack) => ack.correlationId)),
    onEnd: done.resolve,
  })
  const recordBatch = Buffer.alloc(1024 * 1024, 7)
  let waits = 0
  for (let correlationId = 0; correlationId < 24; correlationId++) {
    const room = stream.write({ batches: [{ correlationId, topic: 't', recordBatch }] }, recordBatch.length)
    assert.ok(stream.unwrittenBytes <= 5 * recordBatch.length)
    if (!room) {
      waits++
      await stream.drained()
    }
  }
  stream.end()
  assert.equal(await done.promise, null)
  assert.deepEqual(
    received,
    Array.from({ length: 24 }, (_, index) => index),
  )
  assert.ok(waits > 0)
  server.stop()
})

test('each frame is reported once and can be freed when the broker has responded', async () => {
  const server = await startWireServer([{ method: produceStream, handler: acknowledge }])
  await using client = createClient({ bootstrap: server.bootstrap })
  const frames: Uint8Array[] = []
  const received: number[] = []
  let answered: () => void = () => {}
  const stream = client.openStream(produceStream, client.options.bootstrap[0]!, 'produce', {
    onMessage: (message) => {
      received.push(...message.acks.map((ack) => ack.baseOffset))
      answered()
    },
    onEnd: () => {},
  })
  for (const bytes of [100_000, 300_000, 10]) {
    const written = Promise.withResolvers<void>()
    const response = Promise.withResolvers<void>()
    answered = response.resolve
    const recordBatch = Buffer.alloc(bytes)
    const listeners = { onWritten: written.resolve, onFramed: (frame: Uint8Array) => void frames.push(frame) }
    stream.write({ batches: [{ correlationId: 1, topic: 't', recordBatch }] }, bytes, listeners)
    await Promise.all([written.promise, response.promise])
    const frame = frames.at(-1)!
    assert.ok(frame.length > bytes && frame.length < bytes + 100)
    freeFrame(frame)
    assert.equal(frame.length === 0, bytes > 64 * 1024, 'small frames share their memory and are not freed')
  }
  assert.deepEqual(received, [100_000, 300_000, 10])
  assert.equal(frames.length, 3)
  stream.close()
  server.stop()
})

test('a broken stream reports its end once, and the same client reconnects when the broker is back', async () => {
  let server = await startWireServer([describeClusterBinding, { method: produceStream, handler: acknowledge }])
  await using client = createClient({ bootstrap: server.bootstrap })
  assert.equal((await client.call(describeCluster, {})).clusterId, 'one')
  const ends: (StratalogError | null)[] = []
  const opened = Promise.withResolvers<void>()
  const ended = Promise.withResolvers<void>()
  client.openStream(produceStream, client.options.bootstrap[0]!, 'produce', {
    onMessage: () => {},
    onOpen: opened.resolve,
    onEnd: (error) => {
      ends.push(error)
      ended.resolve()
    },
  })
  await opened.promise
  server.stop()
  await ended.promise
  assert.equal(ends[0]?.code, 'NETWORK_EXCEPTION')
  server = await startWireServer([describeClusterBinding], server.port)
  await waitFor(async () => {
    const response = await client.call(describeCluster, {}).catch(() => null)
    return response?.clusterId === 'one'
  })
  assert.equal(ends.length, 1)
  server.stop()
})

test('close ends streams with CLIENT_CLOSED and the process exits by itself', async (t) => {
  const server = await startWireServer([describeClusterBinding, { method: produceStream, handler: acknowledge }])
  t.after(server.stop)
  const program = `
    const { createClient } = await import(${JSON.stringify(new URL('../index.ts', import.meta.url).href)})
    const { MetadataService, ProduceService } = await import('@stratalog/proto')
    const client = createClient({ bootstrap: '${server.bootstrap}' })
    await client.call(MetadataService.describeCluster, {})
    const ended = new Promise((resolve) => client.openStream(ProduceService.produceStream,
      client.options.bootstrap[0], 'produce', { onMessage() {}, onOpen: () => client.close(), onEnd: resolve }))
    console.log((await ended).code)
    setTimeout(() => process.exit(1), 10_000).unref()`
  const child = spawn(process.execPath, ['--conditions=typescript-source', '--input-type=module', '-e', program], {
    cwd: fileURLToPath(new URL('../..', import.meta.url)),
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: 120_000,
  })
  const [output, exitCode] = await Promise.all([
    child.stdout.setEncoding('utf8').toArray(),
    new Promise((resolve) => child.once('exit', resolve)),
  ])
  assert.equal(output.join('').trim(), 'CLIENT_CLOSED')
  assert.equal(exitCode, 0)
})

function listen(server: TcpServer): Promise<number> {
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => resolve((server.address() as { port: number }).port))
  })
}

async function closedPort(): Promise<number> {
  const server = createServer()
  const port = await listen(server)
  await new Promise((resolve) => server.close(resolve))
  return port
}

async function waitFor(condition: () => Promise<boolean>): Promise<void> {
  const deadlineMs = Date.now() + 10_000
  while (!(await condition())) {
    assert.ok(Date.now() < deadlineMs, 'timed out waiting for the condition')
    await new Promise((resolve) => setImmediate(resolve))
  }
}
