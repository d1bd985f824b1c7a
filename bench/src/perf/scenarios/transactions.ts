/** The scenario `transactions`: producers commit transactions back to back, each with records in several partitions. */
import { z } from 'zod'
import { requestFigures } from './load-figures.ts'
import { defineScenario, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  /** The cases ("cells") to measure, each with its number of concurrent producers. */
  cells: z.array(z.strictObject({ name: z.string().min(1), producers: positiveInteger })).min(1),
  /** Records per transaction, spread round robin over the partitions. */
  recordsEach: positiveInteger.default(100),
  partitionCount: positiveInteger.default(3),
  valueBytes: positiveInteger.default(128),
  measuredSeconds: z.number().positive().default(8),
  /** Warm-up before each measurement, in the same process. */
  warmUpSeconds: z.number().positive().default(8),
})

export const transactionsScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ system, directory }) => {
    const { cells, recordsEach, partitionCount, valueBytes, measuredSeconds, warmUpSeconds } = parameters
    const samples: ContenderSample[] = []
    for (const [index, { name, producers }] of cells.entries()) {
      context.onProgress(`  ${name}`)
      const topic = `transactions-${index}`
      await system.createTopic({ name: topic, partitionCount })
      const load = await system.runLoad({
        kind: 'transactions',
        topic,
        partitionCount,
        directory,
        valueBytes,
        recordCount: 0,
        secondsMax: measuredSeconds * context.scale,
        transactions: { producerCount: producers, recordsEach, warmUpSeconds: warmUpSeconds * context.scale },
      })
      if (load === null) continue
      const { perSecond, p50, p99, serverCpuMicroseconds, clientCpuMicroseconds } = requestFigures(load, 'transaction')
      const figures = {
        transactionsPerSecond: perSecond,
        transactionP50Microseconds: p50,
        transactionP99Microseconds: p99,
        transactionServerCpuMicroseconds: serverCpuMicroseconds,
        transactionClientCpuMicroseconds: clientCpuMicroseconds,
      }
      samples.push({ cell: name, figures })
    }
    return samples
  }),
)
