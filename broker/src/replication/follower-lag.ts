/**
 * Measures how long a follower takes to reach the commit positions that its leader reports.
 *
 * It tracks one target at a time: the first reported commit that was beyond the follower's own. A follower under
 * constant load reaches each target within milliseconds, although it is almost always slightly behind its leader.
 */

/**
 * Lag at which a follower stops serving clients. A leader stops regarding the follower as caught up earlier than this,
 * so it does not redirect clients to a follower that would reject them.
 */
export const FOLLOWER_LAG_MS_MAX = 3000

export class FollowerLag {
  #leaderCommit = 0
  #target = 0
  #targetSinceMs = 0

  /** The highest commit position that a leader has reported. */
  get leaderCommit(): number {
    return this.#leaderCommit
  }

  /**
   * Records a commit position that the leader has reported.
   * @param ownCommit the follower's high watermark.
   * @param nowMs monotonic.
   */
  observe(leaderCommit: number, ownCommit: number, nowMs: number): void {
    this.#leaderCommit = Math.max(this.#leaderCommit, leaderCommit)
    if (ownCommit < this.#target) return
    this.#target = this.#leaderCommit
    this.#targetSinceMs = nowMs
  }

  isLagging(ownCommit: number, nowMs: number): boolean {
    return ownCommit < this.#target && nowMs - this.#targetSinceMs > FOLLOWER_LAG_MS_MAX
  }
}
