/**
 * Sends batches from the queues to their partition leaders and reports the results to the queues. All waiting goes
 * through the SenderEnvironment, so that a simulation can run it on virtual time.
 *
 * Invariant: batches are taken only in `#drain`, which runs at most once per event loop turn and sends each broker as
 * few messages as possible.
 * Invariant: while any batch is outstanding, a timer fires at least every TICK_MS. It looks up the leaders of
 * partitions whose broker is silent, and times out streams and batches.
 */
import { type BrokerAddress, formatAddress, type Logger } from '@stratalog/client'
import { messageOf, StratalogError } from '@stratalog/proto'
import type { BuilderPool } from './builder-pool.ts'
import type { ProducerConfig } from './config.ts'
import type { DrainRate } from './drain-rate.ts'
import { isAuthenticationError, needsLeaderLookup } from './error-action.ts'
import type { IdentitySource } from './idempotence.ts'
import { LeaderLookups } from './leader-lookups.ts'
import { type InFlightBatch, LeaderStream } from './leader-stream.ts'
import type { PartitionQueue } from './partition-queue.ts'
import type { ProducerBatch } from './producer-batch.ts'
import type { BatchAck } from './record-ack.ts'
import type { SenderEnvironment, SenderQueues } from './sender-environment.ts'
import type { LostRecords } from './unconfirmed-batches.ts'

/**
 * Detects a topic that was undeleted under another name. Its partitions still know the sequence numbers that a producer
 * used under the former name, so they would reject its new batches, or discard them as duplicates.
 */
class TopicRenames {
  /** The name under which each topic was written last, by its id in hexadecimal digits. */
  readonly #names = new Map<string, string>()
  /** The id objects that were checked. Metadata has one per name, so this spares each batch a conversion. */
  readonly #checked = new WeakSet<Uint8Array>()

  /** Returns true once if the topic with this id was written under another name before. */
  isRenamed(topic: string, topicId: Uint8Array): boolean {
    if (this.#checked.has(topicId)) return false
    this.#checked.add(topicId)
    const key = Buffer.from(topicId).toString('hex')
    const formerName = this.#names.get(key) ?? topic
    this.#names.set(key, topic)
    return formerName !== topic && topicId.some((byte) => byte !== 0)
  }
}

/**
 * What the application's pending calls are waiting for: `for-space` for buffer space, `for-all` for a flush, and null
 * if no call is waiting. Batches do not linger while a call is waiting.
 */
export type WaitingCallers = 'for-space' | 'for-all' | null

export interface SenderOptions {
  readonly environment: SenderEnvironment
  readonly accumulator: SenderQueues
  readonly drainRate: DrainRate
  /**
   * Supplies the identity (producer id and epoch) for queues that have no source of their own; `null` if their batches
   * need no identity.
   */
  readonly idempotence: IdentitySource | null
  readonly pool: BuilderPool
  readonly config: Pick<ProducerConfig, 'acks' | 'requestTimeoutMs'>
  readonly waiting: () => WaitingCallers
  readonly logger: Logger
  /** With `acks: 'none'`: called for records that counted as sent, and were then rejected or not confirmed. */
  readonly onUndelivered: (lost: LostRecords) => void
}

const TICK_MS = 250
/**
 * After a scan, the next one is delayed by 1 ms for every this many queues that could not send. This limits scanning to
 * about a tenth of the CPU time.
 */
const BLOCKED_QUEUES_PER_DELAY_MS = 250
/**
 * A timer that fires this late indicates a process pause. Timeouts are then suspended for GRACE_MS, at most once per
 * GRACE_INTERVAL_MS.
 */
const PAUSE_THRESHOLD_MS = 250
const GRACE_MS = 1_000
const GRACE_INTERVAL_MS = 10_000

export class Sender {
  readonly #options: SenderOptions
  /** Streams to leaders, by `host:port`. */
  readonly #streams = new Map<string, LeaderStream>()
  /** The same streams by address object, to avoid formatting the address. */
  readonly #streamsByAddress = new WeakMap<BrokerAddress, LeaderStream>()
  readonly #lookups: LeaderLookups
  readonly #renames = new TopicRenames()
  #isScanScheduled = false
  /** The queues are not scanned again before this time, in ms since 1970. */
  #nextScanMs = 0
  #cancelScanDelay: () => void = () => {}
  #cancelTimer: () => void = () => {}
  #timerAtMs = Infinity
  /** The last time that a broker with outstanding requests sent data, in ms since 1970. */
  #lastResponseMs = 0
  /** Streams and batches do not time out before this time, in ms since 1970. */
  #graceEndMs = 0
  #closed = false
  retryCount = 0

  constructor(options: SenderOptions) {
    this.#options = options
    this.#lookups = new LeaderLookups(options.environment, (topic, error) => this.#onLookedUp(topic, error))
  }

  /** Time since any broker with outstanding requests last sent data, in ms; 0 if no batch is outstanding. */
  unresponsiveMs(): number {
    let oldestMs = Infinity
    for (const queue of this.#options.accumulator.queues()) oldestMs = Math.min(oldestMs, queue.oldestCreatedMs)
    return oldestMs === Infinity ? 0 : this.#options.environment.now() - Math.max(oldestMs, this.#lastResponseMs)
  }

  /** Schedules a scan of the queues, which sends the batches that are ready. */
  wake(): void {
    if (this.#isScanScheduled || this.#closed) return
    this.#isScanScheduled = true
    const { environment } = this.#options
    const drain = (): void => {
      this.#isScanScheduled = false
      if (!this.#closed) this.#drain()
    }
    const scanDelayMs = this.#nextScanMs - environment.now()
    if (scanDelayMs > 0) this.#cancelScanDelay = environment.after(scanDelayMs, drain)
    else environment.soon(drain)
  }

  /** Compresses a complete batch, then sends it. */
  compress(batch: ProducerBatch, queue: PartitionQueue): void {
    batch.compress(this.#options.pool).then(
      () => this.wake(),
      (thrown: unknown) => {
        if (batch.done) return
        const text = `cannot compress: ${messageOf(thrown)}`
        queue.failBatch(batch, new StratalogError('SERIALIZATION_FAILED', text, { cause: thrown }))
        this.wake()
      },
    )
  }

  failAll(error: StratalogError): void {
    for (const queue of this.#options.accumulator.queues()) queue.failAll(error)
    this.#options.accumulator.active.clear()
  }

  /** Drops a queue that is no longer used. Responses for its batches are ignored. */
  removeQueue(queue: PartitionQueue): void {
    this.#options.accumulator.active.delete(queue)
    for (const stream of this.#streams.values()) stream.abandon(queue)
    this.#lookups.resetBackoff(queue)
  }

  /** With `acks: 'none'`: resolves when every batch written so far is confirmed or reported as undelivered. */
  async whenConfirmed(): Promise<void> {
    await Promise.all(Array.from(this.#streams.values(), (stream) => stream.requestConfirmation()))
  }

  /**
   * Records sent with `enqueue` are numbered in order. Returns the lowest number among those that are written but not
   * yet confirmed; Infinity if there is none.
   */
  get oldestUnconfirmed(): number {
    return Math.min(...Array.from(this.#streams.values(), (stream) => stream.oldestUnconfirmed))
  }

  close(): void {
    this.#closed = true
    this.#cancelTimer()
    this.#cancelScanDelay()
    for (const stream of this.#streams.values()) stream.close()
    this.#streams.clear()
  }

  #drain(): void {
    const { environment, accumulator } = this.#options
    const nowMs = environment.now()
    const waiting = this.#options.waiting()
    for (const queue of accumulator.active) {
      if (queue.hasUnsent && !this.#sendOne(queue, nowMs, waiting)) continue
      accumulator.active.delete(queue)
      // Move the queue behind those that have waited longer. This loop will reach it again.
      if (queue.hasUnsent) accumulator.active.add(queue)
    }
    for (const stream of this.#streams.values()) stream.flush()
    this.#nextScanMs = nowMs + Math.floor(accumulator.active.size / BLOCKED_QUEUES_PER_DELAY_MS)
    this.#armTimer(nowMs)
  }

  /** Puts the queue's next batch on the stream to its leader. Returns false if no batch can be sent now. */
  #sendOne(queue: PartitionQueue, nowMs: number, waiting: WaitingCallers): boolean {
    if (queue.needsLeaderRefresh) {
      this.#lookups.request(queue)
      return false
    }
    const leader = this.#options.environment.leaderOf(queue.topic, queue.partition)
    const stream = leader.kind === 'leader' ? this.#streamTo(leader.broker) : null
    if (leader.kind === 'leader' && queue.updateLeaderEpoch(leader.leaderEpoch)) stream?.resetBackoff()
    if (stream?.isDeposed) this.#lookups.request(queue)
    if (stream !== null) queue.batchSizeLimit = stream.batchSizeLimit
    // A caller that waits for a flush adds no more records, so the batch would not grow.
    const fillDelayMs = waiting === 'for-all' ? 0 : (stream?.fillDelayMs(nowMs) ?? 0)
    if (!queue.prepare(nowMs, waiting !== null, fillDelayMs)) return false
    if (leader.kind === 'missing') {
      queue.failAll(leader.error)
      return false
    }
    if (leader.kind === 'unknown' || stream === null) {
      this.#lookups.request(queue)
      return false
    }
    if (!stream.hasCapacity(nowMs)) {
      if (stream.retryAtMs > nowMs) this.#lookups.request(queue)
      return false
    }
    const { idempotence } = this.#options
    if (idempotence?.current && this.#renames.isRenamed(queue.topic, leader.topicId)) {
      idempotence.renew(idempotence.current)
    }
    const identities = queue.identities ?? idempotence
    const batch = queue.take(nowMs, identities?.current ?? null)
    if (batch === null) {
      identities?.renew(queue.identityToRenew)
      return false
    }
    if (batch.attemptCount > 1) this.retryCount++
    this.#options.drainRate.recordSent(batch, nowMs)
    stream.add(queue, batch, batch.finish(this.#options.pool), leader.topicId)
    return true
  }

  #streamTo(broker: BrokerAddress): LeaderStream {
    const known = this.#streamsByAddress.get(broker)
    if (known !== undefined) return known
    const name = formatAddress(broker)
    const stream = this.#streams.getOrInsertComputed(name, () => {
      return new LeaderStream(broker, this.#options.environment, this.#options.config, {
        onAck: (inFlight, ack) => this.#onAck(inFlight, ack),
        onError: (inFlight, error) => this.#onError(broker, inFlight, error),
        onBatchRejected: (error) => this.#onBatchRejected(broker, error),
        onUndelivered: this.#options.onUndelivered,
        onLost: (inFlight, error) => this.#onStreamLost(broker, inFlight, error),
        onWritable: () => this.wake(),
      })
    })
    this.#streamsByAddress.set(broker, stream)
    return stream
  }

  #onAck({ queue, batch }: InFlightBatch, ack: BatchAck): void {
    const nowMs = this.#options.environment.now()
    this.#lastResponseMs = nowMs
    this.#lookups.resetBackoff(queue)
    this.#options.drainRate.recordAcknowledged(batch, nowMs)
    queue.onAck(batch, ack, nowMs)
    this.#onBatchReturned(queue)
  }

  #onError(broker: BrokerAddress, { queue, batch }: InFlightBatch, error: StratalogError): void {
    const { environment, logger, drainRate } = this.#options
    drainRate.recordFailed(batch)
    logger.debug(
      { topic: queue.topic, partition: queue.partition, attempt: batch.attemptCount, err: error },
      'batch rejected',
    )
    queue.onError(batch, error, environment.now())
    this.#updateLeaderFromError(queue, broker, error)
    // The topic's size limit has changed. The lookup fetches the new one for later batches.
    if (error.code === 'MESSAGE_TOO_LARGE') this.#lookups.request(queue)
    this.#onBatchReturned(queue)
  }

  /** Handles a rejection with `acks: 'none'`. The batch is lost, but later ones can still be delivered. */
  #onBatchRejected(broker: BrokerAddress, error: StratalogError): void {
    const { topic, partition } = error
    if (topic === null) return
    const queue = this.#options.accumulator.queuesOf(topic).find((each) => each.partition === partition)
    if (queue !== undefined) this.#updateLeaderFromError(queue, broker, error)
  }

  #updateLeaderFromError(queue: PartitionQueue, broker: BrokerAddress, error: StratalogError): void {
    const isNewLeader = this.#options.environment.applyLeader(error)
    if (needsLeaderLookup(error) && !isNewLeader) this.#markLeaderSuspect(queue, broker)
  }

  /**
   * Marks the partition's cached leader as suspect after `broker` has failed to serve it. Does nothing if the partition
   * already has a different leader.
   */
  #markLeaderSuspect(queue: PartitionQueue, broker: BrokerAddress): void {
    const leader = this.#options.environment.leaderOf(queue.topic, queue.partition)
    if (leader.kind === 'leader' && formatAddress(leader.broker) !== formatAddress(broker)) return
    if (!queue.needsLeaderRefresh && !this.#lookups.has(queue))
      this.#options.environment.preconnect(queue.topic, queue.partition)
    queue.needsLeaderRefresh = true
  }

  #onStreamLost(broker: BrokerAddress, lost: readonly InFlightBatch[], error: StratalogError): void {
    if (error.code === 'CLIENT_CLOSED') {
      this.failAll(error)
      return
    }
    if (isAuthenticationError(error)) {
      for (const { queue, batch } of lost) {
        this.#options.drainRate.recordFailed(batch)
        queue.failAll(error)
      }
      this.wake()
      return
    }
    const fields = { broker: formatAddress(broker), batchCount: lost.length, err: error }
    const level = error.code === 'SESSION_ENDED' ? 'debug' : 'warn'
    this.#options.logger[level](fields, 'the produce stream ended; its batches will be sent again')
    for (const { queue } of lost) this.#markLeaderSuspect(queue, broker)
    this.#retryLostBatches(lost, error)
  }

  #retryLostBatches(lost: readonly InFlightBatch[], error: StratalogError): void {
    const byQueue = new Map<PartitionQueue, ProducerBatch[]>()
    for (const { queue, batch } of lost) {
      this.#options.drainRate.recordFailed(batch)
      byQueue.getOrInsert(queue, []).push(batch)
    }
    for (const [queue, batches] of byQueue) {
      queue.onConnectionLost(batches, error, this.#options.environment.now())
      this.#onBatchReturned(queue)
    }
    this.wake()
  }

  #onLookedUp(topic: string, error: StratalogError | null): void {
    if (this.#closed) return
    for (const queue of this.#options.accumulator.queuesOf(topic)) {
      if (error !== null && !error.retriable) queue.failAll(error)
      else if (error === null) queue.needsLeaderRefresh = false
    }
    if (error === null) this.#rerouteFromSilentBrokers(topic)
    this.#lookUpSilentLeaders()
    this.wake()
  }

  /**
   * Looks up the leaders of partitions on silent brokers, repeatedly, until the broker responds or the leader changes.
   */
  #lookUpSilentLeaders(): void {
    const { environment } = this.#options
    for (const stream of this.#streams.values()) {
      const queues = stream.silentQueues(environment.now())
      if (queues.size > 0) environment.markSuspect(stream.broker)
      for (const queue of queues) {
        if (!this.#lookups.has(queue)) environment.preconnect(queue.topic, queue.partition)
        this.#lookups.request(queue)
      }
    }
  }

  /** Resends the batches that are in flight to a silent broker, if their partition has a new leader. */
  #rerouteFromSilentBrokers(topic: string): void {
    const { environment, logger } = this.#options
    for (const [broker, stream] of this.#streams) {
      for (const queue of stream.silentQueues(environment.now())) {
        if (queue.topic !== topic) continue
        const leader = environment.leaderOf(topic, queue.partition)
        if (leader.kind !== 'leader' || formatAddress(leader.broker) === broker) continue
        const error = new StratalogError(
          'NETWORK_EXCEPTION',
          `broker ${broker} is unresponsive and no longer the leader`,
        )
        logger.warn({ broker, topic, partition: queue.partition }, 'an unresponsive broker lost its leadership')
        stream.isDeposed = true
        this.#retryLostBatches(stream.abandon(queue), error)
      }
    }
  }

  /**
   * Wakes the sender when a batch is no longer in flight. The freed capacity may go to this queue or to any other queue
   * that is waiting for the same broker.
   */
  #onBatchReturned(queue: PartitionQueue): void {
    const { active } = this.#options.accumulator
    if (queue.hasUnsent) active.add(queue)
    if (active.size > 0) this.wake()
  }

  /** Sets the timer for the earliest time-based event: the end of a linger period or backoff, or the next tick. */
  #armTimer(nowMs: number): void {
    const { accumulator } = this.#options
    let atMs = accumulator.outstandingCount > 0 ? nowMs + TICK_MS : Infinity
    for (const queue of accumulator.active) atMs = Math.min(atMs, queue.nextWakeMs(nowMs))
    for (const stream of this.#streams.values()) {
      const { retryAtMs, silentAtMs } = stream
      if (retryAtMs > nowMs) atMs = Math.min(atMs, retryAtMs)
      if (silentAtMs > nowMs) atMs = Math.min(atMs, silentAtMs)
    }
    atMs = Math.max(atMs, this.#nextScanMs)
    // Keep a timer that fires no later than `atMs`. If each scan replaced the timer, it would never fire under load.
    if (atMs === Infinity || atMs >= this.#timerAtMs) return
    this.#cancelTimer()
    this.#timerAtMs = atMs
    this.#cancelTimer = this.#options.environment.after(Math.max(1, atMs - nowMs), () => this.#onTimer())
  }

  #onTimer(): void {
    const nowMs = this.#options.environment.now()
    const lateMs = nowMs - this.#timerAtMs
    this.#timerAtMs = Infinity
    if (this.#closed) return
    if (lateMs >= PAUSE_THRESHOLD_MS && nowMs >= this.#graceEndMs + GRACE_INTERVAL_MS) {
      this.#graceEndMs = nowMs + GRACE_MS
    }
    this.#lookUpSilentLeaders()
    // Node runs timers before it reads sockets. Defer the check, so that responses that have arrived are read first.
    this.#options.environment.soon(() => this.#options.environment.soon(() => this.#checkTimeouts()))
    this.#drain()
  }

  #checkTimeouts(): void {
    const nowMs = this.#options.environment.now()
    for (const stream of this.#streams.values()) if (stream.pollActivity()) this.#lastResponseMs = nowMs
    if (this.#closed || nowMs < this.#graceEndMs) return
    for (const stream of this.#streams.values()) stream.checkStall(nowMs)
    let hasExpired = false
    for (const queue of this.#options.accumulator.queues()) if (queue.expire(nowMs)) hasExpired = true
    if (hasExpired) this.wake()
  }
}
