/**
 * Storage for backup state that is too large or too sensitive for the manifest. The code that saves or restores such
 * state accesses its files only through this interface.
 */
import type { StoredFile } from './manifest.ts'

export interface StateStore {
  /**
   * Stores a text durably. The file name derives from the content, so a file listed in a manifest never changes.
   * Errors: OUTPUT_FAILED; any error thrown by `chunks`, after which nothing is stored.
   */
  writeText(pathOf: (sha256: string) => string, chunks: Iterable<string> | AsyncIterable<string>): Promise<StoredFile>
  /** Errors: BACKUP_DAMAGED if the file is missing or its checksum differs; FILE_UNREADABLE. */
  verifyText(file: StoredFile): Promise<void>
  /** Verifies the whole file before it yields a line. Errors: as {@link verifyText}. */
  readLines(file: StoredFile): AsyncIterable<string>
}
