/**
 * Runs tasks with the same key sequentially, in the order added, and tasks with different keys concurrently. The caller
 * limits the number of queued tasks with `waitForCapacity`.
 */
import { ChangeSignal } from '../../change-signal.ts'

interface KeyQueue<T> {
  readonly key: string | null
  readonly waiting: T[]
}

export class KeyedTasks<T> {
  readonly #concurrency: number
  readonly #runTask: (task: T) => Promise<void>
  readonly #byKey = new Map<string, KeyQueue<T>>()
  /** The queues of keys that have no running task, in the order in which they may start one. */
  readonly #ready: KeyQueue<T>[] = []
  #activeCount = 0
  #unfinishedCount = 0
  readonly #changed = new ChangeSignal()

  /**
   * @param concurrency the maximum number of tasks that run at a time.
   * @param work runs a task; must not reject.
   */
  constructor(concurrency: number, work: (task: T) => Promise<void>) {
    this.#concurrency = concurrency
    this.#runTask = work
  }

  /** @param key null = the task need not wait for any other. */
  add(key: string | null, task: T): void {
    this.#unfinishedCount++
    const queue = key === null ? undefined : this.#byKey.get(key)
    if (queue !== undefined) {
      queue.waiting.push(task)
      return
    }
    const added: KeyQueue<T> = { key, waiting: [task] }
    if (key !== null) this.#byKey.set(key, added)
    this.#ready.push(added)
    this.#startReady()
  }

  /** Removes and returns the matching tasks that have not started. */
  remove(predicate: (task: T) => boolean): T[] {
    const dropped: T[] = []
    for (const queue of new Set([...this.#byKey.values(), ...this.#ready])) {
      const kept = queue.waiting.filter((task) => {
        if (!predicate(task)) return true
        dropped.push(task)
        return false
      })
      queue.waiting.splice(0, queue.waiting.length, ...kept)
    }
    this.#unfinishedCount -= dropped.length
    this.#startReady()
    this.#changed.notify()
    return dropped
  }

  /** Resolves when fewer than `limit` tasks are waiting or running. */
  async waitForCapacity(limit: number): Promise<void> {
    while (this.#unfinishedCount >= limit) await this.#changed.wait()
  }

  #startReady(): void {
    while (this.#activeCount < this.#concurrency) {
      const queue = this.#ready.shift()
      if (queue === undefined) return
      const task = queue.waiting.shift()
      if (task === undefined) {
        if (queue.key !== null) this.#byKey.delete(queue.key)
        continue
      }
      this.#activeCount++
      void this.#runTask(task).finally(() => this.#onTaskDone(queue))
    }
  }

  #onTaskDone(queue: KeyQueue<T>): void {
    this.#activeCount--
    this.#unfinishedCount--
    // Move the key to the end of `#ready`, so that a key with many tasks does not delay other keys.
    if (queue.waiting.length > 0) this.#ready.push(queue)
    else if (queue.key !== null) this.#byKey.delete(queue.key)
    this.#startReady()
    this.#changed.notify()
  }
}
