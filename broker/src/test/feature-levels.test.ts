/** Tests which releases a cluster admits. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AdminService, MetadataService } from '@stratalog/proto'
import { FEATURE_LEVEL_MAX, releaseFor } from '../config/feature-levels.ts'
import type { PeerFrame } from '../peer/frame-codec.ts'
import { freePorts } from '../runtime/free-ports.ts'
import { WireClient } from '../testing/clients/wire-client.ts'
import { RawPeer, rawHello, rawIdentity } from '../testing/network/raw-peer.ts'
import { startTestBroker } from '../testing/test-broker.ts'

/** Asks to be registered, as a broker does. */
async function register(port: number, featureLevelMax: number): Promise<PeerFrame> {
  const identity = rawIdentity(7, { clusterId: null, featureLevelMax })
  const peer = await RawPeer.dial({ host: '127.0.0.1', port })
  peer.send(rawHello(identity, 'request'))
  await peer.waitForFrame('hello')
  const { brokerId, clusterId, directoryId, runs } = identity
  const address = { host: 'h', port: 9400, rack: '', peerHost: '127.0.0.1', peerPort: 1 }
  // A later release may say more of itself: it must not get into the metadata log.
  const body = Buffer.from(JSON.stringify({ brokerId, clusterId, directoryId, runs, ...address, later: 'more' }))
  peer.send({ kind: 'request', id: 1, request: 'register', body })
  const response = await peer.waitForFrame('answer', 'error')
  peer.socket.destroy()
  return response
}

test('a new cluster starts at the latest feature level, and admits only brokers that support it', async () => {
  const [port = 0] = await freePorts(1)
  await using server = await startTestBroker({ settings: { 'peer.listen': `127.0.0.1:${port}` } })
  using client = new WireClient(server.bootstrap)
  assert.equal((await client.call(MetadataService.describeCluster, {})).featureLevel, FEATURE_LEVEL_MAX)
  const refusal = await register(port, FEATURE_LEVEL_MAX - 1)
  assert.ok(refusal.kind === 'error')
  assert.equal(refusal.error.code, 'INVALID_REQUEST')
  const advice = `broker 7 supports levels up to ${FEATURE_LEVEL_MAX - 1}: install ${releaseFor(FEATURE_LEVEL_MAX)} on it`
  assert.ok(refusal.error.message.includes(advice), refusal.error.message)
  assert.equal((await client.call(MetadataService.describeCluster, {})).brokers.length, 1)
  assert.equal((await register(port, FEATURE_LEVEL_MAX)).kind, 'answer')
  const { brokers } = await client.call(MetadataService.describeCluster, {})
  assert.deepEqual(
    brokers.map(({ featureLevelMax }) => featureLevelMax),
    [FEATURE_LEVEL_MAX, 0],
  )
  await assert.rejects(client.call(AdminService.upgradeCluster, { featureLevel: 1 }), /never lowered/)
  await server.restart()
})
