/**
 * The scenario `compaction`: a topic of one partition and three replicas gets many updates of few keys and is compacted
 * at the same time, while a reader reads it repeatedly, brokers are killed and leaderships move.
 *
 * In the end every replica must have the last update of every key at its acknowledged offset, deleted keys must not
 * come back, and all replicas must have the same batches at the same offsets.
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '@stratalog/client'
import type { DevCluster } from 'stratalog'
import { z } from 'zod'
import { withRetries } from '../../with-retries.ts'
import { waitForPartitions } from '../cluster/partition-health.ts'
import { createTopic } from '../cluster/topics.ts'
import { type CompactedReplica, readCompactedReplica } from '../compaction/compacted-replica.ts'
import { type KeyUpdate, KeyWriter } from '../compaction/key-writer.ts'
import { LiveReader } from '../compaction/live-reader.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { defineScenario, MEBIBYTE, MS_PER_SECOND, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  updateCount: positiveInteger,
  keyCount: positiveInteger,
  valueBytes: positiveInteger.default(100),
  /** Number of times that a broker is killed with SIGKILL, at even intervals during the writes. */
  killCount: z.int().min(0).default(0),
  segmentMebibytes: z.number().positive().default(4),
})

type Parameters = z.infer<typeof parametersSchema>

const TOPIC = 'keyed'
const CLEANER_SETTINGS = { 'log.cleaner.backoff.ms': '200', 'retention.check.ms': '500' }
/** Segments are also rolled by time, so that in the end all records are compacted. */
const TOPIC_CONFIGS = {
  'cleanup.policy': 'compact',
  'segment.ms': '2000',
  'min.cleanable.dirty.ratio': '0.3',
  'delete.retention.ms': '1000',
}
const SIZE_POLL_INTERVAL_MS = 500
/** Compaction is finished when sizes stay the same for this many checks. */
const UNCHANGED_POLLS_REQUIRED = 8
const COMPACTION_TIMEOUT_MS = 120_000

export const compactionScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(
    { ...context, brokerSettings: { ...CLEANER_SETTINGS, ...context.brokerSettings } },
    async ({ system, directory }) => {
      const updateCount = Math.ceil(parameters.updateCount * context.scale)
      const run = new CompactionRun(
        { ...parameters, updateCount },
        stratalogCluster(system),
        directory,
        context.onProgress,
      )
      return [{ cell: `${updateCount} updates of ${parameters.keyCount} keys`, figures: await run.run() }]
    },
  ),
)

class CompactionRun {
  readonly #parameters: Parameters
  readonly #cluster: DevCluster
  readonly #brokerIds: readonly number[]
  readonly #directory: string
  readonly #bootstrap: string
  readonly #onProgress: (line: string) => void

  constructor(parameters: Parameters, cluster: DevCluster, directory: string, onProgress: (line: string) => void) {
    this.#parameters = parameters
    this.#cluster = cluster
    this.#brokerIds = cluster.brokers.map(({ brokerId }) => brokerId)
    this.#directory = directory
    this.#bootstrap = cluster.bootstrap
    this.#onProgress = onProgress
  }

  async run(): Promise<ContenderSample['figures']> {
    const { updateCount, keyCount, valueBytes, segmentMebibytes } = this.#parameters
    const bootstrap = this.#bootstrap
    const configs = { ...TOPIC_CONFIGS, 'segment.bytes': String(segmentMebibytes * MEBIBYTE) }
    const replicationFactor = this.#brokerIds.length
    await createTopic(bootstrap, { name: TOPIC, partitionCount: 1, replicationFactor, configs })
    await waitForPartitions(bootstrap, TOPIC, 1)
    const writer = new KeyWriter({ bootstrap, topic: TOPIC, updateCount, keyCount, valueBytes, tombstoneEvery: 97 })
    const reader = new LiveReader(bootstrap, TOPIC, writer)
    const reading = reader.run()
    reading.catch(() => undefined)
    const startedMs = performance.now()
    await Promise.all([writer.run(), this.#killBrokers(writer)])
    const writtenSeconds = (performance.now() - startedMs) / MS_PER_SECOND
    reader.stop()
    const { passCount } = await reading
    this.#onProgress(`  all updates are acknowledged, and were read ${passCount} times meanwhile`)
    await waitForPartitions(bootstrap, TOPIC, 1)
    const compactionMs = await this.#waitForCompaction()
    await this.#cluster.stop()
    const replicas = await this.#verifyReplicas(writer.lastUpdates)
    return {
      writeRecordsPerSecond: updateCount / writtenSeconds,
      compactSeconds: compactionMs / MS_PER_SECOND,
      recordsLeftShare: Math.max(...replicas.map(({ recordCount }) => recordCount)) / updateCount,
    }
  }

  /**
   * Kills and restarts brokers at even intervals during the writes. Every second kill hits the leader, which is
   * restarted only after a new leader is elected.
   */
  async #killBrokers(writer: KeyWriter): Promise<void> {
    const { killCount, updateCount } = this.#parameters
    for (let kill = 1; kill <= killCount; kill++) {
      const killAtWrittenCount = Math.floor((updateCount * kill) / (killCount + 1))
      while (writer.writtenCount < killAtWrittenCount) await sleep(20)
      const leaderId = await this.#waitForLeader()
      const ids = this.#brokerIds
      const brokerId = kill % 2 === 1 ? leaderId : ids[(ids.indexOf(leaderId) + 1) % ids.length]!
      await this.#cluster.broker(brokerId).kill()
      this.#onProgress(`  after ${writer.writtenCount} updates: kill -9 of broker ${brokerId}, leader is ${leaderId}`)
      if (brokerId === leaderId) await this.#waitForOtherLeader(leaderId)
      await this.#cluster.restart(brokerId)
      await waitForPartitions(this.#bootstrap, TOPIC, 1)
    }
  }

  #waitForLeader(): Promise<number> {
    return this.#waitForOtherLeader(null)
  }

  /** Resolves with a leader other than `formerId`; rejects when there is none after a minute. */
  async #waitForOtherLeader(formerId: number | null): Promise<number> {
    await using client = createClient({ bootstrap: this.#bootstrap })
    // A broker that was just killed or started may respond with an error.
    return await withRetries(async () => {
      const [topic] = await client.admin.describeTopics([TOPIC])
      const leaderId = topic?.partitions[0]?.leaderId ?? null
      if (leaderId === null || leaderId === formerId) throw new Error(`${TOPIC} has no new leader`)
      return leaderId
    })
  }

  /**
   * Waits until no replica changes any more.
   * @returns ms until the last change
   */
  async #waitForCompaction(): Promise<number> {
    const startedMs = performance.now()
    let [lastSizes, unchangedPollCount, changedMs] = ['', 0, startedMs]
    while (unchangedPollCount < UNCHANGED_POLLS_REQUIRED) {
      if (performance.now() - startedMs > COMPACTION_TIMEOUT_MS)
        throw new Error('timed out waiting for compaction to finish')
      const replicaSizes = await Promise.all(this.#brokerIds.map((id) => this.#sizeOf(id)))
      const sizes = replicaSizes.join(' ')
      unchangedPollCount = sizes === lastSizes ? unchangedPollCount + 1 : 0
      if (unchangedPollCount === 0) changedMs = performance.now()
      lastSizes = sizes
      await sleep(SIZE_POLL_INTERVAL_MS)
    }
    return changedMs - startedMs
  }

  /** The size of the broker's replica in bytes; -1 if it cannot be read. */
  async #sizeOf(brokerId: number): Promise<number> {
    try {
      return (await readCompactedReplica(this.#directoryOf(brokerId))).sizeBytes
    } catch {
      // A file was replaced during the read.
      return -1
    }
  }

  #directoryOf(brokerId: number): string {
    return join(this.#directory, `broker-${brokerId}`, 'topics', `${TOPIC}-0`)
  }

  async #verifyReplicas(lastUpdates: ReadonlyMap<string, KeyUpdate>): Promise<CompactedReplica[]> {
    const replicas: CompactedReplica[] = []
    for (const brokerId of this.#brokerIds) {
      const replica = await readCompactedReplica(this.#directoryOf(brokerId))
      const problems = [...replica.problems, ...differences(replica, lastUpdates)]
      const referenceBatches = replicas[0]?.batches ?? replica.batches
      // Compare only the common prefix. Any later batches are control batches from elections during the shutdown.
      const commonBatchCount = Math.min(replica.batches.length, referenceBatches.length)
      const firstMismatchIndex = replica.batches.findIndex(
        (batch, index) => index < commonBatchCount && batch !== referenceBatches[index],
      )
      if (firstMismatchIndex !== -1) {
        problems.push(
          `batch ${firstMismatchIndex} is ${replica.batches[firstMismatchIndex]}, elsewhere ${referenceBatches[firstMismatchIndex]}`,
        )
      }
      if (problems.length > 0) throw new Error(`broker ${brokerId}: ${problems.slice(0, 5).join('; ')}`)
      replicas.push(replica)
    }
    return replicas
  }
}

/** Describes the keys whose last record is not their last update. */
function differences({ lastRecords }: CompactedReplica, lastUpdates: ReadonlyMap<string, KeyUpdate>): string[] {
  const problems: string[] = []
  for (const [key, { value, offset }] of lastUpdates) {
    const found = lastRecords.get(key)
    // Compaction may have removed the tombstone along with all earlier records of its key.
    if (value === null && found === undefined) continue
    if (found === undefined) problems.push(`${key} has no record, its last is at ${offset}`)
    else if (found.value !== value || (offset >= 0 && found.offset !== offset)) {
      problems.push(`${key} is at ${found.offset}: ${found.value}, and was last written at ${offset}: ${value}`)
    }
  }
  for (const key of lastRecords.keys()) if (!lastUpdates.has(key)) problems.push(`${key} was never written`)
  return problems
}
