/**
 * Appends batches of a backup at the offsets that they had, on the leader.
 *
 * ```
 *  range     start |··························| end        start is the end of this log
 *  batches         [ . . . ]      [ . . ]                   as they were stored
 *  log             [ . . . ][empty][ . . ][ empty ]         offsets without a batch get one without records, as after compaction
 * ```
 * Producer ids belong to the cluster that gave them, and a producer of this one may have the same: they are removed, so that none of its
 * batches is taken for a repeated one. A backup has the records of committed transactions only, so they are ordinary ones here. All other
 * fields, and the records, stay as they are.
 */
import { type Offset, StratalogError } from '@stratalog/proto'
import {
  BATCH_BYTES_MAX,
  BATCH_OFFSETS_MAX,
  encodeEmptyBatch,
  iterateBatches,
  removeProducer,
  validateBatch,
} from '@stratalog/proto/records'
import type { Listeners } from '../runtime/listeners.ts'
import { hasRoom } from './append-path.ts'
import { type PartitionName, refusalError } from './partition-errors.ts'
import type { ReplicaParts } from './partition-types.ts'
import { awaitProposal } from './proposal-wait.ts'

/** Longest wait for the commit. */
const TIMEOUT_MS = 20_000

export interface StoredRange {
  readonly startOffset: number
  /** Exclusive. */
  readonly endOffset: number
  /** Whole batches inside the range, in order, or none. Their bytes pass to the log. */
  readonly batches: Buffer
}

interface Piece {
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
   * Resolves when the range is committed, with its end; or with an offset before it, where the next call continues, as there is a limit to
   * what may wait for the commit.
   *
   * Errors: OFFSET_OUT_OF_RANGE when the log ends elsewhere (metadata `logEndOffset`); CORRUPT_MESSAGE, INVALID_RECORD; those of
   * ServingErrors; DISK_FULL, OVERLOADED. After REQUEST_TIMED_OUT and LEADER_NOT_AVAILABLE a part may be in the log.
   */
  async restore(range: StoredRange): Promise<number> {
    const { errors, group, log } = this.#parts
    const pieces = [...piecesOf(range, this.#parts)]
    const unavailable = errors.current()
    if (unavailable !== null) throw unavailable
    if (group.endOffset !== range.startOffset) throw this.#endsElsewhere(range.startOffset, group.endOffset)
    if (log.state.kind === 'disk-full' || !hasRoom(this.#parts)) {
      throw this.#error(
        'DISK_FULL',
        'the disks of this partition are nearly full: it rejects writes until disk space is freed',
      )
    }
    const endOffset = this.#propose(pieces)
    const { leaderEpoch } = group
    group.proposed()
    await awaitProposal(this.#parts, this.#changes, {
      leaderEpoch,
      isDone: () => group.highWatermark >= endOffset,
      timeoutMs: TIMEOUT_MS,
      timeoutError: () => this.#error('REQUEST_TIMED_OUT', `the batches were not committed within ${TIMEOUT_MS} ms`),
    })
    return endOffset
  }

  /** @returns the end of what was accepted. */
  #propose(pieces: readonly Piece[]): Offset {
    const { group, producers, context } = this.#parts
    for (const [index, { batch, offsetCount }] of pieces.entries()) {
      const proposed = group.propose(batch, offsetCount)
      if (proposed.kind !== 'accepted') {
        if (index === 0 || proposed.kind !== 'overloaded') throw refusalError(proposed, this.#parts)
        break
      }
      context.room.spend(batch.length)
      producers.advanceTo(proposed.end)
    }
    return group.endOffset
  }

  #endsElsewhere(startOffset: number, logEndOffset: number): StratalogError {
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

/** Batches that cover the whole range. Errors: CORRUPT_MESSAGE, INVALID_RECORD, INVALID_REQUEST. */
export function* piecesOf(range: StoredRange, target: PartitionName): Generator<Piece, void, undefined> {
  const { batches, endOffset } = range
  let position = range.startOffset
  for (const { position: at, header } of iterateBatches(batches)) {
    const batch = batches.subarray(at, at + header.sizeBytes)
    validateBatch(batch, { maxBatchBytes: BATCH_BYTES_MAX, source: 'log' })
    const { baseOffset, lastOffset, lastOffsetDelta } = header
    if (baseOffset < position || lastOffset >= endOffset) {
      const text = `a batch has offsets ${baseOffset} to ${lastOffset}; they must lie in ${position} to ${endOffset - 1}`
      throw new StratalogError('INVALID_REQUEST', text, { ...target, metadata: { field: 'record_batches' } })
    }
    if (header.control) {
      const text = `the batch at ${baseOffset} is one of the log itself, which cannot be restored`
      throw new StratalogError('INVALID_RECORD', text, target)
    }
    if (header.producerId !== null) removeProducer(batch, 0)
    yield* emptyPieces(position, baseOffset)
    yield { batch, offsetCount: lastOffsetDelta + 1 }
    position = lastOffset + 1
  }
  yield* emptyPieces(position, endOffset)
}

function* emptyPieces(startOffset: number, endOffset: number): Generator<Piece, void, undefined> {
  for (let position = startOffset; position < endOffset; ) {
    const offsetCount = Math.min(endOffset - position, BATCH_OFFSETS_MAX)
    yield { batch: encodeEmptyBatch(offsetCount), offsetCount }
    position += offsetCount
  }
}
