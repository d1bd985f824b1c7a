/** Applies retention to all partitions, one after another, at an interval; runs never overlap. */
import type { Partition } from '../partition/partition.ts'
import type { Clock } from '../runtime/clock.ts'

export class RetentionLoop {
  readonly #partitions: () => Iterable<Partition>
  readonly #leaderStart: (partition: Partition) => Promise<number>
  readonly #finishedEnd: (partition: Partition, wantedEnd: number) => Promise<number>
  readonly #cancel: () => void
  #running: Promise<void> | null = null
  #isStopped = false

  /**
   * @param intervalMs the time between the starts of two runs; a longer run delays the next.
   * @param leaderStart returns the log start of the partition's leader; see `retentionStart` in log/retention.ts.
   * @param finishedEnd returns the offset below which all jobs are finished; see partition/unfinished-jobs.ts.
   */
  constructor(
    partitions: () => Iterable<Partition>,
    clock: Clock,
    intervalMs: number,
    leaderStart: (partition: Partition) => Promise<number> = async () => 0,
    finishedEnd: (partition: Partition, wantedEnd: number) => Promise<number> = async () => 0,
  ) {
    this.#partitions = partitions
    this.#leaderStart = leaderStart
    this.#finishedEnd = finishedEnd
    this.#cancel = clock.every(intervalMs, () => this.start())
  }

  /** Starts a run unless one is running. */
  start(): void {
    this.#running ??= this.run().finally(() => {
      this.#running = null
    })
  }

  async run(): Promise<void> {
    for (const partition of [...this.#partitions()]) {
      if (this.#isStopped) return
      await partition.enforceRetention(
        () => this.#leaderStart(partition),
        (wantedEnd) => this.#finishedEnd(partition, wantedEnd),
      )
    }
  }

  /** Stops the timer and waits for the current run to end. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancel()
    await this.#running
  }
}
