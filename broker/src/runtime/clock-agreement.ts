/**
 * Derives the cluster's time from the brokers' clocks, so that one wrong clock expires nothing.
 *
 * A clock is given as its *origin*: the date that it shows, minus this process's monotonic time. An origin stays
 * constant while time passes, and changes when the clock is set.
 *
 * The time is a range. Data expires by its earliest end and is dated by its latest end, so doubt only delays expiry.
 * The ends differ only while the clocks have not agreed since the start. An end moves only when a majority of the
 * clocks, and at least two, have contradicted it for a while. Until then the monotonic clock carries it forward.
 */

/** The origins between which the true time lies. */
interface Range {
  readonly earliestMs: number
  readonly latestMs: number
}

/** A broker's own clock is used as it is while it is this close to the cluster's time. */
export const CLOCK_TOLERANCE_MS = 1000
/** How long a majority must contradict the time. This outlasts the staleness of readings, which may pair two faults. */
const MAJORITY_SETTLE_MS = 4000
/** How long the clock of a sole broker must contradict the time. Only persistence tells a suspension from a fault. */
export const SOLE_SETTLE_MS = 20_000
/** A sole broker trusts its clock at once if it shows a downtime of at most this length. */
const PLAUSIBLE_DOWNTIME_MS = 3_600_000

const UNBOUNDED: Range = { earliestMs: Number.NEGATIVE_INFINITY, latestMs: Number.POSITIVE_INFINITY }

export class ClockAgreement {
  #time: Range
  /** Whether the time derives from at least two clocks. */
  #isShared = false
  /** The latest observations, oldest first. The first one is the newest that is older than the settling time. */
  #observations: { readonly atMs: number; readonly range: Range }[] = []
  /** Clamping the own clock to this range gives the time that most reachable clocks have reached. */
  #reachedByPeers = UNBOUNDED
  readonly #storedMs: number | null

  /** @param storedMs the origin of a clock that had stopped at the last stored expiry time; null if there is none. */
  constructor(ownMs: number, storedMs: number | null) {
    this.#storedMs = storedMs
    this.#time = { earliestMs: Math.min(ownMs, storedMs ?? 0), latestMs: Math.max(ownMs, storedMs ?? 0) }
  }

  /**
   * Takes the current clocks of a cluster with several brokers.
   * @param atMs monotonic time.
   * @param peersMs the clocks of the brokers that can be reached.
   */
  observeCluster(atMs: number, ownMs: number, peersMs: readonly number[]): void {
    const majority = Math.floor((peersMs.length + 1) / 2) + 1
    const peers = peersMs.toSorted((a, b) => b - a)
    this.#reachedByPeers = {
      earliestMs: peers[majority - 1] ?? UNBOUNDED.earliestMs,
      latestMs: peers[majority - 2] ?? UNBOUNDED.latestMs,
    }
    if (peers.length === 0) return
    const clocks = [ownMs, ...peers].sort((a, b) => b - a)
    const range = { earliestMs: clocks[majority - 1]!, latestMs: clocks.at(-majority)! }
    if (!this.#isShared) {
      this.#isShared = true
      this.#observations = []
      this.#time = range
    }
    this.#observe(atMs, range, MAJORITY_SETTLE_MS)
  }

  /** Takes the current clock of a cluster's only broker. */
  observeSole(atMs: number, ownMs: number): void {
    this.#reachedByPeers = UNBOUNDED
    this.#isShared = false
    if (this.#observations.length === 0) {
      const isPlausible = ownMs - (this.#storedMs ?? ownMs) <= PLAUSIBLE_DOWNTIME_MS
      if (isPlausible) this.#time = { ...this.#time, earliestMs: ownMs }
      this.#observations.push({ atMs, range: this.#time })
    }
    this.#observe(atMs, { earliestMs: ownMs, latestMs: ownMs }, SOLE_SETTLE_MS)
  }

  /** The origin of the time by which data expires. */
  expiryMs(ownMs: number): number {
    return preferOwn(ownMs, this.#time.earliestMs)
  }

  /**
   * The origin of the time with which data is dated. It follows the reachable clocks forward without delay, because
   * the monotonic clock is paused while a host is suspended.
   */
  dateMs(ownMs: number): number {
    return preferOwn(ownMs, Math.max(this.#time.latestMs, clamp(ownMs, this.#reachedByPeers)))
  }

  /** How far a clock is ahead of the cluster's time; negative if it is behind. */
  errorOf(clockMs: number): number {
    return clockMs - clamp(clockMs, this.#time)
  }

  #observe(atMs: number, range: Range, settleMs: number): void {
    const observations = this.#observations
    observations.push({ atMs, range })
    while (observations.length > 1 && observations[1]!.atMs <= atMs - settleMs) observations.shift()
    const possible = {
      earliestMs: Math.min(...observations.map((each) => each.range.earliestMs)),
      latestMs: Math.max(...observations.map((each) => each.range.latestMs)),
    }
    this.#time = { earliestMs: clamp(this.#time.earliestMs, possible), latestMs: clamp(this.#time.latestMs, possible) }
  }
}

function clamp(ms: number, { earliestMs, latestMs }: Range): number {
  return Math.min(latestMs, Math.max(earliestMs, ms))
}

function preferOwn(ownMs: number, agreedMs: number): number {
  return Math.abs(ownMs - agreedMs) <= CLOCK_TOLERANCE_MS ? ownMs : agreedMs
}
