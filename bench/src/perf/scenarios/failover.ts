/**
 * The scenario `failover`: a partition's leader fails repeatedly while a probe writes one record per millisecond. The
 * leader is either killed (SIGKILL) or paused with its connections open (SIGSTOP).
 *
 * Measures the longest time without an acknowledged write around each failure. Before the next failure, the failed
 * server rejoins and all replicas catch up. At the end, the topic is read back to count lost and duplicate records.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { percentile } from '../results/statistics.ts'
import { CrashTestTopic, requireCrashable } from './crashes.ts'
import { defineScenario, NS_PER_MS } from './scenario.ts'
import { runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  trials: z.int().min(1).default(20),
  /** How the leader fails: `kill` sends SIGKILL, and `standstill` pauses it with SIGSTOP. */
  loss: z.enum(['kill', 'standstill']).default('kill'),
})

const TOPIC = 'failover'
const RATE_PER_SECOND = 1000
/** How long the leader is paused. This is long enough for every system to elect another leader. */
const PAUSE_MS = 15_000

export const failoverScenario = defineScenario(parametersSchema, ({ trials, loss }, context) =>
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
      outagesMs.push(await FAULTS[loss].inject(topic))
      context.onProgress(`  loss ${outagesMs.length} of ${count}: ${outagesMs.at(-1)!.toFixed(0)} ms`)
    }
    const audit = await topic.audit()
    const figures = {
      unavailableMillisecondsP50: percentile(outagesMs, 0.5),
      unavailableMillisecondsP99: percentile(outagesMs, 0.99),
      unavailableMillisecondsMax: Math.max(...outagesMs),
      ...(audit && { lostRecords: audit.lostCount, repeatedRecords: audit.repeatedCount }),
    }
    return [{ cell: FAULTS[loss].title, figures }]
  }),
)

/**
 * The ways in which a leader fails. `inject` returns the outage in ms. The leader is looked up just before each fault,
 * because leadership moves back to the previously failed server.
 */
const FAULTS = {
  kill: { title: 'kill -9 of the leader', inject: killLeader },
  standstill: { title: 'standstill of the leader', inject: pauseLeader },
} as const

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

async function pauseLeader(topic: CrashTestTopic): Promise<number> {
  const { system } = topic
  const { outage } = await topic.probe(RATE_PER_SECOND, async () => {
    const pid = system.pids()[await system.leaderOf(TOPIC)]!
    process.kill(pid, 'SIGSTOP')
    await sleep(PAUSE_MS)
    process.kill(pid, 'SIGCONT')
  })
  await topic.untilReplicated()
  return outage.longestNs / NS_PER_MS
}
