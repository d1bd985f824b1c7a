/**
 * The jobs of a simulated queue, their states and their invariants.
 *
 * A *save* is a write of job states to the coordinator's log. Saves are numbered consecutively.
 * The methods throw InvariantError at the event that violates an invariant.
 */
import { invariant } from '@stratalog/proto'
import { EXPIRY_SCAN_MS } from '../backlog.ts'
import type { JobDispatch } from '../job-dispatch.ts'
import type { JobLedger } from '../job-ledger.ts'
import type { Delivery, JobContent, JobPosition } from '../queue-types.ts'
import { awaitsDeadLetter, type Job } from '../stored-job.ts'

export interface SimJob extends JobPosition {
  readonly content: JobContent
  /** When the job expires; Infinity = never. */
  readonly expiryMs: number
  /** The delivery that holds the job, as far as the current coordinator knows. */
  holder: Delivery | null
  readonly attemptsMax: number
  /** Whether its last delivery was prefetched. */
  isPrefetched: boolean
  /** Whether the current coordinator has requested its dead letter. */
  isDeadLetterRequested: boolean
  /** The time at which it was first seen waiting after its expiry. */
  overdueSinceMs: number | null
  /** Whether the current coordinator knows that it is done, purged or dead-lettered. */
  hasEnded: boolean
  /** Whether the coordinator has acknowledged that the job has ended, so that the log must contain this outcome. */
  isEndStored: boolean
  /** Whether its record was deleted from the partition. */
  isDeleted: boolean
  /** Whether a purge of the job was requested, even without a response. Later jobs of its key may then be delivered. */
  isPurged: boolean
  hasDeadLetter: boolean
  notBeforeMs: number
  /** Upper bound on the number of deliveries that count toward `attemptsMax`. */
  deliveryCount: number
  /** Whether the job was in flight at the last check. */
  wasTaken: boolean
  /** The sequence number of the save that stores the job as finished. */
  endSaveNumber: number
  /** The sequence number of the save that stores the outcome of the job's last delivery. */
  outcomeSaveNumber: number
}

export interface QueueRules {
  readonly lockMs: number
  readonly isKeyOrdered: boolean
  readonly persistsDeliveryState: boolean
  /** Whether the group currently accepts a job with this content. */
  readonly accepts: (content: JobContent) => boolean
}

/** The state in the log and in the current coordinator's memory. */
export interface Coordinator {
  readonly dispatch: JobDispatch
  readonly ledgers: readonly JobLedger[]
}

export class SimJobs {
  readonly #rules: QueueRules
  readonly #partitions: readonly SimJob[][]
  readonly #all: SimJob[] = []
  /** Jobs that are not saved as finished. */
  #open: SimJob[] = []
  #startedSaveCount = 0
  #completedSaveCount = 0

  constructor(partitionCount: number, rules: QueueRules) {
    this.#rules = rules
    this.#partitions = Array.from({ length: partitionCount }, () => [])
  }

  inPartition(partition: number): readonly SimJob[] {
    return this.#partitions[partition]!
  }

  /** All jobs, in enqueue order. */
  all(): readonly SimJob[] {
    return this.#all
  }

  at({ partition, offset }: JobPosition): SimJob {
    const job = this.#partitions[partition]!.find((each) => each.offset === offset)
    invariant(job !== undefined, () => `there is no job at ${partition}@${offset}`)
    return job
  }

  put(position: JobPosition, content: JobContent, expiryMs: number, attemptsMax: number): void {
    const job: SimJob = {
      ...position,
      content,
      expiryMs,
      attemptsMax,
      holder: null,
      hasEnded: false,
      isEndStored: false,
      isDeleted: false,
      isPrefetched: false,
      isDeadLetterRequested: false,
      overdueSinceMs: null,
      isPurged: false,
      hasDeadLetter: false,
      notBeforeMs: 0,
      deliveryCount: 0,
      wasTaken: false,
      outcomeSaveNumber: 0,
      endSaveNumber: 0,
    }
    this.#partitions[position.partition]!.push(job)
    this.#all.push(job)
    this.#open.push(job)
  }

  beginSave(): void {
    this.#startedSaveCount++
  }

  /** Must be called when the requests that waited for the save receive their responses. */
  endSave(): void {
    this.#completedSaveCount = this.#startedSaveCount
    this.#open = this.#open.filter(({ isEndStored }) => !isEndStored)
  }

  /**
   * Whether some jobs count as available but will be skipped instead of delivered. Such a job has expired, is not
   * accepted by the group, or was finished before its first delivery.
   */
  hasJobsToSkip({ ledgers }: Coordinator, nowMs: number): boolean {
    const hasFinishedUndelivered = ledgers.some(
      (ledger) => ledger.finishedAheadOfCursorCount(0, Number.POSITIVE_INFINITY) > 0,
    )
    return hasFinishedUndelivered || this.#open.some((job) => !job.hasEnded && this.#isExpiredOrFiltered(job, nowMs))
  }

  onDelivered(delivery: Delivery, nowMs: number): void {
    const job = this.at(delivery)
    const name = nameOf(job)
    invariant(!job.isEndStored, () => `job ${name} has ended, and is redelivered`)
    invariant(!job.hasDeadLetter, () => `job ${name} is dead-lettered, and is redelivered`)
    invariant(job.holder === null, () => `job ${name} is delivered to two workers`)
    invariant(job.notBeforeMs <= nowMs, () => `job ${name} is delivered before its delay has passed`)
    invariant(
      nowMs < job.expiryMs || this.#rules.persistsDeliveryState,
      () => `job ${name} is delivered after it has expired`,
    )
    invariant(
      job.outcomeSaveNumber <= this.#completedSaveCount,
      () => `job ${name} is redelivered before its last outcome is saved`,
    )
    invariant(
      delivery.countedAttempts <= job.attemptsMax,
      () => `job ${name} is delivered more often than its attempt limit allows`,
    )
    invariant(
      delivery.countedAttempts <= job.deliveryCount + 1,
      () => `job ${name} was charged an attempt that no worker began`,
    )
    job.deliveryCount = delivery.countedAttempts
    invariant(delivery.content === job.content, () => `job ${name} has the content of another job`)
    if (this.#rules.isKeyOrdered) {
      for (const earlier of this.#earlierJobsWithSameKey(job)) {
        const hasReleasedKey =
          earlier.isEndStored || earlier.isDeleted || earlier.isPurged || this.#isExpiredOrFiltered(earlier, nowMs)
        invariant(hasReleasedKey, () => `job ${name} is delivered before ${nameOf(earlier)} of the same key has ended`)
      }
      const { key } = job.content
      const isShared = key !== null && this.#open.some(({ holder, content }) => holder && content.key?.equals(key))
      invariant(!isShared, () => `job ${name} is in flight together with another job of its key`)
    }
    job.holder = delivery
  }

  /** Must be called before the coordinator checks its deadlines and releases jobs with expired locks. */
  releaseExpiredLocks({ ledgers }: Coordinator, nowMs: number): void {
    for (const job of this.#open) {
      const found = ledgers[job.partition]!.peek(job.offset)
      if (found === null || !found.isTaken || found.deadlineMs <= nowMs) this.recordLostDelivery(job)
    }
  }

  /** Records that the job's worker lost it without reporting a result. */
  recordLostDelivery(job: SimJob): void {
    if (job.holder !== null && job.isPrefetched) job.deliveryCount--
    job.holder = null
  }

  /**
   * Checks that expired jobs are removed without a worker.
   * @param isRead whether the coordinator has the job's record.
   */
  checkExpiry({ ledgers }: Coordinator, nowMs: number, isRead: (job: SimJob) => boolean): void {
    for (const job of this.#open) {
      const isWaiting =
        !job.hasEnded && !job.isDeadLetterRequested && !ledgers[job.partition]!.peek(job.offset)?.isTaken
      const isOverdue = isWaiting && job.expiryMs <= nowMs && this.#rules.accepts(job.content) && isRead(job)
      job.overdueSinceMs = isOverdue ? (job.overdueSinceMs ?? nowMs) : null
      const overdueMs = nowMs - (job.overdueSinceMs ?? nowMs)
      invariant(overdueMs <= EXPIRY_SCAN_MS, () => `job ${nameOf(job)} has expired, but was not removed`)
    }
  }

  /**
   * Checks the invariants. Called after every event.
   * @param isStaged whether a transaction may be withholding the job from other workers.
   */
  check({ dispatch, ledgers }: Coordinator, nowMs: number, isStaged: (job: SimJob) => boolean): void {
    dispatch.checkInvariants()
    const nextMs = dispatch.nextDeadlineMs ?? Number.POSITIVE_INFINITY
    for (const job of this.#open) {
      const ledger = ledgers[job.partition]!
      const ledgerJob = ledger.peek(job.offset)
      const isGone = isFinished(ledger, job)
      if (isGone && !job.hasEnded && !this.#rules.accepts(job.content)) {
        job.isPurged = true
        job.hasEnded = true
      }
      if (isGone && job.isDeleted) job.hasEnded = true
      if (isGone && job.endSaveNumber === 0) job.endSaveNumber = this.#startedSaveCount + 1
      invariant(
        isGone === job.hasEnded,
        () => `job ${nameOf(job)} is ${isGone ? 'lost' : 'still open, although it has ended'}`,
      )
      // One dispatch run may have released the job and then rejected it. New jobs must wait until that is saved.
      const isRejected =
        job.wasTaken && this.#isExpiredOrFiltered(job, nowMs) && (ledgerJob === null || awaitsDeadLetter(ledgerJob))
      if (isRejected) job.outcomeSaveNumber = this.#startedSaveCount + 1
      if (ledgerJob === null) continue
      const isInFlight = ledgerJob.isTaken || ledgerJob.storedDelivery !== null
      const isReleased = job.wasTaken && !isInFlight && ledgerJob.deadlineMs !== Number.POSITIVE_INFINITY
      if (isReleased) job.outcomeSaveNumber = this.#startedSaveCount + 1
      job.wasTaken = isInFlight
      if (ledgerJob.deadlineMs === Number.POSITIVE_INFINITY || (ledgerJob.isTaken && isStaged(job))) continue
      const isLockBounded =
        !ledgerJob.isTaken || (ledgerJob.deadlineMs > nowMs && ledgerJob.deadlineMs <= nowMs + this.#rules.lockMs)
      invariant(isLockBounded, () => `job ${nameOf(job)} is in flight for longer than its lock duration`)
      invariant(
        ledgerJob.deadlineMs <= nowMs || nextMs <= ledgerJob.deadlineMs,
        () => `no timer is set for when job ${nameOf(job)} is due`,
      )
    }
  }

  /**
   * Returns the partitions in which new jobs must wait for a save, because they follow a redelivery or another job with
   * the same key.
   */
  blockedPartitions({ ledgers }: Coordinator, nowMs: number): ReadonlySet<number> {
    const unsaved = this.#open.filter(({ partition, offset, outcomeSaveNumber, endSaveNumber }) => {
      const ledgerJob = ledgers[partition]!.peek(offset)
      const isDue = ledgerJob === null || ledgerJob.isTaken || ledgerJob.deadlineMs <= nowMs
      return (
        (isDue && outcomeSaveNumber > this.#completedSaveCount) ||
        (this.#rules.isKeyOrdered && endSaveNumber > this.#completedSaveCount)
      )
    })
    return new Set(
      this.#rules.isKeyOrdered && unsaved.length > 0 ? ledgers.keys() : unsaved.map(({ partition }) => partition),
    )
  }

  /**
   * Checks that no job is deliverable in the partitions for which a worker is waiting.
   * @param isLimited null unless the queue has fair order.
   */
  checkNothingReady(
    coordinator: Coordinator,
    awaited: ReadonlySet<number>,
    nowMs: number,
    isLimited: ((job: SimJob) => boolean) | null,
  ): void {
    const { ledgers } = coordinator
    const held = this.blockedPartitions(coordinator, nowMs)
    for (const job of this.#open) {
      if (job.hasEnded || !awaited.has(job.partition) || held.has(job.partition) || isLimited?.(job)) continue
      const ledgerJob = ledgers[job.partition]!.peek(job.offset)
      const awaitsTurn = isLimited !== null && ledgers[job.partition]!.surplus.has(job.offset)
      invariant(
        ledgerJob !== null && !awaitsTurn,
        () => `a worker is waiting, but the new job ${nameOf(job)} is not delivered`,
      )
      const isReady =
        !ledgerJob.isTaken && ledgerJob.deadlineMs <= nowMs && job.outcomeSaveNumber <= this.#completedSaveCount
      invariant(!isReady, () => `a worker is waiting, but the due job ${nameOf(job)} is not delivered`)
    }
  }

  /** Resets the model to the state that a new coordinator loads from the log. */
  onFailover(former: Coordinator, next: Coordinator, nowMs: number): void {
    for (const job of this.#all) {
      const ledger = next.ledgers[job.partition]!
      const ledgerJob = ledger.peek(job.offset)
      const isGone = isFinished(ledger, job)
      const isCounted =
        !this.#rules.persistsDeliveryState ||
        isGone ||
        countedAttemptsOf(ledgerJob) >= (job.holder?.countedAttempts ?? 0)
      invariant(isCounted, () => `a worker held job ${nameOf(job)}, and the log does not count that attempt`)
      invariant(isGone || !job.isEndStored, () => `job ${nameOf(job)} had ended, but the log does not record that`)
      invariant(!isGone || job.hasEnded, () => `job ${nameOf(job)} had not ended, and is lost`)
      const before = former.ledgers[job.partition]!.peek(job.offset)
      const deliveryCount = countedAttemptsOf(ledgerJob)
      const isKept = isGone || deliveryCount >= countedAttemptsOf(before) - 1
      invariant(
        isKept,
        () => `job ${nameOf(job)} had ${countedAttemptsOf(before)} deliveries, but the log records ${deliveryCount}`,
      )
      const mustFollowEarlierJobs =
        isGone && !job.isDeleted && !job.isPurged && job.deliveryCount > 0 && this.#rules.isKeyOrdered
      for (const earlier of mustFollowEarlierJobs ? this.#earlierJobsWithSameKey(job) : []) {
        invariant(
          earlier.hasEnded ||
            earlier.isPurged ||
            earlier.isDeleted ||
            earlier.expiryMs <= nowMs ||
            job.expiryMs <= nowMs,
          () => `job ${nameOf(job)} has ended, and ${nameOf(earlier)} of its key is redelivered`,
        )
      }
      // The log may lack the job's latest redelivery delay, and it does not count a delivery that is in flight.
      const notBeforeMs = !job.wasTaken && job.outcomeSaveNumber <= this.#completedSaveCount ? job.notBeforeMs : 0
      Object.assign(job, {
        hasEnded: isGone,
        holder: null,
        outcomeSaveNumber: 0,
        endSaveNumber: 0,
        wasTaken: Boolean(ledgerJob?.storedDelivery),
      })
      Object.assign(job, {
        isEndStored: isGone,
        notBeforeMs,
        deliveryCount,
        isDeadLetterRequested: false,
        overdueSinceMs: null,
      })
    }
    this.endSave()
  }

  /** The earlier jobs with the same key, which this job must wait for. */
  *#earlierJobsWithSameKey(job: SimJob): Generator<SimJob> {
    const { key } = job.content
    if (key === null) return
    for (const earlier of this.#all) {
      if (earlier === job) return
      if (earlier.content.key?.equals(key)) yield earlier
    }
  }

  #isExpiredOrFiltered({ expiryMs, content }: SimJob, nowMs: number): boolean {
    return expiryMs <= nowMs || !this.#rules.accepts(content)
  }
}

function isFinished(ledger: JobLedger, { offset }: JobPosition): boolean {
  return ledger.peek(offset) === null && (offset < ledger.nextOffset || ledger.isFinishedAheadOfCursor(offset))
}

function countedAttemptsOf(job: Job | null): number {
  return job === null ? 0 : job.attempts - job.uncountedAttempts
}

export function nameOf({ partition, offset }: JobPosition): string {
  return `${partition}@${offset}`
}
