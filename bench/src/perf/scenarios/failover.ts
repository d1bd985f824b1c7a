/**
 * The scenario `failover`: a partition's leader is killed repeatedly while a probe writes one record per millisecond.
 *
 * Measures the longest time without an acknowledged write around each failure. Before the next failure, the failed
 * server rejoins and all replicas catch up. At the end, the topic is read back to count lost and duplicate records.
 */
import { z } from 'zod'
import { percentile } from '../results/statistics.ts'
import { CrashTestTopic, requireCrashable } from './crashes.ts'
import { defineScenario, NS_PER_MS } from './scenario.ts'
import { runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  trials: z.int().min(1).default(20),
})

const TOPIC = 'failover'
const RATE_PER_SECOND = 1000

export const failoverScenario = defineScenario(parametersSchema, ({ trials }, context) =>
  runEachContender(context, async ({ system, directory }) => {
    const topic = new CrashTestTopic(requireCrashable(system), {
      topic: TOPIC,
      partitionCount: 1,
      directory,
      valueBytes: 100,
    })
    await system.createTopic({ name: TOPIC, partitionCount: 1 })
    await topic.untilReplicated()
    const outagesMs: number[] = []
    const count = Math.max(1, Math.round(trials * context.scale))
    while (outagesMs.length < count) {
      outagesMs.push(await killLeader(topic))
      context.onProgress(`  loss ${outagesMs.length} of ${count}: ${outagesMs.at(-1)!.toFixed(0)} ms`)
    }
    const audit = await topic.audit()
    const figures = {
      unavailableMillisecondsP50: percentile(outagesMs, 0.5),
      unavailableMillisecondsP99: percentile(outagesMs, 0.99),
      unavailableMillisecondsMax: Math.max(...outagesMs),
      ...(audit && { lostRecords: audit.lostCount, repeatedRecords: audit.repeatedCount }),
    }
    return [{ cell: 'kill -9 of the leader', figures }]
  }),
)

/** Returns the outage in ms. The leader is looked up just before, because leadership moves back to a failed server. */
async function killLeader(topic: CrashTestTopic): Promise<number> {
  const { system } = topic
  const { outage, crashResult: leader } = await topic.probe(RATE_PER_SECOND, async () => {
    const current = await system.leaderOf(TOPIC)
    await system.kill(current)
    return current
  })
  await system.restart(leader)
  await topic.untilReplicated()
  return outage.longestNs / NS_PER_MS
}
