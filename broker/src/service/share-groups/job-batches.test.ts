import assert from 'node:assert/strict'
import { test } from 'node:test'
import { baseOffsetOf } from '@stratalog/proto/records'
import { PartitionRead } from '../../partition/partition-read.ts'
import { FetchAccount, FetchMemory } from '../../runtime/fetch-memory.ts'
import { ReadCharge, socketCost } from '../../runtime/read-charge.ts'
import { dataBatch } from '../../testing/batches.ts'
import { readJobBatches } from './job-batches.ts'

/** Batches of ten records at 0, 10, 20 and 40: those between were removed by compaction. */
const BATCHES = [0, 10, 20, 40].map((baseOffset) => dataBatch({ baseOffset, recordCount: 10 }))
const BATCH_BYTES = BATCHES[0]!.length
const TWO_BATCHES_BYTES = BATCH_BYTES + BATCHES[1]!.length

let logStart = 0

/** At most two batches a read. */
const records = {
  range: () => ({ start: logStart }),
  read: async (offset: number, maxBytes: number): Promise<PartitionRead> => {
    const from = BATCHES.findIndex((batch) => baseOffsetOf(batch, 0) + 10 > offset)
    const found = from < 0 ? [] : BATCHES.slice(from, from + (maxBytes < 2 * BATCH_BYTES ? 1 : 2))
    const last = found.at(-1)
    return new PartitionRead(
      found.length === 0 ? [] : [Buffer.concat(found)],
      last === undefined ? 100 : baseOffsetOf(last, 0) + 10,
    )
  },
} as unknown as Parameters<typeof readJobBatches>[0]

async function read(
  offsets: readonly number[],
  maxBytes = 1_000_000,
  isFirst = true,
): Promise<[number[], number, ...number[]]> {
  const reservation = new FetchAccount(new FetchMemory(1_000_000)).open()
  const newCharge = (): ReadCharge => new ReadCharge(reservation, true, socketCost(false))
  const { chunks, sizeBytes, endOffset, removedOffsets } = await readJobBatches(
    records,
    offsets,
    { maxBytes, isResponseEmpty: isFirst },
    newCharge,
  )
  assert.equal(sizeBytes, Buffer.concat([...chunks]).length)
  return [chunks.map((chunk) => baseOffsetOf(chunk, 0)), endOffset, ...removedOffsets]
}

test('the batches of the records are read, each once, and no others', async () => {
  assert.deepEqual(await read([3, 4, 9, 21, 45]), [[0, 20, 40], Number.POSITIVE_INFINITY])
  assert.deepEqual(await read([0, 10, 20, 40]), [[0, 10, 20, 40], Number.POSITIVE_INFINITY])
})

test('records that were removed since are reported', async (t) => {
  assert.deepEqual(await read([29, 33, 41]), [[20, 40], Number.POSITIVE_INFINITY, 33])
  assert.deepEqual(await read([33, 77]), [[], Number.POSITIVE_INFINITY, 33, 77])
  logStart = 15
  t.after(() => {
    logStart = 0
  })
  assert.deepEqual(await read([3, 14, 15]), [[10], Number.POSITIVE_INFINITY, 3, 14])
})

test('only the first batch of a response may exceed the limit', async () => {
  assert.deepEqual(await read([1, 11, 21], 1), [[0], 11])
  assert.deepEqual(await read([1, 11, 21], 0), [[0], 11])
  assert.deepEqual(await read([1, 11, 21], TWO_BATCHES_BYTES - 1), [[0], 11])
  assert.deepEqual(await read([1, 11, 21], TWO_BATCHES_BYTES), [[0, 10], 21])
  assert.deepEqual(await read([1, 11, 21], BATCH_BYTES - 1, false), [[], 1])
})
