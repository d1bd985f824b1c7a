import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, turn } from '@stratalog/test-support/manual-clock'
import { sleepOn } from '../../runtime/clock.ts'
import { DeadLetterWriter, WRITES_IN_FLIGHT_MAX } from './dead-letter-writer.ts'

const CONTENT = { timestampMs: 0, key: null, value: null, headers: [] }
const WRITE_MS = 10
const OFFSETS = Array.from({ length: 3 * WRITES_IN_FLIGHT_MAX }, (_, offset) => offset)

/** Starts writing a dead letter for each offset. */
function beginAll(fails: (offset: number) => boolean) {
  const clock = new ManualClock()
  const state = { started: [] as number[], written: [] as number[], warningCount: 0, isOver: false }
  const deadLetterWriter = new DeadLetterWriter({
    clock,
    writeDeadLetter: async ({ delivery: { offset } }) => {
      state.started.push(offset)
      await sleepOn(clock, WRITE_MS)
      if (fails(offset)) throw new Error('unavailable')
    },
    read: async () => CONTENT,
    onWritten: ({ delivery }) => state.written.push(delivery.offset),
    sleep: (ms) => sleepOn(clock, ms),
    isStopped: () => state.isOver,
    warn: () => state.warningCount++,
  })
  for (const offset of OFFSETS) {
    deadLetterWriter.startWrite({
      delivery: { partition: 0, offset, attempt: 1, epoch: 1 },
      content: CONTENT,
      reason: 'rejected',
    })
  }
  return { state, advance: (ms: number) => clock.advance(ms, turn) }
}

test('a bounded number of dead letters is in flight, in the order in which the jobs failed', async () => {
  const { state, advance } = beginAll(() => false)
  for (const round of [1, 2, 3]) {
    assert.deepEqual(state.started, OFFSETS.slice(0, round * WRITES_IN_FLIGHT_MAX))
    await advance(WRITE_MS)
  }
  assert.deepEqual(state.written, OFFSETS)
})

test('failing writes block no others, are retried, and log one warning a minute', async () => {
  let failingCount = OFFSETS.length - 1
  const { state, advance } = beginAll((offset) => offset < failingCount)
  await advance(3 * WRITE_MS)
  assert.deepEqual(state.written, [failingCount])
  await advance(59_000)
  assert.equal(state.warningCount, 1)
  await advance(10_000)
  assert.equal(state.warningCount, 2)
  failingCount = 0
  await advance(60_000)
  assert.deepEqual(new Set(state.written), new Set(OFFSETS))
})

test('waiting writes do not start after the queue has closed', async () => {
  const { state, advance } = beginAll(() => false)
  state.isOver = true
  await advance(3 * WRITE_MS)
  assert.equal(state.started.length, WRITES_IN_FLIGHT_MAX)
})
