/** The retention of a history, and an estimate of how much it would delete for the preview of a settings change. */
import { type Entry, type HistoryPolicy, isExpired, isPage, type Manifest, type PageLoader } from '@stratalog/bucket'
import type { PartitionConfig } from '../config/partition-config.ts'
import type { TopicImage } from '../metadata/metadata-image.ts'

export type Retention = Pick<HistoryPolicy, 'retentionMs' | 'retentionBytes'>

export const NO_RETENTION: Retention = { retentionMs: -1, retentionBytes: -1 }

/** No record of a restored topic expires by age until the retention time has passed since the restore. */
export function historyRetention(config: PartitionConfig, topic: TopicImage | undefined, nowMs: number): Retention {
  const { cleanupPolicy, retentionMs, retentionBytes } = config
  if (cleanupPolicy === 'compact') return NO_RETENTION
  const isRecentlyRestored = nowMs - (topic?.origin?.restoredAtMs ?? Number.NEGATIVE_INFINITY) <= retentionMs
  return { retentionMs: isRecentlyRestored ? -1 : retentionMs, retentionBytes }
}

/**
 * Returns the size of the objects that have expired under this policy. It reads at most one page per level, because a
 * page's totals tell whether all its objects have expired. Errors: those of `loadPage`.
 * @param localBytes the size of the local log beyond the history's end.
 */
export async function expiredHistoryBytes(
  manifest: Manifest,
  loadPage: PageLoader,
  policy: Retention,
  nowMs: number,
  localBytes: number,
): Promise<number> {
  // Sizes are summed from the end, because the first page's total may include objects that are already deleted.
  let keptBytes = 0
  for (let entries: readonly Entry[] = manifest.entries; ;) {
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
