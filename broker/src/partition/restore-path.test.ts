import assert from 'node:assert/strict'
import { test } from 'node:test'
import { iterateBatches, stampBatch } from '@stratalog/proto/records'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import type { Partition } from './partition.ts'
import type { StoredRange } from './restore-path.ts'

/** A batch as stored in a backup. */
function storedAt(baseOffset: number, ...given: Parameters<typeof clientBatch>): Buffer {
  const batch = clientBatch(...given)
  stampBatch(batch, 0, baseOffset, 7)
  return batch
}

async function restore(set: ReplicaSet, range: StoredRange): Promise<number> {
  const response = set.at(set.leaderId!).restore(range)
  let hasResponse = false
  const done = response.finally(() => (hasResponse = true)).catch(() => {})
  await set.until(() => hasResponse, 'an answer')
  await done
  return await response
}

/** Offsets, record counts and producer ids of the batches that a reader gets. */
async function readAll(partition: Partition): Promise<(readonly [number, number, number, number | null])[]> {
  const found: (readonly [number, number, number, number | null])[] = []
  const { logStartOffset, highWatermark } = partition.committedBounds()
  for (let offset: number = logStartOffset; offset < highWatermark;) {
    const { bytes, nextOffset } = await partition.readCommitted(offset, 1_000_000)
    for (const { header } of bytes === null ? [] : iterateBatches(bytes)) {
      found.push([header.baseOffset, header.lastOffset, header.recordCount, header.producerId])
    }
    offset = nextOffset
  }
  return found
}

test('batches are restored at their original offsets on all replicas, and producers continue after them', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader()
  const producerId = 5
  const first = Buffer.concat([
    storedAt(3, 'a', { recordCount: 2, producerId }),
    storedAt(9, 'b', { recordCount: 1, producerId, baseSequence: 2, transactional: true }),
  ])
  assert.equal(await restore(set, { startOffset: 0, endOffset: 12, batches: first }), 12)
  const far = 5_000_000_000
  const rest = storedAt(far, 'c', { recordCount: 3 })
  assert.equal(await restore(set, { startOffset: 12, endOffset: far + 3, batches: rest }), far + 3)
  // A new producer may have been given the id that the old cluster used.
  const outcome = await set.produce(clientBatch('new', { recordCount: 2, producerId }))
  assert.ok(outcome.kind === 'ok' && !outcome.duplicate)
  assert.equal(outcome.baseOffset, far + 3)
  await set.runUntilCaughtUp()
  set.assertIdentical()
  for (const brokerId of [1, 2, 3]) {
    const withRecords = (await readAll(set.at(brokerId))).filter(([, , recordCount]) => recordCount > 0)
    assert.deepEqual(withRecords, [
      [3, 4, 2, null],
      [9, 9, 1, null],
      [far, far + 2, 3, null],
      [far + 3, far + 4, 2, producerId],
    ])
  }
  await set.stop(2)
  await set.open(2)
  await set.runUntilCaughtUp()
  await set.close()
})

test('a Kafka client reaches the end of a restored log whose last offsets have no records', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  await set.awaitLeader()
  await restore(set, { startOffset: 0, endOffset: 8, batches: storedAt(0, 'a', { recordCount: 3 }) })
  for (const isolation of ['committed', 'uncommitted'] as const) {
    const { chunks } = await set.at(1).records.read(3, 1000, { isolation })
    const headers = chunks.flatMap((chunk) => [...iterateBatches(chunk)].map(({ header }) => header))
    assert.deepEqual(
      headers.map(({ control, lastOffset }) => [control, lastOffset + 1]),
      [[true, set.at(1).records.range().end]],
    )
  }
  await set.close()
})

test('a log with a different end offset is not modified, and the error reports that offset', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader()
  await set.produce(clientBatch('there', { recordCount: 4 }))
  const range = { startOffset: 0, endOffset: 1, batches: storedAt(0, 'a') }
  await assert.rejects(restore(set, range), {
    code: 'OFFSET_OUT_OF_RANGE',
    metadata: { offset: '0', logEndOffset: '4' },
  })
  assert.equal(set.at(1).bounds().logEndOffset, 4)
  await set.close()
})

test('batches that are corrupt, outside of the range or out of order are rejected as a whole', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  await set.awaitLeader()
  const damaged = storedAt(1, 'a')
  damaged[damaged.length - 1]! ^= 1
  const cases: readonly (readonly [string, number, Buffer])[] = [
    ['CORRUPT_MESSAGE', 2, Buffer.concat([storedAt(0, 'a'), damaged])],
    ['CORRUPT_MESSAGE', 2, storedAt(0, 'a').subarray(0, 70)],
    ['INVALID_REQUEST', 2, storedAt(0, 'a', { recordCount: 3 })],
    ['INVALID_REQUEST', 9, Buffer.concat([storedAt(5, 'a'), storedAt(2, 'a')])],
  ]
  for (const [code, endOffset, batches] of cases) {
    await assert.rejects(restore(set, { startOffset: 0, endOffset, batches }), { code })
  }
  assert.equal(set.at(1).bounds().logEndOffset, 0)
  await set.close()
})
