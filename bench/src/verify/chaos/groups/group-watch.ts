/**
 * Polls the coordinator for a consumer group's state, records it in the test's history, and detects when the group has
 * settled.
 *
 * A group has settled when it is stable, every member is in it, and every partition has an owner. In addition, each
 * partition must have no lag, or its committed offset must have grown since the wait began.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, type GroupDescription, isStratalogError } from '@stratalog/client'
import type { GroupHistory } from './group-history.ts'

const POLL_INTERVAL_MS = 200
const CALL_TIMEOUT_MS = 2000
const PROBLEMS_MAX = 5

export interface GroupWatchOptions {
  readonly client: Client
  readonly group: string
  readonly memberCount: number
  readonly partitionCount: number
  readonly history: GroupHistory
}

export interface SettleResult {
  readonly isSettled: boolean
  readonly tookMs: number
  /** The problems found by the last poll at which the group had not settled. */
  readonly problems: readonly string[]
}

export class GroupWatch {
  readonly #options: GroupWatchOptions
  readonly #stopping = new AbortController()
  readonly #listeners = new Set<(description: GroupDescription) => void>()
  readonly #running: Promise<void>
  #coordinatorId: number | null = null

  constructor(options: GroupWatchOptions) {
    this.#options = options
    this.#running = this.#run()
  }

  get coordinatorId(): number | null {
    return this.#coordinatorId
  }

  /** Waits until the group has settled, for at most `timeoutMs`. With `requireZeroLag`, every lag must be 0. */
  async waitUntilSettled(timeoutMs: number, requireZeroLag = false): Promise<SettleResult> {
    const startedMs = performance.now()
    let baseline: ReadonlyMap<number, number> | null = null
    let lastProblems: readonly string[] = ['the coordinator does not respond']
    for (;;) {
      const description = await this.#nextDescription(timeoutMs - (performance.now() - startedMs))
      const tookMs = performance.now() - startedMs
      if (description === null) return { isSettled: false, tookMs, problems: lastProblems }
      baseline ??= offsetsOf(description)
      const problems = this.#findProblems(description, requireZeroLag ? null : baseline)
      if (problems.length === 0) return { isSettled: true, tookMs, problems: lastProblems }
      lastProblems = [...problems.slice(0, PROBLEMS_MAX), ...description.reasons.slice(0, PROBLEMS_MAX)]
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#running
  }

  async #run(): Promise<void> {
    const { client, group } = this.#options
    const { signal } = this.#stopping
    while (!signal.aborted) {
      try {
        this.#record(await client.admin.describeGroup(group, { timeoutMs: CALL_TIMEOUT_MS, signal }))
      } catch (error) {
        // The request fails while brokers are down, and before the first member has joined.
        if (!isStratalogError(error)) throw error
      }
      await sleep(POLL_INTERVAL_MS)
    }
  }

  #record(description: GroupDescription): void {
    const { state, groupEpoch, members, partitions, coordinator } = description
    this.#coordinatorId = coordinator?.brokerId ?? this.#coordinatorId
    this.#options.history.append({
      kind: 'seen',
      state,
      groupEpoch,
      owned: members.map(({ memberId, assigned, revoking }) => {
        return [memberId, [...new Set([...assigned, ...revoking].map(({ partition }) => partition))]]
      }),
      offsets: partitions.flatMap(({ partition, committedOffset }) => {
        return committedOffset === null ? [] : [[partition, committedOffset] as const]
      }),
    })
    for (const listener of this.#listeners) listener(description)
  }

  #nextDescription(timeoutMs: number): Promise<GroupDescription | null> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => done(null), Math.max(0, timeoutMs))
      const done = (description: GroupDescription | null): void => {
        clearTimeout(timer)
        this.#listeners.delete(done)
        resolve(description)
      }
      this.#listeners.add(done)
    })
  }

  #findProblems(description: GroupDescription, baseline: ReadonlyMap<number, number> | null): string[] {
    const { memberCount, partitionCount } = this.#options
    const { state, members, partitions } = description
    const problems: string[] = []
    if (state !== 'stable') problems.push(`the group is ${state}`)
    if (members.length !== memberCount) problems.push(`${members.length} members of ${memberCount}`)
    if (partitions.length !== partitionCount) problems.push(`${partitions.length} partitions of ${partitionCount}`)
    for (const { partition, ownerMemberId, committedOffset, lagRecords } of partitions) {
      if (ownerMemberId === null) problems.push(`partition ${partition} has no owner`)
      if (lagRecords === 0) continue
      const hasMoved = baseline !== null && (committedOffset ?? -1) > (baseline.get(partition) ?? -1)
      if (!hasMoved) problems.push(`partition ${partition} is stalled at ${committedOffset}, lag ${lagRecords}`)
    }
    return problems
  }
}

function offsetsOf({ partitions }: GroupDescription): Map<number, number> {
  return new Map(partitions.map(({ partition, committedOffset }) => [partition, committedOffset ?? -1]))
}
