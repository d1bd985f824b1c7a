/** Planning and reading from a directory of segment files, without a broker. */
import assert from 'node:assert/strict'
import { readdir, readFile, rm, stat, unlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { directorySource, openReplaySource, planReplay, readSplit } from '../../index.ts'
import { committedOffsetsFile, LogDirectoryBuilder } from './log-directory-builder.ts'
import { read, readAll } from './replay-reading.ts'
import { CODECS, checkpoint, simpleLogDirectory, TOPICS } from './simple-directory.ts'

describe('a data directory', () => {
  it('is planned and read for any log content: each record once, and every gap reported with its cause', async () => {
    const step = fc.oneof(
      {
        weight: 6,
        arbitrary: fc.record({ kind: fc.constant('full' as const), count: fc.integer({ min: 1, max: 30 }) }),
      },
      {
        weight: 3,
        arbitrary: fc.record({
          kind: fc.constant('thin' as const),
          kept: fc.array(fc.boolean(), { minLength: 1, maxLength: 70 }),
        }),
      },
      { weight: 2, arbitrary: fc.record({ kind: fc.constant('control' as const) }) },
      { weight: 2, arbitrary: fc.record({ kind: fc.constant('roll' as const) }) },
    )
    const property = fc.property(
      fc.array(step, { minLength: 1, maxLength: 25 }),
      fc.constantFrom(...CODECS),
      fc.integer({ min: 1, max: 3_000 }),
      fc.nat(),
      fc.nat(),
      async (steps, codec, splitBytes, fromSeed, toSeed) => {
        await using directory = await LogDirectoryBuilder.create({ indexIntervalBytes: 300, startOffset: 1_000 })
        for (const each of steps) {
          if (each.kind === 'full') directory.appendNumbers(each.count, codec)
          else if (each.kind === 'control') directory.appendControl()
          else if (each.kind === 'roll') directory.roll()
          else {
            const base = directory.endOffset
            const records = each.kept.flatMap((isKept, delta) =>
              isKept ? [{ delta, timestamp: (base + delta) * 1_000, value: 'v', key: `k${delta}` }] : [],
            )
            directory.append({ records, offsetCount: each.kept.length, codec })
          }
        }
        await directory.finish()
        const source = directorySource(directory.dataDir)
        const [bounds] = await source.bounds([{ topic: 't', partition: 0 }])
        const lastData = directory.batches.findLast(({ control }) => !control)
        assert.equal(bounds!.visibleEnd, lastData?.endOffset ?? 1_000)
        const span = bounds!.visibleEnd - bounds!.logStartOffset
        const first = bounds!.logStartOffset + (span === 0 ? 0 : fromSeed % (span + 1))
        const end = first + (bounds!.visibleEnd === first ? 0 : toSeed % (bounds!.visibleEnd - first + 1))
        const from = { offset: first }
        const manifest = await planReplay(source, { ...TOPICS, from, to: { offset: end }, splitBytes })
        const { records, gaps } = await readAll(source, manifest)
        const expected = directory.records.filter(({ offset }) => offset >= first && offset < end)
        assert.deepEqual(records, expected)
        assert.ok(gaps.every(({ cause }) => cause === 'control' || cause === 'compacted'))
      },
    )
    await fc.assert(property, { numRuns: 60 })
  })

  it('is divided deterministically into splits of about equal size at batch boundaries', async () => {
    await using directory = await simpleLogDirectory(60)
    const source = directorySource(directory.dataDir)
    const manifest = await planReplay(source, { ...TOPICS, splits: 6 })
    assert.ok(Math.abs(manifest.splits.length - 6) <= 1, `${manifest.splits.length} splits`)
    const starts = new Set(directory.batches.map(({ baseOffset }) => baseOffset))
    for (const { startOffset } of manifest.splits) assert.ok(starts.has(startOffset), `${startOffset}`)
    const sizes = manifest.splits.map(({ bytes }) => bytes)
    assert.ok(Math.max(...sizes) < 2.5 * Math.min(...sizes), `sizes ${sizes}`)
    const [topic] = manifest.topics
    const total = directory.batches.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    assert.equal(topic!.partitions[0]!.bytes, total)
    assert.deepEqual([manifest.clusterId, topic!.topicId], ['test-cluster', directory.topicId])
    const again = await planReplay(source, { ...TOPICS, splits: 6 })
    assert.equal(again.id, manifest.id)
    const { records } = await readAll(openReplaySource(source.spec), manifest)
    assert.deepEqual(records, directory.records)
  })

  it('finds records by time, with indexes and without', async () => {
    await using directory = await simpleLogDirectory()
    const source = directorySource(directory.dataDir)
    const place = { topic: 't', partition: 0 }
    const requested = [0, 1_000, 5_500, 99_000, 150_250, 301_000, 302_000, 1e12]
    const expected = requested.map((ms) => directory.records.find(({ timestamp }) => timestamp >= ms)?.offset ?? null)
    const queries = requested.map((timestampMs) => ({ ...place, timestampMs }))
    assert.deepEqual(await source.offsetsForTime(queries), expected)
    for (const name of await readdir(directory.directory)) {
      // Entries that point anywhere are hints that are found wrong.
      const path = join(directory.directory, name)
      if (name.endsWith('index')) await writeFile(path, Buffer.alloc((await stat(path)).size, 1))
    }
    assert.deepEqual(await source.offsetsForTime(queries), expected)
    for (const name of await readdir(directory.directory)) {
      if (name.endsWith('index')) await unlink(join(directory.directory, name))
    }
    assert.deepEqual(await source.offsetsForTime(queries), expected)
    const manifest = await planReplay(source, { ...TOPICS, splitBytes: 500 })
    assert.ok(manifest.splits.length > 3)
    assert.deepEqual((await readAll(source, manifest)).records, directory.records)
  })

  it('resumes a split from a given offset, and applies a filter', async () => {
    await using directory = await simpleLogDirectory()
    const source = directorySource(directory.dataDir)
    const manifest = await planReplay(source, { ...TOPICS, splits: 1 })
    const [split] = manifest.splits
    const { records } = await read(source, split!, { fromOffset: 137 })
    assert.deepEqual(
      records,
      directory.records.filter(({ offset }) => offset >= 137),
    )
    const filter = {
      fromTimestampMs: 50_000,
      toTimestampMs: 260_000,
      where: ({ offset }: { offset: number }) => offset % 2 === 0,
    }
    const filtered = await readAll(source, manifest, { filter })
    const wanted = directory.records.filter(({ offset }) => offset >= 50 && offset < 260 && offset % 2 === 0)
    assert.deepEqual(filtered.records, wanted)
    assert.throws(() => readSplit(source, split!, { fromOffset: split!.endOffset + 1 }), { code: 'INVALID_REQUEST' })
    assert.throws(() => readSplit(source, split!, { prefetchBytes: 1 }), { code: 'INVALID_REQUEST' })
    const onDeleted = 'ignore' as 'skip'
    assert.throws(() => readSplit(source, split!, { onDeleted }), { code: 'INVALID_REQUEST', message: /onDeleted/ })
  })
})

describe('a filter by time', () => {
  it('skips batches that cannot contain a matching record, without decoding them', async () => {
    await using directory = await LogDirectoryBuilder.create()
    const records = [{ delta: 0, timestamp: 5, value: 'a' }]
    directory.append({ records, offsetCount: 1, appendTime: 1_000 })
    directory.append({ records, offsetCount: 1, appendTime: 2_000 })
    directory.append({ records, offsetCount: 1, appendTime: 3_000 })
    // Timestamps of producers may go back within a batch: what it begins with says nothing.
    const mixed = [
      { delta: 0, timestamp: 9_000, value: 'late' },
      { delta: 1, timestamp: 2_500, value: 'early' },
    ]
    directory.append({ records: mixed, offsetCount: 2 })
    await directory.finish()
    const source = directorySource(directory.dataDir)
    const manifest = await planReplay(source, TOPICS)
    const filter = { fromTimestampMs: 2_000, toTimestampMs: 3_000 }
    const { records: found } = await readAll(source, manifest, { filter })
    assert.deepEqual(
      found.map(({ offset }) => offset),
      [1, 4],
    )
    const touched: number[] = []
    const reader = readSplit(source, manifest.splits[0]!, { filter })
    for await (const batch of reader) touched.push(batch.baseOffset)
    assert.deepEqual(touched, [1, 3])
    assert.throws(() => reader[Symbol.asyncIterator](), { code: 'INVALID_REQUEST' })
  })
})

describe('data that is not known to be committed', () => {
  it('is not read beyond the committed end, whether partly or fully written', async () => {
    await using directory = await simpleLogDirectory()
    const committedEnd = directory.endOffset
    directory.appendNumbers(5)
    directory.appendGarbage(Buffer.alloc(40, 7))
    await directory.finish(committedEnd)
    const source = directorySource(directory.dataDir)
    await assert.rejects(planReplay(source, TOPICS), { code: 'OFFSET_NOT_AVAILABLE', hint: /unsafeToLogEnd.*clamp/ })
    const manifest = await planReplay(source, { ...TOPICS, onOutOfRange: 'clamp' })
    assert.equal(manifest.topics[0]!.partitions[0]!.endOffset, committedEnd)
    const { records } = await readAll(source, manifest)
    assert.deepEqual(
      records,
      directory.records.filter(({ offset }) => offset < committedEnd),
    )
  })

  it('is rejected without a committed offsets file, and read to the last valid batch only on request', async () => {
    await using directory = await simpleLogDirectory()
    const half = Buffer.alloc(61)
    half.writeInt32BE(500, 8)
    half.writeInt8(2, 16)
    directory.appendGarbage(half)
    await directory.finish(null)
    await assert.rejects(planReplay(directorySource(directory.dataDir), TOPICS), {
      code: 'OFFSET_NOT_AVAILABLE',
      message: /does not record how far t-0 is committed/,
      hint: /unsafeToLogEnd/,
    })
    const source = directorySource(directory.dataDir, { unsafeToLogEnd: true })
    const { records } = await readAll(source, await planReplay(source, TOPICS))
    assert.deepEqual(records, directory.records)
  })

  it("is an error if the plan extends beyond the replica's committed end", async () => {
    await using directory = await simpleLogDirectory()
    const manifest = await planReplay(directorySource(directory.dataDir), TOPICS)
    const { topic, topicId } = directory
    const mark = { topic, topicId, partition: 0, logStartOffset: 0, committedEnd: 100 }
    await writeFile(join(directory.dataDir, 'committed-offset-checkpoint'), committedOffsetsFile(mark))
    await assert.rejects(readAll(directorySource(directory.dataDir), manifest), {
      code: 'OFFSET_OUT_OF_RANGE',
      message: /requested up to offset 303, but its known committed end is 100/,
    })
    await writeFile(join(directory.dataDir, 'committed-offset-checkpoint'), '0\n1\nt x 0')
    await assert.rejects(readAll(directorySource(directory.dataDir), manifest), { code: 'STORAGE_ERROR' })
  })
})

describe('a replica that is newer than the committed offsets of its predecessor', () => {
  it('ends at its last complete batch, unless it is known to have been longer', async () => {
    await using directory = await simpleLogDirectory()
    const source = directorySource(directory.dataDir)
    const manifest = await planReplay(source, TOPICS)
    const last = directory.batches.at(-1)!
    const bytes = await readFile(last.path)
    await writeFile(last.path, bytes.subarray(0, last.position))
    const shorter = await planReplay(source, { ...TOPICS, onOutOfRange: 'clamp' })
    assert.equal(shorter.topics[0]!.partitions[0]!.endOffset, last.baseOffset)
    assert.equal((await readAll(source, shorter)).records.length, 290)
    await assert.rejects(readAll(source, manifest), {
      code: 'OFFSET_OUT_OF_RANGE',
      message: /known committed end is 293/,
    })
    await writeFile(join(directory.directory, 'log-checkpoint'), checkpoint({ flushedEndOffset: directory.endOffset }))
    await assert.rejects(readAll(source, manifest), { code: 'CORRUPT_MESSAGE', message: /the file ends before it/ })
  })

  it('is read according to its checkpoint: epochs, log start, largest timestamps', async () => {
    await using directory = await simpleLogDirectory()
    const source = directorySource(directory.dataDir)
    const manifest = await planReplay(source, TOPICS)
    const facts = {
      logStartOffset: 0,
      epochs: [[2, 0]],
      scan: { segmentBaseOffset: 202, offset: 303 },
      sealed: [{ baseOffset: 0, maxTimestamp: 1 }],
    }
    await writeFile(join(directory.directory, 'log-checkpoint'), checkpoint(facts))
    // It is said that all of it is of epoch 2; from the second segment on the batches say otherwise.
    await assert.rejects(readAll(source, manifest), {
      code: 'CORRUPT_MESSAGE',
      message: /offset 101.*leader epoch is 3, not 2/,
    })
    const query = { topic: 't', partition: 0, timestampMs: 50_000 }
    assert.deepEqual(
      await source.offsetsForTime([query]),
      [102],
      'the checkpoint gives the first segment an older max timestamp',
    )
    await writeFile(join(directory.directory, 'log-checkpoint'), checkpoint({ logStartOffset: 55 }))
    assert.deepEqual(await source.bounds([query]), [{ logStartOffset: 55, visibleEnd: 303 }])
    const damaged = checkpoint({ logStartOffset: 55 })
    damaged[20]! ^= 1
    await writeFile(join(directory.directory, 'log-checkpoint'), damaged)
    assert.deepEqual(await source.bounds([query]), [{ logStartOffset: 0, visibleEnd: 303 }])
  })
})

describe('a topic that no longer matches the plan', () => {
  it('is an error if re-created, deleted, or written in another leader epoch', async () => {
    await using directory = await simpleLogDirectory()
    const source = directorySource(directory.dataDir)
    const manifest = await planReplay(source, TOPICS)
    const [split] = manifest.splits
    const other = { ...split!, topicId: 'f'.repeat(32) }
    await assert.rejects(read(source, other), {
      code: 'UNKNOWN_TOPIC_ID',
      message: /deleted and created again/,
      metadata: { plannedTopicId: other.topicId, foundTopicId: directory.topicId },
    })
    await assert.rejects(read(source, { ...split!, leaderEpoch: 7 }), {
      code: 'OFFSET_OUT_OF_RANGE',
      message: /written by the leader of epoch 2; the plan expects epoch 7/,
    })
    await rm(directory.directory, { recursive: true })
    await assert.rejects(read(source, split!), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    await assert.rejects(planReplay(source, TOPICS), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    await assert.rejects(planReplay(directorySource('/nowhere'), TOPICS), {
      code: 'STORAGE_ERROR',
      message: /not a data directory/,
    })
  })
})

describe('retention that overtakes a reader', () => {
  it('is an error with the remaining range, or a gap on request', async () => {
    await using directory = await simpleLogDirectory()
    const source = directorySource(directory.dataDir)
    const manifest = await planReplay(source, { ...TOPICS, splits: 1 })
    const [split] = manifest.splits
    await directory.finish(directory.endOffset, 200)
    await assert.rejects(read(source, split!), (error: Error & { metadata: Record<string, string> }) => {
      assert.match(error.message, /offsets 0 to 200 of t-0 were deleted .* 200 to 303 are left/)
      assert.deepEqual(error.metadata, {
        reason: 'deleted',
        deletedFrom: '0',
        deletedEnd: '200',
        logStartOffset: '200',
      })
      return true
    })
    const { records, gaps } = await readAll(source, manifest, { onDeleted: 'skip' })
    assert.deepEqual(
      records,
      directory.records.filter(({ offset }) => offset >= 200),
    )
    assert.deepEqual([gaps[0]!.cause, gaps[0]!.startOffset, gaps[0]!.endOffset], ['deleted', 0, 200])
    await directory.finish(directory.endOffset, directory.endOffset)
    const none = await readAll(source, manifest, { onDeleted: 'skip' })
    assert.deepEqual([none.records, none.gaps.map(({ missingCount }) => missingCount)], [[], [303]])
  })

  it('does not affect an open file, and is detected at the next one', async () => {
    await using directory = await simpleLogDirectory()
    const source = directorySource(directory.dataDir)
    const [split] = (await planReplay(source, { ...TOPICS, splits: 1 })).splits
    const offsets: number[] = []
    const run = async (): Promise<void> => {
      for await (const batch of readSplit(source, split!)) {
        for (const { offset } of batch) offsets.push(offset)
        if (offsets.length > 10) continue
        // As brokers do: the log start is moved first.
        await writeFile(join(directory.directory, 'log-checkpoint'), checkpoint({ logStartOffset: 202 }))
        for (const name of (await readdir(directory.directory)).sort().slice(0, 6))
          await unlink(join(directory.directory, name))
      }
    }
    await assert.rejects(run, { code: 'OFFSET_OUT_OF_RANGE', message: /the log begins at 202/ })
    assert.deepEqual(
      offsets,
      directory.records.flatMap(({ offset }) => (offset < 101 ? [offset] : [])),
    )
  })
})
