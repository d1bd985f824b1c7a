/**
 * The scenario `partitions`: the cost of very many partitions. The partitions are created and left idle. Then one
 * server is killed, then all servers, and finally the topic is deleted.
 *
 * A few of the partitions are in use. After each kill, the scenario measures the time until those accept records again.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { nowNs } from '../load/pacer.ts'
import { CrashTestTopic, requireCrashable, requirePartitionAdmin } from './crashes.ts'
import { measureServerUsage } from './idle-servers.ts'
import { defineScenario, MS_PER_SECOND, NS_PER_MS, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  partitionCount: positiveInteger,
  /** How long the servers are left idle before their resource usage is measured. */
  settleSeconds: z.number().min(0).default(20),
  measuredSeconds: z.number().positive().default(15),
})

const TOPIC = 'many'
const VALUE_BYTES = 100
/** Number of partitions in use, and their total records per second. */
const ACTIVE_PARTITION_COUNT = 100
const ACTIVE_RECORDS_PER_SECOND = 2000

export const partitionsScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ system: running, directory }): Promise<ContenderSample[]> => {
    const system = requireCrashable(running)
    const partitionAdmin = requirePartitionAdmin(system)
    const partitionCount = Math.max(1, Math.round(parameters.partitionCount * context.scale))
    const measureIdleUsage = async (): Promise<ContenderSample['figures']> => {
      await sleep(parameters.settleSeconds * context.scale * MS_PER_SECOND)
      return await measureServerUsage(system, parameters.measuredSeconds * context.scale)
    }
    const timed = async (description: string, work: () => Promise<void>): Promise<number> => {
      const startedMs = performance.now()
      await work()
      const tookMs = performance.now() - startedMs
      context.onProgress(`  ${partitionCount} partitions ${description} after ${Math.round(tookMs)} ms`)
      return tookMs
    }
    const usageWithoutTopic = await measureIdleUsage()
    const createMs = await timed('created', () => system.createTopic({ name: TOPIC, partitionCount }))
    const usageWithTopic = await measureIdleUsage()

    const activePartitionCount = Math.min(ACTIVE_PARTITION_COUNT, partitionCount)
    const activeTopic = new CrashTestTopic(system, {
      topic: TOPIC,
      partitionCount: activePartitionCount,
      directory,
      valueBytes: VALUE_BYTES,
    })
    await activeTopic.write(activePartitionCount)
    /** @returns ms from the timestamp returned by `crash` until every partition in use has acknowledged a write */
    const measureRecoveryMs = async (description: string, crash: () => Promise<number>): Promise<number> => {
      const { outage, crashResult: atNs } = await activeTopic.probe(ACTIVE_RECORDS_PER_SECOND, crash)
      const tookMs = (outage.endedAtNs - atNs) / NS_PER_MS
      context.onProgress(`  ${activePartitionCount} partitions writable ${Math.round(tookMs)} ms after ${description}`)
      return tookMs
    }
    const killedServer = await system.leaderOf(TOPIC)
    const takeOverMilliseconds = await measureRecoveryMs('the loss of a server', async () => {
      const atNs = nowNs()
      await system.kill(killedServer)
      return atNs
    })
    await system.restart(killedServer)
    await system.untilReplicated?.(TOPIC)
    const restartMilliseconds = await measureRecoveryMs('the start of all servers', async () => {
      const processes = Object.keys(system.pids())
      await Promise.all(processes.map((process) => system.kill(process)))
      const atNs = nowNs()
      await Promise.all(processes.map((process) => system.restart(process)))
      return atNs
    })

    const audit = await activeTopic.audit()
    if (audit && audit.lostCount > 0) throw new Error(`${audit.lostCount} records are lost`)
    const deleteMs = await timed('deleted', () => partitionAdmin.deleteTopic(TOPIC))
    return [
      // `cell` is the name of the measured case.
      { cell: 'none', figures: usageWithoutTopic },
      {
        cell: `${parameters.partitionCount.toLocaleString('en')} partitions`,
        figures: {
          ...usageWithTopic,
          takeOverMilliseconds,
          restartMilliseconds,
          createSeconds: createMs / MS_PER_SECOND,
          deleteSeconds: deleteMs / MS_PER_SECOND,
        },
      },
    ]
  }),
)
