/**
 * Warms servers up until their cost per record is level. Kafka's JIT compilers work for minutes, and share the cores with
 * the measured load until then. Small batches make many requests without filling the disk.
 */
import type { RunningSystem } from '../systems/system.ts'
import { totalServerCpuSeconds } from './load-figures.ts'
import { MILLION, type ScenarioContext } from './scenario.ts'

const TOPIC = { name: 'warm-up', partitionCount: 12 }
const WINDOW_SECONDS = 12
const WINDOW_COUNT_MAX = 30
/** The warm-up ends after this many consecutive windows that are level with the cheapest one before them. */
const LEVEL_WINDOW_COUNT = 2
const LEVEL_SHARE = 0.95

export async function warmUpServers(
  system: RunningSystem,
  directory: string,
  { scale, onProgress }: Pick<ScenarioContext, 'scale' | 'onProgress'>,
): Promise<void> {
  await system.createTopic(TOPIC)
  const costs: number[] = []
  while (!isLevel(costs)) {
    if (costs.length === WINDOW_COUNT_MAX) throw new Error(`the servers are not warm after ${costs.length} windows`)
    const written = await system.runLoad({
      kind: 'produce',
      topic: TOPIC.name,
      partitionCount: TOPIC.partitionCount,
      directory,
      valueBytes: 100,
      recordCount: 100 * MILLION,
      warmUpCount: 1,
      secondsMax: WINDOW_SECONDS * Math.min(1, scale),
      placement: 'by-client',
      kafkaSettings: { 'batch.size': '1024', 'buffer.memory': '1048576' },
    })
    costs.push((totalServerCpuSeconds(written!) * MILLION) / written!.records)
    onProgress(`  warm-up: ${costs.at(-1)!.toFixed(1)} µs of server CPU time per record`)
  }
}

/** @param costs of each window, oldest first. */
export function isLevel(costs: readonly number[]): boolean {
  const cheapestBefore = Math.min(...costs.slice(0, -LEVEL_WINDOW_COUNT))
  return (
    costs.length > LEVEL_WINDOW_COUNT && Math.min(...costs.slice(-LEVEL_WINDOW_COUNT)) >= LEVEL_SHARE * cheapestBefore
  )
}
