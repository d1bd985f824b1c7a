/**
 * Maps offsets to leader epochs (Raft terms).
 *
 * An entry means that the batches from `startOffset` up to the next entry have `epoch`. With the cache, Raft can check
 * the previous entry's term and find where two logs diverge without reading the log. The entry just below the log start
 * is kept, because a follower that starts replicating there needs the preceding term.
 * Invariant: epochs and start offsets ascend strictly. Only the log's writer changes the cache.
 * Modelled on Kafka's LeaderEpochFileCache.
 */
import { invariant, type LeaderEpoch, type Offset, toLeaderEpoch } from '@stratalog/proto'
import type { EpochEntry } from '@stratalog/proto/segment-files'
import { lowerBound } from './lower-bound.ts'

export class LeaderEpochCache {
  readonly #entries: EpochEntry[]
  #version = 0

  constructor(entries: readonly EpochEntry[] = []) {
    this.#entries = []
    for (const entry of entries) this.assign(entry.epoch, entry.startOffset)
  }

  /** Oldest first. */
  get entries(): readonly EpochEntry[] {
    return this.#entries
  }

  /** Increased by every change. */
  get version(): number {
    return this.#version
  }

  /** The newest epoch; 0 if the cache is empty. */
  get latestEpoch(): LeaderEpoch {
    return this.#entries.at(-1)?.epoch ?? toLeaderEpoch(0)
  }

  /** Records the epoch of the batch at `startOffset`. It must not be lower than the latest epoch. */
  assign(epoch: LeaderEpoch, startOffset: Offset): void {
    const last = this.#entries.at(-1)
    if (last !== undefined && epoch === last.epoch) return
    if (last !== undefined) {
      invariant(epoch > last.epoch, () => `epoch ${epoch} at offset ${startOffset} follows epoch ${last.epoch}`)
      invariant(startOffset > last.startOffset, () => `epoch ${epoch} starts at ${startOffset}, before its predecessor`)
    }
    this.#entries.push({ epoch, startOffset })
    this.#version++
  }

  /** The epoch at `offset`, which must be below the log end; 0 if it precedes all entries. */
  epochAt(offset: number): LeaderEpoch {
    const entry = this.#entries[this.#indexAt(offset)]
    return entry === undefined ? toLeaderEpoch(0) : entry.epoch
  }

  /** Start of the epoch at `offset`; null below all entries. */
  startOffsetAt(offset: number): Offset | null {
    return this.#entries[this.#indexAt(offset)]?.startOffset ?? null
  }

  /**
   * Returns the largest known epoch up to `epoch` and its end offset, like Kafka's OffsetsForLeaderEpoch.
   * @param logEndOffset the end offset of the newest epoch.
   * @returns null if every known epoch is newer.
   */
  endOffsetFor(epoch: number, logEndOffset: Offset): { epoch: LeaderEpoch; endOffset: Offset } | null {
    const after = this.#entries.findIndex((entry) => entry.epoch > epoch)
    const index = (after === -1 ? this.#entries.length : after) - 1
    const entry = this.#entries[index]
    if (entry === undefined) return null
    return { epoch: entry.epoch, endOffset: this.#entries[index + 1]?.startOffset ?? logEndOffset }
  }

  /** Removes epochs that start at or beyond `endOffset`. */
  truncateTo(endOffset: Offset): void {
    while (this.#entries.length > 0 && this.#entries.at(-1)!.startOffset >= endOffset) {
      this.#entries.pop()
      this.#version++
    }
  }

  /** Drops the epochs before the one that contains `localStartOffset - 1`. */
  dropBelow(localStartOffset: Offset): void {
    const keepFrom = this.#indexAt(localStartOffset - 1)
    if (keepFrom <= 0) return
    this.#entries.splice(0, keepFrom)
    this.#version++
  }

  /** Replaces all entries. */
  reset(entries: readonly EpochEntry[]): void {
    this.#entries.length = 0
    for (const entry of entries) this.assign(entry.epoch, entry.startOffset)
    this.#version++
  }

  /** Index of the entry that covers `offset`; -1 if there is none. */
  #indexAt(offset: number): number {
    return lowerBound(0, this.#entries.length, (index) => this.#entries[index]!.startOffset <= offset) - 1
  }
}
