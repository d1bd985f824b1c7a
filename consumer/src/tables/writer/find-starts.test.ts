/** Where a table continues after its log was restored from a snapshot. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryStore } from '@stratalog/bucket/testing'
import { type Checkpoint, checkLocation } from '@stratalog/iceberg'
import { testContext } from '@stratalog/iceberg/testing'
import { isCommitted, ModelLog, type ModelPartition } from '../test/simulation/model-log.ts'
import { modelSync, modelTopicLog } from '../test/simulation/model-sync.ts'
import { findStarts } from './find-starts.ts'

function elect(partition: ModelPartition, electionCount: number, recordCount: number): void {
  for (let count = 0; count < electionCount; count++) {
    partition.changeLeader()
    partition.append(recordCount)
  }
  partition.staleEnd = null
}

async function checkpointAfterRound(log: ModelLog): Promise<Checkpoint> {
  const table = testContext(new MemoryStore())
  const { head } = await modelSync({ table, log: () => log }).round()
  return checkLocation(table, head)
}

async function startOf(log: ModelLog, checkpoint: Checkpoint): Promise<unknown> {
  const [start] = await findStarts(modelTopicLog({ log: () => log }), checkpoint, log.ends())
  return typeof start === 'number' ? start : start!.code
}

test('it continues exactly at the snapshot, however many elections and records precede or follow the restore', async () => {
  for (const snapshotEnd of [3, 5, 8]) {
    for (const lostElectionCount of [1, 3]) {
      for (const [electionCount, recordCount] of [
        [0, 1],
        [0, 30],
        [4, 1],
      ] as const) {
        const log = new ModelLog(1)
        const partition = log.partitions[0]!
        partition.append(5)
        elect(partition, lostElectionCount, 4)
        const checkpoint = await checkpointAfterRound(log)
        partition.rollBack(snapshotEnd)
        partition.append(recordCount)
        elect(partition, electionCount, recordCount)
        const history = JSON.stringify([snapshotEnd, lostElectionCount, electionCount, recordCount])
        assert.equal(await startOf(log, checkpoint), snapshotEnd, history)
      }
    }
  }
})

test('offsets whose leader epoch tiered history has not kept do not hide new records', async () => {
  const log = new ModelLog(1)
  const partition = log.partitions[0]!
  partition.append(10)
  const checkpoint = await checkpointAfterRound(log)
  partition.rollBack(2)
  partition.append(1)
  partition.append(4, 0, true)
  partition.endTransaction('aborted')
  partition.append(5)
  const measure = log.measure.bind(log)
  log.measure = (topicId, range) =>
    isCommitted(partition.entries[range.startOffset]!) ? measure(topicId, range) : { bytes: 0, firstEpoch: 0 }
  assert.equal(await startOf(log, checkpoint), 2)
})

test('a restore is noticed at whichever request of a round it happens', async () => {
  for (let requestCount = 1; requestCount <= 20; requestCount++) {
    const log = new ModelLog(1)
    const partition = log.partitions[0]!
    partition.append(2)
    elect(partition, 1, 3)
    let remainingCount = Number.POSITIVE_INFINITY
    const delay = async (): Promise<void> => {
      if (--remainingCount !== 0) return
      partition.rollBack(2)
      partition.append(20)
    }
    const table = testContext(new MemoryStore())
    const sync = modelSync({ table, log: () => log, delay })
    await sync.round()
    partition.append(6)
    remainingCount = requestCount
    while (remainingCount > 0) await sync.round().catch((error) => assert.equal(error.code, 'OFFSET_OUT_OF_RANGE'))
    const { gaps, offsets } = checkLocation(table, (await sync.round()).head)
    assert.deepEqual([gaps.map(({ startOffset }) => startOffset), offsets], [[2], [23]], `request ${requestCount}`)
  }
})

test('a log that has lost only elections is continued', async () => {
  const log = new ModelLog(1)
  log.partitions[0]!.append(5)
  const checkpoint = { ...(await checkpointAfterRound(log)), leaderEpochs: [3] }
  assert.equal(await startOf(log, checkpoint), 5)
  assert.equal(await startOf(log, { ...checkpoint, trails: [] }), 'OFFSET_NOT_AVAILABLE')
})

test('a new leader that has not committed a batch yet has lost nothing', async () => {
  const log = new ModelLog(1)
  const partition = log.partitions[0]!
  partition.append(5)
  const checkpoint = await checkpointAfterRound(log)
  partition.staleEnd = { logStartOffset: 0, visibleEnd: 3, stableEnd: 3, highWatermark: 3, leaderEpoch: 2 }
  assert.equal(await startOf(log, checkpoint), 'OFFSET_NOT_AVAILABLE')
})

test('fingerprints that an earlier release has not updated are ignored', async () => {
  const log = new ModelLog(1)
  const partition = log.partitions[0]!
  partition.append(5)
  const { trails } = await checkpointAfterRound(log)
  partition.truncate(2)
  partition.staleEnd = null
  partition.append(5)
  assert.equal(await startOf(log, { ...(await checkpointAfterRound(log)), trails }), 8)
})
