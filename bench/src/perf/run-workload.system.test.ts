import { deepEqual, ok } from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { type RunOptions, runWorkload } from './run-workload.ts'
import type { Workload } from './workload/workload.ts'

const WORKLOAD: Workload = {
  name: 'tiny',
  title: 'A little of everything',
  description: 'One broker and the plain writer, a moment each.',
  scenario: 'latency',
  sets: [],
  isLong: false,
  rounds: 1,
  contenders: ['bare@single-fsync', 'stratalog@single-fsync'],
  parameters: {
    warmUpSeconds: 0.2,
    measuredSeconds: 0.3,
    cells: [{ name: '100 B', valueBytes: 100, partitionCount: 2, ratePerSecond: 200 }],
  },
}

test('every contender produces figures and leaves no data behind', async (t) => {
  const outDirectory = temporaryDirectory(t)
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

test('every kind of case with default client settings produces its figures', async (t) => {
  const outDirectory = temporaryDirectory(t)
  const cells = [
    { name: 'bulk', kind: 'bulk', valueBytes: 100, warmUpCount: 1000, measuredCount: 10_000 },
    { name: 'round-trip', kind: 'round-trip', valueBytes: 100 },
    { name: 'single-records', kind: 'single-records', valueBytes: 100, producerCount: 3 },
    { name: 'tail', kind: 'tail', valueBytes: 100, ratePerSecond: 200, groupCount: 2 },
  ]
  const { samples } = await runWorkload(
    { ...WORKLOAD, scenario: 'default-clients', contenders: ['stratalog@single-fsync'], parameters: { cells } },
    { scale: 0.03, only: [], outDirectory, brokerSettings: {}, nodeFlags: [] },
  )
  const [bulk, roundTrip, singleRecords, tail] = samples.map(({ figures }) => figures)
  ok(bulk!.readRecordsPerSecond! > 0)
  ok(roundTrip!.endToEndMeanMicroseconds! > 0)
  ok(singleRecords!.writeRecordsPerSecond! > 0)
  ok(tail!.endToEndP99Microseconds! > 0)
})
