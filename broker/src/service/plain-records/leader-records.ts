/**
 * Fetches plain records (individual records, not record batches) from a partition leader on another broker. The leader
 * has already encoded them for the client, so this broker only relays them.
 *
 * The connection to the leader also carries heartbeats, so a response is limited to {@link FORWARDED_BYTES_MAX}. Long
 * polls wait at the leader. If the client stops waiting, a second peer request cancels the poll.
 */

import { setTimeout as pause } from 'node:timers/promises'
import type { StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import { FetchAccount, FetchMemory } from '../../runtime/fetch-memory.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import type { LocalRecords } from './local-records.ts'
import { CANCEL_FETCH_RECORDS, FETCH_RECORDS } from './peer-requests.ts'
import { checkRecordRequest, type PartitionRecords, type RecordRequest } from './record-types.ts'
import { readWhenMemoryAvailable } from './response-memory.ts'

export const FORWARDED_BYTES_MAX: number = 512 * 1024
/**
 * The response limit of a request that waits at the leader. It is lower because no memory is reserved for that
 * response.
 */
const LONG_POLL_BYTES_MAX = 64 * 1024
/** The size of the separate fetch memory for other brokers' requests, as a fraction of that for clients. */
const PEER_MEMORY_FRACTION = 1 / 4
/** A wait id identifies a forwarded fetch, so that it can be cancelled. The ids wrap around at this value. */
const WAIT_ID_MODULUS = 2 ** 32
/**
 * Maximum long polls waiting at one leader. The requests in flight between two brokers are limited, and long polls must
 * leave room for the brokers' internal requests. Further readers poll every {@link RETRY_MS} instead.
 */
const LONG_POLLS_MAX = 300
const RETRY_MS = 1000

export class LeaderRecords {
  readonly #requests: Pick<PeerRequests, 'send'>
  /** The number of long polls waiting at each leader, by broker id. */
  readonly #longPollCounts = new Map<number, number>()
  #lastWaitId = 0

  constructor(requests: Pick<PeerRequests, 'send'>) {
    this.#requests = requests
  }

  /**
   * Like `LocalRecords.fetch`, but for partitions that broker `leaderId` leads. Returns an error if that broker is
   * unreachable, and null if `signal` aborted.
   */
  async fetch(
    leaderId: number,
    request: RecordRequest,
    signal: AbortSignal,
  ): Promise<readonly PartitionRecords[] | StratalogError | null> {
    if (request.maxWaitMs === 0) return await this.#forward(leaderId, request, signal)
    const longPollCount = this.#longPollCounts.get(leaderId) ?? 0
    if (longPollCount >= LONG_POLLS_MAX) {
      await pause(Math.min(request.maxWaitMs, RETRY_MS), null, { signal }).catch(() => {})
      return signal.aborted ? null : await this.#forward(leaderId, { ...request, maxWaitMs: 0 }, signal)
    }
    this.#longPollCounts.set(leaderId, longPollCount + 1)
    try {
      return await this.#forward(leaderId, request, signal)
    } finally {
      this.#longPollCounts.set(leaderId, this.#longPollCounts.get(leaderId)! - 1)
    }
  }

  async #forward(
    leaderId: number,
    request: RecordRequest,
    signal: AbortSignal,
  ): Promise<readonly PartitionRecords[] | StratalogError | null> {
    const bytesMax = request.maxWaitMs === 0 ? FORWARDED_BYTES_MAX : LONG_POLL_BYTES_MAX
    const limits = { ...request.limits, bytes: Math.min(request.limits.bytes, bytesMax) }
    this.#lastWaitId = (this.#lastWaitId + 1) % WAIT_ID_MODULUS
    const waitId = this.#lastWaitId
    const timeoutMs = request.maxWaitMs + FETCH_RECORDS.timeoutMs
    const pending = this.#requests.send(leaderId, FETCH_RECORDS, { request: { ...request, limits }, waitId }, timeoutMs)
    const responses = await resultOrError(() => unlessAborted(pending, signal))
    if (responses === null) void this.#requests.send(leaderId, CANCEL_FETCH_RECORDS, waitId).catch(() => {})
    return responses
  }
}

export interface ServingOptions {
  readonly requests: Pick<PeerRequests, 'serve'>
  /** Throws LEADER_NOT_AVAILABLE until the partitions are open. */
  readonly assertStarted: () => void
  readonly fetchMemory: FetchMemory
}

/**
 * Serves fetches that other brokers forward to this leader.
 * @returns a function that cancels all long polls that are still waiting.
 */
export function serveLeaderRecords(
  { requests, assertStarted, fetchMemory }: ServingOptions,
  local: LocalRecords,
): () => void {
  const waits = new Map<string, AbortController>()
  // Peer requests get a separate memory limit. If they shared the clients' limit, two brokers could deadlock: each
  // would fill its memory with reservations for forwarded requests that wait for memory on the other broker.
  const peerMemory = new FetchMemory(() => fetchMemory.limitBytes * PEER_MEMORY_FRACTION, fetchMemory.clock)
  const account = new FetchAccount(peerMemory)
  requests.serve(FETCH_RECORDS, async ({ request, waitId }, { brokerId }) => {
    assertStarted()
    const key = `${brokerId} ${waitId}`
    const wait = new AbortController()
    const reservation = account.open()
    waits.set(key, wait)
    try {
      checkRecordRequest(request)
      const read = (next: RecordRequest) => local.fetch(next, reservation, wait.signal)
      return (await readWhenMemoryAvailable(request, reservation, wait.signal, read))!
    } finally {
      waits.delete(key)
      reservation.release()
    }
  })
  requests.serve(CANCEL_FETCH_RECORDS, (waitId, { brokerId }) => {
    waits.get(`${brokerId} ${waitId}`)?.abort()
    return null
  })
  return () => {
    for (const wait of waits.values()) wait.abort()
  }
}

/** Resolves with the result, or with null if `signal` aborts first. */
async function unlessAborted<Result>(pending: Promise<Result>, signal: AbortSignal): Promise<Result | null> {
  if (signal.aborted) return null
  const aborted = Promise.withResolvers<null>()
  const stopListening = whenAborted(signal, () => aborted.resolve(null))
  try {
    return await Promise.race([pending, aborted.promise])
  } finally {
    stopListening()
    pending.catch(() => {})
  }
}
