import { ok } from 'node:assert/strict'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { runWorkload } from '../run-workload.ts'

test('a topic is compacted while it is written and read, through kill -9 and a leader change', async (t) => {
  const outDirectory = temporaryDirectory(t)
  const { samples } = await runWorkload(
    {
      name: 'compaction',
      title: 'Compaction',
      description: 'Small.',
      scenario: 'compaction',
      sets: [],
      isLong: false,
      rounds: 1,
      contenders: ['stratalog@majority-fsync'],
      parameters: { updateCount: 40_000, keyCount: 400, valueBytes: 200, killCount: 2, segmentMebibytes: 1 },
    },
    { scale: 1, only: [], outDirectory, brokerSettings: {}, nodeFlags: [] },
  )
  const left = samples[0]?.figures.recordsLeftShare ?? 1
  ok(left < 0.25, `${left} of all records are left`)
})
