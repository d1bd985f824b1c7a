import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { keyedBatch } from '../testing/batches.ts'
import { COMPACTION_CONFIG } from '../testing/compacted-log.ts'
import { appendBatches, errorCodeOf, flushMicrotasks, LOG_FILE, logFixture } from '../testing/test-log.ts'
import { InlineCompactionEngine } from './compaction/compaction-work.ts'

test('flushes that are requested during a sync share the next write and sync', async () => {
  const { fileSystem, open } = await logFixture()
  const log = await open()
  const release = fileSystem.holdSyncs()
  appendBatches(log, 1)
  const first = log.flush()
  await flushMicrotasks()
  const before = { ...fileSystem.counters }
  const rest = []
  for (let index = 0; index < 50; index++) {
    appendBatches(log, 1)
    rest.push(log.flush())
  }
  release()
  assert.equal(await first, 1)
  assert.deepEqual(new Set(await Promise.all(rest)), new Set([51]))
  // The held sync and one for all others; their write, and a recovery point after each sync.
  assert.equal(fileSystem.counters.writes - before.writes, 3)
  assert.equal(fileSystem.counters.syncs - before.syncs, 2)
})

test('a failed sync fails the log permanently: nothing is acknowledged, no sync is repeated', async () => {
  const { fileSystem, open, states } = await logFixture()
  const log = await open()
  appendBatches(log, 2)
  await log.flush()
  appendBatches(log, 1)
  fileSystem.failNextDatasync()
  assert.equal(await errorCodeOf(log.flush()), 'LOG_IO_FAILED')
  const { syncs } = fileSystem.counters
  assert.equal(await errorCodeOf(log.flush()), 'LOG_IO_FAILED')
  assert.throws(() => appendBatches(log, 1), { code: 'LOG_IO_FAILED' })
  assert.equal(await errorCodeOf(log.truncateTo(toOffset(1))), 'LOG_IO_FAILED')
  assert.equal(log.flushedEndOffset, 2)
  assert.equal((await log.read(toOffset(0), log.logEndOffset, 1e6)).nextOffset, 2)
  await log.close()
  assert.equal(fileSystem.counters.syncs, syncs)
  assert.deepEqual(states, ['failed', 'closed'])
})

test('after a failed sync, recovery rewrites the batches before it treats them as durable', async () => {
  const self = await logFixture()
  const { open } = self
  const log = await open()
  appendBatches(log, 2)
  await log.flush()
  appendBatches(log, 3)
  self.fileSystem.failNextDatasync()
  assert.equal(await errorCodeOf(log.flush()), 'LOG_IO_FAILED')
  // The process restarts. The page cache still has the batches and marks them as clean.
  self.fileSystem = self.fileSystem.kill()
  assert.equal((await open()).flushedEndOffset, 5)
  self.fileSystem = self.fileSystem.crash({ keep: 'none' })
  assert.equal((await open()).logEndOffset, 5, 'batches that recovery treated as durable were lost')
})

test('batches that a start has scanned count as durable: the next start reports their loss', async () => {
  const self = await logFixture()
  const { open } = self
  const log = await open()
  appendBatches(log, 2)
  await log.flush()
  // Three more batches are in the page cache when the process exits, and were not acknowledged.
  const [third] = appendBatches(log, 3)
  self.fileSystem.failNextDatasync()
  await errorCodeOf(log.flush())
  self.fileSystem = self.fileSystem.kill()
  assert.equal((await open()).flushedEndOffset, 5)
  self.fileSystem = self.fileSystem.kill()
  const file = await self.fileSystem.open(LOG_FILE)
  await file.truncate((await file.size()) - third!.length)
  await file.close()
  assert.equal(await errorCodeOf(open()), 'LOG_SEGMENT_CORRUPT')
})

test('a large group is written during the sync of the previous one, and synced next', async () => {
  const { fileSystem, open } = await logFixture()
  const log = await open({ inlineWriteBytesMax: 100 })
  const release = fileSystem.holdSyncs()
  appendBatches(log, 1)
  const first = log.flush()
  await flushMicrotasks()
  appendBatches(log, 3)
  const second = log.flush()
  await flushMicrotasks()
  assert.equal(log.writtenEndOffset, 4)
  assert.equal(log.flushedEndOffset, 0)
  appendBatches(log, 3)
  const third = log.flush()
  await flushMicrotasks()
  assert.equal(log.writtenEndOffset, 4)
  const { syncs } = fileSystem.counters
  release()
  assert.equal(await first, 1)
  assert.equal(await second, 4)
  assert.equal(await third, 7)
  assert.equal(fileSystem.counters.syncs - syncs, 3)
  log.checkInvariants()
})

test('a sync that fails during a write fails the log; the write is not acknowledged', async () => {
  const { fileSystem, open, states } = await logFixture()
  const log = await open({ inlineWriteBytesMax: 100 })
  const release = fileSystem.holdSyncs()
  fileSystem.failNextDatasync()
  appendBatches(log, 1)
  const first = errorCodeOf(log.flush())
  await flushMicrotasks()
  appendBatches(log, 3)
  const second = errorCodeOf(log.flush())
  release()
  assert.deepEqual([await first, await second], ['LOG_IO_FAILED', 'LOG_IO_FAILED'])
  assert.equal(log.flushedEndOffset, 0)
  await log.close()
  assert.deepEqual(states, ['failed', 'closed'])
})

test('if the disk fills up during a sync, synced batches are acknowledged and the rest wait for space', async () => {
  const { fileSystem, open, states, runTimers } = await logFixture()
  const log = await open({ inlineWriteBytesMax: 100 })
  const release = fileSystem.holdSyncs()
  appendBatches(log, 1)
  const first = log.flush()
  await flushMicrotasks()
  const sizeBytes = fileSystem.contentOf(LOG_FILE).length
  fileSystem.diskFullAfterBytes(150)
  const waiting = appendBatches(log, 3)
  const second = log.flush()
  await flushMicrotasks()
  assert.equal(fileSystem.contentOf(LOG_FILE).length, sizeBytes)
  release()
  assert.equal(await first, 1)
  await flushMicrotasks()
  assert.deepEqual(states, ['disk-full'])
  fileSystem.diskFullAfterBytes(Number.POSITIVE_INFINITY)
  runTimers()
  assert.equal(await second, 4)
  assert.deepEqual((await log.read(toOffset(1), toOffset(4), 1e6)).bytes, Buffer.concat(waiting))
  await log.close()
})

test('on a full disk appends fail, pending batches wait, and the log resumes when a write works', async () => {
  const { fileSystem, open, states, runTimers } = await logFixture()
  const log = await open()
  appendBatches(log, 3)
  await log.flush()
  const sizeBytes = fileSystem.contentOf(LOG_FILE).length
  fileSystem.diskFullAfterBytes(30)
  const waiting = appendBatches(log, 2)
  const flushed = log.flush()
  await flushMicrotasks()
  assert.deepEqual(states, ['disk-full'])
  assert.equal(fileSystem.contentOf(LOG_FILE).length, sizeBytes)
  assert.throws(() => appendBatches(log, 1), { code: 'LOG_DISK_FULL' })
  assert.equal((await log.read(toOffset(0), toOffset(3), 1e6)).nextOffset, 3)
  fileSystem.diskFullAfterBytes(0)
  runTimers()
  await flushMicrotasks()
  assert.equal(log.flushedEndOffset, 3)
  fileSystem.diskFullAfterBytes(Number.POSITIVE_INFINITY)
  runTimers()
  assert.equal(await flushed, 5)
  assert.deepEqual(states, ['disk-full', 'open'])
  assert.deepEqual((await log.read(toOffset(3), toOffset(5), 1e6)).bytes, Buffer.concat(waiting))
  appendBatches(log, 1)
  assert.equal(await log.flush(), 6)
})

test('a flush that waits for disk space completes, even if compaction was the first to find free space', async () => {
  const { fileSystem, open, states, runTimers } = await logFixture()
  const log = await open({ segmentBytesMax: 600 })
  const push = (): void => {
    log.append([keyedBatch({ baseOffset: log.logEndOffset, records: [{ key: 'k', value: '.'.repeat(200) }] })])
  }
  for (let count = 0; count < 10; count++) push()
  await log.flush()
  fileSystem.diskFullAfterBytes(0)
  push()
  const flushed = log.flush()
  await flushMicrotasks()
  assert.deepEqual(states, ['disk-full'])
  fileSystem.diskFullAfterBytes(Number.POSITIVE_INFINITY)
  const report = await log.compact({
    engine: new InlineCompactionEngine(),
    config: COMPACTION_CONFIG,
    committedEnd: toOffset(10),
    replicatedEnd: 10,
    trackedBaseOffsets: new Set(),
    mapBytesMax: 1 << 20,
    throttle: async () => undefined,
    isReplicated: () => true,
  })
  assert.ok(report.replacedCount > 0)
  assert.deepEqual(states, ['disk-full', 'open'])
  runTimers()
  assert.equal(await flushed, 11)
})

test('a close on a full disk drops pending batches, and no acknowledged ones', async () => {
  const { fileSystem, open } = await logFixture()
  const log = await open()
  appendBatches(log, 3)
  await log.flush()
  fileSystem.diskFullAfterBytes(30)
  appendBatches(log, 2)
  const flushed = errorCodeOf(log.flush())
  await log.close()
  assert.equal(await flushed, 'LOG_DISK_FULL')
  fileSystem.diskFullAfterBytes(Number.POSITIVE_INFINITY)
  assert.equal((await open()).logEndOffset, 3)
})
