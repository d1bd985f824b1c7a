/**
 * The scenario `commits` measures offset commits. Each group has no members, and sends its next commit as soon as the
 * previous one is acknowledged.
 */
import { z } from 'zod'
import { requestFigures } from './load-figures.ts'
import { defineScenario, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  /** The cases to measure. */
  cells: z
    .array(
      z.strictObject({
        name: z.string().min(1),
        groups: positiveInteger,
        /** The number of clients that the groups share. Each client has its own connections. */
        clients: positiveInteger.default(1),
      }),
    )
    .min(1),
  measuredSeconds: z.number().positive().default(8),
  /** The duration of the warm-up that the load process runs before each measurement. */
  warmUpSeconds: z.number().positive().default(8),
})

export const commitsScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ system, directory }) => {
    const { cells, measuredSeconds, warmUpSeconds } = parameters
    const samples: ContenderSample[] = []
    for (const [index, { name, groups, clients }] of cells.entries()) {
      context.onProgress(`  ${name}`)
      const topic = `committed-${index}`
      await system.createTopic({ name: topic, partitionCount: 1 })
      const load = await system.runLoad({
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
