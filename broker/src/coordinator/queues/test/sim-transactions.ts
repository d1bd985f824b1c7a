/**
 * Transactions that acknowledge jobs of a simulated queue, using the core of the real transaction coordinator.
 *
 * A worker stages jobs, which means that it adds their acknowledgements to its transaction. It commits only when the
 * queue has confirmed all staged jobs, and otherwise aborts. A worker may also disappear. The queue then queries the
 * coordinator, which aborts the transaction. Coordinators fail over. Staging requests and transaction markers may be
 * delayed, and markers may be duplicated.
 *
 * Invariant: a job is not delivered if a transaction that staged it has committed or may still commit.
 */
import { invariant, StratalogError } from '@stratalog/proto'
import type { Random } from 'raft-ts/testing'
import type { StagedTransactionSummary } from '../../consumer-groups/group-types.ts'
import { group, TestCoordinator } from '../../transactions/test/shard-fixture.ts'
import type { Marker, Outcome, TransactionId } from '../../transactions/transaction-types.ts'
import { nameOf, type SimJob } from './sim-jobs.ts'

interface SimTransaction extends TransactionId {
  /** Maps each staged job to whether the queue has confirmed it. */
  readonly jobs: Map<SimJob, boolean>
  outcome: Outcome | null
  /** Whether its worker will never end it. */
  readonly isAbandonedByWorker: boolean
}

export interface TransactionsQueue {
  /**
   * Ends a transaction at the queue.
   * @param jobsDoneOnCommit the jobs that are done if it commits.
   * @param onSaved called when the result is saved.
   */
  endStaged(marker: Marker, jobsDoneOnCommit: Iterable<SimJob>, onSaved: () => void): void
}

const PARTICIPANT = group('g')
const FRESH_ID_COUNT = 20

export class SimTransactions {
  readonly #random: Random
  readonly #queue: TransactionsQueue
  readonly #coordinator = new TestCoordinator()
  #transactions: SimTransaction[] = []
  /** The id of the next transaction of each producer that has no open transaction. */
  readonly #nextTransactionIds: TransactionId[] = []
  /** Markers in flight to the queue. */
  #markers: Marker[] = []

  constructor(random: Random, queue: TransactionsQueue) {
    this.#random = random
    this.#queue = queue
  }

  /** Picks a transaction for a worker to stage a job in. It may already be aborted. */
  pick(): SimTransaction {
    const candidates = this.#transactions.filter(
      ({ outcome, isAbandonedByWorker }) => outcome !== 'commit' && !isAbandonedByWorker,
    )
    if (candidates.length > 0 && this.#random.below(3) > 0) return candidates[this.#random.below(candidates.length)]!
    if (this.#coordinator.shard.freshIdCount < FRESH_ID_COUNT) this.#coordinator.addFreshIds(FRESH_ID_COUNT)
    const id = this.#nextTransactionIds.pop() ?? this.#coordinator.init()
    const transaction = { ...id, jobs: new Map(), outcome: null, isAbandonedByWorker: this.#random.below(8) === 0 }
    this.#transactions.push(transaction)
    return transaction
  }

  /**
   * Records that the queue accepted the job.
   * @returns a callback to call when the queue has saved the staged job.
   */
  recordStaged({ jobs }: SimTransaction, job: SimJob): () => void {
    jobs.set(job, jobs.get(job) ?? false)
    return () => jobs.set(job, true)
  }

  /**
   * Advances the transactions by one simulation step.
   * @param staged the transactions with staged jobs, whose outcome the queue may request from the coordinator.
   * @param isHealing whether faults have stopped, so that every pending action happens immediately.
   */
  step(staged: readonly StagedTransactionSummary[], nowMs: number, isHealing: boolean): void {
    this.#coordinator.nowMs = nowMs
    const happensNow = (oneIn: number): boolean => isHealing || this.#random.below(oneIn) === 0
    if (!isHealing && this.#random.below(100) === 0) {
      this.#coordinator.failOver()
      this.#markers.push(...this.#coordinator.markers)
    }
    for (const each of this.#transactions)
      if (each.outcome === null && !each.isAbandonedByWorker && happensNow(12)) this.#commitOrAbort(each)
    for (const each of staged) if (happensNow(each.isAbandoned ? 3 : 20)) this.#queryCoordinator(each)
    const markers = this.#markers
    this.#markers = []
    for (const marker of markers) {
      if (happensNow(4)) this.#deliver(marker)
      // The marker may be duplicated.
      if (!isHealing && this.#random.below(3) > 0) this.#markers.push(marker)
    }
  }

  /** Whether the queue may be withholding the job from other workers because a transaction staged it. */
  mayHold(job: SimJob): boolean {
    return this.#transactions.some(({ jobs }) => jobs.has(job))
  }

  checkDelivery(job: SimJob): void {
    for (const { jobs, outcome, producerId, producerEpoch } of this.#transactions) {
      const mayBeDelivered = outcome === 'abort' || jobs.get(job) !== true
      invariant(mayBeDelivered, () => {
        const name = `transaction ${producerId}/${producerEpoch}`
        return `job ${nameOf(job)} is handed out, and ${name} ${outcome === null ? 'may be' : 'is'} committed`
      })
    }
  }

  #commitOrAbort(transaction: SimTransaction): void {
    const { producerId, producerEpoch, jobs } = transaction
    const areAllConfirmed = [...jobs.values()].every((isConfirmed) => isConfirmed)
    const outcome = areAllConfirmed && this.#random.below(4) > 0 ? 'commit' : 'abort'
    const result = this.#coordinator.tryEnd({ producerId, producerEpoch }, outcome, [PARTICIPANT])
    // Rejected because the producer's previous transaction has not ended at the queue yet.
    if (result instanceof StratalogError) return
    const { error, next } = this.#coordinator.commitResult(result)
    this.#markers.push(...this.#coordinator.markers)
    transaction.outcome = error === null ? outcome : 'abort'
    if (next !== null) this.#nextTransactionIds.push(next)
  }

  #queryCoordinator({ producerId, producerEpoch, ageMs, isAbandoned }: StagedTransactionSummary): void {
    const verdict = this.#coordinator.queryOutcome({ producerId, producerEpoch }, PARTICIPANT, { ageMs, isAbandoned })
    this.#markers.push(...this.#coordinator.markers)
    if (verdict.kind === 'open') return
    const transaction = this.#transactionEndedBy(verdict.marker)
    if (transaction !== undefined) transaction.outcome ??= verdict.marker.outcome
    this.#deliver(verdict.marker)
  }

  #deliver(marker: Marker): void {
    const jobs = marker.outcome === 'commit' ? this.#transactionEndedBy(marker)?.jobs.keys() : undefined
    this.#queue.endStaged(marker, jobs ?? [], () => {
      this.#coordinator.confirmMarkersWritten([marker])
      this.#markers.push(...this.#coordinator.markers)
    })
  }

  #transactionEndedBy({ producerId, producerEpoch }: Marker): SimTransaction | undefined {
    return this.#transactions.find((each) => each.producerId === producerId && each.producerEpoch === producerEpoch - 1)
  }
}
