/**
 * Copies a registry from its leader to other brokers and to backups. The leader's {@link ChangeFeed} numbers the latest
 * entry of each key. A {@link RegistryCopy} requests the entries after its cursor, page by page.
 *
 * Invariant: a copy's state is always one that the leader has had, because pages are applied only once they are complete.
 */
import { keyOfEntry, type RegistryEntry } from './entries.ts'
import { RegistryState, sizeOfEntry } from './registry-state.ts'

export interface FeedCursor {
  /** Identifies the feed. A cursor of another feed starts a full copy. */
  readonly feedId: string
  /** The number of the last entry received. */
  readonly position: number
}

export interface FeedPage {
  readonly entries: readonly RegistryEntry[]
  readonly cursor: FeedCursor
  /** Whether the cursor is now at the end of the feed. */
  readonly isComplete: boolean
}

export const START_CURSOR: FeedCursor = { feedId: '', position: 0 }

export interface FeedLimits {
  /** A page ends after the entry that reaches this size. */
  readonly pageBytes: number
  /** Deletions are kept for copies that lag behind. Beyond this number they are dropped, and all copies start again. */
  readonly deletionCountMax: number
}

const DEFAULT_LIMITS: FeedLimits = { pageBytes: 512 * 1024, deletionCountMax: 20_000 }

export class ChangeFeed {
  readonly #leaderTerm: string
  readonly #limits: FeedLimits
  /** By key, in ascending order of position. */
  readonly #changes = new Map<string, { readonly entry: RegistryEntry; readonly position: number }>()
  #position = 0
  #generation = 0
  #deletionCount = 0

  /** @param leaderTerm must differ from that of every other feed. */
  constructor(leaderTerm: string, entries: Iterable<RegistryEntry>, limits: FeedLimits = DEFAULT_LIMITS) {
    this.#leaderTerm = leaderTerm
    this.#limits = limits
    for (const entry of entries) this.add(entry)
  }

  add(entry: RegistryEntry): void {
    const key = keyOfEntry(entry)
    this.#changes.delete(key)
    this.#changes.set(key, { entry, position: ++this.#position })
    if (entry.value !== null || ++this.#deletionCount <= this.#limits.deletionCountMax) return
    for (const [each, change] of this.#changes) if (change.entry.value === null) this.#changes.delete(each)
    this.#deletionCount = 0
    this.#generation++
  }

  pageAfter(cursor: FeedCursor): FeedPage {
    const feedId = `${this.#leaderTerm}/${this.#generation}`
    const after = cursor.feedId === feedId ? cursor.position : 0
    const entries: RegistryEntry[] = []
    let bytes = 0
    for (const [key, { entry, position }] of after === this.#position ? [] : this.#changes) {
      if (position <= after) continue
      entries.push(entry)
      bytes += key.length + sizeOfEntry(entry)
      if (bytes < this.#limits.pageBytes) continue
      return { entries, cursor: { feedId, position }, isComplete: position === this.#position }
    }
    return { entries, cursor: { feedId, position: this.#position }, isComplete: true }
  }
}

export class RegistryCopy {
  #state = new RegistryState()
  #cursor = START_CURSOR

  /** Empty before the first catch-up. A catch-up modifies or replaces it. */
  get state(): RegistryState {
    return this.#state
  }

  /** Changes whenever the state does. */
  get cursor(): FeedCursor {
    return this.#cursor
  }

  /** Only one catch-up may run at a time. If `fetchPage` fails, the copy is unchanged. */
  async catchUp(fetchPage: (cursor: FeedCursor) => Promise<FeedPage>): Promise<void> {
    let cursor = this.#cursor
    let pages: FeedPage[] = []
    let isFullCopy = false
    while (pages.at(-1)?.isComplete !== true) {
      const page = await fetchPage(cursor)
      if (page.cursor.feedId !== cursor.feedId) {
        pages = []
        isFullCopy = true
      }
      pages.push(page)
      cursor = page.cursor
    }
    if (isFullCopy) this.#state = new RegistryState()
    for (const { entries } of pages) for (const entry of entries) this.#state.apply(entry)
    if (isFullCopy || cursor.position !== this.#cursor.position) this.#cursor = cursor
  }
}
