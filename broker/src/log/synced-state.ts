/**
 * What is known to be on disk in a log, according to its checkpoint and its recovery point (the record of a later
 * flush). For tools that read a log's files without opening the log.
 */
import { basename, join, resolve } from 'node:path'
import {
  allRecoveryPoints,
  decodeLogCheckpoint,
  digestEpochs,
  type EpochEntry,
  LOG_CHECKPOINT_FILE,
  type LogCheckpoint,
  RECOVERY_POINT_FILE,
  type RecoveryPoint,
  SHARED_POINTS_FILE,
} from '@stratalog/proto/segment-files'
import { type FileSystem, readIfExists } from '../storage/file-system.ts'

const NO_BYTES = Buffer.alloc(0)

export class SyncedState {
  readonly #checkpoint: LogCheckpoint | null
  readonly #recoveryPoint: RecoveryPoint | null

  private constructor(checkpoint: LogCheckpoint | null, point: RecoveryPoint | null) {
    this.#checkpoint = checkpoint
    this.#recoveryPoint = point
  }

  /**
   * Reads the checkpoint and the recovery point. Call it before reading the segments, because a running broker may
   * append to them. Missing or invalid files are ignored.
   */
  static async read(directory: string, fileSystem: FileSystem): Promise<SyncedState> {
    const read = async (name: string) => (await readIfExists(fileSystem, join(directory, name))) ?? NO_BYTES
    const checkpoint = decodeLogCheckpoint(await read(LOG_CHECKPOINT_FILE))
    // The directory may have been copied to a place where that path cannot be read.
    const shared = await read(join('..', '..', SHARED_POINTS_FILE)).catch(() => NO_BYTES)
    const points = allRecoveryPoints(basename(resolve(directory)), await read(RECOVERY_POINT_FILE), shared)
    return new SyncedState(checkpoint, points.find(({ generation }) => generation === checkpoint?.generation) ?? null)
  }

  /** The log was on disk up to this offset (exclusive). */
  get endOffset(): number {
    return Math.max(this.#checkpoint?.flushedEndOffset ?? 0, this.#recoveryPoint?.flushedEndOffset ?? 0)
  }

  /** The index files cover the log up to this offset (exclusive); null without a checkpoint. */
  get indexedEndOffset(): number | null {
    return this.#checkpoint?.scan.offset ?? null
  }

  /** Whether compaction has merged the segment into an earlier one, and has yet to delete it. */
  async isMerged(baseOffset: number, sizeOf: (baseOffset: number) => Promise<number>): Promise<boolean> {
    for (const { baseOffset: base, endOffset, replacement } of this.#checkpoint?.sealed ?? []) {
      if (base >= baseOffset) break
      if (baseOffset < endOffset) return true
      if (baseOffset < (replacement?.endOffset ?? 0)) return (await sizeOf(base)) === replacement!.sizeBytes
    }
    return false
  }

  /**
   * Checks a batch's leader epoch, which its CRC does not cover, against the checkpoint. Returns a description of the
   * mismatch, or null.
   */
  checkEpoch(baseOffset: number, epoch: number): string | null {
    const checkpoint = this.#checkpoint
    if (checkpoint === null || baseOffset >= checkpoint.scan.offset) return null
    const [expectedEpoch = epoch] = checkpoint.epochs.findLast(([, startOffset]) => startOffset <= baseOffset) ?? []
    return expectedEpoch === epoch ? null : `leader epoch is ${epoch}, not ${expectedEpoch}`
  }

  /**
   * Compares the epochs of the batches after the checkpoint with the digest in the recovery point.
   *
   * @param found the start of each epoch among the valid batches in [startOffset, endOffset), ascending.
   * @returns why they differ; null if they agree, or if the range lacks some offsets that the digest covers.
   */
  checkEpochDigest(found: readonly EpochEntry[], startOffset: number, endOffset: number): string | null {
    const [checkpoint, point] = [this.#checkpoint, this.#recoveryPoint]
    if (checkpoint === null || point === null) return null
    const from = checkpoint.scan.offset
    if (startOffset > from || endOffset < point.flushedEndOffset) return null
    // Deleting records moves the recorded start of the oldest epoch. The batches do not show that, so the digest cannot
    // be compared.
    if (checkpoint.logStartOffset > 0 && checkpoint.logStartOffset >= from) return null
    const [epochBefore] = checkpoint.epochs.at(-1) ?? []
    const newEpochs = found.filter(({ epoch }) => epoch !== epochBefore)
    if (digestEpochs(newEpochs, from, point.flushedEndOffset) === point.epochDigest) return null
    return `the leader epochs of offsets ${from} to ${point.flushedEndOffset - 1} are not those that were synced`
  }
}
