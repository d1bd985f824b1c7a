/**
 * The producer's queue of batches for one partition. It decides when each batch is sent, retried or failed. It does no
 * I/O and reads no clock: the time is passed in, and results are reported through `QueueEvents`.
 *
 * ```
 *   append -> open -> ready -> in flight -> acknowledged | failed
 *              (full or due)      |   ^
 *                                 v   |   nothing in flight, backoff over
 *                               resend
 * ```
 * Invariant: batches are sent in creation order. After a failure, nothing is sent until every batch in flight has a
 * response; then the retries go first, with their original order and sequence numbers.
 * Invariant (idempotent): the first batch after a start, a failure or a long pause is sent alone. Brokers up to 0.6.0
 * accept any sequence number from an unknown producer at once, so a second batch could overtake the first and make it
 * look like a duplicate.
 * Invariant: an oversized batch of several records is split in place. The parts inherit its sequence numbers and its
 * `mayBeWritten` flag (it may already have been written), so they fail instead of being written twice. With
 * `keepsBatchesWhole`, an oversized batch fails without being split.
 * Invariant (not idempotent): a batch that may have been written is never retried.
 */
import { type BackoffOptions, backoffDelayMs } from '@stratalog/client'
import { invariant, StratalogError } from '@stratalog/proto'
import { BatchSequencer } from './batch-sequencer.ts'
import type { ProducerConfig } from './config.ts'
import {
  actionFor,
  isSequenceReused,
  needsLeaderLookup,
  schemaViolationsOf,
  sequenceReusedError,
  withLossExplained,
} from './error-action.ts'
import type { IdentitySource, ProducerIdentity } from './idempotence.ts'
import type { ProducerBatch } from './producer-batch.ts'
import type { BatchAck } from './record-ack.ts'
import { type BatchSizeLimit, INITIAL_BATCH_SIZE_LIMIT } from './send-window.ts'

export interface QueueOptions
  extends Pick<ProducerConfig, 'idempotent' | 'maxInFlight' | 'lingerMs' | 'deliveryTimeoutMs'> {
  /** Whether batches must be compressed, in the thread pool, before they can be sent. */
  readonly compresses: boolean
  /** Uniform in [0, 1). */
  readonly random: () => number
  /** The source of producer identities. Default: the sender's. */
  readonly identities?: IdentitySource
  /** Sequence of the first batch. Default 0. */
  readonly firstSequence?: number
  /** Whether a batch that is too large fails instead of being split. Default false. */
  readonly keepsBatchesWhole?: boolean
}

/** The queue's event callbacks, which are called synchronously. */
export interface QueueEvents {
  /** Called, only if batches are compressed, when a batch is complete and must be compressed. */
  readonly sealed: (batch: ProducerBatch, queue: PartitionQueue) => void
  /** Splits a batch (ProducerBatch.split). Returns the parts, which replace the batch. */
  readonly split: (batch: ProducerBatch, ends: readonly number[]) => readonly ProducerBatch[]
  readonly acknowledged: (batch: ProducerBatch, ack: BatchAck) => void
  readonly failed: (batch: ProducerBatch, error: StratalogError) => void
}

const BATCH_BACKOFF: BackoffOptions = { initialMs: 20, maxMs: 1_000 }
/** Backoff after errors that a leader election resolves. */
const LEADER_BACKOFF: BackoffOptions = { initialMs: 20, maxMs: 250 }
/** After a pause of this length the broker may have forgotten the producer. */
const PRODUCER_IDLE_MS = 60_000
const DUPLICATE_ACK: BatchAck = {
  baseOffset: -1,
  leaderEpoch: 0,
  logAppendTimeMs: -1,
  durability: 'memory',
  duplicate: true,
}

export class PartitionQueue {
  readonly topic: string
  readonly partition: number
  /** Set when the known leader has failed. Nothing is sent until the leader has been looked up again. */
  needsLeaderRefresh = false
  /** The limit on the batch size, derived from the rate of the link to the leader. */
  batchSizeLimit: BatchSizeLimit = INITIAL_BATCH_SIZE_LIMIT
  /** The batch being filled. */
  openBatch: ProducerBatch | null = null
  readonly #options: QueueOptions
  readonly #events: QueueEvents
  readonly #sequencer: BatchSequencer
  readonly #splitParts = new WeakSet<ProducerBatch>()
  #ready: ProducerBatch[] = []
  #inFlight: ProducerBatch[] = []
  #batchesToResend: ProducerBatch[] = []
  #lastAckMs = 0
  #failureCount = 0
  #retryAtMs = 0
  /** The `fillDelayMs` argument of the last call of {@link prepare}. */
  #fillDelayMs = 0
  /** Epoch of the last known leader; 0 = none yet. */
  #leaderEpoch = 0

  constructor(topic: string, partition: number, options: QueueOptions, events: QueueEvents) {
    this.topic = topic
    this.partition = partition
    this.#options = options
    this.#events = events
    this.#sequencer = new BatchSequencer(options.firstSequence)
  }

  get identities(): IdentitySource | null {
    return this.#options.identities ?? null
  }

  get hasUnsent(): boolean {
    return this.openBatch !== null || this.#ready.length > 0 || this.#batchesToResend.length > 0
  }

  /** The time when the oldest record was passed to the producer, in ms since 1970; Infinity if there is none. */
  get oldestCreatedMs(): number {
    let oldestCreatedMs = this.openBatch?.createdMs ?? Infinity
    for (const { createdMs } of this.#batchesToResend) oldestCreatedMs = Math.min(oldestCreatedMs, createdMs)
    for (const { createdMs } of this.#inFlight) oldestCreatedMs = Math.min(oldestCreatedMs, createdMs)
    for (const { createdMs } of this.#ready) oldestCreatedMs = Math.min(oldestCreatedMs, createdMs)
    return oldestCreatedMs
  }

  /** The producer id and epoch that must be replaced before this queue can continue; null if there is none. */
  get identityToRenew(): ProducerIdentity | null {
    return this.#sequencer.identityToRenew
  }

  /** Records the leader's epoch. Returns whether the leader has changed, in which case the backoff is cleared. */
  updateLeaderEpoch(leaderEpoch: number): boolean {
    const isChange = this.#leaderEpoch !== 0 && leaderEpoch !== this.#leaderEpoch
    this.#leaderEpoch = leaderEpoch
    if (!isChange) return false
    this.#retryAtMs = 0
    this.#failureCount = Math.min(this.#failureCount, 1)
    return true
  }

  /** Whether the open batch can take a record of this size without growing beyond `batchBytesMax`. */
  hasSpaceFor(recordBytes: number, batchBytesMax: number): boolean {
    if (this.openBatch === null) return true
    return this.openBatch.builder!.sizeBytes + recordBytes <= Math.min(batchBytesMax, this.batchSizeLimit.batchBytesMax)
  }

  /** Closes the open batch to further records, and queues it for sending. */
  seal(): void {
    const batch = this.openBatch
    if (batch === null) return
    this.openBatch = null
    this.#ready.push(batch)
    if (this.#options.compresses) this.#events.sealed(batch, this)
  }

  /**
   * Seals the open batch if it is due, and returns whether a batch is ready for `take`, which may still have to wait
   * for a producer id. The open batch keeps filling while `maxInFlight` batches are in flight.
   * @param fillDelayMs how long the batch should keep filling because the leader is busy; 0 if it is not busy.
   */
  prepare(nowMs: number, flushing: boolean, fillDelayMs: number): boolean {
    this.#fillDelayMs = fillDelayMs
    if (this.needsLeaderRefresh || this.#batchesToResend.length > 0 || nowMs < this.#retryAtMs) return false
    if (this.#inFlight.length >= this.#inFlightMax()) return false
    if (this.#ready.length === 0 && this.openBatch !== null) {
      const { lingerMs } = this.#options
      const ageMs = nowMs - this.openBatch.createdMs
      if (fillDelayMs === 0) {
        if (flushing || ageMs >= lingerMs) this.seal()
      } else if (this.#inFlight.length === 0 && ageMs >= Math.max(lingerMs, fillDelayMs)) this.seal()
    }
    const head = this.#ready[0]
    return head !== undefined && !head.isCompressing
  }

  /**
   * Marks the next batch as in flight and returns it; `null` if no batch can be sent yet. For an idempotent producer,
   * the batch is first stamped with the producer id, epoch and sequence number.
   */
  take(nowMs: number, identity: ProducerIdentity | null): ProducerBatch | null {
    const head = this.#ready[0]
    if (head === undefined || head.isCompressing) return null
    const inFlightCount = this.#inFlight.length
    if (this.#options.idempotent && !this.#sequencer.stamp(head, identity, inFlightCount, this.#ready)) return null
    if (inFlightCount === 0 && nowMs - this.#lastAckMs > PRODUCER_IDLE_MS) this.#sequencer.isEstablished = false
    this.#ready.shift()
    this.#inFlight.push(head)
    head.attemptCount++
    head.sentAtMs = nowMs
    return head
  }

  /** The next time after `nowMs` at which a backoff or linger period ends; Infinity if there is none. */
  nextWakeMs(nowMs: number): number {
    if (nowMs < this.#retryAtMs) return this.#retryAtMs
    if (this.openBatch === null || this.#ready.length > 0) return Infinity
    const { lingerMs } = this.#options
    const dueMs = this.openBatch.createdMs + lingerMs
    if (dueMs > nowMs) return dueMs
    const latestMs = this.openBatch.createdMs + Math.max(lingerMs, this.#fillDelayMs)
    return latestMs > nowMs ? latestMs : Infinity
  }

  onAck(batch: ProducerBatch, ack: BatchAck, nowMs: number): void {
    if (ack.duplicate && batch.attemptCount === 1 && !batch.mayBeWritten) {
      this.onError(batch, sequenceReusedError(), nowMs)
      return
    }
    this.#removeInFlight(batch)
    this.#failureCount = 0
    this.#lastAckMs = nowMs
    if (this.#batchesToResend.length === 0) this.#sequencer.onAcknowledged(batch)
    this.#events.acknowledged(batch, ack)
    this.#maybeResume(nowMs)
  }

  onError(batch: ProducerBatch, error: StratalogError, nowMs: number): void {
    const action = actionFor(error)
    batch.lastError = error
    if (isSequenceReused(error) && action === 'sequence') batch.mayBeWritten = false
    if (action === 'written' && batch.mayBeWritten) {
      this.onAck(batch, DUPLICATE_ACK, nowMs)
      return
    }
    this.#removeInFlight(batch)
    this.#sequencer.isEstablished = false
    switch (action) {
      case 'retry':
        this.#retry(batch, true, error)
        break
      case 'refused':
        if (error.code === 'UNKNOWN_TOPIC_ID') {
          // The topic was re-created: it contains nothing of this batch, and sequence numbers restart.
          batch.mayBeWritten = false
          this.#sequencer.breakSequence(batch)
        }
        this.#retry(batch, false, error)
        break
      case 'sequence':
      case 'written': {
        // An earlier batch may still be in flight to the previous leader.
        const hasEarlierBatch = [...this.#batchesToResend, ...this.#inFlight].some(
          ({ ordinal }) => ordinal < batch.ordinal,
        )
        // A part of a split batch is also rejected if the whole batch was written earlier.
        const isGapExpected = this.identityToRenew !== null || this.#splitParts.has(batch)
        if (this.#sequencer.onSequenceRejected(batch, error, hasEarlierBatch)) this.#batchesToResend.push(batch)
        else this.#fail(batch, isGapExpected ? error : withLossExplained(error))
        break
      }
      case 'split':
        this.#split(batch, error)
        break
      case 'fail':
        if (this.#failViolations(batch, error)) {
          this.#maybeResume(nowMs, null)
          return
        }
        this.#fail(batch, error)
    }
    this.#maybeResume(nowMs, needsLeaderLookup(error) ? LEADER_BACKOFF : BATCH_BACKOFF)
  }

  /**
   * Retries the batches of a lost stream. They may have been written, unless the broker was never reached. The queue
   * adds no backoff, because LeaderStream already delays reconnecting.
   */
  onConnectionLost(batches: readonly ProducerBatch[], error: StratalogError, nowMs: number): void {
    const isUncertain = error.code !== 'BROKER_NOT_AVAILABLE'
    this.#sequencer.isEstablished = false
    for (const batch of batches) {
      batch.lastError = error
      this.#removeInFlight(batch)
      this.#retry(batch, isUncertain, error)
    }
    this.#maybeResume(nowMs, null)
  }

  /** Fails batches that are older than the delivery timeout. Returns whether there were any. */
  expire(nowMs: number): boolean {
    const { topic, partition } = this
    const limitMs = this.#options.deliveryTimeoutMs
    if (nowMs - this.oldestCreatedMs < limitMs) return false
    const expired = this.#allBatches().filter((batch) => nowMs - batch.createdMs >= limitMs)
    for (const batch of expired) {
      const { attemptCount, lastError } = batch
      const attempts = `${attemptCount} attempt${attemptCount === 1 ? '' : 's'}`
      const lastErrorText = lastError === null ? '' : `, the last error: ${lastError.code}: ${lastError.message}`
      const text = `not acknowledged within ${limitMs} ms, after ${attempts}${lastErrorText}`
      const cause = lastError ?? undefined
      // QUEUE_FULL is reported only for batches that were certainly not written.
      const isRejected = lastError?.code === 'QUEUE_FULL' && !batch.mayBeWritten && !this.#inFlight.includes(batch)
      const code = isRejected ? 'QUEUE_FULL' : 'DELIVERY_TIMED_OUT'
      this.failBatch(batch, new StratalogError(code, text, { topic, partition, cause }))
    }
    this.#maybeResume(nowMs)
    return true
  }

  failAll(error: StratalogError): void {
    for (const batch of this.#allBatches()) this.failBatch(batch, error)
  }

  failBatch(batch: ProducerBatch, error: StratalogError): void {
    const isOther = (other: ProducerBatch): boolean => other !== batch
    // A batch that is still in flight may yet be written.
    if (this.#inFlight.includes(batch)) batch.mayBeWritten = true
    if (this.openBatch === batch) this.openBatch = null
    this.#ready = this.#ready.filter(isOther)
    this.#batchesToResend = this.#batchesToResend.filter(isOther)
    this.#inFlight = this.#inFlight.filter(isOther)
    this.#fail(batch, error)
  }

  /** All batches, oldest first. */
  #allBatches(): ProducerBatch[] {
    const openBatch = this.openBatch === null ? [] : [this.openBatch]
    return [...this.#batchesToResend, ...this.#inFlight, ...this.#ready, ...openBatch].sort(
      (a, b) => a.ordinal - b.ordinal,
    )
  }

  #inFlightMax(): number {
    const mustSendOneAtATime = this.#options.idempotent ? !this.#sequencer.isEstablished : this.#failureCount > 0
    return mustSendOneAtATime ? 1 : this.#options.maxInFlight
  }

  #removeInFlight(batch: ProducerBatch): void {
    const index = this.#inFlight.indexOf(batch)
    invariant(index >= 0, 'only a batch in flight can receive a response')
    this.#inFlight.splice(index, 1)
  }

  /** @param isUncertain whether the failed attempt may have written the batch. */
  #retry(batch: ProducerBatch, isUncertain: boolean, error: StratalogError): void {
    if (isUncertain) batch.mayBeWritten = true
    if (batch.mayBeWritten && !this.#options.idempotent) this.#fail(batch, error)
    else this.#batchesToResend.push(batch)
  }

  /** Splits an oversized batch and retries the parts. Fails a batch that cannot be split. */
  #split(batch: ProducerBatch, error: StratalogError): void {
    const { recordCount, bytes } = batch
    if (recordCount === 1 || this.#options.keepsBatchesWhole === true) {
      this.#fail(batch, error)
      return
    }
    const limitBytes = Number(error.metadata['limit'])
    const partCountToFit = limitBytes > 0 ? Math.ceil((bytes?.length ?? 0) / limitBytes) : 0
    const partCount = Math.min(recordCount, Math.max(2, partCountToFit))
    const ends = Array.from({ length: partCount }, (_, index) => Math.floor(((index + 1) * recordCount) / partCount))
    this.#resendParts(this.#events.split(batch, ends))
  }

  /**
   * Fails only the records that schema validation has rejected, each with its own reason, and retries the others.
   * @returns false if the batch must fail as a whole.
   */
  #failViolations(batch: ProducerBatch, error: StratalogError): boolean {
    const violations = schemaViolationsOf(error, batch.recordCount)
    if (violations.size === 0 || batch.mayBeWritten || this.#options.keepsBatchesWhole === true) return false
    const cuts = new Set([...violations.keys()].flatMap((index) => [index, index + 1])).add(batch.recordCount)
    const ends = [...cuts].filter((end) => end > 0).sort((a, b) => a - b)
    const parts = this.#events.split(batch, ends)
    const errors = ends.map((_, index) => violations.get(ends[index - 1] ?? 0))
    this.#resendParts(parts.filter((_, index) => errors[index] === undefined))
    for (const [index, violation] of errors.entries()) if (violation !== undefined) this.#fail(parts[index]!, violation)
    return true
  }

  #resendParts(parts: readonly ProducerBatch[]): void {
    this.#batchesToResend.push(...parts)
    for (const part of parts) this.#splitParts.add(part)
    if (this.#options.compresses) for (const part of parts) this.#events.sealed(part, this)
  }

  #fail(batch: ProducerBatch, error: StratalogError): void {
    this.#sequencer.breakSequence(batch)
    this.#events.failed(batch, error)
  }

  /** Moves the batches to retry to the front of the queue once nothing is in flight. */
  #maybeResume(nowMs: number, backoff: BackoffOptions | null = BATCH_BACKOFF): void {
    if (this.#inFlight.length > 0) return
    if (this.identityToRenew !== null) this.#sequencer.unstampRejected([...this.#batchesToResend, ...this.#ready])
    if (this.#batchesToResend.length === 0) return
    this.#batchesToResend.sort((a, b) => a.ordinal - b.ordinal)
    this.#ready = [...this.#batchesToResend, ...this.#ready]
    this.#batchesToResend = []
    this.#failureCount++
    if (backoff !== null) this.#retryAtMs = nowMs + backoffDelayMs(this.#failureCount, backoff, this.#options.random)
  }
}
