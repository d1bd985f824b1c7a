/**
 * The scenario `backlog`: consumers read a backlog of records, while a producer writes to another topic at a fixed
 * rate. Measures how fast they read, and the effect on the producer.
 */
import { z } from 'zod'
import { defineScenario, GIGABYTE, positiveInteger } from './scenario.ts'
import { loadFigures } from './throughput.ts'
import { runInTurns, type TurnSample } from './turns.ts'
import { measureWriterEffect } from './writer-effect.ts'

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
  runInTurns(context, async (turn): Promise<TurnSample[]> => {
    const { gigabytes, valueBytes, partitionCount, ratePerSecond, measuredSeconds } = parameters
    const recordCount = Math.ceil((gigabytes * GIGABYTE * context.scale) / valueBytes)
    const load = { topic: TOPIC, partitionCount, directory: turn.directory, valueBytes, recordCount }
    await turn.system.createTopic({ name: TOPIC, partitionCount })
    await turn.system.load({ ...load, kind: 'produce' })
    const writer = { valueBytes, ratePerSecond, seconds: measuredSeconds * context.scale }
    // `alone` and `during` are the producer's figures without and with readers; `first` is the first read's result.
    const { alone, during, first } = await measureWriterEffect(turn, writer, (signal) =>
      turn.system.load({ ...load, kind: 'consume' }, signal),
    )
    return [
      { cell: 'producer by itself', figures: alone },
      { cell: 'producer beside readers', figures: { ...during, ...loadFigures('read', first) } },
    ]
  }),
)
