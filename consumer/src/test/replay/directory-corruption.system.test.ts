import assert from 'node:assert/strict'
import { appendFile, readFile, rm, unlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { encodeCommittedOffsets, encodeCommittedOffsetsLine } from '@stratalog/proto'
import { crc32c } from '@stratalog/proto/records'
import * as fc from '@stratalog/test-support/fast-check'
import { directorySource, planReplay } from '../../index.ts'
import { LogDirectoryBuilder } from './log-directory-builder.ts'
import { readAll } from './replay-reading.ts'
import { checkpoint, simpleLogDirectory, TOPICS, withoutLeaderEpoch } from './simple-directory.ts'

describe('corruption in a data directory', () => {
  it('stops with offset, file and position, or is skipped and reported; all valid records are read', async () => {
    const property = fc.property(fc.nat(), fc.integer({ min: 1, max: 255 }), async (seed, mask) => {
      await using directory = await simpleLogDirectory()
      const batch = directory.batches[seed % directory.batches.length]!
      const bytes = await readFile(batch.path)
      const at = batch.position + (seed % batch.sizeBytes)
      bytes[at] = bytes[at]! ^ mask
      await writeFile(batch.path, bytes)
      const source = directorySource(directory.dataDir)
      const manifest = await planReplay(source, { ...TOPICS, to: { offset: 303 }, splits: 1 })
      const reported = await readAll(source, manifest).then(
        () => null,
        (error: Error & { code: string; metadata: Record<string, string>; partition: number }) => error,
      )
      // An epoch lies outside of the CRC: what shows it is the batches around it. It costs no records.
      const place = at - batch.position
      const isEpoch = place >= 12 && place < 16 && bytes[batch.position + 12]! < 128
      if (reported === null) {
        const epochs = await Promise.all(
          directory.batches.map(async ({ path, position }) => (await readFile(path)).readInt32BE(position + 12)),
        )
        const isOrdered = epochs.every((epoch, index) => epoch >= (epochs[index - 1] ?? 0))
        assert.ok(isEpoch && isOrdered, `byte ${place} of ${batch.baseOffset}`)
        assert.deepEqual((await readAll(source, manifest)).records, directory.records)
        return
      }
      if (isEpoch) {
        const { records } = await readAll(
          source,
          { ...manifest, splits: manifest.splits.map(withoutLeaderEpoch) },
          { skipCorrupt: true },
        )
        assert.deepEqual(records, directory.records)
        return
      }
      assert.deepEqual([reported.code, reported.partition], ['CORRUPT_MESSAGE', 0], reported.message)
      const { offset, file, position } = reported.metadata
      assert.deepEqual([offset, file, position], [String(batch.baseOffset), batch.path, String(batch.position)])
      const { records, gaps } = await readAll(source, manifest, { skipCorrupt: true })
      const sound = directory.records.filter(
        (record) => record.offset < batch.baseOffset || record.offset >= batch.endOffset,
      )
      assert.deepEqual(records, sound)
      const corrupt = gaps.filter(({ cause }) => cause === 'corrupt')
      assert.deepEqual(
        corrupt.map(({ startOffset, endOffset }) => [startOffset, endOffset]),
        [[batch.baseOffset, batch.endOffset]],
      )
      assert.ok(corrupt[0]!.detail.includes(batch.path))
    })
    await fc.assert(property, { numRuns: 80 })
  })

  it('includes a missing or truncated file', async () => {
    await using directory = await simpleLogDirectory()
    const source = directorySource(directory.dataDir)
    const manifest = await planReplay(source, { ...TOPICS, splits: 1 })
    const [, second, third] = [...new Set(directory.batches.map(({ path }) => path))]
    const bytes = await readFile(third!)
    await writeFile(third!, bytes.subarray(0, bytes.length - 20))
    await assert.rejects(readAll(source, manifest), {
      code: 'CORRUPT_MESSAGE',
      message: /runs past the end, only \d+ remain/,
    })
    await unlink(second!)
    await assert.rejects(readAll(source, manifest), {
      code: 'CORRUPT_MESSAGE',
      message: /at offset 101 of t-0 is corrupt: the file ends/,
    })
    const { records, gaps } = await readAll(source, manifest, { skipCorrupt: true })
    assert.deepEqual(records.length, 200 - 10)
    assert.deepEqual(
      gaps.filter(({ cause }) => cause === 'corrupt').map(({ startOffset, endOffset }) => [startOffset, endOffset]),
      [
        [101, 202],
        [293, 303],
      ],
    )
  })

  it('is detected before reading if the checkpoints list missing files', async () => {
    await using directory = await simpleLogDirectory()
    const paths = [...new Set(directory.batches.map(({ path }) => path))]
    const facts = {
      flushedEndOffset: 202,
      sealed: [
        { baseOffset: 0, maxTimestamp: 100_000 },
        { baseOffset: 101, maxTimestamp: 201_000 },
      ],
      scan: { segmentBaseOffset: 202, offset: 202 },
    }
    const source = directorySource(directory.dataDir)
    const ranges = ['0 to 101', '101 to 202', '202 to 303']
    for (const [index, path] of paths.entries()) {
      // The checkpoint is not needed for the first: what the broker noted as committed begins before it.
      for (const hasCheckpoint of index === 0 ? [false, true] : [true]) {
        await directory.finish()
        const checkpointPath = join(directory.directory, 'log-checkpoint')
        if (hasCheckpoint) await writeFile(checkpointPath, checkpoint(facts))
        else await rm(checkpointPath, { force: true })
        await unlink(path)
        await assert.rejects(planReplay(source, TOPICS), {
          code: 'CORRUPT_MESSAGE',
          message: new RegExp(`files are missing .* t-0 ${ranges[index]}$`),
        })
        const manifest = await planReplay(source, { ...TOPICS, skipCorrupt: true })
        assert.equal(manifest.splits[0]!.startOffset, 0)
        await assert.rejects(readAll(source, manifest), { code: 'CORRUPT_MESSAGE' })
        const { records, gaps } = await readAll(source, manifest, { skipCorrupt: true })
        assert.equal(records.length, 200)
        const lost = gaps.filter(({ cause }) => cause === 'corrupt')
        assert.deepEqual(
          lost.map(({ startOffset, endOffset }) => `${startOffset} to ${endOffset}`),
          [ranges[index]],
        )
      }
    }
    // What does not lie in the range asked for does not matter.
    const present = await planReplay(source, { ...TOPICS, to: { offset: 202 } })
    assert.equal((await readAll(source, present)).records.length, 200)
    // A record of that time may have been in the file.
    const query = { topic: 't', partition: 0, timestampMs: 250_000 }
    assert.deepEqual(await source.offsetsForTime([query]), [202])
  })

  it('includes the missing directory of a partition that the broker has recorded', async () => {
    await using directory = await simpleLogDirectory()
    const { topic, topicId } = directory
    const notes = [0, 1].map((partition) =>
      encodeCommittedOffsetsLine({ topic, topicId, partition, logStartOffset: 5, committedEnd: 303 }),
    )
    await writeFile(join(directory.dataDir, 'committed-offset-checkpoint'), encodeCommittedOffsets(notes))
    const source = directorySource(directory.dataDir)
    await assert.rejects(planReplay(source, TOPICS), { code: 'CORRUPT_MESSAGE', message: /t-1 5 to 303$/ })
    const manifest = await planReplay(source, { ...TOPICS, skipCorrupt: true })
    const { gaps } = await readAll(source, manifest, { skipCorrupt: true })
    const lost = gaps.filter(({ cause }) => cause === 'corrupt')
    assert.deepEqual(
      lost.map(({ partition, missingCount }) => [partition, missingCount]),
      [[1, 298]],
    )
    const chosen = await planReplay(source, { ...TOPICS, partitions: [0] })
    assert.equal(chosen.topics[0]!.partitions.length, 1)
  })

  it('includes records that do not decode despite a valid CRC', async () => {
    await using directory = await LogDirectoryBuilder.create()
    directory.appendNumbers(10)
    directory.append({ records: [{ delta: 0, timestamp: 1, value: 'a'.repeat(50) }], offsetCount: 5 })
    await directory.finish()
    const { path, position } = directory.batches[1]!
    const bytes = await readFile(path)
    bytes.writeInt32BE(2, position + 57)
    bytes.writeUInt32BE(crc32c(bytes, position + 21), position + 17)
    await writeFile(path, bytes)
    const source = directorySource(directory.dataDir)
    const manifest = await planReplay(source, TOPICS)
    await assert.rejects(readAll(source, manifest), { code: 'CORRUPT_MESSAGE' })
    const { records, gaps } = await readAll(source, manifest, { skipCorrupt: true })
    assert.equal(records.length, 11)
    assert.deepEqual(
      gaps.map(({ cause, startOffset, endOffset, missingCount }) => [cause, startOffset, endOffset, missingCount]),
      [
        ['compacted', 10, 15, 3],
        ['corrupt', 11, 15, 1],
      ],
    )
  })

  it('is ignored when it lies outside of the range that is read', async () => {
    await using directory = await simpleLogDirectory()
    await appendFile(directory.batches.at(-1)!.path, Buffer.alloc(1_000, 9))
    const first = directory.batches[1]!
    const bytes = await readFile(first.path)
    bytes[first.position + 70] = bytes[first.position + 70]! ^ 1
    await writeFile(first.path, bytes)
    const source = directorySource(directory.dataDir)
    const { records } = await readAll(source, await planReplay(source, { ...TOPICS, from: { offset: 40 } }))
    assert.deepEqual(
      records,
      directory.records.filter(({ offset }) => offset >= 40),
    )
  })
})
