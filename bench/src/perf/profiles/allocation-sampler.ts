/**
 * Samples the allocations of a profiled process, into which this file is preloaded. At exit, it writes the samples next
 * to the CPU profile. Unlike Node's `--heap-prof`, it includes objects that have been garbage collected, because those
 * are the ones that cost time.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { type HeapProfiler, Session } from 'node:inspector'
import { join } from 'node:path'
import { isMainThread } from 'node:worker_threads'
import { profileDirectory } from './profile-flags.ts'

const SAMPLING_INTERVAL_BYTES = 512 * 1024

const directory = profileDirectory(process.execArgv)
if (isMainThread && directory !== null) sampleAllocations(directory)

function sampleAllocations(directory: string): void {
  const session = new Session()
  session.connect()
  session.post('HeapProfiler.startSampling', {
    samplingInterval: SAMPLING_INTERVAL_BYTES,
    includeObjectsCollectedByMajorGC: true,
    includeObjectsCollectedByMinorGC: true,
  })
  process.once('exit', () => {
    session.post('HeapProfiler.stopSampling', (error, result?: HeapProfiler.StopSamplingReturnType) => {
      if (error !== null || result === undefined) return
      mkdirSync(directory, { recursive: true })
      writeFileSync(join(directory, `allocations.${process.pid}.heapprofile`), JSON.stringify(result.profile))
    })
  })
}
