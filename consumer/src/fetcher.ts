/**
 * Keeps every partition of a subscription attached to the fetch stream of its leader, or of the follower that the
 * leader names (read-replicas.ts). The fetcher finds leaders and opens sessions. It retries after any failure, unless
 * the error is fatal or the subscription is closed.
 *
 * ```
 *   detached --(leader found)--> attached --(stream lost, not leader, ...)--> detached, after a backoff
 *                                   |------(out of range)--> resolving --(policy)--> detached at the new offset
 *                                   '------(fatal error)---> failed
 * ```
 */
import {
  type BrokerAddress,
  type Client,
  formatAddress,
  isStratalogError,
  leaderBackoffDelayMs,
  StratalogError,
} from '@stratalog/client'
import { bufferOf, fromErrorDetail, type stratalog } from '@stratalog/proto'
import { isBucketFailure, reportBucketFailure, settleBucketFailure } from './bucket-notice.ts'
import { FetchSession, type SessionHandlers } from './fetch-session.ts'
import type { OutOfRangePolicy } from './options.ts'
import { boundsOf, outOfRangeError, truncatedError, truncationOffsetOf } from './out-of-range.ts'
import type { PartitionState } from './partition-state.ts'
import { ReadReplicas } from './read-replicas.ts'
import { SilentBrokers } from './silent-brokers.ts'
import type { EmitEvent } from './subscription-events.ts'
import type { SubscriptionState } from './subscription-state.ts'

export interface FetcherOptions {
  readonly client: Client
  readonly core: SubscriptionState
  readonly emit: EmitEvent
  readonly onOutOfRange: OutOfRangePolicy
  /** Whether the positions are committed, so that a restart would resume beyond a truncation. Default false. */
  readonly isGroupMember?: boolean
  readonly stallTimeoutMs: number
  /** The consumer's rack; empty if it has none. */
  readonly rack: string
  /** Whether this fatal error will cause the partition to be revoked, in which case the application does not see it. */
  readonly willBeRevoked: (partition: PartitionState, error: StratalogError) => boolean
  readonly onClientClosed: (error: StratalogError) => void
}

const EPOCH_REGRESSION_MS = 5000

interface Failure {
  readonly count: number
  /** The `performance.now()` time at which the backoff ends. */
  readonly dueMs: number
  /** The `performance.now()` time of the first of the consecutive errors with this code. */
  readonly sinceMs: number
  readonly error: StratalogError | null
}

export class Fetcher {
  readonly #options: FetcherOptions
  readonly #sessions = new Map<number, FetchSession>()
  readonly #sessionsByAddress = new Map<string, FetchSession>()
  /** Partitions that have failed since they were last read. All others are attached without a backoff. */
  readonly #failures = new Map<PartitionState, Failure>()
  readonly #closing = new AbortController()
  readonly #silentBrokers: SilentBrokers
  readonly #historyChangeCount: number
  readonly #replicas: ReadReplicas
  readonly #sessionHandlers: SessionHandlers
  #nextSessionId = 1
  #retryTimer: NodeJS.Timeout | undefined
  #isAttaching = false
  #mustAttachAgain = false

  constructor(options: FetcherOptions) {
    const { client, core, stallTimeoutMs } = options
    this.#options = options
    this.#historyChangeCount = client.history.changeCount
    this.#silentBrokers = new SilentBrokers({
      client,
      subscriptionState: core,
      sessions: this.#sessions,
      stallTimeoutMs,
      signal: this.#closing.signal,
      onStalled: (sessions, partitions) => this.#onStalled(sessions, partitions),
      onLeaderChange: () => this.attachDetached(),
    })
    this.#replicas = new ReadReplicas(options.rack, (partition) => {
      if (partition.phase === 'attached') core.detach(partition)
      this.attachDetached()
    })
    this.#sessionHandlers = {
      drain: (session) => core.drainCommands(session.id),
      onData: (session, data) => this.#onData(session, data),
      onEnd: (session, error) => this.#onEnd(session, error),
    }
  }

  start(): void {
    this.#silentBrokers.start()
    this.attachDetached()
  }

  /** Called when the subscription has queued commands for a session's fetch stream. Makes the session send them. */
  onCommands(sessionId: number): void {
    this.#sessions.get(sessionId)?.schedule()
  }

  /** Attaches all detached partitions. Must be called when a partition was detached or added. */
  attachDetached(): void {
    if (this.#closing.signal.aborted) return
    if (this.#isAttaching) this.#mustAttachAgain = true
    else void this.#attachLoop()
  }

  close(): void {
    if (this.#closing.signal.aborted) return
    this.#closing.abort()
    this.#silentBrokers.stop()
    this.#replicas.close()
    clearTimeout(this.#retryTimer)
    for (const session of this.#sessions.values()) session.close()
    this.#sessions.clear()
    this.#sessionsByAddress.clear()
  }

  onSeek(partition: PartitionState): void {
    if (this.#replicas.isOnFollower(partition)) this.#replicas.removePartition(partition)
    this.#failures.delete(partition)
    this.attachDetached()
  }

  removePartition(partition: PartitionState): void {
    this.#failures.delete(partition)
    this.#silentBrokers.unwatch(partition)
    this.#replicas.removePartition(partition)
  }

  /**
   * Attaches partitions, one round at a time. Rejects only on a broken invariant, which is deliberately left unhandled.
   */
  async #attachLoop(): Promise<void> {
    this.#isAttaching = true
    do {
      this.#mustAttachAgain = false
      const due = this.#detachedPartitions().filter((partition) => this.#remainingBackoffMs(partition) === 0)
      if (due.length > 0) await this.#attachRound(due)
    } while (this.#mustAttachAgain && !this.#closing.signal.aborted)
    this.#isAttaching = false
    this.#scheduleRetry()
  }

  #detachedPartitions(): PartitionState[] {
    return this.#options.core.partitions.filter((partition) => partition.phase === 'detached')
  }

  #remainingBackoffMs(partition: PartitionState): number {
    return Math.max(0, (this.#failures.get(partition)?.dueMs ?? 0) - performance.now())
  }

  #retryLater(partition: PartitionState, error: StratalogError | null): void {
    const previous = this.#failures.get(partition)
    const count = (previous?.count ?? 0) + 1
    const sinceMs =
      previous !== undefined && previous.error?.code === error?.code ? previous.sinceMs : performance.now()
    const dueMs = performance.now() + leaderBackoffDelayMs(count, Math.random)
    this.#failures.set(partition, { count, dueMs, sinceMs, error })
  }

  #scheduleRetry(): void {
    if (this.#closing.signal.aborted) return
    clearTimeout(this.#retryTimer)
    const waits = this.#detachedPartitions().map((partition) => this.#remainingBackoffMs(partition))
    if (waits.length === 0) return
    this.#retryTimer = setTimeout(() => this.attachDetached(), Math.ceil(Math.min(...waits)))
  }

  async #attachRound(due: readonly PartitionState[]): Promise<void> {
    const { metadata } = this.#options.client
    const { signal } = this.#closing
    const staleTopics = new Set(due.filter((partition) => this.#failures.has(partition)).map(({ topic }) => topic))
    try {
      if (staleTopics.size > 0) await metadata.refresh([...staleTopics], { signal })
    } catch (error) {
      for (const partition of due) this.#onLookupError(partition, error)
      return
    }
    await Promise.all(
      due.map(async (partition) => {
        try {
          const { topicId } = await metadata.topic(partition.topic, { signal })
          const leader = await metadata.leader(partition.topic, partition.partition, { signal })
          if (partition.phase !== 'detached' || signal.aborted) return
          if (topicId.equals(partition.topicId)) this.#attach(partition, leader)
          else this.#onRecreated(partition, topicId)
        } catch (error) {
          this.#onLookupError(partition, error)
        }
      }),
    )
  }

  #attach(partition: PartitionState, leader: BrokerAddress): void {
    const { client, core } = this.#options
    const { address, placement } = this.#replicas.route(partition, leader, client.metadata.brokers)
    const name = formatAddress(address)
    let session = this.#sessionsByAddress.get(name)
    if (session === undefined) {
      session = new FetchSession(client, this.#nextSessionId++, address, this.#sessionHandlers)
      this.#sessions.set(session.id, session)
      this.#sessionsByAddress.set(name, session)
    }
    core.attach(partition, session.id, placement)
  }

  #onLookupError(partition: PartitionState, error: unknown): void {
    if (!isStratalogError(error)) throw error
    if (this.#closing.signal.aborted || partition.phase !== 'detached') return
    if (error.code === 'CLIENT_CLOSED') this.#options.onClientClosed(error)
    else if (this.#awaitsTopic(partition, error)) this.#retryLater(partition, error)
    else this.#retryOrFail(partition, error)
  }

  /** A reader that would continue in a re-created topic waits for a new cluster to get its topics. */
  #awaitsTopic({ topic }: PartitionState, { code }: StratalogError): boolean {
    const { client, onOutOfRange, isGroupMember } = this.#options
    const isReplaced = client.history.changeCount !== this.#historyChangeCount
    if (code !== 'UNKNOWN_TOPIC_OR_PARTITION' || onOutOfRange === 'fail' || isGroupMember || !isReplaced) return false
    const message = `the cluster has been replaced, and does not have topic ${topic}`
    const hint = 'Create the topic: the consumer reads it as soon as it exists.'
    client.notices.reportOnce(`assigned ${topic}`, { code: 'TOPIC_MISSING', message, hint })
    return true
  }

  #retryOrFail(partition: PartitionState, error: StratalogError): void {
    if (error.retriable || this.#options.willBeRevoked(partition, error)) this.#retryLater(partition, error)
    else this.#options.core.fail(partition, error)
  }

  #onData(session: FetchSession, data: readonly stratalog.v1.FetchData.$Properties[]): void {
    const { core, emit } = this.#options
    this.#silentBrokers.onResponse(session)
    if (!session.hasResponded) {
      session.hasResponded = true
      emit('connected', { broker: session.name })
    }
    let hasRedirects = false
    let messageBytes = 0
    for (const { recordBatches } of data) messageBytes += recordBatches?.length ?? 0
    for (const entry of data) {
      const received = core.receive(entry, copyIfSmallPart(entry.recordBatches ?? null, messageBytes))
      if (received === null) continue
      const { partition, error, redirect } = received
      if (error === null) {
        this.#clearFailure(partition, Boolean(entry.recordBatches?.length))
        this.#silentBrokers.onResponse(partition)
      } else {
        this.#onPartitionError(partition, error)
      }
      if (redirect !== undefined) this.#replicas.redirect(partition, redirect)
      hasRedirects ||= redirect !== undefined
    }
    if (hasRedirects) this.attachDetached()
  }

  #onPartitionError(partition: PartitionState, detail: stratalog.v1.ErrorDetail.$Properties): void {
    const { metadata } = this.#options.client
    const { topic, partition: number } = partition
    const error = fromErrorDetail(detail, { topic, partition: number })
    // Try a newer leader immediately. Epochs only grow, so this cannot loop.
    if (metadata.applyLeaderHint(topic, number, error.leader)) {
      this.onSeek(partition)
      return
    }
    reportBucketFailure(this.#options.client.notices, partition, error)
    if (error.code === 'UNKNOWN_LEADER_EPOCH') this.#onUnknownEpoch(partition)
    if (error.retriable) this.#preconnectReplicas([partition])
    // An error from a follower is always retried; only an error from the leader can fail the partition.
    if (this.#replicas.isOnFollower(partition)) this.#retryLater(partition, error)
    else if (error.code === 'OFFSET_OUT_OF_RANGE') this.#onOutOfRange(partition, error)
    // A starting broker does not know every partition yet. The retry refreshes the metadata, which shows if it exists.
    else if (error.code === 'UNKNOWN_TOPIC_OR_PARTITION') this.#retryLater(partition, error)
    else this.#retryOrFail(partition, error)
    this.attachDetached()
  }

  /** A broker reports the bounds of a partition before it reads, so only records show that the bucket works again. */
  #clearFailure(partition: PartitionState, hasRecords: boolean): void {
    const failure = this.#failures.get(partition)
    if (failure === undefined || (!hasRecords && isBucketFailure(failure.error))) return
    this.#failures.delete(partition)
    settleBucketFailure(this.#options.client.notices, partition)
  }

  /**
   * A deposed leader steps down within seconds. A leader that stays in an earlier epoch was restored from a snapshot, so
   * only the last batch can show whether it still has what was read.
   */
  #onUnknownEpoch(partition: PartitionState): void {
    const failure = this.#failures.get(partition)
    if (failure?.error?.code === 'UNKNOWN_LEADER_EPOCH' && performance.now() - failure.sinceMs > EPOCH_REGRESSION_MS)
      partition.lastEpoch = -1
  }

  #onOutOfRange(partition: PartitionState, cause: StratalogError): void {
    const { core, onOutOfRange } = this.#options
    const requestedOffset = partition.fetchPosition
    const bounds = boundsOf(cause, partition.bounds)
    partition.bounds = bounds
    const truncationOffset = truncationOffsetOf(cause)
    if (truncationOffset !== null) {
      this.#onTruncated(partition, truncationOffset, cause)
      return
    }
    const error = outOfRangeError(partition, requestedOffset, bounds, cause)
    // The start offset was resolved from a symbolic position, such as `earliest` or a timestamp, and retention deleted
    // it before the first fetch. Start at the first remaining record.
    if (partition.isAtResolvedStart && requestedOffset < bounds.logStartOffset)
      core.reset(partition, bounds.logStartOffset)
    else if (onOutOfRange === 'fail') core.fail(partition, error)
    else this.#reset(partition, onOutOfRange === 'earliest' ? bounds.logStartOffset : bounds.visibleEnd, error)
  }

  /** Under both `earliest` and `latest`, reading resumes at the truncation, so that no new record is skipped. */
  #onTruncated(partition: PartitionState, offset: number, cause: StratalogError): void {
    const { client, core, emit, onOutOfRange, isGroupMember } = this.#options
    const { topic, partition: number, fetchPosition: from, bounds } = partition
    const error = truncatedError(partition, from, offset, bounds, cause)
    // A group's lost position stays committed if the member fails. Every successor would fail too, or skip new records.
    if (onOutOfRange === 'fail' && isGroupMember !== true) {
      core.fail(partition, error)
      return
    }
    if (onOutOfRange === 'fail')
      client.notices.report({ code: 'LOG_TRUNCATED', message: error.message, hint: 'The member continues there.' })
    emit('reset', { topic, partition: number, from, to: core.truncate(partition, offset), error })
  }

  #onRecreated(partition: PartitionState, topicId: Uint8Array): void {
    const { core, onOutOfRange, willBeRevoked } = this.#options
    const { topic, partition: number, fetchPosition: from } = partition
    const error = new StratalogError(
      'UNKNOWN_TOPIC_ID',
      `topic ${topic} was deleted and created again; offset ${from} of ${topic}-${number} belonged to the old one`,
      { topic, partition: number, hint: 'Assign the topic again, or set onOutOfRange to continue in the new topic.' },
    )
    if (willBeRevoked(partition, error)) {
      this.#retryLater(partition, error)
    } else if (onOutOfRange === 'fail') {
      core.fail(partition, error)
    } else {
      // Read a re-created topic from its start under both `earliest` and `latest`, because all of its records are newer
      // than the last one read.
      partition.topicId = topicId
      this.#reset(partition, 0, error)
      this.#failures.delete(partition)
      this.#mustAttachAgain = true
    }
  }

  #reset(partition: PartitionState, offset: number, error: StratalogError): void {
    const { topic, partition: number, fetchPosition: from } = partition
    this.#options.core.reset(partition, offset)
    this.#options.emit('reset', { topic, partition: number, from, to: offset, error })
  }

  #onEnd(session: FetchSession, error: StratalogError | null): void {
    const { emit, onClientClosed } = this.#options
    if (this.#closing.signal.aborted) return
    const detachedPartitions = this.#removeSession(session)
    if (error?.code === 'CLIENT_CLOSED') {
      onClientClosed(error)
      return
    }
    this.#preconnectReplicas(detachedPartitions)
    for (const partition of detachedPartitions) {
      if (error === null || this.#replicas.isOnFollower(partition)) this.#retryLater(partition, error)
      else this.#retryOrFail(partition, error)
    }
    emit('disconnected', { broker: session.name, error })
    this.attachDetached()
  }

  /** On the first failure, connects in advance to the brokers that may lead next. */
  #preconnectReplicas(partitions: readonly PartitionState[]): void {
    const { client } = this.#options
    const replicas = new Set<number>()
    for (const state of partitions) {
      if (this.#failures.has(state)) continue
      const { topic, partition } = state
      for (const brokerId of client.metadata.peek(topic)?.partitions[partition]?.replicas ?? []) replicas.add(brokerId)
    }
    for (const broker of client.metadata.brokers) {
      if (broker.brokerId !== null && replicas.has(broker.brokerId)) client.prepare(broker, 'fetch')
    }
  }

  #removeSession(session: FetchSession): PartitionState[] {
    this.#sessions.delete(session.id)
    if (this.#sessionsByAddress.get(session.name) === session) this.#sessionsByAddress.delete(session.name)
    this.#silentBrokers.unwatch(session)
    return this.#options.core.detachSession(session.id)
  }

  /** Replaces silent sessions, and restarts partitions that are silent on a responsive session. */
  #onStalled(sessions: readonly FetchSession[], partitions: readonly PartitionState[]): void {
    const replaced = new Set<PartitionState>()
    for (const session of sessions) {
      const detachedPartitions = this.#removeSession(session)
      session.close({ isUnresponsive: true })
      const error = this.#emitStalled(session.name, detachedPartitions, null)
      for (const partition of detachedPartitions) {
        this.#retryLater(partition, error)
        replaced.add(partition)
      }
    }
    for (const partition of partitions) {
      if (replaced.has(partition)) continue
      const session = partition.sessionId === null ? undefined : this.#sessions.get(partition.sessionId)
      const error = this.#emitStalled(session?.name ?? null, [partition], this.#failures.get(partition)?.error ?? null)
      if (session === undefined) continue
      this.#options.core.detach(partition)
      this.#retryLater(partition, error)
    }
    this.attachDetached()
  }

  /** @param broker null if there was no leader to connect to. */
  #emitStalled(
    broker: string | null,
    partitions: readonly PartitionState[],
    cause: StratalogError | null,
  ): StratalogError {
    const { emit, stallTimeoutMs } = this.#options
    const problem = broker === null ? 'no leader was reached' : `no response from ${broker}`
    const error = new StratalogError('STALLED', `${problem} for ${stallTimeoutMs} ms`, cause === null ? {} : { cause })
    const topicPartitions = partitions.map(({ topic, partition }) => ({ topic, partition }))
    emit('stalled', { broker, partitions: topicPartitions, silentMs: stallTimeoutMs, error })
    return error
  }
}

/**
 * Returns a partition's batches as a Buffer. They are copied if they make up less than half of the response, because a
 * slice would keep the whole response in memory. An unread partition thus retains at most twice its buffered bytes.
 */
function copyIfSmallPart(batches: Uint8Array | null, messageBytes: number): Buffer | null {
  if (batches === null || batches.length === 0) return null
  // Batches from a data connection already have their own buffer, and are not copied.
  if (batches.length * 2 < Math.min(messageBytes, batches.buffer.byteLength)) return Buffer.from(batches)
  return bufferOf(batches)
}
