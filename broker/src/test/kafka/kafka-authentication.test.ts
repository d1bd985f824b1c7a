/** Logins of Kafka clients as raw frames: orders, sizes, delays and texts. */
import assert from 'node:assert/strict'
import { createHash, createHmac } from 'node:crypto'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import { ApiVersions, Metadata, SaslAuthenticate, SaslHandshake } from '@stratalog/kafka'
import { saltPassword } from '@stratalog/proto'
import { SYSTEM_CLOCK } from '../../runtime/clock.ts'
import { createLogger } from '../../runtime/logger.ts'
import { kafkaHandler } from '../../server/kafka/handler.ts'
import { apiVersionsHandler } from '../../server/kafka/handlers/features.ts'
import { saslHandlers } from '../../server/kafka/kafka-handlers.ts'
import { KafkaProtocol } from '../../server/kafka/kafka-protocol.ts'
import { ClientPort } from '../../server/port/client-port.ts'
import { PreAuthConnections } from '../../server/port/pre-auth-connections.ts'
import type { AuthenticationRules } from '../../service/security/authentication-api.ts'
import { TestAuthentication } from '../../testing/authentication.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'

const MIB = 1024 * 1024
const WAIT_MS = 20_000
const WRONG = 'Authentication failed: Invalid username or password'

async function start(t: TestContext, rules: Partial<AuthenticationRules> = {}, newcomersMax = 10) {
  const logger = createLogger({ level: 'silent', brokerId: 1 })
  const budgets = { produceInFlightBytes: MIB, fetchOutstandingBytes: MIB }
  const port = new ClientPort({ connectionsMax: 100, ...budgets }, logger)
  const authentication = new TestAuthentication({ auth: 'required', ...rules })
  await authentication.setPassword('alice', 'secret')
  const callers: string[] = []
  const handlers = [
    ...saslHandlers(),
    kafkaHandler(Metadata, [0, 13], ({ principal }) => {
      callers.push(principal.name)
      return {}
    }),
  ]
  const protocol = new KafkaProtocol({
    port,
    authentication: authentication.api,
    clock: SYSTEM_CLOCK,
    logger,
    handlers: [...handlers, apiVersionsHandler(handlers, { clusterId: 'here', brokerId: 7 })],
    limits: {
      produceBytesMax: 100 * MIB,
      otherBytesMax: 8 * MIB,
      responseBytesMax: 2 ** 30,
      arrivingBytesMax: 64 * MIB,
      idleMs: 60_000,
      stallMs: 60_000,
      produceGatherMs: 5,
    },
    onInvariantBroken: (error) => {
      throw error
    },
  })
  const { host, port: number } = await port.listen({ host: '127.0.0.1', port: 0 })
  port.requireAuthentication(new PreAuthConnections(SYSTEM_CLOCK, newcomersMax))
  port.admit()
  t.after(async () => {
    await port.stop(0)
    protocol.close()
  })
  const connect = async (): Promise<KafkaWireClient> => {
    const client = await KafkaWireClient.connect(`${host}:${number}`)
    t.after(() => client[Symbol.dispose]())
    return client
  }
  return { port, authentication, connect, callers }
}

const closed = async (client: KafkaWireClient): Promise<void> => {
  if (!client.socket.destroyed) await once(client.socket, 'close', { signal: AbortSignal.timeout(WAIT_MS) })
}

const plain = (user: string, password: string) => ({ authBytes: Buffer.from(`\0${user}\0${password}`) })

async function logIn(client: KafkaWireClient, user = 'alice', password = 'secret') {
  assert.equal((await client.call(SaslHandshake, 1, { mechanism: 'PLAIN' })).errorCode, 0)
  return await client.call(SaslAuthenticate, 2, plain(user, password))
}

test('a client with the right password is served as its user', async (t) => {
  const { connect, callers, authentication } = await start(t)
  const client = await connect()
  assert.equal((await client.call(ApiVersions, 0, {})).errorCode, 0)
  const handshake = await client.call(SaslHandshake, 1, { mechanism: 'PLAIN' })
  assert.deepEqual(handshake.mechanisms, ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN'])
  const response = await client.call(SaslAuthenticate, 1, plain('alice', 'secret'))
  assert.deepEqual([response.errorCode, response.errorMessage, response.sessionLifetimeMs], [0, '', 0])
  await client.call(Metadata, 9, {})
  assert.deepEqual(callers, ['alice'])
  assert.deepEqual(
    authentication.auditEvents.map(({ event, principal }) => [event, principal]),
    [['login', 'User:alice']],
  )
  // The session has no expiry, so it is not renewed; the connection stays open.
  assert.equal((await client.call(SaslHandshake, 1, { mechanism: 'PLAIN' })).errorCode, 34)
  assert.equal((await client.call(SaslAuthenticate, 1, plain('alice', 'secret'))).errorCode, 34)
  await client.call(Metadata, 9, {})
})

test('SCRAM works with SaslAuthenticate requests and with raw tokens', async (t) => {
  const { connect, callers } = await start(t)
  for (const version of [0, 1]) {
    const client = await connect()
    assert.equal((await client.call(SaslHandshake, version, { mechanism: 'SCRAM-SHA-256' })).errorCode, 0)
    const send = async (text: string): Promise<string> => {
      const authBytes = Buffer.from(text)
      if (version === 1) return String((await client.call(SaslAuthenticate, 0, { authBytes })).authBytes)
      const response = client.nextFrame()
      const size = Buffer.alloc(4)
      size.writeInt32BE(authBytes.length)
      client.send([size, authBytes])
      return String(await response)
    }
    const first = await send('n,,n=alice,r=client')
    const [, nonce = '', salt = '', iterations = ''] = /^r=(.*),s=(.*),i=(.*)$/.exec(first) ?? []
    const given = { salt: Buffer.from(salt, 'base64'), iterations: Number(iterations) }
    const salted = await saltPassword('SCRAM-SHA-256', 'secret', given)
    const clientKey = createHmac('sha256', salted).update('Client Key').digest()
    const signed = `n=alice,r=client,${first},c=biws,r=${nonce}`
    const signature = createHmac('sha256', createHash('sha256').update(clientKey).digest()).update(signed).digest()
    const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!)).toString('base64')
    assert.match(await send(`c=biws,r=${nonce},p=${proof}`), /^v=/)
    await client.call(Metadata, 9, {})
  }
  assert.deepEqual(callers, ['alice', 'alice'])
})

test('a wrong password and an unknown user get the same delayed response, then are disconnected', async (t) => {
  const { connect, authentication } = await start(t, { failureDelayMs: 150 })
  for (const [user, password] of [
    ['alice', 'wrong'],
    ['nobody', 'secret'],
  ] as const) {
    const client = await connect()
    const startedMs = performance.now()
    const response = await logIn(client, user, password)
    assert.deepEqual([response.errorCode, response.errorMessage, response.authBytes.length], [58, WRONG, 0])
    assert.ok(performance.now() - startedMs >= 140)
    // Not together with the answer, which some clients would drop then.
    const respondedAtMs = performance.now()
    await closed(client)
    assert.ok(performance.now() - respondedAtMs >= 300)
  }
  assert.deepEqual(
    authentication.auditEvents.map(({ event, details }) => [event, details['reason']]),
    [
      ['refused', WRONG],
      ['refused', WRONG],
    ],
  )
  const other = await connect()
  await other.call(SaslHandshake, 1, { mechanism: 'PLAIN' })
  const posing = await other.call(SaslAuthenticate, 1, { authBytes: Buffer.from('root\0alice\0secret') })
  assert.equal(posing.errorCode, 58)
  assert.match(posing.errorMessage!, /authorization id that is different/)
  const bare = await connect()
  await bare.call(SaslHandshake, 0, { mechanism: 'PLAIN' })
  bare.send([Buffer.from([0, 0, 0, 3, 0, 97, 0])])
  await closed(bare)
})

test('an out-of-order or oversized request closes the connection without a response', async (t) => {
  const { connect, authentication, callers } = await start(t)
  const refused = async (client: KafkaWireClient, request: Promise<unknown>) => {
    await assert.rejects(request)
    await closed(client)
  }
  const speechless = await connect()
  await speechless.call(ApiVersions, 0, {})
  await refused(speechless, speechless.call(Metadata, 9, {}))
  assert.match(String(authentication.auditEvents[0]?.details['reason']), /security\.protocol=SASL_SSL/)
  const curious = await connect()
  await curious.call(ApiVersions, 0, {})
  await refused(curious, curious.call(ApiVersions, 0, {}))
  const hasty = await connect()
  await refused(hasty, hasty.call(SaslAuthenticate, 1, plain('alice', 'secret')))
  const straying = await connect()
  await straying.call(SaslHandshake, 1, { mechanism: 'PLAIN' })
  await refused(straying, straying.call(Metadata, 9, {}))
  const large = await connect()
  large.send([Buffer.from([0, 8, 0, 1, 0, 18])])
  await closed(large)
  const wordy = await connect()
  const all = Array.from({ length: 100 }, () => logIn(wordy).catch(() => undefined))
  await Promise.all(all)
  await closed(wordy)
  assert.deepEqual(callers, [])
})

test('the response to an unknown mechanism lists the supported ones', async (t) => {
  const { connect } = await start(t)
  const client = await connect()
  const response = await client.call(SaslHandshake, 1, { mechanism: 'GSSAPI' })
  assert.equal(response.errorCode, 33)
  assert.deepEqual(response.mechanisms, ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN'])
  await closed(client)
})

test('a request pipelined behind the last authentication step waits for it', async (t) => {
  const { connect, callers } = await start(t)
  const client = await connect()
  await client.call(SaslHandshake, 1, { mechanism: 'PLAIN' })
  await Promise.all([client.call(SaslAuthenticate, 1, plain('alice', 'secret')), client.call(Metadata, 9, {})])
  assert.deepEqual(callers, ['alice'])
})

test('only the same user can re-authenticate, and a password change ends the session', async (t) => {
  const { connect, callers, authentication } = await start(t, { sessionMsMax: 600_000 })
  const client = await connect()
  const { sessionLifetimeMs } = await logIn(client)
  assert.ok(sessionLifetimeMs > 540_000 && sessionLifetimeMs <= 600_000)
  assert.equal((await logIn(client)).errorCode, 0)
  await client.call(Metadata, 9, {})
  const changing = await connect()
  await authentication.setPassword('bob', 'secret')
  await logIn(changing)
  const changed = await logIn(changing, 'bob')
  assert.equal(changed.errorCode, 58)
  assert.match(changed.errorMessage!, /Cannot change principals/)
  await closed(changing)
  const revoked = await connect()
  await logIn(revoked)
  await revoked.call(Metadata, 9, {})
  await authentication.setPassword('alice', 'another')
  await assert.rejects(revoked.call(Metadata, 9, {}))
  assert.deepEqual(callers, ['alice', 'alice'])
})

test('with optional authentication others are ANONYMOUS; with it off, a handshake gets an error code', async (t) => {
  const optional = await start(t, { auth: 'optional' })
  const open = await optional.connect()
  await open.call(ApiVersions, 0, {})
  await open.call(Metadata, 9, {})
  const known = await optional.connect()
  await logIn(known)
  await known.call(Metadata, 9, {})
  assert.deepEqual(optional.callers, ['ANONYMOUS', 'alice'])
  assert.deepEqual(
    optional.port.identified.map(({ hasNoLogin }) => hasNoLogin),
    [true, false],
  )
  const off = await start(t, { auth: 'off' })
  const client = await off.connect()
  assert.equal((await client.call(SaslHandshake, 1, { mechanism: 'PLAIN' })).errorCode, 34)
  await client.call(Metadata, 9, {})
  assert.deepEqual(off.callers, ['ANONYMOUS'])
})

test('unauthenticated connections cannot crowd out others', async (t) => {
  const { connect, callers } = await start(t, {}, 3)
  const logged = await connect()
  await logIn(logged)
  const idle = [await connect(), await connect(), await connect()]
  for (const client of idle) await client.call(ApiVersions, 0, {})
  const late = await connect()
  await logIn(late)
  await closed(idle[0]!)
  await logged.call(Metadata, 9, {})
  assert.equal(idle[2]!.socket.destroyed, false)
  assert.deepEqual(callers, ['alice'])
})
