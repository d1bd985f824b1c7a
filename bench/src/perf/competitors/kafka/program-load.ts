/**
 * Runs benchmark workloads ("loads") through Kafka's Java client and through librdkafka's Python package. Each runs in
 * a separate client program from bench/drivers.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Batching } from '../../clients/client.ts'
import { tlsFilesIn } from '../../cluster/tls-files.ts'
import { readProcessStats } from '../../host-usage/process-stats.ts'
import { DEFAULT_BATCHING, type LoadResult } from '../../load/job.ts'
import { LatencyHistogram, type LatencySummary } from '../../load/latency-histogram.ts'
import { type Measurement, Meter } from '../../load/meter.ts'
import { makePayloadPool } from '../../load/payload.ts'
import type { SystemLoad } from '../../systems/system.ts'
import { killedWithParent } from '../killed-with-parent.ts'
import { type ClientProgram, programCommand } from './client-programs.ts'

export interface ProgramLoadOptions {
  readonly address: string
  /** Directory for the files that pass record values to the program and measured latencies back. */
  readonly directory: string
  readonly serverPids: Readonly<Record<string, number>>
  readonly signal: AbortSignal | undefined
  /** Whether to connect with TLS. The CA certificate is then read from `directory`. */
  readonly usesTls: boolean
}

/** The kinds of load that each client supports, and the latencies that each kind measures. */
const LATENCY_NAMES: Readonly<Record<ClientProgram, Readonly<Partial<Record<SystemLoad['kind'], readonly string[]>>>>> =
  {
    java: {
      produce: [],
      consume: [],
      'paced-produce': ['produce', 'sendDelay'],
      'timed-consume': ['endToEnd'],
      'single-produce': ['produce'],
      'round-trip': ['endToEnd'],
      'queue-put': [],
      'queue-take': [],
      'queue-work': [],
      'commit-offsets': ['commit'],
      transactions: ['transaction'],
    },
    librdkafka: { produce: [], consume: [] },
  }
const CLIENT_PROCESS_NAME = 'client'
/** Batching for queue loads, with Kafka's default linger. Without linger, every second job is synced separately. */
const QUEUE_BATCHING: Batching = { ...DEFAULT_BATCHING, lingerMs: 5 }

/** Returns null for an unsupported load. Rejects if a record is missing, repeated or out of order. */
export async function runProgramLoad(
  program: ClientProgram,
  load: SystemLoad,
  { address, directory, serverPids, signal, usesTls }: ProgramLoadOptions,
): Promise<LoadResult | null> {
  const latencyNames = LATENCY_NAMES[program][load.kind]
  if (latencyNames === undefined || (load.writerCount ?? 1) > 1 || (load.keyCount ?? 0) > 0) return null
  const isWriter = writes(load)
  const prefix = join(directory, `${load.topic}-${load.kind}-`)
  const valuesPath = `${prefix}values`
  if (isWriter) await writeFile(valuesPath, (await makePayloadPool(load.valueBytes, load.valueKind)).joined())
  const programName = programNameOf(load)
  const settings = clientSettings(program, load)
  const target = { 'client.bootstrap.servers': address, ...(usesTls ? tlsSettings(directory) : {}) }
  const args = { ...loadArguments(load), values: valuesPath, latencies: prefix, ...target, ...settings }
  const { command, env } = await programCommand(program, programName)
  const [file, ...commandArgs] = [...command, ...Object.entries(args).map(([name, value]) => `${name}=${value}`)]
  const child = spawn(...killedWithParent(file!, commandArgs), {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { ...process.env, ...env },
    ...(signal && { signal }),
  })
  const exit = once(child, 'exit')
  // Prevents an unhandled rejection, because `exit` is awaited only after the last line of output.
  exit.catch(() => {})
  const meter = new Meter({ ...serverPids, [CLIENT_PROCESS_NAME]: child.pid ?? Number.NaN })
  let result: Omit<LoadResult, 'latencies'> | null = null
  for await (const line of createInterface(child.stdout)) {
    if (line === 'measuring') meter.start()
    else if (line.startsWith('done ')) {
      result = parseResultLine(line, load.valueBytes, meter.read(), child.pid)
      // The program exits when its input is closed. It must still be running when its CPU time is read above.
      child.stdin.end()
    }
  }
  const [status] = await exit
  if (status !== 0 || result === null) throw new Error(`${load.kind} through ${program} exited with status ${status}`)
  const latencies: Record<string, LatencySummary> = {}
  for (const name of latencyNames) latencies[name] = await readAndDeleteLatencies(`${prefix}${name}`)
  if (isWriter) await rm(valuesPath)
  return { ...result, latencies }
}

function writes({ kind }: SystemLoad): boolean {
  return kind.endsWith('produce') || kind === 'round-trip' || kind === 'queue-put' || kind === 'transactions'
}

/** The settings of the load's producers and consumers, as arguments of the program. */
export function clientSettings(program: ClientProgram, load: SystemLoad): Record<string, string | number | boolean> {
  const { kafkaSettings, batching, workQueue } = load
  if (kafkaSettings !== undefined) {
    return Object.fromEntries(Object.entries(kafkaSettings).map(([name, value]) => [`client.${name}`, value]))
  }
  if (!writes(load)) return programNameOf(load) === 'load' ? consumerSettings(program) : {}
  return producerSettings(program, batching ?? (workQueue === undefined ? DEFAULT_BATCHING : QUEUE_BATCHING))
}

function programNameOf({ workQueue, commits, transactions }: SystemLoad): string {
  if (transactions !== undefined) return 'transactionLoad'
  if (commits !== undefined) return 'commits'
  return workQueue === undefined ? 'load' : 'queue'
}

/**
 * The program's arguments for a load. `lanes` is the number of concurrent calls or jobs, and `uncountedReadings` is the
 * number of warm-up passes over the topic.
 */
function loadArguments(load: SystemLoad): Record<string, string | number | boolean> {
  const { kind, topic, partitionCount, valueBytes, recordCount, warmUpCount = 0, placement = 'in-turn' } = load
  const { secondsMax = Number.MAX_SAFE_INTEGER / 1e9, ratePerSecond = 1, uncountedReadings = 0 } = load
  const { firstRecord = 0, workQueue, commits, transactions } = load
  const { warmUpSeconds = 0, producerCount = 1, groupCount = 0, isOrdered = true } = load
  return {
    warmUpSeconds,
    producerCount,
    groupCount,
    isOrdered,
    ...commits,
    ...transactions,
    ...(workQueue && { firstRecord, lanes: workQueue.lanes, warmUpSeconds: workQueue.warmUpSeconds }),
    kind,
    topic,
    partitionCount,
    valueBytes,
    recordCount,
    warmUpCount,
    placement,
    secondsMax,
    ratePerSecond,
    uncountedReadings,
  }
}

/** Maximum request size: large enough for one batch per partition of a broker. */
const REQUEST_BYTES_MAX = 8 * 1024 * 1024
const BUFFER_BYTES_MAX = 64 * 1024 * 1024

/** Producer settings. Both libraries use the same names for most of them. */
export function producerSettings(
  program: ClientProgram,
  batching: Batching,
): Record<string, string | number | boolean> {
  const { batchBytesMax, lingerMs, inFlightMax, compression } = batching
  return {
    'client.acks': 'all',
    'client.enable.idempotence': true,
    'client.batch.size': batchBytesMax,
    'client.linger.ms': lingerMs,
    'client.max.in.flight.requests.per.connection': inFlightMax,
    'client.compression.type': compression,
    ...(program === 'java'
      ? { 'client.max.request.size': REQUEST_BYTES_MAX, 'client.buffer.memory': BUFFER_BYTES_MAX }
      : {
          'client.message.max.bytes': REQUEST_BYTES_MAX,
          'client.batch.num.messages': 1_000_000,
          'client.queue.buffering.max.messages': 1_000_000,
          'client.queue.buffering.max.kbytes': BUFFER_BYTES_MAX / 1024,
        }),
  }
}

/** Consumer settings. By default, both libraries fetch at most 1 MiB per partition and request. */
function consumerSettings(program: ClientProgram): Record<string, string | boolean> {
  const common = { 'client.enable.auto.commit': false, 'client.auto.offset.reset': 'earliest' }
  if (program === 'java') return common
  // librdkafka requires a group even with manual assignment. By default it stops fetching for a second whenever it has
  // buffered 64 MiB, so the rate would reflect those pauses, not the brokers' throughput.
  return { ...common, 'client.group.id': 'bench', 'client.fetch.queue.backoff.ms': '10' }
}

function tlsSettings(directory: string): Record<string, string> {
  return {
    'client.security.protocol': 'SSL',
    'client.ssl.truststore.type': 'PEM',
    'client.ssl.truststore.location': tlsFilesIn(directory).ca,
  }
}

function parseResultLine(
  line: string,
  bytesPerValue: number,
  { serverCpuSeconds }: Measurement,
  pid: number | undefined,
): Omit<LoadResult, 'latencies'> {
  const [records = Number.NaN, writtenCount = Number.NaN, seconds = Number.NaN] = line.split(' ').slice(1).map(Number)
  const { [CLIENT_PROCESS_NAME]: cpuSeconds = Number.NaN, ...servers } = serverCpuSeconds
  const { peakRssBytes } = readProcessStats(pid ?? Number.NaN)
  const valueBytes = records * bytesPerValue
  return { records, writtenCount, seconds, valueBytes, cpuSeconds, peakRssBytes, serverCpuSeconds: servers }
}

async function readAndDeleteLatencies(path: string): Promise<LatencySummary> {
  const bytes = await readFile(path)
  await rm(path)
  const histogram = new LatencyHistogram()
  for (let at = 0; at < bytes.length; at += Float64Array.BYTES_PER_ELEMENT) histogram.record(bytes.readDoubleLE(at))
  return histogram.summary()
}
