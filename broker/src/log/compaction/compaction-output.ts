/**
 * Writes the compacted file of a segment next to the original, then replaces the original with it.
 *
 * Until then the new file's name ends in `.tmp`, so recovery deletes it after a crash.
 */
import { invariant } from '@stratalog/proto'
import { lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import { type FileHandle, shortageOf, TEMPORARY_SUFFIX } from '../../storage/file-system.ts'
import type { Checkpointer } from '../checkpointer.ts'
import type { LogCore } from '../log-core.ts'
import { LogCompactionError, LogDiskFullError } from '../log-errors.ts'
import { removeIndexes } from '../log-truncation.ts'
import { Segment } from '../segment.ts'

export class CompactionOutput {
  readonly path: string
  /** The new segment, whose indexes are still in memory. */
  readonly fresh: Segment
  readonly #core: LogCore
  readonly #file: FileHandle
  #isOpen = true

  private constructor(core: LogCore, path: string, fresh: Segment, file: FileHandle) {
    this.#core = core
    this.path = path
    this.fresh = fresh
    this.#file = file
  }

  static async begin(core: LogCore, segment: Segment): Promise<CompactionOutput> {
    const path = segment.logPath + TEMPORARY_SUFFIX
    const fresh = Segment.empty(core.directory, segment.baseOffset, core.openFiles, segment.revision + 1)
    const file = await core.fileSystem.open(path, { create: true })
    fresh.inheritAge(segment)
    const output = new CompactionOutput(core, path, fresh, file)
    try {
      await file.truncate(0)
      return output
    } catch (error) {
      await output.discard()
      throw error
    }
  }

  /** @param bytes whole batches that continue the file. Durability: page cache. */
  async append(bytes: Buffer): Promise<void> {
    const { fresh } = this
    const { config } = this.#core
    const startBytes = fresh.sizeBytes
    for (let at = 0; at < bytes.length; at += sizeOf(bytes, at)) {
      const lastOffset = lastOffsetOf(bytes, at)
      if (!fresh.canHold(lastOffset)) {
        throw new LogCompactionError(
          fresh.logPath,
          lastOffset,
          'the compacted batches do not fit the index of a segment',
        )
      }
      fresh.addBatch(bytes, at, config.indexIntervalBytes, null)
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
      if (await fileSystem.exists(this.path)) await fileSystem.remove(this.path)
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
 * Replaces a sealed segment's file by a compacted one. After a crash the segment has one of the two.
 *
 * ```
 *  checkpoint: the file may be either ── old indexes removed ── rename ── directory synced ── new indexes ── checkpoint
 * ```
 * Recovery distinguishes the two files by their sizes; either is valid. Missing indexes are rebuilt when needed.
 * Runs in a step of the writer loop. Reads that overlap the replacement are retried (LogCore.holds).
 * @param old a sealed segment of the log.
 * @param output covers the same offsets, and is synced.
 *
 * Durable when it resolves. Errors: LOG_DISK_FULL, with nothing changed; those of the file system, after which the log
 * has failed.
 */
export async function replaceSegment(
  core: LogCore,
  checkpointer: Checkpointer,
  old: Segment,
  { fresh, path }: CompactionOutput,
): Promise<void> {
  const index = core.segments.indexOf(old)
  invariant(index !== -1 && old.sealedAtMs !== null, 'a segment to be replaced is sealed and in the log')
  invariant(
    fresh.baseOffset === old.baseOffset && fresh.endOffset === old.endOffset,
    'a compacted segment keeps its offsets',
  )
  await recordReplacement(checkpointer, old, fresh)
  await core.indexWork.run(async () => {
    core.replacing = old
    try {
      await removeIndexes(core, old)
      await core.fileSystem.rename(path, old.logPath)
      core.openFiles.invalidate(old.logPath)
      fresh.sealedAtMs = old.sealedAtMs
      fresh.cleaned = old.cleaned
      core.segments = core.segments.with(core.segments.indexOf(old), fresh)
      core.replacementCount++
      core.tail.dropBelow(fresh.endOffset)
    } finally {
      core.replacing = null
    }
    await core.fileSystem.syncDirectory(core.directory)
    if (fresh.abortedIndex === null) await removeAbortedIndex(core, old)
    await core.retryWhileFull(() => fresh.seal(fresh.sealedAtMs ?? 0))
  })
  await core.retryWhileFull(() => checkpointer.rewrite())
}

/**
 * Deletes the old segment's aborted-transaction index, if the new file has no abort markers left. The index was kept
 * until the rename, because readers of the old file needed its entries.
 */
async function removeAbortedIndex({ fileSystem }: LogCore, { abortedIndex }: Segment): Promise<void> {
  if (abortedIndex === null) return
  abortedIndex.releaseFile()
  if (await fileSystem.exists(abortedIndex.path)) await fileSystem.remove(abortedIndex.path)
}

/** Writes to the checkpoint that the segment's file may be the old or the new one. */
async function recordReplacement(checkpointer: Checkpointer, old: Segment, fresh: Segment): Promise<void> {
  // Recovery cannot distinguish files of equal size, so the recorded timestamp must be valid for both.
  const maxTimestamp =
    fresh.sizeBytes === old.sizeBytes ? Math.max(fresh.maxTimestamp, old.maxTimestamp) : fresh.maxTimestamp
  old.replacement = { sizeBytes: fresh.sizeBytes, maxTimestamp }
  try {
    await checkpointer.rewrite()
  } catch (error) {
    old.replacement = null
    throw shortageOf(error) === null ? error : new LogDiskFullError(old.logPath, error)
  }
}
