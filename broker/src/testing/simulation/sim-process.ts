/**
 * A simulated broker process, from its start to its death. All of its code runs in simulation events that it owns.
 *
 * Events of a dead process never run. Events of a paused process are queued, and run when it resumes.
 */
import type { World } from './world.ts'

/** A simulated broker process. */
export class SimProcess {
  readonly world: World
  readonly brokerId: number
  readonly #onFailed: (error: Error) => void
  readonly #deathListeners = new Set<() => void>()
  /** The deferred tasks that have not run, oldest first. */
  readonly #deferred: (() => void)[] = []
  readonly #roundInterruptions: (() => void)[] = []
  #alive = true
  /** Events that wait for the process to resume; null while it runs. */
  #backlog: (() => void)[] | null = null

  /** @param onFailed called with an error that kills the process */
  constructor(world: World, brokerId: number, onFailed: (error: Error) => void) {
    this.world = world
    this.brokerId = brokerId
    this.#onFailed = onFailed
  }

  get isAlive(): boolean {
    return this.#alive
  }

  get isPaused(): boolean {
    return this.#backlog !== null
  }

  /** Schedules an event of this process. Returns a function that cancels it. */
  after(delayMs: number, run: () => void): () => void {
    let isActive = true
    this.world.timeline.after(delayMs, () => {
      if (isActive) this.runEvent(run)
    })
    return () => {
      isActive = false
    }
  }

  /** Whether only the first half of a round has run. The commit loop defers both at once, and nothing else defers. */
  get isWithinRound(): boolean {
    return this.#deferred.length === 1
  }

  /** Like `setImmediate`: each task is an event of its own, and they run in order, whatever their delays. */
  defer(delayMs: number, task: () => void): void {
    this.#deferred.push(task)
    this.after(delayMs, () => {
      if (this.isWithinRound) this.#roundInterruptions.shift()?.()
      if (this.#alive) this.#deferred.shift()!()
    })
  }

  /** Calls `interrupt` between the halves of a round, unless the process dies first. */
  interruptRound(interrupt: () => void): void {
    this.#roundInterruptions.push(interrupt)
  }

  /** Resolves after `delayMs`, or never if the process dies first. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve))
  }

  /**
   * Runs an event in this process now, or when it resumes.
   * @param overtakes whether it runs before the events that are already queued.
   */
  runEvent(run: () => void, overtakes = false): void {
    if (!this.#alive) return
    if (this.#backlog !== null) {
      if (overtakes) this.#backlog.unshift(run)
      else this.#backlog.push(run)
      return
    }
    const { world } = this
    world.current = this
    world.hash.add(this.brokerId)
    world.hash.add(world.now)
    run()
  }

  /** Pauses the process until {@link resume}. */
  pause(): void {
    if (this.#alive) this.#backlog ??= []
  }

  /** Resumes the process and runs the queued events in order. */
  resume(): void {
    const backlog = this.#backlog ?? []
    this.#backlog = null
    for (const run of backlog) this.after(0, run)
  }

  /** Registers a callback for the process's death. Returns a function that unregisters it. */
  onDeath(callback: () => void): () => void {
    this.#deathListeners.add(callback)
    return () => this.#deathListeners.delete(callback)
  }

  /** Reports a fatal error of the process. */
  fail(error: Error): void {
    if (this.#alive) this.#onFailed(error)
  }

  /** Ends the process immediately. Its pending events never run. */
  die(): void {
    if (!this.#alive) return
    this.#alive = false
    this.#backlog = null
    for (const callback of this.#deathListeners) callback()
  }
}
