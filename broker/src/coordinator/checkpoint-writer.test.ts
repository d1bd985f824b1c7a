import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { CheckpointWriter, type CheckpointWriterOptions } from './checkpoint-writer.ts'

test('a chunk has few large groups or jobs, wherever their bytes are', async () => {
  const large = Buffer.alloc(600_000)
  const empty = { key: null, value: null, headers: [] }
  const jobs = [{ value: large }, { key: large }, { headers: [{ key: 'h', value: large }] }].flatMap((part) =>
    Array.from({ length: 4 }, () => ({ type: 'delayed-job', value: { ...empty, ...part } })),
  )
  const counts: number[] = []
  const options = {
    shard: {
      stateBytes: 0,
      groupIds: () => ['a', 'b', 'c', 'd'],
      recordsOf: () => [{ type: 'group' }],
      stateBytesOf: () => large.length,
    },
    log: { logEndOffset: 0 },
    store: { delayedRecords: () => jobs },
    whenApplied: async () => undefined,
    clock: new ManualClock(),
    append: async (records: { type: string }[]) =>
      counts.push(records.filter(({ type }) => !type.startsWith('checkpoint')).length),
    bytesMin: 0,
  }
  const writer = new CheckpointWriter(options as unknown as CheckpointWriterOptions)
  assert.ok(writer.maybeBegin({ foldedEnd: 0, bytesSinceCheckpoint: 1 } as Parameters<typeof writer.maybeBegin>[0]))
  await settled()
  assert.deepEqual(
    counts.filter((count) => count > 0),
    Array(8).fill(2),
  )
})
