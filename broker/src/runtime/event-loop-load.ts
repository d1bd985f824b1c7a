/** Tells whether the main thread is busy enough that delaying some work leaves it no less occupied. */

const SAMPLE_MS_MIN = 200
const BUSY_UTILIZATION_MIN = 0.6

let sample = performance.eventLoopUtilization()
let isBusy = false

/** Describes the time between the last two samples. A call takes a sample if the last one is old enough. */
export function isEventLoopBusy(): boolean {
  const now = performance.eventLoopUtilization()
  const { idle, active, utilization } = performance.eventLoopUtilization(now, sample)
  if (idle + active >= SAMPLE_MS_MIN) {
    sample = now
    isBusy = utilization >= BUSY_UTILIZATION_MIN
  }
  return isBusy
}
