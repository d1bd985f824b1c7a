/** Statistics of the topics that have replicas on this broker. Serves the requests in peer-requests.ts. */

import { StratalogError } from '@stratalog/proto'
import { tiersOf } from '../../cluster/broker-report.ts'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import type { MetadataImage, PartitionImage } from '../../metadata/metadata-image.ts'
import { requiredReplicaCount } from '../../metadata/recovery-state.ts'
import type { Partition } from '../../partition/partition.ts'
import type { SampledCounts } from '../../partition/traffic.ts'
import type { ServiceContext } from '../service-context.ts'
import { unknownTopicId } from '../topics/topic-lookup.ts'
import {
  type BrokerStatistics,
  EXPIRING_BYTES,
  LEADER_LOG,
  type LeaderLogDetails,
  PARTITION_RATES,
  type PartitionRow,
  type RetentionQuery,
  TOPIC_STATISTICS,
  type TopicRow,
  toRateRow,
} from './peer-requests.ts'
import type { Rates } from './traffic-rates.ts'
import { TrafficRates } from './traffic-rates.ts'

/** Sums the traffic, size and health of one topic's partitions on a broker. */
class TopicSum {
  readonly topic: string
  recordCount = 0
  readonly #topicId: Buffer
  readonly #image: MetadataImage
  readonly #partitions: readonly PartitionImage[]
  #leaderCount = 0
  #logBytes = 0
  #unhealthyPartitionCount = 0
  #recordsIn = 0
  #bytesIn = 0
  #bytesOut = 0

  constructor({ topic, topicId }: Pick<Partition, 'topic' | 'topicId'>, image: MetadataImage) {
    this.topic = topic
    this.#topicId = topicId
    this.#image = image
    this.#partitions = image.topicsByName.get(topic)?.partitions ?? []
  }

  /** Whether there is nothing to report, which is common because most topics are led by other brokers. */
  get isEmpty(): boolean {
    return this.#leaderCount === 0 && this.#recordsIn === 0 && this.#bytesOut === 0
  }

  add(partition: Partition, { recordsIn, bytesIn, bytesOut }: Rates): void {
    this.#recordsIn += recordsIn
    this.#bytesIn += bytesIn
    this.#bytesOut += bytesOut
    if (!partition.isServing) return
    const { underReplicated, diskFull, hasDiskSpace, replicas, logBytes, recordCount } = partition.describe()
    this.recordCount += recordCount
    this.#leaderCount++
    this.#logBytes += logBytes
    const assigned = this.#partitions[partition.partition]
    const requiredCount = assigned === undefined ? 0 : requiredReplicaCount(this.#image, this.topic, assigned)
    const replicaCount = Math.min(requiredCount, assigned?.target?.length ?? Number.POSITIVE_INFINITY)
    if (underReplicated || diskFull || !hasDiskSpace || replicas.length < replicaCount) this.#unhealthyPartitionCount++
  }

  row(): TopicRow {
    const rates = toRateRow({ recordsIn: this.#recordsIn, bytesIn: this.#bytesIn, bytesOut: this.#bytesOut })
    return [this.#topicId.toString('hex'), this.#leaderCount, this.#logBytes, this.#unhealthyPartitionCount, ...rates]
  }
}

/** How long the topic statistics are cached. The cache helps because all brokers may request them at the same time. */
const CACHE_TTL_MS = 2_000

export class LocalStatistics {
  readonly rates: TrafficRates
  readonly #broker: ServiceContext
  /** Cached for {@link CACHE_TTL_MS}. */
  #cachedStatistics: BrokerStatistics | null = null

  constructor(broker: ServiceContext) {
    this.#broker = broker
    const { requests, clock } = broker
    this.rates = new TrafficRates(clock.monotonicMs())
    requests.serve(TOPIC_STATISTICS, () => this.#topicStatistics())
    requests.serve(PARTITION_RATES, ({ topicId }) => this.#partitionRates(topicId))
    requests.serve(LEADER_LOG, ({ topicId, partition }) => this.#leaderLog(topicId, partition))
    requests.serve(EXPIRING_BYTES, (query) => this.#expiringBytes(query))
  }

  /** Yields the traffic counters of the whole broker, and then those of each local partition. */
  *counts(): Generator<SampledCounts> {
    yield this.#broker.traffic
    for (const { traffic } of this.#broker.registry.all()) yield traffic
  }

  /** Excludes the traffic so far from the rates, as soon as the time since then is long enough to measure. */
  restartRates(): void {
    this.rates.takeSnapshot('recent', this.counts(), this.#broker.clock.monotonicMs())
  }

  #topicStatistics(): BrokerStatistics {
    if (this.#cachedStatistics !== null) return this.#cachedStatistics
    const { clock } = this.#broker
    const nowMs = clock.monotonicMs()
    const baseline = this.rates.baseline(nowMs)
    const sums: TopicSum[] = []
    const remoteBytes: Record<string, number> = {}
    let sum: TopicSum | null = null
    // The registry lists the partitions of a topic consecutively.
    for (const partition of this.#broker.registry.all()) {
      if (sum?.topic !== partition.topic) {
        if (sum?.isEmpty === false) sums.push(sum)
        sum = new TopicSum(partition, this.#broker.image())
      }
      sum.add(partition, this.rates.ratesSince(baseline, partition.traffic, nowMs))
      const tiers = partition.isServing ? tiersOf(partition) : null
      if (tiers === null) continue
      const topicId = partition.topicId.toString('hex')
      remoteBytes[topicId] = (remoteBytes[topicId] ?? 0) + tiers.remoteBytes
    }
    if (sum?.isEmpty === false) sums.push(sum)
    const rates = toRateRow(this.rates.ratesSince(baseline, this.#broker.traffic, nowMs))
    this.#cachedStatistics = {
      rates,
      topics: sums.map((each) => each.row()),
      remoteBytes,
      recordCounts: sums.map(({ recordCount }) => recordCount),
    }
    clock.schedule(CACHE_TTL_MS, () => {
      this.#cachedStatistics = null
    })
    if (this.rates.isSnapshotDue(nowMs)) this.rates.takeSnapshot('recent', this.counts(), nowMs)
    return this.#cachedStatistics
  }

  #partitionRates(topicId: string): readonly PartitionRow[] {
    const nowMs = this.#broker.clock.monotonicMs()
    const baseline = this.rates.baseline(nowMs)
    const rows = this.#replicasOf(topicId).map(({ partition, traffic }): PartitionRow => {
      return [partition, ...toRateRow(this.rates.ratesSince(baseline, traffic, nowMs))]
    })
    if (this.rates.isSnapshotDue(nowMs)) this.rates.takeSnapshot('recent', this.counts(), nowMs)
    return rows
  }

  async #leaderLog(topicId: string, partition: number): Promise<LeaderLogDetails> {
    const replica = this.#replicasOf(topicId).find((each) => each.partition === partition)
    if (replica?.isServing !== true) throw new StratalogError('NOT_LEADER_OR_FOLLOWER')
    const { inspection } = replica
    return { ...(await inspection.logDetails()), leaderSinceMs: inspection.leaderSinceMs }
  }

  #expiringBytes({ topicId, configs }: RetentionQuery): number {
    const config = resolveTopicConfig(new Map(Object.entries(configs)), this.#broker.topicDefaults)
    return this.#replicasOf(topicId).reduce((sum, replica) => sum + replica.inspection.expiringBytes(config), 0)
  }

  #replicasOf(topicId: string): Partition[] {
    const { image, registry } = this.#broker
    const topic = image().topicsById.get(topicId)
    if (topic === undefined) throw unknownTopicId(topicId)
    return topic.partitions.flatMap(({ partition }) => {
      const found = registry.get(topic.name, partition)
      return found instanceof StratalogError ? [] : [found]
    })
  }
}
