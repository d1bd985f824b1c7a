/** The changes that a round makes to a history: appending objects, expiring them, and folding entries into pages. */
import { type PageLoader, walkObjects } from '../format/history-walk.ts'
import { pageKey } from '../format/keys.ts'
import { type Entry, isPage, levelOf, type Manifest, type ObjectEntry, type PageEntry } from '../format/manifest.ts'
import { encodePage, sha256Of } from '../format/manifest-codec.ts'
import type { Stamp } from '../format/stamp.ts'
import type { HistoryPolicy, LeaderLog } from './leader-log.ts'

/** Invariant: `bytes` and `objectCount` are the totals of the objects that end above `startOffset`. */
export type HistoryDraft = Pick<Manifest, 'startOffset' | 'endOffset' | 'entries' | 'bytes' | 'objectCount'>

export interface NewPage {
  readonly key: string
  readonly body: Buffer
}

export function emptyHistory(offset: number): HistoryDraft {
  return { startOffset: offset, endOffset: offset, entries: [], bytes: 0, objectCount: 0 }
}

/**
 * Begins a history with the leader's disk. It starts right after the deleted records, so that a reader who has read all
 * of them is still in range after a restore.
 */
export function newHistory({ localEarliestOffset, localStartOffset }: LeaderLog): HistoryDraft {
  return { ...emptyHistory(localStartOffset), startOffset: localEarliestOffset }
}

export function lastObjectOf({ entries }: HistoryDraft): ObjectEntry | null {
  const last = entries.at(-1)
  return last === undefined || isPage(last) ? null : last
}

/** Removes the last entry, which must be an object, so that a longer one can replace it. */
export function withoutLastObject(history: HistoryDraft): HistoryDraft {
  const { entries, bytes, objectCount } = history
  return {
    ...history,
    entries: entries.slice(0, -1),
    bytes: bytes - entries.at(-1)!.bytes,
    objectCount: objectCount - 1,
  }
}

export function withObjects(history: HistoryDraft, uploaded: readonly ObjectEntry[], endOffset: number): HistoryDraft {
  const objects = uploaded.filter((object) => object.endOffset > history.startOffset)
  return {
    startOffset: history.startOffset,
    endOffset,
    entries: [...history.entries, ...objects],
    bytes: history.bytes + sumOf(objects, 'bytes'),
    objectCount: history.objectCount + objects.length,
  }
}

/**
 * Returns the offset below which retention expires the history's objects. An object expires if its newest record is
 * older than `retentionMs`, or if the partition would still have `retentionBytes` without it.
 * @param localBytes the size of the local log beyond the history's end.
 */
export async function expiredEnd(
  history: HistoryDraft,
  loadPage: PageLoader,
  policy: Pick<HistoryPolicy, 'retentionMs' | 'retentionBytes'>,
  nowMs: number,
  localBytes: number,
): Promise<number> {
  if (policy.retentionMs < 0 && policy.retentionBytes < 0) return history.startOffset
  let end = history.startOffset
  let remainingBytes = history.bytes + localBytes
  for await (const object of walkObjects(history, loadPage)) {
    if (!isExpired(object, remainingBytes, policy, nowMs)) break
    remainingBytes -= object.bytes
    end = object.endOffset
  }
  return end
}

/** @param totalBytes the partition's size, including the object, which must be its oldest. */
export function isExpired(
  object: Pick<ObjectEntry, 'bytes' | 'newestMs'>,
  totalBytes: number,
  { retentionMs, retentionBytes }: Pick<HistoryPolicy, 'retentionMs' | 'retentionBytes'>,
  nowMs: number,
): boolean {
  const isTooOld = retentionMs >= 0 && nowMs - object.newestMs > retentionMs
  return isTooOld || (retentionBytes >= 0 && totalBytes - object.bytes >= retentionBytes)
}

/** Advances the start, at most to the history's end, and drops the entries below it. */
export async function withStartAt(history: HistoryDraft, loadPage: PageLoader, offset: number): Promise<HistoryDraft> {
  const startOffset = Math.min(offset, history.endOffset)
  if (startOffset <= history.startOffset) return history
  // No page has to be readable for this, so an operator can delete history whose pages are lost.
  if (startOffset === history.endOffset) return emptyHistory(startOffset)
  let { bytes, objectCount } = history
  for await (const object of walkObjects(history, loadPage, { endOffset: startOffset })) {
    if (object.endOffset > startOffset) break
    bytes -= object.bytes
    objectCount--
  }
  const entries = history.entries.filter((entry) => entry.endOffset > startOffset)
  return { startOffset, endOffset: history.endOffset, entries, bytes, objectCount }
}

/**
 * Replaces the oldest `pageEntryCount` entries of a level with a page, while the level has more than that.
 * @returns the pages, which must be stored before a manifest names them.
 */
export function foldPages(
  history: HistoryDraft,
  stamp: Stamp,
  pageEntryCount: number,
): { readonly history: HistoryDraft; readonly pages: readonly NewPage[] } {
  const entries = [...history.entries]
  const pages: NewPage[] = []
  for (let level = 0; level <= (entries[0] === undefined ? -1 : levelOf(entries[0]));) {
    if (entries.filter((entry) => levelOf(entry) === level).length <= pageEntryCount) {
      level++
      continue
    }
    const first = entries.findIndex((entry) => levelOf(entry) === level)
    const folded = entries.slice(first, first + pageEntryCount)
    const body = encodePage(folded)
    const page = pageEntryOf(folded, stamp, body)
    entries.splice(first, pageEntryCount, page)
    pages.push({ key: page.key, body })
  }
  return { history: { ...history, entries }, pages }
}

function pageEntryOf(entries: readonly Entry[], stamp: Stamp, body: Buffer): PageEntry {
  const { startOffset } = entries[0]!
  const level = levelOf(entries[0]!) + 1
  return {
    key: pageKey(startOffset, stamp, level),
    level,
    startOffset,
    endOffset: entries.at(-1)!.endOffset,
    bytes: sumOf(entries, 'bytes'),
    recordCount: sumOf(entries, 'recordCount'),
    sha256: sha256Of(body),
    maxTimestamp: Math.max(...entries.map(({ maxTimestamp }) => maxTimestamp)),
    newestMs: Math.max(...entries.map(({ newestMs }) => newestMs)),
  }
}

function sumOf(entries: readonly Entry[], field: 'bytes' | 'recordCount'): number {
  return entries.reduce((sum, entry) => sum + entry[field], 0)
}
