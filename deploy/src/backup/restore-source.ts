/** Opens what a restore reads: a backup, or else the tiered history at the same location. */

import { MANIFEST_FILE } from '@stratalog/bucket/backup'
import { CommandError, usageError } from '../diagnostics/command-error.ts'
import { BackupReader } from './backup-reader.ts'
import type { BackupStorage } from './backup-storage.ts'
import { type HistorySelection, openTieredSource, type RestoreSource } from './tiered-source.ts'

export interface SourceSelection extends HistorySelection {
  readonly withDeleted: boolean
}

/** Errors: FILE_NOT_FOUND unless the location has a backup or tiered history; USAGE; those of reading either. */
export async function openRestoreSource(storage: BackupStorage, selection: SourceSelection): Promise<RestoreSource> {
  const { clusterId, withDeleted } = selection
  const reader = new BackupReader(storage)
  const manifest = await reader.findManifest()
  if (manifest !== null) {
    if (clusterId === undefined || clusterId === manifest.clusterId) return { manifest, reader, isTiered: false }
    throw usageError(`${storage.url} is a backup of the cluster ${manifest.clusterId}`, 'omit --cluster-id')
  }
  const tiered = await openTieredSource(storage, selection)
  if (tiered === null) {
    const message = `${storage.urlOf(MANIFEST_FILE)} does not exist, and there is no tiered history either`
    throw new CommandError('FILE_NOT_FOUND', message, 'check the path or URL')
  }
  if (withDeleted) throw usageError('--with-deleted requires a backup, and this is tiered history', 'omit it')
  return tiered
}
