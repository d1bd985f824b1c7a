/**
 * A live view of a topic's committed records for human readers: a few events per second, sampled if there are too many
 * records.
 *
 * ```
 *  log   ......|-- examined --|------ skipped ------|        next poll: from the end of the log
 *                 matches ──> at most RECORDS_PER_SECOND, evenly spread
 * ```
 * A slow client receives the next event later and with more records skipped. No fetch memory is held in the meantime.
 */

import { setTimeout as pause } from 'node:timers/promises'
import { isStratalogError } from '@stratalog/proto'
import { parseFilter, type Term } from '@stratalog/proto/filter-text'
import type { LogRecord } from '@stratalog/proto/records'
import { whenAborted } from '@stratalog/proto/waiting'
import { findTopic } from '../../controller/commands.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { invalidField } from '../invalid-field.ts'
import { decodeRecords } from '../plain-records/record-messages.ts'
import type { PartitionRecords, RecordQuery, RecordRequest } from '../plain-records/record-types.ts'
import { ANY_TOPIC_ID } from '../plain-records/record-types.ts'
import type { RequestContext } from '../request-context.ts'
import type { DecodedRecord } from '../schemas/records/record-types.ts'
import { copyTruncated, truncateDecoded } from './found-record.ts'
import { mayHaveMatches, recordPredicate, testsContent } from './record-predicate.ts'
import type { Match } from './search-progress.ts'
import type { TopicDecoder } from './topic-decoder.ts'

export interface LiveEvent {
  readonly records: readonly Match[]
  /** Records committed since the previous event, matching or not. */
  readonly committedCount: number
  /** The fraction of matching records that the event includes: 1 unless there are too many. */
  readonly share: number
}

export interface LiveRecordsOptions {
  readonly image: () => MetadataImage
  readonly fetch: (context: RequestContext, request: RecordRequest) => Promise<readonly PartitionRecords[]>
  readonly nowMs: () => number
  /** Returns null if the broker has no schemas. */
  readonly openDecoder: (context: RequestContext, topic: string) => Promise<TopicDecoder | null>
}

export interface LiveRequest {
  readonly topic: string
  readonly filter: string
  /** Whether to add decoded keys and values to the records. The filter matches decoded records in any case. */
  readonly decodes: boolean
}

interface Candidate {
  readonly partition: number
  readonly record: LogRecord
}

const EVENT_INTERVAL_MS = 250
/** Beyond this rate, and in a larger burst, records are sampled. */
const RECORDS_PER_SECOND = 500
/** Maximum records per poll. If more than this many remain after a poll, the view skips to the end of the log. */
const POLL_RECORDS_MAX = 5_000
const POLL_BYTES_MAX = 1024 * 1024
/** Maximum bytes of a value in an event. */
const VALUE_BYTES_MAX = 16 * 1024
/** How long a poll waits for new records. */
const POLL_WAIT_MS = 10_000
const RETRY_MS = 500
const PARTITIONS_MAX = 1_000

type Position = Pick<RecordQuery, 'offset' | 'anchor' | 'timestampMs'>

export class LiveRecords {
  readonly #options: LiveRecordsOptions
  readonly #context: RequestContext
  readonly #topic: string
  readonly #terms: readonly Term[]
  readonly #decodes: boolean
  readonly #isMatch: (record: DecodedRecord) => boolean
  readonly #positions = new Map<number, Position>()
  /** Records committed since the previous event, and how many of them were skipped without being examined. */
  #committedCount = 0
  #skippedCount = 0
  /** A token bucket, and when it was last filled. */
  #allowedCount = RECORDS_PER_SECOND
  #lastEventMs = 0

  /** Errors: INVALID_REQUEST. */
  constructor(context: RequestContext, { topic, filter, decodes }: LiveRequest, options: LiveRecordsOptions) {
    this.#options = options
    this.#context = context
    this.#topic = topic
    this.#decodes = decodes
    this.#terms = parseFilter(filter)
    this.#isMatch = recordPredicate(this.#terms)
  }

  /** Finds the end offsets of all partitions. Only later records are shown. Throws if the topic cannot be read. */
  async begin(): Promise<void> {
    // A partition that has no leader now has no known end offset, so it will start from this timestamp instead.
    const sinceMs = this.#options.nowMs()
    for (const partition of this.#selectedPartitions()) {
      this.#positions.set(partition, positionAt({ anchor: 'latest' }))
    }
    for (const { partition, nextOffset, error } of await this.#fetch(0)) {
      if (error !== null && !error.retriable) throw error
      const isKnown = error === null && nextOffset >= 0
      this.#positions.set(partition, positionAt(isKnown ? { offset: nextOffset } : { timestampMs: sinceMs }))
    }
  }

  /** Yields events until the client disconnects. Errors: as for {@link begin}, if the topic can no longer be read. */
  async *events(): AsyncGenerator<LiveEvent, void, undefined> {
    const { signal } = this.#context
    while (!signal.aborted) {
      const startMs = performance.now()
      const responses = await this.#fetch(POLL_WAIT_MS)
      if (signal.aborted) return
      const found = await this.#filter(responses.flatMap((response) => this.#consumeResponse(response)))
      this.#skipBacklog(responses)
      if (found.length > 0) yield await this.#buildEvent(found)
      const isFailing = responses.some(({ error }) => error !== null)
      const remainingMs = (isFailing ? RETRY_MS : EVENT_INTERVAL_MS) - (performance.now() - startMs)
      if (remainingMs > 0) await pause(remainingMs)
    }
  }

  #selectedPartitions(): number[] {
    const { name, partitions } = orThrow(findTopic(this.#options.image(), this.#topic))
    const wanted = [...partitions.keys()].filter((partition) => mayHaveMatches(this.#terms, partition))
    if (wanted.length <= PARTITIONS_MAX) return wanted
    const text = `${name} has ${wanted.length} partitions to follow, and the limit is ${PARTITIONS_MAX}: select fewer with a filter such as p<1000`
    throw invalidField('filter', text)
  }

  /** Polls the selected partitions. Releases the response's memory reservation as soon as the response arrives. */
  async #fetch(maxWaitMs: number): Promise<readonly PartitionRecords[]> {
    const { connection, principal, clientId, deadlineMs, signal } = this.#context
    const poll = new AbortController()
    const stopListening = whenAborted(signal, () => poll.abort())
    const queries = this.#selectedPartitions().map((partition) => {
      // A partition that was added in the meantime is read from its start.
      const position = this.#positions.get(partition) ?? positionAt({ anchor: 'earliest' })
      return { topic: this.#topic, partition, topicId: ANY_TOPIC_ID, ...position }
    })
    const limits = { records: POLL_RECORDS_MAX, bytes: POLL_BYTES_MAX }
    try {
      if (queries.length === 0) throw invalidField('filter', 'no partition of the topic matches the filter')
      const context = { connection, principal, clientId, deadlineMs, signal: poll.signal }
      return await this.#options.fetch(context, { queries, limits, maxWaitMs, isReplay: false })
    } catch (error) {
      // The client is over its quota, or fetch memory is temporarily exhausted.
      if (!isStratalogError(error) || !error.retriable || maxWaitMs === 0) throw error
      await pause(RETRY_MS)
      return []
    } finally {
      stopListening()
      poll.abort()
    }
  }

  #consumeResponse({ partition, error, records, nextOffset }: PartitionRecords): Candidate[] {
    if (error?.code === 'OFFSET_OUT_OF_RANGE') this.#positions.set(partition, positionAt({ anchor: 'earliest' }))
    else if (error !== null && !error.retriable) throw error
    if (error !== null) return []
    this.#positions.set(partition, positionAt({ offset: nextOffset }))
    const all = decodeRecords(records)
    this.#committedCount += all.length
    return all.map((record) => ({ partition, record }))
  }

  async #filter(candidates: readonly Candidate[]): Promise<Candidate[]> {
    const found: Candidate[] = []
    await this.#visit(candidates, this.#terms.some(testsContent), (candidate, decoded) => {
      if (this.#isMatch(decoded)) found.push(candidate)
    })
    return found
  }

  /** Calls `visit` with each candidate and its record, which is decoded if `decodes` is set. */
  async #visit(
    candidates: readonly Candidate[],
    decodes: boolean,
    visit: (candidate: Candidate, decoded: DecodedRecord) => void,
  ): Promise<void> {
    const records = candidates.map(({ record }) => record)
    const decoder = decodes && records.length > 0 ? await this.#options.openDecoder(this.#context, this.#topic) : null
    let index = 0
    for await (const chunk of decoder?.chunks(records) ?? [records]) {
      for (const record of chunk) visit(candidates[index++]!, record)
    }
  }

  #skipBacklog(responses: readonly PartitionRecords[]): void {
    const behind = responses.filter(({ error, nextOffset, visibleEnd }) => error === null && nextOffset < visibleEnd)
    const count = behind.reduce((sum, { nextOffset, visibleEnd }) => sum + visibleEnd - nextOffset, 0)
    if (count <= POLL_RECORDS_MAX) return
    for (const { partition, visibleEnd } of behind) this.#positions.set(partition, positionAt({ offset: visibleEnd }))
    this.#committedCount += count
    this.#skippedCount += count
  }

  async #buildEvent(found: readonly Candidate[]): Promise<LiveEvent> {
    const committedCount = this.#committedCount
    const examinedFraction = (committedCount - this.#skippedCount) / committedCount
    this.#committedCount = 0
    this.#skippedCount = 0
    const nowMs = performance.now()
    const earnedCount = (Math.max(EVENT_INTERVAL_MS, nowMs - this.#lastEventMs) * RECORDS_PER_SECOND) / 1000
    this.#allowedCount = Math.min(RECORDS_PER_SECOND, this.#allowedCount + Math.floor(earnedCount))
    this.#lastEventMs = nowMs
    const count = Math.min(found.length, this.#allowedCount)
    this.#allowedCount -= count
    const step = found.length / count
    const sample = Array.from({ length: count }, (_, i) => found[Math.floor(i * step)]!)
    const records: Match[] = []
    await this.#visit(sample, this.#decodes, ({ partition, record }, decoded) => {
      records.push(truncateDecoded({ partition, ...copyTruncated(record, VALUE_BYTES_MAX) }, decoded, VALUE_BYTES_MAX))
    })
    return { records, committedCount, share: (examinedFraction * count) / found.length }
  }
}

function positionAt(position: Partial<Position>): Position {
  return { offset: null, anchor: null, timestampMs: null, ...position }
}
