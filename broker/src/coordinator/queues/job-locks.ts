/** Renews and expires the locks of delivered jobs, and releases the jobs of a worker that has disconnected. */
import type { JobTransitions } from './job-transitions.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { DeliveryId } from './queue-types.ts'
import type { TrackedJob, WaitingWorkers, Worker } from './waiting-workers.ts'

/** The error recorded for a job whose worker disconnected. */
export const DISCONNECTED = 'the worker disconnected while it held the job'

export class JobLocks {
  readonly #openJobs: OpenJobs
  readonly #transitions: JobTransitions
  readonly #waitingWorkers: WaitingWorkers

  constructor(open: OpenJobs, transitions: JobTransitions, waiting: WaitingWorkers) {
    this.#openJobs = open
    this.#transitions = transitions
    this.#waitingWorkers = waiting
  }

  /** Renews the locks of all jobs of a worker. */
  renewAll(worker: Worker, nowMs: number): void {
    for (const taken of worker.taken) this.#openJobs.ledgerOf(taken).extend(taken.job, nowMs + worker.options.lockMs)
  }

  /** Extends every lock by `byMs`, but not beyond `untilMs`. */
  postponeExpiry(byMs: number, untilMs: number): void {
    for (const ledger of this.#openJobs.ledgers) {
      if (ledger.takenCount === 0) continue
      for (const job of ledger.openJobs()) {
        if (job.isTaken && job.deadlineMs < untilMs) ledger.extend(job, Math.min(job.deadlineMs + byMs, untilMs))
      }
    }
  }

  /**
   * Detaches a disconnected worker from its jobs. They are released now if {@link WorkerOptions.releasesOnDisconnect}
   * is set (the locks are bound to the connection), and otherwise when their locks expire.
   */
  removeWorker(worker: Worker): void {
    markHeldWithOthers(worker)
    for (const taken of worker.taken) {
      taken.worker = null
      if (worker.options.releasesOnDisconnect) this.#transitions.interrupt(taken, DISCONNECTED)
    }
    worker.taken.clear()
  }

  /** Expires overdue locks and notifies their workers, and queues the jobs that are due for redelivery. */
  handleDue(nowMs: number): void {
    const lost = new Map<Worker, DeliveryId[]>()
    for (const [partition, ledger] of this.#openJobs.ledgers.entries()) {
      const jobs = this.#openJobs.tracked[partition]!
      for (;;) {
        // A job whose lock expires in this iteration becomes ready in the next.
        const { expired, ready } = ledger.takeDue(nowMs)
        if (expired.length + ready.length === 0) break
        for (const { offset } of expired) this.#expire(jobs.get(offset)!, nowMs, lost)
        for (const { offset } of ready) this.#transitions.redeliver(jobs.get(offset)!)
      }
    }
    for (const [worker, deliveries] of lost) {
      this.#waitingWorkers.demote(worker)
      worker.options.onLost(deliveries)
    }
  }

  #expire(taken: TrackedJob, nowMs: number, lost: Map<Worker, DeliveryId[]>): void {
    const { worker } = taken
    // The job is assigned but has not been sent to its worker yet, so the lock is renewed instead.
    if (taken.isUnsent) {
      this.#openJobs.ledgerOf(taken).extend(taken.job, nowMs + taken.lockMs)
      return
    }
    if (worker !== null) {
      if (!taken.wasHeldWithOthers) markHeldWithOthers(worker)
      lost.getOrInsert(worker, []).push(this.#openJobs.idOf(taken))
    }
    this.#transitions.interrupt(taken, 'the lock expired before the worker acknowledged the job')
  }
}

/** Records that a failed worker held several jobs, any of which may have caused the failure. */
function markHeldWithOthers({ taken }: Worker): void {
  if (taken.size > 1) for (const tracked of taken) tracked.wasHeldWithOthers = true
}
