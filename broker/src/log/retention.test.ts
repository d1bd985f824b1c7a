import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { effectiveTimeMs, expiredBytes, logStartAfterRetention, type RetentionSegment } from './retention.ts'

function segment(endOffset: number, newestMs: number, sealedAtMs: number | null = 10_000): RetentionSegment {
  return { endOffset: toOffset(endOffset), sizeBytes: 100, maxTimestamp: newestMs, newestMs, sealedAtMs }
}

const NONE = { retentionMs: -1, retentionBytes: -1 }
const END = toOffset(1_000)

test('age: the oldest segments expire up to the first that is young enough', () => {
  const segments = [segment(10, 100), segment(20, 200), segment(30, 150), segment(40, 400, null)]
  const start = (nowMs: number): number | null =>
    logStartAfterRetention(segments, { ...NONE, retentionMs: 50 }, nowMs, END)
  assert.equal(start(150), null)
  assert.equal(start(151), 10)
  assert.equal(start(250), 10)
  assert.equal(start(251), 30)
  assert.equal(start(451), 40)
})

test('expiredBytes is the total size of the segments that expire', () => {
  const segments = [segment(10, 100), segment(20, 200), segment(30, 300, null)]
  const bytes = (retentionMs: number): number => expiredBytes(segments, { ...NONE, retentionMs }, 350, END)
  assert.deepEqual([bytes(400), bytes(200), bytes(100), bytes(10)], [0, 100, 200, 300])
})

test('size: the oldest segments expire while the rest has retention.bytes', () => {
  const segments = [segment(10, 1), segment(20, 1), segment(30, 1), segment(40, 1, null)]
  const start = (retentionBytes: number): number | null =>
    logStartAfterRetention(segments, { ...NONE, retentionBytes }, 0, END)
  assert.equal(start(400), null)
  assert.equal(start(300), 10)
  assert.equal(start(150), 20)
  // The active segment never expires by size.
  assert.equal(start(0), 30)
})

test('nothing above the high watermark expires', () => {
  const segments = [segment(10, 1), segment(20, 1), segment(30, 1, null)]
  assert.equal(logStartAfterRetention(segments, { retentionMs: 0, retentionBytes: 0 }, 99_999, toOffset(19)), 10)
})

test('the age of a record counts from its timestamp or arrival, whichever is later, unless it is dated far ahead', () => {
  const hourMs = 3_600_000
  const arrivedMs = Date.UTC(2026, 0, 31)
  assert.equal(effectiveTimeMs(arrivedMs - 90 * 24 * hourMs, arrivedMs), arrivedMs, 'a restored dump')
  assert.equal(effectiveTimeMs(arrivedMs / 1000, arrivedMs), arrivedMs, 'seconds')
  assert.equal(effectiveTimeMs(-1, arrivedMs), arrivedMs, 'none')
  assert.equal(effectiveTimeMs(arrivedMs + hourMs, arrivedMs), arrivedMs + hourMs, 'a clock that is ahead')
  assert.equal(effectiveTimeMs(arrivedMs + hourMs + 1, arrivedMs), arrivedMs, 'tomorrow')
  assert.equal(effectiveTimeMs(arrivedMs * 1000, arrivedMs), arrivedMs, 'microseconds')
})

test('a replica that got all records late deletes what its leader has deleted, if the timestamps are old enough', () => {
  const late = (endOffset: number, maxTimestamp: number) => ({ ...segment(endOffset, 1_000), maxTimestamp })
  const segments = [late(10, 100), late(20, 200), late(30, 900), segment(40, 1_000, null)]
  const start = (leaderStart: number) =>
    logStartAfterRetention(segments, { ...NONE, retentionMs: 500 }, 1_000, END, leaderStart)
  assert.equal(start(0), null)
  assert.equal(start(19), 10)
  assert.equal(start(40), 20)
})
