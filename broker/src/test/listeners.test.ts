/** Clients receive the addresses of the listener that they connected to, including those of other brokers. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { Metadata } from '@stratalog/kafka'
import { AdminService, FetchService, MetadataService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import type { HostPort } from '../config/host-port.ts'
import { freePorts } from '../runtime/free-ports.ts'
import { KafkaWireClient } from '../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../testing/clients/wire-client.ts'
import { startTestBroker, type TestBroker } from '../testing/test-broker.ts'

const EXTERNAL = 'external=127.0.0.1:0@localhost:0'

async function startTwo(t: TestContext, listenersOfSecond: string): Promise<readonly [TestBroker, TestBroker]> {
  const [peerPort] = await freePorts(1)
  const join = `127.0.0.1:${peerPort}`
  const first = await startTestBroker({ settings: { 'broker.id': 1, listeners: EXTERNAL, 'peer.listen': join } })
  t.after(() => first.close())
  const second = await startTestBroker({ settings: { 'broker.id': 2, listeners: listenersOfSecond, join } })
  t.after(() => second.close())
  return [first, second]
}

function clientOf(t: TestContext, { host, port }: HostPort): WireClient {
  const client = new WireClient(`${host}:${port}`)
  t.after(() => client[Symbol.dispose]())
  return client
}

async function addressesOf(client: WireClient): Promise<string[]> {
  const { brokers } = await client.call(MetadataService.describeCluster, {})
  return brokers.map(({ endpoint }) => `${endpoint?.host}:${endpoint?.port}`)
}

const text = ({ host, port }: HostPort): string => `${host}:${port}`

test("a client receives its listener's addresses, also when it contacts the wrong broker", async (t) => {
  const [first, second] = await startTwo(t, EXTERNAL)
  const external = [first, second].map(({ broker }) => broker.listeners.get('external')!)
  assert.deepEqual(
    external.map(({ host }) => host),
    ['localhost', 'localhost'],
  )
  const [inside, outside] = [clientOf(t, first.broker.address), clientOf(t, external[0]!)]
  assert.deepEqual(
    await addressesOf(inside),
    [first, second].map(({ broker }) => text(broker.address)),
  )
  assert.deepEqual(await addressesOf(outside), external.map(text))

  using kafka = await KafkaWireClient.connect(text(external[1]!))
  const { brokers } = await kafka.call(Metadata, 12, { topics: [] })
  assert.deepEqual(brokers.map(text), external.map(text))

  await inside.call(AdminService.createTopic, { name: 't', partitionCount: 2, replicationFactor: 1 })
  const queries = [0, 1].map((partition) => ({ topic: 't', partition, timestampMs: 0 }))
  const leadersToldTo = async (client: WireClient): Promise<string[]> => {
    const { answers: responses } = await client.call(FetchService.listOffsets, { queries })
    const endpoints = responses.map(({ error }) => error?.leader?.endpoint)
    return endpoints.flatMap((endpoint) => (endpoint ? [`${endpoint.host}:${endpoint.port}`] : []))
  }
  await until(async () => (await leadersToldTo(inside)).length === 1, 'a leader on the other broker')
  assert.deepEqual(await leadersToldTo(inside), [text(second.broker.address)])
  assert.deepEqual(await leadersToldTo(outside), [text(external[1]!)])
})

test('a broker without that listener is advertised with its default address', async (t) => {
  const [first, second] = await startTwo(t, '')
  const external = first.broker.listeners.get('external')!
  await until(async () => (await addressesOf(clientOf(t, external))).length === 2, 'both brokers')
  assert.deepEqual(await addressesOf(clientOf(t, external)), [text(external), text(second.broker.address)])
})
