/** However a search is split into requests, it finds each match once, newest first. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import {
  type Match,
  type PartitionTask,
  type ScanResult,
  type SearchPosition,
  SearchProgress,
} from './search-progress.ts'

/** Times of a partition's records by their offset; those with an even time match. */
type Log = readonly number[]

const isMatch = (timestamp: number): boolean => timestamp % 2 === 0

/**
 * Simulates a partition leader's response.
 * @param recordsMax the matches that fit into the response.
 */
function look(log: Log, { partition, endOffset, span }: PartitionTask, recordsMax: number): ScanResult {
  const end = endOffset ?? log.length
  let start = Math.max(0, end - span)
  const times = Array.from({ length: end - start }, (_, i) => end - 1 - i)
  const found = times.filter((offset) => isMatch(log[offset]!)).slice(0, recordsMax)
  if (found.length === recordsMax) start = found.at(-1)!
  return {
    matches: found.map((offset) => matchOf(partition, offset, log[offset]!)),
    startOffset: start,
    recordCount: end - start,
    readBytes: end - start,
    oldestMs: start === end ? null : log[start]!,
    isDone: start === 0,
    nextSpan: span,
    problem: null,
  }
}

function matchOf(partition: number, offset: number, timestamp: number): Match {
  return { partition, record: { offset, timestamp, key: null, value: Buffer.alloc(1), headers: [] }, valueBytes: null }
}

interface Course {
  readonly records: number
  readonly bytes: number
  /** Scans per request, and how many of them run concurrently. */
  readonly looks: number
  readonly atOnce: number
}

/**
 * Searches to the end.
 * @returns the matches of each request.
 */
function search(logs: readonly Log[], { records, bytes, looks, atOnce }: Course): Match[][] {
  let positions = new Map<number, SearchPosition>(logs.map((_, partition) => [partition, 'end']))
  let reachedMs: number | null = null
  const responses: Match[][] = []
  for (let isDone = false; !isDone;) {
    assert.ok(responses.length < 10_000, 'the search makes progress')
    const progress = new SearchProgress(positions, reachedMs, { records, bytes })
    const tasks: PartitionTask[] = []
    for (let count = 0; count < looks || tasks.length > 0;) {
      const task = count < looks && tasks.length < atOnce ? progress.next() : null
      if (task !== null) {
        count++
        tasks.push({ ...task, span: 3 })
      } else if (tasks.length > 0) {
        const done = tasks.shift()!
        progress.add(done.partition, look(logs[done.partition]!, done, records))
      } else break
    }
    responses.push([...progress.matches])
    positions = new Map(progress.positions)
    reachedMs = progress.reachedMs
    isDone = progress.isDone
  }
  return responses
}

const namesOf = (matches: readonly Match[]): string[] =>
  matches.map(({ partition, record }) => `${partition}@${record.offset}`)

const course = fc.record({
  records: fc.integer({ min: 1, max: 8 }),
  bytes: fc.integer({ min: 1, max: 8 }),
  looks: fc.integer({ min: 1, max: 12 }),
  atOnce: fc.integer({ min: 1, max: 3 }),
})

test('each match is found once, whatever the limits and the order of times', async () => {
  const logs = fc.array(fc.array(fc.integer({ min: -1, max: 50 }), { maxLength: 20 }), { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(logs, course, (times, limits) => {
      const found = namesOf(search(times, limits).flat())
      const wanted = times.flatMap((log, partition) =>
        log.flatMap((time, offset) => (isMatch(time) ? `${partition}@${offset}` : [])),
      )
      assert.deepEqual(found.toSorted(), wanted.toSorted())
    }),
  )
})

test('with enough time, the concatenated responses are in timestamp order', async () => {
  const log = fc
    .array(fc.integer({ min: 0, max: 1000 }), { maxLength: 20 })
    .map((times) => times.toSorted((a, b) => a - b))
  await fc.assert(
    fc.property(fc.array(log, { minLength: 1, maxLength: 4 }), course, (logs, limits) => {
      const times = search(logs, { ...limits, looks: 1000 }).flatMap((matches) =>
        matches.map(({ record }) => record.timestamp),
      )
      assert.deepEqual(
        times,
        times.toSorted((a, b) => b - a),
      )
    }),
  )
})

test('a partition is retried after a retriable error, and skipped after any other', () => {
  const positions = new Map<number, SearchPosition>([
    [0, 'end'],
    [1, 7],
    [2, 'done'],
  ])
  const progress = new SearchProgress(positions, 50, { records: 1, bytes: 1 })
  const [first, second] = [progress.next(), progress.next()]
  assert.deepEqual([first?.partition, second?.partition, progress.next()], [0, 1, null])
  progress.fail(0, new StratalogError('LEADER_NOT_AVAILABLE'))
  progress.fail(1, new StratalogError('PARTITION_DAMAGED'))
  assert.deepEqual([...progress.positions.values()], ['end', 'done', 'done'])
  assert.deepEqual([progress.isDone, progress.problems.length, progress.reachedMs], [false, 2, 50])
})
