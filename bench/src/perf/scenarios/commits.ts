/**
 * The scenario `commits`: groups without members commit offsets, each as soon as its previous commit is acknowledged.
 */
import { z } from 'zod'
import { requestFigures } from './load-figures.ts'
import { count, defineScenario } from './scenario.ts'
import { runInTurns, type TurnSample } from './turns.ts'

const parametersSchema = z.strictObject({
  /** The cases to measure. */
  cells: z
    .array(
      z.strictObject({
        name: z.string().min(1),
        groups: count,
        /** Clients that the groups share, each with connections of its own. */
        clients: count.default(1),
      }),
    )
    .min(1),
  measuredSeconds: z.number().positive().default(8),
  /** Warm-up before each measurement, in the same process. */
  warmUpSeconds: z.number().positive().default(8),
})

export const commitsScenario = defineScenario(parametersSchema, (parameters, context) =>
  runInTurns(context, async ({ system, directory }) => {
    const { cells, measuredSeconds, warmUpSeconds } = parameters
    const samples: TurnSample[] = []
    for (const [index, { name, groups, clients }] of cells.entries()) {
      context.onProgress(`  ${name}`)
      const topic = `committed-${index}`
      await system.createTopic({ name: topic, partitionCount: 1 })
      const load = await system.load({
        kind: 'commit-offsets',
        topic,
        partitionCount: 1,
        directory,
        valueBytes: 0,
        recordCount: 0,
        secondsMax: measuredSeconds * context.scale,
        commits: { groupCount: groups, clientCount: clients, warmUpSeconds: warmUpSeconds * context.scale },
      })
      if (load === null) continue
      const { perSecond, p50, p99, serverCpuMicroseconds, clientCpuMicroseconds } = requestFigures(load, 'commit')
      const figures = {
        commitsPerSecond: perSecond,
        commitP50Microseconds: p50,
        commitP99Microseconds: p99,
        commitServerCpuMicroseconds: serverCpuMicroseconds,
        commitClientCpuMicroseconds: clientCpuMicroseconds,
      }
      samples.push({ cell: name, figures })
    }
    return samples
  }),
)
