import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { OffsetToCommit } from '@stratalog/client'
import { StratalogError } from '@stratalog/proto'
import { completes, NEVER_MS } from '@stratalog/test-support'
import { commitOf, GroupCommits } from './group-commits.ts'
import { GroupPartition } from './group-partition.ts'
import type { MemberDriver } from './member-driver.ts'
import { OffsetTracker } from './offset-tracker.ts'

test('the start of a window is committed with the epoch of its first record, after a leader change', async () => {
  const partition = new GroupPartition({ topic: 't', partition: 0, topicId: Buffer.alloc(16) })
  partition.state = { position: 8, lastEpoch: 4 } as never
  partition.tracker = new OffsetTracker({ offset: 5, leaderEpoch: 3 })
  // Offset 5 is the first batch of leader epoch 4, which has no records.
  partition.tracker.deliver(6, 7, 4, null)
  const sent: OffsetToCommit[] = []
  const commitOffsets = async (_group: string, commits: readonly OffsetToCommit[]): Promise<object[]> => {
    sent.push(...commits)
    return commits.map(({ offset }) => ({ offset, error: null }))
  }
  const member = {
    group: 'g',
    memberId: 'm',
    memberEpoch: 1,
    isOwned: () => true,
    client: { groups: { commitOffsets } },
  }
  const commits = new GroupCommits(member as unknown as MemberDriver, new Map([[partition.key, partition]]), () => {})
  await commits.commitWindowStart(partition, 6, null, 1_000)
  assert.deepEqual(
    sent.map(({ offset, leaderEpoch }) => [offset, leaderEpoch]),
    [[6, 4]],
  )
})

test('the commit for a deleted topic fails without holding up later commits', async () => {
  const [deleted, other] = ['deleted', 'other'].map((topic, id) => {
    const partition = new GroupPartition({ topic, partition: 0, topicId: Buffer.alloc(16, id) })
    return commitOf(partition, { offset: 1, leaderEpoch: 1 })
  })
  const unknown = new StratalogError('UNKNOWN_TOPIC_ID', 'the topic was deleted')
  const commitOffsets = async (_group: string, commits: readonly OffsetToCommit[]): Promise<object[]> =>
    commits.map(({ topic, offset }) => ({ offset, error: topic === 'deleted' ? unknown : null }))
  const member = { memberEpoch: 1, isOwned: () => true, client: { groups: { commitOffsets } } }
  const commits = new GroupCommits(member as unknown as MemberDriver, new Map(), () => {})
  const outcomes = Promise.all([deleted!, other!].map((commit) => commits.commit(() => [commit], NEVER_MS)))
  assert.deepEqual(
    (await completes(outcomes, 'both commits')).flat().map(({ error }) => error),
    [unknown, null],
  )
})

test('a rejected commit is not retried for a later assignment of the same partition', async () => {
  const topicPartition = { topic: 't', partition: 0, topicId: Buffer.alloc(16) }
  const lost = new GroupPartition(topicPartition)
  const partitions = new Map([[lost.key, lost]])
  const removed = new StratalogError('UNKNOWN_MEMBER_ID')
  let callCount = 0
  const commitOffsets = async (): Promise<object[]> => [{ offset: 100, error: callCount++ === 0 ? removed : null }]
  const heartbeatNow = (): void => void partitions.set(lost.key, new GroupPartition(topicPartition))
  const member = { memberEpoch: 1, isOwned: () => true, heartbeatNow, client: { groups: { commitOffsets } } }
  const commits = new GroupCommits(member as unknown as MemberDriver, partitions, () => {})
  const [outcome] = await commits.commit(() => [commitOf(lost, { offset: 100, leaderEpoch: 1 })], NEVER_MS)
  assert.deepEqual([outcome?.error, callCount], [removed, 1])
})
