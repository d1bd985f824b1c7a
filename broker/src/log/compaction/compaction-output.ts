/**
 * Writes the compacted file of a segment next to the original, then replaces the original with it.
 *
 * Until then the new file's name ends in `.tmp`, so recovery deletes it after a crash.
 */

import { invariant } from '@stratalog/proto'
import { lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import { type FileHandle, removeIfExists, shortageOf, TEMPORARY_SUFFIX } from '../../storage/file-system.ts'
import type { Checkpointer } from '../checkpointer.ts'
import type { LogCore } from '../log-core.ts'
import { LogCompactionError, LogDiskFullError } from '../log-errors.ts'
import { removeIndexes, removeSegment } from '../log-truncation.ts'
import { Segment } from '../segment.ts'

export class CompactionOutput {
  readonly path: string
  /** The new segment, whose indexes are still in memory. */
  readonly newSegment: Segment
  readonly #core: LogCore
  readonly #file: FileHandle
  #isOpen = true

  private constructor(core: LogCore, path: string, newSegment: Segment, file: FileHandle) {
    this.#core = core
    this.path = path
    this.newSegment = newSegment
    this.#file = file
  }

  static async begin(core: LogCore, segment: Segment): Promise<CompactionOutput> {
    const path = segment.logPath + TEMPORARY_SUFFIX
    const newSegment = Segment.empty(core.directory, segment.baseOffset, core.openFiles, segment.revision + 1)
    const file = await core.fileSystem.open(path, { create: true })
    newSegment.inheritAge(segment)
    const output = new CompactionOutput(core, path, newSegment, file)
    try {
      await file.truncate(0)
      return output
    } catch (error) {
      await output.discard()
      throw error
    }
  }

  /** Appends whole batches to the file. They are not durable until {@link sync} resolves. */
  async append(bytes: Buffer): Promise<void> {
    const { newSegment } = this
    const { config } = this.#core
    const startBytes = newSegment.sizeBytes
    for (let at = 0; at < bytes.length; at += sizeOf(bytes, at)) {
      const lastOffset = lastOffsetOf(bytes, at)
      if (!newSegment.canHold(lastOffset)) {
        throw new LogCompactionError(
          newSegment.logPath,
          lastOffset,
          'the compacted batches do not fit the index of a segment',
        )
      }
      newSegment.addBatch(bytes, at, config.indexIntervalBytes, null)
    }
    await this.#file.write([bytes], startBytes)
  }

  async sync(): Promise<void> {
    await this.#file.datasync()
    await this.#close()
  }

  async discard(): Promise<void> {
    const { fileSystem } = this.#core
    try {
      await this.#close()
      await removeIfExists(fileSystem, this.path)
    } catch {
      // The directory was deleted or the disk is failing. The caller reports the original error.
    }
  }

  async #close(): Promise<void> {
    if (!this.#isOpen) return
    this.#isOpen = false
    await this.#file.close()
  }
}

/**
 * Replaces a sealed segment's file by a compacted one. After a crash the segment has either the old or the new file.
 *
 * 1. Record in the checkpoint that the file may be the old or the new one.
 * 2. Remove the old indexes, rename the new file, and sync the directory.
 * 3. Write the new indexes, and rewrite the checkpoint.
 * 4. Delete the segments that were merged into the file.
 *
 * Recovery distinguishes the two files by their sizes; either is valid. Missing indexes are rebuilt when needed.
 * Runs in the log's serial task queue. Reads that overlap the replacement are retried (LogCore.containsSegment).
 * @param oldSegment a sealed segment of the log.
 * @param output covers the offsets of `oldSegment` and `merged`, and is synced.
 *
 * Durable when it resolves. Errors: LOG_DISK_FULL, which leaves the log unchanged; file system errors, which put the
 * log into the failed state.
 */
export async function replaceSegment(
  core: LogCore,
  checkpointer: Checkpointer,
  oldSegment: Segment,
  { newSegment, path }: CompactionOutput,
  merged: readonly Segment[],
): Promise<void> {
  const index = core.segments.indexOf(oldSegment)
  invariant(index !== -1 && oldSegment.sealedAtMs !== null, 'a segment to be replaced must be sealed and in the log')
  invariant(
    newSegment.baseOffset === oldSegment.baseOffset && newSegment.endOffset === (merged.at(-1) ?? oldSegment).endOffset,
    'a compacted segment must keep its offset range',
  )
  await recordReplacement(checkpointer, oldSegment, newSegment)
  await core.indexUpdateQueue.run(async () => {
    core.segmentBeingReplaced = oldSegment
    try {
      await removeIndexes(core, oldSegment)
      await core.fileSystem.rename(path, oldSegment.logPath)
      core.openFiles.invalidate(oldSegment.logPath)
      newSegment.sealedAtMs = oldSegment.sealedAtMs
      newSegment.cleaned = oldSegment.cleaned
      core.segments = core.segments.toSpliced(core.segments.indexOf(oldSegment), 1 + merged.length, newSegment)
      core.replacementCount++
      core.tail.dropBelow(newSegment.endOffset)
    } finally {
      core.segmentBeingReplaced = null
    }
    await core.fileSystem.syncDirectory(core.directory)
    if (newSegment.abortedIndex === null) await removeAbortedIndex(core, oldSegment)
    await core.retryWhileDiskFull(() => newSegment.seal(newSegment.sealedAtMs ?? 0))
  })
  await core.retryWhileDiskFull(() => checkpointer.rewrite())
  for (const segment of merged) await removeSegment(core, segment)
}

/**
 * Deletes the old segment's aborted-transaction index, if the new file has no abort markers left. The index was kept
 * until the rename, because readers of the old file needed its entries.
 */
async function removeAbortedIndex({ fileSystem }: LogCore, { abortedIndex }: Segment): Promise<void> {
  if (abortedIndex === null) return
  abortedIndex.releaseFile()
  await removeIfExists(fileSystem, abortedIndex.path)
}

/** Writes to the checkpoint that the segment's file may be the old or the new one. */
async function recordReplacement(checkpointer: Checkpointer, oldSegment: Segment, newSegment: Segment): Promise<void> {
  // Recovery cannot distinguish files of equal size, so the recorded timestamp must be valid for both.
  const maxTimestamp =
    newSegment.sizeBytes === oldSegment.sizeBytes
      ? Math.max(newSegment.maxTimestamp, oldSegment.maxTimestamp)
      : newSegment.maxTimestamp
  const { sizeBytes, endOffset, newestMs } = newSegment
  const merge = endOffset === oldSegment.endOffset ? {} : { endOffset, newestMs: newestMs ?? 0 }
  oldSegment.replacement = { sizeBytes, maxTimestamp, ...merge }
  try {
    await checkpointer.rewrite()
  } catch (error) {
    oldSegment.replacement = null
    throw shortageOf(error) === null ? error : new LogDiskFullError(oldSegment.logPath, error)
  }
}
