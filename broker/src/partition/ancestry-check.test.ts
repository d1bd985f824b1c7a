/** When a follower's check of its leader's log begins, and what it covers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Message } from 'raft-ts'
import { AncestryCheck } from './ancestry-check.ts'
import type { LogOutline } from './log-outline.ts'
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
