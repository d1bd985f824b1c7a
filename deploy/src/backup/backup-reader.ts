/** Reads a backup's manifest and files. A file is verified against the manifest before any of its content is returned. */
import { createHash } from 'node:crypto'
import { StringDecoder } from 'node:string_decoder'
import {
  type ByteRange,
  decodeBackupManifest,
  isLostObject,
  openVerifiedObject,
  readBlocks,
  type StoredFile,
  type StoredText,
  sha256Of,
  textParts,
} from '@stratalog/bucket'
import {
  type BackupFile,
  type BackupManifest,
  MANIFEST_FILE,
  recordFiles,
  withoutContentHash,
} from '@stratalog/bucket/backup'
import { isStratalogError } from '@stratalog/proto'
import { type BatchView, iterateBatches } from '@stratalog/proto/records'
import { CommandError } from '../diagnostics/command-error.ts'
import { type BackupStorage, corruptBackupError } from './backup-storage.ts'

export interface BatchPiece {
  /** Whole batches and nothing else. */
  readonly bytes: Buffer
  readonly batches: readonly BatchView[]
}

interface TextRange {
  readonly path: string
  readonly range: ByteRange
  readonly sha256: string
}

const TEXT_RANGE_BYTES = 4 * 1024 * 1024

/** Errors of all methods: BACKUP_DAMAGED only if the store has responded; otherwise those of {@link BackupStorage}. */
export class BackupReader {
  readonly storage: BackupStorage
  /** The paths of the record files in the manifest that was last reread, by {@link withoutContentHash}. */
  #latestPaths: ReadonlyMap<string, string> = new Map()

  constructor(storage: BackupStorage) {
    this.storage = storage
  }

  /** @returns null only if the store confirms that there is no manifest. Errors: UNSUPPORTED_BACKUP. */
  async findManifest(): Promise<BackupManifest | null> {
    try {
      const body = await this.storage.get(MANIFEST_FILE)
      return decodeBackupManifest(body.toString(), this.storage.urlOf(MANIFEST_FILE))
    } catch (error) {
      if (isStratalogError(error, 'OBJECT_NOT_FOUND')) return null
      if (!isStratalogError(error, 'UNSUPPORTED_FORMAT')) throwBackupError(error)
      throw new CommandError(
        'UNSUPPORTED_BACKUP',
        error.message,
        'use the release that wrote the backup, or a later one',
      )
    }
  }

  /** Errors: FILE_NOT_FOUND, UNSUPPORTED_BACKUP. */
  async readManifest(): Promise<BackupManifest> {
    const manifest = await this.findManifest()
    if (manifest !== null) return manifest
    const message = `${this.storage.urlOf(MANIFEST_FILE)} does not exist`
    throw new CommandError('FILE_NOT_FOUND', message, 'check the path or URL')
  }

  /** Yields the batches of a record file in order, about a MiB at a time and at least one batch. */
  async *readBatches(file: BackupFile | StoredFile): AsyncGenerator<BatchPiece, void, undefined> {
    try {
      for await (const bytes of await this.#openRecordFile(file)) yield { bytes, batches: [...iterateBatches(bytes)] }
    } catch (error) {
      throwBackupError(error)
    }
  }

  /** @returns the ranges of the text, each with its own checksum. */
  async verifyText(text: StoredText): Promise<TextRange[]> {
    const ranges: TextRange[] = []
    for (const { path, bytes, sha256 } of textParts(text)) {
      const hash = createHash('sha256')
      for (let start = 0; start < bytes; start += TEXT_RANGE_BYTES) {
        const range = { start, length: Math.min(TEXT_RANGE_BYTES, bytes - start) }
        const body = await this.storage.get(path, { range }).catch(throwBackupError)
        hash.update(body)
        ranges.push({ path, range, sha256: sha256Of(body) })
      }
      if (hash.digest('hex') !== sha256) throw this.#changedError(path)
    }
    return ranges
  }

  /** Verifies the whole text before it yields a line. */
  async *readLines(text: StoredText): AsyncGenerator<string> {
    const decoder = new StringDecoder()
    let partialLine = ''
    for (const { path, range, sha256 } of await this.verifyText(text)) {
      const body = await this.storage.get(path, { range }).catch(throwBackupError)
      if (sha256Of(body) !== sha256) throw this.#changedError(path)
      // `readline` is not used, because it also splits at the Unicode line separators that JSON leaves unescaped.
      const lines = (partialLine + decoder.write(body)).split('\n')
      partialLine = lines.pop()!
      yield* lines
    }
    if (partialLine !== '') yield partialLine
  }

  /**
   * A concurrent run may have replaced the file by a longer one (see partition-copy.ts). That one begins with the same
   * bytes, and is read instead.
   */
  async #openRecordFile(file: BackupFile | StoredFile): Promise<AsyncIterable<Buffer> | readonly Buffer[]> {
    const { path, bytes, sha256 } = file
    // Tiered history is verified as a broker does it, which takes a tenth of the time of its SHA-256.
    if ('blocks' in file && file.blocks !== undefined)
      return await readBlocks(this.storage, { ...file, key: path, blocks: file.blocks }, 0, file.blocks.length, {})
    for (let key = path; ;) {
      try {
        return await openVerifiedObject(this.storage, { key, bytes, sha256 })
      } catch (error) {
        const replacement = isStratalogError(error, 'OBJECT_NOT_FOUND') ? await this.#findReplacement(key) : key
        if (replacement === key) throw error
        key = replacement
      }
    }
  }

  /** Returns the path that the current manifest has for a missing record file; the same path if it has no other. */
  async #findReplacement(path: string): Promise<string> {
    const lookUp = (): string => this.#latestPaths.get(withoutContentHash(path)) ?? path
    if (lookUp() !== path) return lookUp()
    const files = (await this.findManifest())?.topics.flatMap(recordFiles) ?? []
    this.#latestPaths = new Map(files.map((file) => [withoutContentHash(file.path), file.path]))
    return lookUp()
  }

  #changedError(path: string): CommandError {
    return corruptBackupError(`${this.storage.urlOf(path)} has changed since it was written: its SHA-256 differs`)
  }
}

/** Throws BACKUP_DAMAGED for the error of a missing or corrupt object, and any other error unchanged. */
export function throwBackupError(error: unknown): never {
  if (!isLostObject(error)) throw error
  throw corruptBackupError(error.code === 'OBJECT_NOT_FOUND' ? `${error.metadata['url']} is missing` : error.message)
}
