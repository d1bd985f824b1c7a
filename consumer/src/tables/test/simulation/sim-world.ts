/** The virtual time and randomness of a simulation, and processes that can be paused and killed. */
import { setImmediate } from 'node:timers/promises'
import { Random, Timeline } from '@stratalog/broker/simulation'

/** The error's name is that of the invariant. */
export function check(isTrue: boolean, invariant: string, describe: () => string): asserts isTrue {
  if (!isTrue) throw Object.assign(new Error(`${invariant}: ${describe()}`), { name: invariant })
}

export class SimWorld {
  readonly random: Random
  hasFaults = true
  readonly #timeline = new Timeline()
  readonly #failures: unknown[] = []

  constructor(seed: number) {
    this.random = new Random(seed)
  }

  get nowMs(): number {
    return this.#timeline.now
  }

  /** True with the given probability while faults are injected. */
  isFault(probability: number): boolean {
    return this.hasFaults && this.random.chance(probability)
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#timeline.after(delayMs, resolve))
  }

  /** Fails the run after the current event, so that the code under test cannot catch the error. */
  fail(error: unknown): void {
    this.#failures.push(error)
  }

  /** Starts a task whose rejection fails the run. */
  spawn(task: () => Promise<unknown>): void {
    task().catch((error: unknown) => this.fail(error))
  }

  /** Runs events until the condition holds or none is left. All promises settle between two events. */
  async runUntil(isDone: () => boolean): Promise<void> {
    do {
      await setImmediate()
      if (this.#failures.length > 0) throw this.#failures[0]
    } while (!isDone() && this.#timeline.step())
  }

  readonly randomId: () => string = (): string => {
    const word = (): string => (this.random.below(2 ** 32) + 2 ** 32).toString(16).slice(1)
    return word() + word() + word()
  }
}

export class SimProcess {
  isAlive = true
  resumesAtMs = 0
  clockOffsetMs = 0
  /** Whether so many versions were committed during one of its listings that the listing may have missed the head. */
  hasOvertakenListing = false
  /** The content of the metadata files that it has tried to create. */
  readonly sentVersions: Set<string> = new Set()
  readonly #world: SimWorld

  constructor(world: SimWorld) {
    this.#world = world
  }

  /** Completes late if the process is paused, and never if it is killed. */
  async sleep(delayMs: number): Promise<void> {
    const world = this.#world
    await world.sleep(delayMs)
    while (world.nowMs < this.resumesAtMs) await world.sleep(this.resumesAtMs - world.nowMs)
    if (!this.isAlive) await new Promise(() => {})
  }
}
