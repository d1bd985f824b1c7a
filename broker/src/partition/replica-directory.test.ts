import assert from 'node:assert/strict'
import { test } from 'node:test'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { REPLICA_TOPIC_ID, ReplicaSet } from '../testing/replica-set.ts'

test('a new replica opens after a crash between storing its first snapshot and creating its directory', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  const { groupStates } = (await set.add(4)).environment!
  const key = raftGroupKey(REPLICA_TOPIC_ID, 0)
  const row = groupStates.get(key)!
  assert.equal(row.isUnwritten, true)
  await groupStates.put(key, { ...row, resetTo: { position: 7, term: 2 } })
  set.crash(4, { keep: 'none' })

  await set.open(4)
  assert.equal(set.host(4).failure, null)
  assert.equal(set.host(4).environment!.groupStates.get(key)!.flushedEnd, 7)
  await set.close()
})
