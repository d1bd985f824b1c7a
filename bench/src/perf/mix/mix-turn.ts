/** Runs and measures one turn of a contender whose clients are open. */
import { setTimeout as sleep } from 'node:timers/promises'
import { readProcessStats, readSystemCallCount } from '../host-usage/process-stats.ts'
import { sumOf } from '../results/statistics.ts'
import { MS_PER_SECOND } from '../scenarios/scenario.ts'
import { type ContenderSample, flushPageCache } from '../scenarios/turns.ts'
import type { RunningSystem } from '../systems/system.ts'
import type { MixDriver } from './mix-driver.ts'

export interface MixSide {
  readonly system: RunningSystem
  readonly driver: MixDriver
}

/** The clients' buffers fill in this time. */
const RAMP_MS = 500
const DRAIN_POLL_MS = 100
/** The counts are given for this many records. */
const COUNTED_RECORDS = 1000

export async function measureTurn(side: MixSide, seconds: number): Promise<ContenderSample['figures']> {
  const { system, driver } = side
  // A scrape takes CPU time, so the brokers' counters cover the whole turn.
  const countsBefore = await system.counts?.()
  const firstCount = await driver.send('run')
  await sleep(RAMP_MS)
  const before = await readProgress(side)
  await sleep(seconds * MS_PER_SECOND)
  const after = await readProgress(side)
  let lastCount = await driver.send('pause')
  for (let seenCount = -1; seenCount !== lastCount; lastCount = await driver.send('count')) {
    seenCount = lastCount
    await sleep(DRAIN_POLL_MS)
  }
  await flushPageCache()
  const countsAfter = await system.counts?.()
  const recordCount = after.recordCount - before.recordCount
  const perRecords = (name: 'raftMessages' | 'allocatedBytes'): number =>
    (COUNTED_RECORDS * (countsAfter![name]! - countsBefore![name]!)) / (lastCount - firstCount)
  return {
    mixRate: (recordCount * MS_PER_SECOND) / (after.atMs - before.atMs),
    mixRecordsPerCore: recordCount / (after.cpuSeconds - before.cpuSeconds),
    countSystemCalls: (COUNTED_RECORDS * (after.systemCallCount - before.systemCallCount)) / recordCount,
    ...(countsBefore?.raftMessages !== undefined && { countRaftMessages: perRecords('raftMessages') }),
    ...(countsBefore?.allocatedBytes !== undefined && { countAllocatedKibibytes: perRecords('allocatedBytes') / 1024 }),
  }
}

interface Progress {
  readonly recordCount: number
  readonly atMs: number
  readonly cpuSeconds: number
  readonly systemCallCount: number
}

async function readProgress({ system, driver }: MixSide): Promise<Progress> {
  const recordCount = await driver.send('count')
  const pids = Object.values(system.pids())
  return {
    recordCount,
    atMs: performance.now(),
    cpuSeconds: sumOf(pids.map((pid) => readProcessStats(pid).cpuSeconds)),
    systemCallCount: sumOf(pids.map(readSystemCallCount)),
  }
}
