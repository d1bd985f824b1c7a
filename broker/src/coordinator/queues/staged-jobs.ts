/**
 * Jobs whose acknowledgement is staged in a transaction.
 *
 * ```
 *  taken ── staged ─┬─ committed ─► done
 *                   └─ aborted ───► taken as before; a result or lock expiry from the meantime takes effect now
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
import { type KnownJob, placeOf } from './waiting-workers.ts'

interface Stage {
  readonly transaction: TransactionId
  /** With what becomes of each if the transaction is aborted; null = its worker has it still. */
  readonly jobs: Map<KnownJob, (() => void) | null>
  /** The jobs that are not in the log yet. */
  unsaved: KnownJob[]
}

export interface UnstagedJob {
  readonly known: KnownJob
  readonly isDone: boolean
  /** See {@link StagedJobs.postpone}. */
  readonly postponed: (() => void) | null
}

export class StagedJobs {
  readonly #ledgers: readonly JobLedger[]
  readonly #afterSave: AfterSave
  readonly #stageOf = new Map<KnownJob, Stage>()
  readonly #byProducer = new Map<number, readonly Stage[]>()
  #abandoned: TransactionId[] = []

  /** @param ledgers by partition. */
  constructor(ledgers: readonly JobLedger[], afterSave: AfterSave) {
    this.#ledgers = ledgers
    this.#afterSave = afterSave
  }

  has(known: KnownJob): boolean {
    return this.#stageOf.has(known)
  }

  isIn(transaction: TransactionId, known: KnownJob): boolean {
    return isSameTransaction(this.#stageOf.get(known)?.transaction ?? null, transaction)
  }

  /** Whether the worker has the job no more, and something becomes of it if its transaction is aborted. */
  isPostponed(known: KnownJob): boolean {
    return (this.#stageOf.get(known)?.jobs.get(known) ?? null) !== null
  }

  /** For a job that is taken. Errors: CONCURRENT_TRANSACTIONS while another one may still be committed. */
  add(taken: KnownJob, transaction: TransactionId): StratalogError | null {
    if (this.isIn(transaction, taken)) return null
    if (this.#stageOf.has(taken)) return stagedElsewhere(placeOf(taken))
    this.#add(taken, transaction).unsaved.push(taken)
    // The next coordinator must know the job in order to withhold it.
    this.#save(taken)
    return null
  }

  /**
   * Restores jobs staged under a previous coordinator; their workers are unknown. @param open by partition and offset.
   */
  restore({ transaction, jobs }: JobStaging, open: ReadonlyArray<ReadonlyMap<number, KnownJob>>): void {
    for (const { partition, offsets } of jobs) {
      for (const offset of offsets) {
        const known = open[partition]?.get(offset)
        if (known === undefined || known.job.isTaken) continue
        this.#ledgers[partition]!.wait(known.job, Number.POSITIVE_INFINITY)
        this.#add(known, transaction)
      }
    }
  }

  /**
   * The worker has the job no more. @returns false for a job that is not staged.
   * @param step is taken if its transaction is aborted, unless there is an earlier one.
   */
  postpone(taken: KnownJob, step: () => void): boolean {
    const stage = this.#stageOf.get(taken)
    if (stage === undefined) return false
    if (this.isPostponed(taken)) return true
    stage.jobs.set(taken, step)
    // The coordinator of the transaction can be asked once the log has the stage.
    this.#save(taken)
    this.#afterSave.add(() => {
      if (this.#stageOf.get(taken) === stage) this.#abandoned.push(stage.transaction)
    })
    return true
  }

  /** Returns the transactions abandoned since the last call that block jobs. */
  takeAbandoned(): readonly TransactionId[] {
    return this.#abandoned.splice(0)
  }

  /** The job is done, or will never be. */
  remove(known: KnownJob): void {
    const stage = this.#stageOf.get(known)
    if (stage === undefined) return
    this.#stageOf.delete(known)
    stage.jobs.delete(known)
  }

  /** Ends the transaction before `raisedEpoch`, and aborts those before that one. */
  end(producerId: number, raisedEpoch: number, outcome: Outcome): readonly UnstagedJob[] {
    const stages = this.#byProducer.get(producerId) ?? []
    const later = stages.filter(({ transaction }) => transaction.producerEpoch >= raisedEpoch)
    if (later.length > 0) this.#byProducer.set(producerId, later)
    else this.#byProducer.delete(producerId)
    return stages.flatMap(({ transaction, jobs }) => {
      if (transaction.producerEpoch >= raisedEpoch) return []
      const isDone = outcome === 'commit' && transaction.producerEpoch === raisedEpoch - 1
      for (const known of jobs.keys()) this.#stageOf.delete(known)
      return Array.from(jobs, ([known, postponed]) => ({ known, isDone, postponed }))
    })
  }

  /** For the log: what was added since the last call. */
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

  #add(known: KnownJob, { producerId, producerEpoch }: TransactionId): Stage {
    const others = this.#byProducer.get(producerId) ?? []
    let stage = others.find(({ transaction }) => transaction.producerEpoch === producerEpoch)
    if (stage === undefined) {
      stage = { transaction: { producerId, producerEpoch }, jobs: new Map(), unsaved: [] }
      this.#byProducer.set(producerId, [...others, stage])
    }
    stage.jobs.set(known, null)
    this.#stageOf.set(known, stage)
    return stage
  }

  #save({ partition, job }: KnownJob): void {
    this.#ledgers[partition]!.save(job)
  }
}

function recordsOf(jobs: readonly KnownJob[], topicId: string, stagedAtMs: number): readonly StagedRecords[] {
  const byPartition = new Map<number, Set<number>>()
  for (const { partition, job } of jobs) {
    byPartition.set(partition, (byPartition.get(partition) ?? new Set()).add(job.offset))
  }
  return Array.from(byPartition, ([partition, offsets]) => {
    return { topicId, partition, offsets: [...offsets].sort((a, b) => a - b), stagedAtMs }
  })
}
