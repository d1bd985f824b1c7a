/** Reads a whole schema registry: from a cluster, or from the files of a backup or of tiered history. */
import { readSchemaEntries, type SchemasFile } from '@stratalog/bucket'
import { type Client, sendRequest } from '@stratalog/client'
import { SchemasService } from '@stratalog/proto'
import { checkedEntry, type RegistryCopy, RegistryState } from '@stratalog/registry/state'
import { type BackupReader, throwBackupError } from './backup-reader.ts'

/**
 * Fetches the cluster's changes since the copy's last catch-up.
 * Errors: CLUSTER_AUTHORIZATION_FAILED, SCHEMA_REGISTRY_UNAVAILABLE.
 */
export function catchUpWithCluster(client: Client, copy: RegistryCopy, signal: AbortSignal): Promise<void> {
  return copy.catchUp(async (cursor) => {
    const { entries, feedId, position, isComplete } = await sendRequest(client, SchemasService.export, cursor, {
      signal,
    })
    return { entries: entries.map((text) => checkedEntry(JSON.parse(text))), cursor: { feedId, position }, isComplete }
  })
}

/** Errors: BACKUP_DAMAGED; the storage's. */
export async function readSavedRegistry({ storage }: BackupReader, file: SchemasFile): Promise<RegistryState> {
  return RegistryState.of(await readSchemaEntries(storage, file, checkedEntry).catch(throwBackupError))
}
