/**
 * Checks that the simulated queue is fair:
 * - In one dispatch round, every waiting worker gets a job before any worker gets a second one.
 * - No priority waits for more than a dozen jobs of other priorities. Each partition is one priority.
 */
import assert from 'node:assert/strict'
import type { Delivery } from '../queue-types.ts'
import type { Worker } from '../waiting-workers.ts'
import type { Coordinator, SimJobs } from './sim-jobs.ts'

/** Maximum number of jobs of other priorities between two jobs of one priority. */
const OVERTAKEN_COUNT_MAX = 11

interface PriorityState {
  /** How many jobs of other priorities were delivered since this priority was last served. */
  overtakenCount: number
  /** The offset of its first undelivered job at the last check. */
  nextOffset: number
}

export class SimFairness {
  readonly #jobs: SimJobs
  /** By partition. */
  readonly #priorities: readonly PriorityState[]
  /** The number of jobs that each worker received in the current round. */
  readonly #roundDeliveryCounts = new Map<Worker, number>()
  /** The number of jobs that were delivered for the first time since priorities were last checked. */
  #firstDeliveryCount = 0

  constructor(jobs: SimJobs, partitionCount: number) {
    this.#jobs = jobs
    this.#priorities = Array.from({ length: partitionCount }, () => ({ overtakenCount: 0, nextOffset: 0 }))
  }

  beginRound(): void {
    this.#roundDeliveryCounts.clear()
  }

  onDelivered(worker: Worker, deliveries: readonly Delivery[]): void {
    this.#roundDeliveryCounts.set(worker, (this.#roundDeliveryCounts.get(worker) ?? 0) + deliveries.length)
    for (const { partition, offset } of deliveries) {
      if (offset >= this.#priorities[partition]!.nextOffset) this.#firstDeliveryCount++
    }
  }

  failOver(): void {
    for (const priority of this.#priorities) priority.overtakenCount = 0
  }

  /** Checks that none of these workers was passed over in the current round. */
  checkWorkers(workers: readonly Worker[]): void {
    const largestCount = Math.max(0, ...this.#roundDeliveryCounts.values())
    for (const worker of workers) {
      if (worker.claim.count === 0 || this.#roundDeliveryCounts.has(worker)) continue
      assert.ok(largestCount < 2, `one worker received ${largestCount} jobs while another was waiting for its first`)
    }
  }

  /** Checks that no priority is starved by the jobs delivered since the last check. */
  checkPriorities(coordinator: Coordinator, nowMs: number): void {
    const deliveredCount = this.#firstDeliveryCount
    this.#firstDeliveryCount = 0
    const blocked = this.#jobs.blockedPartitions(coordinator, nowMs)
    for (const [partition, { nextOffset }] of coordinator.ledgers.entries()) {
      const priority = this.#priorities[partition]!
      const isWaiting = (this.#jobs.inPartition(partition).at(-1)?.offset ?? -1) >= nextOffset
      const isOvertaken =
        isWaiting && !coordinator.dispatch.awaitsRead && !blocked.has(partition) && nextOffset === priority.nextOffset
      priority.overtakenCount = isOvertaken ? priority.overtakenCount + deliveredCount : 0
      priority.nextOffset = nextOffset
      assert.ok(priority.overtakenCount <= OVERTAKEN_COUNT_MAX, `jobs of priority ${partition} are starved`)
    }
  }
}
