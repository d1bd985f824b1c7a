/**
 * The founding id: a random id that is fixed when a cluster is founded (bootstrapped from empty data directories).
 *
 * The cluster id cannot distinguish two bootstraps, because `cluster.id` may set the same value for both. The founding
 * id is derived from the id of the command that wrote `cluster-founded`. All Stratalog releases generate that
 * command id at random and store it next to the record, and the metadata log is never trimmed. Clusters created by
 * earlier releases therefore have a founding id too, and no new record type or feature level is needed.
 */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { decodeBatchSync, RECORD_BATCH_OVERHEAD_BYTES, verifyBatchCrc } from '@stratalog/proto/records'
import { nextBatch, parseSegmentFileName } from '@stratalog/proto/segment-files'
import type { FileHandle, FileSystem } from '../storage/file-system.ts'
import { decodeMetadataRecord } from './metadata-codec.ts'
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
  if (!(await fileSystem.exists(replicaDirectory))) return null
  const names = await fileSystem.readDirectory(replicaDirectory)
  const firstSegment = names.find((name) => parseSegmentFileName(name)?.kind === 'log')
  if (firstSegment === undefined) return null
  const file = await fileSystem.open(join(replicaDirectory, firstSegment), { readonly: true })
  try {
    return await scanForFoundingId(file)
  } finally {
    await file.close()
  }
}

async function scanForFoundingId(file: FileHandle): Promise<string | null> {
  const fileBytes = await file.size()
  const headerBytes = Buffer.alloc(RECORD_BATCH_OVERHEAD_BYTES)
  for (let position = 0; position < fileBytes; ) {
    await file.read(headerBytes, position)
    const header = nextBatch(headerBytes, 0, fileBytes - position)
    if (header === null || typeof header === 'string') return null
    const batch = Buffer.alloc(header.sizeBytes)
    await file.read(batch, position)
    if (!verifyBatchCrc(batch, 0, batch.length)) return null
    position += batch.length
    if (header.control) continue
    const where = `the metadata log at offset ${header.baseOffset}`
    const records = [...decodeBatchSync(batch, 0)].flatMap(({ value }) =>
      value === null ? [] : [decodeMetadataRecord(value, where)],
    )
    const foundingId = foundingIdOf(records)
    if (foundingId !== null) return foundingId
  }
  return null
}
