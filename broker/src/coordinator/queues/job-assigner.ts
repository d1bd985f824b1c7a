/**
 * Matches waiting workers with jobs. Jobs suspected of crashing a worker go first (crash-isolation.ts), then other
 * redeliveries, then new jobs. A claim is a worker's pending request for jobs.
 *
 * If the workers have capacity for more jobs than are available, the jobs are divided evenly. This spreads slow jobs
 * across the workers.
 */

import type { Backlog } from './backlog.ts'
import type { CrashIsolation } from './crash-isolation.ts'
import type { FairSelection } from './fair-selection.ts'
import type { JobPolicy } from './job-policy.ts'
import type { JobTransitions } from './job-transitions.ts'
import type { KeyTurns } from './key-turns.ts'
import type { KeyedJobs } from './keyed-jobs.ts'
import type { KeyedSelection } from './keyed-selection.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { Delivery, GroupControls, JobContent } from './queue-types.ts'
import { RateLimiter } from './rate-limiter.ts'
import type { Redeliveries } from './redeliveries.ts'
import type { RestoredJobs } from './restored-jobs.ts'
import { countedAttempts } from './stored-job.ts'
import type { UnsentDeliveries } from './unsent-deliveries.ts'
import { type Claim, includesPartition, type TrackedJob, WaitingWorkers, type Worker } from './waiting-workers.ts'

interface JobSupply {
  /**
   * Whether every job that `availableCount` counts can be delivered. It is false if per-key ordering, bindings (job
   * filters) or a rate limit may block some of them. Jobs are then assigned round-robin.
   */
  readonly isCountExact: boolean
  availableCount(partitions: Claim['partitions']): number
  /** Takes the next job for the claim; null if none is available. */
  next(claim: Claim): Delivery | null
}

export interface JobAssignerOptions {
  /** The unfinished jobs that were delivered, or that wait for earlier jobs of their key. */
  readonly open: OpenJobs
  readonly policy: JobPolicy
  readonly backlog: Backlog
  readonly restored: RestoredJobs
  readonly transitions: JobTransitions
  readonly redeliveries: Redeliveries
  readonly isolation: CrashIsolation
  /** Null unless the queue is ordered by key. */
  readonly keyed: KeyedJobs | null
  /** Null unless the queue has fair order. */
  readonly turns: KeyTurns | null
  /** Null if jobs are delivered as they arrive. */
  readonly selection: KeyedSelection | FairSelection | null
  /** Null unless deliveries are saved before they are sent. */
  readonly unsent: UnsentDeliveries | null
}

export class JobAssigner {
  readonly waitingWorkers: WaitingWorkers = new WaitingWorkers()
  readonly #options: JobAssignerOptions
  /** Prefetch claims, which are served only when no other claim is waiting. */
  readonly #prefetchingWorkers = new WaitingWorkers()
  #isPaused = false
  #limiter: RateLimiter | null = null
  #nextDeadlineMs = Number.POSITIVE_INFINITY

  constructor(options: JobAssignerOptions) {
    this.#options = options
  }

  /** The time at which the rate limit or crash isolation next allows a delivery; Infinity if neither blocks one. */
  get nextDeadlineMs(): number {
    return this.#nextDeadlineMs
  }

  /** Whether the rate limiter's window still contains deliveries. */
  hasRateLimitState(nowMs: number): boolean {
    return this.#limiter?.isIdle(nowMs) === false
  }

  setControls({ isPaused, rateLimit }: GroupControls): void {
    this.#isPaused = isPaused
    if (rateLimit === null) this.#limiter = null
    else if (this.#limiter === null) this.#limiter = new RateLimiter(rateLimit)
    else this.#limiter.limit = rateLimit
  }

  /** Allows the worker to receive `count` more jobs, and `prefetchCount` more prefetched jobs. */
  grantCredit({ claim, prefetchClaim, options }: Worker, count: number, prefetchCount: number): void {
    this.waitingWorkers.grow(claim, count)
    if (!options.isExclusive) this.#prefetchingWorkers.grow(prefetchClaim, prefetchCount)
  }

  /** Cancels a claim, and releases the jobs that were assigned to it but not yet sent. */
  withdraw(claim: Claim): void {
    this.#closeClaim(claim)
    this.#cancelUnsent((each) => each === claim)
  }

  removeWorker(worker: Worker): void {
    for (const claim of [...this.waitingWorkers.leave(worker), ...this.#prefetchingWorkers.leave(worker)])
      claim.count = 0
    this.#cancelUnsent((claim) => claim.worker === worker)
    this.#options.isolation.removeWorker(worker)
  }

  /** Assigns the deliverable jobs to the waiting claims. */
  run(nowMs: number): void {
    const { policy, redeliveries, isolation, keyed, selection, unsent } = this.#options
    unsent?.send(nowMs, (claim, count) =>
      (claim === claim.worker.claim ? this.waitingWorkers : this.#prefetchingWorkers).grow(claim, count),
    )
    this.#nextDeadlineMs = Number.POSITIVE_INFINITY
    if (selection !== null) selection.isWaiting = false
    if (this.#isPaused) return
    const assigned = new Map<Claim, Delivery[]>()
    const supply: JobSupply = {
      isCountExact: selection === null && !policy.hasBindings && this.#limiter === null,
      availableCount: (partitions) => this.#availableCount(partitions),
      next: (claim) => this.#assignNext(claim, nowMs),
    }
    assignJobs(this.waitingWorkers, assigned, supply)
    // A prefetched job waits in its worker, which would defeat ordering or a rate limit.
    const isOrdered = keyed !== null || policy.rules.hasPriorities || redeliveries.countOf(null) > 0
    const isLimited = this.#limiter !== null || Boolean(policy.rules.perKey?.rateLimit)
    if (!isOrdered && !isLimited) assignJobs(this.#prefetchingWorkers, assigned, supply)
    this.#nextDeadlineMs = Math.min(this.#nextDeadlineMs, isolation.nextDeadlineMs(nowMs))
    for (const [claim, deliveries] of assigned) {
      if (claim.isOneShot) this.#closeClaim(claim)
      if (unsent === null) claim.deliver(deliveries)
      else unsent.add(claim, deliveries)
    }
  }

  #assignNext(claim: Claim, nowMs: number): Delivery | null {
    const { isolation, redeliveries, selection, backlog } = this.#options
    const { options } = claim.worker
    if (options.budget?.hasCapacity() === false || this.#isOverRate(nowMs)) return null
    for (;;) {
      const kind = isolation.isActive ? isolation.decide(claim, nowMs) : 'ordinary'
      if (kind === 'none') return null
      const waitingJob =
        (kind === 'suspect' ? isolation.suspects : redeliveries).take(claim.partitions) ??
        selection?.take(claim.partitions, nowMs) ??
        null
      if (waitingJob === null) return selection === null ? this.#assignNextNew(claim, nowMs) : null
      if (backlog.dropOpenIfUndeliverable(waitingJob, nowMs, options.mayDeadLetter)) continue
      this.#options.open.ledgerOf(waitingJob).take(waitingJob.job, nowMs + options.lockMs)
      if (kind === 'suspect') isolation.beginTrial(waitingJob, claim, nowMs)
      return this.#assign(waitingJob, waitingJob.content!, claim, nowMs)
    }
  }

  #assignNextNew(claim: Claim, nowMs: number): Delivery | null {
    const { open, policy, backlog } = this.#options
    const { lockMs, mayDeadLetter } = claim.worker.options
    for (;;) {
      const job = backlog.newJobs.take(
        (each) => this.#mayDeliverNew(each, claim.partitions),
        policy.rules.hasPriorities,
      )
      if (job === null) return null
      if (backlog.dropIfUndeliverable(job, nowMs, mayDeadLetter)) continue
      return this.#assign(
        open.add(job, open.ledgerOf(job).takeNew(job.offset, nowMs + lockMs)),
        job.content,
        claim,
        nowMs,
      )
    }
  }

  #assign(taken: TrackedJob, content: JobContent, claim: Claim, nowMs: number): Delivery {
    const { worker } = claim
    const { partition, job } = taken
    taken.worker = worker
    taken.lockMs = worker.options.lockMs
    taken.mayDeadLetter = worker.options.mayDeadLetter
    taken.isPrefetched = claim === worker.prefetchClaim
    taken.wasHeldWithOthers = worker.options.mayShareProcess ?? false
    worker.taken.add(taken)
    worker.options.budget?.charge(content)
    this.#limiter?.recordDelivery(nowMs)
    this.#options.turns?.onDelivered(taken, nowMs)
    return {
      partition,
      offset: job.offset,
      attempt: job.attempts,
      epoch: this.#options.open.epoch,
      content,
      lockedUntilMs: job.deadlineMs,
      countedAttempts: countedAttempts(job),
    }
  }

  #isOverRate(nowMs: number): boolean {
    const allowedMs = this.#limiter?.nextAllowedMs(nowMs) ?? nowMs
    if (allowedMs > nowMs) this.#nextDeadlineMs = allowedMs
    return allowedMs > nowMs
  }

  #mayDeliverNew(partition: number, partitions: Claim['partitions']): boolean {
    const { open, transitions, restored } = this.#options
    if (
      !includesPartition(partitions, partition) ||
      transitions.withholdsNewJobs(partition) ||
      restored.withholdsNewJobs(partition)
    )
      return false
    return open.hasCapacity(partition) && open.ledgers[partition]!.surplus.count === 0
  }

  /** An upper bound on the number of deliverable jobs in these partitions. */
  #availableCount(partitions: Claim['partitions']): number {
    const { redeliveries, isolation, keyed, turns, backlog } = this.#options
    if (turns !== null) return Number.POSITIVE_INFINITY
    const count = redeliveries.countOf(partitions) + isolation.suspects.countOf(partitions)
    if (keyed !== null) return count + keyed.readyJobs.count + backlog.newJobs.countOf(() => true)
    return count + backlog.newJobs.countOf((partition) => this.#mayDeliverNew(partition, partitions))
  }

  #closeClaim(claim: Claim): void {
    claim.count = 0
    this.waitingWorkers.remove(claim)
    this.#prefetchingWorkers.remove(claim)
  }

  #cancelUnsent(isCancelled: (claim: Claim) => boolean): void {
    const { unsent, transitions } = this.#options
    for (const tracked of unsent?.cancel(isCancelled) ?? []) transitions.giveBack(tracked)
  }
}

/**
 * Assigns the available jobs to the waiting claims, which are the workers' pending requests for jobs.
 * @param assigned an output map, to which each claim's deliveries are added.
 */
function assignJobs(waitingWorkers: WaitingWorkers, assigned: Map<Claim, Delivery[]>, supply: JobSupply): void {
  let index = 0
  for (let claim = waitingWorkers.at(index); claim !== null; claim = waitingWorkers.at(index)) {
    if (!waitingWorkers.mayReceiveJobs(claim.worker)) {
      index++
      continue
    }
    const { partitions } = claim
    const available = supply.availableCount(partitions)
    if (available === 0 && partitions === null) break
    const share = supply.isCountExact ? Math.ceil(available / waitingWorkers.competingCount(partitions)) : 1
    const deliveries = nextDeliveries(claim, Math.min(claim.count, share), supply)
    if (deliveries.length === 0) {
      // Later claims may still get jobs from other partitions.
      index++
      continue
    }
    claim.count -= deliveries.length
    waitingWorkers.remove(claim)
    if (claim.count > 0) waitingWorkers.add(claim)
    const earlierDeliveries = assigned.get(claim)
    if (earlierDeliveries === undefined) assigned.set(claim, deliveries)
    else for (const delivery of deliveries) earlierDeliveries.push(delivery)
  }
}

function nextDeliveries(claim: Claim, count: number, supply: JobSupply): Delivery[] {
  const deliveries: Delivery[] = []
  while (deliveries.length < count) {
    const delivery = supply.next(claim)
    if (delivery === null) break
    deliveries.push(delivery)
  }
  return deliveries
}
