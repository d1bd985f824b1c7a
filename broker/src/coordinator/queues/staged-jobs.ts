/**
 * Jobs whose acknowledgement is staged in a transaction.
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
import { stagedElsewhere } from './delivery-errors.ts'
import type { JobLedger } from './job-ledger.ts'
import { positionOf, type TrackedJob } from './waiting-workers.ts'

interface TransactionJobs {
  readonly transaction: TransactionId
  /** Each job with the action to run if the transaction aborts; null = its worker still holds it. */
  readonly jobs: Map<TrackedJob, (() => void) | null>
  /** The jobs that are not in the log yet. */
  unsaved: TrackedJob[]
}

export interface UnstagedJob {
  readonly tracked: TrackedJob
  /** Whether the transaction committed, which finishes the job. */
  readonly isDone: boolean
  /** The action to run if the transaction aborted; see {@link StagedJobs.postpone}. */
  readonly postponed: (() => void) | null
}

export class StagedJobs {
  readonly #ledgers: readonly JobLedger[]
  readonly #afterSave: AfterSave
  readonly #stageOf = new Map<TrackedJob, TransactionJobs>()
  readonly #byProducer = new Map<number, readonly TransactionJobs[]>()
  #abandoned: TransactionId[] = []

  /** @param ledgers the ledgers, indexed by partition. */
  constructor(ledgers: readonly JobLedger[], afterSave: AfterSave) {
    this.#ledgers = ledgers
    this.#afterSave = afterSave
  }

  has(tracked: TrackedJob): boolean {
    return this.#stageOf.has(tracked)
  }

  isIn(transaction: TransactionId, tracked: TrackedJob): boolean {
    return isSameTransaction(this.#stageOf.get(tracked)?.transaction ?? null, transaction)
  }

  /** Whether the worker no longer holds the job, and an action is deferred until its transaction aborts. */
  isPostponed(tracked: TrackedJob): boolean {
    return (this.#stageOf.get(tracked)?.jobs.get(tracked) ?? null) !== null
  }

  /** Stages a taken job. Errors: CONCURRENT_TRANSACTIONS while another transaction with this job may still commit. */
  add(taken: TrackedJob, transaction: TransactionId): StratalogError | null {
    if (this.isIn(transaction, taken)) return null
    if (this.#stageOf.has(taken)) return stagedElsewhere(positionOf(taken))
    this.#add(taken, transaction).unsaved.push(taken)
    // The next coordinator must know the job in order to withhold it.
    this.#save(taken)
    return null
  }

  /**
   * Restores jobs staged under a previous coordinator; their workers are unknown.
   * @param open the open jobs by partition and offset.
   */
  restore({ transaction, jobs }: JobStaging, open: ReadonlyArray<ReadonlyMap<number, TrackedJob>>): void {
    for (const { partition, offsets } of jobs) {
      for (const offset of offsets) {
        const tracked = open[partition]?.get(offset)
        if (tracked === undefined || tracked.job.isTaken) continue
        this.#ledgers[partition]!.setNotBefore(tracked.job, Number.POSITIVE_INFINITY)
        this.#add(tracked, transaction)
      }
    }
  }

  /**
   * Defers an action for a job that its worker no longer holds.
   * @returns false if the job is not staged.
   * @param step runs if the transaction aborts, unless an earlier action is already deferred.
   */
  postpone(taken: TrackedJob, step: () => void): boolean {
    const stage = this.#stageOf.get(taken)
    if (stage === undefined) return false
    if (this.isPostponed(taken)) return true
    stage.jobs.set(taken, step)
    // Report the transaction as abandoned only after the save, because the staged job must be in the log first.
    this.#save(taken)
    this.#afterSave.add(() => {
      if (this.#stageOf.get(taken) === stage) this.#abandoned.push(stage.transaction)
    })
    return true
  }

  /** Returns the transactions whose workers have given up a staged job since the last call. Each blocks that job. */
  takeAbandoned(): readonly TransactionId[] {
    return this.#abandoned.splice(0)
  }

  /** Removes a job that is done or permanently dropped. */
  remove(tracked: TrackedJob): void {
    const stage = this.#stageOf.get(tracked)
    if (stage === undefined) return
    this.#stageOf.delete(tracked)
    stage.jobs.delete(tracked)
  }

  /** Ends the transaction of the epoch before `raisedEpoch`, and aborts earlier ones. */
  end(producerId: number, raisedEpoch: number, outcome: Outcome): readonly UnstagedJob[] {
    const stages = this.#byProducer.get(producerId) ?? []
    const later = stages.filter(({ transaction }) => transaction.producerEpoch >= raisedEpoch)
    if (later.length > 0) this.#byProducer.set(producerId, later)
    else this.#byProducer.delete(producerId)
    return stages.flatMap(({ transaction, jobs }) => {
      if (transaction.producerEpoch >= raisedEpoch) return []
      const isDone = outcome === 'commit' && transaction.producerEpoch === raisedEpoch - 1
      for (const tracked of jobs.keys()) this.#stageOf.delete(tracked)
      return Array.from(jobs, ([tracked, postponed]) => ({ tracked, isDone, postponed }))
    })
  }

  /** Returns the jobs staged since the last call, to be written to the log. */
  takeUnsaved(topicId: string, nowMs: number): readonly JobStaging[] {
    return Array.from(this.#byProducer.values()).flatMap((stages) => {
      return stages.flatMap((stage) => {
        if (stage.unsaved.length === 0) return []
        const jobs = recordsOf(stage.unsaved, topicId, nowMs)
        stage.unsaved = []
        return [{ transaction: stage.transaction, jobs }]
      })
    })
  }

  #add(tracked: TrackedJob, { producerId, producerEpoch }: TransactionId): TransactionJobs {
    const others = this.#byProducer.get(producerId) ?? []
    let stage = others.find(({ transaction }) => transaction.producerEpoch === producerEpoch)
    if (stage === undefined) {
      stage = { transaction: { producerId, producerEpoch }, jobs: new Map(), unsaved: [] }
      this.#byProducer.set(producerId, [...others, stage])
    }
    stage.jobs.set(tracked, null)
    this.#stageOf.set(tracked, stage)
    return stage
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
