/** Estimates how much of a history retention would delete, for the preview of a settings change. */
import { type Entry, type HistoryPolicy, isExpired, isPage, type Manifest, type PageLoader } from '@stratalog/bucket'

/**
 * Returns the size of the objects that have expired under this policy. It reads at most one page per level, because a
 * page's totals tell whether all its objects have expired. Errors: those of `loadPage`.
 * @param localBytes the size of the local log beyond the history's end.
 */
export async function expiredHistoryBytes(
  manifest: Manifest,
  loadPage: PageLoader,
  policy: Pick<HistoryPolicy, 'retentionMs' | 'retentionBytes'>,
  nowMs: number,
  localBytes: number,
): Promise<number> {
  // Sizes are summed from the end, because the first page's total may include objects that are already deleted.
  let keptBytes = 0
  for (let entries: readonly Entry[] = manifest.entries; ; ) {
    let laterBytes = entries.reduce((sum, { bytes }) => sum + bytes, keptBytes)
    const firstKept = entries.find((entry) => {
      const totalBytes = laterBytes + localBytes
      laterBytes -= entry.bytes
      return entry.endOffset > manifest.startOffset && !isExpired(entry, totalBytes, policy, nowMs)
    })
    keptBytes = laterBytes
    if (firstKept === undefined || !isPage(firstKept)) {
      return Math.max(0, manifest.bytes - keptBytes - (firstKept?.bytes ?? 0))
    }
    entries = await loadPage(firstKept)
  }
}
