import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import type { PeerAddress } from '../peer/peer-network.ts'
import { type JoinPlanInputs, planJoin } from './join-plan.ts'
import type { WhoAmIResponse } from './peer-requests.ts'

const identity = {
  clusterId: null,
  brokerId: 1,
  directoryId: 'mine',
  runs: ['first'],
  registeredAt: null,
  foundingId: null,
  version: '0',
  featureLevelMax: 6,
}
const EMPTY: WhoAmIResponse = { clusterId: null, foundingId: null, directoryId: null, controllerIds: [] }
const address = (port: number): PeerAddress => ({ host: '127.0.0.1', port })
const controllers = new Map([3, 1, 2].map((id) => [id, address(id)]))

function plan(facts: Partial<JoinPlanInputs>, responses: Readonly<Record<number, WhoAmIResponse>> = {}) {
  const queryController = async ({ port }: PeerAddress) => responses[port] ?? null
  return planJoin({ identity, storedGeneration: null, controllers, queryController, ...facts })
}

test('a broker that has a metadata replica keeps it, whichever brokers are the controllers', async () => {
  assert.deepEqual(await plan({ storedGeneration: 4 }), { kind: 'resume', generation: 4 })
})

test('the configured controllers bootstrap the cluster, even before they can reach each other', async () => {
  const voters = [1, 2, 3].map((brokerId) => ({ brokerId, generation: 0 }))
  assert.deepEqual(await plan({}), { kind: 'found', voters })
  const founders = { 2: EMPTY, 3: { ...EMPTY, clusterId: 'c' } }
  assert.deepEqual(await plan({}, founders), { kind: 'found', voters })
})

test('a controller that is registered with a different data directory has lost its disk, and joins', async () => {
  assert.deepEqual(await plan({}, { 3: { ...EMPTY, clusterId: 'c', directoryId: 'older' } }), { kind: 'join' })
  assert.equal((await plan({}, { 3: { ...EMPTY, clusterId: 'c', directoryId: 'mine' } })).kind, 'found')
})

test('controllers without their disks do not wait for one another', async () => {
  const knowing = { foundingId: 'f', clusterId: 'c', directoryId: 'older', controllerIds: [1, 2, 3] }
  await assert.rejects(plan({}, { 2: EMPTY, 3: knowing }), (error) => {
    assert.ok(isStratalogError(error) && error.code === 'QUORUM_WOULD_BE_LOST')
    assert.match(error.message, /mine, in place of older, .* 1, 2 of 1, 2, 3 have lost it\. Mount their disks/)
    return true
  })
  const withClusterId = { ...EMPTY, clusterId: 'c', foundingId: null }
  await assert.rejects(plan({}, { 2: withClusterId, 3: knowing }), { code: 'QUORUM_WOULD_BE_LOST' })
  assert.equal((await plan({}, { 3: knowing })).kind, 'join', 'the unreachable controller may still have its disk')
  const elsewhere = { ...knowing, controllerIds: [3, 4, 5] }
  assert.equal((await plan({}, { 2: EMPTY, 3: elsewhere })).kind, 'join', 'the controller set has changed')
})

test('a broker that is not a controller joins', async () => {
  assert.deepEqual(await plan({ identity: { ...identity, brokerId: 9 } }), { kind: 'join' })
})

test('a configured controller that a recovery has removed joins, instead of founding a cluster', async () => {
  const recovered = { ...EMPTY, clusterId: 'c', controllerIds: [3] }
  assert.deepEqual(await plan({}, { 2: EMPTY, 3: recovered }), { kind: 'join' })
})

test('an empty controller joins the promoted site, although a former controller has stale metadata', async () => {
  const stale = { foundingId: 'f', clusterId: 'c', directoryId: 'older', controllerIds: [1, 2, 3] }
  const promoted = { ...EMPTY, clusterId: 'c', controllerIds: [4] }
  assert.deepEqual(await plan({ join: [address(4)] }, { 2: EMPTY, 3: stale, 4: promoted }), { kind: 'join' })
})

test('empty controllers found no second cluster while a contact has the metadata', async () => {
  const standby = { clusterId: 'c', foundingId: 'f', directoryId: 'older', controllerIds: [1, 2, 3] }
  const join = [address(4)]
  await assert.rejects(plan({ join }, { 2: EMPTY, 3: EMPTY, 4: standby }), { code: 'QUORUM_WOULD_BE_LOST' })
  assert.equal((await plan({ join }, { 2: EMPTY, 4: { ...standby, directoryId: null } })).kind, 'join')
  assert.equal((await plan({ join }, { 2: EMPTY, 4: EMPTY })).kind, 'found')
})
