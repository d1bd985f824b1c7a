/**
 * The scenario `soak`, for Stratalog only: all features at once, with short expiry times, client churn, bursts and
 * restarts. It samples each process sixty times, and compares the last quarter of the run with the second.
 *
 * Broker 1 keeps running, so that a restart cannot hide a leak. The others restart in turn.
 */
import { spawn } from 'node:child_process'
import { extname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { z } from 'zod'
import { inScratchDirectory } from '../cluster/scratch-directory.ts'
import { killedWithParent } from '../competitors/killed-with-parent.ts'
import { readCpuWaitSeconds, readProcessStats } from '../host-usage/process-stats.ts'
import type { FigureName } from '../results/figures.ts'
import { percentile } from '../results/statistics.ts'
import { soakTopics } from '../soak/activities.ts'
import { descriptorCount, fileCount, HeapProbes } from '../soak/resources.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { PARTITION_COUNT, TOPIC } from '../tables/page-views.ts'
import { startWriter } from '../tables/writer-process.ts'
import { defineScenario, MEBIBYTE, MS_PER_SECOND, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender, type Turn } from './turns.ts'

const parametersSchema = z.strictObject({ minutes: positiveInteger, memoryLimitMebibytes: positiveInteger })

const EXTENSION = extname(import.meta.url)
const CLIENTS = fileURLToPath(new URL(`../soak/clients-main${EXTENSION}`, import.meta.url))
const CONDITIONS = EXTENSION === '.ts' ? ['--conditions=typescript-source'] : []
const SLICE_COUNT = 60
const SLICES_PER_RESTART = 3
const SLICES_PER_EXPIRY = 2
const EXPIRY_SETTINGS = [
  'producer.id.expiration.ms',
  'transactional.id.expiration.ms',
  'offsets.retention.ms',
  'retention.deleted.topics.ms',
]
/** The figure that compares the quarters of each series. */
const RATIOS = {
  'heap, MiB': 'soakHeapRatio',
  descriptors: 'soakDescriptorRatio',
  files: 'soakFileRatio',
  'restart, s': 'soakRestartRatio',
} as const satisfies Record<string, FigureName>

/** What was measured of one process: in each series, a value or null for every slice. */
export interface ProcessHistory {
  peakRssBytes: number
  readonly series: Record<keyof typeof RATIOS, (number | null)[]>
}

interface Soak {
  readonly sliceMs: number
  readonly probes: HeapProbes
  readonly onProgress: (line: string) => void
}

export const soakScenario = defineScenario(parametersSchema, ({ minutes, memoryLimitMebibytes }, context) =>
  inScratchDirectory(context.outDirectory, (directory) => {
    const sliceMs = Math.ceil((minutes * 60 * MS_PER_SECOND * context.scale) / SLICE_COUNT)
    const probes = new HeapProbes(directory, sliceMs)
    const brokerSettings = {
      ...Object.fromEntries(EXPIRY_SETTINGS.map((name) => [name, String(SLICES_PER_EXPIRY * sliceMs)])),
      'memory.limit.bytes': String(memoryLimitMebibytes * MEBIBYTE),
      'retention.check.ms': String(Math.ceil(sliceMs / 6)),
      ...context.brokerSettings,
    }
    const nodeFlags = [...context.nodeFlags, ...probes.nodeFlags]
    const soak = { sliceMs, probes, onProgress: context.onProgress }
    return runEachContender({ ...context, brokerSettings, nodeFlags, repeats: 0 }, (turn) => run(turn, soak), {
      tiering: {},
    })
  }),
)

async function run(turn: Turn, soak: Soak): Promise<ContenderSample[]> {
  const { system, directory } = turn
  const { sliceMs, probes } = soak
  const { bootstrap } = stratalogCluster(system)
  const expiryMs = SLICES_PER_EXPIRY * sliceMs
  for (const topic of soakTopics(expiryMs)) await system.createTopic(topic)
  const configs = {
    'retention.ms': String(2 * expiryMs),
    'segment.ms': String(sliceMs),
    'table.location': join(directory, 'table'),
    'table.commit.interval.ms': '5000',
    'table.snapshot.retention.ms': String(expiryMs),
    'table.retention.ms': String(2 * expiryMs),
  }
  await system.createTopic({ name: TOPIC, partitionCount: PARTITION_COUNT, configs })
  await using writer = startWriter({ bootstrap, threadCount: 1, nodeFlags: probes.nodeFlags })
  const args = [...CONDITIONS, ...probes.nodeFlags, CLIENTS, bootstrap, String(2 * expiryMs)]
  const clients = spawn(...killedWithParent(process.execPath, args), { stdio: ['ignore', 'ignore', 'inherit'] })
  try {
    const histories = await watch(turn, soak, { clients: clients.pid!, 'table writer': writer.pid })
    if (writer.countOf('table-committed') < SLICE_COUNT / 4) throw new Error('the table writer has stalled')
    return [...histories].map(([name, history]) => soakSample(name, history))
  } finally {
    clients.kill()
  }
}

async function watch(turn: Turn, soak: Soak, others: Record<string, number>): Promise<Map<string, ProcessHistory>> {
  const cluster = stratalogCluster(turn.system)
  const histories = new Map<string, ProcessHistory>()
  const startMs = performance.now()
  for (let slice = 0; slice < SLICE_COUNT; slice++) {
    soak.onProgress(`  sample ${slice + 1} of ${SLICE_COUNT}`)
    await sleep(Math.max(0, startMs + (slice + 1) * soak.sliceMs - performance.now()))
    for (const [name, pid] of Object.entries({ ...turn.system.pids(), ...others })) {
      const { peakRssBytes } = readProcessStats(pid)
      if (Number.isNaN(peakRssBytes)) throw new Error(`a process has ended: ${name}`)
      const history = histories.get(name) ?? newHistory()
      histories.set(name, history)
      history.peakRssBytes = Math.max(history.peakRssBytes, peakRssBytes)
      history.series['heap, MiB'][slice] = soak.probes.mebibytesOf(pid)
      history.series.descriptors[slice] = descriptorCount(pid)
      const subdirectory = name === 'table writer' ? 'table' : name.replace(' ', '-')
      history.series.files[slice] = fileCount(join(turn.directory, subdirectory)) || null
    }
    if (slice % SLICES_PER_RESTART !== 1) continue
    const brokerId = 2 + (slice % 2)
    await cluster.broker(brokerId).stop()
    const stoppedMs = performance.now()
    await cluster.restart(brokerId)
    const name = `broker ${brokerId}`
    // The wait for a CPU depends on what the clients are doing, and varies more than all the rest.
    const seconds = (performance.now() - stoppedMs) / MS_PER_SECOND - readCpuWaitSeconds(turn.system.pids()[name]!)
    histories.get(name)!.series['restart, s'][slice] = seconds
  }
  return histories
}

export function newHistory(): ProcessHistory {
  const empty = (): null[] => Array.from({ length: SLICE_COUNT }, () => null)
  return {
    peakRssBytes: 0,
    series: { 'heap, MiB': empty(), descriptors: empty(), files: empty(), 'restart, s': empty() },
  }
}

/** Each ratio is that of the medians of the last and the second quarter. */
export function soakSample(cell: string, { peakRssBytes, series }: ProcessHistory): ContenderSample {
  const ratios = Object.entries(series).flatMap(([name, values]) => {
    const [second = [], last = []] = [1, 3].map((quarter) =>
      values.slice((quarter * SLICE_COUNT) / 4, ((quarter + 1) * SLICE_COUNT) / 4).filter((value) => value !== null),
    )
    if (second.length === 0 || last.length === 0) return []
    return [[RATIOS[name as keyof typeof RATIOS], percentile(last, 0.5) / percentile(second, 0.5)]]
  })
  return { cell, figures: { soakPeakRssMebibytes: peakRssBytes / MEBIBYTE, ...Object.fromEntries(ratios) }, series }
}
