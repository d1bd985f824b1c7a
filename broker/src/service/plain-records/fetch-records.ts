/**
 * Fetches plain records (individual records instead of record batches) for callers that use no client library. Any
 * broker can serve such a request: it forwards the reads of partitions that it does not lead to their leaders.
 *
 * ```
 *  request ── partitions led here ───── LocalRecords ─────────┐
 *          └─ led by others ── LeaderRecords, one per leader ─┴─ one response, when any of them has records
 * ```
 */

import { setTimeout as pause } from 'node:timers/promises'
import { isStratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import type { Reservation } from '../../runtime/fetch-memory.ts'
import type { Interruption } from '../../security/call-authorization.ts'
import { LEADERLESS_ERRORS, type LeaderErrors } from '../leader-errors.ts'
import type { RequestContext } from '../request-context.ts'
import { FORWARDED_BYTES_MAX, LeaderRecords, type ServingOptions, serveLeaderRecords } from './leader-records.ts'
import { dividedLimits, LocalRecords, type LocalRecordsOptions } from './local-records.ts'
import { decodeRecords } from './record-messages.ts'
import type { PartitionRecords, RecordQuery, RecordRequest } from './record-types.ts'
import {
  hasRecords,
  MEMORY_COPIES_PER_RECORD,
  MEMORY_TIMEOUT_MS,
  outOfFetchMemory,
  readWhenMemoryAvailable,
  recordBytesOf,
  resumedQueries,
} from './response-memory.ts'

export interface RecordFetcherOptions extends LocalRecordsOptions, ServingOptions {
  readonly errors: Pick<LeaderErrors, 'otherLeaderOf'>
  readonly requests: Pick<PeerRequests, 'send' | 'serve'>
}

/** The caller of a fetch: a client, or the broker itself. */
export interface FetchCaller extends Pick<RequestContext, 'signal'> {
  readonly connection: Pick<RequestContext['connection'], 'fetchBudget' | 'fetchAccount'>
}

/** The partitions of a request that one broker serves. */
interface BrokerPart {
  /** Null for this broker. */
  readonly leaderId: number | null
  /** The indexes of these partitions in the request's `queries`. */
  readonly indexes: number[]
}

/** A request in flight. */
interface Call {
  /** The memory reservation for the whole response. */
  readonly reservation: Reservation
  /** Aborts all waits when the client disconnects or the broker stops. */
  readonly signal: AbortSignal
}

/** How long a fetch is retried while its partitions have no leader. */
const RETRY_TIMEOUT_MS = 3000
const RETRY_INTERVAL_MS = 100
/** The memory of partly read batches, relative to the limit of the fetch memory. */
const PARKED_SHARE = 0.25

export class RecordFetcher {
  readonly #options: RecordFetcherOptions
  readonly #local: LocalRecords
  readonly #leaders: LeaderRecords
  readonly #waits = new Set<AbortController>()
  readonly #endPeerWaits: () => void

  constructor(options: RecordFetcherOptions) {
    this.#options = options
    this.#local = new LocalRecords(options, PARKED_SHARE * options.fetchMemory.limitBytes)
    this.#leaders = new LeaderRecords(options.requests)
    this.#endPeerWaits = serveLeaderRecords(options, this.#local)
  }

  /**
   * Reads the records of the requested partitions, waiting up to `maxWaitMs` for some to arrive. The response's bytes
   * count against the connection's budget and the fetch memory until the caller's `signal` aborts.
   * Errors: OVERLOADED.
   * @param request already validated and authorized.
   * @param interruption ends the wait early if the caller loses access.
   */
  async fetch(
    { connection, signal }: FetchCaller,
    request: RecordRequest,
    interruption?: Interruption,
  ): Promise<readonly PartitionRecords[]> {
    const wait = new AbortController()
    const { fetchBudget, fetchAccount } = connection
    const reservation = fetchAccount.open()
    let unsentBytes = 0
    const end = (): void => {
      this.#waits.delete(wait)
      wait.abort(signal.reason)
      reservation.release()
      fetchBudget.release(unsentBytes)
    }
    this.#waits.add(wait)
    whenAborted(signal, end)
    const stopListening = interruption?.(() => wait.abort())
    try {
      if (fetchBudget.isExhausted) await whenDrained(fetchBudget, wait.signal)
      const responses = await this.#fetch(request, { reservation, signal: wait.signal })
      reservation.markSending()
      if (!signal.aborted) unsentBytes = recordBytesOf(responses)
      fetchBudget.acquire(unsentBytes)
      return responses
    } catch (error) {
      reservation.release()
      throw error
    } finally {
      stopListening?.()
    }
  }

  /** Called when the broker stops. Completes waiting reads with the available records. */
  endWaits(): void {
    for (const wait of this.#waits) wait.abort()
    this.#endPeerWaits()
  }

  async #fetch(request: RecordRequest, call: Call): Promise<readonly PartitionRecords[]> {
    const endMs = performance.now() + request.maxWaitMs
    let retryEndMs = Number.POSITIVE_INFINITY
    let current = request
    for (;;) {
      const found = await readWhenMemoryAvailable(current, call.reservation, call.signal, (next) =>
        this.#queryLeaders(next, call),
      )
      // `found` is null if the wait was aborted before other brokers were queried. The local read then returns
      // NOT_LEADER_OR_FOLLOWER for their partitions, which redirects the client.
      const responses = found ?? (await this.#local.fetch({ ...current, maxWaitMs: 0 }, call.reservation, call.signal))
      if (!isLeaderless(responses) || call.signal.aborted) return responses
      const nowMs = performance.now()
      // The retry period starts when the missing leader is first noticed, which may be late in a long poll.
      retryEndMs = Math.min(retryEndMs, nowMs + RETRY_TIMEOUT_MS)
      if (nowMs >= retryEndMs || nowMs + RETRY_INTERVAL_MS >= endMs) return responses
      call.reservation.trim()
      await pause(RETRY_INTERVAL_MS)
      const queries = resumedQueries(current.queries, responses)
      current = { ...request, queries, maxWaitMs: Math.max(0, endMs - performance.now()) }
    }
  }

  /**
   * Queries all leaders once. If none has records, queries them again and waits for the first that does. Returns null
   * if the memory for the responses of other brokers was refused.
   */
  async #queryLeaders(request: RecordRequest, call: Call): Promise<PartitionRecords[] | null> {
    const { reservation, signal } = call
    const brokerParts = this.#groupByLeader(request.queries)
    const remoteCount = brokerParts.filter(({ leaderId }) => leaderId !== null).length
    if (remoteCount === 0) return await this.#local.fetch(request, reservation, signal)
    const dividedRequest = { ...request, limits: dividedLimits(request.limits, brokerParts.length) }
    const remoteBytes = MEMORY_COPIES_PER_RECORD * Math.min(dividedRequest.limits.bytes, FORWARDED_BYTES_MAX)
    if (!reservation.tryAdd(remoteCount * remoteBytes, true)) return null
    const responses = new Array<PartitionRecords>(request.queries.length)
    const fetchPart = async (
      brokerPart: BrokerPart,
      queries: readonly RecordQuery[],
      maxWaitMs: number,
      abortSignal: AbortSignal,
    ) => {
      const part = { ...dividedRequest, queries: brokerPart.indexes.map((index) => queries[index]!), maxWaitMs }
      const found = await this.#fetchFrom(
        brokerPart.leaderId,
        part,
        maxWaitMs === 0 ? remoteBytes : 0,
        call,
        abortSignal,
      )
      for (const [i, index] of brokerPart.indexes.entries()) if (found !== null) responses[index] = found[i]!
      return reservation.isRefused || (found?.some(hasResult) ?? false)
    }
    const startMs = performance.now()
    const found = await Promise.all(
      brokerParts.map((brokerPart) => fetchPart(brokerPart, request.queries, 0, new AbortController().signal)),
    )
    const remainingMs = request.maxWaitMs - (performance.now() - startMs)
    if (found.includes(true) || remainingMs <= 0 || signal.aborted) return responses
    reservation.trim()
    const queries = resumedQueries(request.queries, responses)
    const waitController = new AbortController()
    const end = (): void => waitController.abort()
    whenAborted(signal, end)
    await Promise.all(
      brokerParts.map(async (brokerPart) => {
        if (await fetchPart(brokerPart, queries, remainingMs, waitController.signal)) end()
      }),
    ).finally(end)
    return responses
  }

  /**
   * Fetches from one leader, or from this broker if `leaderId` is null. Returns null if `signal` aborted. If the leader
   * is unreachable, the errors of its partitions name it, so that the client can contact it directly.
   * @param reservedBytes the bytes added to the reservation for the response of another broker.
   */
  async #fetchFrom(
    leaderId: number | null,
    request: RecordRequest,
    reservedBytes: number,
    call: Call,
    signal: AbortSignal,
  ): Promise<readonly PartitionRecords[] | null> {
    const { reservation } = call
    if (leaderId === null) return await this.#local.fetch(request, reservation, signal)
    const found = await this.#leaders.fetch(leaderId, request, signal)
    reservation.remove(reservedBytes)
    if (found === null) return null
    if (!isStratalogError(found)) {
      const bytes = MEMORY_COPIES_PER_RECORD * recordBytesOf(found)
      return reservation.tryAdd(bytes, true) ? found : found.map(withoutRecords)
    }
    return await this.#local.fetch({ ...request, maxWaitMs: 0 }, reservation, signal)
  }

  #groupByLeader(queries: readonly RecordQuery[]): BrokerPart[] {
    const brokerParts = new Map<number | null, BrokerPart>()
    for (const [index, { topic, partition }] of queries.entries()) {
      const leaderId = this.#options.errors.otherLeaderOf(topic, partition)
      brokerParts.getOrInsert(leaderId, { leaderId, indexes: [] }).indexes.push(index)
    }
    return [...brokerParts.values()]
  }
}

/**
 * Drops the records of a response for which no memory could be reserved, and rewinds it so that they are read again.
 * This can happen to a long poll's response, which has no advance reservation, or to one that exceeds the limits.
 */
function withoutRecords(response: PartitionRecords): PartitionRecords {
  const [first] = decodeRecords(response.records)
  return first === undefined ? response : { ...response, records: [], nextOffset: first.offset }
}

/** Waits while the connection has too many unsent bytes, or until `signal` aborts. Errors: OVERLOADED. */
async function whenDrained(budget: ByteBudget, signal: AbortSignal): Promise<void> {
  const endMs = performance.now() + MEMORY_TIMEOUT_MS
  while (budget.isExhausted && !signal.aborted && performance.now() < endMs) {
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        clearTimeout(timer)
        stopListening()
        resolve()
      }
      const timer = setTimeout(wake, endMs - performance.now())
      const stopListening = whenAborted(signal, wake)
      budget.onHalfFree(wake)
    })
  }
  if (budget.isExhausted && !signal.aborted) throw outOfFetchMemory('limits.fetch.connection.outstanding.bytes')
}

function hasResult(response: PartitionRecords): boolean {
  return hasRecords(response) || response.error !== null
}

/** Whether some partitions have no leader and none of the others has records. */
function isLeaderless(responses: readonly PartitionRecords[]): boolean {
  const results = responses.filter(hasResult)
  return results.length > 0 && results.every(({ error }) => error !== null && LEADERLESS_ERRORS.has(error.code))
}
