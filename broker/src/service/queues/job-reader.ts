/** Reads a queue's jobs from the partition leaders of its topic. */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { whenAborted } from '@stratalog/proto/waiting'
import type { JobContent } from '../../coordinator/queues/queue-types.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import type { Isolation } from '../../partition/partition-types.ts'
import { type Clock, sleepOn } from '../../runtime/clock.ts'
import { decodeRecords } from '../plain-records/record-messages.ts'
import type { PartitionRecords, RecordQuery, RecordRequest } from '../plain-records/record-types.ts'

export interface QueueTopic {
  readonly name: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partitionCount: number
}

/** Reads partitions from their leaders. The response's memory may be reused once `signal` aborts. */
export type ReadRecords = (request: RecordRequest, signal: AbortSignal) => Promise<readonly PartitionRecords[]>

export interface JobReaderOptions {
  readonly topic: QueueTopic
  readonly read: ReadRecords
  /** Default `committed`. */
  readonly isolation?: Isolation
  readonly clock: Pick<Clock, 'nowMs' | 'monotonicMs' | 'schedule'>
}

export interface ReadJob {
  readonly offset: number
  readonly content: JobContent
}

export interface PartitionJobs
  extends Pick<PartitionRecords, 'nextOffset' | 'logStartOffset' | 'visibleEnd' | 'error'> {
  readonly jobs: readonly ReadJob[]
}

/** Maximum records per read. */
export const READ_COUNT_MAX = 1000
const READ_BYTES_MAX = 1024 * 1024
/** Time to wait for partition leader elections. */
const RETRY_TIMEOUT_MS = 5000
const RETRY_DELAY_MS = 50
/** The abort reason with which a completed read releases its memory. */
const READ_FINISHED = new StratalogError('CANCELLED')

export class JobReader {
  readonly #options: JobReaderOptions
  readonly #closing: AbortSignal
  /** Updated by the reader's owner when partitions are added to the topic. */
  partitionCount: number

  /** @param closing a signal that cancels waiting reads. */
  constructor(options: JobReaderOptions, closing: AbortSignal) {
    this.#options = options
    this.#closing = closing
    this.partitionCount = options.topic.partitionCount
  }

  /**
   * Reads jobs from the given partitions. An error of one partition is reported in its result.
   * @param positions the offsets to read from, indexed by partition number.
   */
  async read(
    partitions: readonly number[],
    positions: readonly number[],
    { count, waitMs }: { readonly count: number; readonly waitMs: number },
  ): Promise<readonly PartitionJobs[]> {
    const queries = partitions.map((partition) => this.#queryOf(partition, { offset: positions[partition]! }))
    for (;;) {
      try {
        return await this.#query({ queries, limits: { records: count, bytes: READ_BYTES_MAX }, maxWaitMs: waitMs })
      } catch (error) {
        // OVERLOADED means that the wait for fetch memory timed out. The retry keeps its place among the waiting reads.
        if (!isStratalogError(error, 'OVERLOADED')) throw error
        const failed = { jobs: [], logStartOffset: 0, visibleEnd: 0, error }
        if (this.#closing.aborted) return queries.map(({ offset }) => ({ ...failed, nextOffset: offset! }))
        await sleepOn(this.#options.clock, RETRY_DELAY_MS)
      }
    }
  }

  /** As {@link read}, for one partition and without waiting. */
  async readAt(partition: number, offset: number, count: number): Promise<PartitionJobs> {
    const positions: number[] = []
    positions[partition] = offset
    return (await this.read([partition], positions, { count, waitMs: 0 }))[0]!
  }

  /**
   * Reads the first jobs at or after `offset`, skipping deleted records. Returns no jobs if `offset` is beyond the end
   * of the log. Retries during a leader change, and throws any other error of the partition.
   */
  async readFrom(partition: number, offset: number, count: number): Promise<PartitionJobs> {
    const { clock } = this.#options
    const untilMs = clock.monotonicMs() + RETRY_TIMEOUT_MS
    for (let position = offset; ;) {
      const response = await this.readAt(partition, position, count)
      const { error, logStartOffset } = response
      if (error === null) return response
      if (error.code === 'OFFSET_OUT_OF_RANGE') {
        if (logStartOffset <= position) return { ...response, jobs: [], nextOffset: position, error: null }
        position = logStartOffset
      } else if (!error.retriable || clock.monotonicMs() >= untilMs || this.#closing.aborted) throw error
      else await sleepOn(clock, RETRY_DELAY_MS)
    }
  }

  /** The offset after the last record of each partition. Errors: as for {@link bounds}. */
  async endOffsets(): Promise<readonly number[]> {
    return (await this.bounds()).map(({ endOffset }) => endOffset)
  }

  /**
   * The start and the exclusive end of each partition's log. Throws the error of the first partition that fails.
   */
  async bounds(): Promise<readonly { readonly startOffset: number; readonly endOffset: number }[]> {
    const queries = this.#partitions().map((partition) => this.#queryOf(partition, { anchor: 'latest' }))
    const responses = await this.#queryWithRetries({ queries, limits: { records: 1, bytes: 1 }, maxWaitMs: 0 })
    return responses.map(({ logStartOffset, visibleEnd }) => ({ startOffset: logStartOffset, endOffset: visibleEnd }))
  }

  /**
   * For each partition, the offset of the first record that is at most `ageMsMax` old, or the end offset if there is
   * none. Errors: as for {@link endOffsets}.
   */
  async offsetsSince(ageMsMax: number): Promise<readonly number[]> {
    const timestampMs = Math.max(0, this.#options.clock.nowMs() - ageMsMax)
    const queries = this.#partitions().map((partition) => this.#queryOf(partition, { timestampMs }))
    const responses = await this.#queryWithRetries({
      queries,
      limits: { records: 1, bytes: READ_BYTES_MAX },
      maxWaitMs: 0,
    })
    return responses.map(({ jobs, visibleEnd }) => jobs[0]?.offset ?? visibleEnd)
  }

  /** Runs a query, retrying during leader changes. Throws the error of the first partition that fails. */
  async #queryWithRetries(request: Omit<RecordRequest, 'isReplay'>): Promise<readonly PartitionJobs[]> {
    const { clock } = this.#options
    const untilMs = clock.monotonicMs() + RETRY_TIMEOUT_MS
    for (;;) {
      const responses = await this.#query(request)
      const error = responses.find((partitionResponse) => partitionResponse.error !== null)?.error
      if (!error) return responses
      if (!error.retriable || clock.monotonicMs() >= untilMs || this.#closing.aborted) throw error
      await sleepOn(clock, RETRY_DELAY_MS)
    }
  }

  async #query(request: Omit<RecordRequest, 'isReplay'>): Promise<readonly PartitionJobs[]> {
    const done = new AbortController()
    // A shared abort reason avoids creating an error and a stack trace for every read.
    const end = (): void => done.abort(READ_FINISHED)
    const stopListening = whenAborted(this.#closing, end)
    try {
      const { read, isolation = 'committed' } = this.#options
      const responses = await read({ ...request, isolation, isReplay: false, isDecoded: true }, done.signal)
      return responses.map(({ records, decoded, ...rest }) => {
        return { ...rest, jobs: (decoded ?? decodeRecords(records)).map(jobOf) }
      })
    } finally {
      stopListening()
      end()
    }
  }

  #partitions(): readonly number[] {
    return Array.from({ length: this.partitionCount }, (_, partition) => partition)
  }

  #queryOf(partition: number, at: Partial<Pick<RecordQuery, 'offset' | 'anchor' | 'timestampMs'>>): RecordQuery {
    const { name, topicId } = this.#options.topic
    const target = { topic: name, partition, topicId: Buffer.from(topicId, 'hex') }
    return { ...target, offset: null, anchor: null, timestampMs: null, ...at }
  }
}

/** Copies the record, so that a long-waiting job does not retain the whole read buffer. */
function jobOf({ offset, timestamp, key, value, headers }: LogRecord): ReadJob {
  const content = {
    timestampMs: timestamp,
    key: copyBytes(key),
    value: copyBytes(value),
    headers: headers.map((header) => ({ key: header.key, value: copyBytes(header.value) })),
  }
  return { offset, content }
}

function copyBytes(bytes: Uint8Array | null): Buffer | null {
  return bytes === null ? null : Buffer.from(bytes)
}

export function queueTopicOf({ name, topicId, partitions }: TopicImage): QueueTopic {
  return { name, topicId, partitionCount: partitions.length }
}
