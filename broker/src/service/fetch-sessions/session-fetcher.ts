/**
 * Serves Kafka's Fetch requests, with or without a session (KIP-227).
 *
 * | Session epoch | Kind of request |
 * |---|---|
 * | -1 | full; closes the session that it names |
 * | 0 | full; closes the session that it names, and opens one if the cache admits it |
 * | other | incremental: lists only changed partitions; the response has only partitions with updates |
 */

import { randomInt } from 'node:crypto'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { Isolation } from '../../partition/partition-types.ts'
import { principalText } from '../../security/principal.ts'
import type { BatchRequest, IdlePartitions } from '../fetch/batch-fetcher.ts'
import type { FetchApi, FetchApiOptions } from '../fetch/fetch-api.ts'
import { type BatchQuery, failedBatches, type PartitionBatches } from '../fetch/partition-fetch.ts'
import type { RequestContext } from '../request-context.ts'
import type { TopicNames } from '../topics/topic-names.ts'
import { FetchSession, type SessionOutcome, type SessionPartitionKey, type SessionRound } from './fetch-session.ts'
import { SessionCache, type SessionLimits } from './session-cache.ts'

export interface RequestedPartition
  extends SessionPartitionKey,
    Pick<BatchQuery, 'offset' | 'leaderEpoch' | 'lastEpoch' | 'maxBytes'> {
  /** Shared by the partitions of a topic in one request. */
  readonly topic: RequestedTopic
}

export interface RequestedTopic {
  /** In a request that uses ids, null until the id is resolved. The name is then kept even if the topic is deleted. */
  name: string | null
  /** Empty in a request that uses names. */
  readonly id: Uint8Array
}

export interface SessionRequest extends Omit<BatchRequest, 'queries' | 'idle'> {
  readonly sessionId: number
  readonly sessionEpoch: number
  readonly usesTopicIds: boolean
  readonly isolation: Isolation
  /** The partitions to read, without duplicates. */
  readonly wanted: readonly RequestedPartition[]
  /** The partitions to remove from the session. */
  readonly forgotten: readonly SessionPartitionKey[]
}

export type SessionError = 'FETCH_SESSION_ID_NOT_FOUND' | 'INVALID_FETCH_SESSION_EPOCH' | 'FETCH_SESSION_TOPIC_ID_ERROR'

export interface FetchedPartition {
  readonly requested: RequestedPartition
  readonly batches: PartitionBatches
}

export interface SessionResponse {
  /** 0 if the request has no session. */
  readonly sessionId: number
  readonly partitions: readonly FetchedPartition[]
  /** Releases the buffers of the fetched records. Must be called once, after the response has been sent. */
  readonly release: () => void
}

export interface SessionFetcherOptions extends Pick<FetchApiOptions, 'access' | 'clock'> {
  readonly fetch: Pick<FetchApi, 'fetchBatches' | 'watch'>
  readonly topicNames: Pick<TopicNames, 'resolve'>
  readonly fetchSessionLimits: SessionLimits
}

const NO_SESSION = 0
const OPENING_EPOCH = 0
const CLOSING_EPOCH = -1
const SESSION_ID_END = 2 ** 31
/** No topic has a longer name. A request with a longer one gets no session, so that session memory stays bounded. */
const TOPIC_KEY_LENGTH_MAX = 255
/**
 * Interval for re-reading idle partitions, to detect changes that no watch reports, such as a new list of super users.
 */
const RECHECK_MS = 30_000
/** A shorter interval for clients with a rack, because a follower may have become eligible or lost its leader. */
const RACK_RECHECK_MS = 2000

class ClientSession extends FetchSession<RequestedPartition> {
  readonly usesTopicIds: boolean
  /** The inputs that a read's result depends on, apart from the partition itself. */
  #conditions: readonly unknown[] = []
  #checkedMs = 0

  constructor(usesTopicIds: boolean) {
    super()
    this.usesTopicIds = usesTopicIds
  }

  /** Marks all partitions as due for a re-read if the conditions have changed, or after `intervalMs` without one. */
  recheckIfNeeded(conditions: readonly unknown[], nowMs: number, intervalMs: number): void {
    const isSame = conditions.every((condition, index) => condition === this.#conditions[index])
    if (isSame && nowMs - this.#checkedMs < intervalMs) return
    this.#conditions = conditions
    this.#checkedMs = nowMs
    this.makeAllDue()
  }
}

export class SessionFetcher {
  readonly #options: SessionFetcherOptions
  readonly #cache: SessionCache<ClientSession>
  /** Sessions identify a connection by a token, so that they do not keep a closed connection in memory. */
  readonly #connectionTokens = new WeakMap<object, object>()

  constructor(options: SessionFetcherOptions) {
    this.#options = options
    this.#cache = new SessionCache(options.fetchSessionLimits, () => randomInt(1, SESSION_ID_END))
  }

  get counts(): Pick<SessionCache<never>, 'sessionCount' | 'partitionCount' | 'evictionCount'> {
    return this.#cache
  }

  async fetch(context: RequestContext, request: SessionRequest): Promise<SessionResponse | SessionError> {
    const isFullFetch = request.sessionEpoch === OPENING_EPOCH || request.sessionEpoch === CLOSING_EPOCH
    const owner = principalText(context.principal)
    const sessionId = isFullFetch ? this.#openSession(owner, request) : this.#continueSession(owner, request)
    if (typeof sessionId === 'string') return sessionId
    const session = this.#cache.get(sessionId, owner)
    if (session === null) return { sessionId, ...(await this.#read(context, request, request.wanted)) }
    const round = this.#beginRound(context, request, session)
    const { partitions, release } = await this.#read(context, request, round.take(), round)
    // The request was aborted, so the client will never receive the session id.
    if (isFullFetch && context.signal.aborted) this.#cache.remove(sessionId, owner)
    const included = round.complete(partitions.map(({ batches }) => outcomeOf(batches)))
    if (included !== null) return { sessionId, partitions: partitions.filter((_, index) => included[index]), release }
    release()
    return 'INVALID_FETCH_SESSION_EPOCH'
  }

  #openSession(owner: string, { sessionId, sessionEpoch, usesTopicIds, wanted }: SessionRequest): number {
    this.#cache.remove(sessionId, owner)
    if (sessionEpoch === CLOSING_EPOCH || !wanted.every(isCacheable)) return NO_SESSION
    const session = new ClientSession(usesTopicIds)
    session.update(wanted, [])
    return this.#cache.add(session, owner, this.#options.clock.monotonicMs()) ?? NO_SESSION
  }

  #continueSession(owner: string, request: SessionRequest): number | SessionError {
    const { sessionId, sessionEpoch, usesTopicIds, wanted, forgotten } = request
    const session = this.#cache.get(sessionId, owner)
    if (session === null) return 'FETCH_SESSION_ID_NOT_FOUND'
    if (session.epoch !== sessionEpoch) return 'INVALID_FETCH_SESSION_EPOCH'
    if (session.usesTopicIds !== usesTopicIds) return 'FETCH_SESSION_TOPIC_ID_ERROR'
    session.update(wanted, forgotten)
    if (session.size > 0 && wanted.every(isCacheable)) {
      return this.#cache.touch(sessionId, this.#options.clock.monotonicMs()) ? sessionId : 'FETCH_SESSION_ID_NOT_FOUND'
    }
    this.#cache.remove(sessionId, owner)
    return session.size === 0 ? NO_SESSION : 'FETCH_SESSION_ID_NOT_FOUND'
  }

  #beginRound(
    context: RequestContext,
    request: SessionRequest,
    session: ClientSession,
  ): SessionRound<RequestedPartition> {
    const { fetch, access, clock } = this.#options
    const { isolation, rack = '', isFollower } = request
    const token = this.#connectionTokens.get(context.connection) ?? {}
    this.#connectionTokens.set(context.connection, token)
    const conditions = [isolation, rack, isFollower, token, access.version]
    session.recheckIfNeeded(conditions, clock.monotonicMs(), rack === '' ? RECHECK_MS : RACK_RECHECK_MS)
    return session.begin(({ topic, topicKey, partition }, listener) => {
      const name = this.#nameOf(context, topic, topicKey)
      return isStratalogError(name)
        ? () => undefined
        : fetch.watch({ topic: name, topicId: topic.id, partition }, listener)
    })
  }

  /** Reads `initialPartitions`, then any partitions that become due meanwhile. Returns the results in that order. */
  async #read(
    context: RequestContext,
    request: SessionRequest,
    initialPartitions: readonly RequestedPartition[],
    round?: SessionRound<RequestedPartition>,
  ): Promise<Omit<SessionResponse, 'sessionId'>> {
    const taken = [...initialPartitions]
    const errors = new Map<RequestedPartition, StratalogError>()
    const queriesOf = (partitions: readonly RequestedPartition[]): BatchQuery[] => {
      const queries: BatchQuery[] = []
      for (const wanted of partitions) {
        const name = this.#nameOf(context, wanted.topic, wanted.topicKey)
        if (isStratalogError(name)) errors.set(wanted, name)
        else queries.push(queryOf(name, wanted, request.isolation))
      }
      return queries
    }
    const queries = queriesOf(initialPartitions)
    const idle: IdlePartitions | undefined = round && {
      onDue: round.onDue,
      takeDue: () => {
        const due = round.take()
        for (const wanted of due) taken.push(wanted)
        return queriesOf(due)
      },
    }
    const { minBytes, maxBytes, isFollower, rack } = request
    const maxWaitMs =
      errors.size > 0 || (request.sessionEpoch <= 0 && initialPartitions.length === 0) ? 0 : request.maxWaitMs
    const batchRequest = { queries, idle, maxWaitMs, minBytes, maxBytes, isFollower, rack }
    const { partitions, release } = await this.#options.fetch.fetchBatches(context, batchRequest)
    let nextIndex = 0
    const fetched = taken.map((wanted) => {
      const error = errors.get(wanted)
      return { requested: wanted, batches: error === undefined ? partitions[nextIndex++]! : failedBatches(error) }
    })
    return { partitions: fetched, release }
  }

  #nameOf(context: RequestContext, topic: RequestedTopic, topicKey: string): string | StratalogError {
    const name = topic.name ?? this.#options.topicNames.resolve(context, 'read', topicKey)
    if (!isStratalogError(name)) topic.name = name
    return name
  }
}

function isCacheable({ topicKey }: SessionPartitionKey): boolean {
  return topicKey.length <= TOPIC_KEY_LENGTH_MAX
}

function queryOf(name: string, wanted: RequestedPartition, isolation: Isolation): BatchQuery {
  const { topic, partition, offset, leaderEpoch, lastEpoch, maxBytes } = wanted
  return { topic: name, topicId: topic.id, partition, offset, leaderEpoch, lastEpoch, maxBytes, isolation }
}

function outcomeOf({ range, chunks, divergence, readReplica, isCaughtUp }: PartitionBatches): SessionOutcome {
  return {
    range,
    hasRecords: chunks.length > 0,
    needsClientAction: divergence !== null || readReplica !== null,
    isCaughtUp,
  }
}
