/** Prepares, syncs, closes and deletes a log. Before a close or deletion, the caller must have stopped compaction. */
import type { Checkpointer } from './checkpointer.ts'
import { DELETED_DIRECTORY_SUFFIX } from './file-names.ts'
import type { LogCore } from './log-core.ts'
import { LogDiskFullError, LogIoError } from './log-errors.ts'
import type { LogWriter } from './log-writer.ts'

/** See PartitionLog.sync. */
export function syncLog(core: LogCore, writer: LogWriter): Promise<void> {
  return core.steps.run(() => ignoreDiskErrors(core, () => writer.drain()))
}

/** See PartitionLog.prepareFiles. */
export function prepareLogFiles(core: LogCore, checkpointer: Checkpointer, writer: LogWriter): Promise<void> {
  return core.steps.run(() => ignoreDiskErrors(core, () => writer.guardIo(() => checkpointer.createFiles())))
}

/** See PartitionLog.close. */
export function closeLog(core: LogCore, checkpointer: Checkpointer, writer: LogWriter): Promise<void> {
  return core.steps.run(async () => {
    if (core.state.kind === 'closed') return
    await ignoreDiskErrors(core, async () => {
      await writer.drain()
      if (checkpointer.isDueAtClose) await writer.checkpoint()
    })
    await releaseResources(core, checkpointer, writer)
  })
}

/** See PartitionLog.delete. */
export async function deleteLog(core: LogCore, checkpointer: Checkpointer, writer: LogWriter): Promise<void> {
  await core.steps.run(() => releaseResources(core, checkpointer, writer))
  if (!checkpointer.hasBegunCreatingDirectory) return
  const deletedPath = core.directory + DELETED_DIRECTORY_SUFFIX
  await core.fileSystem.removeDirectory(deletedPath)
  await core.fileSystem.rename(core.directory, deletedPath)
  await core.fileSystem.removeDirectory(deletedPath)
}

/**
 * Runs `work` unless the log has failed or is closed. A disk error aborts `work` but is not thrown; it is recorded only
 * in the log's state.
 */
async function ignoreDiskErrors(core: LogCore, work: () => Promise<void>): Promise<void> {
  const { kind } = core.state
  if (kind === 'failed' || kind === 'closed') return
  try {
    await work()
  } catch (error) {
    if (!(error instanceof LogIoError || error instanceof LogDiskFullError)) throw error
  }
}

async function releaseResources(core: LogCore, checkpointer: Checkpointer, writer: LogWriter): Promise<void> {
  await core.fileRemovals.run(async () => undefined)
  await writer.close()
  core.tail.clear()
  for (const segment of core.segments) segment.evictFromCaches()
  await checkpointer.close()
}
