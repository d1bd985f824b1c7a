/**
 * Writes one file of record batches in a backup.
 *
 * If a partition's last file is small, a backup run extends it instead of adding a new one, so that frequent runs do
 * not leave many tiny files. The run copies the file, appends to the copy, and renames the copy over the original. The
 * original is never modified, so hard links to it stay intact.
 */
import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import { TEMPORARY_SUFFIX, withOutputErrors } from '@stratalog/consumer/output'
import type { BatchView } from '@stratalog/proto/records'
import type { BackupDirectory } from './backup-directory.ts'
import type { BackupFile } from './manifest.ts'
import { corruptBackupError } from './manifest-json.ts'
import { readBatches } from './record-file-reader.ts'

/** A file is closed when it reaches this size. */
export const FILE_BYTES_MAX = 256 * 1024 * 1024
/** The next run appends to a partition's last file if that file is smaller than this. */
export const APPENDABLE_BYTES_MAX = 8 * 1024 * 1024
const COPY_CHUNK_BYTES = 1024 * 1024

export class RecordFileWriter {
  readonly #directory: BackupDirectory
  readonly #path: string
  readonly #startOffset: number
  readonly #hash = createHash('sha256')
  #fd: number
  #batchCount = 0
  #recordCount = 0
  #bytes = 0

  /** @param path relative to the backup directory. */
  constructor(directory: BackupDirectory, path: string, startOffset: number) {
    this.#directory = directory
    this.#path = path
    this.#startOffset = startOffset
    const fullPath = directory.pathOf(path)
    this.#fd = withOutputErrors(fullPath, () => {
      directory.files.makeFolder(dirname(fullPath))
      return directory.files.create(fullPath + TEMPORARY_SUFFIX)
    })
  }

  /** Returns a writer that appends to a copy of `file`. Errors: BACKUP_DAMAGED if it does not match the manifest. */
  static appendingTo(directory: BackupDirectory, file: BackupFile): RecordFileWriter {
    const writer = new RecordFileWriter(directory, file.path, file.startOffset)
    try {
      const path = directory.pathOf(file.path)
      for (const { bytes } of readBatches(path, file.bytes, COPY_CHUNK_BYTES)) writer.#write(bytes)
      const sha256 = writer.#hash.copy().digest('hex')
      if (sha256 !== file.sha256) throw corruptBackupError(`${path} has the SHA-256 ${sha256}, not ${file.sha256}`)
    } catch (error) {
      writer.discard()
      throw error
    }
    writer.#batchCount = file.batchCount
    writer.#recordCount = file.recordCount
    return writer
  }

  get isFull(): boolean {
    return this.#bytes >= FILE_BYTES_MAX
  }

  /** @param batches consecutive batches, all within `bytes`. */
  add(bytes: Buffer, batches: readonly BatchView[]): void {
    const [first, last] = [batches[0], batches.at(-1)]
    if (first === undefined || last === undefined) return
    this.#write(bytes.subarray(first.position, last.position + last.header.sizeBytes))
    this.#batchCount += batches.length
    for (const { header } of batches) this.#recordCount += header.recordCount
  }

  /** Closes the file. On return it is complete under its final name. */
  complete(endOffset: number): BackupFile {
    const fullPath = this.#directory.pathOf(this.#path)
    const { files } = this.#directory
    withOutputErrors(fullPath, () => {
      files.sync(this.#fd)
      this.#close()
      files.rename(fullPath + TEMPORARY_SUFFIX, fullPath, dirname(fullPath))
    })
    return {
      path: this.#path,
      startOffset: this.#startOffset,
      endOffset,
      batchCount: this.#batchCount,
      recordCount: this.#recordCount,
      bytes: this.#bytes,
      sha256: this.#hash.digest('hex'),
    }
  }

  discard(): void {
    this.#close()
    this.#directory.files.remove(this.#directory.pathOf(this.#path) + TEMPORARY_SUFFIX)
  }

  #close(): void {
    if (this.#fd === -1) return
    this.#directory.files.close(this.#fd)
    this.#fd = -1
  }

  #write(bytes: Buffer): void {
    withOutputErrors(this.#directory.pathOf(this.#path), () => this.#directory.files.write(this.#fd, bytes))
    this.#hash.update(bytes)
    this.#bytes += bytes.length
  }
}
