/** Each listener requires what its protocol names, in every client protocol. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get as getHttp } from 'node:http'
import { get as getHttps } from 'node:https'
import { test } from 'node:test'
import { credentials } from '@grpc/grpc-js'
import { DescribeConfigs, Metadata } from '@stratalog/kafka'
import { AdminService, MetadataService } from '@stratalog/proto'
import { formatHostPort } from '../../config/host-port.ts'
import { PROTOCOL_MAP } from '../../config/listener-security.ts'
import { loadConfig } from '../../config/load-config.ts'
import { unsecuredPortNotice } from '../../config/open-ports.ts'
import { CertificateDirectory, newCertificateAuthority, newServerCertificate } from '../../testing/certificates.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker } from '../../testing/test-broker.ts'

const authority = newCertificateAuthority()
const ca = Buffer.from(authority.certificate)
const SETTINGS = {
  tls: 'required',
  auth: 'required',
  listeners: ['ssl', 'sasl', 'both', 'unlisted'].map((name) => `${name}=127.0.0.1:0@127.0.0.1:0`).join(','),
  [PROTOCOL_MAP]: 'CLIENT:PLAINTEXT,ssl:SSL,sasl:SASL_PLAINTEXT,both:SASL_SSL',
  'connection.failed.authentication.delay.ms': 0,
}

/** Whether Kafka, gRPC and HTTP each serve a client without credentials. */
async function servesAnonymous(address: string, usesTls: boolean): Promise<boolean[]> {
  const kafka = async (): Promise<void> => {
    using client = await KafkaWireClient.connect(address, usesTls ? { ca } : undefined)
    await client.call(Metadata, 12, { topics: [] })
  }
  const http = async (): Promise<void> => {
    const request = (usesTls ? getHttps : getHttp)(`http${usesTls ? 's' : ''}://${address}/v1/topics`, {
      ca,
      agent: false,
    })
    const [response] = await once(request, 'response')
    assert.equal(response.resume().statusCode, 200)
  }
  using grpc = new WireClient(
    address,
    { 'grpc.ssl_target_name_override': 'localhost' },
    usesTls ? credentials.createSsl(ca) : undefined,
  )
  const results = await Promise.allSettled([kafka(), grpc.call(MetadataService.describeCluster, {}), http()])
  return results.map(({ status }) => status === 'fulfilled')
}

for (const [certificates, open] of [
  ['none', ['CLIENT', 'CLIENT with TLS', 'ssl with TLS']],
  ['required', ['CLIENT']],
] as const) {
  test(`with client certificates ${certificates}, anonymous clients reach only ${open.join(', ')}`, async () => {
    using directory = new CertificateDirectory()
    const { certificate: cert, key } = newServerCertificate(authority)
    directory.write({ cert, key, ca: authority.certificate })
    await using started = await startTestBroker({
      settings: { ...SETTINGS, ...directory.settings, 'tls.client.certificates': certificates },
    })
    for (const [name, address] of [['CLIENT', started.broker.address] as const, ...started.broker.listeners]) {
      for (const label of [name, `${name} with TLS`]) {
        const expected = Array(3).fill(open.some((each) => each === label))
        assert.deepEqual(await servesAnonymous(formatHostPort(address), label !== name), expected, label)
      }
    }
    using kafka = await KafkaWireClient.connect(started.bootstrap)
    const resources = [{ resourceType: 4, resourceName: '1', configurationKeys: [PROTOCOL_MAP] }]
    const { results } = await kafka.call(DescribeConfigs, 4, { resources })
    assert.equal(
      results[0]?.configs[0]?.value,
      'PLAINTEXT:PLAINTEXT,ssl:SSL,sasl:SASL_PLAINTEXT,both:SASL_SSL,unlisted:SASL_SSL',
    )
  })
}

test('ACLs apply to the clients of an exempt listener', async () => {
  const settings = {
    auth: 'required',
    authorization: 'on',
    'super.users': 'User:admin',
    [PROTOCOL_MAP]: 'CLIENT:PLAINTEXT',
  }
  await using broker = await startTestBroker({ settings })
  using client = new WireClient(broker.bootstrap)
  await assert.rejects(client.call(AdminService.createTopic, { name: 't', partitionCount: 1 }), /ANONYMOUS/)
})

test('the map cannot promise more than the broker requires, and an exposed exemption is reported', () => {
  const load = (map: string, flags = {}) => loadConfig({ flags: { [PROTOCOL_MAP]: map, ...flags } }).settings
  assert.throws(() => load('CLIENT:SSL'), /needs tls = required/)
  assert.throws(() => load('CLIENT:SASL_PLAINTEXT', { auth: 'optional' }), /needs auth = required/)
  assert.throws(() => load('inside:PLAINTEXT'), /is not one of the listeners CLIENT/)
  assert.throws(() => load('CLIENT:PLAINTEXT,CLIENT:SSL'), /each name once/)
  assert.throws(() => load('CLIENT:PLAINTEXT', { listeners: 'CLIENT=a:1@a:1' }), /is ambiguous/)
  const exposed = load('in:PLAINTEXT', { auth: 'required', listeners: 'in=0.0.0.0:1@a:1' })
  assert.match(unsecuredPortNotice(exposed)!, /allows unauthenticated clients from other hosts on in/)
})
