import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import type { LogPosition } from '../../cluster/log-positions.ts'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import { MemoryLogCluster } from '../../testing/memory-replicated-log.ts'
import {
  activeCoordinatorOf,
  commit,
  errorCodeOf,
  fetchOffsets,
  openReplica,
  TOPICS,
} from '../../testing/offsets-partition.ts'
import { OffsetResets, type ResetTarget } from './offset-resets.ts'

const POSITION = { logStartOffset: 0, visibleEnd: 100 } as LogPosition

/** Resets a group from offset 5. The coordinator is replaced by one that commits the reset's records. */
async function resetAcrossFailover(to: ResetTarget): Promise<{ code: string; offsets: number[] }> {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const first = await openReplica(cluster, 1, clock)
  const second = await openReplica(cluster, 2, clock)
  cluster.elect(1)
  await settled()
  await commit(first.partition, 5)
  const active = activeCoordinatorOf(first.partition)
  const coordinator = { topics: TOPICS, run: active.run.bind(active) } as GroupCoordinator
  const resets = new OffsetResets(
    coordinator,
    { offsetsOf: async () => [] },
    { queryAfterElection: async () => [POSITION] },
  )
  cluster.commitsManually = true
  const code = errorCodeOf(resets.reset({ groupId: 'h', partitions: [], to, dryRun: false }, () => null))
  await settled()
  cluster.commitsManually = false
  cluster.elect(2, 'kept')
  await settled()
  return { code: await code, offsets: await fetchOffsets(second.partition) }
}

test('a shift that the next coordinator may commit fails with an error that clients do not retry', async () => {
  assert.deepEqual(await resetAcrossFailover({ kind: 'shift', by: 2 }), { code: 'REQUEST_TIMED_OUT', offsets: [7] })
})

test('a reset to an offset can be retried at the next coordinator', async () => {
  assert.deepEqual(await resetAcrossFailover({ kind: 'offset', offset: 9 }), { code: 'NOT_COORDINATOR', offsets: [9] })
})
