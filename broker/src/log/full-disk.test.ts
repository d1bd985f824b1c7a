/** A log on a full disk can delete segments, and acknowledges nothing that is not on the disk. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { segmentFilePath } from './file-names.ts'
import { DEFAULT_LOG_CONFIG, type LogConfig } from './log-config.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'
import { readIntactBatches } from './repair/batch-source.ts'

const DIRECTORY = '/data/t-0'
const BATCH_COUNT = 300

const timers = new Set<() => void>()

/** Runs the tasks that the log has scheduled, such as its next attempt to write. */
function probe(): void {
  const due = [...timers]
  timers.clear()
  for (const task of due) task()
}

function openLog(fileSystem: FakeFileSystem, config: Partial<LogConfig> = {}): Promise<PartitionLog> {
  timers.clear()
  return PartitionLog.open({
    directory: DIRECTORY,
    fileSystem,
    config: { ...DEFAULT_LOG_CONFIG, segmentBytesMax: 6000, indexIntervalBytes: 1, ...config },
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem }),
    clock: {
      nowMs: () => 1000,
      schedule: (_, task) => {
        timers.add(task)
        return () => timers.delete(task)
      },
    },
  })
}

/** A log of several segments on a disk that has `freeBytes` left. */
async function filledLog(
  freeBytes: number,
  config: Partial<LogConfig> = {},
): Promise<{ fileSystem: FakeFileSystem; log: PartitionLog }> {
  const fileSystem = new FakeFileSystem()
  await fileSystem.makeDirectory('/data')
  const log = await openLog(fileSystem, config)
  for (let count = 0; count < BATCH_COUNT; count++) {
    log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 1 })])
    await log.flush()
  }
  const usedBytes = fileSystem.paths.reduce((sum, path) => sum + fileSystem.contentOf(path).length, 0)
  fileSystem.resizeDisk(usedBytes + freeBytes)
  return { fileSystem, log }
}

test('segments can be deleted on a disk without a free byte', async () => {
  const { fileSystem, log } = await filledLog(0)
  const { segments } = log
  const start = toOffset(segments.at(-2)!.baseOffset)
  const freed = await log.deleteTo(start)
  assert.equal(freed.segmentCount, segments.length - 2)
  assert.equal(log.localStartOffset, start)
  assert.equal(log.state.kind, 'open')
  assert.equal(logFiles(fileSystem).length, 2)
  log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 1 })])
  assert.equal(await log.flush(), BATCH_COUNT + 1)
  await log.close()
  const again = await openLog(fileSystem)
  assert.deepEqual([again.localStartOffset, again.logEndOffset], [start, BATCH_COUNT + 1])
  await again.close()
})

test('segments whose deletion failed for lack of space are deleted by the next call', async () => {
  const { fileSystem, log } = await filledLog(0)
  const { segments } = log
  // Deleting their indexes frees nothing either, as if other programs took the space.
  fileSystem.diskFullAfterBytes(0)
  const start = toOffset(segments.at(-2)!.baseOffset)
  await assert.rejects(log.deleteTo(start), { code: 'LOG_DISK_FULL' })
  assert.equal(logFiles(fileSystem).length, segments.length)
  // After a kill in this state nothing is missing.
  const killed = await openLog(fileSystem.kill())
  assert.deepEqual([killed.localStartOffset, killed.logEndOffset], [0, BATCH_COUNT])
  assert.equal((await killed.read(toOffset(0), toOffset(BATCH_COUNT), 1e6)).bytes.length > 0, true)
  fileSystem.diskFullAfterBytes(Number.POSITIVE_INFINITY)
  fileSystem.resizeDisk(Number.POSITIVE_INFINITY)
  const freed = await log.deleteTo(start)
  assert.equal(freed.segmentCount, segments.length - 2)
  assert.equal(logFiles(fileSystem).length, 2)
})

test('a sync that fails for lack of space fails the log, like any other', async () => {
  const { fileSystem, log } = await filledLog(1e6, { segmentBytesMax: 1e6 })
  fileSystem.failNextDatasync('ENOSPC')
  log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 1 })])
  await assert.rejects(log.flush(), { code: 'LOG_IO_FAILED' })
  assert.equal(log.state.kind, 'failed')
  assert.equal(log.flushedEndOffset, BATCH_COUNT)
})

test('retention deletes a whole log although there is no space for the checkpoint of its roll', async () => {
  const { fileSystem, log } = await filledLog(0)
  const laterMs = 2 * DEFAULT_LOG_CONFIG.retentionMs
  const freed = await log.enforceRetention(laterMs, log.logEndOffset)
  assert.ok(freed.segmentCount > 1, `deleted ${freed.segmentCount} segments`)
  probe()
  while (log.state.kind !== 'open') await new Promise(setImmediate)
  assert.equal(log.localStartOffset, BATCH_COUNT)
  assert.equal(log.sizeBytes, 0)
  assert.equal(logFiles(fileSystem).length, 1)
  const reopened = await openLog(fileSystem.crash({ keep: 'none' }))
  assert.deepEqual([reopened.localStartOffset, reopened.logEndOffset], [BATCH_COUNT, BATCH_COUNT])
})

/** Writes to files with that name fail with ENOSPC. */
function refuse(fileSystem: FakeFileSystem, name: string): void {
  fileSystem.shouldFail = (operation, path) => (operation === 'write' && path.includes(name) ? 'ENOSPC' : false)
}

/** A log of one segment that is writable again after a roll has failed for lack of space. */
async function logAfterFailedRoll(): ReturnType<typeof filledLog> {
  const { fileSystem, log } = await filledLog(1e6, { segmentBytesMax: 1e6 })
  fileSystem.shouldFail = (_operation, path) => path === DIRECTORY && 'ENOSPC'
  await assert.rejects(log.roll(), { code: 'LOG_DISK_FULL' })
  fileSystem.shouldFail = null
  probe()
  while (log.state.kind !== 'open') await new Promise(setImmediate)
  return { fileSystem, log }
}

test('a segment is not compacted until there is space for the checkpoint that seals it', async () => {
  const { fileSystem, log } = await filledLog(1e6, { segmentBytesMax: 1e6 })
  refuse(fileSystem, 'log-checkpoint')
  await assert.rejects(log.roll(), { code: 'LOG_DISK_FULL' })
  const compaction = {
    minCompactionLagMs: 0,
    maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
    deleteRetentionMs: 0,
    minCleanableDirtyRatio: 0,
  }
  assert.equal(log.compactionPlan(compaction, log.logEndOffset).end, 0)
  fileSystem.shouldFail = null
  probe()
  while (log.state.kind !== 'open') await new Promise(setImmediate)
  assert.equal(log.compactionPlan(compaction, log.logEndOffset).end, BATCH_COUNT)
})

test('a checkpoint is valid although there was no space for its recovery point', async () => {
  const { fileSystem, log } = await filledLog(1e6, { segmentBytesMax: 1e6 })
  refuse(fileSystem, 'recovery-point')
  await log.roll()
  fileSystem.shouldFail = null
  log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 1 })])
  await log.flush()
  await log.deleteTo(toOffset(BATCH_COUNT))
  const killed = await openLog(fileSystem.kill())
  assert.deepEqual([killed.localStartOffset, killed.logEndOffset], [BATCH_COUNT, BATCH_COUNT + 1])
  await killed.close()
})

test('policy replicated: written batches are synced in the background, also after a full disk', async () => {
  const { fileSystem, log } = await filledLog(1e6, { flushPolicy: 'replicated' })
  refuse(fileSystem, 'log-checkpoint')
  await assert.rejects(log.deleteTo(log.segments[1]!.baseOffset), { code: 'LOG_DISK_FULL' })
  fileSystem.shouldFail = null
  await log.deleteTo(log.segments[1]!.baseOffset)
  while (log.state.kind !== 'open') await new Promise(setImmediate)
  log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 1 })])
  assert.equal(await log.flush(), BATCH_COUNT + 1)
  for (let turn = 0; turn < 100 && log.flushedEndOffset < log.logEndOffset; turn++) {
    if (turn % 10 === 0) probe()
    await new Promise(setImmediate)
  }
  assert.equal(log.flushedEndOffset, BATCH_COUNT + 1)
})

function logFiles(fileSystem: FakeFileSystem): string[] {
  return fileSystem.paths.filter((path) => path.endsWith('.log'))
}

test('a roll that fails for lack of space hides no later batches from a repair', async () => {
  const { fileSystem, log } = await logAfterFailedRoll()
  const batch = dataBatch({ baseOffset: BATCH_COUNT, recordCount: 1 })
  log.append([batch])
  await log.flush()
  const query = { offset: BATCH_COUNT, endOffset: null, maxBytes: 1e6 }
  assert.equal((await readIntactBatches(fileSystem, DIRECTORY, query)).batches.length, batch.length)
})

for (const checkpoint of ['intact', 'missing', 'corrupt']) {
  test(`a log with the empty files of failed rolls reopens whole if its checkpoint is ${checkpoint}`, async () => {
    const { fileSystem, log } = await filledLog(1e6)
    const start = log.segments[1]!.baseOffset
    await log.deleteTo(start)
    await log.close()
    const files = logFiles(fileSystem)
    for (const baseOffset of [start - 5, start + 5])
      await fileSystem.writeFileAtomic(segmentFilePath(DIRECTORY, baseOffset, 'log'), Buffer.alloc(0))
    const path = `${DIRECTORY}/log-checkpoint`
    if (checkpoint === 'missing') await fileSystem.remove(path)
    if (checkpoint === 'corrupt') await fileSystem.writeFileAtomic(path, Buffer.from('corrupt'))
    const again = await openLog(fileSystem)
    assert.deepEqual([again.localStartOffset, again.logEndOffset], [start, BATCH_COUNT])
    assert.ok((await again.read(toOffset(start + 5), again.logEndOffset, 1)).bytes.length > 0)
    assert.deepEqual(logFiles(fileSystem), files)
    await again.close()
  })
}
