/** Measures how long partitions were not read when their owner changed. */
import type { Ownership } from './ownership.ts'

/**
 * How a partition changed owner, and the interval that is measured:
 *
 * - `released`: from `revoked` at one member to `assigned` at another.
 * - `returned`: from `revoked` to `assigned` at the same member, after its restart.
 * - `taken-over`: from the last record of a dead, silent or fenced member to `assigned` at the next owner.
 */
export type HandOverKind = 'released' | 'returned' | 'taken-over'

export interface HandOver {
  readonly kind: HandOverKind
  readonly tookMs: number
}

/**
 * Returns the hand-overs of one partition.
 *
 * @param owners the partition's successive owners
 * @param pausesOf returns the intervals, in ms, in which a member process was paused. `source` is the process's name.
 */
export function handOversOf(
  owners: readonly Ownership[],
  pausesOf: (source: string) => readonly (readonly [number, number])[],
): HandOver[] {
  return owners.slice(1).map((owner, index) => {
    const previous = owners[index]!
    const { sinceMs } = owner
    if (previous.endReason !== 'revoked') {
      // Records that a paused member processes after it is resumed do not count as progress of the group.
      const pause = pausesOf(previous.source).find(([fromMs, toMs]) => fromMs < sinceMs && sinceMs <= toMs)
      const fromMs = Math.min(previous.lastProgressMs, pause?.[0] ?? Number.POSITIVE_INFINITY)
      return { kind: 'taken-over', tookMs: Math.max(0, sinceMs - fromMs) }
    }
    const isSameMember = memberOf(previous.source) === memberOf(owner.source)
    // A fenced member may report the release after the new assignment, which counts as 0 ms.
    return { kind: isSameMember ? 'returned' : 'released', tookMs: Math.max(0, sinceMs - previous.untilMs) }
  })
}

/** Returns the member's name from a source name such as `member-1.3`, whose suffix counts the process starts. */
function memberOf(source: string): string {
  return source.slice(0, source.lastIndexOf('.'))
}
