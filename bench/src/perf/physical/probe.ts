/** A probe measures one physical limit of the machine, such as disk throughput, as a baseline for the benchmarks. */
import { Meter } from '../load/meter.ts'
import type { Sample } from '../results/samples.ts'

export interface ProbeContext {
  /** An empty directory on the disk under test. */
  readonly directory: string
  /** Factor applied to the probe's usual amount of work; greater than 0. */
  readonly scale: number
}

export type ProbeSample = Pick<Sample, 'cell' | 'figures'>

export type Probe = (context: ProbeContext) => Promise<readonly ProbeSample[]>

const MEGABYTE = 1e6
const GIGABYTE = 1e9

/**
 * Measures the throughput and CPU time of `work`, which must process `bytes` bytes. CPU time includes all threads.
 *
 * @param cell the name of the benchmark case, which labels the sample in the results
 */
export async function measureThroughput(
  cell: string,
  bytes: number,
  work: () => Promise<void> | void,
): Promise<ProbeSample> {
  const meter = new Meter()
  await work()
  const { seconds, cpuSeconds } = meter.read()
  return {
    cell,
    figures: {
      megabytesPerSecond: bytes / MEGABYTE / seconds,
      cpuSecondsPerGigabyte: cpuSeconds / (bytes / GIGABYTE),
    },
  }
}
