import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { NodeFileSystem } from '../storage/node-file-system.ts'
import { dataBatch, leaderChangeBatch, markerBatch } from '../testing/batches.ts'
import { readAll } from '../testing/log-model.ts'
import { appendBatches, DIRECTORY, errorCodeOf, flushMicrotasks, LOG_FILE, logFixture } from '../testing/test-log.ts'
import { DEFAULT_LOG_CONFIG } from './log-config.ts'
import type { PartitionLogOptions } from './log-core.ts'
import { LogError } from './log-errors.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'

test('open, append, flush, read, close, open again on the real file system', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-log-'))
  const fileSystem = new NodeFileSystem()
  const openFiles = new OpenFileCache({ fileSystem })
  const options: PartitionLogOptions = {
    directory: join(directory, 'topic-0'),
    fileSystem,
    config: { ...DEFAULT_LOG_CONFIG, segmentBytesMax: 10_000 },
    flusher: new Semaphore(8),
    openFiles,
    clock: { ...SYSTEM_CLOCK, nowMs: () => 5_000 },
  }
  try {
    const log = await PartitionLog.open(options)
    const batches: Buffer[] = []
    for (let offset = 0; offset < 100; offset += 2) {
      const batch = dataBatch({ baseOffset: offset, recordCount: 2, valueBytes: 200 })
      batches.push(batch)
      log.append([batch])
      if (offset % 10 === 0) assert.ok((await log.flush()) > offset)
    }
    assert.equal(await log.flush(), 100)
    assert.equal(log.segments.length > 2, true)
    await log.close()
    const again = await PartitionLog.open(options)
    assert.equal(again.logEndOffset, 100)
    assert.deepEqual(await readAll(again, 3_000), Buffer.concat(batches))
    assert.equal((await again.offsetForTimestamp(1_051, toOffset(100)))?.offset, 51)
    await again.delete()
    assert.deepEqual(await fileSystem.readDirectory(directory), [])
  } finally {
    await openFiles.close()
    await rm(directory, { recursive: true })
  }
})

test('a sync that ends after a truncation does not acknowledge batches appended since', async () => {
  const { fileSystem, open } = await logFixture()
  const log = await open()
  appendBatches(log, 4)
  await log.flush()
  const release = fileSystem.holdSyncs()
  appendBatches(log, 3)
  const overtaken = errorCodeOf(log.flush())
  await flushMicrotasks()
  assert.equal(log.writtenEndOffset, 7)
  const truncated = log.truncateTo(toOffset(3))
  assert.equal(await overtaken, 'LOG_FLUSH_SUPERSEDED')
  release()
  await truncated
  assert.equal(log.logEndOffset, 3)
  assert.equal(log.flushedEndOffset, 3)
  const releaseAgain = fileSystem.holdSyncs()
  appendBatches(log, 5, 50, 2)
  const flushed = log.flush()
  await flushMicrotasks()
  assert.equal(log.flushedEndOffset, 3)
  releaseAgain()
  assert.equal(await flushed, 8)
})

test('after a crash an interrupted truncation is complete or has not happened', async () => {
  const subject = await logFixture()
  const log = await subject.open({ segmentBytesMax: 600 })
  appendBatches(log, 30)
  await log.close()
  const closed = subject.fileSystem
  const ends = new Set<number>()
  for (let stop = 1; ; stop++) {
    subject.fileSystem = closed.kill()
    const cut = await subject.open({ segmentBytesMax: 600 })
    subject.fileSystem.stopAtOperation(stop)
    await errorCodeOf(cut.truncateTo(toOffset(7)))
    const { stopped } = subject.fileSystem
    subject.fileSystem = subject.fileSystem.crash({ keep: 'all' })
    ends.add((await subject.open()).logEndOffset)
    if (!stopped) break
  }
  assert.deepEqual(ends, new Set([30, 7]))
})

test('after a crash during a truncation it is still known which transactions were aborted', async () => {
  for (let isStopped = true, stop = 1; isStopped; stop++) {
    // A new log each time, because a start writes the indexes that the truncation must write here.
    const subject = await logFixture()
    const log = await subject.open()
    log.append([dataBatch({ baseOffset: 0, producerId: 7, transactional: true })])
    log.append([markerBatch({ baseOffset: 1, epoch: 1, producerId: 7, isCommit: false, firstOffset: 0 })])
    // Each has an entry in the index, from which the next start reads.
    appendBatches(log, 5, 5_000)
    await log.flush()
    subject.fileSystem.stopAtOperation(stop)
    await errorCodeOf(log.truncateTo(toOffset(6)))
    isStopped = subject.fileSystem.stopped
    subject.fileSystem = subject.fileSystem.kill()
    const { transactions, logEndOffset } = await subject.open()
    const aborted = await transactions.abortedTransactions(toOffset(0), logEndOffset)
    assert.deepEqual(aborted, [{ producerId: 7, firstOffset: 0, lastOffset: 1 }], `stopped at operation ${stop}`)
  }
})

test('a truncation of pending batches changes no file', async () => {
  const { fileSystem, open } = await logFixture()
  const log = await open()
  appendBatches(log, 2)
  await log.flush()
  appendBatches(log, 4)
  const { mutations } = fileSystem.counters
  await log.truncateTo(toOffset(4))
  assert.equal(fileSystem.counters.mutations, mutations)
  assert.equal(await log.flush(), 4)
})

test('a flush below a truncation stays valid', async () => {
  const { open } = await logFixture()
  const log = await open()
  appendBatches(log, 3)
  const flushed = log.flush()
  appendBatches(log, 3)
  await log.truncateTo(toOffset(3))
  assert.equal(await flushed, 3)
})

test('a read returns whole batches from the requested offset, within the end offset and byte limit', async () => {
  const { open } = await logFixture()
  const log = await open({ segmentBytesMax: 2_000, indexIntervalBytes: 200 })
  const batches: Buffer[] = []
  for (let index = 0; index < 40; index++) {
    const batch = dataBatch({ baseOffset: index * 3, recordCount: 3 })
    log.append([batch])
    batches.push(batch)
  }
  await log.flush()
  const batchBytes = batches[0]!.length
  const middle = await log.read(toOffset(4), toOffset(12), 1e6)
  assert.deepEqual(middle.bytes, Buffer.concat(batches.slice(1, 4)))
  assert.equal(middle.nextOffset, 12)
  const cut = await log.read(toOffset(0), toOffset(11), 1e6)
  assert.equal(cut.nextOffset, 9)
  const one = await log.read(toOffset(0), toOffset(100), 10)
  assert.equal(one.nextOffset, 3)
  const two = await log.read(toOffset(0), toOffset(100), 2 * batchBytes + 10)
  assert.equal(two.nextOffset, 6)
  assert.equal((await log.read(toOffset(120), toOffset(120), 100)).sizeBytes, 0)
  assert.equal(await errorCodeOf(log.read(toOffset(121), toOffset(200), 100)), 'LOG_OFFSET_OUT_OF_RANGE')
})

test('a read from a file includes its last batch if that fits', async () => {
  const { open } = await logFixture()
  const log = await open({ indexIntervalBytes: 200 })
  const batches = appendBatches(log, 8, 500)
  await log.flush()
  log.evictTailIfUnread()
  assert.deepEqual((await log.read(toOffset(0), log.logEndOffset, 1e6)).bytes, Buffer.concat(batches))
})

for (const [source, valueBytes] of [
  ['memory', 500],
  ['a file with an index entry for each batch', 500],
  ['a file with an index entry for some batches', 10],
] as const) {
  test(`a read from ${source} ends with the batch that reaches enoughBytes, within maxBytes`, async () => {
    const { open } = await logFixture()
    const log = await open({ indexIntervalBytes: 200 })
    const batches = appendBatches(log, 20, valueBytes)
    await log.flush()
    if (source !== 'memory') log.evictTailIfUnread()
    const { length } = batches[0]!
    let from = 0
    for (const [maxBytes, enoughBytes, count] of [
      [1e6, 2 * length + 1, 3],
      [1e6, 2 * length, 2],
      [1e6, 1, 1],
      [3 * length - 1, 2 * length + 1, 2],
      [length - 1, 1, 1],
      [1e6, 1e5, 11],
    ] as const) {
      const { bytes } = await log.read(toOffset(from), log.logEndOffset, maxBytes, { enoughBytes })
      assert.deepEqual(bytes, Buffer.concat(batches.slice(from, from + count)), `${enoughBytes} of ${maxBytes}`)
      from += count
    }
  })
}

test('after a restart reads from files return the same batches', async () => {
  const { open } = await logFixture()
  const config = { segmentBytesMax: 2_000, indexIntervalBytes: 200, checkpointIntervalBytes: 1_000 }
  const log = await open(config)
  const batches = appendBatches(log, 60, 100)
  await log.close()
  const again = await open(config)
  for (const maxBytes of [1, 100, 250, 1_000, 1e6]) {
    assert.deepEqual(await readAll(again, maxBytes), Buffer.concat(batches))
  }
  for (let offset = 0; offset < 60; offset++) {
    const { bytes, nextOffset } = await again.read(toOffset(offset), toOffset(60), 1)
    assert.deepEqual(bytes, batches[offset])
    assert.equal(nextOffset, offset + 1)
  }
})

test('offsetForTimestamp finds the first data record, across segments, disorder and control batches', async () => {
  const { open } = await logFixture()
  const config = { segmentBytesMax: 1_500, indexIntervalBytes: 100 }
  const log = await open(config)
  log.append([leaderChangeBatch(0, 1)])
  const times = [50, 10, 60, 60, 20, 90, 30, 90, 100, 40, 200, 150, 160, 170, 300, 310]
  for (const timestamp of times) log.append([dataBatch({ baseOffset: log.logEndOffset, timestamp, valueBytes: 150 })])
  const check = async (): Promise<void> => {
    for (let wanted = 0; wanted <= 320; wanted += 5) {
      const index = times.findIndex((time) => time >= wanted)
      const hit = await log.offsetForTimestamp(wanted, log.logEndOffset)
      assert.equal(hit?.offset ?? -1, index === -1 ? -1 : index + 1, `timestamp ${wanted}`)
    }
  }
  await check()
  await log.flush()
  await check()
  await log.close()
  const again = await open(config)
  assert.equal((await again.offsetForTimestamp(95, again.logEndOffset))?.offset, 9)
  assert.equal((await again.offsetForTimestamp(95, toOffset(9)))?.offset, undefined)
})

for (const [readIndex, file] of ['index', 'segment'].entries()) {
  test(`a search by timestamp continues at the new start if the ${file} that it reads is deleted`, async () => {
    const { open, fileSystem } = await logFixture()
    const config = { segmentBytesMax: 500 }
    const written = await open(config)
    for (let offset = 0; offset < 8; offset++)
      written.append([dataBatch({ baseOffset: offset, timestamp: 100 + offset, valueBytes: 150 })])
    await written.close()
    const log = await open(config)
    const gate = Promise.withResolvers<void>()
    const reading = Promise.withResolvers<void>()
    let readCount = 0
    fileSystem.injectLatency = (operation) => {
      if (operation !== 'read' || readCount++ !== readIndex) return null
      reading.resolve()
      return gate.promise
    }
    const search = log.offsetForTimestamp(0, log.logEndOffset)
    await reading.promise
    const deletion = log.deleteTo(toOffset(4))
    while (log.localStartOffset === 0) await flushMicrotasks()
    gate.resolve()
    await deletion
    assert.equal((await search)?.offset, 4)
    await log.close()
  })
}

test('the visible end does not count control batches, also after a restart', async () => {
  const { open } = await logFixture()
  const log = await open()
  log.append([leaderChangeBatch(0, 1)])
  assert.equal(log.visibleEnd(toOffset(1)), 0)
  appendBatches(log, 2)
  log.append([leaderChangeBatch(3, 2), leaderChangeBatch(4, 3)])
  assert.deepEqual(
    [1, 2, 3, 4, 5].map((end) => Number(log.visibleEnd(toOffset(end)))),
    [0, 2, 3, 3, 3],
  )
  await log.close()
  const again = await open()
  assert.deepEqual(
    [1, 2, 3, 4, 5].map((end) => Number(again.visibleEnd(toOffset(end)))),
    [0, 2, 3, 3, 3],
  )
})

test('the visible end stays within the offsets that it is asked for, also below the start of the log', async () => {
  const log = await (await logFixture()).open()
  await log.resetTo(toOffset(100), null)
  assert.equal(log.visibleEnd(toOffset(90)), 90)
})

test('a log that begins with a visible end beyond its start begins at that start, also after a restart', async () => {
  const { open } = await logFixture()
  const log = await open()
  await log.resetTo(toOffset(100), null, { visibleEnd: 105, deletedEnd: 0, producers: Buffer.alloc(0) })
  assert.equal(log.earliestOffset, 100)
  await log.close()
  assert.equal((await open()).earliestOffset, 100)
})

test('retention by age and size deletes whole segments, none above the high watermark', async () => {
  const test = await logFixture()
  const config = { segmentBytesMax: 600, retentionMs: 500, retentionBytes: -1 }
  const log = await test.open(config)
  for (test.nowMs = 1_000; test.nowMs < 1_020; test.nowMs++) {
    appendBatches(log, 1)
    await log.flush()
  }
  const [first, second] = log.segments
  assert.equal((await log.enforceRetention(1_200, log.logEndOffset)).segmentCount, 0)
  // Records came at 1000 + offset: at 1504 + the second segment's start only the first segment is too old.
  const nowMs = 1_000 + second!.baseOffset + 501
  assert.equal((await log.enforceRetention(nowMs, toOffset(first!.endOffset - 1))).segmentCount, 0)
  const taken = await log.enforceRetention(nowMs, log.logEndOffset)
  assert.deepEqual({ ...taken }, { localStartOffset: second!.baseOffset, segmentCount: 1, sizeBytes: first!.sizeBytes })
  assert.equal(await errorCodeOf(log.read(toOffset(0), toOffset(20), 100)), 'LOG_OFFSET_OUT_OF_RANGE')
  log.updateConfig({ ...DEFAULT_LOG_CONFIG, ...config, retentionMs: -1, retentionBytes: 700 })
  await log.enforceRetention(1_100, log.logEndOffset)
  assert.ok(log.sizeBytes >= 700 && log.sizeBytes < 700 + 600)
  // All records have expired: the active segment rolls, and all segments are deleted.
  log.updateConfig({ ...DEFAULT_LOG_CONFIG, ...config })
  await log.enforceRetention(1_000_000, log.logEndOffset)
  assert.equal(log.localStartOffset, 20)
  assert.equal(log.sizeBytes, 0)
  await log.close()
  const again = await test.open(config)
  assert.equal(again.localStartOffset, 20)
  assert.equal(again.logEndOffset, 20)
  assert.equal(again.lastEpoch, 1)
  assert.equal(again.epochs.epochAt(19), 1)
  appendBatches(again, 1)
  assert.equal(await again.flush(), 21)
})

test('a segment rolls by age, on append and on retention', async () => {
  const test = await logFixture()
  const log = await test.open({ segmentMaxAgeMs: 100, retentionMs: -1 })
  appendBatches(log, 1)
  await log.flush()
  test.nowMs += 100
  appendBatches(log, 1)
  await log.flush()
  assert.equal(log.segments.length, 2)
  await log.enforceRetention(test.nowMs + 100, log.logEndOffset)
  assert.equal(log.segments.length, 3)
})

test('a batch larger than a segment has a segment of its own', async () => {
  const { open } = await logFixture()
  const log = await open({ segmentBytesMax: 300, writeGroupBytesMax: 200 })
  const batches = [...appendBatches(log, 2), ...appendBatches(log, 1, 5_000), ...appendBatches(log, 1)]
  await log.flush()
  assert.deepEqual(
    log.segments.map((segment) => Number(segment.baseOffset)),
    [0, 2, 3],
  )
  assert.deepEqual(await readAll(log), Buffer.concat(batches))
})

test('misuse is an invariant violation', async () => {
  const { open } = await logFixture()
  const log = await open()
  appendBatches(log, 2)
  assert.throws(() => log.append([dataBatch({ baseOffset: 3 })]), { name: 'InvariantError' })
  assert.throws(() => log.append([Buffer.concat([dataBatch({ baseOffset: 2 }), Buffer.alloc(1)])]), {
    name: 'InvariantError',
  })
  appendBatches(log, 1, 10, 5)
  assert.throws(() => appendBatches(log, 1, 10, 4), { name: 'InvariantError' })
  await log.flush()
  const truncated = log.truncateTo(toOffset(1))
  assert.throws(() => appendBatches(log, 1, 10, 5), { name: 'InvariantError' })
  await truncated
})

test('a read that finds corruption reports it to the listener, and other offsets are still served', async () => {
  const subject = await logFixture()
  // With a checkpoint at its end the log is not read at the start.
  const log = await subject.open({ closeWithoutCheckpointBytes: 0 })
  const batches = appendBatches(log, 3)
  await log.close()
  subject.fileSystem.flipBit(LOG_FILE, batches[0]!.length + 80)
  const again = await subject.open()
  assert.equal(await errorCodeOf(again.read(toOffset(1), toOffset(3), 1e6)), 'LOG_SEGMENT_CORRUPT')
  assert.deepEqual(subject.corruptions, ['CRC-32C does not match'])
  assert.deepEqual((await again.read(toOffset(0), toOffset(1), 1e6)).bytes, batches[0])
  assert.deepEqual((await again.read(toOffset(2), toOffset(3), 1e6)).bytes, batches[2])
})

test('calls of a closed log fail with LOG_CLOSED', async () => {
  const { open } = await logFixture()
  const log = await open()
  appendBatches(log, 1)
  await log.close()
  await log.close()
  assert.throws(() => appendBatches(log, 1), { code: 'LOG_CLOSED' })
  assert.equal(await errorCodeOf(log.flush()), 'LOG_CLOSED')
  assert.equal(await errorCodeOf(log.read(toOffset(0), toOffset(1), 10)), 'LOG_CLOSED')
})

test('a log that could not be opened leaves no open file behind for a new directory of that name', async () => {
  const { fileSystem, open } = await logFixture()
  const openFiles = new OpenFileCache({ fileSystem })
  const first = await open({}, { openFiles })
  first.append([dataBatch({ baseOffset: 0 })])
  await first.flush()
  // A bit flips after a kill, in the part that the next start scans.
  fileSystem.flipBit(LOG_FILE, fileSystem.contentOf(LOG_FILE).length - 1)
  const afterStart = new OpenFileCache({ fileSystem })
  await assert.rejects(open({}, { openFiles: afterStart }), LogError)
  await fileSystem.rename(DIRECTORY, `${DIRECTORY}.aside`)
  await fileSystem.makeDirectory(DIRECTORY)
  const second = await open({}, { openFiles: afterStart })
  second.append([dataBatch({ baseOffset: 0, salt: 1 })])
  await second.flush()
  assert.deepEqual(fileSystem.contentOf(LOG_FILE), dataBatch({ baseOffset: 0, salt: 1 }))
  await second.close()
})
