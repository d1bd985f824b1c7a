/**
 * The file system interface through which a replay writes its output. It can be synchronous, because it is called
 * either in worker threads or only once per split (an offset range of a partition).
 * Errors are Node's (`ENOSPC`, `EACCES`, ...); {@link withOutputErrors} turns them into OUTPUT_FAILED.
 */
import {
  closeSync,
  existsSync,
  fdatasyncSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs'
import { isStratalogError, messageOf, StratalogError } from '@stratalog/proto'
import { TEMPORARY_SUFFIX } from './file-names.ts'

export interface OutputFiles {
  /** Creates a directory and any missing parents. */
  makeFolder(path: string): void
  exists(path: string): boolean
  /** Errors: ENOENT. */
  list(path: string): readonly { readonly name: string; readonly isFolder: boolean }[]
  read(path: string): Buffer
  sizeOf(path: string): number
  /** Opens the file for writing and returns its descriptor. Its old content is lost. */
  create(path: string): number
  /** Opens a new file for writing. Errors: EEXIST. */
  createNew(path: string): number
  openForAppend(path: string): number
  /** Writes all of `bytes`. */
  write(fd: number, bytes: Uint8Array): void
  truncate(fd: number, sizeBytes: number): void
  /** Once this returns, the file's bytes survive a power loss. */
  sync(fd: number): void
  close(fd: number): void
  /** Once this returns, the new name and the directory's other entries survive a power loss. */
  rename(from: string, to: string, directory: string): void
  /** No error when the file does not exist. */
  remove(path: string): void
}

export const NODE_OUTPUT_FILES: OutputFiles = {
  makeFolder: (path) => void mkdirSync(path, { recursive: true }),
  exists: (path) => existsSync(path),
  list: (path) =>
    readdirSync(path, { withFileTypes: true }).map((entry) => ({ name: entry.name, isFolder: entry.isDirectory() })),
  read: (path) => readFileSync(path),
  sizeOf: (path) => statSync(path).size,
  create: (path) => openSync(path, 'w'),
  createNew: (path) => openSync(path, 'wx'),
  openForAppend: (path) => openSync(path, 'a'),
  write(fd, bytes) {
    let written = 0
    while (written < bytes.length) written += writeSync(fd, bytes, written)
  },
  truncate: (fd, sizeBytes) => ftruncateSync(fd, sizeBytes),
  sync: (fd) => fdatasyncSync(fd),
  close: (fd) => closeSync(fd),
  rename(from, to, directory) {
    renameSync(from, to)
    if (process.platform === 'win32') return
    const fd = openSync(directory, 'r')
    try {
      fsyncSync(fd)
    } finally {
      closeSync(fd)
    }
  },
  remove: (path) => rmSync(path, { force: true }),
}

/** Runs a step; a failure of the file system becomes OUTPUT_FAILED for `path`. */
export function withOutputErrors<T>(path: string, step: () => T): T {
  try {
    return step()
  } catch (cause) {
    if (isStratalogError(cause)) throw cause
    const code = cause instanceof Error && 'code' in cause ? String(cause.code) : 'unknown'
    const metadata = { path, code }
    if (code === 'ENOSPC' || code === 'EDQUOT') {
      const hint = 'Free some disk space, then resume: complete files are kept and not written again.'
      throw new StratalogError('OUTPUT_FAILED', `the disk of ${path} is full`, { cause, metadata, hint })
    }
    const text = messageOf(cause)
    throw new StratalogError('OUTPUT_FAILED', `${path} cannot be written: ${text}`, { cause, metadata })
  }
}

/** Writes a file under a temporary name and renames it. Once this returns, it survives a power loss. */
export function writeWholeFile(files: OutputFiles, directory: string, name: string, text: string): void {
  const path = `${directory}/${name}`
  const fd = files.create(path + TEMPORARY_SUFFIX)
  try {
    files.write(fd, Buffer.from(text))
    files.sync(fd)
  } finally {
    files.close(fd)
  }
  files.rename(path + TEMPORARY_SUFFIX, path, directory)
}
