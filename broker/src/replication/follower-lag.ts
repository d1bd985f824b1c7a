/**
 * Measures how long a follower takes to reach the commit positions that its leader reports.
 *
 * One reported commit position at a time serves as the target. When the follower has reached it, the leader's latest
 * commit position becomes the next target. A healthy follower under constant load is almost always slightly behind its
 * leader, but it reaches each target within milliseconds, so it does not count as lagging.
 */

/**
 * Lag at which a follower stops serving clients. The leader uses a lower limit to decide whether a follower is caught
 * up, so it does not redirect clients to a follower that would reject them.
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
   * @param followerCommit the follower's high watermark.
   * @param nowMs the time on the monotonic clock.
   */
  observe(leaderCommit: number, followerCommit: number, nowMs: number): void {
    this.#leaderCommit = Math.max(this.#leaderCommit, leaderCommit)
    if (followerCommit < this.#target) return
    this.#target = this.#leaderCommit
    this.#targetSinceMs = nowMs
  }

  isLagging(followerCommit: number, nowMs: number): boolean {
    return followerCommit < this.#target && nowMs - this.#targetSinceMs > FOLLOWER_LAG_MS_MAX
  }
}
