/**
 * Reads a queue's log for its JobDispatch, which delivers the jobs to workers. It prefetches new jobs, loads job
 * contents that are not in memory, and finds the end offsets of the partitions.
 */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import type { JobContent, JobPosition } from '../../coordinator/queues/queue-types.ts'
import { type JobReader, type PartitionJobs, READ_COUNT_MAX } from './job-reader.ts'

export interface JobFeedOptions {
  readonly dispatch: JobDispatch
  readonly reader: JobReader
  /** Called after jobs or offsets were passed to the dispatch. */
  readonly onRead: () => void
  readonly onTopicDeleted: (error: StratalogError) => void
  /** Sleeps for `ms`, or until the queue closes. */
  readonly sleep: (ms: number) => Promise<void>
  readonly isClosed: () => boolean
  readonly warn: (error: unknown, text: string) => void
}

interface PartitionFeed {
  /** The next offset to read. */
  position: number
  logStartOffset: number
  /** The highest end offset that a response has reported; null before the first response. */
  endOffset: number | null
  /** Whether a non-waiting read is in flight. */
  isReading: boolean
  /**
   * Whether a long poll is in flight. A long poll does not end when the log advances without a record, so a non-waiting
   * read may run at the same time.
   */
  isPolling: boolean
}

interface Contents {
  readonly contents: ReadonlyMap<number, JobContent>
  /** The end of the range that was read. An offset below it that is missing from `contents` has no record. */
  readonly endOffset: number
}

const POLL_MS = 25_000
const RETRY_PAUSE_MS = 200

export class JobFeed {
  readonly #options: JobFeedOptions
  readonly #partitions: PartitionFeed[] = []

  constructor(options: JobFeedOptions) {
    this.#options = options
    for (const { nextOffset } of options.dispatch.ledgers) this.addPartition(nextOffset)
  }

  /** Whether a read of existing records, as opposed to a long poll for new ones, is in flight. */
  get isCatchingUp(): boolean {
    return this.#partitions.some(({ isReading }) => isReading)
  }

  addPartition(position: number): void {
    this.#partitions.push({ position, logStartOffset: 0, endOffset: null, isReading: false, isPolling: false })
  }

  /** Whether the partition may have records that were not read yet. */
  isBehind(partition: number): boolean {
    const { position, endOffset } = this.#partitions[partition]!
    return endOffset === null || position < endOffset
  }

  /** Drops the jobs below `offset`. */
  skipTo(partition: number, offset: number): void {
    const feed = this.#partitions[partition]!
    this.#options.dispatch.skipTo(partition, offset)
    feed.position = Math.max(feed.position, offset)
  }

  /** Records a partition's log start offset, and drops the jobs below it. */
  updateLogStart(partition: number, offset: number): void {
    const feed = this.#partitions[partition]!
    if (offset <= feed.logStartOffset) return
    feed.logStartOffset = offset
    feed.position = Math.max(feed.position, offset)
    this.#options.dispatch.dropDeleted(partition, offset)
  }

  /** Prefetches new jobs for each partition that has few jobs in memory and no read in flight. */
  readAhead(): void {
    const behind: number[] = []
    const caughtUp: number[] = []
    for (const [partition, { isReading, isPolling }] of this.#partitions.entries()) {
      if (isReading || !this.#options.dispatch.needsMore(partition)) continue
      if (this.isBehind(partition)) behind.push(partition)
      else if (!isPolling) caughtUp.push(partition)
    }
    if (behind.length > 0) void this.#read(behind, 'isReading')
    if (caughtUp.length > 0) void this.#read(caughtUp, 'isPolling')
  }

  /**
   * Performs a check for unread jobs that the dispatch has requested: reads the end offsets of all partitions, then
   * reports the check as complete. See DispatchEffects.unreadJobCheckId.
   */
  async checkForUnreadJobs(checkId: number): Promise<void> {
    const { dispatch, reader, onRead, sleep, isClosed } = this.#options
    while (!isClosed()) {
      try {
        for (const [partition, end] of (await reader.endOffsets()).entries()) this.#updateEndOffset(partition, end)
        dispatch.completeUnreadJobCheck(checkId)
        onRead()
        return
      } catch (error) {
        if (!isStratalogError(error)) throw error
        this.#handleError(error)
        await sleep(RETRY_PAUSE_MS)
      }
    }
  }

  /** Reads the contents of jobs that are unfinished but not in memory. */
  load(missing: readonly JobPosition[]): void {
    const byPartition = new Map<number, number[]>()
    for (const { partition, offset } of missing) byPartition.getOrInsert(partition, []).push(offset)
    for (const [partition, offsets] of byPartition) void this.#load(partition, offsets)
  }

  /** Returns null if the job is no longer in the log, and undefined if it cannot be read now. */
  async contentAt({ partition, offset }: JobPosition): Promise<JobContent | null | undefined> {
    const found = await this.#contentsFrom(partition, offset, 1)
    return found === null ? undefined : (found.contents.get(offset) ?? null)
  }

  async #read(partitions: readonly number[], inFlightFlag: 'isReading' | 'isPolling'): Promise<void> {
    const { dispatch, reader, onRead, sleep } = this.#options
    for (const partition of partitions) this.#partitions[partition]![inFlightFlag] = true
    const positions = this.#partitions.map(({ position }) => position)
    const limits = { count: READ_COUNT_MAX, waitMs: inFlightFlag === 'isPolling' ? POLL_MS : 0 }
    const responses = await reader.read(partitions, positions, limits)
    const hasMoved = partitions.some((partition, i) => responses[i]!.nextOffset > positions[partition]!)
    const failed = partitions.filter((partition, i) => {
      const isAccepted = this.#applyResponse(partition, positions[partition]!, responses[i]!)
      // A new leader may not have reached the end that its predecessor reported.
      const isStuck =
        responses[i]!.error === null && inFlightFlag === 'isReading' && !hasMoved && this.isBehind(partition)
      return !isAccepted || isStuck
    })
    for (const partition of partitions) this.#partitions[partition]![inFlightFlag] = failed.includes(partition)
    // A forwarded long poll returns few bytes. Read the rest before dispatching, so that a batch is delivered whole.
    const isTruncated = (partition: number): boolean => this.isBehind(partition) && dispatch.needsMore(partition)
    if (inFlightFlag === 'isPolling' && failed.length === 0 && partitions.some(isTruncated)) this.readAhead()
    else onRead()
    if (failed.length === 0) return
    await sleep(RETRY_PAUSE_MS)
    for (const partition of failed) this.#partitions[partition]![inFlightFlag] = false
    onRead()
  }

  /**
   * Applies one partition's read response: passes its jobs to the dispatch and advances the position.
   * @param offset the start offset of the read; the position may have moved since.
   * @returns whether reading may continue immediately.
   */
  #applyResponse(
    partition: number,
    offset: number,
    { jobs, nextOffset, logStartOffset, visibleEnd, error }: PartitionJobs,
  ): boolean {
    const feed = this.#partitions[partition]!
    const isDeleted = error?.code === 'OFFSET_OUT_OF_RANGE' && logStartOffset > offset
    if (error !== null && !isDeleted) {
      this.#handleError(error)
      return false
    }
    this.updateLogStart(partition, logStartOffset)
    if (isDeleted) return true
    const { position } = feed
    this.#options.dispatch.addNewJobs(
      partition,
      position > offset ? jobs.filter((job) => job.offset >= position) : jobs,
    )
    feed.position = Math.max(position, nextOffset)
    this.#updateEndOffset(partition, visibleEnd)
    return true
  }

  #updateEndOffset(partition: number, endOffset: number): void {
    const feed = this.#partitions[partition]!
    feed.endOffset = Math.max(feed.endOffset ?? 0, endOffset)
  }

  #handleError(error: StratalogError): void {
    const { onTopicDeleted, isClosed, warn } = this.#options
    if (error.code === 'UNKNOWN_TOPIC_OR_PARTITION' || error.code === 'UNKNOWN_TOPIC_ID') onTopicDeleted(error)
    else if (!error.retriable && !isClosed()) warn(error, 'the jobs of a queue cannot be read')
  }

  async #load(partition: number, offsets: number[]): Promise<void> {
    const { dispatch, onRead, sleep, isClosed } = this.#options
    offsets.sort((a, b) => a - b)
    for (let next = 0; next < offsets.length && !isClosed();) {
      const first = offsets[next]!
      const last = offsets.slice(next, next + READ_COUNT_MAX).findLast((each) => each < first + READ_COUNT_MAX)!
      const found = await this.#contentsFrom(partition, first, last - first + 1)
      if (found === null) {
        await sleep(RETRY_PAUSE_MS)
        continue
      }
      for (; next < offsets.length && offsets[next]! < found.endOffset; next++) {
        const offset = offsets[next]!
        dispatch.supplyContent({ partition, offset }, found.contents.get(offset) ?? null)
      }
      onRead()
    }
  }

  /** Returns null if the records cannot be read now. */
  async #contentsFrom(partition: number, offset: number, count: number): Promise<Contents | null> {
    const { error, jobs, logStartOffset, nextOffset } = await this.#options.reader.readAt(partition, offset, count)
    if (error?.code === 'OFFSET_OUT_OF_RANGE' && logStartOffset > offset) {
      return { contents: new Map(), endOffset: logStartOffset }
    }
    if (error !== null || nextOffset <= offset) return null
    return { contents: new Map(jobs.map((job) => [job.offset, job.content])), endOffset: nextOffset }
  }
}
