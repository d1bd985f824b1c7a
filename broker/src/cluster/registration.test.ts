import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ErrorName, isStratalogError, StratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import pino from 'pino'
import { noPeers } from '../peer/no-peers.ts'
import type { PeerAddress, Peers } from '../peer/peer-network.ts'
import { PeerRequests } from '../peer/peer-requests.ts'
import { rawIdentity } from '../testing/network/raw-peer.ts'
import { RegistrationClient } from './cluster-joiner.ts'
import type { PeerRegistrationResponse } from './peer-requests.ts'

const REGISTRATION: PeerRegistrationResponse = {
  clusterId: 'c',
  foundingId: null,
  metadataOffset: 7,
  metadataGeneration: 0,
  storageLost: false,
  peers: [],
}
const REQUEST = {
  brokerId: 2,
  clusterId: 'c',
  host: 'h',
  port: 1,
  rack: '',
  peerHost: 'h',
  peerPort: 2,
  directoryId: 'd',
  runs: ['first'],
}

type Reply = ErrorName | 'taken in'

/** A registrar that tries ports 1, 2, ... in each round. Each port responds with the current value of its entry. */
async function registrar(responses: Reply[]): Promise<{ clock: ManualClock; outcome: Promise<unknown> }> {
  const clock = new ManualClock()
  const peers: Peers = {
    ...noPeers(),
    requestAt: async ({ port }: PeerAddress) => {
      const response = responses[port - 1]!
      if (response !== 'taken in') throw new StratalogError(response)
      return { body: Buffer.from(JSON.stringify(REGISTRATION)), peer: rawIdentity(port) }
    },
  }
  const addresses = () => responses.map((_, index) => ({ host: 'h', port: index + 1 }))
  const logger = pino({ level: 'silent' })
  const requests = new PeerRequests(() => rawIdentity(2), peers)
  const outcome = codeOf(new RegistrationClient({ clock, requests, logger }, addresses).register(REQUEST))
  await settled()
  return { clock, outcome }
}

async function codeOf(outcome: Promise<unknown>): Promise<string> {
  return outcome.then(
    () => 'taken in',
    (error: unknown) => (isStratalogError(error) ? error.code : String(error)),
  )
}

test('an address that now belongs to another cluster does not prevent registration', async () => {
  assert.equal(await (await registrar(['INCONSISTENT_CLUSTER_ID', 'taken in'])).outcome, 'taken in')
  const responses: Reply[] = ['INCONSISTENT_CLUSTER_ID', 'BROKER_NOT_AVAILABLE']
  const { clock, outcome } = await registrar(responses)
  await clock.advance(60_000)
  responses[1] = 'taken in'
  await clock.advance(1_000)
  assert.equal(await outcome, 'taken in')
  const nowhere = await registrar(['INCONSISTENT_CLUSTER_ID', 'INCONSISTENT_CLUSTER_ID'])
  assert.equal(await nowhere.outcome, 'INCONSISTENT_CLUSTER_ID')
})

test('a duplicate registration is retried while the id may belong to the previous process', async () => {
  const responses: Reply[] = ['DUPLICATE_BROKER_REGISTRATION', 'BROKER_NOT_AVAILABLE']
  const restarted = await registrar(responses)
  await restarted.clock.advance(3_000)
  responses[0] = 'taken in'
  await restarted.clock.advance(1_000)
  assert.equal(await restarted.outcome, 'taken in')
  const twin = await registrar(['DUPLICATE_BROKER_REGISTRATION'])
  await twin.clock.advance(11_000)
  assert.equal(await twin.outcome, 'DUPLICATE_BROKER_REGISTRATION')
})

test('a non-retriable error fails immediately', async () => {
  const removed = await registrar(['BROKER_DECOMMISSIONED', 'taken in'])
  assert.equal(await removed.outcome, 'BROKER_DECOMMISSIONED')
})

test('a broker that stops before it registers sends no request to itself', async () => {
  const context = { clock: new ManualClock(), logger: pino({ level: 'silent' }) }
  const client = new RegistrationClient(
    { ...context, requests: new PeerRequests(() => rawIdentity(2), noPeers()) },
    () => [],
  )
  client.close()
  const ask = (): Promise<PeerRegistrationResponse> => assert.fail('asked')
  assert.equal(await codeOf(client.register(REQUEST, () => ask)), 'SHUTTING_DOWN')
})
