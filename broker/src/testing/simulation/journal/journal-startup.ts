/** Prepares a simulated data directory for a journal, as `DataDirectory.open` and `openStoreOf` do for a real one. */
import { join } from 'node:path'
import { STORE_CHECKPOINT_FILE } from '@stratalog/proto/segment-files'
import { JournalMarker } from '../../../log/journal/journal-marker.ts'
import type { OpenStoreOptions } from '../../../startup/open-store.ts'
import { type CheckpointStorage, StoreCheckpointFile } from '../../../storage/store-checkpoint.ts'
import { DATA_DIRECTORY, TOPICS_DIRECTORY } from '../sim-directories.ts'
import type { SimDisk } from '../sim-disk.ts'

/** Returns the options with which `openStore` maintains the journal's marker. */
export async function prepareForJournal(disk: SimDisk): Promise<Pick<OpenStoreOptions, 'checkpoint' | 'onNewRun'>> {
  const { fileSystem } = disk
  await fileSystem.makeDirectory(TOPICS_DIRECTORY)
  await fileSystem.syncDirectory(DATA_DIRECTORY)
  const stored = disk.checkpointStorage()
  const file = new StoreCheckpointFile(fileSystem, join(DATA_DIRECTORY, STORE_CHECKPOINT_FILE))
  // The marker reads the ids of the starts from the file. The sequence stays outside it, because a power loss could
  // lower it there, and the loss of rows would then be undetectable.
  const checkpoint: CheckpointStorage = {
    ...stored,
    replace: async (next) => {
      await file.replace(next)
      await stored.replace(next)
      await file.close()
    },
  }
  return { checkpoint, onNewRun: (run) => new JournalMarker(fileSystem, DATA_DIRECTORY).extendTo(run) }
}
