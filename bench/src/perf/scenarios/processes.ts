/** The scenario `processes`: `throughput` on hosts with different values of `broker.processes`. */
import { z } from 'zod'
import { defineScenario, positiveInteger } from './scenario.ts'
import { measureThroughput, throughputSchema } from './throughput.ts'
import { type ContenderSample, measureEachTurn, runTurn } from './turns.ts'

const parametersSchema = throughputSchema.extend({ processCounts: z.array(positiveInteger).min(1) })

export const processesScenario = defineScenario(parametersSchema, ({ processCounts, ...parameters }, context) =>
  measureEachTurn(context, async (contender, round) => {
    const samples: ContenderSample[] = []
    // Each case names its own number of processes.
    const onSettings: typeof context.onSettings = (of, { 'broker.processes': _, ...settings }) =>
      context.onSettings(of, settings)
    for (const count of round % 2 === 1 ? processCounts : processCounts.toReversed()) {
      const brokerSettings = { ...context.brokerSettings, 'broker.processes': String(count) }
      const measured = await runTurn({ ...context, brokerSettings, onSettings }, contender, round, (turn) =>
        measureThroughput(turn, parameters, context),
      )
      samples.push(...measured.map(({ cell, figures }) => ({ cell: `${cell}, N = ${count}`, figures })))
    }
    return samples
  }),
)
