/**
 * Unauthenticated clients can use only a little of a broker's capacity, time and memory, in both protocols, with and
 * without TLS.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type ClientHttp2Session, connect as connectHttp2, constants } from 'node:http2'
import { connect as connectTcp, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { ApiVersions, SaslAuthenticate, SaslHandshake } from '@stratalog/kafka'
import { HealthService, MetadataService, ProduceService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { CertificateFiles } from '../../runtime/certificate-files.ts'
import { newCredential } from '../../security/user-passwords.ts'
import { AUTH_OFF_RULES } from '../../testing/authentication.ts'
import { CertificateDirectory, newCertificateAuthority, newServerCertificate } from '../../testing/certificates.ts'
import type { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { startServedCore } from '../../testing/served-core.ts'

const authority = newCertificateAuthority()
const KIB = 1024
const BASIC = `Basic ${Buffer.from('alice:secret').toString('base64')}`

async function start(t: TestContext, unauthenticatedMax = 50) {
  const directory = new CertificateDirectory()
  t.after(() => directory[Symbol.dispose]())
  const { certificate: cert, key } = newServerCertificate(authority)
  directory.write({ cert, key })
  const { 'tls.cert.file': certPath, 'tls.key.file': keyPath } = directory.settings
  const files = await CertificateFiles.open({
    paths: { cert: { setting: 'cert', path: certPath }, key: { setting: 'key', path: keyPath }, ca: null },
    hosts: [],
    clock: new ManualClock(Date.now()),
    logger: { info: () => undefined, warn: () => undefined, error: () => undefined },
  })
  t.after(() => files.close())
  const served = await startServedCore(t, {
    unauthenticatedMax,
    clients: { login: { ...AUTH_OFF_RULES, auth: 'required', failureDelayMs: 100 } },
    tls: { isRequired: false, clientCertificates: 'none', files, principalOf: () => null },
  })
  const credential = await newCredential('alice', 'SCRAM-SHA-256', 'secret')
  await served.core.controller.changeSecurity([{ type: 'credential-set', ...credential }])
  const { address } = served
  const follow = <Client extends Socket>(client: Client): Client => {
    client.on('error', () => {})
    // A client that does not read never hears of the end.
    client.resume()
    t.after(() => client.destroy())
    return client
  }
  const plain = (...sent: (string | readonly number[])[]): Socket => {
    const socket = follow(connectTcp(address))
    for (const bytes of sent) socket.write(typeof bytes === 'string' ? bytes : Buffer.from(bytes))
    return socket
  }
  const secure = (...ALPNProtocols: string[]): Socket =>
    follow(connectTls({ ...address, ca: authority.certificate, ALPNProtocols }))
  const http2 = (): ClientHttp2Session => {
    const session = connectHttp2(`http://${address.host}:${address.port}`)
    session.on('error', () => {})
    t.after(() => session.destroy())
    return session
  }
  return { ...served, plain, secure, http2 }
}

/** Begins a call; its request is still to be sent. */
function callOf(session: ClientHttp2Session, path: string, headers: Readonly<Record<string, string>> = {}) {
  const call = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
    ...headers,
  })
  call.on('error', () => {})
  call.resume()
  const status = new Promise<number>((resolve) => {
    call.on('response', (response) => 'grpc-status' in response && resolve(Number(response['grpc-status'])))
    call.on('trailers', (trailers) => resolve(Number(trailers['grpc-status'])))
  })
  return { call, status }
}

async function logIn(client: KafkaWireClient): Promise<void> {
  await client.call(SaslHandshake, 1, { mechanism: 'PLAIN' })
  const { errorCode } = await client.call(SaslAuthenticate, 2, { authBytes: Buffer.from('\0alice\0secret') })
  assert.equal(errorCode, 0)
}

test('idle, incomplete and unauthenticated connections are closed after ten seconds', async (t) => {
  const { clock, port, plain, secure, http2, connectKafka } = await start(t)
  const undecided = await connectKafka('undecided')
  await undecided.call(ApiVersions, 0, {})
  const strangers: Readonly<Record<string, Socket>> = {
    silent: plain(),
    'half a hello of TLS': plain([0x16, 3, 1, 2, 0, 1]),
    'silent within TLS': secure(),
    'silent gRPC client within TLS': secure('h2'),
    'half a size': plain([0, 0]),
    'half a request': plain([0, 0, 0, 50, 0, 18]),
    'half a preface of HTTP/2': plain('PRI * HTTP/2.0\r\n'),
    'a Kafka client that knows the versions': undecided.socket,
  }
  const idle = http2()
  const healthy = http2()
  const { call, status } = callOf(healthy, HealthService.check.path)
  call.end(Buffer.alloc(5))
  assert.equal(await status, 0)
  const known = http2()
  const described = callOf(known, MetadataService.describeCluster.path, { authorization: BASIC })
  described.call.end(Buffer.alloc(5))
  assert.equal(await described.status, 0)
  const alice = await connectKafka('alice')
  await logIn(alice)
  await until(() => port.size === 12, 'all connections')
  // Both ends of a TLS handshake need turns.
  await Promise.all([strangers['silent within TLS']!, strangers['silent gRPC client within TLS']!].map(secured))
  await clock.advance(9_000)
  assert.equal(port.size, 12)
  await clock.advance(1_000)
  await until(() => port.size === 3, 'the end of all strangers')
  await until(() => idle.destroyed, 'the end of an idle gRPC client')
  for (const [who, socket] of Object.entries(strangers)) await until(() => socket.destroyed, `the end of ${who}`)
  assert.deepEqual([healthy.destroyed, known.destroyed, alice.socket.destroyed], [false, false, false])
})

async function secured(socket: Socket): Promise<void> {
  if ((socket as { readonly alpnProtocol?: unknown }).alpnProtocol === null) await once(socket, 'secureConnect')
}

test('unauthenticated connections of all protocols share a limit, and a client can still authenticate', async (t) => {
  const { port, plain, http2, connectKafka } = await start(t, 4)
  const first = http2()
  await once(first, 'connect')
  for (let count = 0; count < 20; count++) await once(count % 2 === 0 ? plain() : http2(), 'connect')
  await until(() => first.destroyed && port.size === 4, 'the end of the oldest')
  const alice = await connectKafka('alice')
  await logIn(alice)
  await until(() => port.size === 4, 'one more end')
  const idle = http2()
  // A client that has nothing to ask yet logs in so.
  const { call, status } = callOf(idle, HealthService.check.path, { authorization: BASIC })
  call.end(Buffer.alloc(5))
  assert.equal(await status, 0)
  for (let count = 0; count < 8; count++) await once(http2(), 'connect')
  await until(() => port.size === 6, 'four strangers, and alice twice')
  assert.deepEqual([alice.socket.destroyed, idle.destroyed], [false, false])
})

test('the rate of cancelled calls is limited until the client has authenticated', async (t) => {
  const { clock, http2 } = await start(t)
  const cancelCalls = async (session: ClientHttp2Session, count: number): Promise<void> => {
    for (let done = 0; done < count && !session.destroyed; done += 50) {
      const calls = Array.from({ length: 50 }, () => callOf(session, HealthService.watch.path).call)
      const closed = Promise.all(calls.map((call) => new Promise((resolve) => call.once('close', resolve))))
      for (const call of calls) call.end(Buffer.alloc(5))
      await Promise.race([
        closed,
        Promise.all(calls.map((call) => new Promise((resolve) => call.once('data', resolve)))),
      ])
      for (const call of calls) call.close(constants.NGHTTP2_CANCEL)
      await closed
    }
  }
  const check = async (session: ClientHttp2Session, headers = {}): Promise<void> => {
    const { call, status } = callOf(session, HealthService.check.path, headers)
    call.end(Buffer.alloc(5))
    assert.equal(await status, 0)
  }
  const known = http2()
  await check(known, { authorization: BASIC })
  await cancelCalls(known, 2_000)
  await check(known)
  const monitor = http2()
  await cancelCalls(monitor, 1_000)
  await check(monitor)
  await clock.advance(30_000)
  await cancelCalls(monitor, 1_000)
  await check(monitor)
  await cancelCalls(monitor, 50)
  await until(() => monitor.destroyed, 'the end of the unauthenticated connection')
})

test('calls that are cancelled in the packet that starts them count too, with any error code', async (t) => {
  const { plain } = await start(t)
  const FRAME = { headers: 1, reset: 3, settings: 4, ping: 6 }
  const END_HEADERS = 4
  const frame = (type: number, flags: number, streamId: number, payload: readonly number[]): number[] => {
    const header = Buffer.from([0, 0, payload.length, type, flags, 0, 0, 0, 0])
    header.writeUInt32BE(streamId, 5)
    return [...header, ...payload]
  }
  const literal = (text: string): number[] => [text.length, ...Buffer.from(text)]
  const headers = Object.entries({
    ':method': 'POST',
    ':scheme': 'http',
    ':authority': 'broker',
    ':path': HealthService.watch.path,
    'content-type': 'application/grpc',
  }).flatMap(([name, value]) => [0, ...literal(name), ...literal(value)])
  for (const code of [constants.NGHTTP2_CANCEL, constants.NGHTTP2_NO_ERROR]) {
    const socket = plain('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', frame(FRAME.settings, 0, 0, []))
    const closed = new Promise((resolve) => socket.once('close', resolve))
    let count = 0
    for (; count < 2_000 && !socket.destroyed; count++) {
      const id = 2 * count + 1
      const call = [...frame(FRAME.headers, END_HEADERS, id, headers), ...frame(FRAME.reset, 0, id, [0, 0, 0, code])]
      socket.write(Buffer.from([...call, ...frame(FRAME.ping, 0, 0, Array(8).fill(0))]))
      await Promise.race([closed, new Promise((resolve) => socket.once('data', resolve))])
    }
    assert.ok(count > 1_000 && count < 2_000, `closed after ${count} calls with code ${code}`)
  }
})

test('a large request is not read before authentication', async (t) => {
  const { clock, http2 } = await start(t)
  // More than this a client of Node does not keep for one connection.
  const large = Buffer.alloc(6 * KIB * KIB)
  large.writeUInt32BE(large.length - 5, 1)
  for (const { path } of [MetadataService.describeCluster, ProduceService.produceStream]) {
    const session = http2()
    const { socket } = session
    const { call, status } = callOf(session, path, { authorization: 'Basic YTpi' })
    const sentBytes = socket.bytesWritten
    call.write(large)
    // The answer to a wrong password is held back for as long as the clock stands.
    await until(() => socket.bytesWritten > sentBytes + 32 * KIB, 'what may be sent')
    await settled()
    assert.ok(socket.bytesWritten - sentBytes < 160 * KIB, `${socket.bytesWritten - sentBytes} bytes of ${path}`)
    const answered = status.then(() => true)
    await until(async () => {
      await clock.advance(100)
      return await Promise.race([answered, false])
    }, 'the refusal')
    assert.equal(await status, 16)
  }
  const health = callOf(http2(), HealthService.check.path)
  health.call.write(large)
  assert.equal(await health.status, 8, 'unauthenticated requests are limited to a small size')
  const known = callOf(http2(), MetadataService.describeCluster.path, { authorization: BASIC })
  known.call.end(large)
  assert.equal(await known.status, 3, 'the request was read, and is too large for this method')
})

test('oversized lengths and counts before authentication close the connection immediately', async (t) => {
  const { plain, port } = await start(t)
  const requests: Readonly<Record<string, readonly number[]>> = {
    'a request of 100 MiB': [6, 0x40, 0, 0, 0, 17],
    'a request of 2 GiB': [0x7f, 0xff, 0xff, 0xff],
    'a client id of 32 KiB in ten bytes': [0, 0, 0, 10, 0, 17, 0, 1, 0, 0, 0, 1, 0x7f, 0xff],
    'a mechanism of 32 KiB': [0, 0, 0, 12, 0, 17, 0, 1, 0, 0, 0, 1, 0xff, 0xff, 0x7f, 0xff],
    'a token of 2 GiB': [0, 0, 0, 14, 0, 36, 0, 0, 0, 0, 0, 1, 0xff, 0xff, 0x7f, 0xff, 0xff, 0xff],
    'tagged fields, 2^31 of them': [0, 0, 0, 15, 0, 18, 0, 3, 0, 0, 0, 1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 7],
  }
  for (const [what, bytes] of Object.entries(requests)) {
    const socket = plain(bytes)
    await until(() => socket.destroyed, `the end after ${what}`)
  }
  await until(() => port.size === 0, 'the end of all')
})
