/**
 * Notifies watchers of changes to parts of the cluster state, so that they can fetch those again. Each part is reported
 * at most once per second.
 *
 * Connections, leaders and metadata emit change events. Groups and health problems do not, so they are polled every
 * five seconds while there are watchers. One poll serves all watchers.
 */

import { isStratalogError } from '@stratalog/proto'
import type { GroupProgress } from '../groups/group-progress.ts'
import type { ServiceContext } from '../service-context.ts'
import type { Problem } from './problem.ts'

export const CHANGED_PARTS = ['topics', 'groups', 'brokers', 'problems'] as const
export type ChangedPart = (typeof CHANGED_PARTS)[number]

export interface ChangeWatchOptions extends ServiceContext {
  readonly groups: () => Promise<readonly GroupProgress[]>
  readonly problems: () => Promise<readonly Problem[]>
}

type Listener = (parts: readonly ChangedPart[]) => void

const NOTIFY_INTERVAL_MS = 1000
const POLL_EVERY_TICKS = 5

export class ChangeWatch {
  readonly #options: ChangeWatchOptions
  readonly #listeners = new Set<Listener>()
  /** The last observed state of each part. */
  readonly #seen = new Map<ChangedPart, unknown>()
  #stop: (() => void) | null = null
  #hasChanged = false
  #isPolling = false
  #ticks = 0

  constructor(options: ChangeWatchOptions) {
    this.#options = options
  }

  /** @returns a function that stops watching. */
  watch(listener: Listener): () => void {
    this.#listeners.add(listener)
    if (this.#stop === null) this.#start()
    return () => {
      this.#listeners.delete(listener)
      if (this.#listeners.size === 0) this.#end()
    }
  }

  #start(): void {
    const { clock, cluster } = this.#options
    const stopTicking = clock.every(NOTIFY_INTERVAL_MS, () => this.#tick())
    const stopListening = cluster.onChange(() => {
      this.#hasChanged = true
    })
    this.#stop = () => {
      stopTicking()
      stopListening()
    }
    this.#detectLocalChanges()
    void this.#poll()
  }

  #end(): void {
    this.#stop?.()
    this.#stop = null
    this.#seen.clear()
  }

  #tick(): void {
    this.#ticks++
    if (this.#hasChanged) {
      this.#hasChanged = false
      this.#notify(this.#detectLocalChanges())
      // Check for problems immediately when a broker is lost.
      void this.#poll()
    } else if (this.#ticks % POLL_EVERY_TICKS === 0) {
      void this.#poll()
    }
  }

  /** Finds the changes that can be detected locally, without peer requests. */
  #detectLocalChanges(): ChangedPart[] {
    const { image, cluster } = this.#options
    const { topicsByName } = image()
    const brokers = JSON.stringify([cluster.controllerId(), ...cluster.liveness()])
    return [...this.#recordIfChanged('topics', topicsByName), ...this.#recordIfChanged('brokers', brokers)]
  }

  async #poll(): Promise<void> {
    if (this.#isPolling) return
    this.#isPolling = true
    try {
      const { groups, problems } = this.#options
      const [allGroups, allProblems] = await Promise.all([groups(), problems()])
      if (this.#stop === null) return
      const groupSummaries = allGroups.map(({ groupId, state, memberCount, stalls }) => {
        return [groupId, state, memberCount, stalls.map(({ offset }) => offset)]
      })
      // Ignore the problems' messages, because the counts and times in them change constantly.
      const problemSummaries = allProblems.map(({ kind, consequence, place }) => [kind, consequence, place])
      const changedParts = [
        ...this.#recordIfChanged('groups', JSON.stringify(groupSummaries)),
        ...this.#recordIfChanged('problems', JSON.stringify(problemSummaries)),
      ]
      this.#notify(changedParts)
    } catch (error) {
      // The brokers are not responding; the next poll retries.
      if (!isStratalogError(error)) throw error
    } finally {
      this.#isPolling = false
    }
  }

  /** Stores the part's state. Returns `[part]` if it differs from the previously stored state, and otherwise `[]`. */
  #recordIfChanged(part: ChangedPart, state: unknown): ChangedPart[] {
    const isFirst = !this.#seen.has(part)
    const isSame = this.#seen.get(part) === state
    this.#seen.set(part, state)
    return isFirst || isSame ? [] : [part]
  }

  #notify(parts: readonly ChangedPart[]): void {
    if (parts.length > 0) for (const listener of this.#listeners) listener(parts)
  }
}
