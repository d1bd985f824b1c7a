/**
 * Collects the batches of one record file in memory, so that a single PUT can store it.
 *
 * If a partition's last file is small, a backup run extends it instead of adding a new one, so that frequent runs do
 * not leave many tiny files. The longer file has a new name. The original is never modified, and is removed when the run
 * ends.
 */

import { type BackupFile, recordFileName } from '@stratalog/bucket/backup'
import type { BatchView } from '@stratalog/proto/records'
import type { BackupReader } from './backup-reader.ts'
import type { BackupWriter } from './backup-writer.ts'

/** Only a file with a single batch can be larger. */
export const FILE_BYTES_MAX: number = 16 * 1024 * 1024
/** The next run appends to a partition's last file if that file is smaller than this. */
export const APPENDABLE_BYTES_MAX: number = 8 * 1024 * 1024
/** The buffer has this size until a file outgrows it, because most partitions add little in a run. */
const SMALL_BUFFER_BYTES = 1024 * 1024

export class RecordFileBuilder {
  readonly #directory: string
  readonly #startOffset: number
  #buffer: Buffer = Buffer.alloc(0)
  #bytes = 0
  #batchCount = 0
  #recordCount = 0
  #maxTimestamp: number | null = null

  /** @param directory relative to the backup's root. */
  constructor(directory: string, startOffset: number) {
    this.#directory = directory
    this.#startOffset = startOffset
  }

  /** Returns a builder that has the batches of `file`. Errors: BACKUP_DAMAGED if it does not match the manifest. */
  static async extending(reader: BackupReader, file: BackupFile): Promise<RecordFileBuilder> {
    const builder = new RecordFileBuilder(file.path.slice(0, file.path.lastIndexOf('/')), file.startOffset)
    for await (const { bytes, batches } of reader.readBatches(file)) {
      for (const batch of batches) builder.add(bytes, batch)
    }
    return builder
  }

  canAdd({ header }: BatchView): boolean {
    return this.#bytes + header.sizeBytes <= FILE_BYTES_MAX
  }

  /** @param bytes the buffer that contains the batch. */
  add(bytes: Buffer, { position, header }: BatchView): void {
    const { sizeBytes, recordCount, maxTimestamp } = header
    this.#reserve(this.#bytes + sizeBytes)
    this.#bytes += bytes.copy(this.#buffer, this.#bytes, position, position + sizeBytes)
    this.#batchCount++
    this.#recordCount += recordCount
    if (recordCount > 0) this.#maxTimestamp = Math.max(this.#maxTimestamp ?? maxTimestamp, maxTimestamp)
  }

  /** Stores the file durably, and returns its entry for the manifest. */
  async write(writer: BackupWriter, endOffset: number): Promise<BackupFile> {
    const startOffset = this.#startOffset
    const pathOf = (sha256: string): string => `${this.#directory}/${recordFileName(startOffset, sha256)}`
    const { path, bytes, sha256 } = await writer.writeFile(pathOf, this.#buffer.subarray(0, this.#bytes))
    return {
      path,
      startOffset,
      endOffset,
      batchCount: this.#batchCount,
      recordCount: this.#recordCount,
      ...(this.#maxTimestamp !== null && { maxTimestamp: this.#maxTimestamp }),
      bytes,
      sha256,
    }
  }

  #reserve(bytes: number): void {
    if (bytes <= this.#buffer.length) return
    const buffer = Buffer.allocUnsafe(
      bytes <= SMALL_BUFFER_BYTES ? SMALL_BUFFER_BYTES : Math.max(bytes, FILE_BYTES_MAX),
    )
    this.#buffer.copy(buffer, 0, 0, this.#bytes)
    this.#buffer = buffer
  }
}
