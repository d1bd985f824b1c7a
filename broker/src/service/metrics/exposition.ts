/**
 * Formats metric values (readings) as Prometheus or OpenMetrics text, together with prom-client's process metrics.
 *
 * prom-client is loaded on the first request, so that it takes no memory in a broker that is never scraped.
 */
import { getHeapStatistics } from 'node:v8'
import type { Registry } from 'prom-client'
import type { Histogram } from '../../runtime/histogram.ts'
import { loadModule } from '../../runtime/load-module.ts'
import { ALL_METRICS, type MetricDescription } from './metric-table.ts'
import type { Reading } from './reading.ts'

export type MetricsFormat = 'prometheus' | 'openmetrics'

export interface MetricsText {
  readonly contentType: string
  readonly text: string
}

type PromClient = typeof import('prom-client')

/** A metric in the form that a prom-client registry expects. */
interface MetricFamily {
  readonly name: string
  readonly help: string
  readonly type: string
  readonly values: readonly Sample[]
}

interface Sample {
  /** Defaults to the metric's name; set for the parts of a histogram. */
  readonly metricName?: string
  readonly labels: Readonly<Record<string, string | number>>
  readonly value: number
}

/** Process metrics that are omitted, because collecting them visits every handle or open file. There may be 100,000. */
const OMITTED_METRICS = /^(nodejs_active_|process_open_fds$)/

const ALLOCATED_BYTES = {
  name: 'nodejs_heap_allocated_bytes_total',
  async get(): Promise<MetricFamily> {
    const values = [{ labels: {}, value: getHeapStatistics().total_allocated_bytes }]
    return { name: this.name, help: 'Bytes allocated on the heap, including collected ones.', type: 'counter', values }
  },
}

/** The prom-client module and its process metrics, which cover the whole process, even if it hosts several brokers. */
interface ProcessMetricsSource {
  readonly client: PromClient
  readonly registry: Registry
}

let loading: Promise<ProcessMetricsSource> | null = null

export async function formatMetrics(readings: Iterable<Reading>, format: MetricsFormat): Promise<MetricsText> {
  const { client, registry: processRegistry } = await processMetricsSource()
  const registry = new client.Registry()
  if (format === 'openmetrics') registry.setContentType(client.Registry.OPENMETRICS_CONTENT_TYPE as never)
  const byName = new Map(Array.from(ALL_METRICS.keys(), (name) => [name, [] as Reading[]]))
  for (const each of readings) {
    const metricReadings = byName.get(each.name)
    if (metricReadings === undefined) throw new Error(`the metric ${each.name} is not in the table`)
    metricReadings.push(each)
  }
  for (const [name, found] of byName) {
    if (found.length > 0) register(registry, samplesOf(name, ALL_METRICS.get(name)!, found))
  }
  // Register copies, because an OpenMetrics registry renames the counters that it is given.
  for (const samples of await processRegistry.getMetricsAsJSON()) register(registry, samples as unknown as MetricFamily)
  return { contentType: registry.contentType, text: await registry.metrics() }
}

/** Describes the process metrics, for the documentation. */
export async function processMetrics(): Promise<readonly Omit<MetricFamily, 'values'>[]> {
  const { registry } = await processMetricsSource()
  return (await registry.getMetricsAsJSON()) as unknown as MetricFamily[]
}

function processMetricsSource(): Promise<ProcessMetricsSource> {
  loading ??= loadClient().catch((error: unknown) => {
    loading = null
    throw error
  })
  return loading
}

async function loadClient(): Promise<ProcessMetricsSource> {
  const { default: client } = (await loadModule(() => import('prom-client'))) as unknown as {
    readonly default: PromClient
  }
  const registry = new client.Registry()
  client.collectDefaultMetrics({ register: registry })
  for (const { name } of registry.getMetricsAsArray()) if (OMITTED_METRICS.test(name)) registry.removeSingleMetric(name)
  registry.registerMetric(ALLOCATED_BYTES as never)
  return { client, registry }
}

function register(registry: Registry, samples: MetricFamily): void {
  const metric = { ...samples, get: async () => ({ ...samples, name: metric.name }) }
  registry.registerMetric(metric as never)
}

function samplesOf(name: string, { help, type }: MetricDescription, readings: readonly Reading[]): MetricFamily {
  const values = readings.flatMap(({ labels, value }) =>
    typeof value === 'number' ? [{ labels, value }] : bucketsOf(name, labels, value),
  )
  return { name, help, type, values }
}

function bucketsOf(name: string, labels: Reading['labels'], { bounds, counts, sum }: Histogram): Sample[] {
  let count = 0
  const buckets = Array.from(counts, (inBucket, index) => {
    count += inBucket
    return { metricName: `${name}_bucket`, labels: { ...labels, le: bounds[index] ?? '+Inf' }, value: count }
  })
  return [
    ...buckets,
    { metricName: `${name}_sum`, labels, value: sum },
    { metricName: `${name}_count`, labels, value: count },
  ]
}
