/**
 * The benchmark scenario `latency`. Records are scheduled at a fixed rate that is the same for every contender (a
 * system under test), and are sent without waiting for acknowledgements (an open loop). The writer process measures
 * from a record's scheduled send time to its acknowledgement. The reader process measures from the same time to its
 * delivery. The `bare` contender is a baseline with the lowest possible latency; see perf/systems/bare-system.ts.
 */
import { z } from 'zod'
import type { LoadResult } from '../load/job.ts'
import { STAMPED_VALUE_BYTES_MIN } from '../load/payload.ts'
import type { SystemLoad } from '../systems/system.ts'
import { batchingSchema } from '../workload/batching-schema.ts'
import { busyPercentOf, totalServerCpuSeconds } from './load-figures.ts'
import { defineScenario } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'
import { type WriteAndReadResults, writeAndRead } from './write-and-read.ts'

const caseSchema = z.strictObject({
  /** Such as `1 KiB, 2,000/s`. */
  name: z.string().min(1),
  valueBytes: z.int().min(STAMPED_VALUE_BYTES_MIN),
  partitionCount: z.int().min(1),
  ratePerSecond: z.number().positive(),
})

const parametersSchema = z.strictObject({
  batching: batchingSchema,
  warmUpSeconds: z.number().min(0).default(10),
  measuredSeconds: z.number().positive().default(30),
  /** The cases to measure. Results call each case a cell. */
  cells: z.array(caseSchema).min(1),
})

type Figures = ContenderSample['figures']

export const latencyScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ system, directory }) => {
    const samples: ContenderSample[] = []
    for (const [index, { name, ratePerSecond, ...cell }] of parameters.cells.entries()) {
      context.onProgress(`  ${name}`)
      const recordsIn = (seconds: number) => Math.ceil(seconds * context.scale * ratePerSecond)
      const warmUpCount = recordsIn(parameters.warmUpSeconds)
      const recordCount = warmUpCount + recordsIn(parameters.measuredSeconds)
      const { batching } = parameters
      const load = { ...cell, directory, topic: `cell-${index}`, batching, ratePerSecond, warmUpCount, recordCount }
      await system.createTopic({ name: load.topic, partitionCount: load.partitionCount })
      const results = await writeAndRead(system, ...pacedLoads(load))
      samples.push({ cell: name, figures: latencyFigures(results) })
    }
    return samples
  }),
)

function pacedLoads(load: Omit<SystemLoad, 'kind'>): [SystemLoad, SystemLoad] {
  return [
    { ...load, kind: 'paced-produce' },
    { ...load, kind: 'timed-consume' },
  ]
}

/** Write and end-to-end latency percentiles, and the cores that servers and clients used. */
export function latencyFigures({ written, read }: WriteAndReadResults): Figures {
  if (written === null) return {}
  const { produce, sendDelay } = written.latencies
  const endToEnd = read?.latencies['endToEnd']
  const serverCores = totalServerCpuSeconds(written) / written.seconds
  const clientCores = coresOf(written) + (read === null ? 0 : coresOf(read))
  return {
    ...(produce && {
      produceP50Microseconds: produce.p50,
      produceP99Microseconds: produce.p99,
      produceP999Microseconds: produce.p999,
    }),
    ...(endToEnd && {
      endToEndP50Microseconds: endToEnd.p50,
      endToEndP99Microseconds: endToEnd.p99,
      endToEndP999Microseconds: endToEnd.p999,
    }),
    ...(sendDelay && { sendDelayP50Microseconds: sendDelay.p50, sendDelayP99Microseconds: sendDelay.p99 }),
    ...(read && { serverCores, clientCores, busyPercent: busyPercentOf(serverCores + clientCores) }),
  }
}

function coresOf({ cpuSeconds, seconds }: LoadResult): number {
  return cpuSeconds / seconds
}
