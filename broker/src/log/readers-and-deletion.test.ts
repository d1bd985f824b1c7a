/** Reads on real files while the oldest segments are being deleted. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { type Offset, toOffset } from '@stratalog/proto'
import { baseOffsetOf, sizeOf } from '@stratalog/proto/records'
import { completes, temporaryDirectory } from '@stratalog/test-support'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { NodeFileSystem } from '../storage/node-file-system.ts'
import { dataBatch } from '../testing/batches.ts'
import { appendBatches, flushMicrotasks, LOG_FILE, logFixture } from '../testing/test-log.ts'
import { DEFAULT_LOG_CONFIG } from './log-config.ts'
import { LogOffsetOutOfRangeError, type LogSegmentCorruptError } from './log-errors.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'
import { TailCacheBudget } from './tail-cache.ts'

const BATCH_COUNT = 2_000
const BATCHES: readonly Buffer[] = Array.from({ length: BATCH_COUNT }, (_, baseOffset) =>
  dataBatch({ baseOffset, valueBytes: 500 }),
)

/**
 * Reads from an offset to the log's end, in pieces.
 * @returns the first deleted offset that it asked for, or the end.
 */
async function readOn(log: PartitionLog, from: number, maxBytes: number): Promise<number> {
  let next = toOffset(from)
  for (;;) {
    try {
      const { chunks, nextOffset } = await log.read(next, log.logEndOffset, maxBytes)
      if (chunks.length === 0) return next
      assertWanted(chunks, next)
      next = nextOffset
    } catch (error) {
      assert.ok(error instanceof LogOffsetOutOfRangeError, String(error))
      assert.ok(log.localStartOffset > next, 'only deleted offsets are refused')
      return next
    }
  }
}

/** Asserts that the chunks have the batches from an offset on. */
function assertWanted(chunks: readonly Buffer[], from: Offset): void {
  let expected: number = from
  for (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += sizeOf(chunk, at)) {
      assert.equal(baseOffsetOf(chunk, at), expected)
      const wanted = BATCHES[expected]!
      assert.ok(
        chunk.subarray(at, at + wanted.length).equals(wanted),
        `the batch at ${expected} differs from the one written`,
      )
      expected++
    }
  }
}

test('a read returns the right batches or fails with LOG_OFFSET_OUT_OF_RANGE while segments are deleted', async (t) => {
  const directory = temporaryDirectory(t)
  const damages: LogSegmentCorruptError[] = []
  const fileSystem = new NodeFileSystem()
  const log = await PartitionLog.open({
    directory: join(directory, 't-0'),
    fileSystem,
    config: { ...DEFAULT_LOG_CONFIG, segmentBytesMax: 50_000 },
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem, openFilesMax: 4 }),
    // All reads use files.
    tailCacheBudget: new TailCacheBudget(0),
    clock: { ...SYSTEM_CLOCK, nowMs: () => 1_000 },
    listener: { onCorruption: (error) => damages.push(error) },
  })
  for (let offset = 0; offset < BATCH_COUNT; offset += 100) {
    log.append(BATCHES.slice(offset, offset + 100))
    await log.flush()
  }
  await log.flush()
  const random = seededRandom(3)
  const readers: Promise<number>[] = []
  for (let start = 0; start < BATCH_COUNT; start += 1 + Math.floor(random() * 80)) {
    for (let i = 0; i < 3; i++) {
      const from = start + Math.floor(random() * Math.min(200, BATCH_COUNT - start))
      readers.push(readOn(log, from, 1 + Math.floor(random() * 20_000)))
    }
    for (let turns = Math.floor(random() * 4); turns > 0; turns--) await nextTurn()
    await log.deleteTo(toOffset(start))
  }
  await Promise.all(readers)
  // A reader that waits between two reads.
  const { nextOffset } = await log.read(log.localStartOffset, log.logEndOffset, 1)
  await log.deleteTo(toOffset(BATCH_COUNT))
  assert.ok(nextOffset < BATCH_COUNT)
  assert.equal(await readOn(log, nextOffset, 1), nextOffset)
  assert.deepEqual(damages, [], 'a deleted file is not reported as corruption')
  await log.close()
})

test('writes go on while the files of trimmed segments are deleted, and a close waits for them', async () => {
  const { fileSystem, open } = await logFixture()
  const log = await open({ segmentBytesMax: 200 })
  appendBatches(log, 3)
  await log.flush()
  const held = Promise.withResolvers<void>()
  const remove = fileSystem.remove.bind(fileSystem)
  fileSystem.remove = (path) => (path === LOG_FILE ? held.promise.then(() => remove(path)) : remove(path))
  const trimmed = log.deleteTo(toOffset(2))
  appendBatches(log, 1)
  assert.equal(await completes(log.flush(), 'the write'), 4)
  const closed = log.close().then(() => fileSystem.exists(LOG_FILE))
  await flushMicrotasks()
  held.resolve()
  assert.deepEqual([(await trimmed).segmentCount, await closed], [2, false])
})
