/**
 * All records of a topic from a position on, for as long as somebody takes them, or up to the end that the topic has now.
 *
 * ```
 *  fetch ── a piece for each partition ── the reader takes them ── fetch ...
 * ```
 * Nothing is read ahead: a slow reader holds one answer, which counts against the budget of its connection until the next is asked for.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { findPartition, findTopic } from '../../controller/commands.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { invalidField } from '../invalid-field.ts'
import { decodeRecords } from '../peer-requests.ts'
import type { PartitionRecords, RecordLimits, RecordQuery } from '../plain-records/record-types.ts'
import type { RequestContext } from '../request-context.ts'
import { parseFilter, type Term } from './filter-text.ts'
import type { LiveRecordsOptions } from './live-records.ts'
import { orThrow } from './partition-search.ts'
import { mayHaveMatches, recordTest } from './record-test.ts'

/** Where to begin in a partition: one of the fields is set. */
export type TailPosition = Pick<RecordQuery, 'offset' | 'anchor' | 'timestampMs'>

export interface TailRequest {
  readonly topic: string
  /** As of a search. */
  readonly filter: string
  /** For all partitions, or by partition; one that is missing begins at its start, as new ones do. */
  readonly from: TailPosition | ReadonlyMap<number, TailPosition>
  /** Whether it goes on at the end. */
  readonly isEndless: boolean
}

/** What a reader takes at once: records of a partition, none if none matched, or that some are gone. */
export type TailPiece =
  | {
      readonly kind: 'records'
      readonly partition: number
      readonly records: readonly LogRecord[]
      readonly nextOffset: number
    }
  | { readonly kind: 'gap'; readonly partition: number; readonly offset: number; readonly nextOffset: number }

/** Partitions of one reader: their positions come with each record. */
const PARTITIONS_MAX = 200
const ANSWER: RecordLimits = { records: 5_000, bytes: 512 * 1024 }
const ONE_RECORD: RecordLimits = { records: 1, bytes: 1 }
const WAIT_MS = 10_000
const RETRY_MS = 500
/** For how long a reader that wants to come to the end waits for partitions without a leader. */
const FAILING_MS_MAX = 30_000
const ANY_ID = new Uint8Array()
const LATEST = at({ anchor: 'latest' })
const EARLIEST = at({ anchor: 'earliest' })

export class RecordTail {
  readonly #options: LiveRecordsOptions
  readonly #context: RequestContext
  readonly #request: TailRequest
  readonly #terms: readonly Term[]
  readonly #isMatch: (record: LogRecord) => boolean
  readonly #positions = new Map<number, TailPosition>()
  /** Where each partition ends for this reader; null: nowhere. */
  #ends: ReadonlyMap<number, number> | null = null

  /** Errors: INVALID_REQUEST. */
  constructor(context: RequestContext, request: TailRequest, options: LiveRecordsOptions) {
    this.#options = options
    this.#context = context
    this.#request = request
    this.#terms = parseFilter(request.filter)
    this.#isMatch = recordTest(this.#terms)
  }

  /** Where each partition goes on behind what was taken, the lowest first. */
  get positions(): ReadonlyMap<number, TailPosition> {
    return this.#positions
  }

  /** Finds the positions. Errors: those of reading the topic there. */
  async begin(): Promise<void> {
    const { from, isEndless } = this.#request
    const partitions = this.#partitions()
    if (!isMap(from) && from.offset !== null && partitions.length > 1) {
      const text = `from is ${from.offset}, and ${partitions.length} partitions are read: name one, as in 0@${from.offset}`
      throw invalidField('from', text)
    }
    const topic = this.#topic()
    if (isMap(from)) for (const partition of from.keys()) orThrow(findPartition(topic, partition))
    // What has no leader now begins with records of this time.
    const now = at({ timestampMs: this.#options.nowMs() })
    const ends = await this.#findEnds(partitions)
    for (const partition of partitions) {
      const position = isMap(from) ? (from.get(partition) ?? EARLIEST) : from
      const end = ends.get(partition)
      const latest = end === undefined ? now : at({ offset: end })
      this.#positions.set(partition, position.anchor === 'latest' ? latest : position)
    }
    if (!isEndless) this.#ends = ends
    const known = partitions.filter((partition) => this.#positions.get(partition)!.offset !== null)
    if (known.length === 0) return
    const { answers, release } = await this.#fetch(known, ONE_RECORD, 0)
    release()
    for (const { error } of answers) if (error !== null && !error.retriable && !isDeleted(error)) throw error
  }

  /** To be taken one by one, until the client is gone or the end is reached. Errors: as of {@link begin}. */
  async *pieces(): AsyncGenerator<TailPiece, void, undefined> {
    const { signal } = this.#context
    let workedMs = performance.now()
    while (!signal.aborted) {
      const partitions = this.#unfinished()
      if (partitions.length === 0) return
      const { answers, release } = await this.#fetch(partitions, ANSWER, this.#ends === null ? WAIT_MS : 0)
      try {
        for (const answer of answers) {
          const piece = this.#take(answer)
          if (piece !== null) yield piece
        }
      } finally {
        release()
      }
      const errors = answers.flatMap(({ error }) => (error?.retriable ? error : []))
      if (answers.length > errors.length) workedMs = performance.now()
      else if (this.#ends !== null && performance.now() - workedMs > FAILING_MS_MAX && errors.length > 0)
        throw errors[0]!
      if (errors.length > 0 || answers.length === 0) await pause(RETRY_MS)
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
    const text = `${name} has ${wanted.length} partitions to follow, and the limit is ${PARTITIONS_MAX}: name some, as in p<${PARTITIONS_MAX}`
    throw invalidField('filter', text)
  }

  /** Those that have, or may get, something for the reader. */
  #unfinished(): number[] {
    const ends = this.#ends
    if (ends === null) return this.#partitions()
    return [...ends].flatMap(([partition, end]) =>
      (this.#positions.get(partition)?.offset ?? -1) < end ? partition : [],
    )
  }

  /** A reader that is to come to the end waits for those that are unknown. */
  async #findEnds(partitions: readonly number[]): Promise<ReadonlyMap<number, number>> {
    const ends = new Map<number, number>()
    const untilMs = performance.now() + FAILING_MS_MAX
    for (const partition of partitions) this.#positions.set(partition, LATEST)
    for (;;) {
      const missing = partitions.filter((partition) => !ends.has(partition))
      const { answers, release } = await this.#fetch(missing, ONE_RECORD, 0)
      release()
      for (const { partition, error, nextOffset } of answers) {
        if (error !== null && !error.retriable) throw error
        if (error === null && nextOffset >= 0) ends.set(partition, nextOffset)
      }
      if (ends.size === partitions.length || this.#request.isEndless || this.#context.signal.aborted) return ends
      const failure = answers.find(({ error }) => error !== null)?.error ?? null
      if (performance.now() > untilMs && failure !== null) throw failure
      await pause(RETRY_MS)
    }
  }

  /** @returns also how to give back the memory of the answers. */
  async #fetch(
    partitions: readonly number[],
    limits: RecordLimits,
    maxWaitMs: number,
  ): Promise<{ readonly answers: readonly PartitionRecords[]; readonly release: () => void }> {
    const { connection, principal, clientId, deadlineMs, signal } = this.#context
    const held = new AbortController()
    const release = (): void => {
      signal.removeEventListener('abort', release)
      held.abort()
    }
    signal.addEventListener('abort', release, { once: true })
    const { topic, isEndless } = this.#request
    const queries = partitions.map((partition) => {
      return { topic, partition, topicId: ANY_ID, ...(this.#positions.get(partition) ?? EARLIEST) }
    })
    try {
      const context = { connection, principal, clientId, deadlineMs, signal: held.signal }
      const request = { queries, limits, maxWaitMs, isReplay: !isEndless, isProbe: limits === ONE_RECORD }
      return { answers: await this.#options.fetch(context, request), release }
    } catch (error) {
      release()
      // Over a quota, or without memory for the moment.
      if (!isStratalogError(error) || !error.retriable || limits === ONE_RECORD) throw error
      return { answers: [], release }
    }
  }

  #take({ partition, error, records, nextOffset, logStartOffset }: PartitionRecords): TailPiece | null {
    const offset = this.#positions.get(partition)?.offset ?? null
    if (error !== null && isDeleted(error) && offset !== null) {
      this.#positions.set(partition, at({ offset: logStartOffset }))
      return { kind: 'gap', partition, offset, nextOffset: logStartOffset }
    }
    if (error !== null && !error.retriable) throw error
    if (error !== null || nextOffset < 0 || nextOffset === offset) return null
    this.#positions.set(partition, at({ offset: nextOffset }))
    const end = this.#ends?.get(partition) ?? Number.POSITIVE_INFINITY
    const found = decodeRecords(records).filter((record) => record.offset < end && this.#isMatch(record))
    return { kind: 'records', partition, records: found, nextOffset }
  }
}

/** By retention or on request: the log goes on behind. An offset beyond its end is one that it never had. */
function isDeleted({ code, metadata }: StratalogError): boolean {
  return code === 'OFFSET_OUT_OF_RANGE' && Number(metadata['offset']) < Number(metadata['logStartOffset'])
}

function isMap(from: TailRequest['from']): from is ReadonlyMap<number, TailPosition> {
  return from instanceof Map
}

function at(position: Partial<TailPosition>): TailPosition {
  return { offset: null, anchor: null, timestampMs: null, ...position }
}
