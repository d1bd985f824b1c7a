/**
 * Writes a backup: its files and its manifest, under a lock, and removes unreferenced files.
 *
 * ```
 *  PUT files ──> verify the lock, PUT the manifest ──> DELETE unreferenced files
 * ```
 * Because of this order, a run that is killed at any request leaves a valid manifest and all the files that the manifest
 * references. A file's name includes a hash of its content, so only the manifest is ever overwritten with other bytes.
 */
import {
  deleteKeys,
  encodeBackupManifest,
  isLostObject,
  listObjects,
  listPages,
  type StoredFile,
  sha256Of,
  textParts,
} from '@stratalog/bucket'
import {
  type BackupManifest,
  MANIFEST_FILE,
  recordFiles,
  schemaFiles,
  TOPICS_DIRECTORY,
} from '@stratalog/bucket/backup'
import { invariant } from '@stratalog/proto'
import { CommandError } from '../diagnostics/command-error.ts'
import { type BackupLock, lockBackup } from './backup-lock.ts'
import { BackupReader } from './backup-reader.ts'
import type { BackupStorage } from './backup-storage.ts'
import { LEASES_PREFIX } from './bucket-lease.ts'

/** Keys that this or an earlier release writes, including temporary files. Cleanup removes only such keys. */
const TOP_LEVEL_FILE =
  /^((users-[0-9a-f]{16}\.json|schemas-[0-9a-f]{16}\.jsonl)((\.[0-9a-f]{8})?\.tmp)?|(state-[0-9a-f]{16}|backup\.json)(\.[0-9a-f]{8})?\.tmp)$/
const TOPIC_FILE =
  /^topics\/.*\/(\d{20}(\.[0-9a-f]{16})?\.log|delayed-jobs-[0-9a-f]{16}\.jsonl)((\.[0-9a-f]{8})?\.tmp)?$/
/** Entries despite which a location counts as empty. `lost+found` exists in the root of every ext4 file system. */
const IGNORED_ENTRIES: ReadonlySet<string> = new Set(['_lock', LEASES_PREFIX, 'lost+found/'])
const LISTED_NAMES_MAX = 3

/** Errors of all methods: those of {@link BackupStorage}. */
export class BackupWriter implements AsyncDisposable {
  readonly storage: BackupStorage
  readonly reader: BackupReader
  #lock: BackupLock | null = null
  /** The size of each file that existed when the lock was taken, or was written since. */
  readonly #sizes = new Map<string, number>()
  /** Settles when the last manifest write has. */
  #saving: Promise<unknown> = Promise.resolve()

  constructor(storage: BackupStorage) {
    this.storage = storage
    this.reader = new BackupReader(storage)
  }

  /** Writes nothing. Errors: OUTPUT_EXISTS if the location has other content than a backup. */
  async checkLocation(): Promise<void> {
    const unrelatedNames: string[] = []
    for await (const { objects, directories } of listPages(this.storage, '', { isShallow: true })) {
      const names = [...objects.map(({ key }) => key), ...directories]
      if (names.includes(MANIFEST_FILE)) return
      const unrelated = names.filter((name) => !TOP_LEVEL_FILE.test(name) && !IGNORED_ENTRIES.has(name))
      unrelatedNames.push(...unrelated.slice(0, LISTED_NAMES_MAX - unrelatedNames.length))
    }
    if (unrelatedNames.length === 0) return
    const message = `${this.storage.url} is not a backup and is not empty: it contains ${unrelatedNames.join(', ')}`
    const hint = 'use a new directory or prefix, or an existing backup'
    throw new CommandError('OUTPUT_EXISTS', message, hint)
  }

  /**
   * Locks the backup until this writer is disposed.
   * @returns the existing manifest, or null if there is none. Errors: OUTPUT_IN_USE, BACKUP_DAMAGED.
   */
  async open(): Promise<BackupManifest | null> {
    this.#lock = await lockBackup(this.storage)
    const manifest = await this.reader.findManifest()
    for await (const { objects } of listPages(this.storage, '', { isShallow: true })) {
      for (const { key, bytes } of objects) if (TOP_LEVEL_FILE.test(key)) this.#sizes.set(key, bytes)
    }
    for await (const { key, bytes } of listObjects(this.storage, `${TOPICS_DIRECTORY}/`)) {
      if (TOPIC_FILE.test(key)) this.#sizes.set(key, bytes)
    }
    return manifest
  }

  /**
   * Writes the manifest durably, as it is at the call. Concurrent calls take effect in order.
   * Errors: OUTPUT_IN_USE if another run has taken the lock.
   */
  save(manifest: BackupManifest): Promise<void> {
    const body = Buffer.from(encodeBackupManifest(manifest))
    const saving = this.#saving.then(async () => {
      await this.#verifyLock()
      await this.storage.put(MANIFEST_FILE, body)
    })
    this.#saving = saving.catch(() => undefined)
    return saving
  }

  /** Stores a file durably, under the path that `pathOf` derives from its SHA-256. */
  async writeFile(pathOf: (sha256: string) => string, body: Buffer): Promise<StoredFile> {
    const sha256 = sha256Of(body)
    const path = pathOf(sha256)
    await this.storage.put(path, body)
    this.#sizes.set(path, body.length)
    return { path, bytes: body.length, sha256 }
  }

  /** Like {@link writeFile}, but keeps an existing file with that path and size. */
  async writeFileOnce(pathOf: (sha256: string) => string, body: Buffer): Promise<StoredFile> {
    const sha256 = sha256Of(body)
    const path = pathOf(sha256)
    if (this.#sizes.get(path) !== body.length) return await this.writeFile(pathOf, body)
    return { path, bytes: body.length, sha256 }
  }

  /** Whether the file exists with at least its recorded size. Its content is not verified. */
  async hasFile({ path, bytes }: StoredFile): Promise<boolean> {
    if ((this.#sizes.get(path) ?? -1) >= bytes) return true
    // A GET confirms the loss, because a file that is wrongly dropped may have the only copy of its records.
    try {
      await this.storage.get(path, { range: { start: bytes - 1, length: 1 } })
      return true
    } catch (error) {
      if (!isLostObject(error)) throw error
      return false
    }
  }

  /** Removes files that the saved manifest does not reference: leftovers of killed runs, and replaced or pruned data. */
  async removeUnreferenced(manifest: BackupManifest): Promise<void> {
    const { topics, access } = manifest
    const jobFiles = topics.map(({ delayedJobs }) => delayedJobs)
    const texts = [access?.users, ...jobFiles, ...schemaFiles(manifest)].flatMap((text) => text ?? [])
    const referenced = new Set([...texts.flatMap(textParts), ...topics.flatMap(recordFiles)].map(({ path }) => path))
    const unreferenced = [...this.#sizes.keys()].filter((key) => !referenced.has(key))
    if (unreferenced.length === 0) return
    await this.#verifyLock()
    await deleteKeys(this.storage, unreferenced, {})
    for (const key of unreferenced) this.#sizes.delete(key)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lock?.release()
    this.#lock = null
  }

  #verifyLock(): Promise<void> {
    invariant(this.#lock !== null, () => 'the backup is not locked')
    return this.#lock.verify()
  }
}
