/**
 * The `bare` baseline, which shows the machine's own limit. One process writes the same bytes to a file for each
 * replica, with the syncs that the durability class requires (perf/load/bare-write-load.ts). There is no network
 * transfer, validation or indexing, and nothing can be read back.
 *
 * For a latency workload (`paced-produce`), it measures the lowest possible latency (perf/load/floor-load.ts) by
 * sending one record at a time. The requested rate is ignored.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { LoadResult } from '../load/job.ts'
import { runLoad } from '../load/load-process.ts'
import { isFsynced, type StartOptions, type SystemKind, type SystemLoad } from './system.ts'

/** Maximum number of records in a latency measurement. This is enough to estimate the p99. */
const LATENCY_SAMPLES_MAX = 2000

export const bareSystem: SystemKind = {
  name: 'bare',
  title: 'plain writer',
  // The durability classes that it supports; see DURABILITY_GUARANTEES in system.ts.
  classes: ['single-memory', 'single-fsync', 'majority-memory', 'majority-fsync'],
  clients: ['files'],
  recipe: null,
  installation: async () => ({ kind: 'installed', version: process.version }),
  start: async (options) => ({
    settings: { copies: options.brokerCount },
    pids: () => ({}),
    createTopic: async () => {},
    runLoad: (load, signal) => runBareLoad(load, options, signal),
    [Symbol.asyncDispose]: async () => {},
  }),
}

async function runBareLoad(
  load: SystemLoad,
  { brokerCount: copyCount, directory, durabilityClass, nodeFlags }: StartOptions,
  signal: AbortSignal | undefined,
): Promise<LoadResult | null> {
  const isSynced = isFsynced(durabilityClass)
  const job = { ...load, address: '', directory, copyCount, isSynced, warmUpCount: 0 }
  const recordCount = load.recordCount - (load.warmUpCount ?? 0)
  if (load.kind === 'paced-produce') {
    return runLoad(
      { ...job, kind: 'floor', recordCount: Math.min(recordCount, LATENCY_SAMPLES_MAX) },
      nodeFlags,
      signal,
    )
  }
  if (load.kind !== 'produce') return null
  const result = await runLoad({ ...job, kind: 'bare-write', recordCount }, nodeFlags, signal)
  for (let copy = 0; copy < copyCount; copy++) await rm(join(directory, `bare-${copy}.log`))
  return result
}
