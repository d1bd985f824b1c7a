/** Failed authentications are counted for every protocol. */
import assert from 'node:assert/strict'
import { connect as connectTcp, type Socket } from 'node:net'
import { test } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { Metadata, SaslAuthenticate, SaslHandshake } from '@stratalog/kafka'
import { MetadataService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { freePorts } from '../../runtime/free-ports.ts'
import { issueBrokerCertificate } from '../../security/certificates/identities.ts'
import { CertificateDirectory, newCertificateAuthority, newClientCertificate } from '../../testing/certificates.ts'
import { basicAuthHeader, requestHttp } from '../../testing/clients/http-request.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker } from '../../testing/test-broker.ts'

const SERIES = /^stratalog_authentication_failures_total\{protocol="(\w+)",mechanism="(.+)"\} (\d+)$/gm

/** The counts above 0, by protocol and mechanism. */
async function failureCounts(bootstrap: string): Promise<Record<string, number>> {
  const { text } = await requestHttp(bootstrap, '/metrics')
  const counts = Array.from(text.matchAll(SERIES), ([, protocol, mechanism, count]) => [
    `${protocol} ${mechanism}`,
    Number(count),
  ])
  return Object.fromEntries(counts.filter(([, count]) => count !== 0))
}

async function untilClosed(socket: Socket): Promise<void> {
  await new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume())
}

test('each failed authentication is counted once, by protocol and mechanism', async () => {
  const ca = newCertificateAuthority()
  using directory = new CertificateDirectory()
  const { certificate, key } = issueBrokerCertificate(ca, {
    brokerId: 1,
    clusterId: 'c',
    hosts: ['127.0.0.1'],
    days: 90,
  })
  directory.write({ cert: certificate, key, ca: ca.certificate })
  const [peerPort] = (await freePorts(1)) as [number]
  await using broker = await startTestBroker({
    settings: {
      ...directory.settings,
      'cluster.id': 'c',
      'peer.listen': `127.0.0.1:${peerPort}`,
      'peer.tls': 'required',
      tls: 'optional',
      'tls.client.certificates': 'requested',
      auth: 'required',
      'metrics.open': true,
      'connection.failed.authentication.delay.ms': 0,
    },
  })
  const { bootstrap } = broker
  assert.deepEqual(await failureCounts(bootstrap), {})

  const headers = basicAuthHeader('nobody', 'wrong')
  assert.equal((await requestHttp(bootstrap, '/v1/topics', { headers })).status, 401)
  assert.equal((await requestHttp(bootstrap, '/v1/topics', { headers: { authorization: 'Bearer x' } })).status, 401)
  using grpc = new WireClient(bootstrap)
  await assert.rejects(grpc.call(MetadataService.describeCluster, {}))
  for (const mechanism of ['PLAIN', 'SCRAM-SHA-512', 'GSSAPI']) {
    using kafka = await KafkaWireClient.connect(bootstrap)
    const { errorCode } = await kafka.call(SaslHandshake, 1, { mechanism })
    if (errorCode === 0) await kafka.call(SaslAuthenticate, 2, { authBytes: Buffer.from('\0nobody\0wrong') })
  }
  using anonymous = await KafkaWireClient.connect(bootstrap)
  await assert.rejects(anonymous.call(Metadata, 9, {}))
  const untrusted = newClientCertificate(newCertificateAuthority('Another CA'), 'nobody')
  const tlsOptions = { host: '127.0.0.1', ca: ca.certificate, cert: untrusted.certificate, key: untrusted.key }
  await untilClosed(connectTls({ ...tlsOptions, port: broker.broker.address.port }))
  await untilClosed(connectTls({ ...tlsOptions, port: peerPort, checkServerIdentity: () => undefined }))
  await untilClosed(connectTcp(peerPort, '127.0.0.1').end('plaintext'))

  const expected = {
    'grpc none': 1,
    'http PLAIN': 1,
    'http OAUTHBEARER': 1,
    'kafka SCRAM-SHA-512': 1,
    'kafka PLAIN': 1,
    'kafka none': 1,
    'kafka unsupported': 1,
    'tls certificate': 1,
    'peer certificate': 2,
  }
  await until(async () => (await failureCounts(bootstrap))['peer certificate'] === 2, 'the metrics are refreshed')
  assert.deepEqual(await failureCounts(bootstrap), expected)
})
