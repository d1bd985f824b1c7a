/**
 * Memory accounting for responses that carry plain records (individual records rather than encoded batches). They count
 * against the broker's fetch memory limit, and a read waits while that memory is exhausted.
 */

import { StratalogError } from '@stratalog/proto'
import { atCapacity } from '../../runtime/capacities.ts'
import type { Reservation } from '../../runtime/fetch-memory.ts'
import { totalRecordBytes } from '../record-bytes.ts'
import type { PartitionRecords, RecordQuery, RecordRequest } from './record-types.ts'

/** A record is in memory three times: encoded, in the serialized or decoded response, and in the transport frame. */
export const MEMORY_COPIES_PER_RECORD = 3
/** How long a request waits for memory. A request with a longer `maxWaitMs` waits that long instead. */
export const MEMORY_TIMEOUT_MS = 10_000

/**
 * Calls `read` until it returns records or completes without being refused memory. Waits for memory between attempts.
 * If `signal` aborts, the result may be empty. Errors: OVERLOADED.
 *
 * @param read must not wait for memory itself, and returns null if it could not start.
 */
export async function readWhenMemoryAvailable(
  request: RecordRequest,
  reservation: Reservation,
  signal: AbortSignal,
  read: (request: RecordRequest) => Promise<readonly PartitionRecords[] | null>,
): Promise<readonly PartitionRecords[] | null> {
  const endMs = performance.now() + request.maxWaitMs
  for (let next = request; ;) {
    const responses = await read(next)
    if (!reservation.isRefused || responses?.some(hasRecords)) return responses
    if (!(await reservation.wait(Math.max(MEMORY_TIMEOUT_MS, endMs - performance.now()), signal))) {
      if (signal.aborted) return responses
      throw outOfFetchMemory()
    }
    const queries = responses === null ? next.queries : resumedQueries(next.queries, responses)
    next = { ...request, queries, maxWaitMs: Math.max(0, Math.floor(endMs - performance.now())) }
  }
}

/** Reserves the memory of a response whose maximum size is known. Errors: OVERLOADED, CANCELLED. */
export async function reserveResponseMemory(
  reservation: Reservation,
  bytes: number,
  signal: AbortSignal,
): Promise<void> {
  while (!reservation.tryAdd(bytes, true)) {
    if (await reservation.wait(MEMORY_TIMEOUT_MS, signal)) continue
    throw signal.aborted ? new StratalogError('CANCELLED') : outOfFetchMemory()
  }
}

/** @param setting the limit that is exhausted. */
export function outOfFetchMemory(setting = 'limits.fetch.outstanding.bytes'): StratalogError {
  return atCapacity(
    'fetch-memory',
    new StratalogError('OVERLOADED', `no memory for this read: unsent responses have exhausted ${setting}`, {
      hint: `Retry later, or raise ${setting}.`,
    }),
  )
}

export function hasRecords({ records, decoded = [] }: PartitionRecords): boolean {
  return records.length + decoded.length > 0
}

export function recordBytesOf(responses: readonly PartitionRecords[]): number {
  let bytes = 0
  for (const { records, decoded = [] } of responses) {
    for (const { length } of records) bytes += length
    bytes += totalRecordBytes(decoded)
  }
  return bytes
}

/**
 * Returns the queries with their start set to where the responses ended, so that `earliest`, `latest` or a timestamp is
 * resolved to an offset only once.
 */
export function resumedQueries(queries: readonly RecordQuery[], responses: readonly PartitionRecords[]): RecordQuery[] {
  return queries.map((query, index) => {
    const { error, nextOffset } = responses[index]!
    return error !== null || nextOffset < 0 ? query : { ...query, offset: nextOffset, anchor: null, timestampMs: null }
  })
}
