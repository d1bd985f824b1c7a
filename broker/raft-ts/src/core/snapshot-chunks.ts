/**
 * Transfers a large snapshot in chunks.
 *
 * The sender splits the snapshot and keeps a few chunks in flight. The receiver assembles them and responds with the
 * next offset that it needs. Chunks may be lost, duplicated and reordered, and both sides may restart. This module uses
 * nothing of Raft except the position and term that identify a snapshot.
 * Invariant: a receiver holds at most one snapshot, the newest that was offered. Its size is at most `bytesMax`.
 */
import { isPosition, isTerm, type Position, type Term } from './ids.ts'
import { invariant } from './invariant.ts'

export interface SnapshotChunk {
  /** The snapshot's log position. Together with `term`, it identifies the snapshot. */
  readonly position: Position
  readonly term: Term
  /** The byte offset of this chunk in the snapshot, 0..totalBytes. */
  readonly offset: number
  readonly totalBytes: number
  readonly bytes: Uint8Array
}

/**
 * The receiver's response to a chunk. `nextOffset` is the number of bytes received so far; the sender resumes there.
 */
export type ChunkResult =
  | { readonly kind: 'more'; readonly nextOffset: number }
  | { readonly kind: 'complete'; readonly data: Uint8Array }
  | {
      readonly kind: 'refused'
      readonly reason: 'malformed' | 'too-large' | 'older' | 'gap'
      readonly nextOffset: number
    }

export class SnapshotSender {
  readonly #position: Position
  readonly #term: Term
  readonly #data: Uint8Array
  readonly #chunkBytes: number
  readonly #windowBytes: number
  #sentBytes = 0
  #acknowledgedBytes = 0
  #started = false

  /**
   * @param chunkBytes size of a chunk, >= 1.
   * @param window chunks in flight, >= 1.
   */
  constructor(position: Position, term: Term, data: Uint8Array, chunkBytes: number, window = 4) {
    invariant(chunkBytes >= 1 && window >= 1, () => `invalid chunk size (${chunkBytes} bytes) or window (${window})`)
    this.#position = position
    this.#term = term
    this.#data = data
    this.#chunkBytes = chunkBytes
    this.#windowBytes = chunkBytes * window
  }

  /**
   * Returns the next chunk, or null if the window is full or everything was sent. An empty snapshot is sent as one
   * empty chunk.
   */
  next(): SnapshotChunk | null {
    const offset = this.#sentBytes
    const end = Math.min(offset + this.#chunkBytes, this.#data.length, this.#acknowledgedBytes + this.#windowBytes)
    const empty = this.#data.length === 0 && !this.#started
    if (end <= offset && !empty) return null
    this.#started = true
    this.#sentBytes = end
    const bytes = this.#data.subarray(offset, end)
    return { position: this.#position, term: this.#term, offset, totalBytes: this.#data.length, bytes }
  }

  /** Records that the receiver has all bytes below `nextOffset`, possibly from an earlier attempt. */
  acknowledge(nextOffset: number): void {
    if (!isPosition(nextOffset) || nextOffset <= this.#acknowledgedBytes || nextOffset > this.#data.length) return
    this.#acknowledgedBytes = nextOffset
    this.#sentBytes = Math.max(this.#sentBytes, nextOffset)
  }

  /**
   * Resends from the receiver's offset. Call it once per `nextOffset`, and again after a timeout. Do not call it for
   * every `gap` response, because each out-of-order chunk causes such a response.
   */
  resumeAt(nextOffset: number): void {
    if (!isPosition(nextOffset) || nextOffset > this.#data.length) return
    this.#acknowledgedBytes = nextOffset
    this.#sentBytes = nextOffset
    this.#started = false
  }
}

/** Assembles chunks. An unfinished snapshot is kept indefinitely, so discard the receiver to abandon a transfer. */
export class SnapshotReceiver {
  readonly #bytesMax: number
  #position: Position = 0
  #term: Term = 0
  #data: Uint8Array | null = null
  #receivedBytes = 0

  /** @param bytesMax the size of the largest snapshot to accept. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /** Adds a chunk. The first chunk of a newer snapshot replaces an unfinished older one. */
  accept(chunk: SnapshotChunk): ChunkResult {
    if (!isWellFormed(chunk)) return this.#refuse('malformed')
    if (chunk.totalBytes > this.#bytesMax) return this.#refuse('too-large')
    if (this.#isOlder(chunk)) return this.#refuse('older')
    if (this.#data === null || chunk.position !== this.#position || chunk.term !== this.#term) {
      if (chunk.offset !== 0) return { kind: 'refused', reason: 'gap', nextOffset: 0 }
      this.#begin(chunk)
    }
    const data = this.#data
    if (data === null || data.length !== chunk.totalBytes) return this.#refuse('malformed')
    if (chunk.offset > this.#receivedBytes) return this.#refuse('gap')
    data.set(chunk.bytes, chunk.offset)
    this.#receivedBytes = Math.max(this.#receivedBytes, chunk.offset + chunk.bytes.length)
    if (this.#receivedBytes < data.length) return { kind: 'more', nextOffset: this.#receivedBytes }
    this.#data = null
    this.#receivedBytes = 0
    return { kind: 'complete', data }
  }

  #begin(chunk: SnapshotChunk): void {
    this.#position = chunk.position
    this.#term = chunk.term
    this.#data = new Uint8Array(chunk.totalBytes)
    this.#receivedBytes = 0
  }

  #isOlder(chunk: SnapshotChunk): boolean {
    if (this.#data === null) return false
    return chunk.term < this.#term || (chunk.term === this.#term && chunk.position < this.#position)
  }

  #refuse(reason: Extract<ChunkResult, { kind: 'refused' }>['reason']): ChunkResult {
    return { kind: 'refused', reason, nextOffset: this.#receivedBytes }
  }
}

function isWellFormed(chunk: SnapshotChunk): boolean {
  return (
    isPosition(chunk.position) &&
    isTerm(chunk.term) &&
    isPosition(chunk.offset) &&
    isPosition(chunk.totalBytes) &&
    chunk.bytes instanceof Uint8Array &&
    chunk.offset + chunk.bytes.length <= chunk.totalBytes
  )
}
