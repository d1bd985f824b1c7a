/** Summarises the CPU and heap profiles of a benchmark run for its result file and its report. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type AllocationNode, type CpuProfile, type TopFrames, topByBytes, topByTime } from './top-frames.ts'

const TOP_FRAME_COUNT = 10

/** The profile of one process of a benchmarked system. Successive processes with the same name are combined. */
export interface ProcessProfile {
  /** Such as `broker-1` or `client-produce`. */
  readonly process: string
  /** The functions that used the most CPU time. */
  readonly time: TopFrames
  /** The functions that allocated the most bytes, including objects that were garbage-collected since. */
  readonly allocations: TopFrames
}

export async function summarizeProfiles(directory: string): Promise<ProcessProfile[]> {
  const processes = (await namesIn(directory)).sort()
  const profiles: ProcessProfile[] = []
  for (const process of processes) {
    const cpuProfiles = await readAll<CpuProfile>(join(directory, process), '.cpuprofile')
    const samples = await readAll<{ readonly head: AllocationNode }>(join(directory, process), '.heapprofile')
    const heads = samples.map(({ head }) => head)
    profiles.push({
      process,
      time: topByTime(cpuProfiles, TOP_FRAME_COUNT),
      allocations: topByBytes(heads, TOP_FRAME_COUNT),
    })
  }
  return profiles
}

async function readAll<Profile>(directory: string, extension: string): Promise<Profile[]> {
  const names = (await namesIn(directory)).filter((name) => name.endsWith(extension))
  return Promise.all(names.map(async (name) => JSON.parse(await readFile(join(directory, name), 'utf8')) as Profile))
}

async function namesIn(directory: string): Promise<string[]> {
  try {
    return await readdir(directory)
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return []
    throw error
  }
}
