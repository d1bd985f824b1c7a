/**
 * Manages a consumer group member's partitions, from their assignment until they are revoked or lost.
 *
 * Invariant: no record of a partition is delivered before `onAssigned` has returned, or after its revocation has
 * started.
 * Invariant: a partition is released after these steps, in order: its records are processed, their offsets are
 * committed, and `onRevoked` has returned.
 */
import { type Client, isStratalogError, StratalogError } from '@stratalog/client'
import { messageOf, type TopicPartition } from '@stratalog/proto'
import { ChangeSignal } from '../change-signal.ts'
import type { Fetcher } from '../fetcher.ts'
import type { OutOfRangePolicy } from '../options.ts'
import type { PartitionState } from '../partition-state.ts'
import type { OffsetLookup } from '../start-plan.ts'
import type { EmitEvent, GroupSubscriptionEvents } from '../subscription-events.ts'
import type { SubscriptionState } from '../subscription-state.ts'
import { commitOf, GroupCommits } from './group-commits.ts'
import { GroupPartition } from './group-partition.ts'
import type { MemberDriver } from './member-driver.ts'
import { type MemberPartition, partitionKey } from './member-effects.ts'
import { type LocatedPartition, StartOffsets } from './start-offsets.ts'
import type { PositionControl, ResolvedSubscribeOptions } from './subscribe-options.ts'

/**
 * Timeout of a partition's final commit. The member's state machine (`Membership`) stops waiting earlier if the
 * revocation deadline passes.
 */
const LAST_COMMIT_TIMEOUT_MS = 30_000

export interface GroupContext {
  readonly client: Client
  readonly options: ResolvedSubscribeOptions
  readonly onOutOfRange: OutOfRangePolicy
  readonly offsets: OffsetLookup
  readonly subscriptionState: SubscriptionState
  readonly fetcher: Fetcher
  readonly emit: EmitEvent<GroupSubscriptionEvents>
  readonly control: PositionControl
  /** Whether the partition has records that a reader could take now. */
  readonly hasReadyRecords: (state: PartitionState) => boolean
  /** Whether the application is iterating over records or partitions. */
  readonly hasReader: () => boolean
  readonly onRemoved: (state: PartitionState) => void
  readonly onFailed: (error: StratalogError) => void
}

export class PartitionHandover {
  readonly commits: GroupCommits
  readonly startOffsets: StartOffsets
  /** Notified when newly assigned partitions can be read. */
  readonly assigned: ChangeSignal = new ChangeSignal()
  readonly #context: GroupContext
  readonly #member: MemberDriver
  readonly #memberLeftSignal: AbortSignal
  readonly #onProcessingEnded: (partition: GroupPartition) => void
  /** Partitions by their `partitionKey`. */
  readonly #partitions = new Map<string, GroupPartition>()
  readonly #byState = new Map<PartitionState, GroupPartition>()
  readonly #leavingListeners = new Set<(partition: GroupPartition) => void>()
  /** Revoked partitions whose records are all processed, and which have not been reported to Membership yet. */
  readonly #drainedPartitions: MemberPartition[] = []
  #suspension: PromiseWithResolvers<void> | null = null
  /** Resolves when the most recently queued application hook has ended. Hooks run sequentially, without a timeout. */
  #lastHook: Promise<void> = Promise.resolve()

  /**
   * @param ended aborted when the member has left.
   * @param onProcessingEnded called when a record is no longer being processed.
   */
  constructor(
    context: GroupContext,
    member: MemberDriver,
    ended: AbortSignal,
    onProcessingEnded: (partition: GroupPartition) => void,
  ) {
    this.#context = context
    this.#member = member
    this.#memberLeftSignal = ended
    this.#onProcessingEnded = onProcessingEnded
    this.commits = new GroupCommits(member, this.#partitions, context.emit)
    this.startOffsets = new StartOffsets(member, context.options, context.onOutOfRange, context.offsets)
  }

  get partitions(): Iterable<GroupPartition> {
    return this.#partitions.values()
  }

  /** Returns null if the member does not own the partition. */
  find({ topic, partition }: TopicPartition): GroupPartition | null {
    // Use the last match, because the old partition of a re-created topic may still be leaving.
    const isMatch = ({ topicPartition }: GroupPartition): boolean =>
      topicPartition.topic === topic && topicPartition.partition === partition
    return [...this.#partitions.values()].findLast(isMatch) ?? null
  }

  partitionOf(state: PartitionState): GroupPartition | null {
    return this.#byState.get(state) ?? null
  }

  /** Calls `listener` with each partition that is being revoked or is lost. Returns a function that unsubscribes. */
  onRevocation(listener: (partition: GroupPartition) => void): () => void {
    this.#leavingListeners.add(listener)
    return () => this.#leavingListeners.delete(listener)
  }

  /** A promise that resolves when records may be processed again; null if the member is not suspended. */
  get suspended(): Promise<void> | null {
    return this.#suspension?.promise ?? null
  }

  /** Delivers nothing until `resume`, because the group may have removed this member. */
  suspend(): void {
    this.#suspension = Promise.withResolvers<void>()
    for (const { state } of this.#partitions.values()) if (state !== null) this.#context.subscriptionState.halt(state)
  }

  resume(): void {
    this.#endSuspension()
    for (const partition of this.#partitions.values()) this.#resumeDelivery(partition)
  }

  stop(): void {
    this.#endSuspension()
    this.commits.stop()
  }

  assign(topicPartitions: readonly MemberPartition[]): void {
    const partitions = topicPartitions.map(
      (topicPartition) => new GroupPartition(topicPartition, this.#onProcessingEnded),
    )
    for (const partition of partitions) this.#partitions.set(partition.key, partition)
    const starting = this.startOffsets.locate(partitions, (located) => this.#start(located), this.#memberLeftSignal)
    starting.catch((error: unknown) => {
      if (!isStratalogError(error)) throw error
      if (!this.#memberLeftSignal.aborted) this.#context.onFailed(error)
    })
  }

  revoke(topicPartitions: readonly MemberPartition[]): void {
    for (const partition of this.#ownedAmong(topicPartitions)) void this.#drainRevoked(partition)
  }

  /** Commits the processed offsets of revoked partitions if `autoCommit` is on, then notifies `Membership`. */
  async commit(topicPartitions: readonly MemberPartition[]): Promise<void> {
    if (this.#context.options.autoCommit) {
      await this.commits.commitProcessed(this.#ownedAmong(topicPartitions), LAST_COMMIT_TIMEOUT_MS)
    }
    this.#member.dispatch((membership, nowMs) => membership.onCommitted(topicPartitions, nowMs))
  }

  /** Completes a revocation: calls `onRevoked`, removes the partitions, and notifies `Membership`. */
  async release(topicPartitions: readonly MemberPartition[]): Promise<void> {
    const { options, emit } = this.#context
    const partitions = this.#ownedAmong(topicPartitions)
    const names = announcedAmong(partitions)
    if (names.length > 0) await this.#runHookReportingErrors('onRevoked', async () => options.hooks.onRevoked?.(names))
    // Exclude partitions that were lost while the hook ran.
    const released = partitions.filter((partition) => this.#partitions.get(partition.key) === partition)
    for (const partition of released) this.#remove(partition)
    if (names.length > 0) emit('revoked', names)
    const releasedPartitions = released.map(({ topicPartition }) => topicPartition)
    this.#member.dispatch((membership, nowMs) => membership.onReleased(releasedPartitions, nowMs))
  }

  /** Removes partitions that the member no longer owns, without committing, and calls `onLost`. */
  lose(topicPartitions: readonly MemberPartition[], reason: StratalogError): void {
    const { client, options, emit } = this.#context
    const partitions = this.#ownedAmong(topicPartitions)
    for (const partition of partitions) {
      partition.markLost()
      this.#signalRevocation(partition)
      this.#remove(partition)
    }
    const { group, memberId } = this.#member
    client.notices.reportRecurring(reason.message, {
      code: 'PARTITIONS_LOST',
      message: `a member of group ${group} has lost its partitions: ${reason.message}`,
      hint: 'Records that it had not committed are redelivered.',
      details: { group, memberId, partitions: partitions.map(({ topicAndPartition }) => topicAndPartition) },
    })
    const names = announcedAmong(partitions)
    if (names.length === 0) return
    const onLostCall = this.#runHookReportingErrors('onLost', async () => options.hooks.onLost?.(names, reason))
    void onLostCall.then(() => emit('lost', { partitions: names, reason }))
  }

  #ownedAmong(topicPartitions: readonly MemberPartition[]): GroupPartition[] {
    return topicPartitions.flatMap((topicPartition) => this.#partitions.get(partitionKey(topicPartition)) ?? [])
  }

  #endSuspension(): void {
    this.#suspension?.resolve()
    this.#suspension = null
  }

  #resumeDelivery({ state, isReady, revocationSignal }: GroupPartition): void {
    if (state === null || !isReady || revocationSignal.aborted || this.#suspension !== null) return
    this.#context.subscriptionState.endHalt(state)
  }

  /** Starts fetching. Records are delivered once `onAssigned` has returned. */
  #start(located: readonly LocatedPartition[]): void {
    const { subscriptionState, fetcher, emit } = this.#context
    const started: GroupPartition[] = []
    for (const { partition, start, committed, planned, error } of located) {
      if (partition.revocationSignal.aborted || this.#memberLeftSignal.aborted) continue
      const { offset, leaderEpoch } = start
      const bounds = planned?.bounds ?? { logStartOffset: 0, highWatermark: offset, visibleEnd: offset }
      const state = subscriptionState.add({
        ...partition.topicPartition,
        offset,
        endOffset: null,
        bounds,
        lastEpoch: leaderEpoch,
        isResolvedStart: planned?.isResolvedStart,
      })
      subscriptionState.halt(state)
      this.#byState.set(state, partition)
      partition.committed = committed
      if (error === null) {
        partition.begin(subscriptionState, state, start)
      } else {
        // There is nothing to commit until a seek.
        partition.state = state
        subscriptionState.fail(state, error)
      }
      if (planned?.reset) emit('reset', { ...partition.topicAndPartition, ...planned.reset, to: offset })
      started.push(partition)
    }
    if (started.length === 0) return
    fetcher.attachDetached()
    void this.#callOnAssigned(started)
  }

  async #callOnAssigned(started: readonly GroupPartition[]): Promise<void> {
    const { options, control, emit, onFailed } = this.#context
    try {
      await this.#runHook(async () => {
        const partitions = started.filter(({ revocationSignal }) => !revocationSignal.aborted)
        if (partitions.length === 0) return
        for (const partition of partitions) partition.wasOnAssignedCalled = true
        const names = partitions.map(({ topicAndPartition }) => topicAndPartition)
        await options.hooks.onAssigned?.(names, control)
        if (!options.autoCommit && options.from?.kind === 'latest') this.commits.commitStartOffsets(partitions)
        for (const partition of partitions) {
          partition.isReady = true
          this.#resumeDelivery(partition)
        }
        emit('assigned', names)
      })
      // Commit the start position immediately. Otherwise the next owner would resolve `from` again, and may get a later
      // offset.
      if (options.autoCommit && started.some(({ committed }) => committed === null)) this.commits.commitInBackground()
    } catch (cause) {
      onFailed(new StratalogError('HANDLER_FAILED', `onAssigned failed: ${messageOf(cause)}`, { cause }))
    } finally {
      for (const partition of started) partition.started.resolve()
      this.assigned.notify()
    }
  }

  async #drainRevoked(partition: GroupPartition): Promise<void> {
    this.#signalRevocation(partition)
    if (partition.state !== null) {
      await partition.started.promise
      await partition.whenIdle()
    } else {
      // Revoked before it started. Committing the resolved `latest` offset keeps the next owner from skipping records.
      const start = await this.startOffsets.startOffsetToCommit(partition, this.#memberLeftSignal)
      if (start !== null) await this.commits.commit(() => [commitOf(partition, start)], LAST_COMMIT_TIMEOUT_MS)
    }
    // Batch the partitions that finish in one event loop turn, so that one commit covers them all.
    if (this.#drainedPartitions.push(partition.topicPartition) > 1) return
    queueMicrotask(() => {
      const topicPartitions = this.#drainedPartitions.splice(0)
      this.#member.dispatch((membership, nowMs) => membership.onProcessed(topicPartitions, nowMs))
    })
  }

  #signalRevocation(partition: GroupPartition): void {
    if (partition.state !== null) this.#context.subscriptionState.halt(partition.state)
    partition.signalRevocation()
    for (const listener of this.#leavingListeners) listener(partition)
  }

  #remove(partition: GroupPartition): void {
    const { subscriptionState, fetcher, onRemoved } = this.#context
    this.#partitions.delete(partition.key)
    const { state } = partition
    if (state === null) return
    this.#byState.delete(state)
    subscriptionState.remove(state)
    fetcher.removePartition(state)
    onRemoved(state)
  }

  #runHook(hook: () => Promise<void>): Promise<void> {
    const running = this.#lastHook.then(hook)
    this.#lastHook = running.catch(() => {})
    return running
  }

  async #runHookReportingErrors(name: string, hook: () => Promise<void>): Promise<void> {
    try {
      await this.#runHook(hook)
    } catch (cause) {
      const { client, group, memberId } = this.#member
      client.notices.report({
        code: 'HOOK_FAILED',
        message: `${name} of group ${group} failed: ${messageOf(cause)}`,
        hint: 'The member continues as if the hook had returned. Catch errors inside the hook.',
        details: { group, memberId, err: cause },
      })
    }
  }
}

/** The partitions for which `onAssigned` has been called. */
function announcedAmong(partitions: readonly GroupPartition[]): TopicPartition[] {
  return partitions.flatMap((each) => (each.wasOnAssignedCalled ? [each.topicAndPartition] : []))
}
