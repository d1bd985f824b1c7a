/**
 * The scenario `throughput`: records are written as fast as client and system allow, and then read back. The run fails
 * unless every record arrives once and in order.
 */
import { z } from 'zod'
import type { LoadResult } from '../load/job.ts'
import type { SystemLoad } from '../systems/system.ts'
import { batchingSchema } from '../workload/batching-schema.ts'
import { totalServerCpuSeconds } from './load-figures.ts'
import { defineScenario, GIGABYTE, MEBIBYTE, MEGABYTE, MILLION, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender, type Turn } from './turns.ts'

const caseSchema = z.strictObject({
  /** The name of the case, such as `1 KiB`. */
  name: z.string().min(1),
  valueBytes: positiveInteger,
  valueKind: z.enum(['half-random', 'flights']).default('half-random'),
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
  /**
   * How often the whole topic is read as a warm-up before the measured read. A newly started JVM needs this, because it
   * reads far more slowly at first.
   */
  uncountedReadings: z.int().min(0).default(0),
  /**
   * Time limit for the warm-up and, separately, for the measurement. It is needed because the compared systems differ
   * widely in speed.
   */
  secondsMax: z.number().positive().default(60),
})

/** `cells` are the cases to measure. */
const parametersSchema = z.strictObject({ batching: batchingSchema, cells: z.array(caseSchema).min(1) })

type BenchmarkCase = z.infer<typeof caseSchema>

export const throughputScenario = defineScenario(parametersSchema, ({ cells, batching }, context) =>
  runEachContender(context, async (turn) => {
    const samples: ContenderSample[] = []
    for (const [index, cell] of cells.entries()) {
      context.onProgress(`  ${cell.name}`)
      const load = { ...loadOf(cell, context.scale), topic: `cell-${index}`, batching }
      samples.push({ cell: cell.name, figures: await measureCase(turn, load) })
    }
    return samples
  }),
)

type Figures = ContenderSample['figures']
type CaseLoad = Omit<SystemLoad, 'kind' | 'directory'>

function loadOf(benchmarkCase: BenchmarkCase, scale: number): Omit<CaseLoad, 'topic'> {
  const { valueBytes, valueKind, partitionCount, writerCount, keyCount, placement, secondsMax, uncountedReadings } =
    benchmarkCase
  const recordsOf = (mebibytes: number) => Math.ceil((mebibytes * scale * MEBIBYTE) / valueBytes)
  const warmUpCount = recordsOf(benchmarkCase.warmUpMebibytes)
  const recordCount = warmUpCount + recordsOf(benchmarkCase.mebibytes)
  return {
    valueBytes,
    valueKind,
    partitionCount,
    writerCount,
    keyCount,
    placement,
    secondsMax,
    uncountedReadings,
    warmUpCount,
    recordCount,
  }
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
