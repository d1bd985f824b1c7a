/**
 * The scenario `idle` measures the resource usage of servers that have many partitions and no load. After each
 * measurement, records are written to every new partition and read back, to check that all of them work.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { measureServerUsage } from './idle-servers.ts'
import { defineScenario, MS_PER_SECOND } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  /** The total number of partitions at each step. Each step creates a topic with the additional partitions. */
  partitionCounts: z.array(z.int().min(1)).min(1),
  /** Idle time before the measurement. */
  settleSeconds: z.number().min(0).default(20),
  measuredSeconds: z.number().positive().default(30),
})

const VALUE_BYTES = 100
const RECORDS_PER_PARTITION = 3

export const idleScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ system, directory }) => {
    const samples: ContenderSample[] = []
    let total = 0
    for (const targetCount of parameters.partitionCounts) {
      const partitionCount = Math.max(1, Math.round(targetCount * context.scale) - total)
      total += partitionCount
      const topic = `idle-${total}`
      const startedAtMs = performance.now()
      await system.createTopic({ name: topic, partitionCount })
      const createSeconds = (performance.now() - startedAtMs) / MS_PER_SECOND
      context.onProgress(`  ${total} partitions, created in ${createSeconds.toFixed(1)} s`)
      await sleep(parameters.settleSeconds * context.scale * MS_PER_SECOND)
      const idle = await measureServerUsage(system, parameters.measuredSeconds * context.scale)
      // `cell` is the name of the measured case in the report.
      samples.push({ cell: `${targetCount} partitions`, figures: { createSeconds, ...idle } })
      const recordCount = partitionCount * RECORDS_PER_PARTITION
      const load = { topic, partitionCount, directory, valueBytes: VALUE_BYTES, recordCount }
      await system.runLoad({ ...load, kind: 'produce' })
      await system.runLoad({ ...load, kind: 'consume' })
    }
    return samples
  }),
)
