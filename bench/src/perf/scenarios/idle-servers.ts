/** Measures the resource usage of idle servers. */
import { setTimeout as sleep } from 'node:timers/promises'
import { readProcessStats } from '../host-usage/process-stats.ts'
import { readSentSegments } from '../host-usage/server-traffic.ts'
import type { RunningSystem } from '../systems/system.ts'
import { MEBIBYTE, MS_PER_SECOND } from './scenario.ts'
import type { ContenderSample } from './turns.ts'

export function memoryMebibytes(system: RunningSystem): number {
  const pids = Object.values(system.pids())
  return pids.reduce((sum, pid) => sum + readProcessStats(pid).rssBytes, 0) / MEBIBYTE
}

/** Measures CPU usage in cores, memory, and the TCP segments ("frames") per second that the servers send each other. */
export async function measureServerUsage(system: RunningSystem, seconds: number): Promise<ContenderSample['figures']> {
  const pids = Object.values(system.pids())
  const read = async () => ({
    atMs: performance.now(),
    cpuSeconds: pids.reduce((sum, pid) => sum + readProcessStats(pid).cpuSeconds, 0),
    segments: await readSentSegments(pids),
  })
  const before = await read()
  await sleep(seconds * MS_PER_SECOND)
  const after = await read()
  const elapsedSeconds = (after.atMs - before.atMs) / MS_PER_SECOND
  return {
    serverCores: (after.cpuSeconds - before.cpuSeconds) / elapsedSeconds,
    idleRssMebibytes: memoryMebibytes(system),
    ...(before.segments !== null &&
      after.segments !== null && { idleFramesPerSecond: (after.segments - before.segments) / elapsedSeconds }),
  }
}
