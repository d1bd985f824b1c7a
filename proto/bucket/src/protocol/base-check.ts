/** Decides whether a leader's log continues the history that the bucket holds. */
import { StratalogError } from '@stratalog/proto'
import type { Manifest } from '../format/manifest.ts'
import { emptyHistory, type HistoryDraft } from './history-draft.ts'
import type { LeaderLog } from './leader-log.ts'

/**
 * Why a leader must not write. `behind`: the bucket lacks records that the leader no longer has either, so another
 * replica should lead. `diverged`: the bucket has records that the log contradicts. `superseded`: a later leader has
 * written a manifest.
 */
export type ConflictReason = 'behind' | 'diverged' | 'superseded'

const HINTS: Readonly<Record<ConflictReason, string>> = {
  behind:
    'Check that all brokers have the same remote.storage.url, and that no objects were removed. To give up the missing records, delete them with `stratalog topic delete-records`.',
  diverged:
    'After a recovery, the bucket may have the only copy of lost records. Export them with `stratalog replay`, then disable and enable remote storage for the topic.',
  superseded:
    'If this persists, another cluster that was started from copies of these data directories uses the bucket.',
}

/**
 * Returns the history to which the leader appends. It is empty if everything in `base` has expired or was deleted.
 * Errors: BUCKET_REQUEST_REJECTED with a {@link ConflictReason} as `conflict` in its metadata.
 * @param base the current manifest; null if there is none.
 */
export function continuedHistory(base: Manifest | null, log: LeaderLog, url: string): HistoryDraft {
  const { localStartOffset, logStartOffset, pointer } = log
  const isStale = pointer !== null && (base === null || base.stamp < pointer.stamp)
  if (base === null || isStale || base.endOffset < localStartOffset) {
    // Remote storage was disabled and enabled again, and this replica has missed the pointer in between.
    const wasDeleted = base?.endOffset === 0 && !isStale
    if (wasDeleted || logStartOffset >= localStartOffset) return emptyHistory(localStartOffset)
    const found = base === null ? 'has no manifest' : `has manifest ${base.stamp}, which ends at ${base.endOffset}`
    const expected = `manifest ${pointer?.stamp} had offsets ${logStartOffset} to ${localStartOffset - 1}`
    throw conflictError('behind', `${url} ${found}, but ${expected}, which are no longer on this broker`)
  }
  const { startOffset, endOffset, endEpoch, entries, bytes, objectCount } = base
  if (endOffset > log.logEndOffset) {
    throw conflictError('diverged', `${url} has offsets up to ${endOffset}, but the log ends at ${log.logEndOffset}`)
  }
  const epoch = endOffset === 0 ? 0 : log.epochAt(endOffset - 1)
  if (epoch !== 0 && endEpoch !== 0 && epoch !== endEpoch) {
    const message = `${url} has leader epoch ${endEpoch} at offset ${endOffset - 1}, but the log has epoch ${epoch}`
    throw conflictError('diverged', message)
  }
  return { startOffset, endOffset, entries, bytes, objectCount }
}

export function conflictError(conflict: ConflictReason, message: string): StratalogError {
  return new StratalogError('BUCKET_REQUEST_REJECTED', message, { hint: HINTS[conflict], metadata: { conflict } })
}
