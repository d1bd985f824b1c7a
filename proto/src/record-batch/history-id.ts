/**
 * Identifies the *history* within which offsets, epochs, producer ids and schema ids have their meaning. They repeat in
 * another cluster, in a re-created topic and after a recovery.
 *
 * A cluster that is restored from snapshots keeps its identity, so only content reveals that (fingerprint.ts).
 */

/** A part that is absent or empty is unknown, and is not compared. */
export interface HistoryId {
  readonly foundingId?: string | null | undefined
  /** In hexadecimal digits. */
  readonly topicId?: string | undefined
  /** The number of recoveries and promotions: of the metadata log, or of one partition. */
  readonly recoveryCount?: number | undefined
}

/**
 * The amount by which a recovery raises the leader epoch. Lost replicas may have held elections that no survivor has
 * seen, and clients detect a truncation only if no epoch is used twice.
 */
export const RECOVERY_EPOCH_GAP = 100_000

export function recoveryCountAt(leaderEpoch: number): number {
  return Math.floor(leaderEpoch / RECOVERY_EPOCH_GAP)
}

/** Says how the history that was `met` relates to the `known` one. An `older` one has been replaced by a recovery. */
export function compareHistories(known: HistoryId, met: HistoryId): 'same' | 'older' | 'newer' | 'other' {
  const differs = (part: 'foundingId' | 'topicId'): boolean => !!known[part] && !!met[part] && known[part] !== met[part]
  if (differs('foundingId') || differs('topicId')) return 'other'
  const [knownCount, metCount] = [known.recoveryCount, met.recoveryCount]
  if (knownCount === undefined || metCount === undefined || knownCount === metCount) return 'same'
  return metCount < knownCount ? 'older' : 'newer'
}
