/** The client read API: batch streams, offset queries, decoded records, and splits (offset ranges for a replay). */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { parseFilter } from '@stratalog/proto/filter-text'
import { whenAborted } from '@stratalog/proto/waiting'
import type { EpochEnd } from '../../partition/kafka-read-path.ts'
import type { Partition } from '../../partition/partition.ts'
import { ByteBudget } from '../../runtime/byte-budget.ts'
import type { Clock } from '../../runtime/clock.ts'
import { FetchAccount, type FetchMemory, type Reservation } from '../../runtime/fetch-memory.ts'
import type { Live } from '../../runtime/live.ts'
import { TokenBucket } from '../../runtime/token-bucket.ts'
import type { AccessControl } from '../../security/access-control.ts'
import { assertAuthorized, interruptionOf, unlessInterrupted } from '../../security/call-authorization.ts'
import { checkOptionalTopicId, invalidField } from '../invalid-field.ts'
import type { ErrorCallback } from '../leader-error-delay.ts'
import type { LeaderErrors } from '../leader-errors.ts'
import type { InternalTopicReads } from '../offsets-topic/internal-topic-reads.ts'
import { type FetchCaller, RecordFetcher, type RecordFetcherOptions } from '../plain-records/fetch-records.ts'
import {
  checkRecordRequest,
  type PartitionRecords,
  type RecordQuery,
  type RecordRequest,
} from '../plain-records/record-types.ts'
import { MEMORY_COPIES_PER_RECORD, recordBytesOf, reserveResponseMemory } from '../plain-records/response-memory.ts'
import type { NamedPartition } from '../produce/batch-appender.ts'
import { DecodedMatches } from '../record-search/decoded-matches.ts'
import { filterWarnings } from '../record-search/filter-warnings.ts'
import { LiveRecords, type LiveRecordsOptions, type LiveRequest } from '../record-search/live-records.ts'
import { PREVIEW_BYTES_MAX } from '../record-search/newest-matches.ts'
import { type RecordDetails, VALUE_BYTES_MAX } from '../record-search/record-details.ts'
import { testsContent } from '../record-search/record-predicate.ts'
import { type PartialActivity, RecordQueries, type RecordQueriesOptions } from '../record-search/record-queries.ts'
import { RecordTail, type TailRequest } from '../record-search/record-tail.ts'
import { type Match, sizeOf as sizeOfRecord } from '../record-search/search-progress.ts'
import { decodedSizeOf, TopicDecoder } from '../record-search/topic-decoder.ts'
import { MATCH_BYTES_MAX, type SearchRequest, type SearchResponse } from '../record-search/topic-search.ts'
import type { RequestContext } from '../request-context.ts'
import type { Quotas } from '../security/quotas.ts'
import { TopicAuthorizer } from '../security/topic-authorizer.ts'
import type { TopicLookup } from '../topics/topic-lookup.ts'
import { BatchFetcher, type BatchRequest, type BatchResponse, type IdlePartitions } from './batch-fetcher.ts'
import {
  OffsetQueries,
  type OffsetQuery,
  type OffsetResponse,
  type SearchablePartition,
  type SplitQuery,
  type SplitResponse,
} from './offset-queries.ts'
import { type BatchQuery, type FetchablePartition, failedBatches, type PartitionBatches } from './partition-fetch.ts'
import { type FetchPosition, PartitionReader, type ReadablePartition } from './partition-reader.ts'
import { ReadLimit } from './read-limit.ts'
import {
  type EpochEndQuery,
  type RecordOffset,
  type RecordOffsetQuery,
  RecordOffsets,
  type TimeSearchablePartition,
} from './record-offsets.ts'
import { ReplayThrottle } from './replay-throttle.ts'
import {
  type RackClient,
  ReplicaSelector,
  type ReplicaSelectorOptions,
  type SelectablePartition,
} from './replica-selector.ts'

type LocalPartition = ReadablePartition &
  SearchablePartition &
  FetchablePartition &
  TimeSearchablePartition &
  SelectablePartition &
  Pick<Partition, 'asFollower'>

export interface FetchApiOptions
  extends Omit<RecordFetcherOptions, 'openReader'>,
    Pick<RecordQueriesOptions, 'image' | 'schemas'>,
    Pick<ReplicaSelectorOptions, 'rack' | 'selectsReplicas'> {
  readonly access: AccessControl
  readonly lookup: Pick<TopicLookup, 'topic' | 'confirmAbsence'>
  readonly internalTopics: Pick<InternalTopicReads, 'translateResponse'>
  readonly registry: {
    get(topic: string, partition: number, topicId?: Uint8Array): LocalPartition | StratalogError
  }
  readonly errors: Pick<LeaderErrors, 'of' | 'otherLeaderOf'>
  readonly quotas: Pick<Quotas, 'readMeters' | 'waitForQuota'>
  readonly clock: Pick<Clock, 'nowMs' | 'monotonicMs' | 'schedule'>
  /** The rate limit of replay reads (bulk reads, such as exports); 0 = no limit. */
  readonly replayBytesPerSecond: Live<number>
  /** The rate limit of replay reads while the broker has live traffic; 0 = no limit. */
  readonly replayBytesPerSecondUnderLoad: Live<number>
  /** A counter that increases with every write. */
  readonly writeCount: () => number
}

export class FetchApi {
  readonly #options: FetchApiOptions
  readonly #throttle: ReplayThrottle
  readonly #offsets: OffsetQueries
  readonly #recordOffsets: RecordOffsets
  readonly #records: RecordFetcher
  readonly #batches: BatchFetcher
  readonly #selector: ReplicaSelector
  readonly #queries: RecordQueries
  /** A placeholder connection for the broker's internal reads. */
  readonly #internalConnection: FetchCaller['connection']

  constructor(options: FetchApiOptions) {
    const { registry, errors, toClientError, clock, writeCount } = options
    this.#options = options
    this.#internalConnection = {
      fetchBudget: new ByteBudget(Number.POSITIVE_INFINITY),
      fetchAccount: new FetchAccount(options.fetchMemory),
    }
    this.#throttle = new ReplayThrottle({
      rate: new TokenBucket(clock, options.replayBytesPerSecond),
      rateUnderLoad: new TokenBucket(clock, options.replayBytesPerSecondUnderLoad),
      writeCount,
      // Use monotonic time, so that setting the system clock back does not extend waits.
      clock: { nowMs: () => clock.monotonicMs(), schedule: (delayMs, task) => clock.schedule(delayMs, task) },
    })
    const errorOf = (error: unknown): StratalogError => errors.of(toClientError(error))
    const find = ({ topic, partition, topicId }: NamedPartition) => registry.get(topic, partition, topicId)
    this.#offsets = new OffsetQueries(registry.get.bind(registry), errorOf)
    this.#records = new RecordFetcher({ ...options, openReader: (start) => this.#find(start) })
    this.#selector = new ReplicaSelector(options)
    this.#batches = new BatchFetcher({
      find: (query, client) => this.#findFor(query, client),
      errorOf,
      throttle: this.#throttle,
      keptBytesMax: options.fetchMemory.limitBytes,
      clock,
    })
    this.#recordOffsets = new RecordOffsets(find, errorOf)
    const nowMs = (): number => clock.nowMs()
    this.#queries = new RecordQueries({ ...options, nowMs, errorOf, find: (start) => this.#find(start) })
  }

  get memory(): FetchMemory {
    return this.#options.fetchMemory
  }

  /** Opens a reader at a position, or returns an error to pass to {@link reportError}. */
  open(context: RequestContext, start: FetchPosition): PartitionReader | StratalogError {
    const { topicId, endOffset } = start
    const idError = checkOptionalTopicId(topicId)
    if (idError !== null) return idError
    if (endOffset < 0) return invalidField('end_offset', `end_offset is ${endOffset}; it must be 0 or more`)
    const { quotas, clock } = this.#options
    const authorizer = this.#authorizerFor('read', context)
    const permission = {
      authorizationError: () => authorizer.authorizationError(start.topic),
      onLost: authorizer.interruption([start]),
    }
    const found = permission.authorizationError() ?? this.#options.registry.get(start.topic, start.partition, topicId)
    if (isStratalogError(found)) return found
    const { rack = '', redirectEpoch, anyReplica } = start
    const client = { rack, connection: context.connection }
    const reader = new PartitionReader(start, found, this.#throttle, {
      permission,
      limit: new ReadLimit(context, quotas.readMeters, clock),
      follower: redirectEpoch === undefined || anyReplica ? null : found.asFollower(redirectEpoch),
      selectReplica: (offset) => (anyReplica ? null : this.#selector.select(found, client, offset)),
      waitsForBucket: false,
    })
    return reader.startFault() ?? reader
  }

  /**
   * Converts a reader's error to the error for the client, including the leader's address, and passes it to `done`.
   * That call may be delayed briefly while a leader is elected.
   */
  reportError(error: unknown, done: ErrorCallback): void {
    this.#options.errorDelay.report(this.#options.toClientError(error), done)
  }

  /** Request-level errors: INVALID_REQUEST. */
  listOffsets(context: RequestContext, queries: readonly OffsetQuery[]): Promise<readonly OffsetResponse[]> {
    return this.#authorizerFor('describe', context).serveAllowed(
      queries,
      (allowed) => this.#offsets.listOffsets(allowed),
      ({ topic, partition }, error) => ({ topic, partition, offset: -1, timestampMs: -1, error }),
    )
  }

  /**
   * Divides offset ranges into splits. Requires the Read permission, as fetching the splits does. Request-level errors:
   * INVALID_REQUEST.
   */
  planSplits(context: RequestContext, queries: readonly SplitQuery[]): Promise<readonly SplitResponse[]> {
    return this.#authorizerFor('read', context).serveAllowed(
      queries,
      (allowed) => this.#offsets.planSplits(allowed),
      ({ topic, partition }, error) => ({ topic, partition, error }),
    )
  }

  /** Looks up offsets for clients of the Kafka protocol. */
  recordOffsets(
    context: RequestContext,
    queries: readonly RecordOffsetQuery[],
  ): Promise<readonly (RecordOffset | StratalogError)[]> {
    return this.#authorizerFor('describe', context).serveAllowed<RecordOffsetQuery, RecordOffset | StratalogError>(
      queries,
      (allowed) => this.#recordOffsets.offsets(allowed),
      (_, error) => error,
    )
  }

  /** Looks up the end offsets of leader epochs; see {@link RecordOffsets.epochEnds}. */
  epochEnds(
    context: RequestContext,
    queries: readonly EpochEndQuery[],
  ): Promise<readonly (EpochEnd | null | StratalogError)[]> {
    return this.#authorizerFor('describe', context).serveAllowed<EpochEndQuery, EpochEnd | null | StratalogError>(
      queries,
      (allowed) => this.#recordOffsets.epochEnds(allowed),
      (_, error) => error,
    )
  }

  /**
   * Returns one result per query, as soon as records are available. Request-level errors: INVALID_REQUEST, OVERLOADED;
   * BROKER_NOT_AVAILABLE if this broker cannot tell whether a topic exists.
   */
  async fetchRecords(context: RequestContext, request: RecordRequest): Promise<readonly PartitionRecords[]> {
    const { quotas, image, lookup } = this.#options
    checkRecordRequest(request)
    const countsAgainstQuota = quotas.readMeters.hasQuotas && request.isProbe !== true
    const authorizer = this.#authorizerFor('read', context)
    if (countsAgainstQuota) {
      // End the quota wait only if all topics are denied, so that including a denied topic cannot bypass the quota.
      const areAllTopicsDenied = (): boolean =>
        request.queries.every(({ topic }) => authorizer.authorizationError(topic) !== null)
      await unlessInterrupted(
        interruptionOf(context, areAllTopicsDenied),
        quotas.waitForQuota(quotas.readMeters, context),
      )
    }
    const areTopicsKnown = (): boolean =>
      request.queries.every(({ topic }) => image().topicsByName.has(topic) || authorizer.authorizationError(topic))
    if (!areTopicsKnown()) await lookup.confirmAbsence(areTopicsKnown, 'the topic')
    const responses = await authorizer.serveAllowed(
      request.queries,
      (queries, hasDeniedQueries, interruption) =>
        this.#records.fetch(context, hasDeniedQueries ? { ...request, queries, maxWaitMs: 0 } : request, interruption),
      deniedRecords,
    )
    assertAuthorized(context)
    if (countsAgainstQuota) quotas.readMeters.spend(context, recordBytesOf(responses))
    return responses
  }

  /**
   * Reads records for the broker itself, without authorization or quotas. Other errors: as for {@link fetchRecords}.
   * @param signal abort it to release the memory of the response.
   */
  fetchInternal(request: RecordRequest, signal: AbortSignal): Promise<readonly PartitionRecords[]> {
    return this.#records.fetch({ connection: this.#internalConnection, signal }, request)
  }

  /**
   * The newest records of a topic that match a filter. Errors: TOPIC_AUTHORIZATION_FAILED, OVERLOADED; see
   * {@link RecordQueries.search}.
   */
  async searchRecords(
    context: RequestContext,
    request: SearchRequest,
  ): Promise<SearchResponse & { readonly warnings: readonly string[] }> {
    const { quotas } = this.#options
    await this.#checkTopic(context, 'read', request.topic)
    if (quotas.readMeters.hasQuotas) await quotas.waitForQuota(quotas.readMeters, context)
    const reservation = await reserveResponse(context, MATCH_BYTES_MAX)
    const isFiltered = parseFilter(request.filter).some(testsContent)
    const decoded = isFiltered || request.decodes ? await this.#decodedMatches(context, request.topic) : null
    const response = await this.#queries.search(request, context, isFiltered ? decoded : null)
    const probe = (filter: string) => this.#queries.search({ ...request, filter, limit: 1 }, context, decoded)
    const warnings =
      request.cursor === null ? await filterWarnings(request.filter, response.matches.length > 0, probe) : []
    const bytes = response.matches.reduce((sum, { record }) => sum + sizeOfRecord(record), 0)
    const bytesMax = Math.min(PREVIEW_BYTES_MAX, Math.floor(MATCH_BYTES_MAX / response.matches.length))
    const matches = await prepareForSending(reservation, response.matches, request.decodes ? decoded : null, bytesMax)
    if (quotas.readMeters.hasQuotas) quotas.readMeters.spend(context, bytes)
    return { ...response, matches, warnings }
  }

  /** One record and its batch. Errors: TOPIC_AUTHORIZATION_FAILED; see {@link RecordQueries.describe}. */
  async describeRecord(
    context: RequestContext,
    topic: string,
    partition: number,
    offset: number,
    decodes: boolean,
  ): Promise<RecordDetails> {
    const { quotas } = this.#options
    await this.#checkTopic(context, 'read', topic)
    if (quotas.readMeters.hasQuotas) await quotas.waitForQuota(quotas.readMeters, context)
    const reservation = await reserveResponse(context, VALUE_BYTES_MAX)
    const details = await this.#queries.describe(topic, partition, offset)
    const decoded = decodes ? await this.#decodedMatches(context, topic) : null
    const [match] = await prepareForSending(reservation, [{ ...details, partition }], decoded, VALUE_BYTES_MAX)
    assertAuthorized(context)
    if (quotas.readMeters.hasQuotas) quotas.readMeters.spend(context, sizeOfRecord(details.record))
    return { ...details, record: match!.record, valueBytes: match!.valueBytes }
  }

  /** Returns a decoder for records that the caller has read from `topic`; null if the broker has no schemas. */
  openDecoder(context: RequestContext, topic: string): Promise<TopicDecoder | null> {
    return TopicDecoder.open(this.#options.schemas, { caller: context, topic }, context.connection.fetchAccount)
  }

  /** Streams new records that match a filter. Errors: TOPIC_AUTHORIZATION_FAILED; see {@link LiveRecords}. */
  async follow(context: RequestContext, request: LiveRequest): Promise<LiveRecords> {
    await this.#checkTopic(context, 'read', request.topic)
    const live = new LiveRecords(context, request, this.#liveOptions())
    await live.begin()
    return live
  }

  /** Streams all records from a position. Errors: TOPIC_AUTHORIZATION_FAILED; see {@link RecordTail}. */
  async tail(context: RequestContext, request: TailRequest): Promise<RecordTail> {
    await this.#checkTopic(context, 'read', request.topic)
    const tail = new RecordTail(context, request, this.#liveOptions())
    await tail.begin()
    return tail
  }

  /**
   * Returns a histogram of a topic's records over time, with at most `bucketCount` buckets.
   * Errors: TOPIC_AUTHORIZATION_FAILED; see {@link RecordQueries.activity}.
   */
  async activity(context: RequestContext, topic: string, bucketCount: number): Promise<PartialActivity> {
    await this.#checkTopic(context, 'describe', topic)
    return await this.#queries.activity(topic, bucketCount)
  }

  /**
   * Fetches whole batches of several partitions in one response; see {@link BatchFetcher}. A client that is over its
   * quota receives no batches and a throttle time.
   */
  async fetchBatches(context: RequestContext, request: BatchRequest): Promise<BatchResponse> {
    const { readMeters } = this.#options.quotas
    if (!readMeters.hasQuotas) return await this.#fetchAllowed(context, request)
    if (readMeters.waitMs(context) === 0) {
      const maxBytes = Math.min(request.maxBytes, Math.floor(readMeters.burstMax(context)))
      const response = await this.#fetchAllowed(context, { ...request, maxBytes })
      // Other connections of the client may have used the quota up in the meantime.
      if (readMeters.waitMs(context) === 0) {
        context.throttle?.(readMeters.spend(context, sizeOf(response.partitions.map(({ chunks }) => chunks))))
        return response
      }
      response.release()
      context.throttle?.(readMeters.waitMs(context))
      return { partitions: response.partitions.map(withoutRecords), release: () => undefined }
    }
    context.throttle?.(readMeters.waitMs(context))
    return await this.#fetchAllowed(context, { ...request, maxBytes: 0, maxWaitMs: 0 })
  }

  /**
   * Calls `listener` when a read of the partition may have a different result. Does nothing if the partition is not on
   * this broker.
   * @returns a function that stops watching.
   */
  watch({ topic, partition, topicId }: NamedPartition, listener: () => void): () => void {
    const found = this.#options.registry.get(topic, partition, topicId)
    return isStratalogError(found) ? () => undefined : found.onAdvance(listener)
  }

  /** Fetches the partitions that the client may read. */
  async #fetchAllowed(context: RequestContext, request: BatchRequest): Promise<BatchResponse> {
    const { queries } = request
    if (request.isFollower === true && this.#options.access.isEnforced) {
      return { partitions: queries.map((query) => failedBatches(followerFetchError(query))), release: () => undefined }
    }
    let release = (): void => undefined
    const { access, internalTopics } = this.#options
    const { version } = access
    const authorizer = this.#authorizerFor('read', context)
    // Idle partitions are those of a fetch session that were unchanged when the request arrived. One that changes
    // during the wait is "woken", and its response follows the responses to `queries`.
    const wokenQueries: BatchQuery[] = []
    let wokenResponses: readonly PartitionBatches[] = []
    const idle = request.idle && trackWokenPartitions(request.idle, wokenQueries)
    const partitions = await authorizer.serveAllowed(
      queries,
      async (allowed, hasDeniedQueries, interruption) => {
        const allowedRequest = {
          ...request,
          queries: allowed,
          maxWaitMs: hasDeniedQueries ? 0 : request.maxWaitMs,
          idle,
        }
        // Any ACL change may affect an idle partition, so it ends the wait. The next request re-authorizes them all.
        const interrupt = idle === undefined ? interruption : interruptionOf(context, () => access.version !== version)
        const response = await this.#batches.fetch(context, allowedRequest, interrupt)
        release = response.release
        wokenResponses = response.partitions.slice(allowed.length)
        return response.partitions.slice(0, allowed.length)
      },
      (_, error) => failedBatches(error),
    )
    if (wokenQueries.length === 0)
      return await internalTopics.translateResponse(context, queries, { partitions, release })
    const authorizedResponses = wokenQueries.map(({ topic }, index) => {
      const refusal = authorizer.authorizationError(topic)
      return refusal === null ? wokenResponses[index]! : failedBatches(refusal)
    })
    const all = { partitions: [...partitions, ...authorizedResponses], release }
    return await internalTopics.translateResponse(context, [...queries, ...wokenQueries], all)
  }

  /** Must be called when the broker stops. Completes waiting requests with the available records. */
  endWaits(): void {
    this.#records.endWaits()
    this.#batches.endWaits()
  }

  /** Errors: TOPIC_AUTHORIZATION_FAILED, and those of {@link TopicLookup.topic}. */
  async #checkTopic(context: RequestContext, operation: 'read' | 'describe', topic: string): Promise<void> {
    this.#options.access.assert(context, operation, 'topic', topic)
    await this.#options.lookup.topic(topic)
  }

  #liveOptions(): LiveRecordsOptions {
    const { image, clock } = this.#options
    return {
      image,
      fetch: this.fetchRecords.bind(this),
      openDecoder: this.openDecoder.bind(this),
      nowMs: () => clock.nowMs(),
    }
  }

  async #decodedMatches(context: RequestContext, topic: string): Promise<DecodedMatches | null> {
    const decoder = await this.openDecoder(context, topic)
    return decoder && new DecodedMatches(decoder, topic, this.fetchInternal.bind(this))
  }

  /** Finds a partition for this client. A follower in the client's rack serves it; a leader may redirect it. */
  #findFor({ topic, partition, topicId }: NamedPartition, client: RackClient): FetchablePartition | StratalogError {
    const found = this.#options.registry.get(topic, partition, topicId)
    if (isStratalogError(found) || client.rack === '') return found
    return {
      records: (this.#selector.mayServeFromFollower(client.rack) ? found.asFollower() : null) ?? found.records,
      traffic: found.traffic,
      onAdvance: (listener) => found.onAdvance(listener),
      selectReplica: (offset) => this.#selector.select(found, client, offset),
    }
  }

  #find(start: FetchPosition): PartitionReader | StratalogError {
    const found = this.#options.registry.get(start.topic, start.partition, start.topicId)
    return isStratalogError(found) ? found : new PartitionReader(start, found, this.#throttle)
  }

  #authorizerFor(operation: 'read' | 'describe', context: RequestContext): TopicAuthorizer {
    return new TopicAuthorizer(this.#options.access, context, operation)
  }
}

/** Reserves memory for up to `bytes` of records until the call ends. Errors: OVERLOADED, CANCELLED. */
async function reserveResponse({ connection, signal }: RequestContext, bytes: number): Promise<Reservation> {
  if (signal.aborted) throw new StratalogError('CANCELLED')
  const reservation = connection.fetchAccount.open()
  whenAborted(signal, () => reservation.release())
  await reserveResponseMemory(reservation, MEMORY_COPIES_PER_RECORD * bytes, signal)
  return reservation
}

/**
 * Decodes the matches unless `decoded` is null, and resizes the reservation for a response with them.
 * @param bytesMax the size to which decoded values are truncated.
 */
async function prepareForSending(
  reservation: Reservation,
  found: readonly Match[],
  decoded: DecodedMatches | null,
  bytesMax: number,
): Promise<readonly Match[]> {
  reservation.remove(reservation.usedBytes)
  for (const { record } of found) reservation.add(MEMORY_COPIES_PER_RECORD * sizeOfRecord(record))
  reservation.trim()
  const matches = (await decoded?.previews(found, bytesMax)) ?? found
  for (const { record } of matches) reservation.add(MEMORY_COPIES_PER_RECORD * decodedSizeOf(record))
  reservation.markSending()
  return matches
}

function sizeOf(responses: readonly (readonly { readonly length: number }[])[]): number {
  let bytes = 0
  for (const pieces of responses) for (const { length } of pieces) bytes += length
  return bytes
}

function deniedRecords({ topic, partition, offset }: RecordQuery, error: StratalogError): PartitionRecords {
  const bounds = { visibleEnd: 0, highWatermark: 0, logStartOffset: 0, leaderEpoch: 0 }
  return { topic, partition, nextOffset: offset ?? -1, ...bounds, error, records: [] }
}

function withoutRecords(batches: PartitionBatches): PartitionBatches {
  return batches.chunks.length === 0 ? batches : { ...batches, chunks: [], aborted: [], isCaughtUp: false }
}

/** Wraps `idle` so that each partition that it returns is also appended to `wokenQueries`. */
function trackWokenPartitions(idle: IdlePartitions, wokenQueries: BatchQuery[]): IdlePartitions {
  const takeDue = (): readonly BatchQuery[] => {
    const due = idle.takeDue()
    for (const query of due) wokenQueries.push(query)
    return due
  }
  return { takeDue, onDue: idle.onDue }
}

function followerFetchError({ topic }: BatchQuery): StratalogError {
  const text = 'fetching as a follower is not allowed: brokers replicate over their own protocol'
  return new StratalogError('TOPIC_AUTHORIZATION_FAILED', text, { topic })
}
