/**
 * Tracks deletion requests in the log and the offset below which records were deleted.
 *
 * A request is a RECORDS_DELETED control batch. It takes effect when it is committed: records below its
 * `beforeOffset` are hidden from readers. Disk space is freed afterwards, by whole segments.
 * ```
 *  log start (a batch boundary)      readable from                    the request, appended, then committed
 *  v                                 v                                v
 *  [ batch | batch deleted in part   :   records                   |CTRL| ...
 * ```
 * Invariant: {@link DeletionRequests.deletedEnd} never decreases, as committed deletions are final.
 * Invariant: segments are deleted only below `deletedEnd`, so a request that is later truncated has deleted nothing.
 * Only the log's writer changes this state, except through {@link DeletionRequests.applyDeletion}, which may be
 * called at any time.
 */
import { type Offset, toOffset } from '@stratalog/proto'
import { decodeBatchSync, decodeControlRecord, isControl, lastOffsetOf } from '@stratalog/proto/records'
import type { StoredDeletionRequests } from '@stratalog/proto/segment-files'

export interface DeletionRequest {
  /** Exclusive end of the request's control batch. The request is committed when the high watermark reaches it. */
  readonly endOffset: number
  /** First offset to keep. */
  readonly beforeOffset: number
  /** Base offset of the batch that contains `beforeOffset`. */
  readonly batchOffset: number
}

export class DeletionRequests {
  #deletedEnd: number
  /** Requests whose segments have not been deleted yet, in log order. The list is short. */
  #requests: DeletionRequest[]

  constructor(stored: StoredDeletionRequests = { deletedEnd: 0, requests: [] }) {
    this.#deletedEnd = stored.deletedEnd
    this.#requests = stored.requests.map(([endOffset, beforeOffset, batchOffset]) => ({
      endOffset,
      beforeOffset,
      batchOffset,
    }))
  }

  /** The offset below which records are deleted; 0 if no deletion has taken effect. */
  get deletedEnd(): Offset {
    return toOffset(this.#deletedEnd)
  }

  /** Requests, committed or not, whose segments have not been deleted yet. */
  get requests(): readonly DeletionRequest[] {
    return this.#requests
  }

  /** Adds the control batch if it is a deletion request. */
  maybeAdd(batch: Buffer, batchPosition: number): void {
    const request = decodeDeletionRequest(batch, batchPosition)
    if (request !== null) this.#requests.push(request)
  }

  /**
   * Permanently hides the records below `beforeOffset`.
   * @returns whether that changed anything.
   */
  applyDeletion(beforeOffset: number): boolean {
    if (beforeOffset <= this.#deletedEnd) return false
    this.#deletedEnd = beforeOffset
    return true
  }

  /** Whether any request at or below `endOffset` has taken effect and awaits the deletion of its segments. */
  hasDue(endOffset: number): boolean {
    return this.#requests.some((request) => this.#isDue(request, endOffset))
  }

  /**
   * Removes the requests up to `endOffset` that have taken effect.
   * @returns their highest `batchOffset`, or 0 if there are none.
   */
  takeDue(endOffset: number): Offset {
    const due = this.#requests.filter((request) => this.#isDue(request, endOffset))
    this.#requests = this.#requests.filter((request) => !due.includes(request))
    return toOffset(due.reduce((highest, { batchOffset }) => Math.max(highest, batchOffset), 0))
  }

  /** Drops the requests beyond `endOffset` after a truncation. A reset of the log passes 0. */
  truncateTo(endOffset: number): void {
    this.#requests = this.#requests.filter((request) => request.endOffset <= endOffset)
  }

  /**
   * Returns the state to store in a checkpoint. Requests after `scanOffset` are omitted, because recovery rereads them
   * from the log.
   */
  toStored(scanOffset: number): StoredDeletionRequests {
    const requests = this.#requests
      .filter(({ endOffset }) => endOffset <= scanOffset)
      .map(({ endOffset, beforeOffset, batchOffset }) => [endOffset, beforeOffset, batchOffset] as const)
    return { deletedEnd: this.#deletedEnd, requests }
  }

  #isDue({ endOffset, beforeOffset }: DeletionRequest, committedEnd: number): boolean {
    return endOffset <= committedEnd && beforeOffset <= this.#deletedEnd
  }
}

/** Decodes the deletion request in a batch; null for other batches. Errors: CORRUPT_MESSAGE. */
export function decodeDeletionRequest(batch: Buffer, batchPosition: number): DeletionRequest | null {
  if (!isControl(batch, batchPosition)) return null
  const record = decodeBatchSync(batch, batchPosition).next()
  const decoded = record === null ? null : decodeControlRecord(record)
  if (decoded?.kind !== 'records-deleted') return null
  const { beforeOffset, batchOffset } = decoded
  return { endOffset: lastOffsetOf(batch, batchPosition) + 1, beforeOffset, batchOffset }
}
