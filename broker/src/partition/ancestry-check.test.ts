/** When a follower's check of its leader's log begins, and what it covers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Message } from 'raft-ts'
import { AncestryCheck } from './ancestry-check.ts'
import { matchOutline as matchOnLeader } from './log-comparison.ts'
import type { LogOutline, OutlineRequest } from './log-outline.ts'
import type { PartitionSpec, ReplicaParts } from './partition-types.ts'

test('a learner whose disk is behind compares its log only once that has all its entries', () => {
  const outlines: LogOutline[] = []
  const log = {
    logStartOffset: 0,
    logEndOffset: 38,
    cleanedEnd: 0,
    epochs: { entries: [{ epoch: 1, startOffset: 0 }] },
  }
  const group = { nodeId: 5, members: { voters: [] }, endOffset: 40, acknowledgedEnd: 38, highWatermark: 38 }
  const matchOutline = (_brokerId: number, { outline }: { outline: LogOutline }): Promise<never> => {
    outlines.push(outline)
    return new Promise(() => undefined)
  }
  const parts = { log, group, errors: { terminalError: null }, context: { brokerId: 5, groups: {}, matchOutline } }
  const check = new AncestryCheck({} as PartitionSpec, parts as unknown as ReplicaParts, assert.fail)
  const heartbeat = { type: 'heartbeat', from: 2, term: 2 } as Message<Buffer>
  assert.equal(
    check.admits(heartbeat, () => undefined),
    false,
  )
  log.logEndOffset = 40
  Object.assign(group, { acknowledgedEnd: 40, highWatermark: 40 })
  assert.equal(
    check.admits(heartbeat, () => undefined),
    false,
  )
  assert.deepEqual(
    outlines.map(({ committedEnd }) => committedEnd),
    [40],
  )
})

test('a follower has diverged if it has uncommitted entries of the epoch of a leader that lacks them', async () => {
  const leader = {
    log: { lastEpoch: 2, logEndOffset: 39 },
    group: { leaderId: 2, leaderEpoch: 2, endOffset: 39 },
    context: { brokerId: 2 },
  } as unknown as ReplicaParts
  const entries = [
    { epoch: 1, startOffset: 0 },
    { epoch: 2, startOffset: 38 },
  ]
  const log = { localStartOffset: 0, logEndOffset: 41, cleanedEnd: 0, epochs: { entries } }
  const group = { nodeId: 5, members: { voters: [] }, endOffset: 41, acknowledgedEnd: 41, highWatermark: 38 }
  const matchOutline = (_brokerId: number, { leaderEpoch, outline }: OutlineRequest): Promise<unknown> =>
    matchOnLeader(leader, leaderEpoch, outline)
  const parts = { log, group, errors: { terminalError: null }, context: { brokerId: 5, groups: {}, matchOutline } }
  const detail = await new Promise((resolve, reject) => {
    Object.assign(group, { onStorageFailed: reject })
    const check = new AncestryCheck({} as PartitionSpec, parts as unknown as ReplicaParts, resolve)
    check.admits({ type: 'heartbeat', from: 2, term: 2 } as Message<Buffer>, reject)
  })
  assert.equal(detail, 'the leader on broker 2 lacks the records that end at offset 41')
})

test('a check does not count for a broker that connects after its outline was taken', async () => {
  const log = { localStartOffset: 0, logEndOffset: 5, cleanedEnd: 0, epochs: { entries: [] } }
  const group = { nodeId: 5, members: { voters: [5] }, highWatermark: 4 }
  const groups = { connectionCount: 3 }
  const responses = [null, { lacksCommitted: false, batches: [] }]
  const matchOutline = async (): Promise<unknown> => {
    groups.connectionCount++
    return responses.shift()
  }
  const clock = { schedule: (_delayMs: number, task: () => void) => void setImmediate(task) }
  const context = { brokerId: 5, groups, ticks: { clock }, matchOutline }
  const parts = { log, group, errors: { terminalError: null }, context } as unknown as ReplicaParts
  const verifiedAt = await new Promise((resolve, reject) => {
    Object.assign(group, { onStorageFailed: reject })
    const check = new AncestryCheck({} as PartitionSpec, parts, reject)
    check.admits({ type: 'quiesce', from: 2, term: 2 } as Message<Buffer>, resolve)
  })
  assert.equal(verifiedAt, 3)
})
