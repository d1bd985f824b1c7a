import assert from 'node:assert/strict'
import { test } from 'node:test'
import { confStateOf } from 'raft-ts'
import type { GroupStateRow } from '../replication/raft-group-state-store.ts'
import { type LeaderEvidence, reasonToKeep } from './redundancy.ts'

const ASSIGNED = [2, 3].map((brokerId) => ({ brokerId, generation: 0 }))
/** The replica of broker 1: committed up to 80, and stored up to 100. */
const ROW: GroupStateRow = {
  generation: 0,
  hardState: { term: 5, vote: null, commit: 80 },
  conf: { confState: confStateOf([1, 2, 3]), confPosition: 0, pending: [] },
  flushedEnd: 100,
  resetTo: null,
}

function reasonWith(changes: Partial<LeaderEvidence>): string | null {
  return reasonToKeep(ROW, ASSIGNED, { leaderEpoch: 5, highWatermark: 100, members: ASSIGNED, ...changes })
}

test('a replica is redundant once a leader has committed its records, and a membership without it', () => {
  assert.equal(reasonWith({}), null)
  assert.equal(reasonWith({ leaderEpoch: 6, highWatermark: 81 }), null)
})

test('a replica is kept without a leader, as a member, after an unknown recovery, and if the leader has less', () => {
  assert.match(reasonToKeep(ROW, ASSIGNED, null)!, /no leader/)
  assert.match(reasonWith({ members: [...ASSIGNED, { brokerId: 1, generation: 0 }] })!, /replica on broker 1/)
  assert.notEqual(reasonWith({ leaderEpoch: 100_005, members: [{ brokerId: 2, generation: 1 }] }), null)
  assert.match(reasonWith({ highWatermark: 99 })!, /ends at offset 100, but the leader has committed only up to 99/)
  assert.match(reasonWith({ leaderEpoch: 6, highWatermark: 79 })!, /ends at offset 80/)
})
