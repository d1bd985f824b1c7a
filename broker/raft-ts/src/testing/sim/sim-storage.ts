/** The storage of a simulated node: reads are sometimes delayed, and snapshots are created on demand. */
import type { Entry } from '../../core/entry.ts'
import type { Position, Term } from '../../core/ids.ts'
import type { InitialState, RaftStorage, Snapshot } from '../../core/storage.ts'
import type { MemoryStorage } from '../../memory-storage.ts'

/** A *coarse* storage knows only some of the boundaries between entries: one per this many offsets. */
const COARSE_STEP = 50

/** The node state that the storage reads. */
export interface SimStorageSource {
  /** The log from which this storage reads. */
  readonly log: MemoryStorage<number>
  /** The newest state of the application as a snapshot, if one can be made now. */
  snapshot(): Snapshot | 'unavailable'
  /** Decides whether the current read misses the cache and returns `pending`. If so, `markLoaded` is called later. */
  isReadDelayed(): boolean
  /** Whether the storage knows only some of the boundaries between entries. */
  readonly coarse: boolean
}

/** A RaftStorage over a MemoryStorage, with the delays of a real one. */
export class SimStorage implements RaftStorage<number> {
  readonly #source: SimStorageSource
  #isLoading = false
  #readsAreCached = true

  constructor(source: SimStorageSource) {
    this.#source = source
  }

  /** Called once the node has started. From then on, reads may return `pending`. */
  start(): void {
    this.#readsAreCached = false
  }

  /** Marks the pending entries as loaded, so that the next read returns them. */
  markLoaded(): void {
    this.#isLoading = false
    this.#readsAreCached = true
  }

  initialState(): InitialState<number> {
    return this.#source.log.initialState()
  }

  entries(from: Position, to: Position, maxBytes: number): readonly Entry<number>[] | 'compacted' | 'pending' {
    const { log } = this.#source
    if (from < log.startPosition()) return 'compacted'
    if (this.#isLoading) return 'pending'
    if (!this.#readsAreCached && this.#source.isReadDelayed()) {
      this.#isLoading = true
      return 'pending'
    }
    return log.entries(from, to, maxBytes)
  }

  /** Undoes `markLoaded`, so that reads may return `pending` again. */
  evictCache(): void {
    this.#readsAreCached = false
  }

  termAt(position: Position): Term | 'compacted' | 'unavailable' {
    return this.#source.log.termAt(position)
  }

  startPosition(): Position {
    return this.#source.log.startPosition()
  }

  endPosition(): Position {
    return this.#source.log.endPosition()
  }

  get boundaries(): 'all' | 'some' {
    return this.#source.coarse ? 'some' : 'all'
  }

  boundaryAtOrBelow(position: Position): Position {
    const { log, coarse } = this.#source
    if (!coarse || position >= log.endPosition()) return log.boundaryAtOrBelow(position)
    return log.boundaryAtOrBelow(Math.max(log.startPosition(), position - (position % COARSE_STEP)))
  }

  snapshot(): Snapshot | 'unavailable' {
    return this.#source.snapshot()
  }
}
