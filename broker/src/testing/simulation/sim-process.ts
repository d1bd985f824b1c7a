/**
 * One lifetime of a broker process. Everything that it does is one of its events, and no event runs after it dies.
 *
 * A paused process runs no events either, and catches up when it resumes.
 */
import type { World } from './world.ts'

/** See the file's header. */
export class SimProcess {
  readonly world: World
  readonly brokerId: number
  readonly #onFailed: (error: Error) => void
  readonly #onDeath = new Set<() => void>()
  #alive = true
  /** Events that wait for the process to resume; null while it runs. */
  #backlog: (() => void)[] | null = null

  /** @param onFailed an error that the process does not survive. */
  constructor(world: World, brokerId: number, onFailed: (error: Error) => void) {
    this.world = world
    this.brokerId = brokerId
    this.#onFailed = onFailed
  }

  get isAlive(): boolean {
    return this.#alive
  }

  get isStalled(): boolean {
    return this.#backlog !== null
  }

  /** Plans an event of this process. Returns what cancels it. */
  after(delayMs: number, run: () => void): () => void {
    let due = true
    this.world.timeline.after(delayMs, () => {
      if (due) this.enter(run)
    })
    return () => {
      due = false
    }
  }

  /** Resolves after that time; never, if the process does not live that long. */
  pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve))
  }

  /** Runs an event in this process now, or when it resumes. */
  enter(run: () => void): void {
    if (!this.#alive) return
    if (this.#backlog !== null) {
      this.#backlog.push(run)
      return
    }
    const { world } = this
    world.current = this
    world.hash.add(this.brokerId)
    world.hash.add(world.now)
    run()
  }

  /** Pauses the process until {@link resume}. */
  stall(): void {
    if (this.#alive) this.#backlog ??= []
  }

  /** Resumes the process and runs the queued events in order. */
  resume(): void {
    const backlog = this.#backlog ?? []
    this.#backlog = null
    for (const run of backlog) this.after(0, run)
  }

  /** Calls back when it dies. Returns how to stop that. */
  onDeath(callback: () => void): () => void {
    this.#onDeath.add(callback)
    return () => this.#onDeath.delete(callback)
  }

  /** Dies of an error. */
  fail(error: Error): void {
    if (this.#alive) this.#onFailed(error)
  }

  /** Dies, without a word. */
  die(): void {
    if (!this.#alive) return
    this.#alive = false
    this.#backlog = null
    for (const callback of this.#onDeath) callback()
  }
}
