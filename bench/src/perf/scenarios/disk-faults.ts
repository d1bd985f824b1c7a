/**
 * The scenario `disk-faults`: records are written at a fixed rate, and groups commit offsets, while the syncs of one
 * broker first hang and later are slow. That broker is the active controller each time, which is the worst choice.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { HANG_MS, SyncDelays } from '@stratalog/broker/testing'
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { createProducer, type Producer } from '@stratalog/producer'
import type { DevCluster } from 'stratalog'
import { z } from 'zod'
import { percentile } from '../results/statistics.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { defineScenario, MS_PER_SECOND, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  partitionCount: positiveInteger,
  ratePerSecond: positiveInteger,
  slowSyncMs: positiveInteger,
  measuredSeconds: positiveInteger,
})

type Parameters = z.infer<typeof parametersSchema>

const TOPIC = 'disk-faults'
/** The time before a latency is measured: for the warm-up, and for the cluster to react to a slow disk. */
const SETTLE_MS = 10_000
const HANG_DURATION_MS = 8000
const COMMIT_PAUSE_MS = 200
const POLL_MS = 500
const VALUE = Buffer.alloc(100)
const MICROSECONDS_PER_MS = 1000

export const diskFaultsScenario = defineScenario(parametersSchema, async (parameters, context) => {
  await using delays = await SyncDelays.install()
  return await runEachContender(context, async ({ system }) => {
    await system.createTopic({ name: TOPIC, partitionCount: parameters.partitionCount })
    const cluster = stratalogCluster(system)
    await using client = createClient({ bootstrap: cluster.bootstrap, logger: SILENT_LOGGER })
    await using producer = createProducer(client, { lingerMs: 0 })
    const measuredMs = parameters.measuredSeconds * context.scale * MS_PER_SECOND
    return await new DiskFaultTurn({ cluster, client, producer, delays }, parameters).measure(measuredMs)
  })
})

interface Parts {
  readonly cluster: DevCluster
  readonly client: Client
  readonly producer: Producer
  readonly delays: SyncDelays
}

class DiskFaultTurn {
  readonly #parts: Parts
  readonly #parameters: Parameters

  constructor(parts: Parts, parameters: Parameters) {
    this.#parts = parts
    this.#parameters = parameters
  }

  async measure(measuredMs: number): Promise<ContenderSample[]> {
    const { slowSyncMs } = this.#parameters
    await this.#load(SETTLE_MS)
    const [hung, metadataChangeMilliseconds] = await this.#withDelay(HANG_MS, () =>
      Promise.all([this.#load(HANG_DURATION_MS), this.#timeMetadataChange()]),
    )
    // The healthy case comes this late because a new cluster is slower, which would flatter the ratio.
    await this.#load(SETTLE_MS)
    const healthy = await this.#load(measuredMs)
    const [onset, slow] = await this.#withDelay(slowSyncMs, async () => [
      await this.#load(SETTLE_MS),
      await this.#load(measuredMs),
    ])
    const p99RatioToHealthy = slow.worstPartitionP99Microseconds / healthy.worstPartitionP99Microseconds
    return [
      { cell: 'healthy', figures: healthy },
      { cell: 'slow syncs, first 10 s', figures: onset },
      { cell: 'slow syncs, after 10 s', figures: { ...slow, p99RatioToHealthy } },
      { cell: 'syncs hang', figures: { ...hung, metadataChangeMilliseconds } },
    ]
  }

  /** Runs `measure` while the active controller's syncs are delayed, and waits until every broker leads again. */
  async #withDelay<const Result>(delayMs: number, measure: () => Promise<Result>): Promise<Result> {
    const { cluster, client, delays } = this.#parts
    const { pid } = cluster.broker((await client.admin.describeCluster()).controllerId!)
    await delays.set(pid, delayMs)
    const result = await measure().finally(() => delays.set(pid, 0))
    for (;;) {
      const partitions = await client.admin.describePartitions({ topics: [TOPIC] })
      if (partitions.every(({ leaderId, replicas }) => leaderId === replicas[0]?.brokerId)) return result
      await this.#load(POLL_MS)
    }
  }

  async #load(durationMs: number) {
    const { partitionCount } = this.#parameters
    const endMs = performance.now() + durationMs
    const commits = Array.from({ length: partitionCount }, (_, index) => this.#longestCommitMs(`group-${index}`, endMs))
    const [latenciesMs, commitsMs] = await Promise.all([this.#write(durationMs), Promise.all(commits)])
    const microsecondsAt = (values: readonly number[], fraction: number): number =>
      percentile(values, fraction) * MICROSECONDS_PER_MS
    return {
      produceP50Microseconds: microsecondsAt(latenciesMs.flat(), 0.5),
      produceP99Microseconds: microsecondsAt(latenciesMs.flat(), 0.99),
      worstPartitionP99Microseconds: Math.max(...latenciesMs.map((each) => microsecondsAt(each, 0.99))),
      longestWriteMilliseconds: percentile(latenciesMs.flat(), 1),
      longestCommitMilliseconds: Math.max(...commitsMs),
    }
  }

  /** Returns the latencies of each partition, from the time at which each record was due. */
  async #write(durationMs: number): Promise<number[][]> {
    const { partitionCount, ratePerSecond } = this.#parameters
    const latenciesMs = Array.from({ length: partitionCount }, (): number[] => [])
    const writes: Promise<unknown>[] = []
    const startMs = performance.now()
    for (let index = 0; index < (durationMs * ratePerSecond) / MS_PER_SECOND; index++) {
      const dueMs = startMs + (index * MS_PER_SECOND) / ratePerSecond
      while (performance.now() < dueMs) await sleep(1)
      const partition = index % partitionCount
      const sent = this.#parts.producer.send({ topic: TOPIC, partition, value: VALUE })
      writes.push(sent.then(() => latenciesMs[partition]!.push(performance.now() - dueMs)))
    }
    await Promise.all(writes)
    return latenciesMs
  }

  async #longestCommitMs(groupId: string, endMs: number): Promise<number> {
    let longestMs = 0
    while (performance.now() < endMs) {
      const startMs = performance.now()
      const [result] = await this.#parts.client.admin.commitOffsets(groupId, [
        { topic: TOPIC, partition: 0, offset: 0 },
      ])
      if (result?.error) throw result.error
      longestMs = Math.max(longestMs, performance.now() - startMs)
      await sleep(COMMIT_PAUSE_MS)
    }
    return longestMs
  }

  async #timeMetadataChange(): Promise<number> {
    const startMs = performance.now()
    await this.#parts.client.admin.createTopic({ name: `${TOPIC}-created`, partitionCount: 1 })
    return performance.now() - startMs
  }
}
