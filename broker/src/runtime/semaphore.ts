/** Limits how many asynchronous tasks run concurrently: N for a Semaphore, one for a SerialQueue. */
import type { Clock } from './clock.ts'
import type { Histogram } from './histogram.ts'

export interface TaskTimes {
  readonly clock: Pick<Clock, 'monotonicMs'>
  /** Records the duration of each task in seconds, excluding its time in the queue. */
  readonly times: Histogram
}

export class Semaphore {
  readonly #waiting: Array<() => void> = []
  readonly #taskTimes: TaskTimes | null
  #freePermits: number
  /** Tasks started so far. */
  runCount = 0

  /** @param count the number of permits, at least 1. */
  constructor(count: number, taskTimes: TaskTimes | null = null) {
    this.#freePermits = count
    this.#taskTimes = taskTimes
  }

  /** Task durations; null if they are not measured. */
  get times(): Histogram | null {
    return this.#taskTimes?.times ?? null
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#freePermits > 0) this.#freePermits--
    else await new Promise<void>((resolve) => this.#waiting.push(resolve))
    const startMs = this.#begin()
    try {
      return await task()
    } finally {
      this.#end(startMs)
      // The permit passes directly to the next waiter, so that a new task cannot overtake it.
      const next = this.#waiting.shift()
      if (next === undefined) this.#freePermits++
      else next()
    }
  }

  /** Runs the task at once, without a permit, and counts it like the others. */
  async measure(task: () => Promise<void>): Promise<void> {
    const startMs = this.#begin()
    await task()
    this.#end(startMs)
  }

  #begin(): number {
    this.runCount++
    return this.#taskTimes?.clock.monotonicMs() ?? 0
  }

  #end(startMs: number): void {
    this.#taskTimes?.times.observe((this.#taskTimes.clock.monotonicMs() - startMs) / 1000)
  }
}

/** Runs asynchronous tasks one after another. A failed task does not stop later ones. */
export class SerialQueue {
  /** Resolves when the most recently added task has settled; null before the first task. */
  #last: Promise<unknown> | null = null

  /** Runs `task` after all earlier tasks, and settles as it does. */
  run<T>(task: () => Promise<T>): Promise<T> {
    const result = (this.#last ?? Promise.resolve()).then(task)
    this.#last = result.catch(() => undefined)
    return result
  }

  /** Resolves when the tasks that were queued so far have ended. */
  idle(): Promise<unknown> {
    return this.#last ?? Promise.resolve()
  }
}
