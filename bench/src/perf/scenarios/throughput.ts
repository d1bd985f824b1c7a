/**
 * The scenario `throughput`: records are written as fast as client and system allow, and then read back. The run fails
 * unless every record arrives once and in order.
 */
import { z } from 'zod'
import type { LoadResult } from '../load/job.ts'
import type { SystemLoad } from '../systems/system.ts'
import { batchingSchema } from '../workload/batching-schema.ts'
import { totalServerCpuSeconds } from './load-figures.ts'
import {
  defineScenario,
  GIGABYTE,
  MEBIBYTE,
  MEGABYTE,
  MILLION,
  positiveInteger,
  type ScenarioContext,
} from './scenario.ts'
import { type ContenderSample, runEachContender, type Turn } from './turns.ts'

const caseSchema = z.strictObject({
  /** The name of the case, such as `1 KiB`. */
  name: z.string().min(1),
  valueBytes: positiveInteger,
  partitionCount: positiveInteger,
  /** Producers in the load process, each with its own connections. */
  writerCount: positiveInteger.default(1),
  /** The number of distinct keys; 0 for records without keys. */
  keyCount: z.int().min(0).default(0),
  /** How keyless records are partitioned: round robin (`in-turn`), which gives the smallest batches, or `by-client`. */
  placement: z.enum(['in-turn', 'by-client']).default('in-turn'),
  /** Total size of the values written during the measurement. */
  mebibytes: z.number().positive(),
  /** Total size of the values written during the warm-up, over the same connections. */
  warmUpMebibytes: z.number().min(0).default(64),
  /** Whether a contender removes the records that it reads. Reads then warm up on another topic, not on this one. */
  isReadOnce: z.boolean().default(false),
  /**
   * Time limit for the warm-up and, separately, for the measurement. It is needed because the compared systems differ
   * widely in speed.
   */
  secondsMax: z.number().positive().default(60),
})

/** `cells` are the cases to measure. */
export const throughputSchema = z.strictObject({ batching: batchingSchema, cells: z.array(caseSchema).min(1) })

export const throughputScenario = defineScenario(throughputSchema, (parameters, context) =>
  runEachContender(context, (turn) => measureThroughput(turn, parameters, context)),
)

type Figures = ContenderSample['figures']
type CaseLoad = Omit<SystemLoad, 'kind' | 'directory'>

export async function measureThroughput(
  turn: Turn,
  { cells, batching }: z.infer<typeof throughputSchema>,
  { scale, onProgress }: ScenarioContext,
): Promise<ContenderSample[]> {
  const samples: ContenderSample[] = []
  for (const [index, { name, mebibytes, warmUpMebibytes, isReadOnce, ...shape }] of cells.entries()) {
    onProgress(`  ${name}`)
    const recordsOf = (size: number): number => Math.ceil((size * scale * MEBIBYTE) / shape.valueBytes)
    const warmUpCount = recordsOf(warmUpMebibytes)
    const load = { ...shape, batching, warmUpCount, uncountedReadings: isReadOnce ? 0 : 1 }
    if (isReadOnce) await measureCase(turn, { ...load, topic: `warm-up-${index}`, recordCount: warmUpCount + 1 })
    const recordCount = warmUpCount + recordsOf(mebibytes)
    samples.push({ cell: name, figures: await measureCase(turn, { ...load, topic: `cell-${index}`, recordCount }) })
  }
  return samples
}

async function measureCase({ system, directory }: Turn, load: CaseLoad): Promise<Figures> {
  await system.createTopic({ name: load.topic, partitionCount: load.partitionCount })
  const written = await system.runLoad({ ...load, kind: 'produce', directory })
  const recordCount = written?.writtenCount ?? load.recordCount
  const read = await system.runLoad({ ...load, kind: 'consume', directory, recordCount })
  return { ...loadFigures('write', written), ...loadFigures('read', read) }
}

/** Rates and CPU time; empty for a load that the client does not support. */
export function loadFigures(work: 'write' | 'read', result: LoadResult | null): Figures {
  if (result === null) return {}
  const { records, valueBytes, seconds, cpuSeconds } = result
  const serverSeconds = totalServerCpuSeconds(result)
  const gigabytes = valueBytes / GIGABYTE
  return {
    [`${work}RecordsPerSecond`]: records / seconds,
    [`${work}MegabytesPerSecond`]: valueBytes / MEGABYTE / seconds,
    [`${work}ServerCpuSecondsPerGigabyte`]: serverSeconds / gigabytes,
    [`${work}ClientCpuSecondsPerGigabyte`]: cpuSeconds / gigabytes,
    [`${work}CpuSecondsPerMillion`]: (serverSeconds + cpuSeconds) / (records / MILLION),
  }
}
