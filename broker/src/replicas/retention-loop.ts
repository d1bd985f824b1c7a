/** Periodically applies retention to all partitions, one partition at a time. Two runs never overlap. */
import type { Partition } from '../partition/partition.ts'
import type { Clock } from '../runtime/clock.ts'
import { LoopSlices } from '../runtime/loop-slices.ts'

export class RetentionLoop {
  readonly #partitions: () => Iterable<Partition>
  readonly #leaderLogStartOf: (partition: Partition) => Promise<number>
  readonly #finishedJobsEndOf: (partition: Partition, wantedEnd: number) => Promise<number>
  readonly #cancelTimer: () => void
  #running: Promise<void> | null = null
  #isStopped = false

  /**
   * @param intervalMs the time between the starts of two runs; a longer run delays the next.
   * @param leaderLogStartOf returns the log start of the partition's leader; see `logStartAfterRetention` in
   * log/retention.ts.
   * @param finishedJobsEndOf returns the offset, at most `wantedEnd`, below which all queue jobs of the partition are
   * finished; see partition/unfinished-jobs.ts.
   */
  constructor(
    partitions: () => Iterable<Partition>,
    clock: Clock,
    intervalMs: number,
    leaderLogStartOf: (partition: Partition) => Promise<number> = async () => 0,
    finishedJobsEndOf: (partition: Partition, wantedEnd: number) => Promise<number> = async () => 0,
  ) {
    this.#partitions = partitions
    this.#leaderLogStartOf = leaderLogStartOf
    this.#finishedJobsEndOf = finishedJobsEndOf
    this.#cancelTimer = clock.every(intervalMs, () => this.start())
  }

  /** Starts a run unless one is running. */
  start(): void {
    this.#running ??= this.run().finally(() => {
      this.#running = null
    })
  }

  async run(): Promise<void> {
    const slices = new LoopSlices()
    for (const partition of [...this.#partitions()]) {
      const turn = slices.take()
      if (turn !== null) await turn
      if (this.#isStopped) return
      await partition.enforceRetention(
        () => this.#leaderLogStartOf(partition),
        (wantedEnd) => this.#finishedJobsEndOf(partition, wantedEnd),
      )
    }
  }

  /** Stops the timer and waits for the current run to end. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelTimer()
    await this.#running
  }
}
