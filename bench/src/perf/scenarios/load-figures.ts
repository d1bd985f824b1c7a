/** Metrics ("figures") that several benchmark scenarios derive from the result of a load generator run. */
import { availableParallelism } from 'node:os'
import type { LoadResult } from '../load/job.ts'
import { MILLION } from './scenario.ts'

export function totalServerCpuSeconds({ serverCpuSeconds }: Pick<LoadResult, 'serverCpuSeconds'>): number {
  return Object.values(serverCpuSeconds).reduce((sum, each) => sum + each, 0)
}

export function busyPercentOf(cores: number): number {
  return (100 * cores) / availableParallelism()
}

export interface RequestFigures {
  readonly perSecond: number
  readonly p50: number
  readonly p99: number
  readonly serverCpuMicroseconds: number
  readonly clientCpuMicroseconds: number
}

/**
 * Returns the rate, latency and CPU cost of requests, for a load whose `records` field counts requests.
 *
 * @param latency name of the latency to report
 */
export function requestFigures(load: LoadResult, latency: string): RequestFigures {
  const { records, seconds, cpuSeconds, latencies } = load
  const { p50, p99 } = latencies[latency]!
  return {
    perSecond: records / seconds,
    p50,
    p99,
    serverCpuMicroseconds: (totalServerCpuSeconds(load) * MILLION) / records,
    clientCpuMicroseconds: (cpuSeconds * MILLION) / records,
  }
}
