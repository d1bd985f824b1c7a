/**
 * One incremental fetch session (KIP-227): the partitions that a client reads, and what it was last sent about each.
 *
 * ```
 *  due ──(taken by a request)──> being read ──(caught up, unchanged meanwhile)──> idle
 *   ^─────────(records, an error, more to read)──────┘                              │
 *   ^─────────(the partition advances, or the client seeks)─────────────────────────┘
 * ```
 * A partition is due if it must be read again. A request reads only the due partitions, so its cost does not depend on
 * the number of idle ones.
 * Invariant: an idle partition is watched, and reading it would yield nothing that the client has not been sent.
 */

export interface SessionPartitionKey {
  /** The topic's id in a session that uses ids, else its name. */
  readonly topicKey: string
  readonly partition: number
}

/** A partition's log start offset, high watermark and last stable offset, as reported to the client. */
export interface SessionRange {
  readonly start: number
  readonly end: number
  readonly stableEnd: number
}

/** The result of reading one partition. */
export interface SessionOutcome {
  /** Null if the read failed. */
  readonly range: SessionRange | null
  readonly hasRecords: boolean
  /** Whether the client must act on the result, because it reports a redirect or a diverging epoch. */
  readonly needsClientAction: boolean
  /** Whether there is nothing to read at the client's offset. */
  readonly isCaughtUp: boolean
}

/**
 * Calls `listener` when a read of the partition may return a different result.
 * @returns a function that stops watching.
 */
export type Watch<Wanted> = (wanted: Wanted, listener: () => void) => () => void

/** A round is the processing of one request. It is superseded when the session's next request arrives. */
export interface SessionRound<Wanted> {
  /**
   * Takes the due partitions that this round has not taken yet, starting with those that have waited longest for
   * records.
   */
  take(): Wanted[]
  /**
   * Sets the listener that is called when a partition that this round has not taken is due, or becomes due.
   * @returns a function that removes it.
   */
  onDue(listener: () => void): () => void
  /**
   * @param outcomes one per taken partition, in the order taken.
   * @returns for each partition, whether the response includes it; null if the round was superseded.
   */
  complete(outcomes: readonly SessionOutcome[]): boolean[] | null
}

interface Entry<Wanted> {
  wanted: Wanted
  /** The read order: entries with lower values are read first. */
  readOrder: number
  /** The range last sent to the client; null if the next response must include the partition. */
  sent: SessionRange | null
  /** Removes the partition's watch. Null if it has none, because it has changed or must be read again anyway. */
  stopWatching: (() => void) | null
  /** The number of the round that last took this entry. */
  round: number
}

const EPOCH_MAX = 2 ** 31 - 1

export function nextEpoch(epoch: number): number {
  return epoch === EPOCH_MAX ? 1 : epoch + 1
}

export class FetchSession<Wanted extends SessionPartitionKey> {
  readonly #entries = new Map<string, Entry<Wanted>>()
  /** The entries that are not idle. */
  readonly #due = new Set<Entry<Wanted>>()
  #epoch = 0
  #round = 0
  #nextReadOrder = 0
  #onDue: (() => void) | null = null
  #isClosed = false

  /** The epoch that the next request must have. */
  get epoch(): number {
    return this.#epoch
  }

  get size(): number {
    return this.#entries.size
  }

  /** Adds or updates the `wanted` partitions, then removes the `forgotten` ones. */
  update(wanted: readonly Wanted[], forgotten: readonly SessionPartitionKey[]): void {
    for (const each of wanted) {
      const key = keyOf(each)
      const entry = this.#entries.get(key) ?? this.#add(key, each)
      entry.wanted = each
      this.#due.add(entry)
    }
    for (const each of forgotten) {
      const key = keyOf(each)
      const entry = this.#entries.get(key)
      if (entry === undefined) continue
      stopWatching(entry)
      this.#entries.delete(key)
      this.#due.delete(entry)
    }
  }

  /** Marks all partitions as due, after a change that no watch reports, such as a new isolation level. */
  makeAllDue(): void {
    for (const entry of this.#entries.values()) this.#due.add(entry)
  }

  /** Starts the round for a new request, and advances the session epoch. */
  begin(watch: Watch<Wanted>): SessionRound<Wanted> {
    const round = ++this.#round
    const isFullFetch = round === 1
    const taken: Entry<Wanted>[] = []
    this.#epoch = nextEpoch(this.#epoch)
    this.#onDue = null
    return {
      take: () => {
        const entries = round === this.#round ? this.#take(watch) : []
        for (const entry of entries) taken.push(entry)
        return entries.map(({ wanted }) => wanted)
      },
      onDue: (listener) => {
        if (round === this.#round) this.#onDue = listener
        if (round === this.#round && this.#due.size > taken.length) listener()
        return () => {
          if (this.#onDue === listener) this.#onDue = null
        }
      },
      complete: (outcomes) =>
        round === this.#round
          ? taken.map((entry, index) => this.#applyOutcome(entry, outcomes[index]!, isFullFetch))
          : null,
    }
  }

  /** Stops all watches and marks every partition as due, so that a request that is still waiting reads them all. */
  close(): void {
    this.#isClosed = true
    for (const entry of this.#entries.values()) stopWatching(entry)
    this.makeAllDue()
    this.#onDue?.()
  }

  #add(key: string, wanted: Wanted): Entry<Wanted> {
    const entry = { wanted, readOrder: this.#nextReadOrder++, sent: null, stopWatching: null, round: 0 }
    this.#entries.set(key, entry)
    return entry
  }

  #take(watch: Watch<Wanted>): Entry<Wanted>[] {
    const entries = [...this.#due]
      .filter(({ round }) => round !== this.#round)
      .sort((a, b) => a.readOrder - b.readOrder)
    for (const entry of entries) {
      entry.round = this.#round
      // The watch starts before the read, so that no change falls between the two.
      stopWatching(entry)
      if (!this.#isClosed) entry.stopWatching = watch(entry.wanted, () => this.#onChange(entry))
    }
    return entries
  }

  #onChange(entry: Entry<Wanted>): void {
    stopWatching(entry)
    this.#due.add(entry)
    if (entry.round !== this.#round) this.#onDue?.()
  }

  /** @returns whether the response includes the partition. */
  #applyOutcome(
    entry: Entry<Wanted>,
    { range, hasRecords, needsClientAction, isCaughtUp }: SessionOutcome,
    isFullFetch: boolean,
  ): boolean {
    const needsAttention = range === null || hasRecords || needsClientAction
    const isIncluded = needsAttention || !isSameRange(entry.sent, range)
    entry.sent = range
    // Move this partition to the back of the read order, so that a byte limit does not starve the others.
    if (hasRecords && !isFullFetch) entry.readOrder = this.#nextReadOrder++
    if (!needsAttention && isCaughtUp && entry.stopWatching !== null) this.#due.delete(entry)
    else stopWatching(entry)
    return isIncluded
  }
}

function keyOf({ topicKey, partition }: SessionPartitionKey): string {
  return `${partition} ${topicKey}`
}

function stopWatching(entry: Entry<unknown>): void {
  entry.stopWatching?.()
  entry.stopWatching = null
}

/**
 * Whether the client already knows the range. Unlike Kafka, this also compares the last stable offset. The high
 * watermark reported here excludes commit markers, so a commit can advance the last stable offset without changing the
 * high watermark.
 */
function isSameRange(sent: SessionRange | null, range: SessionRange): boolean {
  return sent !== null && sent.start === range.start && sent.end === range.end && sent.stableEnd === range.stableEnd
}
