/**
 * A seeded simulation of a work queue under these faults:
 * - Workers take jobs and finish them late or never, with or without transactions. They disconnect and return.
 * - The coordinator fails over, and only a prefix of its written records survives.
 * - Job contents are evicted from memory and read again, and jobs that await a distant retry are parked.
 * - Jobs are purged, deleted by retention or removed, or they expire.
 * - The group's controls (pause, rate limit and job filters) change.
 * - Keys have so few jobs open or in memory that the rest are read from the log.
 * - Jobs with the same key are spread over all partitions. In a queue that is ordered by key, partition reads lag.
 *
 * Most invariants are in the sim-*.ts files. This file checks these:
 * - No worker waits while a job is deliverable.
 * - Only one exclusive worker has jobs at a time.
 * At the end faults stop, and every enqueued job is done, dropped or dead-lettered.
 */
import assert from 'node:assert/strict'
import { JOB_HEADERS, type StratalogError } from '@stratalog/proto'
import { Random } from 'raft-ts/testing'
import { OFFSETS_PER_QUEUE_PAGE } from '../../consumer-groups/group-records.ts'
import type { GroupShard } from '../../consumer-groups/group-shard.ts'
import type { Marker } from '../../transactions/transaction-types.ts'
import { JobDispatch } from '../job-dispatch.ts'
import { JobLedger } from '../job-ledger.ts'
import type { Delivery, DispatchEffects, JobContent, JobPosition, Outcome, QueueRules } from '../queue-types.ts'
import { type Claim, Worker } from '../waiting-workers.ts'
import { GROUP_ID, SimControls } from './sim-controls.ts'
import { SimCrashes } from './sim-crashes.ts'
import { SimFairness } from './sim-fairness.ts'
import { type Coordinator, nameOf, type SimJob, SimJobs } from './sim-jobs.ts'
import { SimStateLog } from './sim-state-log.ts'
import { SimTransactions, type TransactionsQueue } from './sim-transactions.ts'
import { SimTurns } from './sim-turns.ts'

const PARTITIONS = 3
const TOPIC_ID = 'a'.repeat(32)
const STEPS = 400
const FAULT_FREE_STEPS_MAX = 5000
const LOCK_MS = 1000
const BACKOFF_MS = 50
const RULES = { attemptsMax: 3, backoffMs: BACKOFF_MS, backoffMaxMs: 400, ttlMs: Number.POSITIVE_INFINITY }

/** A delivery that a worker has received and may still report on. */
interface HeldDelivery {
  readonly worker: SimWorker
  readonly delivery: Delivery
}

interface SimWorker {
  worker: Worker
  /** Whether the worker's jobs are released when it disconnects, instead of when their locks expire. */
  readonly releasesOnDisconnect: boolean
  readonly isExclusive: boolean
}

export class QueueSimulation implements TransactionsQueue {
  readonly #random: Random
  readonly #rules: QueueRules
  /** Null unless the queue has fair order. */
  readonly #turns: SimTurns | null
  readonly #windowCount: number | undefined
  readonly #jobs: SimJobs
  readonly #fairness: SimFairness
  readonly #controls = new SimControls()
  readonly #crashes = new SimCrashes()
  readonly #changesControls: boolean
  readonly #parksJobs: boolean
  readonly #persistsDeliveryState: boolean
  /** By partition: the number of jobs that the coordinator knows to be in the log. */
  #knownCounts: number[] = Array.from({ length: PARTITIONS }, () => 0)
  /** The in-flight check of the partitions' ends that the dispatcher requested, and the job counts that it found. */
  #unreadJobCheck: { readonly id: number; readonly counts: number[] } | null = null
  #nowMs = 1000
  #haveFaultsStopped = false
  #isDispatching = false
  #epoch = 1
  readonly #log = new SimStateLog(TOPIC_ID, PARTITIONS)
  /** The current coordinator's in-memory state of the group. */
  #shard!: GroupShard
  readonly #transactions: SimTransactions
  #coordinator: Coordinator
  /** By partition: the number of jobs that the coordinator has read. */
  readonly #loadedCounts: number[] = Array.from({ length: PARTITIONS }, () => 0)
  /** The start offset of each partition. */
  readonly #logStarts: number[] = Array.from({ length: PARTITIONS }, () => 0)
  readonly #workers: SimWorker[] = []
  #heldDeliveries: HeldDelivery[] = []
  // The remaining fields belong to the current coordinator.
  #pendingDeadLetters: DispatchEffects['dead'][number][] = []
  /** Jobs whose contents are being read from the log. */
  #pendingContentReads: JobPosition[] = []
  /** The claims (pending requests for jobs) that are limited to one partition, each with that partition. */
  readonly #partitionClaims = new Map<Claim, number>()
  #activeExclusiveWorker: SimWorker | null = null

  constructor(seed: number) {
    this.#random = new Random(seed)
    this.#persistsDeliveryState = seed % 7 < 2
    // A delivery that is saved before it is sent arrives later than the rate limit has counted it.
    const rateLimit = seed % 13 < 7 && !this.#persistsDeliveryState ? { max: 2, periodMs: 600 } : null
    const concurrency = [1, 2, Number.POSITIVE_INFINITY][(seed % 17) % 3]!
    const perKey = seed % 2 === 1 && seed % 11 < 5 ? { concurrency, rateLimit } : undefined
    this.#rules = { ...RULES, isKeyOrdered: seed % 2 === 0, hasPriorities: seed % 3 === 0, perKey }
    this.#windowCount = [1, 2, undefined][(seed % 19) % 3]
    this.#changesControls = seed % 7 > 4
    this.#parksJobs = seed % 4 === 1
    this.#jobs = new SimJobs(PARTITIONS, {
      isKeyOrdered: this.#rules.isKeyOrdered,
      lockMs: LOCK_MS,
      persistsDeliveryState: this.#persistsDeliveryState,
      accepts: (content) => this.#controls.accepts(content),
    })
    this.#fairness = new SimFairness(this.#jobs, PARTITIONS)
    this.#turns = perKey === undefined ? null : new SimTurns(this.#jobs, perKey)
    this.#transactions = new SimTransactions(this.#random, this)
    this.#coordinator = this.#newCoordinator()
    for (let i = 0; i < 4; i++) this.#addWorker(i > 0, seed % 5 === 0 && i > 1)
  }

  run(): void {
    for (let step = 0; step < STEPS; step++) this.#step()
    this.#haveFaultsStopped = true
    this.#controls.current = { ...this.#controls.current, isPaused: false }
    this.#coordinator.dispatch.setControls(this.#controls.current)
    for (let step = 0; step < FAULT_FREE_STEPS_MAX && !this.#isDone(); step++) this.#stepWithoutFaults()
    for (const job of this.#jobs.all()) assert.ok(job.hasEnded, `job ${nameOf(job)} is neither done nor dead-lettered`)
    assert.equal(this.#coordinator.dispatch.takenCount, 0, 'no worker holds a job, but some are counted as in flight')
  }

  #step(): void {
    this.#nowMs += this.#random.below(40)
    const roll = this.#random.below(206)
    if (roll < 40) for (let count = this.#rules.hasPriorities ? 4 : 1; count > 0; count--) this.#put()
    else if (roll < 76) this.#grantCredit()
    else if (roll < 90) this.#takeFromPartition(this.#random.below(PARTITIONS))
    else if (roll < 149) this.#reportRandomOutcome()
    else if (roll < 179) this.#endSave()
    else if (roll < 185) this.#replaceRandomWorker()
    else if (roll < 191) this.#writeDeadLetter()
    else if (roll < 193) this.#nowMs += LOCK_MS
    else if (roll < 196) this.#dropOldJobs(this.#random.below(PARTITIONS))
    else if (roll < 200) this.#failOver()
    else if (roll < 203) this.#removeRandomJob()
    else if (this.#changesControls) this.#changeControls()
    this.#stepTransactions()
    this.#runCoordinator()
  }

  /** Runs one step without faults, in which the workers are fast and correct. */
  #stepWithoutFaults(): void {
    this.#nowMs += 20
    const [held] = this.#heldDeliveries
    if (held === undefined) this.#grantCredit()
    else this.#reportOutcome(held, { kind: 'done' })
    this.#stepTransactions()
    this.#endSave()
    this.#writeDeadLetter()
    this.#runCoordinator()
  }

  #stepTransactions(): void {
    for (const each of this.#coordinator.dispatch.staged.takeAbandoned()) this.#shard.queues.staged.abandon('g', each)
    this.#transactions.step(this.#shard.offsets.staged(this.#nowMs), this.#nowMs, this.#haveFaultsStopped)
  }

  /** Applies a transaction marker to the staged jobs, as StagedAckResolver does in the broker. */
  endStaged({ producerId, producerEpoch, outcome }: Marker, done: Iterable<SimJob>, confirmed: () => void): void {
    const { dispatch } = this.#coordinator
    const forget = (epoch: number, end: Marker['outcome']): void => {
      this.#log.addRecords(this.#shard.offsets.endStaged('g', producerId, epoch, end, this.#nowMs))
    }
    const isStaged = this.#shard.queues.staged.topicIds('g', producerId, producerEpoch).length > 0
    if (!isStaged || outcome === 'abort') {
      forget(producerEpoch, outcome)
      if (isStaged) dispatch.endStaged(producerId, producerEpoch, 'abort')
      this.#log.afterNextSave(confirmed)
      return
    }
    forget(producerEpoch - 1, 'abort')
    dispatch.endStaged(producerId, producerEpoch - 1, 'abort')
    dispatch.endStaged(producerId, producerEpoch, 'commit')
    for (const job of done) if (!job.hasEnded) this.#markEnded(job)
    this.#log.afterNextSave(() => {
      forget(producerEpoch, outcome)
      dispatch.endStaged(producerId, producerEpoch, 'abort')
      this.#log.afterNextSave(confirmed)
    })
  }

  #isDone(): boolean {
    const haveAllEnded = this.#jobs.all().every(({ hasEnded }) => hasEnded)
    return haveAllEnded && !this.#log.isSaving && this.#coordinator.dispatch.takenCount === 0
  }

  #put(): void {
    const partition = this.#random.below(PARTITIONS)
    // Leave gaps between offsets, so that the jobs spread over several pages (the unit in which job state is saved).
    const gap = this.#random.below(5) === 0 ? this.#random.below(OFFSETS_PER_QUEUE_PAGE) : 0
    const offset = (this.#jobs.inPartition(partition).at(-1)?.offset ?? -1) + 1 + gap
    const key = this.#random.below(5) === 0 ? null : Buffer.from(this.#pick(['a', 'b', 'c', 'd', 'e', 'f'])!)
    const headers: JobContent['headers'][number][] = []
    const option = <Value>(name: string, oneIn: number, value: Value): Value | null => {
      if (this.#random.below(oneIn) > 0) return null
      headers.push({ key: name, value: Buffer.from(String(value)) })
      return value
    }
    const ttlMs = option(JOB_HEADERS.ttlMs, 10, this.#random.below(2000))
    const isRedriven = option(JOB_HEADERS.redriven, 10, 1) !== null
    const attemptsMax = option(JOB_HEADERS.attempts, 4, this.#pick([1, 2, 6])!) ?? RULES.attemptsMax
    if (this.#changesControls) option(JOB_HEADERS.onlyGroup, 10, this.#pick([GROUP_ID, 'other']))
    const content: JobContent = { timestampMs: ++this.#nowMs, key, value: Buffer.alloc(10), headers }
    const expiryMs = ttlMs === null || isRedriven ? Number.POSITIVE_INFINITY : content.timestampMs + ttlMs
    this.#jobs.put({ partition, offset }, content, expiryMs, attemptsMax)
  }

  #changeControls(): void {
    this.#controls.change(this.#random)
    this.#coordinator.dispatch.setControls(this.#controls.current)
  }

  #removeRandomJob(): void {
    const job = this.#pick(this.#jobs.all().filter(({ hasEnded }) => !hasEnded))
    if (job === undefined || !this.#coordinator.dispatch.removeJob(job)) return
    job.isPurged = true
    this.#markEnded(job)
  }

  #grantCredit(): void {
    const { worker } = this.#pick(this.#workers)!
    const prefetchCount = this.#random.below(4) === 0 ? 1 + this.#random.below(3) : 0
    this.#coordinator.dispatch.grantCredit(worker, 1 + this.#random.below(3), prefetchCount)
  }

  #takeFromPartition(partition: number): void {
    const taker = this.#pick(this.#workers)!
    const deliver: Claim['deliver'] = (deliveries) => {
      this.#partitionClaims.delete(claim)
      for (const delivery of deliveries) {
        assert.equal(delivery.partition, partition, 'a job was delivered from a partition that was not requested')
        this.#onDelivered(taker, delivery, 'single')
      }
    }
    const count = 1 + this.#random.below(3)
    const claim = this.#coordinator.dispatch.take(taker.worker, count, deliver, new Set([partition]))
    this.#partitionClaims.set(claim, partition)
  }

  /** A worker reports a result, possibly for a job that it no longer holds. */
  #reportRandomOutcome(): void {
    const held = this.#pick(this.#heldDeliveries)
    if (held === undefined) return
    const delayMs = this.#random.below(this.#parksJobs ? 5000 : 300)
    const outcomes: readonly Outcome[] = [
      { kind: 'done' },
      { kind: 'done' },
      { kind: 'extend' },
      { kind: 'progress', progress: '1' },
      { kind: 'retry', delayMs },
      { kind: 'retry', delayMs: null },
      { kind: 'fail', reason: 'no' },
      { kind: 'give-back' },
    ]
    const index = this.#random.below(outcomes.length + 2)
    if (index < outcomes.length) this.#reportOutcome(held, outcomes[index]!)
    else this.#stage(held)
  }

  #stage(held: HeldDelivery): void {
    const transaction = this.#transactions.pick()
    const { producerId, producerEpoch } = transaction
    const error = this.#reportOutcome(held, { kind: 'stage', transaction: { producerId, producerEpoch } })
    if (error === null)
      this.#log.afterNextSave(this.#transactions.recordStaged(transaction, this.#jobs.at(held.delivery)))
  }

  #reportOutcome(held: HeldDelivery, outcome: Outcome): StratalogError | null {
    const { delivery } = held
    const job = this.#jobs.at(delivery)
    const error = this.#coordinator.dispatch.applyResult({ delivery, outcome }, this.#nowMs)
    const endsDelivery = outcome.kind !== 'extend' && outcome.kind !== 'progress' && outcome.kind !== 'stage'
    if (endsDelivery) this.#heldDeliveries = this.#heldDeliveries.filter((each) => each !== held)
    const { holder } = job
    const isHeldByOther = holder !== null && (holder.epoch !== delivery.epoch || holder.attempt !== delivery.attempt)
    assert.ok(
      error !== null || !isHeldByOther,
      `job ${nameOf(job)} accepted a result from a worker that does not hold it`,
    )
    if (error !== null || !endsDelivery) return error
    job.holder = null
    if (outcome.kind === 'done') this.#markEnded(job)
    else if (outcome.kind === 'give-back') job.deliveryCount--
    else if (outcome.kind === 'retry') {
      this.#crashes.onResultReported(job)
      const delayMs = outcome.delayMs ?? 0.8 * Math.min(RULES.backoffMaxMs, BACKOFF_MS * 2 ** (job.deliveryCount - 1))
      job.notBeforeMs = this.#nowMs + Math.floor(delayMs)
    }
    return null
  }

  #markEnded(job: SimJob): void {
    job.hasEnded = true
    this.#log.afterNextSave(() => {
      job.isEndStored = true
    })
  }

  /** Purges the jobs before a random offset, or deletes their records without notifying the queue. */
  #dropOldJobs(partition: number): void {
    const jobs = this.#jobs.inPartition(partition)
    const endOffset = this.#pick(jobs)?.offset ?? 0
    const dropped = jobs.filter(({ offset }) => offset < endOffset)
    if (this.#random.below(2) === 0) {
      this.#coordinator.dispatch.skipTo(partition, endOffset)
      for (const job of dropped) {
        job.isPurged = true
        this.#markEnded(job)
      }
    } else {
      this.#logStarts[partition] = Math.max(this.#logStarts[partition]!, endOffset)
      for (const job of dropped) job.isDeleted = true
    }
  }

  #replaceRandomWorker(): void {
    const index = this.#random.below(this.#workers.length)
    const leaving = this.#workers.splice(index, 1)[0]!
    const held = this.#heldDeliveries.filter(
      ({ worker, delivery }) => worker === leaving && this.#jobs.at(delivery).holder === delivery,
    )
    this.#coordinator.dispatch.removeWorker(leaving.worker)
    if (leaving === this.#activeExclusiveWorker) this.#activeExclusiveWorker = null
    for (const claim of this.#partitionClaims.keys())
      if (claim.worker === leaving.worker) this.#partitionClaims.delete(claim)
    for (const { delivery } of leaving.releasesOnDisconnect ? held : []) {
      this.#onDeliveryLost(delivery)
      if (held.length > 1) this.#crashes.onLostWithOthers(this.#jobs.at(delivery))
    }
    this.#addWorker(leaving.releasesOnDisconnect, leaving.isExclusive)
  }

  #onDeliveryLost(delivery: JobPosition & { readonly attempt: number; readonly epoch: number }): void {
    const job = this.#jobs.at(delivery)
    if (job.holder?.attempt === delivery.attempt && job.holder.epoch === delivery.epoch)
      this.#jobs.recordLostDelivery(job)
  }

  #failOver(): void {
    this.#log.failOver(this.#random)
    this.#pendingDeadLetters = []
    this.#pendingContentReads = []
    this.#partitionClaims.clear()
    this.#activeExclusiveWorker = null
    this.#fairness.failOver()
    this.#unreadJobCheck = null
    this.#controls.failOver()
    this.#crashes.failOver()
    this.#turns?.failOver(this.#nowMs)
    this.#epoch++
    const former = this.#coordinator
    this.#coordinator = this.#newCoordinator()
    this.#jobs.onFailover(former, this.#coordinator, this.#nowMs)
    for (const [partition, { nextOffset }] of this.#coordinator.ledgers.entries()) {
      this.#loadedCounts[partition] = this.#jobs
        .inPartition(partition)
        .filter(({ offset }) => offset < nextOffset).length
    }
    this.#knownCounts = [...this.#loadedCounts]
    for (const each of this.#workers) each.worker = this.#newWorker(each)
  }

  #newCoordinator(): Coordinator {
    this.#shard = this.#log.loadShard(this.#nowMs)
    const progress = this.#shard.queues.progress('g', TOPIC_ID, PARTITIONS)
    assert.ok('response' in progress)
    const ledgers = progress.response.map((each, partition) => {
      return new JobLedger({ groupId: 'g', topicId: TOPIC_ID, partition }, each, 0, this.#parksJobs ? 0 : undefined)
    })
    const random = (): number => this.#random.below(1000) / 1000
    const staged = this.#shard.queues.staged.ofTopic('g', TOPIC_ID)
    const dispatch = new JobDispatch({
      groupId: GROUP_ID,
      ledgers,
      epoch: this.#epoch,
      rules: this.#rules,
      random,
      staged,
      isBehind: (partition) => this.#loadedCounts[partition]! < this.#knownCounts[partition]!,
      mayExpireInBackground: () => true,
      persistsDeliveryState: this.#persistsDeliveryState,
      parkingCount: this.#parksJobs ? 1 : undefined,
      windowCount: this.#windowCount,
      ...(this.#turns && { formerDeliveryMs: this.#turns.failoverMs }),
    })
    dispatch.setControls(this.#controls.current)
    return { ledgers, dispatch }
  }

  #addWorker(releasesOnDisconnect: boolean, isExclusive: boolean): void {
    const simWorker: SimWorker = { releasesOnDisconnect, isExclusive, worker: undefined as unknown as Worker }
    simWorker.worker = this.#newWorker(simWorker)
    this.#workers.push(simWorker)
  }

  #newWorker(simWorker: SimWorker): Worker {
    const deliver = (deliveries: readonly Delivery[], kind: 'streamed' | 'prefetched'): void => {
      for (const delivery of deliveries) this.#onDelivered(simWorker, delivery, kind)
      this.#fairness.onDelivered(simWorker.worker, deliveries)
    }
    return new Worker({
      lockMs: LOCK_MS,
      releasesOnDisconnect: simWorker.releasesOnDisconnect,
      isExclusive: simWorker.isExclusive,
      onEnd: () => undefined,
      deliver: (deliveries) => deliver(deliveries, 'streamed'),
      deliverPrefetched: (deliveries) => deliver(deliveries, 'prefetched'),
      onLost: (lost) => {
        for (const delivery of lost) this.#onDeliveryLost(delivery)
        // An exclusive worker loses its role if its lock expired during a run, but not if its job was removed.
        if (simWorker === this.#activeExclusiveWorker && this.#isDispatching) this.#activeExclusiveWorker = null
      },
    })
  }

  #onDelivered(worker: SimWorker, delivery: Delivery, kind: 'single' | 'streamed' | 'prefetched'): void {
    const job = this.#jobs.at(delivery)
    this.#jobs.onDelivered(delivery, this.#nowMs)
    job.isPrefetched = kind === 'prefetched'
    this.#transactions.checkDelivery(job)
    this.#controls.checkDelivery(delivery, this.#nowMs)
    this.#turns?.onDelivered(job, this.#nowMs)
    this.#crashes.onDelivered(job, kind === 'single' ? null : worker.worker, this.#coordinator)
    this.#heldDeliveries.push({ worker, delivery })
    // A delivery that is saved before it is sent may arrive after another exclusive worker has become active.
    if (!worker.isExclusive || this.#persistsDeliveryState) return
    this.#activeExclusiveWorker ??= worker
    assert.equal(worker, this.#activeExclusiveWorker, 'two exclusive workers hold jobs at the same time')
  }

  /** Does the coordinator's work after an event: reads jobs, dispatches them and saves changes. Checks invariants. */
  #runCoordinator(): void {
    const { dispatch } = this.#coordinator
    this.#readNew()
    if (this.#random.below(2) === 0) {
      for (const position of this.#pendingContentReads.splice(0)) {
        const { isDeleted, content } = this.#jobs.at(position)
        dispatch.supplyContent(position, isDeleted ? null : content)
      }
    }
    if (this.#unreadJobCheck !== null && this.#random.below(2) === 0) {
      this.#knownCounts = this.#unreadJobCheck.counts
      dispatch.completeUnreadJobCheck(this.#unreadJobCheck.id)
      this.#unreadJobCheck = null
    }
    const mustServeWorkers = this.#runDispatch()
    const isRead = (job: SimJob): boolean => {
      const isLoaded = this.#jobs.inPartition(job.partition).indexOf(job) < this.#loadedCounts[job.partition]!
      // A job that was parked at a failover is not read until it is due.
      const { parked, surplus } = dispatch.ledgers[job.partition]!
      if (parked.find(job.offset) !== undefined || surplus.has(job.offset)) return false
      return isLoaded && dispatch.openJob(job)?.timestampMs !== null && !this.#transactions.mayHold(job)
    }
    this.#jobs.checkExpiry(this.#coordinator, this.#nowMs, isRead)
    this.#jobs.check(this.#coordinator, this.#nowMs, (job) => this.#transactions.mayHold(job))
    // In a by-key queue, jobs may wait for other jobs of their partition, so priorities are not checked.
    if (
      this.#rules.hasPriorities &&
      !this.#rules.isKeyOrdered &&
      this.#turns === null &&
      !this.#persistsDeliveryState
    ) {
      this.#fairness.checkPriorities(this.#coordinator, this.#nowMs)
    }
    if (!this.#log.isSaving && (dispatch.hasChanges || this.#log.isNextSaveAwaited)) {
      const changes = dispatch.takeChanges()
      const staged = dispatch.staged.takeUnsaved(TOPIC_ID, this.#nowMs)
      this.#log.addRecords(this.#shard.queues.save('g', changes, this.#nowMs, staged))
      this.#log.beginSave()
      this.#jobs.beginSave()
    }
    const isAllRead = this.#loadedCounts.every((count, partition) => count === this.#jobs.inPartition(partition).length)
    if (mustServeWorkers && isAllRead && this.#pendingContentReads.length === 0 && !dispatch.awaitsRead) {
      const isLimited = this.#turns && ((job: SimJob) => this.#turns!.isLimited(job, this.#nowMs))
      // With such deliveries, the simulation does not know which jobs count against their keys.
      if (isLimited !== null && this.#persistsDeliveryState) return
      this.#jobs.checkNothingReady(this.#coordinator, this.#awaitedPartitions(), this.#nowMs, isLimited)
    }
  }

  /**
   * Runs one dispatch round.
   * @returns whether every waiting worker must get a job if one is available. That is not required while the group's
   * controls hold jobs back, or while a job is suspected of crashing its workers.
   */
  #runDispatch(): boolean {
    const coordinator = this.#coordinator
    this.#jobs.releaseExpiredLocks(coordinator, this.#nowMs)
    this.#fairness.beginRound()
    const hasJobsToSkip = this.#jobs.hasJobsToSkip(coordinator, this.#nowMs)
    const hadSuspects = this.#crashes.check(coordinator)
    this.#isDispatching = true
    const { dead, needingContent, unreadJobCheckId } = coordinator.dispatch.run(this.#nowMs)
    this.#isDispatching = false
    const hasSuspects = this.#crashes.check(coordinator) || hadSuspects
    this.#turns?.checkTurns(coordinator, this.#nowMs, !hasSuspects && !this.#persistsDeliveryState)
    if (!hasJobsToSkip && !hasSuspects && !this.#persistsDeliveryState) {
      this.#fairness.checkWorkers(this.#workers.filter(({ isExclusive }) => !isExclusive).map(({ worker }) => worker))
    }
    for (const each of dead) {
      const job = this.#jobs.at(each.delivery)
      job.isDeadLetterRequested = true
      assert.ok(!each.reason.includes('job expired') || job.expiryMs <= this.#nowMs, `job ${nameOf(job)} expires early`)
      this.#crashes.checkDead(job, each)
    }
    this.#pendingDeadLetters.push(...dead)
    this.#pendingContentReads.push(...needingContent)
    if (unreadJobCheckId !== null) {
      const counts = coordinator.ledgers.map((_, partition) => this.#jobs.inPartition(partition).length)
      this.#unreadJobCheck = { id: unreadJobCheckId, counts }
    }
    return !hasSuspects && !this.#controls.mayBlockDelivery(this.#nowMs)
  }

  #readNew(): void {
    const { dispatch, ledgers } = this.#coordinator
    for (const partition of ledgers.keys()) {
      if (this.#rules.isKeyOrdered && this.#random.below(3) > 0) continue
      const jobs = this.#jobs.inPartition(partition)
      const unreadJobs = jobs.slice(this.#loadedCounts[partition])
      if (unreadJobs.some(({ isDeleted }) => isDeleted)) dispatch.dropDeleted(partition, this.#logStarts[partition]!)
      dispatch.addNewJobs(partition, unreadJobs)
      this.#loadedCounts[partition] = jobs.length
    }
  }

  /** The partitions from which at least one worker is waiting for jobs. */
  #awaitedPartitions(): ReadonlySet<number> {
    // If deliveries are saved before they are sent, the simulation does not know which exclusive worker is active.
    const exclusive = this.#workers.filter(({ isExclusive }) => isExclusive && !this.#persistsDeliveryState)
    const others = this.#workers.filter(({ isExclusive }) => !isExclusive)
    const waits = ({ worker }: SimWorker): boolean => worker.claim.count > 0
    const partitionClaims = [...this.#partitionClaims].filter(
      ([{ worker, count }]) => count > 0 && !worker.options.isExclusive,
    )
    // A worker that waits for a partition may also be exclusive.
    const isFree = this.#activeExclusiveWorker === null && partitionClaims.length === this.#partitionClaims.size
    const isExclusiveWaiting =
      this.#activeExclusiveWorker === null ? isFree && exclusive.some(waits) : waits(this.#activeExclusiveWorker)
    const isAnyPartitionAwaited = others.some(waits) || isExclusiveWaiting
    return new Set(
      isAnyPartitionAwaited ? this.#coordinator.ledgers.keys() : partitionClaims.map(([, partition]) => partition),
    )
  }

  #endSave(): void {
    if (!this.#log.isSaving) return
    this.#log.endSave()
    this.#jobs.endSave()
    this.#coordinator.dispatch.onSaved()
  }

  #writeDeadLetter(): void {
    for (const dead of this.#pendingDeadLetters.splice(0)) {
      const job = this.#jobs.at(dead.delivery)
      job.hasDeadLetter = true
      // The coordinator may fail before it learns the result.
      if (!this.#haveFaultsStopped && this.#random.below(4) === 0) {
        this.#failOver()
        return
      }
      if (!job.hasEnded) this.#markEnded(job)
      this.#coordinator.dispatch.deadLettered(dead)
    }
  }

  #pick<Item>(items: readonly Item[]): Item | undefined {
    return items[this.#random.below(Math.max(1, items.length))]
  }
}
