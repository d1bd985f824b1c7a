/**
 * The scenario `restart`: all servers are killed (SIGKILL) right after a burst of writes, and restarted with their
 * data. A producer that was already connected (the probe) measures the time from the restart until every partition has
 * acknowledged a write. The scenario also measures the memory of idle servers before and after the data is written.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { nowNs } from '../load/pacer.ts'
import { percentile } from '../results/statistics.ts'
import { CrashTestTopic, requireCrashable } from './crashes.ts'
import { memoryMebibytes } from './idle-servers.ts'
import { defineScenario, GIGABYTE, MS_PER_SECOND, NS_PER_MS, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  partitionCount: positiveInteger,
  /** Total size of the values written before the first kill, in 10^9 bytes. */
  gigabytes: z.number().positive(),
  valueBytes: positiveInteger.default(1024),
  /** How many times all servers are killed. The median restart time is reported. */
  trials: positiveInteger.default(3),
  /** Idle time before memory is measured. */
  settleSeconds: z.number().min(0).default(10),
})

const TOPIC = 'restart'
/** The amount of data that is written right before each kill. */
const PRE_KILL_WRITE_BYTES = 16e6
const PROBE_RATE_PER_SECOND_MIN = 500
const PROBE_RATE_PER_PARTITION = 2

export const restartScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ system, directory }): Promise<ContenderSample[]> => {
    const { partitionCount, trials, gigabytes, valueBytes } = parameters
    const measureIdleMemory = async () => {
      await sleep(parameters.settleSeconds * context.scale * MS_PER_SECOND)
      return { idleRssMebibytes: memoryMebibytes(system) }
    }
    const topic = new CrashTestTopic(requireCrashable(system), { topic: TOPIC, partitionCount, directory, valueBytes })
    // Round up, so that each partition gets the same number of records.
    const write = (bytes: number) => topic.write(Math.ceil(bytes / valueBytes / partitionCount) * partitionCount)
    const memoryBefore = await measureIdleMemory()
    await system.createTopic({ name: TOPIC, partitionCount })
    context.onProgress(`  ${gigabytes * context.scale} GB in ${partitionCount} partitions`)
    await write(gigabytes * GIGABYTE * context.scale)
    const memoryAfter = await measureIdleMemory()
    const restartTimesMs: number[] = []
    for (let trial = 1; trial <= trials; trial++) {
      await write(PRE_KILL_WRITE_BYTES)
      restartTimesMs.push(await restartAll(topic, partitionCount))
      context.onProgress(`  restart ${trial} of ${trials}: ${restartTimesMs.at(-1)!.toFixed(0)} ms`)
    }
    const audit = await topic.audit()
    if (audit && audit.lostCount > 0) throw new Error(`${audit.lostCount} records are lost`)
    const restartMilliseconds = percentile(restartTimesMs, 0.5)
    return [
      { cell: 'nothing written', figures: memoryBefore },
      { cell: `${gigabytes} GB, ${partitionCount} partitions`, figures: { ...memoryAfter, restartMilliseconds } },
    ]
  }),
)

/** @returns ms from the start of the processes until every partition has acknowledged a write */
async function restartAll(topic: CrashTestTopic, partitionCount: number): Promise<number> {
  const { system } = topic
  // The rate is high enough that every partition has a pending record before any server is back.
  const ratePerSecond = Math.max(PROBE_RATE_PER_SECOND_MIN, partitionCount * PROBE_RATE_PER_PARTITION)
  const { outage, crashResult: startedAtNs } = await topic.probe(ratePerSecond, async () => {
    const processes = Object.keys(system.pids())
    await Promise.all(processes.map((process) => system.kill(process)))
    const atNs = nowNs()
    await Promise.all(processes.map((process) => system.restart(process)))
    return atNs
  })
  await topic.untilReplicated()
  return (outage.endedAtNs - startedAtNs) / NS_PER_MS
}
