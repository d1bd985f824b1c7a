/** A probe measures one limit of the machine, as a baseline for other figures. */
import { Meter } from '../load/meter.ts'
import type { Sample } from '../results/samples.ts'

export interface ProbeContext {
  /** Empty, on the disk to be measured. */
  readonly directory: string
  /** Share of the probe's usual work, above 0. */
  readonly scale: number
}

export type ProbeSample = Pick<Sample, 'cell' | 'figures'>

export type Probe = (context: ProbeContext) => Promise<readonly ProbeSample[]>

const MEGABYTE = 1e6
const GIGABYTE = 1e9

/** @param work moves `bytes` bytes. CPU time is that of all threads of this process. */
export async function measureBytes(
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
