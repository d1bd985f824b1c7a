/** Human-readable cluster changes, and a list of the most recent ones. */

export interface ClusterChange {
  /** ms since 1970. */
  readonly atMs: number
  readonly text: string
  /** The user who made the change; null for automatic changes and for unauthenticated callers. */
  readonly user: string | null
  /** The broker, topic or partition that the change concerns. */
  readonly place: { readonly brokerId?: number; readonly topic?: string; readonly partition?: number }
}

export const CHANGES_MAX = 200
/** Changes of the same kind within this time are merged. */
const MERGE_WINDOW_MS = 60_000

/**
 * A change that may occur many times in a row, such as a partition move. Repetitions are merged into one entry that
 * shows their total count.
 */
export interface CountedChange extends Omit<ClusterChange, 'text'> {
  readonly kind: string
  readonly count: number
  readonly textOf: (count: number) => string
}

export class RecentChanges {
  readonly #changes: ClusterChange[] = []
  #lastCounted: CountedChange | null = null

  /** Oldest first. */
  get all(): readonly ClusterChange[] {
    return this.#changes
  }

  add(change: ClusterChange): void {
    const last = this.#changes.at(-1)
    // Drop duplicates, because setting one password writes two credentials.
    if (last?.text === change.text && last.user === change.user && last.atMs === change.atMs) return
    this.#lastCounted = null
    this.#push(change)
  }

  addCounted(change: CountedChange): void {
    const { kind, count, textOf, ...rest } = change
    const last = this.#lastCounted
    if (last === null || last.kind !== kind || last.user !== change.user || change.atMs - last.atMs > MERGE_WINDOW_MS) {
      this.#lastCounted = change
      this.#push({ ...rest, text: textOf(count) })
      return
    }
    const sum = last.count + count
    const { atMs, user } = last
    this.#lastCounted = { ...last, count: sum }
    this.#changes[this.#changes.length - 1] = { atMs, user, place: {}, text: textOf(sum) }
  }

  #push(change: ClusterChange): void {
    this.#changes.push(change)
    if (this.#changes.length > CHANGES_MAX) this.#changes.shift()
  }
}
