/**
 * Deletes the oldest records of a partition on request, on all of its replicas.
 *
 * ```
 *  leader:        request ─> RECORDS_DELETED batch in the log ─> committed ─┐
 *  every replica:                          that batch in the log ─> committed ─> records hidden ─> segments deleted
 * ```
 * The request is an entry of the partition's own log, so every later leader has it. A leader applies all committed
 * requests before it serves clients, so deleted records never return. See log/deletion-requests.ts.
 */
import { StratalogError } from '@stratalog/proto'
import { encodeRecordsDeleted, isControl, isTransactional, NO_TIMESTAMP } from '@stratalog/proto/records'
import type { Entry } from 'raft-ts'
import { type DeletionRequest, decodeDeletionRequest } from '../log/deletion-requests.ts'
import { LogClosedError, LogOffsetOutOfRangeError } from '../log/log-errors.ts'
import type { Listeners } from '../runtime/listeners.ts'
import { outOfRange, proposalError, publicError } from './partition-errors.ts'
import type { ReplicaParts } from './partition-types.ts'
import { awaitProposal } from './proposal-wait.ts'
import type { ReadPath } from './read-path.ts'

/** How long to wait for a deletion request to be committed. */
const TIMEOUT_MS = 10_000

export interface DeletionOutcome {
  /** The earliest offset after the deletion. It is below the requested one if only control batches lie between them. */
  readonly logStartOffset: number
  readonly previousLogStartOffset: number
  /** End of the committed data records (exclusive). */
  readonly visibleEnd: number
}

export interface DeletionListener {
  /** Called when records have been hidden or their segments removed. */
  onRecordsDeleted(): void
}

export class RecordDeletion {
  readonly #parts: ReplicaParts
  readonly #reads: ReadPath
  readonly #changes: Listeners
  readonly #listener: DeletionListener
  /**
   * Requests in Raft's log that are not known to be committed. PartitionLog's own list cannot be used: Raft may report
   * a commit before PartitionLog has seen the preceding appends and truncations.
   */
  #uncommitted: DeletionRequest[]
  #isDeletingSegments = false

  constructor(parts: ReplicaParts, reads: ReadPath, changes: Listeners, listener: DeletionListener) {
    this.#parts = parts
    this.#reads = reads
    this.#changes = changes
    this.#listener = listener
    this.#uncommitted = [...parts.log.deletionRequests]
  }

  onAppended({ kind, data }: Entry<Buffer>): void {
    if (kind !== 'data' || data === null || !isControl(data, 0) || isTransactional(data, 0)) return
    const request = decodeDeletionRequest(data, 0)
    if (request !== null) this.#uncommitted.push(request)
  }

  /** @param endOffset the offset at which the log will be truncated; 0 if the log is reset. */
  onTruncated(endOffset: number): void {
    this.#uncommitted = this.#uncommitted.filter((request) => request.endOffset <= endOffset)
  }

  /**
   * Deletes records below `beforeOffset`, on the leader. Resolves when the deletion is committed and in effect here.
   * @param beforeOffset first offset to keep, at most the visible end (the end of the committed data records); null
   * for the visible end. An offset that is already deleted is not an error.
   * @param validateOnly whether to validate the request without deleting anything.
   * Errors: OFFSET_OUT_OF_RANGE beyond the visible end; OVERLOADED; DISK_FULL; REQUEST_TIMED_OUT; if this replica is
   * not serving, the error from ServingErrors. After a timeout or a leader change the deletion may still happen;
   * retrying is safe.
   */
  async delete(beforeOffset: number | null, validateOnly: boolean): Promise<DeletionOutcome> {
    const { log } = this.#parts
    this.#assertServing()
    const { logStartOffset, visibleEnd } = this.#reads.bounds(undefined, 'uncommitted')
    const requestedOffset = beforeOffset ?? visibleEnd
    if (requestedOffset > visibleEnd) throw outOfRange(this.#parts, requestedOffset, logStartOffset, visibleEnd)
    // The deletion ends with a record, so that a reader which has read all deleted records stays in range.
    const firstKeptOffset = await this.#recordsEndBelow(requestedOffset)
    const outcome = {
      logStartOffset: Math.max(firstKeptOffset, logStartOffset),
      previousLogStartOffset: logStartOffset,
      visibleEnd,
    }
    if (validateOnly || firstKeptOffset <= log.readableFrom) return outcome
    const batchOffset = await this.#batchOffsetAt(firstKeptOffset)
    this.#assertServing()
    if (log.state.kind === 'disk-full') throw publicError(log.state.error, this.#parts)
    const leaderEpoch = this.#propose(firstKeptOffset, batchOffset)
    await awaitProposal(this.#parts, this.#changes, {
      leaderEpoch,
      // A deletion up to a higher offset also satisfies this one.
      isDone: () => log.readableFrom >= firstKeptOffset,
      timeoutMs: TIMEOUT_MS,
      timeoutError: () => this.#timeoutError(),
    })
    return outcome
  }

  /** Applies committed deletions after the high watermark or the flushed end has moved. */
  onCommitted(): void {
    const { log } = this.#parts
    if (this.#uncommitted.length > 0) this.#hideCommitted()
    // Segments are removed only for requests that are durable on this replica.
    if (!this.#isDeletingSegments && log.hasDeletionsDue(this.#reads.committedEnd)) void this.#deleteSegments()
  }

  async #recordsEndBelow(offset: number): Promise<number> {
    const { log, cold } = this.#parts
    try {
      return await (cold?.has(offset) ? cold.recordsEndBelow(offset) : log.deletionEndFor(offset))
    } catch (error) {
      // Records can be deleted while the bucket is unavailable.
      if (error instanceof LogOffsetOutOfRangeError || cold?.has(offset)) return offset
      throw publicError(error, this.#parts)
    }
  }

  #hideCommitted(): void {
    const { log, group } = this.#parts
    const { highWatermark } = group
    const committed = this.#uncommitted.filter(({ endOffset }) => endOffset <= highWatermark)
    if (committed.length === 0) return
    this.#uncommitted = this.#uncommitted.filter(({ endOffset }) => endOffset > highWatermark)
    const deletedEnd = Math.max(...committed.map(({ beforeOffset }) => beforeOffset))
    if (log.deleteRecords(deletedEnd)) this.#listener.onRecordsDeleted()
  }

  async #deleteSegments(): Promise<void> {
    const { log, topic, partition, context } = this.#parts
    const { logger } = context
    this.#isDeletingSegments = true
    try {
      while (log.hasDeletionsDue(this.#reads.committedEnd)) {
        const { localStartOffset, segmentCount, sizeBytes } = await log.executeDeletions(this.#reads.committedEnd)
        // Log only if segments were removed, because work queues delete their finished jobs every few seconds.
        if (segmentCount > 0) {
          const removed = { localStartOffset, segmentCount, sizeBytes }
          logger.info({ topic, partition, ...removed }, 'segments of deleted records were removed')
        }
        this.#listener.onRecordsDeleted()
      }
    } catch (error) {
      if (!(error instanceof LogClosedError)) {
        logger.error({ topic, partition, err: error }, 'the segments of deleted records could not be removed')
      }
    } finally {
      this.#isDeletingSegments = false
    }
  }

  /** Returns 0, which removes no segment, for an offset that is only in the bucket. */
  async #batchOffsetAt(offset: number): Promise<number> {
    try {
      return await this.#parts.log.batchOffsetAt(offset)
    } catch (error) {
      if (error instanceof LogOffsetOutOfRangeError && this.#parts.cold?.has(offset)) return 0
      throw publicError(error, this.#parts)
    }
  }

  /** @returns the term of the proposal. */
  #propose(beforeOffset: number, batchOffset: number): number {
    const { group, producers } = this.#parts
    const batch = encodeRecordsDeleted({ beforeOffset, batchOffset, timestamp: NO_TIMESTAMP })
    const proposed = group.propose(batch, 1)
    if (proposed.kind !== 'accepted') throw proposalError(proposed, this.#parts)
    producers.advanceTo(proposed.end)
    return proposed.term
  }

  #timeoutError(): StratalogError {
    const { topic, partition } = this.#parts
    const text = `the deletion was not committed within ${TIMEOUT_MS} ms`
    const hint = 'The request is safe to retry. `partition status` shows the replicas.'
    return new StratalogError('REQUEST_TIMED_OUT', text, { topic, partition, hint })
  }

  #assertServing(): void {
    const servingError = this.#parts.errors.current()
    if (servingError !== null) throw servingError
  }
}
