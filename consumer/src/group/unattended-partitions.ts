/**
 * Finds a group member's unattended partitions: records are ready, but the application is not reading them. This
 * happens when `run` has failed, the application's loop has exited, or reading never began. In Kafka,
 * `max.poll.interval.ms` covers this case as well as slow handlers.
 *
 * Paused partitions and those that wait for a broker have no ready records, so they never count.
 */

export interface ReadProgress {
  readonly position: number
}

interface Waiting {
  readonly position: number
  readonly sinceMs: number
  isReported: boolean
}

export interface Unattended<Partition> {
  readonly partition: Partition
  /** How long its records have been waiting. */
  readonly forMs: number
}

export class UnattendedPartitions<Partition extends ReadProgress> {
  readonly #limitMs: number
  #waiting = new Map<Partition, Waiting>()

  constructor(limitMs: number) {
    this.#limitMs = limitMs
  }

  /**
   * @param ready partitions with records that a reader could take now; empty while any record is being processed.
   * @returns the partitions that have been ready at the same position for `limitMs`. Each is returned only once.
   */
  check(ready: readonly Partition[], nowMs: number): Unattended<Partition>[] {
    const previousWaiting = this.#waiting
    if (ready.length === 0 && previousWaiting.size === 0) return []
    this.#waiting = new Map()
    const found: Unattended<Partition>[] = []
    for (const partition of ready) {
      const { position } = partition
      const known = previousWaiting.get(partition)
      const waiting = known?.position === position ? known : { position, sinceMs: nowMs, isReported: false }
      this.#waiting.set(partition, waiting)
      const forMs = nowMs - waiting.sinceMs
      if (waiting.isReported || forMs < this.#limitMs) continue
      waiting.isReported = true
      found.push({ partition, forMs })
    }
    return found
  }
}
