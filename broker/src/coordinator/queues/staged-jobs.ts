/**
 * Tracks queue jobs whose acknowledgement is *staged*: it is part of a transaction, and takes effect only if that
 * transaction commits. A *taken* job is one that was delivered to a worker and is locked for it.
 *
 * ```
 *  taken ── staged ─┬─ committed ─► done
 *                   └─ aborted ───► taken as before; a deferred result or lock expiry now takes effect
 * ```
 * Invariant: no coordinator redelivers the job until the transaction's outcome is known, so the job has one outcome.
 * Invariant: a job is staged by one transaction at a time.
 */
import type { StratalogError } from '@stratalog/proto'
import type { StagedJobs as StagedRecords } from '../consumer-groups/group-records.ts'
import type { JobStaging } from '../consumer-groups/staged-job-requests.ts'
import { isSameTransaction, type Outcome, type TransactionId } from '../transactions/transaction-types.ts'
import type { AfterSave } from './after-save.ts'
import { stagedElsewhereError } from './delivery-errors.ts'
import type { JobLedger } from './job-ledger.ts'
import type { JobPosition } from './queue-types.ts'
import { positionOf, type TrackedJob } from './waiting-workers.ts'

interface TransactionJobs {
  readonly transaction: TransactionId
  /** Each job with the action to run if the transaction aborts; null = its worker still holds it. */
  readonly jobs: Map<TrackedJob, (() => void) | null>
  /** The jobs whose staging is not written to the log yet. */
  unsaved: TrackedJob[]
}

export interface UnstagedJob {
  readonly tracked: TrackedJob
  /** Whether the transaction committed, which finishes the job. */
  readonly isDone: boolean
  /** The action to run if the transaction aborted; see {@link StagedJobs.postpone}. */
  readonly postponedAction: (() => void) | null
}

export class StagedJobs {
  readonly #ledgers: readonly JobLedger[]
  readonly #afterSave: AfterSave
  readonly #transactionJobsByJob = new Map<TrackedJob, TransactionJobs>()
  readonly #byProducer = new Map<number, readonly TransactionJobs[]>()
  #abandoned: TransactionId[] = []

  /** @param ledgers the ledgers, indexed by partition. */
  constructor(ledgers: readonly JobLedger[], afterSave: AfterSave) {
    this.#ledgers = ledgers
    this.#afterSave = afterSave
  }

  has(tracked: TrackedJob): boolean {
    return this.#transactionJobsByJob.has(tracked)
  }

  isIn(transaction: TransactionId, tracked: TrackedJob): boolean {
    return isSameTransaction(this.#transactionJobsByJob.get(tracked)?.transaction ?? null, transaction)
  }

  /** Whether the worker no longer holds the job, and an action is deferred until its transaction aborts. */
  isPostponed(tracked: TrackedJob): boolean {
    return (this.#transactionJobsByJob.get(tracked)?.jobs.get(tracked) ?? null) !== null
  }

  /** Stages a taken job. Errors: CONCURRENT_TRANSACTIONS while another transaction with this job may still commit. */
  add(taken: TrackedJob, transaction: TransactionId): StratalogError | null {
    if (this.isIn(transaction, taken)) return null
    if (this.#transactionJobsByJob.has(taken)) return stagedElsewhereError(positionOf(taken))
    this.#add(taken, transaction).unsaved.push(taken)
    // Persist the job's state, so that the next coordinator knows the job and does not redeliver it.
    this.#save(taken)
    return null
  }

  /**
   * Restores jobs staged under a previous coordinator; their workers are unknown.
   * @param open the open jobs by partition and offset.
   */
  restore({ transaction, jobs }: JobStaging, find: (position: JobPosition) => TrackedJob | undefined): void {
    for (const { partition, offsets } of jobs) {
      for (const offset of offsets) {
        const tracked = find({ partition, offset })
        if (tracked === undefined || tracked.job.isTaken) continue
        this.#ledgers[partition]!.setNotBefore(tracked.job, Number.POSITIVE_INFINITY)
        this.#add(tracked, transaction)
      }
    }
  }

  /**
   * Defers an action for a job that its worker no longer holds.
   * @returns false if the job is not staged.
   * @param onAbort runs if the transaction aborts, unless an earlier action is already deferred.
   */
  postpone(taken: TrackedJob, onAbort: () => void): boolean {
    const transactionJobs = this.#transactionJobsByJob.get(taken)
    if (transactionJobs === undefined) return false
    if (this.isPostponed(taken)) return true
    transactionJobs.jobs.set(taken, onAbort)
    // Report the transaction as abandoned only after the save, because the staged job must be in the log first.
    this.#save(taken)
    this.#afterSave.add(() => {
      if (this.#transactionJobsByJob.get(taken) === transactionJobs) this.#abandoned.push(transactionJobs.transaction)
    })
    return true
  }

  /**
   * Returns the transactions in which a worker has lost or given up a staged job since the last call. Such a job cannot
   * be redelivered until its transaction ends.
   */
  takeAbandoned(): readonly TransactionId[] {
    return this.#abandoned.splice(0)
  }

  /** Removes a job that is done or permanently dropped. */
  remove(tracked: TrackedJob): void {
    const transactionJobs = this.#transactionJobsByJob.get(tracked)
    if (transactionJobs === undefined) return
    this.#transactionJobsByJob.delete(tracked)
    transactionJobs.jobs.delete(tracked)
  }

  /**
   * Applies a transaction marker. It ends the producer's transaction of the previous epoch with `outcome`, and aborts
   * all earlier ones.
   * @param markerEpoch the producer epoch in the marker.
   */
  end(producerId: number, markerEpoch: number, outcome: Outcome): readonly UnstagedJob[] {
    const producerTransactions = this.#byProducer.get(producerId) ?? []
    const later = producerTransactions.filter(({ transaction }) => transaction.producerEpoch >= markerEpoch)
    if (later.length > 0) this.#byProducer.set(producerId, later)
    else this.#byProducer.delete(producerId)
    return producerTransactions.flatMap(({ transaction, jobs }) => {
      if (transaction.producerEpoch >= markerEpoch) return []
      const isDone = outcome === 'commit' && transaction.producerEpoch === markerEpoch - 1
      for (const tracked of jobs.keys()) this.#transactionJobsByJob.delete(tracked)
      return Array.from(jobs, ([tracked, postponed]) => ({ tracked, isDone, postponedAction: postponed }))
    })
  }

  /** Returns the jobs staged since the last call, to be written to the log. */
  takeUnsaved(topicId: string, nowMs: number): readonly JobStaging[] {
    return Array.from(this.#byProducer.values()).flatMap((producerTransactions) => {
      return producerTransactions.flatMap((transactionJobs) => {
        if (transactionJobs.unsaved.length === 0) return []
        const jobs = recordsOf(transactionJobs.unsaved, topicId, nowMs)
        transactionJobs.unsaved = []
        return [{ transaction: transactionJobs.transaction, jobs }]
      })
    })
  }

  #add(tracked: TrackedJob, { producerId, producerEpoch }: TransactionId): TransactionJobs {
    const others = this.#byProducer.get(producerId) ?? []
    let transactionJobs = others.find(({ transaction }) => transaction.producerEpoch === producerEpoch)
    if (transactionJobs === undefined) {
      transactionJobs = { transaction: { producerId, producerEpoch }, jobs: new Map(), unsaved: [] }
      this.#byProducer.set(producerId, [...others, transactionJobs])
    }
    transactionJobs.jobs.set(tracked, null)
    this.#transactionJobsByJob.set(tracked, transactionJobs)
    return transactionJobs
  }

  #save({ partition, job }: TrackedJob): void {
    this.#ledgers[partition]!.save(job)
  }
}

function recordsOf(jobs: readonly TrackedJob[], topicId: string, stagedAtMs: number): readonly StagedRecords[] {
  const byPartition = new Map<number, Set<number>>()
  for (const { partition, job } of jobs) {
    byPartition.set(partition, (byPartition.get(partition) ?? new Set()).add(job.offset))
  }
  return Array.from(byPartition, ([partition, offsets]) => {
    return { topicId, partition, offsets: [...offsets].sort((a, b) => a - b), stagedAtMs }
  })
}
