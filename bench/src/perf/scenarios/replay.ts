/**
 * The scenario `replay`, for Stratalog only. A topic of small records is replayed from the cluster and from the
 * broker's files, with different thread counts. It is then exported to each file format. The baselines are `cat` of the
 * same files and a single-threaded minimal decoder. Finally, a writer's latency is measured during a replay. Every
 * replay must return every record.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { ReplaySink } from '@stratalog/consumer'
import { z } from 'zod'
import { Meter } from '../load/meter.ts'
import { decodeBare } from '../replay/bare-decoder.ts'
import { ReplayedTopic } from '../replay/replayed-topic.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { defineScenario, MEBIBYTE, MEGABYTE, MILLION, positiveInteger, type ScenarioContext } from './scenario.ts'
import { type ContenderSample, runEachContender, type Turn } from './turns.ts'
import { measureEffectOnWriter } from './writer-effect.ts'

const parametersSchema = z.strictObject({
  valueBytes: positiveInteger.default(100),
  partitionCount: positiveInteger.default(4),
  /** Total size of the values to write, in MiB. */
  mebibytes: z.number().positive(),
  /** Whether the files are dropped from the page cache before each measured read. */
  isCold: z.boolean().default(false),
  /** The thread counts with which to replay. */
  threads: z.array(positiveInteger).default([1, 2]),
  /** The file formats to export to, each with one thread. */
  formats: z.array(z.enum(['ndjson', 'csv', 'parquet', 'arrow'])).default([]),
  /** A writer whose latency is measured during a replay. */
  writer: z.strictObject({ ratePerSecond: z.number().positive(), seconds: z.number().positive() }).optional(),
})

type Parameters = z.infer<typeof parametersSchema>

const TOPIC = 'replay'
/** `.ts` when run from source, `.js` when built. */
const EXTENSION = import.meta.filename.slice(-3)
const COUNT_SINK: ReplaySink = {
  kind: 'module',
  url: new URL(`../replay/count-sink${EXTENSION}`, import.meta.url).href,
}

export const replayScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async (turn) => {
    const { system, directory } = turn
    const { valueBytes, partitionCount } = parameters
    const { bootstrap, brokers } = stratalogCluster(system)
    if (brokers.length > 1) throw new RangeError('replay reads the files of one broker: it needs a class with one copy')
    const recordCount = Math.ceil((parameters.mebibytes * MEBIBYTE * context.scale) / valueBytes)
    await system.createTopic({ name: TOPIC, partitionCount })
    await system.runLoad({ kind: 'produce', topic: TOPIC, partitionCount, directory, valueBytes, recordCount })
    const { dataDir } = brokers[0]!
    const topic = new ReplayedTopic({ bootstrap, dataDir, topic: TOPIC, partitionCount, recordCount })
    await topic.waitUntilVisibleOnDisk()
    const samples = await measureReadMethods(topic, recordCount, parameters, { context, directory })
    return [...samples, ...(await writerDuringReplay(turn, topic, parameters, context))]
  }),
)

async function measureReadMethods(
  topic: ReplayedTopic,
  recordCount: number,
  { threads, formats, isCold }: Parameters,
  { context, directory }: { readonly context: ScenarioContext; readonly directory: string },
): Promise<ContenderSample[]> {
  const readMethods: [string, () => unknown][] = [
    ['cat', () => topic.cat()],
    ['bare decoder', () => decodeBare(topic.segmentPaths)],
    ...threads.map((n): [string, () => unknown] => [`files x${n}`, () => topic.replay('files', COUNT_SINK, n)]),
    ...threads.map((n): [string, () => unknown] => [`cluster x${n}`, () => topic.replay('cluster', COUNT_SINK, n)]),
    ...formats.map((format): [string, () => unknown] => {
      const dir = join(directory, 'replays', format)
      const sink: ReplaySink = { kind: 'files', dir, format, columns: format === 'ndjson' ? 'text' : 'raw' }
      return [`files x1 to ${format}`, () => topic.replay('files', sink, 1)]
    }),
  ]
  const fileBytes = topic.segmentPaths.reduce((sum, path) => sum + statSync(path).size, 0)
  const samples: ContenderSample[] = []
  for (const [caseName, read] of readMethods) {
    context.onProgress(`  ${caseName}`)
    if (isCold) await topic.dropFromCache()
    const meter = new Meter()
    await read()
    const { seconds, cpuSeconds } = meter.read()
    const readMegabytesPerSecond = fileBytes / MEGABYTE / seconds
    // These figures are omitted for `cat`, which runs in another process and does not count records.
    const recordFigures = {
      readRecordsPerSecond: recordCount / seconds,
      readCpuSecondsPerMillion: cpuSeconds / (recordCount / MILLION),
    }
    samples.push({ cell: caseName, figures: { readMegabytesPerSecond, ...(caseName === 'cat' ? {} : recordFigures) } })
  }
  return samples
}

async function writerDuringReplay(
  turn: Turn,
  topic: ReplayedTopic,
  { writer, valueBytes }: Parameters,
  { scale, onProgress }: ScenarioContext,
): Promise<ContenderSample[]> {
  if (writer === undefined) return []
  onProgress('  a writer alone and during a replay')
  const { ratePerSecond, seconds } = writer
  const { alone, during } = await measureEffectOnWriter(
    turn,
    { valueBytes, ratePerSecond, seconds: seconds * scale },
    (signal) => topic.replay('cluster', COUNT_SINK, 1, signal),
  )
  return [
    { cell: 'writer by itself', figures: alone },
    { cell: 'writer beside a replay', figures: during },
  ]
}
