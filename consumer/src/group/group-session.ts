/**
 * A group membership, from joining to leaving. Executes the effects that the Membership state machine returns, and
 * tracks which records the application is processing.
 */

import { StratalogError } from '@stratalog/client'
import { type Item, trackDelivery } from '../delivery-tracking.ts'
import type { PartitionState } from '../partition-state.ts'
import { type GroupCommits, INTERVAL_COMMIT_TIMEOUT_MS } from './group-commits.ts'
import type { GroupPartition } from './group-partition.ts'
import { MemberDriver } from './member-driver.ts'
import type { MemberEffect } from './member-effects.ts'
import type { DeliveredEntry, OffsetTracker } from './offset-tracker.ts'
import { type GroupContext, PartitionHandover } from './partition-handover.ts'
import { type StalledEntry, StalledHandlerDetector } from './stalled-handler-detector.ts'
import { type Unattended, UnattendedPartitions } from './unattended-partitions.ts'

/** With this many unfinished records, a partition delivers no new records until the number has halved. */
const UNFINISHED_RECORDS_MAX = 10_000

export class GroupSession<K, V> {
  readonly member: MemberDriver
  readonly handover: PartitionHandover
  readonly stalledHandlers: StalledHandlerDetector
  /** Completes when the member has joined the group. */
  readonly joined: PromiseWithResolvers<void> = Promise.withResolvers()
  /** Completes when the member has left the group or has failed. */
  readonly left: PromiseWithResolvers<void> = Promise.withResolvers()
  readonly #context: GroupContext
  readonly #abortController = new AbortController()
  /**
   * The offset trackers of lost partitions whose stalled handlers are still running. The member rejoins the group when
   * this set is empty.
   */
  readonly #stalledTrackers = new Set<OffsetTracker>()
  readonly #unattended: UnattendedPartitions<PartitionState>
  /** Set when the member has left because its records were not read. It rejoins when the application reads again. */
  #awaitsReader = false

  constructor(context: GroupContext) {
    const { client, options } = context
    this.#context = context
    this.#unattended = new UnattendedPartitions(options.maxProcessingTimeMs)
    this.stalledHandlers = new StalledHandlerDetector(
      options,
      () => this.handover.partitions,
      (stalled) => this.#onStalled(stalled),
      () => this.member.dispatch((membership, nowMs) => membership.onClockGap(nowMs)),
      () => this.#checkReading(),
    )
    this.member = new MemberDriver(
      client,
      options,
      (effect) => this.#onEffect(effect),
      () => this.stalledHandlers.stalls(),
    )
    this.handover = new PartitionHandover(context, this.member, this.endSignal, (partition) =>
      this.#onProcessingEnded(partition),
    )
  }

  get options(): GroupContext['options'] {
    return this.#context.options
  }

  get commits(): GroupCommits {
    return this.handover.commits
  }

  /** Aborted when the member has left, or has failed. */
  get endSignal(): AbortSignal {
    return this.#abortController.signal
  }

  /** Whether the application is processing any record. */
  get isProcessing(): boolean {
    return [...this.handover.partitions].some(({ tracker }) => (tracker?.processing.size ?? 0) > 0)
  }

  /** Starts joining the group. Errors: CANCELLED; network errors that last for `timeoutMs`. */
  async begin(timeoutMs: number): Promise<void> {
    await this.handover.startOffsets.begin(timeoutMs, this.endSignal)
    if (this.endSignal.aborted) return
    const { autoCommit, autoCommitIntervalMs } = this.#context.options
    this.stalledHandlers.start()
    if (autoCommit) this.commits.start(autoCommitIntervalMs)
    this.member.dispatch((membership, nowMs) => membership.start(nowMs))
  }

  /**
   * Marks an item as being processed.
   * @param sinceMs when processing started; see {@link DeliveredEntry}.
   * @returns null if the member no longer owns the partition.
   */
  trackDelivery(state: PartitionState, item: Item<K, V>, sinceMs: number | null): DeliveredEntry | null {
    const tracker = this.handover.partitionOf(state)?.tracker
    if (!tracker) return null
    const entry = trackDelivery(tracker, state, item, sinceMs)
    if (tracker.unfinishedCount >= UNFINISHED_RECORDS_MAX && !state.redeliversOnly)
      this.#context.subscriptionState.setOnlyReturned(state, true)
    return entry
  }

  onSeek(state: PartitionState, offset: number): void {
    const partition = this.handover.partitionOf(state)
    if (partition === null) return
    const start = { offset, leaderEpoch: -1 }
    if (partition.tracker === null) partition.begin(this.#context.subscriptionState, state, start)
    else partition.tracker.rewind(start)
  }

  /**
   * Releases all partitions gracefully and leaves.
   * @param timeoutMs undefined = the default; a later call may shorten it.
   */
  async close(timeoutMs: number | undefined): Promise<void> {
    if (!this.endSignal.aborted) this.member.close(timeoutMs)
    await this.left.promise
  }

  stop(): void {
    if (this.endSignal.aborted) return
    this.#abortController.abort()
    this.handover.stop()
    this.stalledHandlers.stop()
    this.member.stop()
    this.left.resolve()
  }

  #onEffect(effect: Exclude<MemberEffect, { readonly kind: 'send' }>): void {
    const { handover } = this
    if (effect.kind === 'assign') handover.assign(effect.partitions)
    else if (effect.kind === 'revoke') handover.revoke(effect.partitions)
    else if (effect.kind === 'commit') void handover.commit(effect.partitions)
    else if (effect.kind === 'release') void handover.release(effect.partitions)
    else if (effect.kind === 'lose') handover.lose(effect.partitions, effect.reason)
    else if (effect.kind === 'suspend') handover.suspend()
    else if (effect.kind === 'resume') handover.resume()
    else if (effect.kind === 'joined') this.joined.resolve()
    else {
      this.stop()
      if (effect.kind === 'fail') this.#context.onFailed(effect.error)
    }
  }

  #onProcessingEnded({ state, tracker }: GroupPartition): void {
    if (state === null || tracker === null) return
    if (state.redeliversOnly && tracker.unfinishedCount <= UNFINISHED_RECORDS_MAX / 2) {
      this.#context.subscriptionState.setOnlyReturned(state, false)
    }
    if (tracker.processing.size > 0 || !this.#stalledTrackers.delete(tracker) || this.#stalledTrackers.size > 0) return
    this.member.dispatch((membership, nowMs) => membership.rejoin(nowMs))
  }

  #onStalled(stalled: readonly StalledEntry[]): void {
    const { client, options, emit } = this.#context
    const { group, memberId } = this.member
    for (const [{ topicAndPartition }, entry] of stalled) {
      const event = { ...topicAndPartition, offset: entry.offset, forMs: Math.round(this.stalledHandlers.ageMs(entry)) }
      client.notices.reportRecurring('a handler hangs', {
        code: 'HANDLER_STALLED',
        message: `a handler has been at offset ${event.offset} of ${event.topic}-${event.partition} for ${event.forMs} ms`,
        hint: 'Find out what the handler waits for, or raise maxProcessingTimeMs.',
        details: { group, memberId, ...event },
      })
      emit('handlerStalled', event)
    }
    if (options.onStalled === 'leave') void this.#leaveWhileStalled(stalled)
  }

  /** Detects partitions whose records the application does not read, and rejoins the group once it reads again. */
  #checkReading(): void {
    const { subscriptionState, hasReadyRecords, hasReader } = this.#context
    if (this.#awaitsReader) {
      // Rejoin only after all partitions are released. Otherwise the member would keep them, and `partitions()` would
      // yield no new stream for them.
      if (subscriptionState.partitions.length > 0 || !hasReader()) return
      this.#awaitsReader = false
      this.member.dispatch((membership, nowMs) => membership.rejoin(nowMs))
      return
    }
    const ready = this.isProcessing ? [] : subscriptionState.partitions.filter(hasReadyRecords)
    const unattended = this.#unattended.check(ready, this.stalledHandlers.nowMs)
    if (unattended.length > 0) this.#onUnattended(unattended)
  }

  #onUnattended(unattended: readonly Unattended<PartitionState>[]): void {
    const { client, options, emit } = this.#context
    const { group, memberId } = this.member
    const text = 'records are waiting, but the application does not read them'
    const hint = 'Call run() again after it has failed, continue the loop, or close the subscription.'
    for (const { partition: state, forMs } of unattended) {
      const { topic, partition } = state
      const offset = state.returned.firstOffset ?? state.position
      const event = { topic, partition, offset, forMs: Math.round(forMs) }
      client.options.logger.warn({ group, memberId, ...event, hint }, text)
      emit('handlerStalled', event)
    }
    if (options.onStalled !== 'leave') return
    this.#awaitsReader = true
    const reason = new StratalogError('STALLED', text, { hint })
    this.member.dispatch((membership, nowMs) => membership.leaveWhileStalled([], reason, nowMs))
  }

  /** Commits the processed offsets, and then leaves the group until the stalled handlers have returned. */
  async #leaveWhileStalled(stalled: readonly StalledEntry[]): Promise<void> {
    const { autoCommit, maxProcessingTimeMs } = this.#context.options
    const affected = [...new Set(stalled.map(([partition]) => partition))]
    if (autoCommit) await this.commits.commitProcessed(affected, INTERVAL_COMMIT_TIMEOUT_MS)
    const hanging = stalled.filter(
      ([{ tracker, lossSignal }, entry]) => tracker?.processing.has(entry) && !lossSignal.aborted,
    )
    const [first] = hanging
    if (first === undefined || this.endSignal.aborted) return
    const partitions = [...new Set(hanging.map(([partition]) => partition))]
    for (const { tracker } of partitions) if (tracker !== null) this.#stalledTrackers.add(tracker)
    const [{ topicAndPartition }, { offset }] = first
    const text = `a handler has been at offset ${offset} of ${topicAndPartition.topic}-${topicAndPartition.partition} for ${maxProcessingTimeMs} ms`
    const hint = 'Find out what the handler waits for, or raise maxProcessingTimeMs.'
    const reason = new StratalogError('STALLED', text, { ...topicAndPartition, hint })
    const topicPartitions = partitions.map(({ topicPartition }) => topicPartition)
    this.member.dispatch((membership, nowMs) => membership.leaveWhileStalled(topicPartitions, reason, nowMs))
  }
}
