/**
 * Raft's storage port over {@link PartitionLog}.
 *
 * The port is synchronous: it returns entries that are in memory. Others, which only lagging followers need, are
 * `pending`: they are read from files within the catch-up limit, and `onLoaded` makes the core ask again.
 *
 * The boundaries of old batches are not in memory. Those that a message needs are looked up before the core handles it
 * ({@link RaftStorage.learn}); for any other old position the result is the start of its leader epoch.
 *
 * Compaction merges empty batches (log/compaction/compaction-merge.ts), and another replica's log may end within one: it has
 * copied those before from another leader. Logs that match up to there have a boundary there, so the merged batch is
 * split:
 * ```
 *  this log        [90 ............................. 199 empty][200 ...
 *  the replica     [90][91][92 .. 99]
 *  it gets                           [100 ......... 199 empty][200 ...
 * ```
 */
import { type Offset, toOffset } from '@stratalog/proto'
import { baseOffsetOf, lastOffsetOf } from '@stratalog/proto/records'
import type {
  AppendMessage,
  Entry,
  InitialState,
  Message,
  Position,
  RaftStorage as RaftStoragePort,
  RawNode,
  Snapshot,
  Term,
} from 'raft-ts'
import { LogClosedError, LogOffsetOutOfRangeError } from '../log/log-errors.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { Clock } from '../runtime/clock.ts'
import type { TokenBucket } from '../runtime/token-bucket.ts'
import { BatchBoundaries } from './batch-boundaries.ts'
import { CatchUpCache, takeWithin } from './catch-up-cache.ts'
import { beginAt, entriesIn, isSplittable } from './entry-codec.ts'
import type { RaftGroupState } from './raft-group-state.ts'
import { endOffsetAt, positionAt, termOfLeaderEpoch } from './raft-ids.ts'

export interface RaftStorageOptions {
  readonly log: PartitionLog
  readonly state: RaftGroupState
  /** Limits reads from files. */
  readonly catchUp: TokenBucket
  readonly clock: Clock
  readonly node: LoadingNode
}

/** The node that reads its log. */
export interface LoadingNode {
  /** Pending entries are in memory. */
  onLoaded(): void
  /** Reading the log failed. */
  onStorageFailed(error: unknown): void
}

/** Limit of pending reads: about one for each lagging follower. */
const WANTED_COUNT_MAX = 8

interface Wanted {
  readonly from: Position
  readonly to: Position
  readonly maxBytes: number
}

export class RaftStorage implements RaftStoragePort<Buffer> {
  readonly #log: PartitionLog
  readonly #state: RaftGroupState
  readonly #catchUp: TokenBucket
  readonly #clock: Clock
  readonly #node: LoadingNode
  readonly #boundaries = new BatchBoundaries()
  readonly #pages = new CatchUpCache()
  readonly #wanted: Wanted[] = []
  #loading = false
  /** The log's replacement count when the pages were read: later pages may lack records that compaction removed. */
  #pagesAsOf = 0
  /** Smallest truncation while a page was being loaded: entries beyond it are dropped. */
  #truncatedWhileLoading = Number.POSITIVE_INFINITY
  /** For older batches, and those present at startup, only the epoch boundaries are known. */
  readonly boundaries = 'some'

  constructor({ log, state, catchUp, clock, node }: RaftStorageOptions) {
    this.#log = log
    this.#state = state
    this.#catchUp = catchUp
    this.#clock = clock
    this.#node = node
  }

  initialState(): InitialState<Buffer> {
    return this.#state.initialState(this.#log)
  }

  entries(from: Position, to: Position, maxBytes: number): readonly Entry<Buffer>[] | 'compacted' | 'pending' {
    if (from < this.startPosition()) return 'compacted'
    const cached = this.#log.readCached(endOffsetAt(from), endOffsetAt(to), maxBytes)
    if (cached !== null) return takeWithin(beginAt(from, cached.flatMap(entriesIn)), to, maxBytes)
    this.#dropReplaced()
    const loaded = this.#pages.take(from, to, maxBytes)
    if (loaded === null) {
      this.#want({ from, to, maxBytes })
      return 'pending'
    }
    // The follower will acknowledge this end.
    const end = loaded.at(-1)!.end
    this.#boundaries.learn(end, end + 1)
    return loaded
  }

  /**
   * At the log start the epoch of the batch below is known, unless the log restarted there. Then the epoch of the first
   * batch is used: no matching log can have a later one there.
   */
  termAt(position: Position): Term | 'compacted' | 'unavailable' {
    if (position < this.startPosition()) return 'compacted'
    if (position > this.endPosition()) return 'unavailable'
    if (position === 0) return 0
    return termOfLeaderEpoch(this.#log.epochs.epochAt(position - 1))
  }

  startPosition(): Position {
    return positionAt(this.#log.logStartOffset)
  }

  endPosition(): Position {
    return positionAt(this.#log.logEndOffset)
  }

  boundaryAtOrBelow(position: Position): Position {
    const end = this.endPosition()
    if (position >= end) return end
    const epochStart = this.#log.epochs.startOffsetAt(position) ?? 0
    return Math.max(this.startPosition(), this.#boundaries.atOrBelow(endOffsetAt(position)) ?? 0, epochStart)
  }

  /** Whether {@link boundaryAtOrBelow} is exact at the position; reads memory, not files. */
  knows(lookUp: LookUp): boolean {
    const log = this.#log
    const { position, isEnd } = lookUp
    if (position <= this.startPosition() || position >= this.endPosition()) return true
    if (this.#boundaries.atOrBelow(position) === position || log.epochs.startOffsetAt(position) === position)
      return true
    // An end that is not a boundary here lies in a merged batch, or the logs differ before it.
    if (!isEnd && this.#boundaries.covers(position)) return true
    const cached = log.readCached(toOffset(position), log.logEndOffset, 1)
    if (cached === null) return false
    this.#learnFrom(cached[0]!, lookUp)
    return true
  }

  /** Looks the batch up, after which {@link boundaryAtOrBelow} is exact. Errors: those of PartitionLog.read. */
  async learn(lookUp: LookUp): Promise<void> {
    const log = this.#log
    if (this.knows(lookUp)) return
    const { bytes } = await log.read(toOffset(lookUp.position), log.logEndOffset, 1)
    if (bytes.length > 0) this.#learnFrom(bytes, lookUp)
  }

  snapshot(): Snapshot {
    const position = this.startPosition()
    const { confState, confPosition } = this.#state.row.conf
    return { position, term: this.termAt(position) as Term, confState, confPosition, data: null }
  }

  noteAppended(endOffset: number): void {
    this.#boundaries.push(endOffset)
  }

  noteTruncated(endOffset: number): void {
    this.#boundaries.truncateTo(endOffset)
    this.#pages.truncateTo(endOffset)
    this.#truncatedWhileLoading = Math.min(this.#truncatedWhileLoading, endOffset)
  }

  /** Expires unused pages. */
  tick(): void {
    this.#pages.age()
  }

  #dropReplaced(): void {
    const { replacementCount } = this.#log
    if (replacementCount === this.#pagesAsOf) return
    this.#pagesAsOf = replacementCount
    this.#pages.clear()
  }

  #learnFrom(batch: Buffer, { position, isEnd }: LookUp): void {
    this.#boundaries.learn(baseOffsetOf(batch, 0), lastOffsetOf(batch, 0) + 1)
    if (isEnd && isSplittable(batch, position)) this.#boundaries.learn(position, position + 1)
  }

  #want(wanted: Wanted): void {
    if (this.#wanted.some(({ from }) => from === wanted.from)) return
    if (this.#wanted.length < WANTED_COUNT_MAX) this.#wanted.push(wanted)
    if (!this.#loading) this.#loadNext()
  }

  #loadNext(): void {
    const wanted = this.#wanted[0]
    this.#loading = wanted !== undefined
    if (wanted === undefined) return
    const { delayMs } = this.#catchUp
    if (delayMs > 0) {
      this.#clock.schedule(delayMs, () => this.#loadNext())
      return
    }
    this.#load(wanted).then(
      () => this.#loadNext(),
      (error: unknown) => this.#node.onStorageFailed(error),
    )
  }

  async #load({ from, to, maxBytes }: Wanted): Promise<void> {
    this.#truncatedWhileLoading = Number.POSITIVE_INFINITY
    try {
      const endOffset: Offset = toOffset(Math.min(to, this.endPosition()))
      const { bytes, sizeBytes } = await this.#log.read(toOffset(from), endOffset, maxBytes)
      this.#catchUp.spend(sizeBytes)
      this.#dropReplaced()
      this.#pages.add(beginAt(from, entriesIn(bytes)).filter(({ end }) => end <= this.#truncatedWhileLoading))
    } catch (error) {
      // Retention or a truncation came in between: the core asks again.
      if (!(error instanceof LogOffsetOutOfRangeError || error instanceof LogClosedError)) throw error
    }
    this.#wanted.shift()
    this.#node.onLoaded()
  }
}

/** A position that Raft rounds down to a boundary. */
export interface LookUp {
  readonly position: Position
  /** A follower has a boundary there, and is sent what follows: a merged batch is split. */
  readonly isEnd: boolean
}

const NONE: readonly LookUp[] = []

const endAt = (position: Position): LookUp => ({ position, isEnd: true })
const at = (position: Position): LookUp => ({ position, isEnd: false })

/**
 * Positions that the node will round to a batch boundary when it handles the message; usually none.
 *
 * With a coarser boundary it could refuse an append that replaces the end of the log, or the reply of a lagging
 * follower, as falling within an entry.
 */
export function positionsToLookUp(
  message: Message<Buffer>,
  node: RawNode<Buffer>,
  storage: RaftStorage,
): readonly LookUp[] {
  switch (message.type) {
    case 'append':
      // Usually the append continues at the end. Committed entries are never compared.
      return message.prev >= node.endPosition || message.prev < node.commit ? NONE : ofAppend(message, storage)
    case 'append-accepted':
      return message.end >= node.endPosition ? NONE : [endAt(message.end)]
    case 'append-rejected':
      // Where the logs may match, or the last boundary before the rejected position.
      return [endAt(message.hint), at(Math.max(0, Math.min(message.prev, node.endPosition) - 1))]
    case 'snapshot':
      return [at(message.snapshot.position)]
    case 'vote-request':
    case 'pre-vote-request':
    case 'vote-response':
    case 'pre-vote-response':
      return message.commit > node.commit ? [at(message.commit)] : NONE
    default:
      return NONE
  }
}

/** Where the follower will look for a match, and the start of the first entry that it lacks. */
function ofAppend({ prev, entries }: AppendMessage<Buffer>, storage: RaftStorage): readonly LookUp[] {
  const end = storage.endPosition()
  const differing = entries.find((entry) => entry.end > end || storage.termAt(entry.end) !== entry.term)
  return differing === undefined ? [at(prev)] : [at(prev), at(differing.base)]
}
