/**
 * Streams all records of a topic from a position, indefinitely or up to the topic's current end.
 *
 * ```
 *  fetch ── yield one TailPiece per partition ── the reader consumes the pieces ── fetch ...
 * ```
 * Nothing is prefetched. A slow reader holds one response, which counts against its connection's memory budget
 * until the reader requests the next one.
 */

import { setTimeout as pause } from 'node:timers/promises'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { parseFilter, type Term } from '@stratalog/proto/filter-text'
import { whenAborted } from '@stratalog/proto/waiting'
import { findPartition, findTopic } from '../../controller/commands.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { invalidField } from '../invalid-field.ts'
import { decodeRecords } from '../plain-records/record-messages.ts'
import type { PartitionRecords, RecordLimits, RecordQuery } from '../plain-records/record-types.ts'
import { ANY_TOPIC_ID } from '../plain-records/record-types.ts'
import type { RequestContext } from '../request-context.ts'
import type { DecodedRecord } from '../schemas/records/record-types.ts'
import type { LiveRecordsOptions } from './live-records.ts'
import { lenientPredicate, mayHaveMatches, recordPredicate, testsContent } from './record-predicate.ts'

/** The start position in a partition. Exactly one field is set. */
export type TailPosition = Pick<RecordQuery, 'offset' | 'anchor' | 'timestampMs'>

export interface TailRequest {
  readonly topic: string
  /** A filter expression, in the syntax of a record search. */
  readonly filter: string
  /**
   * One position for all partitions, or one per partition. Omitted and newly added partitions are read from their
   * start.
   */
  readonly from: TailPosition | ReadonlyMap<number, TailPosition>
  /** Whether to keep following at the end of the log. */
  readonly follow: boolean
  /** Whether the reader wants decoded keys and values. The filter matches decoded records in any case. */
  readonly decodes: boolean
}

/** One item of the stream: a partition's records (empty if none matched), or a gap of deleted records. */
export type TailPiece =
  | {
      readonly kind: 'records'
      readonly partition: number
      readonly records: readonly DecodedRecord[]
      readonly nextOffset: number
    }
  | { readonly kind: 'gap'; readonly partition: number; readonly offset: number; readonly nextOffset: number }

/** Maximum partitions per reader. Limited because each record is sent with the positions of all partitions. */
const PARTITIONS_MAX = 200
const RESPONSE_LIMITS: RecordLimits = { records: 5_000, bytes: 512 * 1024 }
const ONE_RECORD: RecordLimits = { records: 1, bytes: 1 }
const LONG_POLL_MS = 10_000
const RETRY_BACKOFF_MS = 500
/** Maximum time that a bounded read waits for leaderless partitions. */
const LEADER_WAIT_MS_MAX = 30_000
const LATEST = positionAt({ anchor: 'latest' })
const EARLIEST = positionAt({ anchor: 'earliest' })

export class RecordTail {
  readonly #options: LiveRecordsOptions
  readonly #context: RequestContext
  readonly #request: TailRequest
  readonly #terms: readonly Term[]
  readonly #isMatch: (record: DecodedRecord) => boolean
  readonly #positions = new Map<number, TailPosition>()
  /** The offset at which reading stops in each partition; null if the reader follows the log indefinitely. */
  #ends: ReadonlyMap<number, number> | null = null

  /** Errors: INVALID_REQUEST. */
  constructor(context: RequestContext, request: TailRequest, options: LiveRecordsOptions) {
    this.#options = options
    this.#context = context
    this.#request = request
    this.#terms = parseFilter(request.filter)
    this.#isMatch = request.decodes ? lenientPredicate(this.#terms) : recordPredicate(this.#terms)
  }

  /** The next position of each partition, lowest partition first. */
  get positions(): ReadonlyMap<number, TailPosition> {
    return this.#positions
  }

  /** Resolves the start positions. Throws if the topic cannot be read at these positions. */
  async begin(): Promise<void> {
    const { from, follow } = this.#request
    const partitions = this.#partitions()
    if (!isMap(from) && from.offset !== null && partitions.length > 1) {
      const text = `from is ${from.offset}, and ${partitions.length} partitions are read: specify the partition, as in 0@${from.offset}`
      throw invalidField('from', text)
    }
    const topic = this.#topic()
    if (isMap(from)) for (const partition of from.keys()) orThrow(findPartition(topic, partition))
    // A partition that has no leader now has no known end offset, so `latest` means this timestamp instead.
    const now = positionAt({ timestampMs: this.#options.nowMs() })
    const ends = await this.#findEnds(partitions)
    for (const partition of partitions) {
      const position = isMap(from) ? (from.get(partition) ?? EARLIEST) : from
      const end = ends.get(partition)
      const latest = end === undefined ? now : positionAt({ offset: end })
      this.#positions.set(partition, position.anchor === 'latest' ? latest : position)
    }
    if (!follow) this.#ends = ends
    const partitionsWithOffset = partitions.filter((partition) => this.#positions.get(partition)!.offset !== null)
    if (partitionsWithOffset.length === 0) return
    const { responses, release } = await this.#fetch(partitionsWithOffset, ONE_RECORD, 0)
    release()
    for (const { error } of responses) if (error !== null && !error.retriable && !isBelowLogStart(error)) throw error
  }

  /** Yields pieces until the client disconnects or the end is reached. Errors: as for {@link begin}. */
  async *pieces(): AsyncGenerator<TailPiece, void, undefined> {
    const { signal } = this.#context
    let lastSuccessMs = performance.now()
    while (!signal.aborted) {
      const partitions = this.#unfinishedPartitions()
      if (partitions.length === 0) return
      const { responses, release } = await this.#fetch(
        partitions,
        RESPONSE_LIMITS,
        this.#ends === null ? LONG_POLL_MS : 0,
      )
      try {
        for (const response of responses) {
          const piece = this.#consumeResponse(response)
          if (piece !== null) yield* this.#filtered(piece)
        }
      } finally {
        release()
      }
      const errors = responses.flatMap(({ error }) => (error?.retriable ? error : []))
      if (responses.length > errors.length) lastSuccessMs = performance.now()
      else if (this.#ends !== null && performance.now() - lastSuccessMs > LEADER_WAIT_MS_MAX && errors.length > 0)
        throw errors[0]!
      if (errors.length > 0 || responses.length === 0) await pause(RETRY_BACKOFF_MS)
    }
  }

  /** Applies the filter to a piece. If its records are decoded, it is split into one piece per chunk. */
  async *#filtered(piece: TailPiece): AsyncGenerator<TailPiece, void, undefined> {
    if (piece.kind === 'gap') return yield piece
    const needsDecoding = piece.records.length > 0 && (this.#request.decodes || this.#terms.some(testsContent))
    const decoder = needsDecoding ? await this.#options.openDecoder(this.#context, this.#request.topic) : null
    let count = 0
    for await (const chunk of decoder?.chunks(piece.records) ?? [piece.records]) {
      count += chunk.length
      const nextOffset = piece.records[count]?.offset ?? piece.nextOffset
      yield { ...piece, records: chunk.filter(this.#isMatch), nextOffset }
    }
  }

  #topic(): TopicImage {
    return orThrow(findTopic(this.#options.image(), this.#request.topic))
  }

  #partitions(): number[] {
    const { name, partitions } = this.#topic()
    const wanted = [...partitions.keys()].filter((partition) => mayHaveMatches(this.#terms, partition))
    if (wanted.length === 0) throw invalidField('filter', 'no partition of the topic matches the filter')
    if (wanted.length <= PARTITIONS_MAX) return wanted
    const text = `${name} has ${wanted.length} partitions to follow, and the limit is ${PARTITIONS_MAX}: select fewer with a filter such as p<${PARTITIONS_MAX}`
    throw invalidField('filter', text)
  }

  /** The partitions that have, or may get, records for the reader. */
  #unfinishedPartitions(): number[] {
    const ends = this.#ends
    if (ends === null) return this.#partitions()
    return [...ends].flatMap(([partition, end]) =>
      (this.#positions.get(partition)?.offset ?? -1) < end ? partition : [],
    )
  }

  /** Finds the partitions' end offsets. A bounded read retries until all are known; an endless one tries once. */
  async #findEnds(partitions: readonly number[]): Promise<ReadonlyMap<number, number>> {
    const ends = new Map<number, number>()
    const untilMs = performance.now() + LEADER_WAIT_MS_MAX
    for (const partition of partitions) this.#positions.set(partition, LATEST)
    for (;;) {
      const missing = partitions.filter((partition) => !ends.has(partition))
      const { responses, release } = await this.#fetch(missing, ONE_RECORD, 0)
      release()
      for (const { partition, error, nextOffset } of responses) {
        if (error !== null && !error.retriable) throw error
        if (error === null && nextOffset >= 0) ends.set(partition, nextOffset)
      }
      if (ends.size === partitions.length || this.#request.follow || this.#context.signal.aborted) return ends
      const failure = responses.find(({ error }) => error !== null)?.error ?? null
      if (performance.now() > untilMs && failure !== null) throw failure
      await pause(RETRY_BACKOFF_MS)
    }
  }

  /** @returns the results, and a function that releases their memory. */
  async #fetch(
    partitions: readonly number[],
    limits: RecordLimits,
    maxWaitMs: number,
  ): Promise<{ readonly responses: readonly PartitionRecords[]; readonly release: () => void }> {
    const { connection, principal, clientId, deadlineMs, signal } = this.#context
    const reservation = new AbortController()
    const stopListening = whenAborted(signal, () => reservation.abort())
    const release = (): void => {
      stopListening()
      reservation.abort()
    }
    const { topic, follow } = this.#request
    const queries = partitions.map((partition) => {
      return { topic, partition, topicId: ANY_TOPIC_ID, ...(this.#positions.get(partition) ?? EARLIEST) }
    })
    try {
      const context = { connection, principal, clientId, deadlineMs, signal: reservation.signal }
      const request = { queries, limits, maxWaitMs, isReplay: !follow, isProbe: limits === ONE_RECORD }
      return { responses: await this.#options.fetch(context, request), release }
    } catch (error) {
      release()
      // The client is over its quota, or fetch memory is temporarily exhausted.
      if (!isStratalogError(error) || !error.retriable || limits === ONE_RECORD) throw error
      return { responses: [], release }
    }
  }

  #consumeResponse({ partition, error, records, nextOffset, logStartOffset }: PartitionRecords): TailPiece | null {
    const offset = this.#positions.get(partition)?.offset ?? null
    if (error !== null && isBelowLogStart(error) && offset !== null) {
      this.#positions.set(partition, positionAt({ offset: logStartOffset }))
      return { kind: 'gap', partition, offset, nextOffset: logStartOffset }
    }
    if (error !== null && !error.retriable) throw error
    if (error !== null || nextOffset < 0 || nextOffset === offset) return null
    this.#positions.set(partition, positionAt({ offset: nextOffset }))
    const end = this.#ends?.get(partition) ?? Number.POSITIVE_INFINITY
    const found = decodeRecords(records).filter((record) => record.offset < end)
    return { kind: 'records', partition, records: found, nextOffset }
  }
}

/** Whether the offset was removed by retention or on request, as opposed to lying beyond the log's end. */
function isBelowLogStart({ code, metadata }: StratalogError): boolean {
  return code === 'OFFSET_OUT_OF_RANGE' && Number(metadata['offset']) < Number(metadata['logStartOffset'])
}

function isMap(from: TailRequest['from']): from is ReadonlyMap<number, TailPosition> {
  return from instanceof Map
}

function positionAt(position: Partial<TailPosition>): TailPosition {
  return { offset: null, anchor: null, timestampMs: null, ...position }
}
