/**
 * The scenario `soak`: a steady load for a long time, measured in at least four time slices of about a minute or less.
 * It reports drift: the latency of the last quarter of the run compared with the first, and the growth of the servers'
 * memory. At the end, all records are read back.
 */
import { z } from 'zod'
import { readProcessStats } from '../host-usage/process-stats.ts'
import { percentile } from '../results/statistics.ts'
import type { RunningSystem } from '../systems/system.ts'
import { latencyFigures } from './latency.ts'
import { defineScenario, MEBIBYTE, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  minutes: z.number().positive(),
  valueBytes: positiveInteger.default(100),
  partitionCount: positiveInteger.default(6),
  ratePerSecond: z.number().positive(),
})

type Figures = ContenderSample['figures']

const TOPIC = 'soak'
const SECONDS_PER_SLICE = 60
const SLICES_MIN = 4
const SECONDS_PER_MINUTE = 60
const SECONDS_PER_HOUR = 3600

interface Slice extends Figures {
  readonly idleRssMebibytes: number
}

export const soakScenario = defineScenario(parametersSchema, ({ minutes, ...parameters }, context) =>
  runEachContender(context, async ({ system, directory }) => {
    const { partitionCount, ratePerSecond } = parameters
    const seconds = minutes * SECONDS_PER_MINUTE * context.scale
    const sliceCount = Math.max(SLICES_MIN, Math.round(seconds / SECONDS_PER_SLICE))
    const recordCount = Math.ceil((ratePerSecond * seconds) / sliceCount)
    const load = { ...parameters, topic: TOPIC, directory, recordCount }
    await system.createTopic({ name: TOPIC, partitionCount })
    const slices: Slice[] = []
    for (let slice = 0; slice < sliceCount; slice++) {
      context.onProgress(`  slice ${slice + 1} of ${sliceCount}`)
      const written = await system.runLoad({ ...load, kind: 'paced-produce', firstRecord: slice * recordCount })
      slices.push({ ...latencyFigures({ written, read: null }), idleRssMebibytes: memoryMebibytes(system) })
    }
    await system.runLoad({ ...load, kind: 'consume', recordCount: sliceCount * recordCount })
    return soakSamples(slices, seconds / sliceCount)
  }),
)

/** Returns three samples, each labelled by `cell`: the medians of the first and last quarter, and the drift. */
export function soakSamples(slices: readonly Slice[], secondsPerSlice: number): ContenderSample[] {
  const slicesPerQuarter = Math.floor(slices.length / SLICES_MIN)
  const [first, last] = [medians(slices.slice(0, slicesPerQuarter)), medians(slices.slice(-slicesPerQuarter))]
  const hours = ((slices.length - slicesPerQuarter) * secondsPerSlice) / SECONDS_PER_HOUR
  const drift: Figures = {
    latencyDriftRatio: last.produceP99Microseconds! / first.produceP99Microseconds!,
    memoryMebibytesPerHour: (last.idleRssMebibytes! - first.idleRssMebibytes!) / hours,
  }
  return [
    { cell: 'first quarter', figures: first },
    { cell: 'last quarter', figures: last },
    { cell: 'last to first', figures: drift },
  ]
}

function medians(slices: readonly Slice[]): Figures {
  const names = Object.keys(slices[0] ?? {}) as (keyof Figures)[]
  return Object.fromEntries(
    names.map((name) => [
      name,
      percentile(
        slices.map((slice) => slice[name]!),
        0.5,
      ),
    ]),
  )
}

function memoryMebibytes(system: RunningSystem): number {
  const pids = Object.values(system.pids())
  return pids.reduce((sum, pid) => sum + readProcessStats(pid).rssBytes, 0) / MEBIBYTE
}
