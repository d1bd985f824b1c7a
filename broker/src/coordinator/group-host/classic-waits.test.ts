/**
 * Tests JoinGroup and SyncGroup at a coordinator: they wait for other members and for the commit, but not for a
 * coordinator that has stopped.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { MemoryLogCluster } from '../../testing/memory-replicated-log.ts'
import { activeCoordinatorOf, errorCodeOf, openReplica } from '../../testing/offsets-partition.ts'
import type { ClassicJoin, JoinResponse } from '../classic-groups/classic-types.ts'
import type { GroupCoordinatorPartition } from './group-coordinator-partition.ts'

class Joining {
  outcome: JoinResponse | string | null = null
  leave: () => void = () => undefined

  constructor(partition: GroupCoordinatorPartition, memberId: string, name: string) {
    const request: ClassicJoin = {
      groupId: 'g',
      memberId,
      newMemberId: name,
      instanceId: null,
      clientId: name,
      address: '10.0.0.1:1',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 20_000,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: Buffer.from(name) }],
      requiresMemberId: false,
      canSkipAssignment: true,
    }
    activeCoordinatorOf(partition)
      .join(request, (listener) => {
        this.leave = listener
      })
      .then(
        (response) => {
          this.outcome = response
        },
        (error: unknown) => {
          this.outcome = isStratalogError(error) ? error.code : String(error)
        },
      )
  }

  get generation(): number | null {
    return this.outcome === null || typeof this.outcome === 'string' ? null : this.outcome.generation
  }
}

test('a join waits for the other members, but not for one that disconnected before it received its id', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const { partition } = await openReplica(cluster, 1, clock)
  cluster.elect(1)
  await settled()
  const first = new Joining(partition, '', 'a')
  await settled()
  assert.equal(first.generation, 1)
  const second = new Joining(partition, '', 'b')
  await settled()
  assert.equal(second.outcome, null)
  second.leave()
  await settled()
  assert.equal(second.outcome, 'UNKNOWN_MEMBER_ID')
  const again = new Joining(partition, 'a', 'a')
  await settled()
  assert.equal(again.generation, 2)
})

test('pending requests fail when this broker stops being the coordinator', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const { partition } = await openReplica(cluster, 1, clock)
  await openReplica(cluster, 2, clock)
  cluster.elect(1)
  await settled()
  const first = new Joining(partition, '', 'a')
  await settled()
  const second = new Joining(partition, '', 'b')
  await settled()
  assert.equal(first.generation, 1)
  cluster.elect(2)
  await settled()
  assert.equal(second.outcome, 'NOT_COORDINATOR')
})

/** A coordinator whose only member joined halfway between two ticks, with a session of 10 s. */
async function withSilentMember(): Promise<{ clock: ManualClock; deleteGroup: () => Promise<string> }> {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const { partition } = await openReplica(cluster, 1, clock)
  cluster.elect(1)
  await settled()
  await clock.advance(50)
  const member = new Joining(partition, '', 'a')
  await settled()
  assert.equal(member.generation, 1)
  const deleteGroup = (): Promise<string> =>
    errorCodeOf(activeCoordinatorOf(partition).run('g', (shard, nowMs) => shard.deleteGroup('g', nowMs)))
  return { clock, deleteGroup }
}

test('a group can be deleted as soon as its last session has expired, before the next tick', async () => {
  const { clock, deleteGroup } = await withSilentMember()
  await clock.advance(9999)
  assert.equal(await deleteGroup(), 'GROUP_NOT_EMPTY')
  await clock.advance(2)
  assert.equal(await deleteGroup(), 'null')
})

test('a request that precedes the first tick after a pause expires no session', async () => {
  const { clock, deleteGroup } = await withSilentMember()
  clock.suspend(60_000)
  assert.equal(await deleteGroup(), 'GROUP_NOT_EMPTY')
  await clock.advance(100)
  assert.equal(await deleteGroup(), 'GROUP_NOT_EMPTY')
  await clock.advance(10_100)
  assert.equal(await deleteGroup(), 'null')
})
