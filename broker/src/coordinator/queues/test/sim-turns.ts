/**
 * Checks the fair order of a simulated queue:
 * - Workers hold no more jobs of a key than its concurrency allows.
 * - No period has more deliveries of a key than its rate limit allows, also across a failover.
 * - While a key within its limits waits in a partition, no other key is served twice there.
 */
import { invariant } from '@stratalog/proto'
import type { KeyLimits } from '../queue-types.ts'
import { type Coordinator, nameOf, type SimJob, type SimJobs } from './sim-jobs.ts'

export class SimTurns {
  readonly #jobs: SimJobs
  readonly #limits: KeyLimits
  /** By key. */
  readonly #deliveryTimesMs = new Map<string, number[]>()
  /** For each waiting strand, the strands of its partition that were served since it has been waiting. */
  #overtakers = new Map<string, string[]>()
  #delivered: SimJob[] = []
  /** When the last coordinator failed. */
  failoverMs: number = Number.NEGATIVE_INFINITY

  constructor(jobs: SimJobs, limits: KeyLimits) {
    this.#jobs = jobs
    this.#limits = limits
  }

  failOver(nowMs: number): void {
    this.failoverMs = nowMs
    this.#overtakers.clear()
  }

  onDelivered(job: SimJob, nowMs: number): void {
    const { concurrency, rateLimit } = this.#limits
    const { key } = job.content
    this.#delivered.push(job)
    if (key === null) return
    invariant(this.#heldCount(key) <= concurrency, () => `job ${nameOf(job)} exceeds the concurrency of its key`)
    if (rateLimit === null) return
    this.#deliveryTimesMs.set(String(key), [...(this.#deliveryTimesMs.get(String(key)) ?? []), nowMs])
    const count = this.#countSince(key, nowMs - rateLimit.periodMs)
    invariant(count <= rateLimit.max, () => `job ${nameOf(job)} exceeds the rate limit of its key`)
  }

  /** Whether the job may have to wait for the limits of its key. */
  isLimited({ content: { key } }: SimJob, nowMs: number): boolean {
    const { concurrency, rateLimit } = this.#limits
    if (rateLimit !== null && nowMs < this.failoverMs + rateLimit.periodMs) return true
    if (key === null) return false
    // The limiter is a little stricter than its limit.
    const isOverRate = rateLimit !== null && this.#countSince(key, nowMs - 1.05 * rateLimit.periodMs) >= rateLimit.max
    return isOverRate || this.#heldCount(key) >= concurrency
  }

  /**
   * Checks the deliveries of one dispatch round.
   * @param followsTurns false if suspects may have gone first.
   */
  checkTurns({ dispatch, ledgers }: Coordinator, nowMs: number, followsTurns: boolean): void {
    const delivered = this.#delivered.splice(0)
    const before = this.#overtakers
    this.#overtakers = new Map()
    if (!followsTurns || dispatch.largestKeys(0).unreadCount > 0) return
    for (const job of this.#jobs.all()) {
      const strand = strandOf(job)
      if (this.#overtakers.has(strand) || !ledgers[job.partition]!.surplus.has(job.offset)) continue
      if (
        this.isLimited(job, nowMs) ||
        delivered.some(({ content }) => String(content.key) === String(job.content.key))
      )
        continue
      const served = delivered.filter(({ partition }) => partition === job.partition).map(strandOf)
      const overtakers = before.has(strand) ? [...before.get(strand)!, ...served] : []
      invariant(new Set(overtakers).size === overtakers.length, () => `the key of job ${nameOf(job)} misses its turn`)
      this.#overtakers.set(strand, overtakers)
    }
  }

  #heldCount(key: Buffer): number {
    return this.#jobs.all().filter(({ holder, content }) => holder !== null && content.key?.equals(key)).length
  }

  #countSince(key: Buffer, sinceMs: number): number {
    return this.#deliveryTimesMs.get(String(key))?.filter((atMs) => atMs > sinceMs).length ?? 0
  }
}

function strandOf({ partition, content }: SimJob): string {
  return `${partition}/${content.key}`
}
