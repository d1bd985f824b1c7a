/**
 * The produce path: validates each batch, detects duplicates, proposes the batch to Raft and responds to its producer.
 *
 * ```
 *  produce ─> checkClientBatch ─> ProducerState.check ─> RaftGroup.propose ─> waiters ── onWritten / onCommitted ──> done
 * ```
 * Allocates no promise per batch. Batches from a *trusted encoder*, Stratalog's own client, need no per-record work.
 * Calls complete in order, even if they fail, provided that they have the same `acks` and are all trusted or all
 * untrusted. Invariant: `done` of every call is called exactly once.
 */

import { StratalogError } from '@stratalog/proto'
import { type BatchHeader, stampAppendTime } from '@stratalog/proto/records'
import type { PartitionConfig } from '../config/partition-config.ts'
import { canAcceptRecords } from '../replication/disk-space-gate.ts'
import { atCapacity } from '../runtime/capacities.ts'
import type { Listeners } from '../runtime/listeners.ts'
import { OrderedResults } from '../runtime/ordered-results.ts'
import type { Tickable } from '../runtime/tick-loop.ts'
import { type BatchCheckResult, checkClientBatch, type HeaderOrError } from './batch-check.ts'
import { type BatchRules, batchRulesOf, rulesForOrigin } from './batch-rules.ts'
import { ELECTION_WAIT_MS, ElectionWait } from './election-wait.ts'
import type { SequenceReason } from './foreign-sequences.ts'
import { hasOtherRecords, sequenceReasonOf } from './foreign-sequences.ts'
import { NO_TIMEOUT, OffsetWaiters, type ProduceCallback } from './offset-waiters.ts'
import { proposalError } from './partition-errors.ts'
import { mayOvertake, PartitionGaps } from './partition-gaps.ts'
import type { ReplicaParts } from './partition-types.ts'
import type { Durability, ProduceOptions, ProduceSuccess } from './produce-outcome.ts'
import type { ProducerBatch } from './producer-state.ts'
import { BatchKeys } from './proposed-keys.ts'
import { RecompressedBatch } from './recompression.ts'
import { sequenceGapError } from './sequence-gaps.ts'

const LOW_DISK_SPACE_MESSAGE =
  'the disks of this partition are nearly full: it rejects writes until disk space is freed'

interface AppendOptions extends ProduceOptions {
  /** Filled while the batch is validated, if the topic has a key index. */
  readonly keys?: BatchKeys
}

interface WaitingBatch {
  readonly batch: Buffer
  readonly checked: BatchCheckResult
  readonly options: AppendOptions
  readonly done: ProduceCallback
}

export class AppendPath implements Tickable {
  readonly #parts: ReplicaParts
  #config: PartitionConfig
  #rules: BatchRules
  /** Producers with `acks=all`, acknowledged after the commit. */
  readonly #commitWaiters: OffsetWaiters
  /** Producers with `acks=leader`, acknowledged after the leader's write. */
  readonly #writeWaiters: OffsetWaiters
  /**
   * Preserves the order of batches that are validated asynchronously. Trusted and untrusted (`foreign`) batches have
   * separate queues, because they come from different clients and need no order between them.
   */
  readonly #validationOrder = { trusted: new OrderedResults(), foreign: new OrderedResults() }
  /** Batches that wait for a leader election to finish. */
  readonly #electionWait: ElectionWait<WaitingBatch>
  /** All groups have finished the jobs below `endOffset`, except `openCount` at most. Valid for one leader epoch. */
  queueProgress: { readonly endOffset: number; readonly openCount: number; readonly leaderEpoch: number } | null = null
  #gaps: PartitionGaps | null = null
  /** End of the last batch with `acks=leader`. */
  #leaderAcksEnd = 0

  /** @param changes notifies of changes to the replica's state. */
  constructor(parts: ReplicaParts, changes: Listeners, config: PartitionConfig) {
    this.#parts = parts
    this.#electionWait = new ElectionWait(parts, changes, ({ batch, checked, options, done }) => {
      this.#appendInOrder(batch, checked, options, done)
    })
    this.#config = config
    this.#rules = batchRulesOf(config, parts.context.ticks.clock, parts.context)
    const { ticks, traffic } = parts.context
    this.#commitWaiters = new OffsetWaiters(ticks.clock, traffic.produceLatency)
    this.#writeWaiters = new OffsetWaiters(ticks.clock, traffic.produceLatency)
  }

  get waiterCount(): number {
    return this.#commitWaiters.count + this.#writeWaiters.count
  }

  /** Exclusive end of the offsets acknowledged with `acks=leader`. They may not be committed yet. */
  get leaderAcknowledgedEnd(): number {
    return Math.min(this.#leaderAcksEnd, this.#parts.log.writtenEndOffset)
  }

  updateConfig(config: PartitionConfig): void {
    this.#config = config
    this.#rules = batchRulesOf(config, this.#rules.clock, this.#parts.context)
    if (this.#commitWaiters.count > 0) this.onCommitted(this.#parts.group.highWatermark)
  }

  /**
   * Appends one whole record batch.
   *
   * @param batch exactly one RecordBatch v2. The caller must not modify it afterwards; offset and epoch are written
   * into it.
   * @param done called exactly once, immediately or later, and in call order for the same `acks` and kind of encoder.
   * The outcome reports the durability. Errors in the outcome: any from `checkClientBatch`, NOT_LEADER_OR_FOLLOWER,
   * LEADER_NOT_AVAILABLE, OUT_OF_ORDER_SEQUENCE_NUMBER, DUPLICATE_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, OVERLOADED,
   * NOT_ENOUGH_REPLICAS, DISK_FULL, REQUEST_TIMED_OUT, STORAGE_ERROR, PARTITION_DAMAGED, SHUTTING_DOWN.
   */
  produce(batch: Buffer, given: ProduceOptions, done: ProduceCallback): void {
    const options = this.#withKeys(given)
    const { isEncoderTrusted = false, awaitsElection = false, timeoutMs } = options
    const mustWait = this.#electionWait.mustWait(awaitsElection && timeoutMs > ELECTION_WAIT_MS)
    const unavailableError = mustWait ? null : this.#parts.errors.current()
    const rules = rulesForOrigin(this.#rules, options)
    const checked =
      unavailableError ??
      checkClientBatch(batch, options.keys ? { ...rules, keys: options.keys } : rules, this.#parts, isEncoderTrusted)
    if (mustWait) this.#electionWait.add({ batch, checked, options, done })
    else this.#appendInOrder(batch, checked, options, done)
  }

  /**
   * Immediately proposes the batches that waited for this election, which saves each replica a flush. The new leader
   * does not know the high watermark yet. A batch therefore qualifies only if it can be validated without the high
   * watermark and has `acks=all`.
   */
  onElected(): void {
    const { producers, errors } = this.#parts
    const { trusted, foreign } = this.#validationOrder
    if (errors.terminalError !== null || producers.isBeingRebuilt || !trusted.isIdle || !foreign.isIdle) return
    if (this.#config.recordCountMax >= 0) return
    this.#electionWait.offer(({ batch, checked, options, done }) => {
      if (checked instanceof Promise || checked instanceof StratalogError) return false
      if (options.acks !== 'all' || checked.transactional) return false
      const producer = producerOf(checked)
      if (producer !== null && producers.check(producer).kind !== 'new') return false
      return this.#propose(batch, checked, producer, options, done) === null
    })
  }

  /** Jobs that the broker moves may have the keys of any partition, because no client could resend them. */
  #withKeys(options: ProduceOptions): AppendOptions {
    const { keys, partition } = this.#parts
    if (keys === null) return options
    return { ...options, keys: new BatchKeys(partition, options.origin === 'queue' ? null : keys.partitionCount) }
  }

  #appendInOrder(batch: Buffer, checked: BatchCheckResult, options: AppendOptions, done: ProduceCallback): void {
    const order = this.#validationOrder[options.isEncoderTrusted === true ? 'trusted' : 'foreign']
    order.deliver<HeaderOrError | RecompressedBatch>(checked, (result) => {
      if (!(result instanceof RecompressedBatch)) this.#appendOrReject(batch, result, options, done)
      else {
        this.#appendOrReject(result.batch, result.header, options, (outcome) => {
          result.release()
          done(outcome)
        })
      }
    })
  }

  #appendOrReject(batch: Buffer, checked: HeaderOrError, options: AppendOptions, done: ProduceCallback): void {
    const rejection = this.#append(batch, checked, options, done)
    if (rejection === null) return
    this.#gaps?.onRejected(batch, rejection)
    this.#reject(rejection, options, done)
  }

  #reject(error: StratalogError, options: AppendOptions, done: ProduceCallback): void {
    const waiters = options.acks === 'leader' ? this.#writeWaiters : this.#commitWaiters
    if (options.acks === 'none' || !waiters.hasPending) done({ kind: 'error', error })
    else waiters.add(0, 0, NO_TIMEOUT, { kind: 'error', error }, done)
  }

  /** Acknowledges the batches below `endOffset`, the new high watermark. */
  onCommitted(endOffset: number): void {
    const { group, log } = this.#parts
    // The followers can commit a batch before this broker has written it.
    if (endOffset > log.writtenEndOffset) this.onWritten(endOffset)
    let acknowledgedEnd = endOffset
    if (this.#needsMoreThanMajority()) {
      const matches = group.replicaStates().flatMap(({ role, matchOffset }) => (role === 'voter' ? matchOffset : []))
      acknowledgedEnd = Math.min(endOffset, matches.sort((a, b) => b - a)[this.#config.inSyncReplicasMin - 1] ?? 0)
    }
    // A commit stands for a majority of syncs, unless the leader has counted its own copy before it was synced.
    const countsOnlySyncs = this.#config.flushPolicy === 'fsync' && group.acknowledgedEnd <= log.flushedEndOffset
    this.#commitWaiters.advanceTo(acknowledgedEnd, countsOnlySyncs ? endOffset : log.flushedEndOffset)
  }

  /** Called when a follower may have received committed batches. */
  onReplicated(): void {
    if (this.#commitWaiters.count > 0 && this.#needsMoreThanMajority())
      this.onCommitted(this.#parts.group.highWatermark)
  }

  #needsMoreThanMajority(): boolean {
    const { inSyncReplicasMin } = this.#config
    return inSyncReplicasMin > 1 && inSyncReplicasMin > (this.#parts.group.members.voters.length >> 1) + 1
  }

  #tooFewReplicasError(): StratalogError | null {
    if (!this.#needsMoreThanMajority()) return null
    const { topic, partition, group } = this.#parts
    const { inSyncReplicasMin } = this.#config
    const voters = group.replicaStates().filter(({ role }) => role === 'voter')
    const count = voters.filter(({ isCaughtUp }) => isCaughtUp).length
    if (count >= inSyncReplicasMin) return null
    const text = `${topic}-${partition} has ${count} of ${voters.length} replicas in sync, and min.insync.replicas is ${inSyncReplicasMin}`
    const hint = 'Start the brokers that are down, raise the replication factor, or lower min.insync.replicas.'
    return new StratalogError('NOT_ENOUGH_REPLICAS', text, { topic, partition, hint })
  }

  /** Acknowledges the `acks=leader` batches below `endOffset`, the end of the data written to the page cache. */
  onWritten(endOffset: number): void {
    this.#writeWaiters.advanceTo(endOffset, this.#parts.log.flushedEndOffset)
  }

  /** Fails and removes every waiter, because the replica has stopped serving. */
  failAll(error: StratalogError): void {
    this.#commitWaiters.failAll({ kind: 'error', error })
    this.#writeWaiters.failAll({ kind: 'error', error })
  }

  /** Fails every waiter but leaves it queued, because its batch may still be committed. */
  failAllInPlace(error: StratalogError): void {
    this.#commitWaiters.failAllInPlace({ kind: 'error', error })
    this.#writeWaiters.failAllInPlace({ kind: 'error', error })
  }

  /** Times out overdue waiters. Returns false if there were no waiters, in which case no more ticks are needed. */
  tick(nowMs: number): boolean {
    if (this.waiterCount === 0) return false
    this.#commitWaiters.expire(nowMs, this.#timeoutOutcome)
    this.#writeWaiters.expire(nowMs, this.#timeoutOutcome)
    return true
  }

  #queueFullError(recordCountMax: number): StratalogError {
    return this.#error(
      'QUEUE_FULL',
      `the partition holds ${recordCountMax} records, which is the limit set by queue.max.records`,
    )
  }

  #tooManyTransactionsError(): StratalogError {
    const { openCount } = this.#parts.log.transactions
    const text = `the partition has ${openCount} open transactions, which is the limit set by limits.partition.producers.max`
    return atCapacity('open-transactions', this.#error('OVERLOADED', text))
  }

  #admits(producer: ProducerBatch, { origin = 'client' }: AppendOptions): boolean {
    const { producers, context } = this.#parts
    if (origin !== 'client' || producers.lastBatchOf(producer.producerId) !== null) return true
    return context.producerBudget?.admits(producers) ?? true
  }

  #tooManyProducersError(): StratalogError {
    const text = `the partition tracks ${this.#parts.producers.producerCount} recently active producers, and has no room for another`
    return atCapacity('idempotent-producers', this.#error('OVERLOADED', text))
  }

  /** An upper bound on the records that count against `queue.max.records`. */
  #unfinishedCount(): number {
    const { log, group } = this.#parts
    const count = log.recordCount(group.endOffset)
    const progress = this.queueProgress
    if (progress === null || progress.leaderEpoch !== group.leaderEpoch || progress.endOffset > group.endOffset)
      return count
    return Math.min(count, count - log.recordCount(progress.endOffset) + progress.openCount)
  }

  readonly #timeoutOutcome = (): { kind: 'error'; error: StratalogError } => ({
    kind: 'error',
    error: this.#error('REQUEST_TIMED_OUT', 'the batch was not acknowledged within timeout_ms'),
  })

  /**
   * Appends the batch unless it is a duplicate, and schedules its response.
   * @returns the error if the batch is rejected, else null.
   */
  #append(batch: Buffer, header: HeaderOrError, options: AppendOptions, done: ProduceCallback): StratalogError | null {
    const { producers } = this.#parts
    if (header instanceof StratalogError) return header
    // The partition may have stopped serving while the records were read.
    const unavailableError = this.#parts.errors.current()
    if (unavailableError !== null) return unavailableError
    const producer = producerOf(header)
    if (producer !== null && producers.isBeingRebuilt) return this.#parts.errors.notLeader()
    const check = producer === null ? null : producers.check(producer)
    if (check?.kind === 'refused') {
      const reason = (options.origin ?? 'client') === 'client' ? sequenceReasonOf(this.#parts, producer!) : null
      if (reason === 'SEQUENCE_GAP' && options.acceptsGap && this.#isLastingGap(producer!))
        return this.#propose(batch, header, producer, options, done)
      this.#rejectAfterLeadershipCheck(this.#sequenceError(check.code, check.message, reason), options, done)
      return null
    }
    if (check?.kind === 'unknown' && mayOvertake(options)) {
      this.#gaps ??= new PartitionGaps(this.#parts)
      if (!this.#gaps.isLasting(producer!)) return sequenceGapError(this.#parts, producer!)
    }
    if (check?.kind === 'undecided') {
      return this.#error(
        'CONCURRENT_TRANSACTIONS',
        `the last transaction of producer ${producer!.producerId} is still open`,
      )
    }
    if (check?.kind === 'duplicate') {
      const { baseOffset, lastOffset, leaderEpoch, logAppendTimeMs } = check.batch
      const isCompared = (options.origin ?? 'client') === 'client' && options.acks !== 'none'
      const respond = isCompared ? this.#compareDuplicate(batch, baseOffset, options, done) : done
      this.#respondAt(lastOffset + 1, { baseOffset, leaderEpoch, logAppendTimeMs, duplicate: true }, options, respond)
      return null
    }
    return this.#propose(batch, header, producer, options, done)
  }

  #isLastingGap(producer: ProducerBatch): boolean {
    const { topic, partition, context } = this.#parts
    this.#gaps ??= new PartitionGaps(this.#parts)
    if (!this.#gaps.isLasting(producer)) return false
    const { producerId } = producer
    context.logger.warn(
      { topic, partition, producerId },
      'a producer continues after batches that the partition has lost',
    )
    return true
  }

  /** Delays later responses until the batch has been compared with the stored one, and returns its callback. */
  #compareDuplicate(batch: Buffer, baseOffset: number, options: AppendOptions, done: ProduceCallback): ProduceCallback {
    const waiters = options.acks === 'all' ? this.#commitWaiters : this.#writeWaiters
    const text = `the batch has the sequence numbers of the one at offset ${baseOffset}, but other records`
    const error = this.#sequenceError('OUT_OF_ORDER_SEQUENCE_NUMBER', text, 'SEQUENCE_REUSED')
    const release = waiters.hold(0, NO_TIMEOUT, { kind: 'error', error }, () => undefined)
    if (waiters.count === 1) this.#parts.context.ticks.add(this)
    let isOther = false
    hasOtherRecords(this.#parts, baseOffset, Buffer.from(batch)).then(
      (result) => {
        isOther = result
        release()
        this.#completeWaiters(options)
      },
      (cause: unknown) => this.#parts.group.onStorageFailed(cause),
    )
    return (outcome) => done(isOther && outcome.kind === 'ok' ? { kind: 'error', error } : outcome)
  }

  #sequenceError(code: StratalogError['code'], message: string, reason: SequenceReason | null): StratalogError {
    const { topic, partition } = this.#parts
    return new StratalogError(code, message, { topic, partition, ...(reason && { metadata: { reason } }) })
  }

  /**
   * Proposes a non-duplicate batch unless a limit prevents it.
   * @returns the error if it is rejected, else null.
   */
  #propose(
    batch: Buffer,
    header: BatchHeader,
    producer: ProducerBatch | null,
    options: AppendOptions,
    done: ProduceCallback,
  ): StratalogError | null {
    const { log, group, producers, traffic, context, keys } = this.#parts
    const refusal = options.precondition?.() ?? (options.acks === 'all' ? this.#tooFewReplicasError() : null)
    if (refusal) return refusal
    const beginsTransaction = header.transactional && producers.statusOf(producer!.producerId)?.openFrom == null
    if (beginsTransaction && log.transactions.openCount >= producers.producerCountMax)
      return this.#tooManyTransactionsError()
    if (producer !== null && !this.#admits(producer, options)) return this.#tooManyProducersError()
    const { recordCountMax } = this.#config
    if (recordCountMax >= 0 && this.#unfinishedCount() >= recordCountMax) return this.#queueFullError(recordCountMax)
    if (log.state.kind === 'disk-full') return this.#error('DISK_FULL', log.state.error.message, log.state.error)
    if (!hasDiskSpace(this.#parts)) return this.#error('DISK_FULL', LOW_DISK_SPACE_MESSAGE)
    const nowMs = context.ticks.clock.nowMs()
    const logAppendTimeMs = this.#config.timestampType === 'LogAppendTime' ? nowMs : -1
    if (logAppendTimeMs !== -1) stampAppendTime(batch, 0, logAppendTimeMs)
    const proposed = group.propose(batch, header.lastOffsetDelta + 1)
    if (proposed.kind !== 'accepted') return proposalError(proposed, this.#parts)
    context.diskSpace.reserve(batch.length)
    traffic.recordWrite(header.lastOffsetDelta + 1, batch.length)
    const { base: baseOffset, end, term: leaderEpoch } = proposed
    keys?.proposed.lead(leaderEpoch, baseOffset)
    keys?.proposed.onProposed(options.keys, baseOffset, end, header.transactional)
    if (producer !== null) this.#gaps?.forget(producer)
    if (producer === null) producers.advanceTo(end)
    else producers.append(producer, { baseOffset, lastOffset: end - 1, leaderEpoch, logAppendTimeMs }, nowMs)
    this.#respondAt(end, { baseOffset, leaderEpoch, logAppendTimeMs, duplicate: false }, options, done)
    return null
  }

  /**
   * Responds with an error that the producer will not retry. A majority must first confirm this broker's leadership,
   * because a deposed leader does not know what its successor has acknowledged.
   */
  #rejectAfterLeadershipCheck(error: StratalogError, options: AppendOptions, done: ProduceCallback): void {
    const { group, context } = this.#parts
    if (group.isSoleVoter || options.acks === 'none') {
      this.#reject(error, options, done)
      return
    }
    const waiters = options.acks === 'all' ? this.#commitWaiters : this.#writeWaiters
    const release = waiters.hold(context.ticks.clock.monotonicMs(), options.timeoutMs, { kind: 'error', error }, done)
    if (waiters.count === 1) context.ticks.add(this)
    group.confirmLeadership(() => {
      release()
      this.#completeWaiters(options)
    })
  }

  /** Responds with success once the log has reached `endOffset` with the durability that `acks` requires. */
  #respondAt(
    endOffset: number,
    position: Pick<ProduceSuccess, 'baseOffset' | 'leaderEpoch' | 'logAppendTimeMs' | 'duplicate'>,
    options: AppendOptions,
    done: ProduceCallback,
  ): void {
    const { log, context } = this.#parts
    const outcome: ProduceSuccess = {
      kind: 'ok',
      baseOffset: position.baseOffset,
      leaderEpoch: position.leaderEpoch,
      logAppendTimeMs: position.logAppendTimeMs,
      logStartOffset: log.earliestOffset,
      durability: this.#durability(options),
      duplicate: position.duplicate,
    }
    if (options.acks === 'none') {
      done(outcome)
      return
    }
    if (options.acks === 'leader' && endOffset > this.#leaderAcksEnd) this.#leaderAcksEnd = endOffset
    const waiters = options.acks === 'all' ? this.#commitWaiters : this.#writeWaiters
    waiters.add(endOffset, context.ticks.clock.monotonicMs(), options.timeoutMs, outcome, done)
    if (waiters.count === 1) context.ticks.add(this)
    // The original of a duplicate batch may already be committed or written.
    this.#completeWaiters(options)
  }

  #completeWaiters({ acks }: ProduceOptions): void {
    const { log, group } = this.#parts
    if (acks === 'all') this.onCommitted(group.highWatermark)
    else this.onWritten(Math.max(log.writtenEndOffset, group.highWatermark))
  }

  #durability({ acks }: ProduceOptions): Durability {
    if (acks !== 'all') return 'memory'
    if (this.#config.flushPolicy === 'fsync') return 'fsynced'
    return this.#parts.group.isSoleVoter ? 'memory' : 'replicated'
  }

  #error(code: StratalogError['code'], message: string, cause?: unknown): StratalogError {
    const { topic, partition } = this.#parts
    return new StratalogError(code, message, { topic, partition, cause })
  }
}

/** Whether this replica and a majority of the voters have disk space for client records. */
export function hasDiskSpace({ group, context }: ReplicaParts): boolean {
  const { diskSpace } = context
  return diskSpace.isAmple || canAcceptRecords(diskSpace, group.nodeId, group.members.voters)
}

export function producerOf(header: BatchHeader): ProducerBatch | null {
  const { producerId, producerEpoch, baseSequence, lastOffsetDelta, transactional } = header
  if (producerId === null || producerEpoch === null || baseSequence === null) return null
  return { producerId, producerEpoch, baseSequence, recordCount: lastOffsetDelta + 1, isTransactional: transactional }
}
