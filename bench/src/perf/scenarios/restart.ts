/**
 * The scenario `restart`: all servers are killed (SIGKILL) right after a load and restarted on their data. An already
 * connected probe measures the time from the restart until every partition has acknowledged a write. The scenario also
 * measures the memory of idle servers before and after the data is written.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { nowNs } from '../load/pacer.ts'
import { percentile } from '../results/statistics.ts'
import { CrashedTopic, crashable } from './crashes.ts'
import { memoryMebibytes } from './idle-servers.ts'
import { count, defineScenario, GIGABYTE, MS_PER_SECOND, NS_PER_MS } from './scenario.ts'
import { inTurns, type TurnSample } from './turns.ts'

const parametersSchema = z.strictObject({
  partitionCount: count,
  /** Values written before the first kill, in 10^9 bytes. */
  gigabytes: z.number().positive(),
  valueBytes: count.default(1024),
  /** Kills of all servers; the figure is their median. */
  trials: count.default(3),
  settleSeconds: z.number().min(0).default(10),
})

const TOPIC = 'restart'
/** Written right before each kill. */
const TAIL_BYTES = 16e6
const RATE_PER_SECOND = 500
const ROUNDS_PER_SECOND = 2

export const restartScenario = defineScenario(parametersSchema, (parameters, context) =>
  inTurns(context, async ({ system, directory }): Promise<TurnSample[]> => {
    const { partitionCount, trials, gigabytes, valueBytes } = parameters
    const idle = async () => {
      await sleep(parameters.settleSeconds * context.scale * MS_PER_SECOND)
      return { idleRssMebibytes: memoryMebibytes(system) }
    }
    const topic = new CrashedTopic(crashable(system), { topic: TOPIC, partitionCount, directory, valueBytes })
    // The same number of records for each partition.
    const write = (bytes: number) => topic.write(Math.ceil(bytes / valueBytes / partitionCount) * partitionCount)
    const empty = await idle()
    await system.createTopic({ name: TOPIC, partitionCount })
    context.onProgress(`  ${gigabytes * context.scale} GB in ${partitionCount} partitions`)
    await write(gigabytes * GIGABYTE * context.scale)
    const full = await idle()
    const times: number[] = []
    for (let trial = 1; trial <= trials; trial++) {
      await write(TAIL_BYTES)
      times.push(await restartAll(topic, partitionCount))
      context.onProgress(`  restart ${trial} of ${trials}: ${times.at(-1)!.toFixed(0)} ms`)
    }
    const audit = await topic.audit()
    if (audit && audit.lostCount > 0) throw new Error(`${audit.lostCount} records are lost`)
    const restartMilliseconds = percentile(times, 0.5)
    return [
      { cell: 'nothing written', figures: empty },
      { cell: `${gigabytes} GB, ${partitionCount} partitions`, figures: { ...full, restartMilliseconds } },
    ]
  }),
)

/** @returns ms from the start of the processes until every partition was written */
async function restartAll(topic: CrashedTopic, partitionCount: number): Promise<number> {
  const { system } = topic
  // Every partition has a pending record before any server is back.
  const ratePerSecond = Math.max(RATE_PER_SECOND, partitionCount * ROUNDS_PER_SECOND)
  const { outage, crashed: startedAtNs } = await topic.probe(ratePerSecond, async () => {
    const processes = Object.keys(system.pids())
    await Promise.all(processes.map((process) => system.kill(process)))
    const atNs = nowNs()
    await Promise.all(processes.map((process) => system.restart(process)))
    return atNs
  })
  await topic.untilReplicated()
  return (outage.endedAtNs - startedAtNs) / NS_PER_MS
}
