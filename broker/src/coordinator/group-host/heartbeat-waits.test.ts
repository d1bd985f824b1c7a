import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { settled } from '@stratalog/test-support/manual-clock'
import {
  activeCoordinatorOf,
  heartbeatRequestOf,
  join,
  openReplica,
  PendingHeartbeat,
  silentMs,
  startWithWaitingMember,
  TOPIC_ID,
  TOPICS,
} from '../../testing/offsets-partition.ts'
import { topicCatalogOf, topicsDelta } from '../consumer-groups/topic-catalog.ts'

test('a heartbeat without changes is parked for the interval, or for the shorter wait that it requests', async () => {
  const { clock, partition, request, memberEpoch, waiting } = await startWithWaitingMember()
  await clock.advance(2900)
  assert.equal(waiting.outcome, null)
  await clock.advance(300)
  assert.deepEqual(waiting.outcome, { memberEpoch, heartbeatIntervalMs: 3000, assignment: null, holdMs: 3000 })
  const hasty = new PendingHeartbeat(partition, request, 0)
  const lessPatient = new PendingHeartbeat(partition, request, 500)
  await settled()
  assert.notEqual(hasty.outcome, null)
  await clock.advance(800)
  assert.notEqual(lessPatient.outcome, null)
})

test('a parked heartbeat completes on a revocation, a freed partition or a topic change', async () => {
  const { partition, memberEpoch, waiting } = await startWithWaitingMember()
  const { memberEpoch: otherEpoch } = await join(partition, 'g', 'n')
  await settled()
  assert.deepEqual(waiting.partitions, [0])
  const revokingEpoch = waiting.response!.memberEpoch
  assert.ok(revokingEpoch > memberEpoch)
  const other = new PendingHeartbeat(partition, heartbeatRequestOf('n', { memberEpoch: otherEpoch, owned: new Map() }))
  await settled()
  assert.equal(other.outcome, null)
  const next = new PendingHeartbeat(
    partition,
    heartbeatRequestOf('m', { memberEpoch: revokingEpoch, owned: new Map([[TOPIC_ID, [0]]]) }),
  )
  await settled()
  assert.deepEqual(other.partitions, [1])
  assert.equal(next.outcome, null)
  const grown = topicCatalogOf(2, [{ name: 'orders', topicId: TOPIC_ID, partitionCount: 4, racks: null }])
  activeCoordinatorOf(partition).topicsChanged(topicsDelta(TOPICS, grown))
  await settled()
  assert.equal(next.partitions?.length, 2)
})

test('a change that is not committed yet is not sent', async () => {
  const { cluster, partition, waiting } = await startWithWaitingMember()
  cluster.commitsManually = true
  const joining = join(partition, 'g', 'n')
  await settled()
  assert.equal(waiting.outcome, null)
  cluster.commitsManually = false
  cluster.commit()
  await joining
  await settled()
  assert.deepEqual(waiting.partitions, [0])
})

test('a later heartbeat or a leave completes the parked heartbeat', async () => {
  const { partition, request, memberEpoch, waiting } = await startWithWaitingMember()
  const next = new PendingHeartbeat(partition, request)
  await settled()
  assert.equal(waiting.response?.memberEpoch, memberEpoch)
  assert.equal(next.outcome, null)
  const leave = new PendingHeartbeat(partition, heartbeatRequestOf('m', { memberEpoch: -1 }))
  await settled()
  assert.equal(next.response?.memberEpoch, memberEpoch)
  assert.equal(leave.response?.memberEpoch, -1)
})

test('parking does not extend the session, which counts from the arrival of the heartbeat', async () => {
  const { clock, partition, waiting } = await startWithWaitingMember()
  await clock.advance(2000)
  assert.equal(await silentMs(partition, 'm'), 2000)
  waiting.disconnect()
  await settled()
  await join(partition, 'g', 'n')
  await settled()
  assert.equal(waiting.partitions, null, 'nothing is sent')
  assert.equal(await silentMs(partition, 'm'), 2000)
  await clock.advance(42_900)
  assert.notEqual(await silentMs(partition, 'm'), undefined)
  await clock.advance(200)
  assert.equal(await silentMs(partition, 'm'), undefined, 'its session has expired')
})

test('the time in which the coordinator was paused does not count against a member', async () => {
  const { clock, partition, waiting, request } = await startWithWaitingMember()
  waiting.disconnect()
  await clock.advance(2000)
  clock.suspend(60_000)
  await clock.advance(100)
  assert.ok((await silentMs(partition, 'm'))! <= 2200, 'the pause does not count as time without heartbeats')
  await clock.advance(42_000)
  const beating = new PendingHeartbeat(partition, request, 0)
  await settled()
  assert.notEqual(beating.response, null)
  await clock.advance(45_200)
  assert.equal(await silentMs(partition, 'm'), undefined, 'the session expires without heartbeats after the pause')
})

test('a coordinator pause does not count against the rebalance timeout', async () => {
  const { clock, partition, waiting } = await startWithWaitingMember()
  await join(partition, 'g', 'n')
  await settled()
  const { memberEpoch } = waiting.response!
  const request = heartbeatRequestOf('m', { memberEpoch, owned: new Map([[TOPIC_ID, [0, 1]]]) })
  const isThere = async (): Promise<boolean> => (await silentMs(partition, 'm')) !== undefined
  clock.suspend(120_000)
  for (let waitedMs = 0; waitedMs < 59_000; waitedMs += 1000) {
    new PendingHeartbeat(partition, request, 0)
    await clock.advance(1000)
    assert.ok(await isThere(), `after ${waitedMs} ms`)
  }
  for (let waitedMs = 0; (await isThere()) && waitedMs < 3000; waitedMs += 1000) {
    new PendingHeartbeat(partition, request, 0)
    await clock.advance(1000)
  }
  assert.equal(await isThere(), false)
})

test('a heartbeat that is completed later counts from its arrival', async () => {
  const { clock, partition, waiting } = await startWithWaitingMember()
  await clock.advance(2000)
  await join(partition, 'g', 'n')
  await settled()
  assert.deepEqual(waiting.partitions, [0])
  assert.equal(await silentMs(partition, 'm'), 2000)
})

test('a parked heartbeat completes on member removal, loss of leadership and broker shutdown', async () => {
  const removed = await startWithWaitingMember()
  await join(removed.partition, 'g', 'n')
  await settled()
  const { memberEpoch } = removed.waiting.response!
  const request = heartbeatRequestOf('m', { memberEpoch, owned: new Map([[TOPIC_ID, [0, 1]]]) })
  let waiting = new PendingHeartbeat(removed.partition, request)
  // It never releases what was revoked.
  for (let waitedMs = 0; waiting.outcome !== 'UNKNOWN_MEMBER_ID'; waitedMs += 100) {
    assert.ok(waitedMs <= 60_200, `after ${waitedMs} ms: ${JSON.stringify(waiting.outcome)}`)
    if (waiting.outcome !== null) waiting = new PendingHeartbeat(removed.partition, request)
    await removed.clock.advance(100)
  }

  const deposed = await startWithWaitingMember()
  const second = await openReplica(deposed.cluster, 2, deposed.clock)
  deposed.cluster.elect(2)
  await settled()
  assert.equal(deposed.waiting.outcome, 'NOT_COORDINATOR')
  const there = new PendingHeartbeat(second.partition, deposed.request)
  await settled()
  assert.equal(there.outcome, null, 'the heartbeat is parked at the next coordinator')

  const stopping = await startWithWaitingMember()
  activeCoordinatorOf(stopping.partition).failParkedHeartbeats(new StratalogError('SHUTTING_DOWN'))
  await settled()
  assert.equal(stopping.waiting.outcome, 'SHUTTING_DOWN')
  const late = new PendingHeartbeat(stopping.partition, stopping.request)
  const hasty = new PendingHeartbeat(stopping.partition, stopping.request, 0)
  await settled()
  assert.equal(late.outcome, 'SHUTTING_DOWN')
  assert.equal(hasty.response?.memberEpoch, stopping.memberEpoch)
})
