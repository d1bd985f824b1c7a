/** Reads the record batches of a backup file in pieces, and verifies whole files against the manifest. */
import { createHash } from 'node:crypto'
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { isStratalogError } from '@stratalog/proto'
import { type BatchView, iterateBatches, peekBatchSize, verifyBatchCrc } from '@stratalog/proto/records'
import type { BackupFile } from './manifest.ts'
import { corruptBackupError } from './manifest-json.ts'

export interface BatchPiece {
  /** Whole batches and nothing else. */
  readonly bytes: Buffer
  readonly batches: readonly BatchView[]
}

/**
 * Yields the batches in order, about `pieceBytes` at a time and at least one batch.
 *
 * Errors: BACKUP_DAMAGED if the file is shorter than `sizeBytes` or does not consist of batches; I/O errors.
 */
export function* readBatches(
  path: string,
  sizeBytes: number,
  pieceBytes: number,
): Generator<BatchPiece, void, undefined> {
  const fd = openRecordFile(path, sizeBytes)
  try {
    for (let position = 0; position < sizeBytes; ) {
      const piece = readPiece(fd, path, position, Math.min(pieceBytes, sizeBytes - position), sizeBytes - position)
      position += piece.bytes.length
      yield piece
    }
  } finally {
    closeSync(fd)
  }
}

/** Errors: BACKUP_DAMAGED if the file is missing or too short. */
function openRecordFile(path: string, sizeBytes: number): number {
  let fd: number
  try {
    fd = openSync(path, 'r')
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT')
      throw corruptBackupError(`${path} is missing`)
    throw error
  }
  const { size } = fstatSync(fd)
  if (size >= sizeBytes) return fd
  closeSync(fd)
  throw corruptBackupError(`${path} has ${size} bytes; ${sizeBytes} were written`)
}

/** @param remainingBytes bytes left in the file from `position`. */
function readPiece(
  fd: number,
  path: string,
  position: number,
  wantedBytes: number,
  remainingBytes: number,
): BatchPiece {
  const buffer = Buffer.allocUnsafe(wantedBytes)
  for (let filled = 0; filled < wantedBytes; ) {
    const bytes = readSync(fd, buffer, filled, wantedBytes - filled, position + filled)
    if (bytes === 0) throw corruptBackupError(`${path} was truncated while it was read`)
    filled += bytes
  }
  try {
    const batches = [...iterateBatches(buffer, { partialTail: 'stop' })]
    const last = batches.at(-1)
    if (last !== undefined) return { bytes: buffer.subarray(0, last.position + last.header.sizeBytes), batches }
    const sizeBytes = peekBatchSize(buffer, 0, wantedBytes)
    if (sizeBytes !== null && sizeBytes <= remainingBytes)
      return readPiece(fd, path, position, sizeBytes, remainingBytes)
  } catch (error) {
    if (!isStratalogError(error)) throw error
    throw corruptBackupError(`${path} is corrupt at byte ${position}: ${error.message}`)
  }
  throw corruptBackupError(`${path} is corrupt at byte ${position}: its last batch is incomplete`)
}

const CHECK_PIECE_BYTES = 4 * 1024 * 1024

/**
 * Compares a file with the manifest: checksums of the file and of each batch, offsets and counts. Errors:
 * BACKUP_DAMAGED.
 */
export function checkRecordFile(path: string, file: BackupFile): void {
  const hash = createHash('sha256')
  let batchCount = 0
  let recordCount = 0
  let nextOffset = file.startOffset
  for (const { bytes, batches } of readBatches(path, file.bytes, CHECK_PIECE_BYTES)) {
    hash.update(bytes)
    for (const { position, header } of batches) {
      const { baseOffset, lastOffset, sizeBytes } = header
      if (!verifyBatchCrc(bytes, position, sizeBytes))
        throw corruptBackupError(`${path}: the CRC of the batch at offset ${baseOffset} does not match`)
      if (baseOffset < nextOffset || lastOffset >= file.endOffset) {
        const range = `${nextOffset} to ${file.endOffset - 1}`
        throw corruptBackupError(
          `${path}: a batch has offsets ${baseOffset} to ${lastOffset}, which are not in ${range}`,
        )
      }
      nextOffset = lastOffset + 1
      batchCount++
      recordCount += header.recordCount
    }
  }
  const found = hash.digest('hex')
  if (found !== file.sha256) throw corruptBackupError(`${path} has the SHA-256 ${found}, not ${file.sha256}`)
  if (batchCount === file.batchCount && recordCount === file.recordCount) return
  const counts = `${batchCount} batches with ${recordCount} records`
  throw corruptBackupError(`${path} has ${counts}; the manifest says ${file.batchCount} with ${file.recordCount}`)
}
