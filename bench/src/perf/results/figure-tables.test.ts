import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { figureTables } from './figure-tables.ts'
import type { Sample } from './samples.ts'

const sample = (contender: string, rate: number): Sample => ({
  contender,
  round: 1,
  durabilityClass: 'majority-fsync',
  cell: '1 KiB',
  figures: { writeRecordsPerSecond: rate },
})

function ratiosBeside(...samples: readonly Sample[]): (string | undefined)[] {
  return figureTables(samples)[0]!.rows.map((row) => row.at(-1))
}

test('a contender is compared with Stratalog, regardless of row order', () => {
  deepEqual(ratiosBeside(sample('bare', 20), sample('stratalog', 10), sample('kafka', 5)), ['0.50', '', '2.00'])
})

test('with several clients, each contender is compared with the preceding Stratalog row', () => {
  const samples = [sample('stratalog/java', 30), sample('kafka', 10), sample('stratalog/kafkajs', 8)]
  deepEqual(ratiosBeside(...samples, sample('kafka/kafkajs', 4)), ['', '3.00', '', '2.00'])
})

test('a contender without fsync is compared with Stratalog with fsync, but never the reverse', () => {
  const withoutFsync = (each: Sample): Sample => ({ ...each, durabilityClass: 'majority-memory' })
  deepEqual(ratiosBeside(sample('stratalog', 30), withoutFsync(sample('kafka', 10))), ['3.00', ''])
  deepEqual(figureTables([withoutFsync(sample('stratalog', 30)), sample('kafka', 10)])[0]!.head.length, 4)
})

test('latencies are compared only if both sides have idle CPU', () => {
  const at = (contender: string, busyPercent: number): Sample => ({
    ...sample(contender, 0),
    figures: { produceP50Microseconds: busyPercent, busyPercent },
  })
  deepEqual(ratiosBeside(at('stratalog', 30), at('kafka', 60), at('nats', 95)), ['', '0.50', 'no idle CPU'])
})

test('on a disturbed machine, the ratio is that of CPU time', () => {
  const samples = [sample('stratalog', 10), sample('kafka', 5)].map((each, index) => ({
    ...each,
    figures: { ...each.figures, writeServerCpuSecondsPerGigabyte: 1 + 3 * index },
  }))
  deepEqual(figureTables(samples, { leadsWithCpu: true })[0]!.rows[1]!.slice(3), ['4.00', '5', '0.25'])
})
