/**
 * Current rates and sizes of topics and brokers, collected from all brokers.
 *
 * ```
 *  caller ── one request to each broker ── sums by topic ── refreshed after five seconds, dropped after fifteen
 * ```
 * During a refresh the previous sums are returned, so that frequent callers never wait. Statistics are collected only
 * on demand. If a broker does not respond, it is skipped, and the values that only it knows are null.
 * When a broker fails or returns, the sums are discarded and rates are measured from that moment.
 */

import type { PartitionLeader } from '../../cluster/cluster-types.ts'
import { nullOnError } from '../../cluster/leader-requests.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { brokerIdsOf } from '../../metadata/metadata-image.ts'
import { liveBrokerIds, queryLiveBrokers } from '../live-brokers.ts'
import type { ServiceContext } from '../service-context.ts'
import { LocalStatistics } from './local-statistics.ts'
import {
  type BrokerStatistics,
  EXPIRING_BYTES,
  LEADER_LOG,
  type LeaderLogDetails,
  PARTITION_RATES,
  type RateRow,
  TOPIC_STATISTICS,
} from './peer-requests.ts'
import { NO_TRAFFIC, type Rates, sumOfRates } from './traffic-rates.ts'

export interface TopicStatistics {
  /** Null if a partition has no leader, or a broker that may lead one does not respond. */
  readonly rates: Rates | null
  /** The total size of the leader replicas; null if the size of any partition is unknown. */
  readonly logBytes: number | null
  /** An upper bound after compaction, transactions or tiering; null like `logBytes`. */
  readonly recordCount: number | null
  /** The size of the history in the bucket; null like `logBytes`. Absent unless a leader reports a tiered partition. */
  readonly remoteBytes?: number | null
  /** Whether any of its partitions lacks a leader, a replica or free disk space. */
  readonly hasProblem: boolean
  readonly isLeaderless: boolean
}

interface ClusterStatistics {
  readonly brokers: ReadonlyMap<number, BrokerStatistics | null>
  /** By topic id. */
  readonly topics: ReadonlyMap<string, TopicSum>
  /** By the id of each tiered topic. */
  readonly remoteBytes: ReadonlyMap<string, number>
  /** Whether every live broker responded. */
  readonly isComplete: boolean
}

interface TopicSum {
  /** The number of the topic's partitions whose leader has reported. */
  leaderCount: number
  logBytes: number
  recordCount: number
  /** The number of partitions that lack a replica or free disk space. */
  faultyCount: number
  rates: Rates
}

const REFRESH_MS = 5_000
const EVICTION_MS = 15_000
const EMPTY_SUM: TopicSum = { leaderCount: 0, logBytes: 0, recordCount: 0, faultyCount: 0, rates: NO_TRAFFIC }

export class Statistics {
  readonly local: LocalStatistics
  readonly #broker: ServiceContext
  #cached: ClusterStatistics | null = null
  #isStale = false
  #pendingRefresh: Promise<ClusterStatistics> | null = null
  /** The ids of the brokers that were live at the last cluster change, comma-separated. */
  #liveBrokers = ''

  constructor(broker: ServiceContext) {
    this.#broker = broker
    this.local = new LocalStatistics(broker)
    broker.cluster.onChange(() => this.#resetIfLivenessChanged())
  }

  /** Returns a function that looks up the statistics of a topic. They may be a few seconds old. */
  async topics(): Promise<(topicId: string, partitionCount: number) => TopicStatistics> {
    const { topics, remoteBytes, isComplete } = await this.#cachedOrRefreshed()
    return (topicId, partitionCount) => {
      const { leaderCount, logBytes, recordCount, faultyCount, rates } = topics.get(topicId) ?? EMPTY_SUM
      const hasAllLeaders = leaderCount >= partitionCount
      const isLeaderless = this.#isLeaderless(topicId, partitionCount)
      return {
        rates: !isLeaderless && (hasAllLeaders || isComplete) ? rates : null,
        logBytes: hasAllLeaders ? logBytes : null,
        recordCount: hasAllLeaders ? recordCount : null,
        ...(remoteBytes.has(topicId) && { remoteBytes: hasAllLeaders ? remoteBytes.get(topicId)! : null }),
        hasProblem: faultyCount > 0 || isLeaderless,
        isLeaderless,
      }
    }
  }

  /** Whether a partition of the topic has no leader now. */
  #isLeaderless(topicId: string, partitionCount: number): boolean {
    for (let partition = 0; partition < partitionCount; partition++) {
      if (this.#broker.cluster.leaderOf(topicId, partition).leaderId === null) return true
    }
    return false
  }

  /** The client traffic of each live broker; null if it does not report. May be a few seconds old. */
  async brokers(): Promise<ReadonlyMap<number, Rates | null>> {
    const { brokers } = await this.#cachedOrRefreshed()
    return new Map(
      Array.from(brokers, ([id, statistics]) => [id, statistics === null ? null : ratesOf(statistics.rates)]),
    )
  }

  /** Rates by partition; null for a partition that has no leader, or whose leader does not respond. */
  async partitions({ topicId, partitions }: TopicImage): Promise<readonly (Rates | null)[]> {
    const responses = await queryLiveBrokers(this.#broker, PARTITION_RATES, { topicId })
    const sums = new Map<number, Rates>()
    for (const [partition, ...row] of [...responses.values()].flatMap((rows) => rows ?? [])) {
      sums.set(partition, sumOfRates([sums.get(partition) ?? NO_TRAFFIC, ratesOf(row)]))
    }
    return partitions.map(({ partition }) => {
      const { leaderId } = this.#broker.cluster.leaderOf(topicId, partition)
      const isKnown = leaderId !== null && (responses.get(leaderId) ?? null) !== null
      return isKnown ? (sums.get(partition) ?? NO_TRAFFIC) : null
    })
  }

  /** Describes the log of a partition's leader; null if there is no leader or it does not respond. */
  async leaderLog(topicId: string, partition: number): Promise<(LeaderLogDetails & PartitionLeader) | null> {
    const { cluster } = this.#broker
    const leader = cluster.leaderOf(topicId, partition)
    const name = { topicId, partition }
    const log = await nullOnError(cluster.leaderRequests.sendToLeader(name, LEADER_LOG, name))
    return log === null ? null : { ...log, ...leader }
  }

  /**
   * The bytes that retention would delete from all replicas of a topic if the topic had these settings. Null if a
   * broker with a replica does not respond.
   */
  async expiringBytes(topic: TopicImage, configs: ReadonlyMap<string, string>): Promise<number | null> {
    const responses = await queryLiveBrokers(this.#broker, EXPIRING_BYTES, {
      topicId: topic.topicId,
      configs: Object.fromEntries(configs),
    })
    const replicaBrokerIds = new Set(topic.partitions.flatMap(({ replicas }) => brokerIdsOf(replicas)))
    let sum = 0
    for (const brokerId of replicaBrokerIds) {
      const bytes = responses.get(brokerId) ?? null
      if (bytes === null) return null
      sum += bytes
    }
    return sum
  }

  /** Prevents traffic from before an outage from being reported as current. */
  #resetIfLivenessChanged(): void {
    const liveBrokers = liveBrokerIds(this.#broker.cluster).join()
    if (liveBrokers === this.#liveBrokers) return
    this.#liveBrokers = liveBrokers
    this.#cached = null
    this.local.restartRates()
  }

  async #cachedOrRefreshed(): Promise<ClusterStatistics> {
    if (this.#cached === null || this.#isStale) {
      this.#pendingRefresh ??= this.#refresh().finally(() => {
        this.#pendingRefresh = null
      })
    }
    return this.#cached ?? (await this.#pendingRefresh!)
  }

  async #refresh(): Promise<ClusterStatistics> {
    const { clock } = this.#broker
    const gathered = sumByTopic(await queryLiveBrokers(this.#broker, TOPIC_STATISTICS, null))
    this.#cached = gathered
    this.#isStale = false
    clock.schedule(REFRESH_MS, () => {
      if (this.#cached === gathered) this.#isStale = true
    })
    clock.schedule(EVICTION_MS, () => {
      if (this.#cached === gathered) this.#cached = null
    })
    return gathered
  }
}

function sumByTopic(brokers: ReadonlyMap<number, BrokerStatistics | null>): ClusterStatistics {
  const topics = new Map<string, TopicSum>()
  const remoteBytes = new Map<string, number>()
  let isComplete = true
  for (const statistics of brokers.values()) {
    if (statistics === null) {
      isComplete = false
      continue
    }
    for (const [topicId, bytes] of Object.entries(statistics.remoteBytes)) {
      remoteBytes.set(topicId, (remoteBytes.get(topicId) ?? 0) + bytes)
    }
    for (const [index, row] of statistics.topics.entries()) {
      const [topicId, leaderCount, logBytes, faultyCount, ...rates] = row
      const sum = topics.getOrInsert(topicId, { ...EMPTY_SUM })
      sum.leaderCount += leaderCount
      sum.logBytes += logBytes
      sum.recordCount += statistics.recordCounts[index]!
      sum.faultyCount += faultyCount
      sum.rates = sumOfRates([sum.rates, ratesOf(rates)])
    }
  }
  return { brokers, topics, remoteBytes, isComplete }
}

function ratesOf([recordsIn, bytesIn, bytesOut]: RateRow): Rates {
  return { recordsIn, bytesIn, bytesOut }
}
