/**
 * Writes the output file of one split, which is the part of a replay that covers one offset range of a partition. The
 * file is written under a temporary name, synced and then renamed, so a file with its final name is always complete.
 */
import { createHash, type Hash, randomBytes } from 'node:crypto'
import { basename, dirname } from 'node:path'
import { invariant } from '@stratalog/proto'
import { TEMPORARY_SUFFIX } from './file-names.ts'
import { type OutputFiles, withOutputErrors } from './output-files.ts'
import type { ByteTarget } from './record-encoder.ts'

/** The temporary file suffix. It differs between threads and processes, in case two of them write the same split. */
const UNIQUE_SUFFIX = `.${randomBytes(6).toString('hex')}${TEMPORARY_SUFFIX}`

export interface WrittenFile {
  /** Relative to the output directory, with `/` as the separator. */
  readonly path: string
  readonly bytes: number
  /** The hash of the file's content, in hexadecimal. */
  readonly sha256: string
}

export class SplitFile implements ByteTarget {
  readonly #files: OutputFiles
  readonly #path: string
  readonly #relativePath: string
  readonly #hash: Hash = createHash('sha256')
  #fd: number | null
  #bytes = 0

  /** @param relativePath relative to `directory`, with `/` as the separator. Errors: OUTPUT_FAILED. */
  constructor(files: OutputFiles, directory: string, relativePath: string) {
    this.#files = files
    this.#relativePath = relativePath
    this.#path = `${directory}/${relativePath}`
    this.#fd = withOutputErrors(this.#path, () => {
      files.makeFolder(dirname(this.#path))
      return files.create(this.#temporaryPath)
    })
  }

  /** The leading dot hides the file from readers of whole directories, such as Spark and pyarrow. */
  get #temporaryPath(): string {
    return `${dirname(this.#path)}/.${basename(this.#path)}${UNIQUE_SUFFIX}`
  }

  /** Errors: OUTPUT_FAILED. */
  write(bytes: Uint8Array): void {
    const fd = this.#fd
    invariant(fd !== null, 'write() was called on a closed file')
    withOutputErrors(this.#path, () => this.#files.write(fd, bytes))
    this.#hash.update(bytes)
    this.#bytes += bytes.length
  }

  /** Once this returns, the file has its final name and survives a power loss. Errors: OUTPUT_FAILED. */
  commit(): WrittenFile {
    const fd = this.#fd
    invariant(fd !== null, 'commit() was called on a closed file')
    withOutputErrors(this.#path, () => this.#files.sync(fd))
    this.#close()
    withOutputErrors(this.#path, () => this.#files.rename(this.#temporaryPath, this.#path, dirname(this.#path)))
    return { path: this.#relativePath, bytes: this.#bytes, sha256: this.#hash.digest('hex') }
  }

  /** Removes the file. Does not throw, as it is called while another error is handled. */
  discard(): void {
    try {
      this.#close()
      this.#files.remove(this.#temporaryPath)
    } catch {
      // A resumed run removes the leftover file.
    }
  }

  #close(): void {
    const fd = this.#fd
    this.#fd = null
    if (fd !== null) withOutputErrors(this.#path, () => this.#files.close(fd))
  }
}
