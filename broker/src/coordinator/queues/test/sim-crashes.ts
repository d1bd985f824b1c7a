/**
 * Checks how the simulated queue isolates poison jobs. A job is *lost* if its worker disconnects or its lock expires.
 * A *suspect* is a job that may be the cause of its workers' crashes. A *trial* is the delivery of a suspect by itself.
 * - A job is not dead-lettered because it was lost together with others, unless it was a suspect.
 * - A job that was lost together with others twice in a row is a suspect.
 * - The group has at most one suspect in flight, and a streaming worker holds no other job with it.
 */
import { invariant } from '@stratalog/proto'
import type { DeadJob } from '../queue-types.ts'
import { awaitsDeadLetter, SUSPECT_CRASH_COUNT } from '../stored-job.ts'
import type { Worker } from '../waiting-workers.ts'
import { type Coordinator, nameOf, type SimJob } from './sim-jobs.ts'

export class SimCrashes {
  /** How often each job was lost together with others since its last result, under the current coordinator. */
  readonly #lossCounts = new Map<SimJob, number>()
  /** Jobs whose last delivery was not a trial and was lost together with others. */
  readonly #innocent = new Set<SimJob>()
  #trial: { readonly job: SimJob; readonly worker: Worker | null } | null = null

  /** @param worker null if the job was taken with a one-time request instead of a stream. */
  onDelivered(job: SimJob, worker: Worker | null, { ledgers }: Coordinator): void {
    const isSuspect = ledgers[job.partition]!.find(job.offset)!.crashCount >= SUSPECT_CRASH_COUNT
    invariant(isSuspect || (this.#lossCounts.get(job) ?? 0) < 2, () => `job ${nameOf(job)} is not isolated`)
    this.#innocent.delete(job)
    if (isSuspect) this.#trial = { job, worker }
    else if (this.#trial?.job === job) this.#trial = null
  }

  onLostWithOthers(job: SimJob): void {
    if (this.#trial?.job === job) return
    this.#innocent.add(job)
    this.#lossCounts.set(job, (this.#lossCounts.get(job) ?? 0) + 1)
  }

  onResultReported(job: SimJob): void {
    this.#lossCounts.delete(job)
  }

  failOver(): void {
    this.#lossCounts.clear()
    this.#innocent.clear()
    this.#trial = null
  }

  checkDead(job: SimJob, { reason }: DeadJob): void {
    const isDueToLoss = /^the (worker disconnected|lock expired)/.test(reason)
    invariant(
      !isDueToLoss || !this.#innocent.has(job),
      () => `job ${nameOf(job)} is dead-lettered because it was lost together with other jobs`,
    )
  }

  /**
   * Checks the invariants. Called after every event.
   * @returns whether there are suspects. While there are, workers may have to wait although jobs are available.
   */
  check({ ledgers }: Coordinator): boolean {
    const suspects = ledgers
      .flatMap((ledger) => [...ledger.openJobs()])
      .filter((job) => job.crashCount >= SUSPECT_CRASH_COUNT)
    invariant(suspects.filter((job) => job.isTaken && !awaitsDeadLetter(job)).length <= 1, 'two suspects are in flight')
    const { job, worker } = this.#trial ?? {}
    invariant(!job?.holder || !worker || worker.taken.size <= 1, 'a worker holds other jobs with a suspect')
    return suspects.length > 0
  }
}
