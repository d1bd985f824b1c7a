import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { logFixture } from '../testing/test-log.ts'
import { DEFAULT_LOG_CONFIG } from './log-config.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'

/** A disk, and a clock whose timers run only by `runTimers`. */
async function bench() {
  const fileSystem = new FakeFileSystem()
  await fileSystem.makeDirectory('/data')
  const timers = new Set<() => void>()
  const schedule = (_delayMs: number, task: () => void): (() => void) => {
    timers.add(task)
    return () => void timers.delete(task)
  }
  return {
    fileSystem,
    runTimers: () => {
      for (const task of [...timers]) {
        timers.delete(task)
        task()
      }
    },
    open: () =>
      PartitionLog.open({
        directory: '/data/t-0',
        fileSystem,
        config: { ...DEFAULT_LOG_CONFIG, flushPolicy: 'replicated' },
        flusher: new Semaphore(8),
        openFiles: new OpenFileCache({ fileSystem }),
        clock: { nowMs: () => 1_000, schedule },
      }),
  }
}

function appendBatches(log: PartitionLog, count: number): void {
  for (let index = 0; index < count; index++) log.append([dataBatch({ baseOffset: log.logEndOffset })])
}

/** Waits until only timers and held syncs are left. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 200; turn++) await null
}

test('policy replicated acknowledges after the write and syncs in the background', async () => {
  const { fileSystem, open, runTimers } = await bench()
  const log = await open()
  const { syncs } = fileSystem.counters
  appendBatches(log, 3)
  assert.equal(await log.flush(), 3)
  assert.equal(fileSystem.counters.syncs, syncs)
  assert.equal(log.flushedEndOffset, 0)
  runTimers()
  await settle()
  assert.equal(log.flushedEndOffset, 3)
  appendBatches(log, 1)
  assert.equal(await log.flush(), 4)
  await log.close()
  assert.equal((await open()).logEndOffset, 4)
})

test('policy replicated syncs batches that were written during a sync, without a further append', async () => {
  const { fileSystem, open, runTimers } = await bench()
  const log = await open()
  appendBatches(log, 1)
  await log.flush()
  const release = fileSystem.holdSyncs()
  runTimers()
  await settle()
  appendBatches(log, 1)
  assert.equal(await log.flush(), 2)
  release()
  await settle()
  assert.equal(log.flushedEndOffset, 1)
  runTimers()
  await settle()
  assert.equal(log.flushedEndOffset, 2)
})

test('policy replicated: a truncation of unwritten batches syncs the written ones, and reports their loss', async () => {
  for (const isLost of [false, true]) {
    const { fileSystem, open } = await bench()
    const log = await open()
    appendBatches(log, 2)
    const writtenEnd = await log.flush()
    appendBatches(log, 1)
    if (isLost) {
      fileSystem.failWriteBack((path) => path.endsWith('.log'))
      await assert.rejects(log.truncateTo(writtenEnd), { code: 'LOG_IO_FAILED' })
    } else await log.truncateTo(writtenEnd)
    assert.equal(log.flushedEndOffset, isLost ? 0 : 2)
  }
})

test('policy replicated: an explicit sync syncs everything written', async () => {
  const { open } = await bench()
  const log = await open()
  appendBatches(log, 2)
  assert.equal(await log.flush(), 2)
  assert.equal(log.flushedEndOffset, 0)
  await log.sync()
  assert.equal(log.flushedEndOffset, 2)
  await log.close()
  await log.sync()
})

test('a slow background sync that is due at any moment of a roll leaves every batch in its own segment', async () => {
  for (let dueAfterTurns = 0; dueAfterTurns < 400; dueAfterTurns++) {
    const { fileSystem, open, runTimers } = await logFixture()
    let isSlow = false
    const flusher = new Semaphore(8)
    const run = flusher.run.bind(flusher)
    flusher.run = async (work) => {
      if (isSlow) for (let count = 0; count < 5; count++) await settle()
      return await run(work)
    }
    const batches = [0, 1].map((baseOffset) => dataBatch({ baseOffset, valueBytes: 1000 }))
    const log = await open({ flushPolicy: 'replicated', segmentBytesMax: 1500 }, { flusher })
    log.append([batches[0]!])
    await log.flush()
    log.append([batches[1]!])
    const flushed = log.flush()
    for (let turn = 0; turn < dueAfterTurns; turn++) await null
    isSlow = true
    runTimers()
    await flushed
    await log.close()
    for (const [baseOffset, batch] of batches.entries()) {
      const stored = await fileSystem.readFile(`/data/t-0/${String(baseOffset).padStart(20, '0')}.log`)
      assert.ok(stored.equals(batch), `segment ${baseOffset}, with the sync due after ${dueAfterTurns} turns`)
    }
  }
})
