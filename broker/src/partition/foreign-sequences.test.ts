import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ClientBatchOptions, clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import type { ProduceOutcome } from './produce-outcome.ts'

/** Sends a batch as a Kafka client does, and returns `written`, `duplicate`, or the reason or code of the error. */
async function send(set: ReplicaSet, label: string, options: ClientBatchOptions): Promise<string> {
  const outcomes: ProduceOutcome[] = []
  const batch = clientBatch(label, { producerId: 5, ...options })
  set.at(1).produce(batch, { acks: 'all', timeoutMs: 10_000, acceptsGap: true }, (outcome) => outcomes.push(outcome))
  await set.until(() => outcomes.length > 0, 'a response')
  const outcome = outcomes[0]!
  if (outcome.kind === 'error') return outcome.error.metadata['reason'] ?? outcome.error.code
  return outcome.kind === 'ok' && outcome.duplicate ? 'duplicate' : 'written'
}

async function startWithBatch(): Promise<ReplicaSet> {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  await set.awaitLeader()
  assert.equal(await send(set, 'first', {}), 'written')
  return set
}

test('a batch with the sequence numbers of a stored one is a duplicate only if it has the same records', async () => {
  const set = await startWithBatch()
  assert.equal(await send(set, 'first', {}), 'duplicate')
  assert.equal(await send(set, 'first', { timestamp: 2000 }), 'duplicate')
  assert.equal(await send(set, 'other', {}), 'SEQUENCE_REUSED')
  assert.equal(await send(set, 'other', { producerEpoch: 1 }), 'written')
  await set.close()
})

test('a producer continues after a lasting gap only if the log may have lost its batches', async () => {
  const set = await startWithBatch()
  for (const _ of [1, 2]) assert.equal(await send(set, 'late', { baseSequence: 7 }), 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  await set.stop(1)
  await set.open(1)
  await set.awaitLeader()
  const outcomes: string[] = []
  for (const baseSequence of [8, 7, 8, 7, 8]) outcomes.push(await send(set, 'late', { baseSequence }))
  assert.deepEqual(outcomes, ['SEQUENCE_GAP', 'SEQUENCE_GAP', 'SEQUENCE_GAP', 'written', 'written'])
  await set.close()
})
