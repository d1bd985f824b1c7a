import assert from 'node:assert/strict'
import { test } from 'node:test'
import { iterateBatches } from '@stratalog/proto/records'
import { clientBatch, keyedClientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import type { ProduceOptions, ProduceOutcome } from './produce-outcome.ts'

/** The error code, or `ok`. Waits in real time, because codecs run in the thread pool. */
async function produce(set: ReplicaSet, batch: Buffer, options: Partial<ProduceOptions>): Promise<string> {
  const outcome = await new Promise<ProduceOutcome>((resolve) =>
    set.at(1).produce(batch, { acks: 'none', timeoutMs: 1000, isEncoderTrusted: true, ...options }, resolve),
  )
  return outcome.kind === 'ok' ? 'ok' : outcome.error.code
}

test('batches that the broker writes are exempt from limits that only a client could react to', async () => {
  const limits = { timestampBeforeMaxMs: 0, timestampAfterMaxMs: 0, maxDecompressedBytes: 100, maxMessageBytes: 1000 }
  const set = await ReplicaSet.start({ brokerIds: [1], config: { ...limits, compressionType: 'uncompressed' } })
  await set.awaitLeader()
  const large = (timestamp: number): Buffer => keyedClientBatch([['k', '.'.repeat(5000)]], 'gzip', timestamp)
  const small = (): Buffer => keyedClientBatch([['k', 'v']], 'gzip', 5)
  assert.equal(await produce(set, small(), {}), 'INVALID_TIMESTAMP')
  assert.equal(await produce(set, large(-1), {}), 'INVALID_RECORD')
  assert.equal(await produce(set, small(), { origin: 'queue' }), 'ok')
  assert.equal(await produce(set, large(5), { origin: 'queue' }), 'ok')
  assert.equal(await produce(set, small(), { origin: 'coordinator' }), 'ok')
  await set.run(100)
  const headers = Array.from(iterateBatches(set.logBytes(1)), ({ header }) => header)
  assert.deepEqual(
    headers.filter(({ control }) => !control).map(({ codec }) => codec),
    ['none', 'gzip', 'gzip'],
  )
  await set.close()
})

test('a sole replica reports its end only once it covers the batches acknowledged with acks=leader', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  const partition = await set.awaitLeader()
  assert.equal(partition.awaitAcknowledged(), null)
  const { endAtAck, wait } = await new Promise<{ endAtAck: number; wait: Promise<void> | null }>((resolve) =>
    partition.produce(clientBatch('a'), { acks: 'leader', timeoutMs: 1000 }, () =>
      resolve({ endAtAck: partition.bounds().visibleEnd, wait: partition.awaitAcknowledged() }),
    ),
  )
  assert.notEqual(wait, null)
  await wait
  assert.ok(partition.bounds().visibleEnd > endAtAck)
  await set.close()
})
