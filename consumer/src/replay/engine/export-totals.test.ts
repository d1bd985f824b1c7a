/** The totals of an export that is appended to. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { GapCause } from '../gap.ts'
import type { ReplayManifest } from '../manifest.ts'
import { splitOf } from '../test/memory-source.ts'
import { addRun, emptyTotals, isExportTotals } from './export-totals.ts'
import { type ReplaySummary, summarize } from './summary.ts'
import { countsBy } from './thread-messages.ts'

/** A run of one split that has no records from `gapStart` on. */
function runOf(startOffset: number, gapStart: number, endOffset: number, cause: GapCause): ReplaySummary {
  const split = splitOf('t', 0, startOffset, endOffset)
  const topics = [{ topic: 't', topicId: split.topicId, partitions: [split] }]
  const manifest = { id: '', topics, splits: [split] } as unknown as ReplayManifest
  const gap = {
    ...split,
    splitId: split.id,
    startOffset: gapStart,
    missingCount: endOffset - gapStart,
    cause,
    detail: '',
  }
  const counts = { ...countsBy(() => 0), recordCount: gapStart - startOffset }
  const results = [{ splitId: split.id, ...counts, gaps: [gap], file: null, rejects: null }]
  return summarize({
    manifest,
    form: null,
    results,
    resumedSplitCount: 0,
    startedAtMs: 0,
    finishedAtMs: 0,
    durationMs: 0,
  })
}

test('the totals stay small after thousands of incomplete runs', () => {
  let totals = emptyTotals('earliest', 0)
  for (let offset = 0; offset < 10_000; offset += 2)
    totals = addRun(totals, runOf(offset, offset + 1, offset + 2, 'deleted'))
  assert.partialDeepStrictEqual(totals, { runCount: 5000, recordCount: 5000, lossCount: 5000, isComplete: false })
  assert.partialDeepStrictEqual(totals.partitions, [{ startOffset: 0, endOffset: 10_000 }])
  assert.ok(JSON.stringify(totals).length < 10_000)
  assert.ok(isExportTotals(totals))
  for (const partition of [null, {}]) assert.ok(!isExportTotals({ ...totals, partitions: [partition] }))
})

test('the visible end excludes trailing control batches, also across runs', () => {
  const first = addRun(emptyTotals('earliest', 0), runOf(0, 3, 5, 'control'))
  const second = addRun(first, runOf(5, 5, 6, 'control'))
  assert.partialDeepStrictEqual(second.partitions, [{ endOffset: 6, visibleEnd: 3 }])
})
