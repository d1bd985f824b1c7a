/**
 * The file `store-checkpoint`, which records outside the key-value store how far that store has been written. A store
 * that has lost its newest writes, or was replaced by an older copy, is consistent in itself. Only this file shows it.
 *
 * Invariant: the file's sequence never exceeds that of the store's durable digest, because it is written after the
 * store's sync. It is itself synced only at startup and shutdown, so after a power loss it may be lower.
 *
 * ```
 * <CRC-32C of the rest, 8 hexadecimal digits> <sequence, 16 digits> <run id> <run id> ...
 * ```
 * The sequence has a fixed width, so that an update changes only the file's first sector. `readLastRun` in
 * `@stratalog/proto` also reads the file.
 */
import { crc32c } from '@stratalog/proto/records'
import { type FileHandle, type FileSystem, readIfExists } from './file-system.ts'

const CHECKSUM_DIGITS = 8
const SEQUENCE_DIGITS = 16

export interface StoreCheckpoint {
  /** See StoreDigest.sequence. */
  readonly sequence: number
  /** The ids of the recent starts (see incarnations.ts), up to the last one of a release that maintains the digest. */
  readonly runs: readonly string[]
}

export interface CheckpointStorage {
  /** Null if the checkpoint is missing or corrupt. */
  read(): Promise<StoreCheckpoint | null>
  /** Durable when it resolves. */
  replace(checkpoint: StoreCheckpoint): Promise<void>
  /** Raises the sequence after {@link replace}. Durability: page cache. Never rejects. */
  advance(sequence: number): Promise<void>
}

export class StoreCheckpointFile implements CheckpointStorage {
  readonly #fileSystem: FileSystem
  readonly #path: string
  #opened: { readonly file: FileHandle; readonly runs: readonly string[] } | null = null

  constructor(fileSystem: FileSystem, path: string) {
    this.#fileSystem = fileSystem
    this.#path = path
  }

  async read(): Promise<StoreCheckpoint | null> {
    const bytes = await readIfExists(this.#fileSystem, this.#path)
    if (bytes === null) return null
    const [, sequence, ...runs] = bytes.toString().trimEnd().split(' ')
    const checkpoint = { sequence: Number(sequence), runs }
    return encode(checkpoint).equals(bytes) ? checkpoint : null
  }

  async replace(checkpoint: StoreCheckpoint): Promise<void> {
    await this.close()
    await this.#fileSystem.writeFileAtomic(this.#path, encode(checkpoint))
    this.#opened = { file: await this.#fileSystem.open(this.#path), runs: checkpoint.runs }
  }

  async advance(sequence: number): Promise<void> {
    if (this.#opened === null) return
    const { file, runs } = this.#opened
    // A lower sequence is still true, so a failed write must not fail the store's.
    await file.write([encode({ sequence, runs })], 0).catch(() => undefined)
  }

  async close(): Promise<void> {
    const file = this.#opened?.file
    this.#opened = null
    await file?.datasync().catch(() => undefined)
    await file?.close()
  }
}

function encode({ sequence, runs }: StoreCheckpoint): Buffer {
  const content = Buffer.from(` ${[String(sequence).padStart(SEQUENCE_DIGITS, '0'), ...runs].join(' ')}\n`)
  return Buffer.concat([Buffer.from(crc32c(content).toString(16).padStart(CHECKSUM_DIGITS, '0')), content])
}
