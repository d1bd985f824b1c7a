/**
 * Warms servers up until their cost per record is level. Kafka's JIT compilers work for minutes, and share the cores with
 * the measured load until then. Small batches make many requests without filling the disk.
 */
import { readJitCompilerSeconds } from '../host-usage/process-stats.ts'
import type { RunningSystem } from '../systems/system.ts'
import { totalServerCpuSeconds } from './load-figures.ts'
import { MILLION, MS_PER_SECOND, type ScenarioContext } from './scenario.ts'

const TOPIC = { name: 'warm-up', partitionCount: 12 }
const WINDOW_SECONDS = 12
const WINDOW_COUNT_MAX = 50
/** The warm-up ends after this many consecutive windows that are level with the cheapest one before them. */
const LEVEL_WINDOW_COUNT = 2
const LEVEL_SHARE = 0.95
/** The cost can be level for a while, although the compilers are still working off their queue. */
const COMPILING_CORES_MAX = 0.1
const ATTEMPTS_MAX = 12

type WarmUpContext = Pick<ScenarioContext, 'scale' | 'onProgress'>

export async function warmUpServers(system: RunningSystem, directory: string, context: WarmUpContext): Promise<void> {
  await system.createTopic(TOPIC)
  await untilLevel(system, context, async (secondsMax) => {
    const written = await system.runLoad({
      kind: 'produce',
      topic: TOPIC.name,
      partitionCount: TOPIC.partitionCount,
      directory,
      valueBytes: 100,
      recordCount: 100 * MILLION,
      warmUpCount: 1,
      secondsMax,
      placement: 'by-client',
      kafkaSettings: { 'batch.size': '1024', 'buffer.memory': '1048576' },
    })
    return (totalServerCpuSeconds(written!) * MILLION) / written!.records
  })
}

/** @param runWindow runs a load for that long, and returns the servers' CPU time per record, in µs. */
export async function untilLevel(
  system: RunningSystem,
  { scale, onProgress }: WarmUpContext,
  runWindow: (seconds: number) => Promise<number>,
): Promise<void> {
  const costs: number[] = []
  for (let compilingCores = 0; !isLevel(costs) || compilingCores > COMPILING_CORES_MAX;) {
    const readCompilingCores = watchCompilers(system)
    if (costs.length === WINDOW_COUNT_MAX) throw new Error(`the servers are not warm after ${costs.length} windows`)
    costs.push(await runWindow(WINDOW_SECONDS * Math.min(1, scale)))
    compilingCores = readCompilingCores()
    onProgress(`  warm-up: ${costs.at(-1)!.toFixed(1)} µs per record, ${compilingCores.toFixed(2)} cores compiling`)
  }
}

/**
 * Repeats a case until the servers' compilers were idle during it, and returns that last result. Another kind of load
 * makes a JVM discard compiled code, and compile it again.
 */
export async function untilCompiled<Result>(
  system: RunningSystem,
  measure: (attempt: number) => Promise<Result>,
): Promise<Result> {
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
    const readCompilingCores = watchCompilers(system)
    const result = await measure(attempt)
    if (readCompilingCores() <= COMPILING_CORES_MAX) return result
  }
  throw new Error(`the servers are still compiling after ${ATTEMPTS_MAX} attempts`)
}

/** Returns a function that gives the cores which the servers' compilers have used on average since this call. */
function watchCompilers(system: RunningSystem): () => number {
  const read = (): number => Object.values(system.pids()).reduce((sum, pid) => sum + readJitCompilerSeconds(pid), 0)
  const [startMs, startSeconds] = [performance.now(), read()]
  return () => ((read() - startSeconds) * MS_PER_SECOND) / (performance.now() - startMs)
}

/** @param costs of each window, oldest first. */
export function isLevel(costs: readonly number[]): boolean {
  const cheapestBefore = Math.min(...costs.slice(0, -LEVEL_WINDOW_COUNT))
  return (
    costs.length > LEVEL_WINDOW_COUNT && Math.min(...costs.slice(-LEVEL_WINDOW_COUNT)) >= LEVEL_SHARE * cheapestBefore
  )
}
