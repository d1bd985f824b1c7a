/**
 * A backup directory: its manifest, its lock, and the cleanup of unreferenced files.
 *
 * ```
 *  record files ──synced, renamed──> manifest ──synced, renamed──> unreferenced files are removed
 * ```
 * Because of this order, a backup run that is killed at any point leaves a valid manifest and all the files that the
 * manifest references.
 */
import { createHash, randomBytes } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { dirname } from 'node:path'
import {
  lockDirectory,
  NODE_PROCESSES,
  TEMPORARY_SUFFIX,
  withOutputErrors,
  writeWholeFile,
} from '@stratalog/consumer/output'
import { CommandError, fileError } from '../command-error.ts'
import { EXIT_STATUS } from '../exit-status.ts'
import { BACKUP_FILES, type BackupFiles } from './backup-files.ts'
import { type BackupManifest, MANIFEST_FILE, recordFiles, type StoredFile, TOPICS_DIRECTORY } from './manifest.ts'
import { corruptBackupError, decodeManifest, encodeManifest } from './manifest-json.ts'
import type { StateStore } from './state-store.ts'

/** Names of the files that a run writes, at the top level and below `topics`. Cleanup removes only such files. */
const TOP_LEVEL_FILE = /^(users-[0-9a-f]{16}\.json(\.tmp)?|state-[0-9a-f]{16}\.tmp|backup\.json\.tmp)$/
const TOPIC_FILE = /^(\d{20}\.log(\.tmp)?|delayed-jobs-[0-9a-f]{16}\.jsonl)$/
/** Entries despite which a directory counts as empty. `lost+found` exists in the root of every ext4 file system. */
const IGNORED_ENTRIES: ReadonlySet<string> = new Set(['_lock', 'lost+found'])

export class BackupDirectory implements StateStore, Disposable {
  readonly path: string
  readonly files: BackupFiles
  #unlock: () => void = () => {}

  constructor(path: string, files: BackupFiles = BACKUP_FILES) {
    this.path = path.replace(/(?<=.)\/+$/, '')
    this.files = files
  }

  /**
   * Locks the directory for writing, and creates it if necessary.
   *
   * @returns the existing backup, or null if there is none. Errors: OUTPUT_EXISTS if the directory has other content,
   * OUTPUT_IN_USE, OUTPUT_FAILED, BACKUP_DAMAGED.
   */
  openForWriting(): BackupManifest | null {
    const { path, files } = this
    const names = withOutputErrors(path, () => {
      files.makeFolder(path)
      return files.list(path).map(({ name }) => name)
    })
    const hasManifest = names.includes(MANIFEST_FILE)
    const unrelatedNames = names.filter((name) => !TOP_LEVEL_FILE.test(name) && !IGNORED_ENTRIES.has(name))
    if (!hasManifest && unrelatedNames.length > 0) {
      const message = `${path} is not a backup and is not empty: it contains ${unrelatedNames.slice(0, 3).join(', ')}`
      throw new CommandError(
        'OUTPUT_EXISTS',
        message,
        'use a new directory or an existing backup',
        EXIT_STATUS.alreadyExists,
      )
    }
    this.#unlock = lockDirectory(files, path, NODE_PROCESSES)
    // Another run may have completed between the listing and the lock.
    return files.exists(this.pathOf(MANIFEST_FILE)) ? this.read() : null
  }

  /** Errors: FILE_NOT_FOUND, FILE_UNREADABLE, BACKUP_DAMAGED, UNSUPPORTED_BACKUP. */
  read(): BackupManifest {
    const path = this.pathOf(MANIFEST_FILE)
    let text: string
    try {
      text = this.files.read(path).toString()
    } catch (cause) {
      throw fileError(path, cause)
    }
    return decodeManifest(text, path)
  }

  /** Writes the manifest. Once this returns, the manifest and all files that it references survive a power loss. */
  save(manifest: BackupManifest): void {
    withOutputErrors(this.path, () => writeWholeFile(this.files, this.path, MANIFEST_FILE, encodeManifest(manifest)))
  }

  /** Stores a text durably, under the relative path that `pathOf` derives from its SHA-256. */
  async writeText(
    pathOf: (sha256: string) => string,
    chunks: Iterable<string> | AsyncIterable<string>,
  ): Promise<StoredFile> {
    const { files } = this
    const temporary = this.pathOf(`state-${randomBytes(8).toString('hex')}${TEMPORARY_SUFFIX}`)
    const withFileErrors = <Result>(step: () => Result): Result => withOutputErrors(this.path, step)
    const hash = createHash('sha256')
    let bytes = 0
    const fd = withFileErrors(() => files.create(temporary))
    try {
      for await (const chunk of chunks) {
        const buffer = Buffer.from(chunk)
        withFileErrors(() => files.write(fd, buffer))
        hash.update(buffer)
        bytes += buffer.length
      }
      withFileErrors(() => files.sync(fd))
    } catch (error) {
      files.remove(temporary)
      throw error
    } finally {
      files.close(fd)
    }
    const sha256 = hash.digest('hex')
    const path = pathOf(sha256)
    const target = this.pathOf(path)
    withFileErrors(() => {
      files.makeFolder(dirname(target))
      files.rename(temporary, target, dirname(target))
    })
    return { path, bytes, sha256 }
  }

  async verifyText({ path, sha256 }: StoredFile): Promise<void> {
    const fullPath = this.pathOf(path)
    if (!this.files.exists(fullPath)) throw corruptBackupError(`${fullPath} is missing`)
    const hash = createHash('sha256')
    try {
      for await (const chunk of createReadStream(fullPath)) hash.update(chunk)
    } catch (cause) {
      throw fileError(fullPath, cause)
    }
    if (hash.digest('hex') !== sha256)
      throw corruptBackupError(`${fullPath} has changed since it was written: its SHA-256 differs`)
  }

  async *readLines(file: StoredFile): AsyncGenerator<string> {
    await this.verifyText(file)
    let partialLine = ''
    // `readline` is not used, because it also splits at the Unicode line separators that JSON leaves unescaped.
    for await (const chunk of createReadStream(this.pathOf(file.path), { encoding: 'utf8' })) {
      const lines = (chunk as string).split('\n')
      lines[0] = partialLine + lines[0]
      partialLine = lines.pop()!
      yield* lines
    }
    if (partialLine !== '') yield partialLine
  }

  /**
   * Removes files that the saved manifest does not reference: leftovers of killed runs, and data that has since been
   * dropped.
   */
  removeUnreferenced({ topics, access }: BackupManifest): void {
    const stored = [access?.users, ...topics.flatMap((topic) => [topic.delayedJobs, ...recordFiles(topic)])]
    const referenced = new Set(stored.flatMap((file) => file?.path ?? []))
    withOutputErrors(this.path, () => {
      for (const { name } of this.files.list(this.path)) {
        if (TOP_LEVEL_FILE.test(name) && !referenced.has(name)) this.files.remove(this.pathOf(name))
      }
      if (this.files.exists(this.pathOf(TOPICS_DIRECTORY))) this.#removeUnreferencedIn(TOPICS_DIRECTORY, referenced)
    })
  }

  pathOf(name: string): string {
    return `${this.path}/${name}`
  }

  [Symbol.dispose](): void {
    this.#unlock()
  }

  #removeUnreferencedIn(directory: string, referenced: ReadonlySet<string>): void {
    for (const { name, isFolder } of this.files.list(this.pathOf(directory))) {
      const path = `${directory}/${name}`
      if (isFolder) {
        this.#removeUnreferencedIn(path, referenced)
        if (this.files.list(this.pathOf(path)).length === 0) this.files.removeDirectory(this.pathOf(path))
      } else if (TOPIC_FILE.test(name) && !referenced.has(path)) this.files.remove(this.pathOf(path))
    }
  }
}
