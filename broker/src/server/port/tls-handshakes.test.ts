import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect as connectTcp, Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from 'node:tls'
import { until } from '@stratalog/test-support'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { CertificateFiles } from '../../runtime/certificate-files.ts'
import { createLogger } from '../../runtime/logger.ts'
import { CertificateNames } from '../../security/certificate-names.ts'
import type { ClientConnection } from '../../service/request-context.ts'
import {
  CertificateDirectory,
  newCertificateAuthority,
  newClientCertificate,
  newServerCertificate,
} from '../../testing/certificates.ts'
import { ClientPort } from './client-port.ts'
import type { ClientTls } from './tls-handshakes.ts'
import { HandshakeQueue } from './tls-handshakes.ts'

const authority = newCertificateAuthority()
const strangers = newCertificateAuthority('Another authority')
const server = newServerCertificate(authority)
/** Begins as a Kafka request does. */
const KAFKA = Buffer.from([0, 0, 0, 4, 1, 2, 3, 4])

interface Accepted {
  readonly protocol: string
  readonly connection: ClientConnection
}

/** A port whose protocols send back what they receive. */
async function start(
  t: TestContext,
  options: Partial<ClientTls> & { readonly silenceMs?: number; hasPings?: boolean } = {},
) {
  const { silenceMs = 90_000, hasPings = false, ...tls } = options
  const directory = new CertificateDirectory()
  directory.write({ cert: server.certificate, key: server.key, ca: authority.certificate })
  const { 'tls.cert.file': cert, 'tls.key.file': key, 'tls.ca.file': ca } = directory.settings
  const warnings: Array<{ readonly message: string; readonly reason?: string }> = []
  const warn = (fields: object, message: string): void => void warnings.push({ ...fields, message })
  const logger = Object.assign(createLogger({ level: 'silent', brokerId: 1 }), { warn })
  const files = await CertificateFiles.open({
    paths: {
      cert: { setting: 'cert', path: cert },
      key: { setting: 'key', path: key },
      ca: { setting: 'ca', path: ca },
    },
    clock: new ManualClock(Date.now()),
    logger,
  })
  const limits = { connectionsMax: 100, produceInFlightBytes: 1 << 20, fetchOutstandingBytes: 1 << 20, silenceMs }
  const names = new CertificateNames('RULE:^CN=([a-z]+),.*$/$1/')
  const port = new ClientPort(limits, logger, {
    isRequired: false,
    clientCertificates: 'none',
    files,
    principalOf: (certificate) => names.principalOf(certificate),
    ...tls,
  })
  const accepted: Accepted[] = []
  for (const protocol of ['grpc', 'kafka'] as const) {
    port.serve(protocol, {
      hasPings,
      accept: (socket, connection) => {
        accepted.push({ protocol, connection })
        socket.on('error', () => socket.destroy())
        socket.pipe(socket)
      },
      endConnections: () => {},
      cutOff: () => {},
    })
  }
  const address = await port.listen({ host: '127.0.0.1', port: 0 })
  port.admit()
  t.after(async () => {
    files.close()
    await port.stop(0)
    directory[Symbol.dispose]()
  })
  const follow = <Client extends Socket>(client: Client): Client => {
    client.on('error', () => {})
    t.after(() => client.destroy())
    return client
  }
  return {
    port,
    accepted,
    warnings,
    files,
    directory,
    plain: () => follow(connectTcp(address)),
    secure: (more: ConnectionOptions = {}) =>
      follow(connectTls({ ...address, ca: authority.certificate, servername: 'localhost', ...more })),
  }
}

async function echoOf(client: Socket, bytes: Buffer): Promise<Buffer> {
  client.write(bytes)
  let received = Buffer.alloc(0)
  client.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk])
  })
  await until(() => received.length >= bytes.length || client.destroyed, 'an answer')
  client.removeAllListeners('data')
  return received
}

test('one port accepts each protocol with and without TLS', async (t) => {
  const { accepted, plain, secure, port } = await start(t)
  const http2 = Buffer.from('PRI * HTTP/2.0')
  assert.deepEqual(await echoOf(plain(), KAFKA), KAFKA)
  assert.deepEqual(await echoOf(plain(), http2), http2)
  assert.deepEqual(await echoOf(secure(), KAFKA), KAFKA)
  assert.deepEqual(await echoOf(secure(), http2), http2)
  const named = secure({ ALPNProtocols: ['other', 'h2'] })
  assert.deepEqual(await echoOf(named, KAFKA), KAFKA, 'a protocol negotiated by ALPN is not detected from the bytes')
  assert.equal(named.alpnProtocol, 'h2')
  assert.deepEqual(
    accepted.map(({ protocol, connection }) => [protocol, connection.isEncrypted]),
    [
      ['kafka', false],
      ['grpc', false],
      ['kafka', true],
      ['grpc', true],
      ['grpc', true],
    ],
  )
  assert.equal(port.size, 5)
  accepted[2]!.connection.destroy()
  await until(() => port.size === 4, 'the end of a connection that was destroyed')
})

test('large payloads arrive intact, and a fragmented TLS hello is accepted', async (t) => {
  const { plain, secure } = await start(t)
  const large = Buffer.alloc(3 << 20, 7)
  KAFKA.copy(large)
  assert.ok((await echoOf(secure(), large)).equals(large))

  const line = plain()
  await once(line, 'connect')
  const { hello, response } = await helloTo(line)
  for (let at = 0; at < hello.length; at += 7) {
    line.write(hello.subarray(at, at + 7))
    await setImmediate()
  }
  assert.equal((await response)[0], 0x16, 'the response is a handshake, not an alert')
})

/** The first message of a TLS client, and what comes back on `line`. */
async function helloTo(line: Socket) {
  const { createServer } = await import('node:net')
  const catcher = createServer()
  catcher.listen(0, '127.0.0.1')
  await once(catcher, 'listening')
  const client = connectTls({ port: (catcher.address() as { port: number }).port, host: '127.0.0.1' })
  client.on('error', () => {})
  const [caught] = (await once(catcher, 'connection')) as [Socket]
  const [hello] = (await once(caught, 'data')) as [Buffer]
  client.destroy()
  catcher.close()
  return { hello, response: once(line, 'data').then(([chunk]) => chunk as Buffer) }
}

test('tls = required rejects plaintext and logs the missing client setting once', async (t) => {
  const { accepted, warnings, plain, secure } = await start(t, { isRequired: true })
  for (let count = 0; count < 3; count++) {
    assert.equal((await echoOf(plain(), KAFKA)).length, 0)
  }
  assert.deepEqual(await echoOf(secure(), KAFKA), KAFKA)
  assert.equal(accepted.length, 1)
  assert.equal(warnings.length, 1)
  assert.match(JSON.stringify(warnings[0]), /security\.protocol = SSL.*TLS is required/)
})

test('a certificate identifies the client', async (t) => {
  const { accepted, warnings, secure } = await start(t, { clientCertificates: 'requested' })
  const withCertificate = (name: string, by = authority, more: ConnectionOptions = {}): TLSSocket => {
    const { certificate: cert, key } = newClientCertificate(by, name)
    return secure({ cert, key, ...more })
  }
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    assert.equal((await echoOf(withCertificate('alice', authority, { maxVersion }), KAFKA)).length, KAFKA.length)
  }
  assert.equal((await echoOf(secure(), KAFKA)).length, KAFKA.length)
  const [alice, , nobody] = accepted.map(({ connection }) => connection)
  assert.deepEqual(alice!.certificatePrincipal, { kind: 'User', name: 'alice' })
  assert.ok(alice!.certificateExpiresAtMs! > Date.now())
  assert.deepEqual([nobody!.certificatePrincipal, nobody!.certificateExpiresAtMs], [null, null])

  const first = withCertificate('bob')
  const session = once(first, 'session')
  await echoOf(first, KAFKA)
  const again = secure({ session: (await session)[0] as Buffer })
  await echoOf(again, KAFKA)
  assert.ok(again.isSessionReused())
  assert.deepEqual(accepted.at(-1)!.connection.certificatePrincipal, { kind: 'User', name: 'bob' })

  assert.equal(
    (await echoOf(withCertificate('alice', strangers), KAFKA)).length,
    0,
    'a certificate from another CA is rejected',
  )
  assert.match(warnings.at(-1)!.reason!, /its certificate is not accepted/)
  assert.equal((await echoOf(withCertificate('Alice1'), KAFKA)).length, 0, 'no principal mapping rule matches')
  assert.equal(accepted.length, 5)
})

test('a client without a certificate is rejected when one is required', async (t) => {
  const { accepted, warnings, secure } = await start(t, { clientCertificates: 'required' })
  assert.equal((await echoOf(secure(), KAFKA)).length, 0)
  assert.match(warnings[0]!.reason!, /tls\.client\.certificates = required/)
  assert.equal(accepted.length, 0)
})

test('a client that never finishes the handshake or sends nothing is disconnected', async (t) => {
  const { port, plain, secure } = await start(t, { silenceMs: 900 })
  const silent = plain()
  const half = plain()
  half.write(Buffer.from([0x16, 3, 1, 2, 0, 1]))
  const mute = secure()
  const talking = secure()
  await echoOf(talking, KAFKA)
  await until(() => silent.destroyed && half.destroyed && mute.destroyed, 'the end of three connections')
  assert.equal(port.size, 1)
  assert.equal(talking.destroyed, false)
})

test('a client with pings is disconnected when it stops sending, and not while it is active', async (t) => {
  const { accepted, secure } = await start(t, { silenceMs: 900, hasPings: true })
  const [silent, talking] = [secure(), secure()]
  await echoOf(silent, KAFKA)
  await echoOf(talking, KAFKA)
  const timer = setInterval(() => talking.write('.'), 20)
  t.after(() => clearInterval(timer))
  silent.resume()
  await until(() => silent.destroyed, 'the end of the silent connection')
  assert.equal(talking.destroyed, false)
  assert.equal(accepted.length, 2)
})

test('clients that offer other protocols, or an old version, get an alert', async (t) => {
  const { secure, port, warnings } = await start(t)
  const [error] = await once(secure({ ALPNProtocols: ['other'] }), 'error')
  await until(() => warnings.length > 0, 'a warning')
  assert.match(JSON.stringify(warnings[0]), /"peer":"127\.0\.0\.1:\d+"/)
  assert.match(String((error as Error).message), /no application protocol/)
  const old = secure({ minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' })
  const [refusal] = await once(old, 'error')
  assert.match(String((refusal as Error).message), /protocol version/)
  await until(() => port.size === 0, 'the end of both')
})

test('a new certificate applies to new connections; open ones continue, old TLS sessions do not resume', async (t) => {
  const { secure, files, directory } = await start(t)
  const first = secure({ maxVersion: 'TLSv1.2' })
  const session = once(first, 'session')
  await echoOf(first, KAFKA)
  const resumed = { session: (await session)[0] as Buffer, maxVersion: 'TLSv1.2' } as const
  const second = secure(resumed)
  await echoOf(second, KAFKA)
  assert.ok(second.isSessionReused())

  const renewed = newServerCertificate(authority, 'renewed')
  directory.write({ cert: renewed.certificate, key: renewed.key })
  await files.reload()
  assert.deepEqual(await echoOf(first, KAFKA), KAFKA)
  const third = secure(resumed)
  await echoOf(third, KAFKA)
  assert.equal(third.isSessionReused(), false)
  assert.equal(third.getPeerCertificate().subject.CN, 'renewed')
})

test('removing a CA closes the connections of its certificates, and no others', async (t) => {
  const { secure, files, directory } = await start(t, { clientCertificates: 'requested' })
  directory.write({ ca: authority.certificate + strangers.certificate })
  await files.reload()
  const [kept, removed] = [authority, strangers].map((by) => {
    const { certificate: cert, key } = newClientCertificate(by, 'alice')
    return secure({ cert, key })
  })
  const anonymous = secure()
  for (const socket of [kept!, removed!, anonymous]) await echoOf(socket, KAFKA)

  directory.write({ ca: authority.certificate })
  await files.reload()
  removed!.resume()
  await until(() => removed!.destroyed, 'the end of the connection')
  for (const socket of [kept!, anonymous]) assert.deepEqual(await echoOf(socket, KAFKA), KAFKA)
})

test('a storm of handshakes is spread over turns, in order, without the clients that have left', async () => {
  const begun: Socket[] = []
  const queue = new HandshakeQueue((socket) => begun.push(socket))
  const sockets = Array.from({ length: 1000 }, () => new Socket())
  for (const socket of sockets) queue.add(socket)
  assert.equal(begun.length, 1)
  sockets.splice(500, 1)[0]!.destroy()
  await setImmediate()
  assert.ok(begun.length < 500, `${begun.length} have begun in one turn`)
  await until(() => begun.length === sockets.length)
  assert.ok(begun.every((socket, index) => socket === sockets[index]))
})
