/** Without idle CPU, a latency measures the wait for a core. Such latencies are shown, but not compared. */
import type { FigureName } from './figures.ts'
import { type Sample, type SampleKey, valuesOf } from './samples.ts'
import { spreadOf } from './statistics.ts'

export const NO_IDLE_CPU = 'no idle CPU'

const BUSY_PERCENT_MAX = 80

/** Whether the figure is a latency, and the servers and clients of any of the keys used nearly all cores. */
export function isSaturated(samples: readonly Sample[], figure: FigureName, keys: readonly SampleKey[]): boolean {
  if (!/^(produce|endToEnd)/.test(figure)) return false
  return keys.some((key) => {
    const percents = valuesOf(samples, key, 'busyPercent')
    return percents.length > 0 && spreadOf(percents).median > BUSY_PERCENT_MAX
  })
}
