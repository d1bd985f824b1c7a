import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  Metadata,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServiceError,
  type sendUnaryData,
} from '@grpc/grpc-js'
import { createClusterAuthority, issueBrokerCertificate, issueClientCertificate } from '@stratalog/broker'
import {
  encodeStatusDetails,
  HealthService,
  MetadataService,
  ProduceService,
  STATUS_DETAILS_KEY,
  StratalogError,
} from '@stratalog/proto'
import { createClient } from '../client.ts'
import type { Credentials } from '../security/login.ts'
import { startWireServer } from './wire-server.ts'

const { describeCluster } = MetadataService
const authority = createClusterAuthority('secured')
const ca = authority.certificate
const broker = issueBrokerCertificate(authority, { brokerId: 1, clusterId: 'secured', hosts: ['127.0.0.1'] })
const PASSWORD = `Basic ${Buffer.from('alice:wonder:land').toString('base64')}`

/** Answers with who has called: the header, or the name in the certificate. */
const whoCalls = {
  method: describeCluster,
  handler: (call: ServerUnaryCall<object, object>, reply: sendUnaryData<object>) => {
    const { sslPeerCertificate } = call.getAuthContext()
    reply(null, { clusterId: String(call.metadata.get('authorization')[0] ?? sslPeerCertificate?.subject.CN) })
  },
}

function startSecured(...methods: Parameters<typeof startWireServer>[0]) {
  const pair = { private_key: Buffer.from(broker.key), cert_chain: Buffer.from(broker.certificate) }
  // As a broker that also takes logins: a client may have no certificate.
  return startWireServer(methods, 0, ServerCredentials.createSsl(Buffer.from(ca), [pair], false))
}

function refusal(code: 'SASL_AUTHENTICATION_FAILED' | 'SESSION_ENDED'): Partial<ServiceError> {
  const metadata = new Metadata()
  metadata.set(STATUS_DETAILS_KEY, encodeStatusDetails(new StratalogError(code)))
  return { code: 16, details: code, metadata }
}

test('a client trusts only brokers with a certificate from its CA for the host name that it connects to', async () => {
  const server = await startSecured(whoCalls)
  const call = async (options: object): Promise<string | null | undefined> => {
    await using client = createClient({ bootstrap: server.bootstrap, ...options })
    return (await client.call(describeCluster, {})).clusterId
  }
  try {
    const auth = { user: 'alice', password: 'wonder:land' }
    assert.equal(await call({ tls: { ca }, auth }), PASSWORD)
    assert.equal(await call({ tls: { ca: Buffer.from(ca), serverName: 'BROKER-1.secured.stratalog' }, auth }), PASSWORD)
    const untrusted = { code: 'BROKER_NOT_TRUSTED', message: /127\.0\.0\.1/ }
    await assert.rejects(call({ tls: true }), { ...untrusted, hint: /tls\.ca/ })
    await assert.rejects(call({ tls: { ca: createClusterAuthority('secured').certificate } }), untrusted)
    await assert.rejects(call({ tls: { ca, serverName: 'broker-2.secured.stratalog' } }), untrusted)
    await assert.rejects(call({ tls: { ca, serverName: '127.0.0.2' } }), {
      code: 'BROKER_NOT_TRUSTED',
      message: /valid for .*DNS:broker-1\.secured\.stratalog.*, not for 127\.0\.0\.2/,
    })
    await assert.rejects(call({}), { code: 'BROKER_NOT_AVAILABLE', hint: /require TLS/ })
  } finally {
    server.stop()
  }
})

test('a client presents its certificate', async () => {
  const pair = { private_key: Buffer.from(broker.key), cert_chain: Buffer.from(broker.certificate) }
  const server = await startWireServer([whoCalls], 0, ServerCredentials.createSsl(Buffer.from(ca), [pair], true))
  const { certificate: cert, key } = issueClientCertificate(authority, { name: 'carol' })
  try {
    await using client = createClient({ bootstrap: server.bootstrap, tls: { ca, cert, key } })
    assert.equal((await client.call(describeCluster, {})).clusterId, 'carol')
  } finally {
    server.stop()
  }
})

test('a client authenticates once on a connection that it opens in advance', async () => {
  const logins: unknown[] = []
  const server = await startSecured({
    method: HealthService.check,
    handler: (call: ServerUnaryCall<object, object>, reply: sendUnaryData<object>) => {
      logins.push(...call.metadata.get('authorization'))
      reply(null, {})
    },
  })
  try {
    const auth = { user: 'alice', password: 'wonder:land' }
    await using client = createClient({ bootstrap: server.bootstrap, tls: { ca }, auth })
    const [address] = client.options.bootstrap
    const deadlineMs = performance.now() + 60_000
    const prepareUntil = async (isDone: () => boolean): Promise<void> => {
      while (!isDone()) {
        assert.ok(performance.now() < deadlineMs)
        client.prepare(address!, 'produce')
        await new Promise((resolve) => setTimeout(resolve, 5))
      }
    }
    await prepareUntil(() => logins.length > 0)
    let count = 0
    await prepareUntil(() => ++count > 5)
    assert.deepEqual(logins, [PASSWORD])
  } finally {
    server.stop()
  }
})

test('an expired token is replaced, and the call or stream restarts; an invalid one fails immediately', async () => {
  const good = new Set(['Bearer 1'])
  const judge = (metadata: Metadata): boolean => good.has(String(metadata.get('authorization')[0]))
  const server = await startSecured(
    {
      method: describeCluster,
      handler: (call: ServerUnaryCall<object, object>, reply: sendUnaryData<object>) => {
        if (judge(call.metadata)) reply(null, { clusterId: 'in' })
        else reply(refusal('SASL_AUTHENTICATION_FAILED'))
      },
    },
    {
      method: ProduceService.produceStream,
      handler: (call: ServerDuplexStream<object, object>) => {
        call.emit('error', refusal(judge(call.metadata) ? 'SESSION_ENDED' : 'SASL_AUTHENTICATION_FAILED'))
      },
    },
  )
  let requestCount = 0
  const auth = async (): Promise<Credentials> => ({ token: String(++requestCount) })
  try {
    await using client = createClient({ bootstrap: server.bootstrap, tls: { ca }, auth })
    const enter = async () => (await client.call(describeCluster, {})).clusterId
    const streamEnd = (): Promise<StratalogError | null> => {
      const [address] = client.options.bootstrap
      return new Promise((onEnd) => {
        client.openStream(ProduceService.produceStream, address!, 'produce', { onMessage: () => {}, onEnd })
      })
    }
    assert.deepEqual(await Promise.all([enter(), enter()]), ['in', 'in'])
    assert.equal(requestCount, 1)
    good.clear()
    good.add('Bearer 2')
    assert.equal(await enter(), 'in')
    assert.equal((await streamEnd())?.code, 'SESSION_ENDED')
    good.add('Bearer 3')
    assert.equal(await enter(), 'in')
    assert.equal(requestCount, 3)
    good.clear()
    // It was good before, so the owner of the stream may open another; the next token never was.
    assert.equal((await streamEnd())?.retriable, true)
    assert.equal((await streamEnd())?.code, 'SASL_AUTHENTICATION_FAILED')
    await assert.rejects(enter(), { code: 'SASL_AUTHENTICATION_FAILED' })
    assert.equal(requestCount, 5)
  } finally {
    server.stop()
  }
})
