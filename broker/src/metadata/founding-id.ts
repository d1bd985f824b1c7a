/**
 * The founding id: a random id that is fixed when a cluster is founded (bootstrapped from empty data directories).
 *
 * The cluster id cannot distinguish two bootstraps, because `cluster.id` may set the same value for both. The founding
 * id is derived from the id of the command that wrote `cluster-founded`. All Stratalog releases generate that
 * command id at random and store it next to the record, and the metadata log is never trimmed. Clusters created by
 * earlier releases therefore have a founding id too, and no new record type or feature level is needed.
 */
import { createHash } from 'node:crypto'
import type { FileSystem } from '../storage/file-system.ts'
import { readMetadataFiles } from './metadata-files.ts'
import type { MetadataRecord } from './metadata-records.ts'

const FOUNDING_ID_DIGITS = 32

/**
 * Returns the founding id as 32 hexadecimal digits; null if the records do not include `cluster-founded`. The
 * derivation must never change.
 */
export function foundingIdOf(records: readonly MetadataRecord[]): string | null {
  const foundedIndex = records.findIndex(({ type }) => type === 'cluster-founded')
  if (foundedIndex === -1) return null
  const command = records.slice(foundedIndex).find((record) => record.type === 'command-executed')
  if (command === undefined) return null
  return createHash('sha256').update(command.commandId).digest('hex').slice(0, FOUNDING_ID_DIGITS)
}

/**
 * Reads the founding id from the files of a metadata replica that is not open. The caller must know that the
 * `cluster-founded` record is committed.
 *
 * @returns null if the replica is missing, or if it ends or is corrupt before that record.
 * Errors: MetadataError, file system errors.
 */
export async function readFoundingId(fileSystem: FileSystem, replicaDirectory: string): Promise<string | null> {
  for await (const { records } of readMetadataFiles(fileSystem, replicaDirectory)) {
    const foundingId = foundingIdOf(records)
    if (foundingId !== null) return foundingId
  }
  return null
}
