/**
 * The scenario `backlog`: consumers read a backlog of records, while a producer writes to another topic at a fixed
 * rate. Measures how fast they read, and the effect on the producer.
 */
import { z } from 'zod'
import { defineScenario, GIGABYTE, positiveInteger } from './scenario.ts'
import { loadFigures } from './throughput.ts'
import { type ContenderSample, runEachContender } from './turns.ts'
import { measureEffectOnWriter } from './writer-effect.ts'

const parametersSchema = z.strictObject({
  /** Total size of the values in the backlog, in 10^9 bytes. */
  gigabytes: z.number().positive(),
  valueBytes: positiveInteger.default(1024),
  partitionCount: positiveInteger.default(6),
  ratePerSecond: z.number().positive(),
  /** How long the producer is measured, alone and while consumers read. */
  measuredSeconds: z.number().positive().default(20),
})

const TOPIC = 'backlog'

export const backlogScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async (contenderRun): Promise<ContenderSample[]> => {
    const { gigabytes, valueBytes, partitionCount, ratePerSecond, measuredSeconds } = parameters
    const recordCount = Math.ceil((gigabytes * GIGABYTE * context.scale) / valueBytes)
    const workload = { topic: TOPIC, partitionCount, directory: contenderRun.directory, valueBytes, recordCount }
    await contenderRun.system.createTopic({ name: TOPIC, partitionCount })
    await contenderRun.system.runLoad({ ...workload, kind: 'produce' })
    const writer = { valueBytes, ratePerSecond, seconds: measuredSeconds * context.scale }
    // `alone` and `during` are the producer's figures without and with readers.
    const { alone, during, firstReadResult } = await measureEffectOnWriter(contenderRun, writer, (signal) =>
      contenderRun.system.runLoad({ ...workload, kind: 'consume' }, signal),
    )
    return [
      { cell: 'producer by itself', figures: alone },
      { cell: 'producer beside readers', figures: { ...during, ...loadFigures('read', firstReadResult) } },
    ]
  }),
)
