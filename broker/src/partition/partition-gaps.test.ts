/** The batches of a producer that the partition does not know stay in order, whichever of them fail. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { testSeedRange } from '@stratalog/test-support'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import { labelsIn } from '../testing/set-workload.ts'
import type { ProduceOptions, ProduceOutcome } from './produce-outcome.ts'

/** A failure that clients retry, before or after the partition checks the sequence. */
type Fault = 'corrupt' | 'no room'

interface Attempt extends Partial<ProduceOptions> {
  readonly sequence: number
  readonly producerId?: number
  readonly fault?: Fault | undefined
}

/** Sends the batches together to the leader, and returns for each `ok`, or the reason or code of its error. */
async function send(set: ReplicaSet, attempts: readonly Attempt[]): Promise<string[]> {
  const leader = await set.awaitLeader()
  const outcomes: ProduceOutcome[] = []
  for (const [index, { sequence, producerId = 5, fault, ...options }] of attempts.entries()) {
    const batch = clientBatch(`p${producerId}.${sequence}`, { producerId, baseSequence: sequence })
    if (fault === 'corrupt') batch[batch.length - 1]! ^= 1
    const precondition = () => (fault === 'no room' ? new StratalogError('QUEUE_FULL') : null)
    leader.produce(batch, { acks: 'all', timeoutMs: 10_000, precondition, ...options }, (outcome) => {
      outcomes[index] = outcome
    })
  }
  await set.until(() => Object.keys(outcomes).length === attempts.length, 'the responses')
  return outcomes.map((each) => (each.kind === 'ok' ? 'ok' : (each.error.metadata['reason'] ?? each.error.code)))
}

async function restartLeader(set: ReplicaSet): Promise<void> {
  await set.awaitLeader()
  const leaderId = set.leaderId!
  await set.stop(leaderId)
  await set.open(leaderId)
}

test('an unknown producer continues after one retry', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  const window = [40, 41, 42].map((sequence) => ({ sequence }))
  assert.deepEqual(await send(set, window), ['SEQUENCE_GAP', 'SEQUENCE_GAP', 'SEQUENCE_GAP'])
  assert.deepEqual(await send(set, window), ['ok', 'ok', 'ok'])
  await set.close()
})

test('a batch that cannot overtake another, or would not be retried, is accepted at once', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  const exempt: readonly Partial<ProduceOptions>[] = [{ isSentAlone: true }, { origin: 'queue' }, { acks: 'none' }]
  const attempts = exempt.map((options, producerId) => ({ ...options, producerId, sequence: 40 }))
  assert.deepEqual(await send(set, attempts), ['ok', 'ok', 'ok'])
  await set.close()
})

test('a batch waits for as long as its predecessor fails, and no longer', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  for (const fault of ['corrupt', 'corrupt', 'no room', 'no room'] as const) {
    const [, second] = await send(set, [{ sequence: 0, fault }, { sequence: 1 }])
    assert.equal(second, 'SEQUENCE_GAP', fault)
  }
  assert.deepEqual(await send(set, [{ sequence: 1 }]), ['ok'], 'the producer has given up the first batch')
  await set.close()
})

test('a rejection under an earlier leader epoch does not count', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  assert.deepEqual(await send(set, [{ sequence: 1 }]), ['SEQUENCE_GAP'])
  const leaderId = set.leaderId!
  for (const successorId of [(leaderId % 3) + 1, leaderId]) {
    set.at(set.leaderId!).transferLeadership(nodeOfReplica({ brokerId: successorId, generation: 0 }))
    await set.awaitLeader([successorId])
  }
  assert.deepEqual(await send(set, [{ sequence: 1 }]), ['SEQUENCE_GAP'])
  await set.close()
})

for (const seed of testSeedRange(20)) {
  test(`five batches in flight are written once and in order through failures and elections, seed ${seed}`, async () => {
    const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], seed })
    const below = (count: number): number => Math.floor(set.random() * count)
    for (let producerId = 0; producerId < 6; producerId++) {
      // A producer that starts above 0 has expired, or has written to a deleted topic of this name.
      const first = below(2) * 40
      const pending = Array.from({ length: 8 }, (_, index) => first + index)
      const expected = pending.map((sequence) => `p${producerId}.${sequence}`)
      const options = { producerId, acceptsGap: below(2) === 0, isEncoderTrusted: below(2) === 0 }
      for (let round = 0; pending.length > 0; round++) {
        assert.ok(round < 100, `${pending} are never accepted`)
        const isNewLeader = round === 0 || below(6) === 0
        if (isNewLeader && round > 0) await restartLeader(set)
        // The first batches of a round may still go to the previous leader.
        const sequences = pending.slice(isNewLeader ? below(5) : 0, 5)
        const faults = ['corrupt', 'no room'] as const
        const attempts = sequences.map((sequence) => ({ ...options, sequence, fault: faults[below(6)] }))
        const outcomes = await send(set, attempts)
        while (outcomes.shift() === 'ok') assert.equal(sequences.shift(), pending.shift(), 'a batch has overtaken')
        assert.ok(!outcomes.includes('ok'), 'a batch has overtaken')
      }
      const labels = [...(await labelsIn(await set.awaitLeader())).values()]
      assert.deepEqual(labels.slice(8 * producerId), expected)
    }
    await set.close()
  })
}
