/** A truncation never changes what readers find in the part of the log that it keeps. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { dataBatch, markerBatch } from '../testing/batches.ts'
import { appendBatches, logFixture } from '../testing/test-log.ts'
import type { PartitionLog } from './partition-log.ts'

const START = toOffset(0)
const KEPT_END = toOffset(4)

const READS: Readonly<Record<string, (log: PartitionLog) => Promise<unknown>>> = {
  'aborted transactions': (log) => log.transactions.abortedTransactions(START, KEPT_END),
  batches: async (log) => (await log.read(START, KEPT_END, 1024 * 1024)).bytes,
  'offset of a timestamp': (log) => log.offsetForTimestamp(0, KEPT_END),
  'greatest timestamp': (log) => log.greatestTimestamp(KEPT_END),
  splits: async (log) => (await log.splits(START, KEPT_END, 0)).map(({ endOffset }) => endOffset),
}

/** A log with nothing in memory, whose kept part ends with an aborted transaction. */
async function reopenedLog(): Promise<{ log: PartitionLog; corruptions: readonly string[] }> {
  const { open, corruptions } = await logFixture()
  const written = await open()
  appendBatches(written, 2)
  written.append([dataBatch({ baseOffset: 2, producerId: 7, transactional: true })])
  written.append([markerBatch({ baseOffset: 3, epoch: 1, producerId: 7, isCommit: false, firstOffset: 2 })])
  appendBatches(written, 3)
  await written.close()
  const log = await open()
  log.transactions.markCommitted(KEPT_END)
  return { log, corruptions }
}

for (const [name, read] of Object.entries(READS)) {
  test(`a read that starts at any moment of a truncation finds the same ${name}`, async () => {
    const { log, corruptions } = await reopenedLog()
    const expected = await read(log)
    const reads = [read(log)]
    let isTruncated = false
    const truncation = log.truncateTo(KEPT_END).finally(() => {
      isTruncated = true
    })
    while (!isTruncated) {
      reads.push(read(log))
      await null
    }
    await truncation
    for (const [turn, found] of (await Promise.all(reads)).entries()) assert.deepEqual(found, expected, `turn ${turn}`)
    assert.deepEqual(corruptions, [])
    await log.close()
  })
}
