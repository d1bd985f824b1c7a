import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import type { ProduceOutcome } from './produce-outcome.ts'

const codeOf = (outcome: ProduceOutcome): string => (outcome.kind === 'ok' ? 'ok' : outcome.error.code)

test('a sole replica rejects acks=all if two are required', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1], config: { inSyncReplicasMin: 2 } })
  await set.awaitLeader()
  assert.equal(codeOf(await set.produce(clientBatch('a'))), 'NOT_ENOUGH_REPLICAS')
  assert.equal(codeOf(await set.produce(clientBatch('b'), 'leader')), 'ok')
  await set.close()
})

test('a write waits for more than a majority, and is rejected while a required replica is down', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config: { inSyncReplicasMin: 3 } })
  await set.runUntilCaughtUp()
  assert.equal(codeOf(await set.produce(clientBatch('a'))), 'ok')
  const followerId = [1, 2, 3].find((id) => id !== set.leaderId)!
  set.isolate(followerId)
  const codes: string[] = []
  set.send(clientBatch('b'), (outcome) => codes.push(codeOf(outcome)))
  await set.run(10_000)
  set.send(clientBatch('c'), (outcome) => codes.push(codeOf(outcome)))
  assert.equal(codes.length, 0)
  set.heal()
  await set.until(() => codes.length === 2, 'both responses')
  assert.deepEqual(codes, ['ok', 'NOT_ENOUGH_REPLICAS'])
  await set.runUntilCaughtUp()
  assert.equal(codeOf(await set.produce(clientBatch('d'))), 'ok')
  await set.close()
})
