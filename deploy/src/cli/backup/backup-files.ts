/**
 * File system access for backups. Files are readable only by their owner, because they contain records and password
 * verifiers.
 */
import { fchmodSync, mkdirSync, openSync, rmdirSync } from 'node:fs'
import { NODE_OUTPUT_FILES, type OutputFiles } from '@stratalog/consumer/output'

const OWNER_FILE_MODE = 0o600
const OWNER_DIRECTORY_MODE = 0o700

export interface BackupFiles extends OutputFiles {
  /** The directory must be empty. */
  removeDirectory(path: string): void
}

export const BACKUP_FILES: BackupFiles = {
  ...NODE_OUTPUT_FILES,
  makeFolder: (path) => void mkdirSync(path, { recursive: true, mode: OWNER_DIRECTORY_MODE }),
  create: (path) => {
    const fd = openSync(path, 'w', OWNER_FILE_MODE)
    // An existing file would otherwise keep its mode.
    fchmodSync(fd, OWNER_FILE_MODE)
    return fd
  },
  createNew: (path) => openSync(path, 'wx', OWNER_FILE_MODE),
  removeDirectory: (path) => rmdirSync(path),
}
