/** Decides when a bounded queue deletes its finished jobs, and when it reports those that are not deleted yet. */

export const DELETION_INTERVAL_MS = 10_000
/**
 * Between those intervals, finished jobs are deleted once they reach this fraction of a partition's job limit.
 * Deletions are batched because each one adds an entry to the log.
 */
const DELETION_FRACTION = 1 / 32
/** Reports continue this long after a change, until it is saved. Then they are repeated as often, for new leaders. */
const REPORT_MS = 1000

export class ProgressPacing {
  #fullDeletionMs = 0
  #finishedCount = 0
  #changedMs = 0
  #reportedMs = 0

  /** The fewest finished jobs of a partition that are deleted in this round. */
  deletedCountMin(recordCountMax: number, nowMs: number): number {
    if (nowMs < this.#fullDeletionMs) return Math.max(1, recordCountMax * DELETION_FRACTION)
    this.#fullDeletionMs = nowMs + DELETION_INTERVAL_MS
    return 1
  }

  /** Both lists are by partition. */
  isReportDue(finishedCounts: readonly number[], deletedEnds: readonly number[], nowMs: number): boolean {
    const finishedCount = finishedCounts.reduce((sum, count) => sum + count, 0)
    if (finishedCount !== this.#finishedCount) this.#changedMs = nowMs
    this.#finishedCount = finishedCount
    if (finishedCounts.every((count, partition) => count <= (deletedEnds[partition] ?? 0))) return false
    if (nowMs - this.#changedMs > REPORT_MS && nowMs - this.#reportedMs < REPORT_MS) return false
    this.#reportedMs = nowMs
    return true
  }
}
