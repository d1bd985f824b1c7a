/** TLS over the public port of a real broker. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { type TestContext, test } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { credentials } from '@grpc/grpc-js'
import { Fetch, Produce } from '@stratalog/kafka'
import { AdminService, HealthService, MetadataService } from '@stratalog/proto'
import { iterateBatches } from '@stratalog/proto/records'
import { CertificateDirectory, newCertificateAuthority, newServerCertificate } from '../../testing/certificates.ts'
import { clientBatch } from '../../testing/client-batches.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker } from '../../testing/test-broker.ts'

const BATCH_COUNT = 8
const BATCH_BYTES = 900_000

const authority = newCertificateAuthority()
const ca = Buffer.from(authority.certificate)

async function start(t: TestContext) {
  const directory = new CertificateDirectory()
  t.after(() => directory[Symbol.dispose]())
  const { certificate: cert, key } = newServerCertificate(authority)
  directory.write({ cert, key })
  const { 'tls.ca.file': _, ...files } = directory.settings
  const broker = await startTestBroker({ settings: { tls: 'required', ...files } })
  t.after(() => broker.close())
  const client = new WireClient(
    broker.bootstrap,
    { 'grpc.ssl_target_name_override': 'localhost' },
    credentials.createSsl(ca),
  )
  t.after(() => client[Symbol.dispose]())
  return { broker, directory, client }
}

test('gRPC and Kafka clients read and write over TLS', async (t) => {
  const { broker, client } = await start(t)
  const { topic } = await client.call(AdminService.createTopic, { name: 't', partitionCount: 1 })
  const { brokers } = await client.call(MetadataService.describeCluster, {})
  // Each client receives the address that it connected to, which shows that its connection was identified.
  assert.equal(`${brokers[0]!.endpoint!.host}:${brokers[0]!.endpoint!.port}`, broker.bootstrap)

  using kafka = await KafkaWireClient.connect(broker.bootstrap, { ca })
  const batches = Array.from({ length: BATCH_COUNT }, (_, index) =>
    clientBatch(`batch ${index}`, { valueBytes: BATCH_BYTES }),
  )
  const answers = batches.map((records) =>
    kafka.call(Produce, 12, {
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name: 't', partitionData: [{ index: 0, records }] }],
    }),
  )
  const offsets = (await Promise.all(answers)).map(({ responses }) => responses[0]!.partitionResponses[0]!.baseOffset)
  assert.deepEqual(offsets, [...batches.keys()])

  const topicId = Buffer.from(topic!.topicId!).toString('hex')
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1e8 }]
  const { responses } = await kafka.call(Fetch, 18, {
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 1e8,
    topics: [{ topicId, partitions }],
  })
  const { records } = responses[0]!.partitions[0]!
  const read = [...iterateBatches(records!)]
  assert.equal(read.length, BATCH_COUNT)
  assert.ok(records!.length > BATCH_COUNT * BATCH_BYTES)
})

test('gRPC is served over TLS without ALPN, as used by some proxies', async (t) => {
  const { broker } = await start(t)
  const { host, port } = broker.broker.address
  const socket = connectTls({ host, port, ca })
  await once(socket, 'secureConnect')
  const session = connectHttp2(`https://${host}:${port}`, { createConnection: () => socket })
  t.after(() => session.destroy())
  const request = session.request({
    ':method': 'POST',
    ':path': HealthService.check.path,
    'content-type': 'application/grpc',
    te: 'trailers',
  })
  request.end(Buffer.alloc(5))
  const [headers] = await once(request, 'response')
  assert.equal(headers[':status'], 200)
})

test('an invalid new certificate is reported as a cluster problem', async (t) => {
  const { broker, directory, client } = await start(t)
  const problems = async () => (await client.call(MetadataService.describeCluster, {})).brokers[0]!.problems!.join()
  assert.equal(await problems(), '')
  directory.write({ cert: authority.certificate })
  await broker.broker.reloadCertificates()
  assert.match(await problems(), /it keeps using its old TLS certificate: tls\.key\.file/)
  const soon = newServerCertificate(authority, 'soon', 3)
  directory.write({ cert: soon.certificate, key: soon.key })
  await broker.broker.reloadCertificates()
  assert.match(await problems(), /expires in 2 days/)
})

test('a broker whose certificate cannot be used does not start', async () => {
  const settings = { tls: 'optional', 'tls.cert.file': '/nowhere/cert.pem', 'tls.key.file': '/nowhere/key.pem' }
  const message = /tls\.cert\.file \(\/nowhere\/cert\.pem\) cannot be read/
  await assert.rejects(startTestBroker({ settings }), { code: 'CERTIFICATE_UNUSABLE', message })
  await assert.rejects(startTestBroker({ settings: { tls: 'required' } }), {
    code: 'CONFIG_INVALID',
    message:
      'tls.cert.file is not set, and tls = required needs it\ntls.key.file is not set, and tls = required needs it',
  })
})
