/**
 * One file of {@link LossyFileSystem}: the real file, plus unsynced changes in memory.
 *
 * Invariant: reads see the real file with all changes applied in order. A sync writes the changes that were made before
 * it began. Syncs of one file run one after another.
 */
import type { FileHandle } from '../../storage/file-system.ts'

type Change =
  | { readonly kind: 'write'; readonly position: number; readonly bytes: Buffer }
  | { readonly kind: 'truncate'; readonly length: number }

/** The data that a file lost in a simulated power loss. */
export interface FileLoss {
  readonly changeCount: number
  readonly bytes: number
  /** The first lost change was a write, and a prefix of it reached the disk. */
  readonly isTorn: boolean
}

export class LossyFile {
  /** The file's current path, which a rename updates. */
  path: string
  readonly #handle: FileHandle
  readonly #onClosed: () => void
  #changes: Change[] = []
  #size: number
  #handleCount = 0
  #isLinked = true
  #isOpen = true
  #syncing: Promise<void> = Promise.resolve()

  /** @param onClosed called when the file has neither handles nor unsynced changes */
  constructor(path: string, handle: FileHandle, size: number, onClosed: () => void) {
    this.path = path
    this.#handle = handle
    this.#size = size
    this.#onClosed = onClosed
  }

  get size(): number {
    return this.#size
  }

  /** Whether the real file is still open, so that new handles can share this instance. */
  get isOpen(): boolean {
    return this.#isOpen
  }

  retain(): void {
    this.#handleCount++
  }

  async release(): Promise<void> {
    this.#handleCount--
    await this.#closeIfUnused()
  }

  /** Marks the file as unlinked, so its unsynced changes are dropped when the last handle closes. */
  markUnlinked(): void {
    this.#isLinked = false
    void this.#closeIfUnused().catch(() => {})
  }

  write(bytes: Buffer, position: number): void {
    this.#changes.push({ kind: 'write', position, bytes })
    this.#size = Math.max(this.#size, position + bytes.length)
  }

  truncate(length: number): void {
    this.#changes.push({ kind: 'truncate', length })
    this.#size = length
  }

  async read(buffer: Uint8Array, position: number): Promise<number> {
    const readableBytes = Math.max(0, Math.min(buffer.length, this.#size - position))
    const target = buffer.subarray(0, readableBytes)
    const changes = [...this.#changes]
    const bytesRead = await this.#handle.read(target, position)
    target.fill(0, bytesRead)
    for (const change of changes) overlay(target, position, change)
    return readableBytes
  }

  /** Writes and syncs the changes made so far. On a disk error they stay in memory. */
  sync(): Promise<void> {
    const lastChange = this.#changes.at(-1)
    const sync = this.#syncing.then(() => this.#syncTo(lastChange))
    this.#syncing = sync.catch(() => {})
    return sync
  }

  /** Simulates a power loss: writes a prefix of the changes and part of the next one, and drops the rest. */
  async simulatePowerLoss(random: () => number): Promise<FileLoss> {
    await this.#syncing
    const keptCount = Math.floor(random() * (this.#changes.length + 1))
    const changes = this.#changes
    for (const change of changes.slice(0, keptCount)) await this.#apply(change)
    const lost = changes.slice(keptCount)
    const next = lost[0]
    const tornBytes = next?.kind === 'write' ? Math.floor(random() * next.bytes.length) : 0
    if (next?.kind === 'write' && tornBytes > 0) {
      await this.#handle.write([next.bytes.subarray(0, tornBytes)], next.position)
    }
    const bytes = lost.reduce((sum, change) => sum + (change.kind === 'write' ? change.bytes.length : 0), 0)
    return { changeCount: lost.length, bytes: bytes - tornBytes, isTorn: tornBytes > 0 }
  }

  async #syncTo(lastChange: Change | undefined): Promise<void> {
    const count = lastChange === undefined ? 0 : this.#changes.indexOf(lastChange) + 1
    for (const change of this.#changes.slice(0, count)) await this.#apply(change)
    await this.#handle.datasync()
    this.#changes.splice(0, count)
    await this.#closeIfUnused()
  }

  async #apply(change: Change): Promise<void> {
    if (change.kind === 'truncate') await this.#handle.truncate(change.length)
    else await this.#handle.write([change.bytes], change.position)
  }

  async #closeIfUnused(): Promise<void> {
    if (!this.#isOpen || this.#handleCount > 0 || (this.#isLinked && this.#changes.length > 0)) return
    this.#isOpen = false
    this.#onClosed()
    await this.#handle.close()
  }
}

/** Applies a change to the part of the file that `target` holds from `position` on. */
function overlay(target: Uint8Array, position: number, change: Change): void {
  if (change.kind === 'truncate') {
    const from = Math.max(0, change.length - position)
    if (from < target.length) target.fill(0, from)
    return
  }
  const from = Math.max(position, change.position)
  const to = Math.min(position + target.length, change.position + change.bytes.length)
  if (from < to) target.set(change.bytes.subarray(from - change.position, to - change.position), from - position)
}
