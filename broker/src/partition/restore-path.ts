/**
 * Appends the batches of a backup at their original offsets, on the leader.
 *
 * ```
 *  range     start |··························| end        start is the end of this log
 *  batches         [ . . . ]      [ . . ]                   as they were stored
 *  log             [ . . . ][empty][ . . ][ empty ]         gaps are filled with empty batches, as after compaction
 * ```
 * Producer ids are removed, because the source cluster assigned them. Otherwise, the batches of a producer that has the
 * same id in this cluster could be mistaken for duplicates. A backup contains no aborted or undecided records, so
 * transactional batches become ordinary ones. All other fields and the records are unchanged.
 *
 * A new leader begins its term with the next restored batch instead of a control batch (cluster/restore-holds.ts). It
 * may have inherited a part of the range, which it then skips.
 */
import { type Offset, StratalogError, toOffset } from '@stratalog/proto'
import {
  ATTRIBUTES_POSITION,
  BATCH_BYTES_MAX,
  BATCH_OFFSETS_MAX,
  encodeEmptyBatch,
  iterateBatches,
  removeProducer,
  validateBatch,
} from '@stratalog/proto/records'
import type { Listeners } from '../runtime/listeners.ts'
import { hasDiskSpace } from './append-path.ts'
import { type PartitionName, proposalError, publicError } from './partition-errors.ts'
import type { ReplicaParts } from './partition-types.ts'
import { awaitProposal } from './proposal-wait.ts'

/** Longest wait for the commit. */
const COMMIT_TIMEOUT_MS = 20_000

export interface StoredRange {
  readonly startOffset: number
  /** Exclusive. */
  readonly endOffset: number
  /** Zero or more whole batches inside the range, in order. The log takes ownership of the bytes. */
  readonly batches: Buffer
}

interface BatchToAppend {
  readonly batch: Buffer
  readonly offsetCount: number
}

export class RestorePath {
  readonly #parts: ReplicaParts
  readonly #changes: Listeners

  constructor(parts: ReplicaParts, changes: Listeners) {
    this.#parts = parts
    this.#changes = changes
  }

  /**
   * Appends the range, and resolves with its end offset once it is committed. If the limit on uncommitted bytes is
   * reached, resolves with an earlier offset, from which the next call continues. A new leader that has the whole
   * range resolves with its start, because it can commit the range only together with a further batch.
   *
   * Errors: OFFSET_OUT_OF_RANGE if the log does not end at the start of the range or with one of its batches (metadata `logEndOffset`);
   * CORRUPT_MESSAGE, INVALID_RECORD; any from ServingErrors; DISK_FULL, OVERLOADED. After REQUEST_TIMED_OUT or
   * LEADER_NOT_AVAILABLE, part of the range may be in the log.
   */
  async restore(range: StoredRange): Promise<number> {
    const { group, log } = this.#parts
    const batchesToAppend = [...batchesCovering(range, this.#parts)]
    this.#assertLeader()
    const { leaderEpoch, endOffset: logEndOffset } = group
    if (logEndOffset !== range.startOffset) {
      const presentCount = await this.#countPresent(batchesToAppend, range.startOffset, logEndOffset)
      this.#assertLeader()
      if (presentCount === 0 || group.leaderEpoch !== leaderEpoch || group.endOffset !== logEndOffset)
        throw this.#endOffsetMismatch(range.startOffset, group.endOffset)
      batchesToAppend.splice(0, presentCount)
    }
    if (batchesToAppend.length === 0 && group.isNewLeader) return range.startOffset
    if (log.state.kind === 'disk-full' || !hasDiskSpace(this.#parts)) {
      throw this.#error(
        'DISK_FULL',
        'the disks of this partition are nearly full: it rejects writes until disk space is freed',
      )
    }
    const endOffset = this.#propose(batchesToAppend)
    await awaitProposal(this.#parts, this.#changes, {
      leaderEpoch,
      isDone: () => group.highWatermark >= endOffset,
      timeoutMs: COMMIT_TIMEOUT_MS,
      timeoutError: () =>
        this.#error('REQUEST_TIMED_OUT', `the batches were not committed within ${COMMIT_TIMEOUT_MS} ms`),
    })
    return endOffset
  }

  #assertLeader(): void {
    const { errors, group } = this.#parts
    const error = group.isNewLeader ? errors.terminalErrorForClients() : errors.current()
    if (error !== null) throw error
  }

  /** Returns the number of batches up to the one that the log ends with; 0 if it ends with none of them. */
  async #countPresent(batches: readonly BatchToAppend[], startOffset: number, logEndOffset: Offset): Promise<number> {
    const { log } = this.#parts
    let endOffset = startOffset
    const index = batches.findIndex(({ offsetCount }) => {
      endOffset += offsetCount
      return endOffset === logEndOffset
    })
    if (index < 0) return 0
    if (log.logEndOffset < logEndOffset) throw this.#error('LEADER_NOT_AVAILABLE')
    if (log.localStartOffset === logEndOffset) return 0
    const { bytes } = await log.read(toOffset(logEndOffset - 1), logEndOffset, 1).catch((error: unknown) => {
      throw publicError(error, this.#parts)
    })
    return bytes.subarray(ATTRIBUTES_POSITION).equals(batches[index]!.batch.subarray(ATTRIBUTES_POSITION))
      ? index + 1
      : 0
  }

  /** Proposes the batches to Raft until it is overloaded. Returns the end offset of the accepted batches. */
  #propose(batchesToAppend: readonly BatchToAppend[]): Offset {
    const { group, producers, context } = this.#parts
    for (const [index, { batch, offsetCount }] of batchesToAppend.entries()) {
      const proposed = group.propose(batch, offsetCount)
      if (proposed.kind !== 'accepted') {
        if (index === 0 || proposed.kind !== 'overloaded') throw proposalError(proposed, this.#parts)
        break
      }
      context.diskSpace.reserve(batch.length)
      producers.advanceTo(proposed.end)
      this.#parts.keys?.proposed.onUntracked(proposed.end)
    }
    return group.endOffset
  }

  #endOffsetMismatch(startOffset: number, logEndOffset: number): StratalogError {
    const { topic, partition } = this.#parts
    const text = `the batches begin at offset ${startOffset}, but the log of ${topic}-${partition} ends at ${logEndOffset}`
    const metadata = { offset: String(startOffset), logEndOffset: String(logEndOffset) }
    return new StratalogError('OFFSET_OUT_OF_RANGE', text, { topic, partition, metadata })
  }

  #error(code: StratalogError['code'], message?: string): StratalogError {
    const { topic, partition } = this.#parts
    return new StratalogError(code, message, { topic, partition })
  }
}

/**
 * Validates and yields the range's batches, with empty batches in the gaps so that every offset is covered.
 * Errors: CORRUPT_MESSAGE, INVALID_RECORD, INVALID_REQUEST.
 */
export function* batchesCovering(range: StoredRange, target: PartitionName): Generator<BatchToAppend, void, undefined> {
  const { batches, endOffset } = range
  let nextOffset = range.startOffset
  for (const { position: at, header } of iterateBatches(batches)) {
    const batch = batches.subarray(at, at + header.sizeBytes)
    validateBatch(batch, { maxBatchBytes: BATCH_BYTES_MAX, source: 'log' })
    const { baseOffset, lastOffset, lastOffsetDelta } = header
    if (baseOffset < nextOffset || lastOffset >= endOffset) {
      const text = `a batch has offsets ${baseOffset} to ${lastOffset}; they must lie in ${nextOffset} to ${endOffset - 1}`
      throw new StratalogError('INVALID_REQUEST', text, { ...target, metadata: { field: 'record_batches' } })
    }
    if (header.control) {
      const text = `the batch at ${baseOffset} is a control batch, which cannot be restored`
      throw new StratalogError('INVALID_RECORD', text, target)
    }
    if (header.producerId !== null) removeProducer(batch, 0)
    yield* emptyBatches(nextOffset, baseOffset)
    yield { batch, offsetCount: lastOffsetDelta + 1 }
    nextOffset = lastOffset + 1
  }
  yield* emptyBatches(nextOffset, endOffset)
}

export function* emptyBatches(startOffset: number, endOffset: number): Generator<BatchToAppend, void, undefined> {
  for (let nextOffset = startOffset; nextOffset < endOffset;) {
    const offsetCount = Math.min(endOffset - nextOffset, BATCH_OFFSETS_MAX)
    yield { batch: encodeEmptyBatch(offsetCount), offsetCount }
    nextOffset += offsetCount
  }
}
