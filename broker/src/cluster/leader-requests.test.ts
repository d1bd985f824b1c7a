import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { EMPTY_IMAGE } from '../metadata/metadata-image.ts'
import { PeerRequests } from '../peer/peer-requests.ts'
import type { ReplicaRegistry } from '../replicas/replica-registry.ts'
import { rawIdentity } from '../testing/network/raw-peer.ts'
import { LeaderRequests } from './leader-requests.ts'

const TOPIC_ID = '00112233445566778899aabbccddeeff'
const PARTITION = { topicId: TOPIC_ID, partition: 3 }

/** Sets up broker 1 in a cluster where `leaderId` leads every partition and responds with `response`. */
function asking(leaderId: number | null, respond: () => unknown) {
  const requested: [brokerId: number, kind: string, body: unknown][] = []
  const requests = new PeerRequests(() => rawIdentity(1), {
    request: async (brokerId, kind, body) => {
      requested.push([brokerId, kind, JSON.parse(body.toString())])
      return Buffer.from(JSON.stringify(respond()))
    },
    requestAt: () => assert.fail('the leader is known'),
  })
  const registry = { get: () => new StratalogError('UNKNOWN_TOPIC_OR_PARTITION') } as unknown as ReplicaRegistry
  const leaders = new LeaderRequests(
    { brokerId: 1, clock: new ManualClock(), image: () => EMPTY_IMAGE, registry, requests },
    { leaderOf: () => ({ leaderId, leaderEpoch: 1 }), onChange: () => () => undefined },
  )
  return { leaders, requested }
}

test('the log start is queried from the leader', async () => {
  const response = {
    logStartOffset: 42,
    visibleEnd: 50,
    highWatermark: 50,
    recordTimestampMs: null,
    offsetForTimestamp: null,
  }
  const { leaders, requested } = asking(2, () => [response])
  assert.equal(await leaders.leaderLogStart(PARTITION), 42)
  assert.deepEqual(requested, [[2, 'log-positions', [{ ...PARTITION, offset: null, timestampMs: null }]]])
})

test('the log start is unknown without a response, and the leader does not query itself', async () => {
  assert.equal(await asking(2, () => [null]).leaders.leaderLogStart(PARTITION), 0)
  assert.equal(await asking(2, () => ({ error: 'what?' })).leaders.leaderLogStart(PARTITION), 0)
  const gone = asking(2, () => {
    throw new StratalogError('REQUEST_TIMED_OUT')
  })
  assert.equal(await gone.leaders.leaderLogStart(PARTITION), 0)
  assert.equal(await gone.leaders.replicatedEnd(PARTITION), 0)
  for (const leaderId of [1, null]) {
    const { leaders, requested } = asking(leaderId, () => [{ logStartOffset: 42 }])
    assert.equal(await leaders.leaderLogStart(PARTITION), 0)
    assert.equal(await leaders.replicatedEnd(PARTITION), 0)
    assert.deepEqual(requested, [])
  }
})

test('leader-only operations fail while there is no leader or it is down', async () => {
  const order = { ...PARTITION, beforeOffset: null, validateOnly: false }
  await assert.rejects(asking(null, () => null).leaders.deleteRecords(order), { code: 'LEADER_NOT_AVAILABLE' })
  await assert.rejects(asking(1, () => null).leaders.deleteRecords(order), { code: 'UNKNOWN_TOPIC_ID' })
  await assert.rejects(asking(1, () => null).leaders.transferLeadership(TOPIC_ID, 3, 2), {
    code: 'NOT_LEADER_OR_FOLLOWER',
  })
})
