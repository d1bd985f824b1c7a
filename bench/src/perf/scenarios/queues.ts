/** The scenario `queues`, for Stratalog only: calls beside BullMQ on one broker, and a flood of one key on several. */
import { ok } from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, createClient } from '@stratalog/client'
import { createQueue, type Job, type Queue, type QueueOptions } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { z } from 'zod'
import { importCompetitorPackage } from '../competitors/install-directory.ts'
import { percentile } from '../results/statistics.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { type CrashableSystem, isReplicated } from '../systems/system.ts'
import { requireCrashable } from './crashes.ts'
import { startRedis } from './features.ts'
import { defineScenario, MEBIBYTE, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  putCount: positiveInteger,
  keyCount: positiveInteger,
  floodCount: positiveInteger,
  retryCount: positiveInteger,
})

/** A queue of either system. */
interface Calls {
  put(options: { readonly id?: string; readonly delayMs?: number }): Promise<unknown>
  getJob(id: string): Promise<unknown>
  close(): Promise<void>
}

interface BullQueue extends Omit<Calls, 'put'> {
  add(name: string, data: unknown, options: object): Promise<unknown>
}

const VALUE = { url: 'https://example.org/hooks/orders', event: 'order.created', order: 4711, cents: 1999 }
const CALLS_IN_FLIGHT = 100
const LOOKUP_COUNT = 2000
const BATCH_COUNT = 1000
const JOBS_PER_KEY = 3
const DAY_MS = 24 * 3_600_000
const PROBE_COUNT = 500
const PROBE_INTERVAL_MS = 20
const FAILOVER_WAIT_MS = 10_000

export const queuesScenario = defineScenario(parametersSchema, (counts, context) =>
  runEachContender(
    { ...context, brokerSettings: { 'memory.limit.bytes': String(512 * MEBIBYTE), ...context.brokerSettings } },
    async ({ contender, system, directory }) => {
      const scaled = (count: number): number => Math.ceil(count * context.scale)
      await using client = createClient({ bootstrap: stratalogCluster(system).bootstrap })
      if (isReplicated(contender.durabilityClass))
        return await measureFlood(client, requireCrashable(system), scaled(counts.floodCount))
      return [
        ...(await measureCalls(client, directory, scaled(counts.putCount))),
        ...(await measureManyKeys(client, scaled(counts.keyCount))),
        await measureRetries(client, scaled(counts.retryCount)),
      ]
    },
  ),
)

function ratio(cell: string, ms: number, peerMs: number): ContenderSample {
  return { cell, figures: { featureTimeRatio: ms / peerMs, featureMilliseconds: ms } }
}

/** Returns the elapsed ms. */
async function timeCalls(count: number, inFlight: number, call: (index: number) => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  let next = 0
  const caller = async (): Promise<void> => {
    while (next < count) await call(next++)
  }
  await Promise.all(Array.from({ length: inFlight }, caller))
  return performance.now() - startMs
}

async function measureCalls(client: Client, directory: string, count: number): Promise<ContenderSample[]> {
  using redis = await startRedis(directory, '--appendonly', 'yes', '--appendfsync', 'always')
  const bullmq = await importCompetitorPackage<{ Queue: new (name: string, options: object) => BullQueue }>('bullmq')
  const ours = (name: string): Calls => {
    const queue = createQueue(client, name)
    return { put: (options) => queue.put(VALUE, options), getJob: (id) => queue.getJob(id), close: () => queue.close() }
  }
  const theirs = (name: string): Calls => {
    const queue = new bullmq.Queue(name, { connection: { url: `redis://${redis.address}` } })
    const put: Calls['put'] = ({ id, delayMs }) => queue.add('job', VALUE, { jobId: id, delay: delayMs })
    return { put, getJob: (id) => queue.getJob(id), close: () => queue.close() }
  }
  const timesOf = async (open: typeof ours, name: string, putCount: number): Promise<Record<string, number>> => {
    const [ids, delays] = [open(`${name}-ids`), open(`${name}-delays`)]
    const putWithIds = (prefix: string, total: number, inFlight: number): Promise<number> =>
      timeCalls(total, inFlight, (index) => ids.put({ id: prefix + index }))
    const find = (total: number): Promise<number> =>
      timeCalls(total, 1, async (index) => ok(await ids.getJob(`a${(index * 7919) % putCount}`)))
    const times: Record<string, number> = {
      'puts with ids': await putWithIds('a', putCount, CALLS_IN_FLIGHT),
      'puts with delays': await timeCalls(putCount, CALLS_IN_FLIGHT, () => delays.put({ delayMs: 3_600_000 })),
      'puts with ids, one at a time': await putWithIds('b', putCount / 30, 1),
      'first getJob': await find(1),
      getJob: await find(LOOKUP_COUNT),
    }
    await putWithIds('c', 9 * putCount, CALLS_IN_FLIGHT)
    times['first getJob, tenfold backlog'] = await find(1)
    times['getJob, tenfold backlog'] = await find(LOOKUP_COUNT)
    await Promise.all([ids.close(), delays.close()])
    return times
  }
  for (const open of [ours, theirs]) await timesOf(open, 'warm-up', Math.ceil(count / 30))
  const [times, peerTimes] = [await timesOf(ours, 'calls', count), await timesOf(theirs, 'calls', count)]
  return Object.entries(times).map(([name, ms]) => ratio(`${name} / BullMQ`, ms, peerTimes[name]!))
}

async function fill(client: Client, queue: Queue, count: number, keyAt: (index: number) => string): Promise<void> {
  await queue.stats()
  await using producer = createProducer(client)
  const value = JSON.stringify(VALUE)
  for (let start = 0; start < count; start += BATCH_COUNT) {
    const length = Math.min(BATCH_COUNT, count - start)
    await producer.sendBatch(
      Array.from({ length }, (_, index) => ({ topic: queue.name, key: keyAt(start + index), value })),
    )
  }
}

/** Handles `count` jobs, and returns the elapsed ms. */
async function timeJobs(queue: Queue, count: number, handle?: (job: Job<unknown>) => Promise<void>): Promise<number> {
  const stop = new AbortController()
  const startMs = performance.now()
  let handledCount = 0
  const handler = async (job: Job<unknown>): Promise<void> => {
    await handle?.(job)
    if (++handledCount === count) stop.abort()
  }
  await queue.run({ concurrency: 200, signal: stop.signal, handler })
  return performance.now() - startMs
}

async function measureManyKeys(client: Client, keyCount: number): Promise<ContenderSample[]> {
  const jobCount = JOBS_PER_KEY * keyCount
  const drain = async (
    name: string,
    options: QueueOptions<unknown>,
    keyAt: (index: number) => number,
  ): Promise<number> => {
    await using queue = createQueue(client, name, options)
    await fill(client, queue, jobCount, (index) => `tenant-${keyAt(index)}`)
    return await timeJobs(queue, jobCount)
  }
  const fair = { order: 'fair', perKey: { concurrency: 4 } } as const
  const mixed = (index: number): number => index % keyCount
  await drain('warm-up', {}, mixed)
  const plainMs = await drain('plain', {}, mixed)
  return [
    ratio('fair order, keys mixed / plain queue', await drain('mixed', fair, mixed), plainMs),
    ratio(
      'fair order, key after key / plain queue',
      await drain('sorted', fair, (index) => Math.floor(index / JOBS_PER_KEY)),
      plainMs,
    ),
  ]
}

async function measureRetries(client: Client, retryCount: number): Promise<ContenderSample> {
  await using queue = createQueue(client, 'retries')
  const drain = async (count: number, handle?: (job: Job<unknown>) => Promise<void>): Promise<number> => {
    await fill(client, queue, count, (index) => `tenant-${index}`)
    return await timeJobs(queue, count, handle)
  }
  const measuredCount = Math.ceil(retryCount / 3)
  const plainMs = await drain(measuredCount)
  await drain(retryCount, (job) => job.retry({ delayMs: DAY_MS }))
  return ratio('beside pending retries / plain queue', await drain(measuredCount), plainMs)
}

async function measureFlood(client: Client, system: CrashableSystem, floodCount: number): Promise<ContenderSample[]> {
  const samples: ContenderSample[] = []
  for (const order of ['fair', 'key'] as const) {
    await using queue = createQueue(client, order, order === 'fair' ? { order, perKey: { concurrency: 4 } } : { order })
    const waits = new Map<unknown, () => void>()
    const stop = new AbortController()
    const running = queue.run({
      concurrency: 8,
      signal: stop.signal,
      handler: ({ key, value }) => (key === 'flood' ? sleep(5) : waits.get(value)?.()),
    })
    await fill(client, queue, floodCount, () => 'flood')
    const probe = async (): Promise<number> => {
      const [id, startMs] = [waits.size, performance.now()]
      await Promise.all([
        new Promise<void>((resolve) => waits.set(id, resolve)),
        queue.put(id, { key: `tenant-${id}` }),
      ])
      return performance.now() - startMs
    }
    const measure = async (cell: string, firstMs: number): Promise<void> => {
      const probes: Promise<number>[] = []
      for (; probes.length < PROBE_COUNT; await sleep(PROBE_INTERVAL_MS)) probes.push(probe())
      const timesMs = await Promise.all(probes)
      const figures = {
        jobFirstMilliseconds: firstMs,
        jobP50Milliseconds: percentile(timesMs, 0.5),
        jobP99Milliseconds: percentile(timesMs, 0.99),
      }
      samples.push({ cell: `${order} order, ${cell}`, figures })
    }
    await measure('after the flood', await probe())
    const { brokerId } = await client.groups.findCoordinator(order, {})
    const coordinator = Object.keys(system.pids()).find((name) => name.endsWith(String(brokerId)))!
    await system.kill(coordinator)
    const [firstMs] = await Promise.all([probe(), sleep(FAILOVER_WAIT_MS)])
    await measure('10 s after kill -9 of the coordinator', firstMs)
    stop.abort()
    await running
    await system.restart(coordinator)
    await system.untilReplicated?.(order)
  }
  return samples
}
