/**
 * Transactions that acknowledge jobs of a simulated queue, using the core of the real transaction coordinator.
 *
 * A worker stages jobs, and commits only when the queue has confirmed them all. Otherwise it aborts, or it disappears,
 * in which case the queue queries the coordinator, which aborts. Coordinators fail over. Staging requests and end
 * markers may be delayed, and markers may be duplicated.
 *
 * A job has one outcome: it is not delivered while a transaction that staged it may still commit or has committed.
 */
import { invariant, StratalogError } from '@stratalog/proto'
import type { Random } from 'raft-ts/testing'
import type { StagedListing } from '../../consumer-groups/group-types.ts'
import { group, TestCoordinator } from '../../transactions/test/shard-fixture.ts'
import type { Marker, Outcome, TransactionId } from '../../transactions/transaction-types.ts'
import { nameOf, type SimJob } from './sim-jobs.ts'

interface SimTransaction extends TransactionId {
  /** Each job, and whether the queue has confirmed it. */
  readonly jobs: Map<SimJob, boolean>
  outcome: Outcome | null
  /** Whether its worker will never end it. */
  readonly isAbandonedByWorker: boolean
}

export interface TransactionsQueue {
  /**
   * Ends a transaction at the queue.
   * @param done the jobs that are done if it commits.
   * @param confirmed called when the result is saved.
   */
  endStaged(marker: Marker, done: Iterable<SimJob>, confirmed: () => void): void
}

const PARTICIPANT = group('g')
const FRESH_ID_COUNT = 20

export class SimTransactions {
  readonly #random: Random
  readonly #queue: TransactionsQueue
  readonly #coordinator = new TestCoordinator()
  #all: SimTransaction[] = []
  /** The next transactions of producers that have none open. */
  readonly #nextTransactionIds: TransactionId[] = []
  /** Markers in flight to the queue. */
  #markers: Marker[] = []

  constructor(random: Random, queue: TransactionsQueue) {
    this.#random = random
    this.#queue = queue
  }

  /** Picks a transaction for a worker to stage a job in. It may already be aborted. */
  pick(): SimTransaction {
    const possible = this.#all.filter(
      ({ outcome, isAbandonedByWorker }) => outcome !== 'commit' && !isAbandonedByWorker,
    )
    if (possible.length > 0 && this.#random.below(3) > 0) return possible[this.#random.below(possible.length)]!
    if (this.#coordinator.shard.freshIdCount < FRESH_ID_COUNT) this.#coordinator.addFreshIds(FRESH_ID_COUNT)
    const id = this.#nextTransactionIds.pop() ?? this.#coordinator.init()
    const transaction = { ...id, jobs: new Map(), outcome: null, isAbandonedByWorker: this.#random.below(8) === 0 }
    this.#all.push(transaction)
    return transaction
  }

  /**
   * Records that the queue accepted the job.
   * @returns a callback to call when that is saved.
   */
  recordStaged({ jobs }: SimTransaction, job: SimJob): () => void {
    jobs.set(job, jobs.get(job) ?? false)
    return () => jobs.set(job, true)
  }

  /** @param staged the transactions that the queue could query. */
  step(staged: readonly StagedListing[], nowMs: number, isHealing: boolean): void {
    this.#coordinator.nowMs = nowMs
    const happensNow = (oneIn: number): boolean => isHealing || this.#random.below(oneIn) === 0
    if (!isHealing && this.#random.below(100) === 0) {
      this.#coordinator.failOver()
      this.#markers.push(...this.#coordinator.markers)
    }
    for (const each of this.#all)
      if (each.outcome === null && !each.isAbandonedByWorker && happensNow(12)) this.#decide(each)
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
    return this.#all.some(({ jobs }) => jobs.has(job))
  }

  checkDelivery(job: SimJob): void {
    for (const { jobs, outcome, producerId, producerEpoch } of this.#all) {
      const isFree = outcome === 'abort' || jobs.get(job) !== true
      invariant(isFree, () => {
        const name = `transaction ${producerId}/${producerEpoch}`
        return `job ${nameOf(job)} is handed out, and ${name} ${outcome === null ? 'may be' : 'is'} committed`
      })
    }
  }

  #decide(transaction: SimTransaction): void {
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

  #queryCoordinator({ producerId, producerEpoch, ageMs, isAbandoned }: StagedListing): void {
    const verdict = this.#coordinator.queryOutcome({ producerId, producerEpoch }, PARTICIPANT, { ageMs, isAbandoned })
    this.#markers.push(...this.#coordinator.markers)
    if (verdict.kind === 'open') return
    const transaction = this.#endedBy(verdict.marker)
    if (transaction !== undefined) transaction.outcome ??= verdict.marker.outcome
    this.#deliver(verdict.marker)
  }

  #deliver(marker: Marker): void {
    const jobs = marker.outcome === 'commit' ? this.#endedBy(marker)?.jobs.keys() : undefined
    this.#queue.endStaged(marker, jobs ?? [], () => {
      this.#coordinator.confirm([marker])
      this.#markers.push(...this.#coordinator.markers)
    })
  }

  #endedBy({ producerId, producerEpoch }: Marker): SimTransaction | undefined {
    return this.#all.find((each) => each.producerId === producerId && each.producerEpoch === producerEpoch - 1)
  }
}
