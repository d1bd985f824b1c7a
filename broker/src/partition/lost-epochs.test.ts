import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'

test('a leader moves above the epoch that a client keeps sending, unless that is implausible', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader()
  await set.produce(clientBatch('a'))
  const codeAfterRetries = async (knownEpoch: number): Promise<string | undefined> => {
    for (const _ of [1, 2]) {
      assert.equal((await set.awaitLeader()).records.fault(knownEpoch)?.code, 'UNKNOWN_LEADER_EPOCH')
      await set.run(3000)
    }
    return (await set.awaitLeader()).records.fault(knownEpoch)?.code
  }
  assert.equal(await codeAfterRetries(2 ** 30), 'UNKNOWN_LEADER_EPOCH')
  assert.equal(await codeAfterRetries(100_002), 'FENCED_LEADER_EPOCH')
  await set.close()
})
