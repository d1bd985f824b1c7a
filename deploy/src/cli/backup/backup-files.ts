/**
 * File system access for backups. Files are readable only by their owner, because they contain records and password
 * verifiers.
 */
import { fchmodSync, mkdirSync, openSync, rmdirSync } from 'node:fs'
import { NODE_OUTPUT_FILES, type OutputFiles } from '@stratalog/consumer/output'

const OWNER_FILE = 0o600
const OWNER_FOLDER = 0o700

export interface BackupFiles extends OutputFiles {
  /** The directory must be empty. */
  removeFolder(path: string): void
}

export const BACKUP_FILES: BackupFiles = {
  ...NODE_OUTPUT_FILES,
  makeFolder: (path) => void mkdirSync(path, { recursive: true, mode: OWNER_FOLDER }),
  create: (path) => {
    const fd = openSync(path, 'w', OWNER_FILE)
    // An existing file would otherwise keep its mode.
    fchmodSync(fd, OWNER_FILE)
    return fd
  },
  createNew: (path) => openSync(path, 'wx', OWNER_FILE),
  removeFolder: (path) => rmdirSync(path),
}
