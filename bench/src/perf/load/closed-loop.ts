/** A closed loop: concurrent workers that each start their next step as soon as the previous one finishes. */
import { LatencyHistogram, type LatencySummary } from './latency-histogram.ts'
import type { Measurement, Meter } from './meter.ts'

export interface ClosedLoopDurations {
  /** How long the same workers run before the measurement starts. */
  readonly warmUpSeconds: number
  readonly measuredSeconds: number
}

export interface ClosedLoopResult {
  /** The elapsed time and CPU time of the measurement. */
  readonly measured: Measurement
  /** The latencies of the measured steps. */
  readonly summary: LatencySummary
}

const MS_PER_SECOND = 1000
const NS_PER_MS = 1e6

export async function runClosedLoop<Worker>(
  workers: readonly Worker[],
  step: (worker: Worker) => Promise<void>,
  { warmUpSeconds, measuredSeconds }: ClosedLoopDurations,
  meter: Meter,
): Promise<ClosedLoopResult> {
  const runFor = async (seconds: number): Promise<LatencyHistogram> => {
    const histogram = new LatencyHistogram()
    const endMs = performance.now() + seconds * MS_PER_SECOND
    const running = workers.map(async (worker) => {
      for (let startMs = performance.now(); startMs < endMs; startMs = performance.now()) {
        await step(worker)
        histogram.record((performance.now() - startMs) * NS_PER_MS)
      }
    })
    await Promise.all(running)
    return histogram
  }
  await runFor(warmUpSeconds)
  meter.start()
  const histogram = await runFor(measuredSeconds)
  return { measured: meter.read(), summary: histogram.summary() }
}
