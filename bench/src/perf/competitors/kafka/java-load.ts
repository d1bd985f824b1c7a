/** Runs benchmark workloads ("loads") through Kafka's Java client, in the program bench/drivers/KafkaLoad.java. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Batching } from '../../clients/client.ts'
import { readProcessStats } from '../../host-usage/process-stats.ts'
import { DEFAULT_BATCHING, type LoadResult } from '../../load/job.ts'
import { LatencyHistogram, type LatencySummary } from '../../load/latency-histogram.ts'
import { type Measurement, Meter } from '../../load/meter.ts'
import { makePayloadPool } from '../../load/payload.ts'
import type { SystemLoad } from '../../systems/system.ts'
import { killedWithParent } from '../killed-with-parent.ts'
import { programCommand } from './client-programs.ts'

export interface JavaLoadOptions {
  readonly address: string
  /** Directory for the files that pass record values to the program and measured latencies back. */
  readonly directory: string
  readonly serverPids: Readonly<Record<string, number>>
  readonly signal: AbortSignal | undefined
}

/** The kinds of load that the program supports, and the latencies that each kind measures. */
const LATENCY_NAMES: Readonly<Partial<Record<SystemLoad['kind'], readonly string[]>>> = {
  produce: [],
  consume: [],
  'paced-produce': ['produce', 'sendDelay'],
  'timed-consume': ['endToEnd'],
  'single-produce': ['produce'],
  'round-trip': ['endToEnd'],
}
const CLIENT_PROCESS_NAME = 'client'

/** Returns null for an unsupported load. Rejects if a record is missing, repeated or out of order. */
export async function runJavaLoad(
  load: SystemLoad,
  { address, directory, serverPids, signal }: JavaLoadOptions,
): Promise<LoadResult | null> {
  const latencyNames = LATENCY_NAMES[load.kind]
  if (latencyNames === undefined) return null
  const isWriter = writes(load)
  const prefix = join(directory, `${load.topic}-${load.kind}-`)
  const valuesPath = `${prefix}values`
  if (isWriter) await writeFile(valuesPath, (await makePayloadPool(load.valueBytes, load.valueKind)).joined())
  const settings = clientSettings(load)
  const target = { 'client.bootstrap.servers': address }
  const args = { ...loadArguments(load), values: valuesPath, latencies: prefix, ...target, ...settings }
  const { command, env } = await programCommand('java', 'load')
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
  if (status !== 0 || result === null)
    throw new Error(`${load.kind} through the Java client exited with status ${status}`)
  const latencies: Record<string, LatencySummary> = {}
  for (const name of latencyNames) latencies[name] = await readAndDeleteLatencies(`${prefix}${name}`)
  if (isWriter) await rm(valuesPath)
  return { ...result, latencies }
}

function writes({ kind }: SystemLoad): boolean {
  return kind.endsWith('produce') || kind === 'round-trip'
}

/** The settings of the load's producers and consumers, as arguments of the program. */
export function clientSettings(load: SystemLoad): Record<string, string | number | boolean> {
  const { kafkaSettings, batching = DEFAULT_BATCHING } = load
  const settings = kafkaSettings ?? (writes(load) ? producerSettings(batching) : CONSUMER_SETTINGS)
  return Object.fromEntries(Object.entries(settings).map(([name, value]) => [`client.${name}`, value]))
}

/** The program's arguments for a load. */
function loadArguments(load: SystemLoad): Record<string, string | number | boolean> {
  const { kind, topic, partitionCount, valueBytes, recordCount, warmUpCount = 0, placement = 'in-turn' } = load
  const { secondsMax = Number.MAX_SAFE_INTEGER / 1e9, ratePerSecond = 1, uncountedReadings = 0 } = load
  const { warmUpSeconds = 0, producerCount = 1, writerCount = 1, groupCount = 0, keyCount = 0, isOrdered = true } = load
  return {
    warmUpSeconds,
    producerCount,
    writerCount,
    groupCount,
    keyCount,
    isOrdered,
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
const CONSUMER_SETTINGS = { 'enable.auto.commit': false, 'auto.offset.reset': 'earliest' }

function producerSettings(batching: Batching): Record<string, string | number | boolean> {
  return {
    acks: 'all',
    'enable.idempotence': true,
    'batch.size': batching.batchBytesMax,
    'linger.ms': batching.lingerMs,
    'max.in.flight.requests.per.connection': batching.inFlightMax,
    'compression.type': batching.compression,
    'max.request.size': REQUEST_BYTES_MAX,
    'buffer.memory': BUFFER_BYTES_MAX,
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
