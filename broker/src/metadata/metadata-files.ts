/** Reads the records of a replica of the metadata log that is not open. */
import { join } from 'node:path'
import { decodeBatchSync, RECORD_BATCH_OVERHEAD_BYTES, verifyBatchCrc } from '@stratalog/proto/records'
import { nextBatch, parseSegmentFileName } from '@stratalog/proto/segment-files'
import type { FileHandle, FileSystem } from '../storage/file-system.ts'
import { decodeRecords } from './metadata-log.ts'
import type { MetadataRecord } from './metadata-records.ts'

export interface MetadataBatch {
  readonly baseOffset: number
  /** Exclusive. */
  readonly endOffset: number
  /** Empty for a control batch. */
  readonly records: readonly MetadataRecord[]
}

/**
 * Yields the batches from offset 0 on, committed or not. Ends before the first one that is missing, torn or corrupt.
 * Errors: MetadataError, file system errors.
 */
export async function* readMetadataFiles(fileSystem: FileSystem, directory: string): AsyncGenerator<MetadataBatch> {
  if (!(await fileSystem.exists(directory))) return
  let nextOffset = 0
  for (const name of await fileSystem.readDirectory(directory)) {
    if (parseSegmentFileName(name)?.kind !== 'log') continue
    const file = await fileSystem.open(join(directory, name), { readonly: true })
    try {
      for await (const batch of readSegment(file)) {
        if (batch.baseOffset !== nextOffset) return
        nextOffset = batch.endOffset
        yield batch
      }
    } finally {
      await file.close()
    }
  }
}

async function* readSegment(file: FileHandle): AsyncGenerator<MetadataBatch> {
  const fileBytes = await file.size()
  const headerBytes = Buffer.alloc(RECORD_BATCH_OVERHEAD_BYTES)
  for (let position = 0; position < fileBytes;) {
    await file.read(headerBytes, position)
    const header = nextBatch(headerBytes, 0, fileBytes - position)
    if (header === null || typeof header === 'string') return
    const { baseOffset, lastOffset, sizeBytes, control } = header
    const batch = Buffer.alloc(sizeBytes)
    await file.read(batch, position)
    if (!verifyBatchCrc(batch, 0, sizeBytes)) return
    position += sizeBytes
    const records = control ? [] : [...decodeRecords({ baseOffset, records: decodeBatchSync(batch, 0) })]
    yield { baseOffset, endOffset: lastOffset + 1, records }
  }
}
