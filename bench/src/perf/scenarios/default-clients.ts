/**
 * The scenario `default-clients`: workloads in which the cost per request and per partition dominates. Every client
 * library runs with its own default settings. All cases share one cluster.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { BenchCertificate } from '../cluster/server-certificate.ts'
import { DEFAULT_BATCHING } from '../load/job.ts'
import { STAMPED_VALUE_BYTES_MIN } from '../load/payload.ts'
import type { RunningSystem, SystemLoad } from '../systems/system.ts'
import { latencyFigures } from './latency.ts'
import { busyPercentOf, requestFigures, totalServerCpuSeconds } from './load-figures.ts'
import { defineScenario, MILLION, MS_PER_SECOND, positiveInteger } from './scenario.ts'
import { loadFigures } from './throughput.ts'
import { type ContenderSample, runEachContender, type Turn } from './turns.ts'
import { untilCompiled } from './warm-up.ts'
import { writeAndRead } from './write-and-read.ts'

const common = {
  name: z.string().min(1),
  valueBytes: z.int().min(STAMPED_VALUE_BYTES_MIN),
  partitionCount: positiveInteger.default(6),
  /** The number of random keys; 0 = records have none. */
  keyCount: z.int().min(0).default(0),
  placement: z.enum(['in-turn', 'by-client']).default('by-client'),
  /** The settings in which Kafka's Java client differs from its defaults. */
  kafkaSettings: z.record(z.string(), z.string()).default({}),
}
const timed = {
  ...common,
  warmUpSeconds: z.number().min(0).default(10),
  measuredSeconds: z.number().positive().default(10),
}

/** The producers write as fast as they can, and then one consumer reads the topic. */
const bulkSchema = z.strictObject({
  ...common,
  kind: z.literal('bulk'),
  writerCount: positiveInteger.default(1),
  /** Compressed values are flights as JSON. Byte counts are those before compression. */
  compression: z.enum(['lz4', 'zstd']).optional(),
  /** Only for Kafka's Java client. */
  readsWithTls: z.boolean().default(false),
  warmUpCount: positiveInteger,
  measuredCount: positiveInteger,
})
/** One process sends a record and waits until it has consumed it, repeatedly. */
const roundTripSchema = z.strictObject({ ...timed, kind: z.literal('round-trip') })
/** Each producer sends its next record when the previous one is acknowledged. */
const singleRecordsSchema = z.strictObject({
  ...timed,
  kind: z.literal('single-records'),
  producerCount: positiveInteger,
})
/** One producer writes at a fixed rate, and consumer groups with one member each read at the end of the log. */
const tailSchema = z.strictObject({
  ...timed,
  kind: z.literal('tail'),
  ratePerSecond: z.number().positive(),
  groupCount: positiveInteger,
})

const caseSchema = z.discriminatedUnion('kind', [bulkSchema, roundTripSchema, singleRecordsSchema, tailSchema])
const parametersSchema = z.strictObject({ cells: z.array(caseSchema).min(1) })

/** The pause after a topic is created, and again after its consumers are started, before a `tail` case writes. */
const SETTLE_SECONDS = 8

type Figures = ContenderSample['figures']

interface CaseRun {
  readonly system: RunningSystem
  readonly load: Omit<SystemLoad, 'kind'>
  readonly scale: number
  readonly caFile: string
}

export const defaultClientsScenario = defineScenario(parametersSchema, async ({ cells }, context) => {
  using certificate = new BenchCertificate()
  const { caFile } = certificate
  const usesTls = cells.some((cell) => cell.kind === 'bulk' && cell.readsWithTls)
  const measure = async ({ system, directory }: Turn): Promise<ContenderSample[]> => {
    const samples: ContenderSample[] = []
    for (const [index, cell] of cells.entries()) {
      const { name, valueBytes, partitionCount, keyCount, placement, kafkaSettings } = cell
      context.onProgress(`  ${name}`)
      const figures = await untilCompiled(system, async (attempt) => {
        const topic = `case-${index}-${attempt}`
        await system.createTopic({ name: topic, partitionCount })
        const load = {
          topic,
          directory,
          valueBytes,
          partitionCount,
          keyCount,
          placement,
          kafkaSettings,
          recordCount: 0,
        }
        return await measureCase(cell, { system, load, scale: context.scale, caFile })
      })
      samples.push({ cell: name, figures })
    }
    return samples
  }
  return await runEachContender(context, measure, usesTls ? { certificate } : {})
})

function measureCase(cell: z.infer<typeof caseSchema>, run: CaseRun): Promise<Figures> {
  switch (cell.kind) {
    case 'bulk':
      return measureBulk(cell, run)
    case 'round-trip':
      return measureRoundTrip(cell, run)
    case 'single-records':
      return measureSingleRecords(cell, run)
    case 'tail':
      return measureTail(cell, run)
  }
}

async function measureBulk(
  cell: z.infer<typeof bulkSchema>,
  { system, load, scale, caFile }: CaseRun,
): Promise<Figures> {
  const warmUpCount = Math.ceil(cell.warmUpCount * scale)
  const { compression, writerCount } = cell
  const bulk = { ...load, writerCount, warmUpCount, recordCount: warmUpCount + Math.ceil(cell.measuredCount * scale) }
  const compressed = compression && {
    valueKind: 'flights' as const,
    batching: { ...DEFAULT_BATCHING, compression },
    kafkaSettings: { ...load.kafkaSettings, 'compression.type': compression },
  }
  const written = await system.runLoad({ ...bulk, ...compressed, kind: 'produce' })
  if (written === null) return {}
  const tls = { 'security.protocol': 'SSL', 'ssl.truststore.type': 'PEM', 'ssl.truststore.location': caFile }
  const kafkaSettings = { ...load.kafkaSettings, ...(cell.readsWithTls && tls) }
  const read = await system.runLoad({ ...bulk, kafkaSettings, kind: 'consume', uncountedReadings: 1 })
  return { ...loadFigures('write', written), ...loadFigures('read', read) }
}

async function measureRoundTrip(cell: z.infer<typeof roundTripSchema>, run: CaseRun): Promise<Figures> {
  const result = await run.system.runLoad(closedLoopLoad('round-trip', cell, run))
  if (result === null) return {}
  const { p50, p99, serverCpuMicroseconds } = requestFigures(result, 'endToEnd')
  return {
    endToEndP50Microseconds: p50,
    endToEndP99Microseconds: p99,
    endToEndMeanMicroseconds: result.latencies['endToEnd']!.mean,
    serverCpuMicrosecondsPerRecord: serverCpuMicroseconds,
  }
}

async function measureSingleRecords(cell: z.infer<typeof singleRecordsSchema>, run: CaseRun): Promise<Figures> {
  const { system, load } = run
  const written = await system.runLoad({
    ...closedLoopLoad('single-produce', cell, run),
    producerCount: cell.producerCount,
  })
  if (written === null) return {}
  await system.runLoad({ ...load, kind: 'consume', recordCount: written.writtenCount!, isOrdered: false })
  const { perSecond, p50, p99, serverCpuMicroseconds } = requestFigures(written, 'produce')
  return {
    writeRecordsPerSecond: perSecond,
    produceP50Microseconds: p50,
    produceP99Microseconds: p99,
    busyPercent: busyPercentOf((totalServerCpuSeconds(written) + written.cpuSeconds) / written.seconds),
    serverCpuMicrosecondsPerRecord: serverCpuMicroseconds,
  }
}

function closedLoopLoad(
  kind: SystemLoad['kind'],
  cell: { readonly warmUpSeconds: number; readonly measuredSeconds: number },
  { load, scale }: CaseRun,
): SystemLoad {
  return { ...load, kind, warmUpSeconds: cell.warmUpSeconds * scale, secondsMax: cell.measuredSeconds * scale }
}

async function measureTail(cell: z.infer<typeof tailSchema>, { system, load, scale }: CaseRun): Promise<Figures> {
  const { ratePerSecond, groupCount } = cell
  const recordsIn = (seconds: number): number => Math.ceil(seconds * scale * ratePerSecond)
  const warmUpCount = recordsIn(cell.warmUpSeconds)
  const paced = { ...load, ratePerSecond, warmUpCount, recordCount: warmUpCount + recordsIn(cell.measuredSeconds) }
  const settleMs = SETTLE_SECONDS * scale * MS_PER_SECOND
  await sleep(settleMs)
  const reader: SystemLoad = { ...paced, kind: 'timed-consume', groupCount }
  const figures = latencyFigures(await writeAndRead(system, { ...paced, kind: 'paced-produce' }, reader, settleMs))
  const { serverCores } = figures
  if (serverCores === undefined) return figures
  return { ...figures, serverCpuMicrosecondsPerRecord: (serverCores * MILLION) / ratePerSecond }
}
