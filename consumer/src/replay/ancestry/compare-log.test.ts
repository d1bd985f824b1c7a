/** A trail recognizes its log by content, whatever retention and compaction have done to it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  encodeEmptyBatch,
  filterBatch,
  RecordBatchBuilder,
  readBatchHeader,
  stampBatch,
} from '@stratalog/proto/records'
import * as fc from '@stratalog/test-support/fast-check'
import { type ComparedLog, compareLog } from './compare-log.ts'
import { decodeTrail, emptyTrail, encodeTrail, joinTrails, type Trail, TrailRecorder } from './trail.ts'

/** A batch with a record for each character. */
function batchAt(baseOffset: number, values: string, timestamp = 1000, leaderEpoch = 1): Buffer {
  const builder = new RecordBatchBuilder()
  for (const value of values) builder.append({ value, timestamp })
  const batch = builder.buildSync()
  stampBatch(batch, 0, baseOffset, leaderEpoch)
  return batch
}

function mergedAt(baseOffset: number, offsetCount: number, leaderEpoch = 1): Buffer {
  const batch = encodeEmptyBatch(offsetCount)
  stampBatch(batch, 0, baseOffset, leaderEpoch)
  return batch
}

function withRecordsFrom(firstOffset: number, batch: Buffer): Buffer {
  return filterBatch(batch, 0, ({ offset }) => offset >= firstOffset)!
}

function trailOf(batches: readonly Buffer[], startOffset: number, endOffset: number): Trail {
  const recorder = new TrailRecorder(startOffset)
  for (const batch of batches) recorder.add(readBatchHeader(batch, 0))
  return recorder.trail(endOffset)
}

async function differsAt(trail: Trail, batches: Buffer[], change: Partial<ComparedLog> = {}): Promise<number | null> {
  const log: ComparedLog = {
    startOffset: 0,
    endOffset: 100,
    omitsEmptyBatches: false,
    async *read({ startOffset, endOffset }) {
      const headers = batches.map((batch) => readBatchHeader(batch, 0))
      yield* headers.filter(({ baseOffset, lastOffset }) => lastOffset >= startOffset && baseOffset < endOffset)
    },
    ...change,
  }
  return (await compareLog(log, decodeTrail(encodeTrail(trail))!)).differsAt
}

const [FIRST, LAST] = [batchAt(0, 'ab'), batchAt(2, 'cde')]
/** Offsets 5 and 6 have control batches. */
const TRAIL = trailOf([FIRST, LAST], 0, 7)

test('a log that has grown, or has lost records to retention or compaction, does not differ', async () => {
  const logs: Parameters<typeof differsAt>[] = [
    [TRAIL, [FIRST, LAST, batchAt(7, 'f')]],
    [TRAIL, [FIRST, withRecordsFrom(4, LAST)]],
    [TRAIL, [FIRST, withRecordsFrom(5, LAST)]],
    [TRAIL, [mergedAt(0, 7)]],
    [TRAIL, [withRecordsFrom(3, LAST)], { startOffset: 3 }],
    [TRAIL, [], { startOffset: 7 }],
    [TRAIL, [FIRST], { endOffset: 2 }],
    [TRAIL, [FIRST], { omitsEmptyBatches: true }],
    // The copy has read a replica that was compacted further than this one.
    [trailOf([FIRST, withRecordsFrom(4, LAST)], 0, 7), [FIRST, LAST]],
    [trailOf([FIRST, mergedAt(2, 3)], 0, 7), [FIRST, LAST]],
  ]
  for (const [index, log] of logs.entries()) assert.equal(await differsAt(...log), null, `log ${index}`)
})

test('other batches at the same offsets and in the same leader epoch differ', async () => {
  const logs: [Buffer[], number][] = [
    [[FIRST, batchAt(2, 'cdx')], 2],
    [[FIRST, batchAt(2, 'cd'), batchAt(4, 'e')], 2],
    [[FIRST, withRecordsFrom(4, batchAt(2, 'cde', 2000))], 2],
    [[FIRST, mergedAt(2, 3, 2)], 2],
    [[FIRST], 2],
    [[FIRST, LAST, batchAt(6, 'f')], 6],
    [[batchAt(0, 'xy'), mergedAt(2, 3)], 0],
  ]
  for (const [index, [log, offset]] of logs.entries()) assert.equal(await differsAt(TRAIL, log), offset, `log ${index}`)
  assert.equal(await differsAt(TRAIL, [FIRST, batchAt(2, 'c')], { endOffset: 3 }), 2)
})

test('a joined trail claims that offsets have no records only if they were read', async () => {
  const log = [FIRST, LAST, batchAt(6, 'f')]
  assert.equal(await differsAt(joinTrails(TRAIL, emptyTrail(7, 9)), log), 6)
  assert.equal(await differsAt(joinTrails(trailOf([FIRST], 0, 2), emptyTrail(7, 9)), log), null)
})

test('a trail keeps a bounded number of fingerprints, with the first and the last', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(1), { minLength: 1, maxLength: 100, size: 'max' }), (electionCounts) => {
      let leaderEpoch = 1
      const parts = electionCounts.map((count, offset) => {
        leaderEpoch += count
        return trailOf([batchAt(offset, 'a', 1000, leaderEpoch)], offset, offset + 1)
      })
      const { fingerprints } = parts.reduce(joinTrails)
      assert.equal(fingerprints.length, Math.min(16, parts.length))
      assert.deepEqual([fingerprints[0]!.baseOffset, fingerprints.at(-1)!.endOffset], [0, parts.length])
    }),
  )
})

test('anything but an encoded trail counts as none', () => {
  for (const text of [undefined, '', 7, '1.2', '0.5.5 1.2']) assert.equal(decodeTrail(text), null)
})
