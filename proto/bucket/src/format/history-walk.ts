/** Walks the tree of a history's entries. Pages are read only as far as the walk needs them. */
import { type Entry, type History, isPage, type ObjectEntry, type PageEntry, type ReadableObject } from './manifest.ts'

export type PageLoader = (page: PageEntry) => Promise<readonly Entry[]>

export interface WalkOptions {
  /** Entries that end at or below this offset are skipped. Default: the history's start. */
  readonly fromOffset?: number | undefined
  /** Entries that begin at or above this offset are skipped. Default: the history's end. */
  readonly endOffset?: number | undefined
  /** Entries whose timestamps are all below this are skipped. */
  readonly minTimestamp?: number | undefined
}

/** Yields the objects of a history in offset order. Errors: those of `loadPage`. */
export async function* walkObjects<Listed extends ReadableObject>(
  history: History<Listed>,
  loadPage: PageLoader,
  options: WalkOptions = {},
): AsyncGenerator<Listed | ObjectEntry, void, undefined> {
  const { endOffset = history.endOffset, minTimestamp = Number.NEGATIVE_INFINITY } = options
  const fromOffset = Math.max(options.fromOffset ?? 0, history.startOffset)
  for (const entry of history.entries) {
    if (entry.startOffset >= endOffset) return
    if (entry.endOffset <= fromOffset || (entry.maxTimestamp ?? minTimestamp) < minTimestamp) continue
    if (isPage(entry)) yield* walkObjects({ ...history, entries: await loadPage(entry) }, loadPage, options)
    else yield entry
  }
}

/** Returns a loader that keeps the last page of each level, which suits lookups in ascending order. */
export function withLastPageCache(loadPage: PageLoader): PageLoader {
  const lastByLevel = new Map<number, { readonly key: string; readonly entries: readonly Entry[] }>()
  return async (page) => {
    const last = lastByLevel.get(page.level)
    if (last?.key === page.key) return last.entries
    const entries = await loadPage(page)
    lastByLevel.set(page.level, { key: page.key, entries })
    return entries
  }
}

/** Whether the history needs the object or page with this key, which begins at `startOffset`. */
export async function referencesKey(
  history: History<ObjectEntry>,
  loadPage: PageLoader,
  key: string,
  startOffset: number,
): Promise<boolean> {
  for (let { entries } = history; ;) {
    const entry = entries.findLast((each) => each.startOffset <= startOffset)
    if (entry === undefined || entry.endOffset <= Math.max(startOffset, history.startOffset)) return false
    if (entry.key === key) return true
    if (!isPage(entry)) return false
    entries = await loadPage(entry)
  }
}
