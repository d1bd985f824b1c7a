/**
 * The scenario `take-over`: a server is killed in a cluster with very many idle partitions, all of which hold records.
 * Measures the time until every partition that the server led has accepted a record again. The same writes without a
 * fault are the baseline.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { leaderOfFirstPartition } from '../../leader-of-first-partition.ts'
import { nowNs } from '../load/pacer.ts'
import { CrashTestTopic, requireCrashable, requirePartitionAdmin } from './crashes.ts'
import { defineScenario, MS_PER_SECOND, NS_PER_MS, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  partitionCount: positiveInteger,
  /** Idle time before the measured writes. */
  settleSeconds: z.number().min(0).default(20),
})

const TOPIC = 'many'
const VALUE_BYTES = 100

export const takeOverScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ system: running, directory }): Promise<ContenderSample[]> => {
    const system = requireCrashable(running)
    const partitionAdmin = requirePartitionAdmin(system)
    const partitionCount = Math.max(1, Math.round(parameters.partitionCount * context.scale))
    await system.createTopic({ name: TOPIC, partitionCount })
    const topic = new CrashTestTopic(system, { topic: TOPIC, partitionCount, directory, valueBytes: VALUE_BYTES })
    const measure = async (caseName: string, injectFault: (server: string) => Promise<void>) => {
      let faultAtNs = 0
      const { firstPassSeconds, listedAckedAtNs, allAckedAtNs } = await topic.sweep(async () => {
        let leaders: readonly (string | null)[] = []
        const server = await leaderOfFirstPartition(TOPIC, async () => {
          leaders = await partitionAdmin.leadersOf(TOPIC)
          return leaders
        })
        const ledPartitions = leaders.flatMap((leader, partition) => (leader === server ? [partition] : []))
        await sleep(parameters.settleSeconds * context.scale * MS_PER_SECOND)
        context.onProgress(`  ${caseName}: ${server} leads ${ledPartitions.length} of ${partitionCount} partitions`)
        faultAtNs = nowNs()
        await injectFault(server)
        return ledPartitions
      })
      const figures = {
        ledWrittenMilliseconds: (listedAckedAtNs - faultAtNs) / NS_PER_MS,
        allWrittenMilliseconds: (allAckedAtNs - faultAtNs) / NS_PER_MS,
      }
      return { cell: caseName, figures, firstPassSeconds }
    }
    const baseline = await measure('no fault', async () => {})
    const killed = await measure('kill -9', (server) => system.kill(server))
    const audit = await topic.audit()
    if (audit && audit.lostCount > 0) throw new Error(`${audit.lostCount} records are lost`)
    return [
      { cell: baseline.cell, figures: { ...baseline.figures, firstRecordsSeconds: baseline.firstPassSeconds } },
      { cell: killed.cell, figures: killed.figures },
    ]
  }),
)
