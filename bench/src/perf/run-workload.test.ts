import { deepEqual, ok } from 'node:assert/strict'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type RunOptions, runWorkload } from './run-workload.ts'
import type { Workload } from './workload/workload.ts'

const WORKLOAD: Workload = {
  name: 'tiny',
  title: 'A little of everything',
  description: 'One broker and the bare limit, a moment each.',
  scenario: 'latency',
  sets: [],
  isLong: false,
  rounds: 1,
  contenders: ['bare@D2', 'stratalog@D2'],
  parameters: {
    warmUpSeconds: 0.2,
    measuredSeconds: 0.3,
    cells: [{ name: '100 B', valueBytes: 100, partitionCount: 2, ratePerSecond: 200 }],
  },
}

test('every contender produces figures and leaves no data behind', async (t) => {
  const outDirectory = await mkdtemp(join(tmpdir(), 'stratalog-bench-'))
  t.after(() => rm(outDirectory, { recursive: true, force: true }))
  const options: RunOptions = {
    scale: 1,
    only: [],
    outDirectory,
    brokerSettings: {},
    nodeFlags: [],
  }
  const latency = await runWorkload(WORKLOAD, options)
  deepEqual(
    latency.samples.map(({ contender, round, cell }) => [contender, round, cell]),
    [
      ['bare', 1, '100 B'],
      ['stratalog', 1, '100 B'],
    ],
  )
  for (const { figures } of latency.samples) ok(figures.produceP50Microseconds! > 0)
  const cells = [{ name: 'small', valueBytes: 100, partitionCount: 2, mebibytes: 1, warmUpMebibytes: 0 }]
  const throughput = await runWorkload({ ...WORKLOAD, scenario: 'throughput', parameters: { cells } }, options)
  for (const { figures } of throughput.samples) ok(figures.writeMegabytesPerSecond! > 0)
  deepEqual(await readdir(outDirectory), [])
})
