/**
 * Tests the brokers' bucket, reports the state of tiered storage, and uploads on request. Any broker serves these
 * operations, with or without a bucket of its own. No request can name a bucket.
 */

import { fromErrorDetail, isStratalogError, mapConcurrently, StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import type { TopicIdPartition } from '../../cluster/cluster-types.ts'
import { nullOnError } from '../../cluster/leader-requests.ts'
import { historyModeOf } from '../../config/remote-storage-rules.ts'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { Partition } from '../../partition/partition.ts'
import { orThrow, resultOrError } from '../../runtime/result-or-error.ts'
import type { Tiering } from '../../tiering/tiering.ts'
import { invalidField } from '../invalid-field.ts'
import { queryLiveBrokers } from '../live-brokers.ts'
import { CLUSTER, type RequestContext, whileAuthorized } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import type { RetentionQuery } from '../statistics/peer-requests.ts'
import { unknownTopicId } from '../topics/topic-lookup.ts'
import { retryThroughElections } from './election-retries.ts'
import { PartitionSync, type SyncedPartition } from './partition-sync.ts'
import {
  BUCKET_CHECK,
  BUCKET_CHECK_HISTORIES,
  BUCKET_EXPIRING_BYTES,
  BUCKET_OVERWRITE,
  BUCKET_OVERWRITE_CLUSTER,
  BUCKET_STATUS,
  BUCKET_SYNC,
  BUCKET_SYNC_CLUSTER,
  type BucketReport,
  type BucketUsage,
  type ProbeResult,
  type SyncResult,
} from './peer-requests.ts'
import { type TieredPartition, TieredPartitions } from './tiered-partitions.ts'

const BUCKET_HINT = 'Set the same remote.storage.url on all brokers, and restart them.'

const ESTIMATES_IN_FLIGHT_MAX = 16

export interface BucketBroker {
  readonly brokerId: number
  /** Set if the broker is unreachable or has no bucket. */
  readonly error: StratalogError | null
  /** Null if `error` is set, or if the caller lacks Describe on the cluster. */
  readonly usage: BucketUsage | null
}

export interface BucketDescription {
  /** By topic name, then partition. */
  readonly partitions: readonly TieredPartition[]
  /** By id. */
  readonly brokers: readonly BucketBroker[]
}

export interface BucketCheck {
  readonly brokerId: number
  /** Null if the broker is unreachable or has no bucket. */
  readonly url: string | null
  /** Null if the broker can use the bucket. */
  readonly error: StratalogError | null
}

const SYNC_TIMEOUT_MS = { default: 600_000, max: 3_600_000 }

type Responses = ReadonlyMap<number, BucketReport | StratalogError>

/** All operations fail with INVALID_CONFIG without a bucket. */
export class BucketApi {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
    serveBucketRequests(broker)
  }

  /** Tests the bucket from every live broker. It writes objects, so it requires Alter on the cluster. */
  async check(context: RequestContext): Promise<readonly BucketCheck[]> {
    this.#broker.access.assertOnCluster(context, 'alter')
    await this.#broker.lookup.catchUp()
    const brokers = brokersOf(await this.#queryBrokers([]))
    const ids = brokers.filter(({ usage }) => usage !== null).map(({ brokerId }) => brokerId)
    if (ids.length === 0) throw noBucketError()
    const errors = await this.#probe(ids)
    return brokers.map(({ brokerId, usage, error }) => ({
      brokerId,
      url: usage?.url ?? null,
      error: error ?? errors.get(brokerId) ?? null,
    }))
  }

  /**
   * Errors: TOPIC_AUTHORIZATION_FAILED; UNKNOWN_TOPIC_OR_PARTITION; INVALID_REQUEST if the topic is not tiered.
   * @param name null for all tiered topics that the caller may describe.
   */
  async describe(context: RequestContext, name: string | null): Promise<BucketDescription> {
    const { access, cluster } = this.#broker
    if (name !== null) access.assert(context, 'describe', 'topic', name)
    const candidates = await this.#topics(context, name)
    const responses = await this.#queryBrokers(candidates)
    this.#assertBucketExists(responses)
    const tiers = new TieredPartitions(reportsOf(responses))
    const topics = candidates.filter((topic) => this.#isTiered(topic) || tiers.hasHistory(topic))
    if (name !== null && topics.length === 0) throw notTieredError(name)
    const partitions = topics.flatMap((topic) => {
      const isUploadEnabled = this.#uploads(topic)
      return topic.partitions.map(({ partition }) => {
        return tiers.describe(topic, partition, cluster.leaderOf(topic.topicId, partition).leaderId, isUploadEnabled)
      })
    })
    return { partitions, brokers: this.#visibleBrokers(context, brokersOf(responses)) }
  }

  /**
   * Makes the brokers check histories in the bucket, so that their next reports are current. It waits a few seconds at
   * most, and does nothing for a caller who lacks Describe on the cluster and would not see the outcome.
   */
  async checkHistories(context: RequestContext): Promise<void> {
    const { access } = this.#broker
    if (!access.allows(context, 'describe', 'cluster', CLUSTER) || this.#tieredTopics().length === 0) return
    await queryLiveBrokers(this.#broker, BUCKET_CHECK_HISTORIES, null)
  }

  /**
   * Uploads the records that are committed now, and the cluster manifest. Requires Alter on each topic.
   * Errors: as for {@link describe} and PartitionSync.run; INVALID_REQUEST if the topic's uploads are disabled.
   * @param name null for all topics that upload and that the caller may describe.
   * @param timeoutMs null for the default.
   * @param overwrites whether the topic's logs replace the records in the bucket that contradict them. This deletes
   * records, so it requires Delete on the topic too.
   */
  async sync(
    context: RequestContext,
    name: string | null,
    timeoutMs: number | null,
    overwrites = false,
  ): Promise<SyncedPartition[]> {
    const { access } = this.#broker
    if (overwrites && name === null) throw invalidField('overwrite', 'overwrite needs a topic')
    if (overwrites) access.assert(context, 'delete', 'topic', name!)
    if (name !== null) access.assert(context, 'alter', 'topic', name)
    if (timeoutMs !== null && (timeoutMs < 1 || timeoutMs > SYNC_TIMEOUT_MS.max)) {
      throw invalidField('timeout_ms', `timeout_ms is ${timeoutMs}; it must be 1 to ${SYNC_TIMEOUT_MS.max}`)
    }
    const topics = (await this.#topics(context, name)).filter((topic) => name !== null || this.#uploads(topic))
    for (const topic of topics) access.assert(context, 'alter', 'topic', topic.name)
    if (this.#broker.tiering === null) this.#assertBucketExists(await this.#queryBrokers([]))
    const limitMs = timeoutMs ?? SYNC_TIMEOUT_MS.default
    const sync = new PartitionSync({
      ...this.#broker,
      assertUploads: (topic) => {
        if (!this.#isTiered(topic)) throw notTieredError(topic.name)
        if (!this.#uploads(topic)) throw uploadsDisabledError(topic.name)
      },
      overwrites,
      timeoutMs: limitMs,
      signal: context.signal,
    })
    const savingState = resultOrError(async () => {
      if (topics.length > 0) await this.#syncCluster(limitMs, overwrites)
    })
    const synced = await whileAuthorized(context, sync.run(topics))
    const error = await whileAuthorized(context, savingState)
    if (!isStratalogError(error)) return synced
    const message = `the records are uploaded, but the cluster manifest is not: ${error.message}`
    throw new StratalogError(error.code, message, { hint: error.hint, cause: error })
  }

  #syncCluster(timeoutMs: number, overwrites: boolean): Promise<null> {
    const { cluster, requests, clock } = this.#broker
    return retryThroughElections(clock, timeoutMs, (remainingMs) => {
      const controllerId = cluster.controllerId()
      if (controllerId === null) throw new StratalogError('NOT_CONTROLLER', 'there is no active controller')
      return requests.send(controllerId, overwrites ? BUCKET_OVERWRITE_CLUSTER : BUCKET_SYNC_CLUSTER, null, remainingMs)
    })
  }

  /**
   * The additional bytes that a topic would delete from the bucket with these settings. Null if a leader or the bucket
   * does not respond. The caller checks the authorization.
   */
  async expiringBytes(topic: TopicImage, configs: ReadonlyMap<string, string>): Promise<number | null> {
    if (!this.#isTiered(topic)) return 0
    const { cluster, requests } = this.#broker
    const { topicId, partitions } = topic
    const query = { topicId, configs: Object.fromEntries(configs) }
    const leaderIds = new Set(
      partitions.flatMap(({ partition }) => cluster.leaderOf(topicId, partition).leaderId ?? []),
    )
    const responses = await Promise.all(
      Array.from(leaderIds, (id) => nullOnError(requests.send(id, BUCKET_EXPIRING_BYTES, query))),
    )
    const bytesByPartition = new Map(responses.flatMap((rows) => rows ?? []))
    if (bytesByPartition.size < partitions.length) return null
    return [...bytesByPartition.values()].reduce((sum, bytes) => sum + bytes, 0)
  }

  /** Returns the named topic, or all that the caller may describe, with their latest settings. */
  async #topics(context: RequestContext, name: string | null): Promise<readonly TopicImage[]> {
    const { access, image, lookup } = this.#broker
    // A change that another broker has just acknowledged must be visible.
    await lookup.catchUp()
    if (name !== null) return [await lookup.topic(name)]
    return [...image().topicsByName.values()]
      .filter((topic) => access.allows(context, 'describe', 'topic', topic.name))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** A cluster that has tiered topics but no bucket is not rejected, so that its partitions show the problem. */
  #assertBucketExists(responses: Responses): void {
    if ([...reportsOf(responses).values()].some(({ usage }) => usage !== null)) return
    if (this.#tieredTopics().length === 0) throw noBucketError()
  }

  #tieredTopics(): TopicImage[] {
    return [...this.#broker.image().topicsByName.values()].filter((topic) => this.#isTiered(topic))
  }

  #isTiered({ name, configs }: TopicImage): boolean {
    return !isInternalTopic(name) && resolveTopicConfig(configs, this.#broker.topicDefaults).remoteStorage === 'true'
  }

  #uploads(topic: TopicImage): boolean {
    return (
      this.#isTiered(topic) && historyModeOf(resolveTopicConfig(topic.configs, this.#broker.topicDefaults)) === 'copy'
    )
  }

  /** A broker's problems can quote the keys of any topic, so they are only for callers who may describe all of them. */
  #visibleBrokers(context: RequestContext, brokers: readonly BucketBroker[]): readonly BucketBroker[] {
    const { access } = this.#broker
    if (!access.allows(context, 'describe', 'cluster', CLUSTER))
      return brokers.map((each) => ({ ...each, usage: null }))
    if (this.#tieredTopics().every(({ name }) => access.allows(context, 'describe', 'topic', name))) return brokers
    const hidden = ['tiered storage fails; the details require Describe on all tiered topics']
    return brokers.map((each) =>
      each.usage?.problems.length ? { ...each, usage: { ...each.usage, problems: hidden } } : each,
    )
  }

  /** Returns the report or error of every broker, by ascending id. */
  async #queryBrokers(topics: readonly TopicImage[]): Promise<Responses> {
    const { cluster, requests } = this.#broker
    const query = { topicIds: topics.map(({ topicId }) => topicId) }
    const responses = [...cluster.liveness()]
      .sort(([a], [b]) => a - b)
      .map(async ([brokerId, { isUp }]): Promise<[number, BucketReport | StratalogError]> => {
        if (!isUp) return [brokerId, new StratalogError('BROKER_NOT_AVAILABLE', `broker ${brokerId} is unreachable`)]
        return [brokerId, await resultOrError(() => requests.send(brokerId, BUCKET_STATUS, query))]
      })
    return new Map(await Promise.all(responses))
  }

  /**
   * Returns the errors of the brokers that fail the check, by id. One broker writes the object that the others read. If
   * it cannot, or does not reach them all, the untested brokers each try concurrently.
   */
  async #probe(brokerIds: readonly number[]): Promise<ReadonlyMap<number, StratalogError | null>> {
    const errors = new Map<number, StratalogError | null>()
    const probeFrom = async (writerId: number): Promise<void> => {
      const results = await resultOrError(() => this.#broker.requests.send(writerId, BUCKET_CHECK, null))
      if (isStratalogError(results)) errors.set(writerId, errors.get(writerId) ?? results)
      else
        for (const { brokerId, error } of results)
          errors.set(brokerId, errors.get(brokerId) ?? (error && fromErrorDetail(error)))
    }
    await probeFrom(brokerIds[0]!)
    await Promise.all(brokerIds.filter((id) => !errors.has(id)).map(probeFrom))
    return errors
  }
}

function reportsOf(responses: Responses): ReadonlyMap<number, BucketReport> {
  return new Map([...responses].filter((entry): entry is [number, BucketReport] => !isStratalogError(entry[1])))
}

function brokersOf(responses: Responses): BucketBroker[] {
  return Array.from(responses, ([brokerId, response]) => {
    if (isStratalogError(response)) return { brokerId, error: response, usage: null }
    return { brokerId, error: response.usage === null ? missingBucketError(brokerId) : null, usage: response.usage }
  })
}

/** Serves the requests in peer-requests.ts from this broker's tiered storage. */
function serveBucketRequests(broker: ServiceContext): void {
  const { requests } = broker
  requests.serve(BUCKET_STATUS, ({ topicIds }) => reportOf(broker.tiering, new Set(topicIds)))
  requests.serve(BUCKET_CHECK, () => check(broker))
  requests.serve(BUCKET_CHECK_HISTORIES, async () => {
    await broker.tiering?.checkNow()
    return null
  })
  requests.serve(BUCKET_SYNC, (partition) => sync(broker, partition, false))
  requests.serve(BUCKET_OVERWRITE, (partition) => sync(broker, partition, true))
  requests.serve(BUCKET_SYNC_CLUSTER, () => syncCluster(broker, false))
  requests.serve(BUCKET_OVERWRITE_CLUSTER, () => syncCluster(broker, true))
  requests.serve(BUCKET_EXPIRING_BYTES, (query) => expiringBytes(broker, query))
}

function reportOf(tiering: Tiering | null, topicIds: ReadonlySet<string>): BucketReport {
  if (tiering === null) return { usage: null, replicas: [] }
  const { url, memoryBytes, requestCounts } = tiering
  return {
    usage: { url, memoryBytes, requests: requestCounts, problems: tiering.brokerProblems() },
    replicas: tiering
      .statuses()
      .filter(({ topicId, isLeader, problem }) => topicIds.has(topicId) && (isLeader || problem !== null)),
  }
}

async function check(broker: ServiceContext): Promise<ProbeResult[]> {
  return (await tieringOf(broker).probeCluster(true)).map(({ brokerId, error }) => ({
    brokerId,
    error: error && { reason: error.code, message: error.message, hint: error.hint },
  }))
}

async function syncCluster(broker: ServiceContext, overwrites: boolean): Promise<null> {
  await tieringOf(broker).syncCluster(overwrites)
  return null
}

async function sync(broker: ServiceContext, name: TopicIdPartition, overwrites: boolean): Promise<SyncResult> {
  const { readableEnd, highWatermark } = uploadingLeader(broker, name).bounds()
  return {
    remoteEndOffset: await tieringOf(broker).sync(name, overwrites),
    hasOpenTransaction: readableEnd < highWatermark,
  }
}

/** Errors: retriable ones, if this broker does not lead the partition or has not applied its settings yet. */
function uploadingLeader({ image, registry }: ServiceContext, { topicId, partition }: TopicIdPartition): Partition {
  const topic = image().topicsById.get(topicId)
  if (topic === undefined) throw unknownTopicId(topicId)
  const replica = orThrow(registry.get(topic.name, partition))
  const state = replica.state()
  if (state.kind === 'unavailable') throw state.error
  if (replica.history?.mode === 'copy') return replica
  throw new StratalogError('LEADER_NOT_AVAILABLE', 'the leader has not enabled uploads yet')
}

async function expiringBytes(broker: ServiceContext, query: RetentionQuery): Promise<[number, number][]> {
  const { topicId, configs } = query
  const tiering = tieringOf(broker)
  const config = resolveTopicConfig(new Map(Object.entries(configs)), broker.topicDefaults)
  const leaders = tiering.statuses().filter((status) => status.topicId === topicId && status.isLeader)
  return await mapConcurrently(leaders, ESTIMATES_IN_FLIGHT_MAX, async ({ partition }): Promise<[number, number]> => {
    return [partition, await tiering.expiringBytes({ topicId, partition }, config)]
  })
}

function tieringOf({ tiering, brokerId }: ServiceContext): Tiering {
  if (tiering === null) throw missingBucketError(brokerId)
  return tiering
}

function noBucketError(): StratalogError {
  const message = 'the cluster has no bucket: remote.storage.url is not set on any live broker'
  return new StratalogError('INVALID_CONFIG', message, { hint: BUCKET_HINT })
}

function missingBucketError(brokerId: number): StratalogError {
  return new StratalogError('INVALID_CONFIG', `broker ${brokerId} has no remote.storage.url`, { hint: BUCKET_HINT })
}

function notTieredError(topic: string): StratalogError {
  const hint = `Enable it with: ${cli`topic alter ${topic} --config remote.storage.enable=true`}`
  return new StratalogError('INVALID_REQUEST', `topic ${topic} is not tiered`, { topic, hint })
}

function uploadsDisabledError(topic: string): StratalogError {
  const hint = `Resume them with: ${cli`topic alter ${topic} --config remote.log.copy.disable=false`}`
  return new StratalogError('INVALID_REQUEST', `uploads of topic ${topic} are disabled`, { topic, hint })
}
