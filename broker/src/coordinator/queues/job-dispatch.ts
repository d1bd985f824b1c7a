/**
 * Gives the jobs of a queue to workers: each job to one of them at a time, as many to each as it has room for.
 *
 * ```
 *  log ──► new ──────────────┐                     ┌─ done
 *          repeated (first) ─┴─► taken ─ worker ───┼─ retry, lock over, worker gone ─► waits ─► repeated
 *                                                  └─ failed, or tried too often ─► dead
 * ```
 * Workers stand in line. When there are fewer jobs than they have room for, each gets its share, so that slow jobs spread evenly.
 *
 * A job is handed out again, or goes to the dead letters, only when the log knows what has become of the last delivery. So a lost coordinator
 * forgets one delivery of a job at most, and nobody gets a job that is among the dead letters. The next job of a key waits for the same.
 *
 * Owner: Queue, which reads the log, writes the changes and keeps the time. It calls {@link JobDispatch.run} after every event.
 */
import { invariant, type StratalogError } from '@stratalog/proto'
import type { QueueRecord } from '../consumer-groups/group-records.ts'
import type { JobStaging } from '../consumer-groups/staged-job-requests.ts'
import type { Marker } from '../transactions/transaction-types.ts'
import { AfterSave } from './after-save.ts'
import { backoffOf } from './backoff.ts'
import { isLatest, lockLost, unknownPartition } from './delivery-errors.ts'
import { expiryMs, keyOf, sizeOf } from './job-content.ts'
import type { JobLedger } from './job-ledger.ts'
import { type JobSupply, serve } from './job-sharing.ts'
import { KeyOrder } from './key-order.ts'
import { NewJobs } from './new-jobs.ts'
import type {
  DeadJob,
  Delivery,
  DeliveryId,
  DispatchEffects,
  JobContent,
  JobPlace,
  JobResult,
  LoadedJob,
  QueueRules,
  WorkerOptions,
} from './queue-types.ts'
import { StagedJobs } from './staged-jobs.ts'
import { type Claim, isIn, type KnownJob, placeOf, WaitingWorkers, type Worker } from './waiting-workers.ts'

export interface JobDispatchOptions {
  /** By partition. */
  readonly ledgers: readonly JobLedger[]
  /** Of the coordinator's term. */
  readonly epoch: number
  readonly rules: QueueRules
  /** From 0 to 1, exclusive. */
  readonly random: () => number
  /** What the log has of {@link JobDispatch.staged}; default: nothing. */
  readonly staged?: readonly JobStaging[]
}

/** Open jobs of a partition beyond which none of its new ones is handed out. */
const OPEN_COUNT_MAX = 10_000
/** By key: many may wait for a few, and hide those behind them. Each takes 350 bytes of memory. */
const OPEN_BY_KEY_COUNT_MAX = 200_000
/** Of jobs that are taken or wait: beyond it they are read from the log again when they are repeated. */
const KEPT_BYTES_MAX = 8 * 1024 * 1024

const NEW = { key: null, content: null, worker: null, lockMs: 0, mayDeadLetter: undefined, isSaved: true, isDue: false }

export class JobDispatch {
  /** May change, but for `isByKey`. */
  rules: QueueRules
  /** Jobs that are done once a transaction is committed. */
  readonly staged: StagedJobs
  readonly #options: JobDispatchOptions
  readonly #fresh: NewJobs
  readonly #repeated: KnownJob[] = []
  /** All that are taken or wait, by partition and offset. */
  readonly #known: ReadonlyArray<Map<number, KnownJob>>
  /** By partition; null for queues that know no keys. */
  readonly #orders: ReadonlyArray<KeyOrder<KnownJob>> | null
  readonly #openCountMax: number
  readonly #line = new WaitingWorkers()
  /** Workers that will have room soon: they are served when nobody is left in the line. */
  readonly #ahead = new WaitingWorkers()
  #dead: DeadJob[] = []
  #discarded: DeadJob[] = []
  #missing: JobPlace[] = []
  readonly #afterSave = new AfterSave()
  /** By partition: jobs that are to be handed out again, before new ones, when they are saved. */
  readonly #heldCounts: number[]
  #keptBytes = 0

  constructor(options: JobDispatchOptions) {
    this.#options = options
    this.rules = options.rules
    this.#fresh = new NewJobs(options.ledgers.length)
    this.#heldCounts = options.ledgers.map(() => 0)
    this.#known = options.ledgers.map((ledger, partition) => {
      return new Map([...ledger.openJobs()].map((job) => [job.offset, { ...NEW, partition, job }]))
    })
    const { isByKey } = options.rules
    this.#openCountMax = isByKey ? OPEN_BY_KEY_COUNT_MAX : OPEN_COUNT_MAX
    this.#orders = isByKey ? this.#known.map((jobs) => new KeyOrder(jobs.values())) : null
    const condemned = this.#known.flatMap((jobs) => [...jobs.values()].filter(({ job }) => job.isTaken))
    this.#dead = condemned.map((known) => ({ delivery: this.#idOf(known), content: null, reason: 'it was given up' }))
    if (isByKey) for (const jobs of this.#known) for (const known of jobs.values()) this.#missing.push(placeOf(known))
    this.staged = new StagedJobs(options.ledgers, this.#afterSave)
    for (const each of options.staged ?? []) this.staged.restore(each, this.#known)
  }

  /** Workers that wait for jobs. */
  get waitingCount(): number {
    return this.#line.count
  }

  get takenCount(): number {
    return this.#options.ledgers.reduce((sum, { takenCount }) => sum + takenCount, 0)
  }

  /** Whether more new jobs of a partition are to be read. */
  needsMore(partition: number): boolean {
    return this.#fresh.needsMore(partition)
  }

  /** Null when there is nothing to wait for. */
  get nextDeadlineMs(): number | null {
    const times = this.#options.ledgers.flatMap(({ nextDeadlineMs }) => nextDeadlineMs ?? [])
    return times.length === 0 ? null : Math.min(...times)
  }

  /** New jobs of a partition, in the order of its log. */
  addFresh(partition: number, jobs: readonly Omit<LoadedJob, 'partition'>[]): void {
    const { nextOffset } = this.#ledger(partition)
    for (const job of jobs) if (job.offset >= nextOffset) this.#fresh.add({ partition, ...job })
  }

  /** The content of a job that was missing; null when the log does not have it any more. */
  addMissing({ partition, offset }: JobPlace, content: JobContent | null): void {
    const known = this.#known[partition]!.get(offset)
    const order = this.#orders?.[partition]
    if (known === undefined || (known.job.isTaken && !order?.isUnread(known))) return
    if (content === null) this.#finish(known)
    else if (order?.isUnread(known)) {
      known.key = keyOf(content)
      order.read(known)
    } else {
      this.#keep(known, content)
      this.#repeated.push(known)
    }
  }

  /** @param count how many more jobs it has room for. @param aheadCount how many more it will have room for soon. */
  want({ claim, aheadClaim, options }: Worker, count: number, aheadCount = 0): void {
    this.#line.grow(claim, count)
    if (!options.isExclusive) this.#ahead.grow(aheadClaim, aheadCount)
  }

  /** Some jobs at once. @param deliver is called once, unless {@link withdraw} is first. @param partitions null = any. */
  take(worker: Worker, count: number, deliver: Claim['deliver'], partitions: Claim['partitions'] = null): Claim {
    const claim = { worker, count, isOnce: true, partitions, deliver }
    this.#line.add(claim)
    return claim
  }

  withdraw(claim: Claim): void {
    claim.count = 0
    this.#line.remove(claim)
    this.#ahead.remove(claim)
  }

  remove(worker: Worker, nowMs: number): void {
    for (const claim of [...this.#line.leave(worker), ...this.#ahead.leave(worker)]) claim.count = 0
    for (const taken of worker.taken) {
      taken.worker = null
      if (worker.options.isBound) this.#takeBack(taken, nowMs, 'its worker had gone before it was done')
    }
    worker.taken.clear()
  }

  /** All jobs that a worker has stay its own for another time of its lock. */
  extendAll(worker: Worker, nowMs: number): void {
    for (const { partition, job } of worker.taken) this.#ledger(partition).extend(job, nowMs + worker.options.lockMs)
  }

  /** Errors: LOCK_LOST, INVALID_REQUEST. @param mayDeadLetter that of the sender, which need not be the worker that took the job. */
  settle(
    { delivery, outcome }: JobResult,
    nowMs: number,
    mayDeadLetter?: WorkerOptions['mayDeadLetter'],
  ): StratalogError | null {
    const { partition, offset } = delivery
    const { epoch } = this.#options
    const ledger = this.#options.ledgers[partition]
    if (ledger === undefined) return unknownPartition(partition, this.#options.ledgers.length)
    const known = this.#known[partition]!.get(offset)
    if (known === undefined) {
      // An answer was lost, and the worker repeats what it said.
      return outcome.kind === 'done' && offset < ledger.nextOffset ? null : lockLost(delivery)
    }
    if (!known.job.isTaken) {
      const isStaged = outcome.kind === 'stage' && this.staged.isIn(outcome.transaction, known)
      const isHeard = isStaged || outcome.kind === 'done'
      if (!isHeard || !isLatest(known.job, delivery, epoch)) return lockLost(delivery)
      // Nobody has begun with it since: what is done need not be done again.
      if (!isStaged) this.#finish(known)
      return null
    }
    const isDead = known.job.deadlineMs === Number.POSITIVE_INFINITY
    if (isDead || delivery.epoch !== epoch || delivery.attempt !== known.job.attempts) return lockLost(delivery)
    if (outcome.kind !== 'done' && this.staged.isPostponed(known)) return lockLost(delivery)
    if (outcome.kind === 'fail' || outcome.kind === 'retry') known.mayDeadLetter = mayDeadLetter
    if (outcome.kind === 'extend' || outcome.kind === 'progress') ledger.extend(known.job, nowMs + known.lockMs)
    else if (outcome.kind === 'done') this.#finish(known)
    else if (outcome.kind === 'stage') return this.staged.add(known, outcome.transaction)
    else if (outcome.kind === 'fail') this.#bury(known, outcome.reason)
    else if (outcome.kind === 'give-back') this.#giveBack(known)
    else {
      const delayMs = outcome.delayMs ?? backoffOf(this.rules, known.job.attempts, this.#options.random())
      this.#takeBack(known, nowMs + delayMs, 'it was tried as often as is allowed', false)
    }
    return null
  }

  /** The transaction before `raisedEpoch` has ended, and those before that one are aborted. */
  endStaged(producerId: number, raisedEpoch: number, outcome: Marker['outcome']): void {
    for (const { known, isDone, postponed } of this.staged.end(producerId, raisedEpoch, outcome)) {
      if (isDone) this.#finish(known)
      else if (postponed !== null) postponed()
      else if (!known.job.isTaken) this.#ledger(known.partition).wait(known.job, 0)
    }
  }

  /** A dead job is with the dead letters. */
  buried({ delivery }: DeadJob): void {
    const known = this.#known[delivery.partition]!.get(delivery.offset)
    if (known !== undefined) this.#finish(known)
  }

  /** Finishes an open job without a dead letter. @returns false if it is not open. */
  removeJob({ partition, offset }: JobPlace): boolean {
    const known = this.#known[partition]?.get(offset)
    if (known !== undefined) this.#finish(known)
    return known !== undefined
  }

  /** The log begins there now, or what is before it is not wanted. */
  skipTo(partition: number, offset: number): void {
    const ledger = this.#ledger(partition)
    for (const job of ledger.openJobs()) {
      if (job.offset < offset) this.#forget(this.#known[partition]!.get(job.offset)!)
    }
    ledger.skipTo(offset)
    this.#fresh.skipTo(partition, offset)
  }

  get hasChanges(): boolean {
    return this.#options.ledgers.some(({ hasChanges }) => hasChanges)
  }

  /** See {@link JobLedger.takeChanges}. They are to be saved before the next ones are taken. */
  takeChanges(): QueueRecord[] {
    this.#afterSave.begin()
    return this.#options.ledgers.flatMap((ledger) => ledger.takeChanges())
  }

  /** The log has all changes that were taken. @returns whether there is more to do now. */
  saved(): boolean {
    return this.#afterSave.end()
  }

  /** Hands out what can be handed out. */
  run(nowMs: number): DispatchEffects {
    const lost = new Map<Worker, DeliveryId[]>()
    for (const [partition, ledger] of this.#options.ledgers.entries()) {
      this.#lineUp(partition)
      for (;;) {
        // What lapses now is ready in the next round.
        const { lapsed, ready } = ledger.takeDue(nowMs)
        if (lapsed.length + ready.length === 0) break
        for (const job of lapsed) {
          const known = this.#known[partition]!.get(job.offset)!
          const { worker } = known
          if (worker !== null) lost.set(worker, [...(lost.get(worker) ?? []), this.#idOf(known)])
          this.#takeBack(known, nowMs, 'its worker said nothing until the lock was over')
        }
        for (const job of ready) if (this.#isInOrder(partition)) this.#repeat(this.#known[partition]!.get(job.offset)!)
      }
    }
    for (const [worker, deliveries] of lost) {
      this.#line.passOver(worker)
      worker.options.lost(deliveries)
    }
    this.#handOut(nowMs)
    const effects = { dead: this.#dead, discarded: this.#discarded, missing: this.#missing }
    this.#dead = []
    this.#discarded = []
    this.#missing = []
    return effects
  }

  /** Throws InvariantError when the state is not as it must be. */
  checkInvariants(): void {
    let keptBytes = 0
    for (const [partition, ledger] of this.#options.ledgers.entries()) {
      ledger.checkInvariants()
      const known = this.#known[partition]!
      invariant(known.size === ledger.openCount, () => `${known.size} jobs are known, ${ledger.openCount} are open`)
      for (const { job, content, worker } of known.values()) {
        invariant(ledger.find(job.offset) === job, () => `the job at ${job.offset} is known, and not open`)
        invariant(worker === null || job.isTaken, () => `a worker has the job at ${job.offset}, which is not taken`)
        if (content !== null) keptBytes += sizeOf(content)
      }
    }
    invariant(keptBytes === this.#keptBytes, () => `${keptBytes} bytes are kept, ${this.#keptBytes} are counted`)
  }

  #handOut(nowMs: number): void {
    const given = new Map<Claim, Delivery[]>()
    const supply: JobSupply = {
      isByKey: this.#orders !== null,
      availableCount: (partitions) => this.#availableCount(partitions),
      next: (claim) => this.#next(claim, nowMs),
    }
    serve(this.#line, given, supply)
    // Jobs that come again, or before others, are to be begun at once.
    const mayWait = this.#orders === null && !this.rules.hasPriorities && this.#repeated.length === 0
    if (mayWait) serve(this.#ahead, given, supply)
    for (const [claim, deliveries] of given) {
      if (claim.isOnce) this.withdraw(claim)
      claim.deliver(deliveries)
    }
  }

  /** Buries those whose time is over. */
  #next({ worker, partitions }: Claim, nowMs: number): Delivery | null {
    if (worker.options.budget?.hasCapacity() === false) return null
    for (;;) {
      const next = this.#takeNext(nowMs + worker.options.lockMs, partitions)
      if (next === null) return null
      const { known, content } = next
      known.mayDeadLetter = worker.options.mayDeadLetter
      if (nowMs < expiryMs(content, this.rules.ttlMs)) return this.#give(known, content, worker)
      this.#bury(known, 'nobody did it in time')
    }
  }

  #takeNext(
    lockedUntilMs: number,
    partitions: Claim['partitions'],
  ): { readonly known: KnownJob; readonly content: JobContent } | null {
    for (let place = 0; place < this.#repeated.length; ) {
      const known = this.#repeated[place]!
      if (!isIn(partitions, known.partition)) {
        place++
        continue
      }
      this.#repeated.splice(place, 1)
      // It may have been done in the meantime.
      if (!this.#isWaiting(known)) continue
      this.#ledger(known.partition).take(known.job, lockedUntilMs)
      return { known, content: known.content! }
    }
    for (;;) {
      const fresh = this.#fresh.take((partition) => this.#mayBegin(partition, partitions), this.rules.hasPriorities)
      if (fresh === null) return null
      const known = this.#begin(fresh, lockedUntilMs)
      if (known.job.isTaken) return { known, content: fresh.content }
    }
  }

  /** Takes a new job, unless it has to wait for others of its key. */
  #begin({ partition, offset, content }: LoadedJob, lockedUntilMs: number): KnownJob {
    const ledger = this.#ledger(partition)
    const order = this.#orders?.[partition]
    const key = order === undefined ? null : keyOf(content)
    const job = order?.isHeld(key) ? ledger.holdNew(offset) : ledger.takeNew(offset, lockedUntilMs)
    const known = { ...NEW, partition, job, key }
    this.#known[partition]!.set(offset, known)
    this.#keep(known, content)
    order?.add(known)
    return known
  }

  /** Puts the jobs that a former coordinator has left into the order of their keys, once these are read. */
  #lineUp(partition: number): void {
    const order = this.#orders?.[partition]
    for (const known of order?.takeRead() ?? []) {
      const isFirst = order!.add(known)
      if (this.#isWaiting(known))
        this.#ledger(partition).wait(known.job, isFirst ? known.job.deadlineMs : Number.POSITIVE_INFINITY)
    }
  }

  #isInOrder(partition: number): boolean {
    return this.#orders?.[partition]?.isComplete ?? true
  }

  #mayBegin(partition: number, partitions: Claim['partitions']): boolean {
    if (!isIn(partitions, partition)) return false
    // Jobs that come again come first.
    if (this.#heldCounts[partition]! > 0) return false
    return this.#isInOrder(partition) && this.#ledger(partition).openCount < this.#openCountMax
  }

  #give(taken: KnownJob, content: JobContent, worker: Worker): Delivery {
    taken.worker = worker
    taken.lockMs = worker.options.lockMs
    worker.taken.add(taken)
    worker.options.budget?.charge(content)
    const { deadlineMs, attempts, freeCount } = taken.job
    return { ...this.#idOf(taken), content, lockedUntilMs: deadlineMs, countedAttempts: attempts - freeCount }
  }

  #availableCount(partitions: Claim['partitions']): number {
    let count = this.#repeated.length
    if (partitions !== null) count = this.#repeated.filter(({ partition }) => partitions.has(partition)).length
    return count + this.#fresh.countOf((partition) => this.#mayBegin(partition, partitions))
  }

  /** Whether the job is staged: then the step waits until its transaction is aborted. */
  #postpone(taken: KnownJob, step: () => void): boolean {
    const isStaged = this.staged.postpone(taken, step)
    if (isStaged) this.#leave(taken)
    return isStaged
  }

  #giveBack(taken: KnownJob): void {
    if (this.#postpone(taken, () => this.#giveBack(taken))) return
    this.#leave(taken)
    this.#ledger(taken.partition).giveBack(taken.job)
    this.#holdUntilSaved(taken, true)
  }

  /** @param reason why it is dead if this was the last attempt. */
  #takeBack(taken: KnownJob, notBeforeMs: number, reason: string, comesFirst = true): void {
    if (this.#postpone(taken, () => this.#takeBack(taken, notBeforeMs, reason, comesFirst))) return
    if (taken.job.attempts - taken.job.freeCount >= this.rules.attemptsMax) {
      this.#bury(taken, reason)
      return
    }
    this.#leave(taken)
    this.#ledger(taken.partition).release(taken.job, notBeforeMs)
    this.#holdUntilSaved(taken, comesFirst)
  }

  /** @param comesFirst whether new jobs wait for it: not for one that fails all the time. */
  #holdUntilSaved(known: KnownJob, comesFirst: boolean): void {
    known.isSaved = false
    if (comesFirst) this.#heldCounts[known.partition]!++
    this.#afterSave.add(() => {
      known.isSaved = true
      if (comesFirst) this.#heldCounts[known.partition]!--
      if (known.isDue && this.#isWaiting(known)) this.#repeat(known)
      known.isDue = false
    })
  }

  #repeat(known: KnownJob): void {
    if (!known.isSaved) known.isDue = true
    else if (known.content === null) this.#missing.push(placeOf(known))
    else this.#repeated.push(known)
  }

  /** Keeps the job taken, by nobody, until {@link buried}. */
  #bury(taken: KnownJob, reason: string): void {
    if (this.#postpone(taken, () => this.#bury(taken, reason))) return
    // Decided before the save, because a later coordinator writes a dead letter for every condemned job that it finds.
    if (taken.mayDeadLetter?.() === false) {
      this.#discard(taken, reason)
      return
    }
    this.#leave(taken)
    this.#ledger(taken.partition).condemn(taken.job)
    this.#afterSave.add(() => {
      const isOpen = this.#known[taken.partition]!.has(taken.job.offset)
      if (isOpen) this.#dead.push({ delivery: this.#idOf(taken), content: taken.content, reason })
    })
  }

  #discard(taken: KnownJob, reason: string): void {
    const discarded = { delivery: this.#idOf(taken), content: taken.content, reason }
    this.#finish(taken)
    this.#afterSave.add(() => this.#discarded.push(discarded))
  }

  #finish(known: KnownJob): void {
    this.#forget(known)
    this.#ledger(known.partition).finish(known.job)
  }

  #forget(known: KnownJob): void {
    this.#leave(known)
    this.staged.remove(known)
    this.#known[known.partition]!.delete(known.job.offset)
    if (known.content !== null) this.#keptBytes -= sizeOf(known.content)
    known.content = null
    const order = this.#orders?.[known.partition]
    if (order !== undefined) this.#afterSave.add(() => this.#endTurn(known, order))
  }

  /** The job cannot come again after the next one of its key has begun. */
  #endTurn(known: KnownJob, order: KeyOrder<KnownJob>): void {
    const next = order.end(known)
    // Others may have ended as well. One that the log knows to be dead is taken, even behind others.
    if (next !== null && this.#isWaiting(next)) this.#ledger(known.partition).wait(next.job, 0)
  }

  #leave(taken: KnownJob): void {
    taken.worker?.taken.delete(taken)
    taken.worker = null
  }

  #keep(taken: KnownJob, content: JobContent): void {
    const bytes = sizeOf(content)
    const { isTaken, deadlineMs } = taken.job
    const isNeeded = !isTaken && deadlineMs !== Number.POSITIVE_INFINITY
    if (this.#keptBytes + bytes > KEPT_BYTES_MAX && !isNeeded) return
    this.#keptBytes += bytes
    taken.content = content
  }

  #isWaiting({ partition, job }: KnownJob): boolean {
    return !job.isTaken && this.#ledger(partition).find(job.offset) === job
  }

  #idOf({ partition, job }: KnownJob): DeliveryId {
    return { partition, offset: job.offset, attempt: job.attempts, epoch: this.#options.epoch }
  }

  #ledger(partition: number): JobLedger {
    return this.#options.ledgers[partition]!
  }
}
