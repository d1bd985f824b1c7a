/**
 * One partition while this member owns it, from its assignment until it is revoked or lost. Each assignment creates a
 * new object.
 *
 * ```
 *   starting --(offset known, onAssigned done)--> reading --(revoke)--> revoking --> gone
 *      '----------------------------------(revoke, lose)-------------------'----------^
 * ```
 */
import type { CommittedOffset } from '@stratalog/client'
import type { TopicPartition } from '@stratalog/proto'
import { ChangeSignal } from '../change-signal.ts'
import { createTracker } from '../delivery-tracking.ts'
import type { PartitionState } from '../partition-state.ts'
import type { SubscriptionState } from '../subscription-state.ts'
import { type MemberPartition, partitionKey } from './member-effects.ts'
import type { CommitPosition, OffsetRange, OffsetTracker } from './offset-tracker.ts'

type CrashRange = NonNullable<CommittedOffset['interruption']>

export class GroupPartition {
  readonly topicPartition: MemberPartition
  readonly key: string
  /** The read state; null until the offset to start from is known. */
  state: PartitionState | null = null
  tracker: OffsetTracker | null = null
  /** The last commit that the coordinator has acknowledged; null = none. */
  committed: CommitPosition | null = null
  /** The range of records that previous owners were processing when they crashed; null = none. */
  inheritedCrashRange: CrashRange | null = null
  /**
   * The range of records that this member is processing while it searches for a poison record (one that crashes the
   * process). The range is sent with every commit, so that the next owner knows it after a crash.
   */
  suspectRange: CrashRange | null = null
  /** The checkpoint of its state (state/checkpoint.ts), which every commit repeats. */
  metadata: string | undefined
  /** Set while a run uses its state. Its revocation waits for this. */
  hold: Promise<void> | null = null
  /** Whether `onAssigned` has been called for the partition. */
  wasOnAssignedCalled = false
  /** Whether `onAssigned` has returned, so that records may be delivered. */
  isReady = false
  /** When its revocation began, by `performance.now`. */
  revokedAtMs: number | null = null
  /** Completes when `onAssigned` has returned, or will not be called. */
  readonly started: { readonly promise: Promise<void>; readonly resolve: () => void } = Promise.withResolvers<void>()
  /** The controllers of running handlers that have their own signal. They abort when the partition is lost. */
  readonly attempts: Set<AbortController> = new Set()
  readonly #revocation = new AbortController()
  readonly #lost = new AbortController()
  readonly #processingEnded = new ChangeSignal()
  readonly #onProcessingEnded: ((partition: GroupPartition) => void) | undefined

  /** @param onProcessingEnded called when a record is no longer being processed. */
  constructor(topicPartition: MemberPartition, onProcessingEnded?: (partition: GroupPartition) => void) {
    this.topicPartition = topicPartition
    this.#onProcessingEnded = onProcessingEnded
    this.key = partitionKey(topicPartition)
  }

  get topicAndPartition(): TopicPartition {
    const { topic, partition } = this.topicPartition
    return { topic, partition }
  }

  /** Aborted when the partition is being revoked, or is lost. */
  get revocationSignal(): AbortSignal {
    return this.#revocation.signal
  }

  /** Aborted when the partition is lost. Further work on it cannot be committed. */
  get lossSignal(): AbortSignal {
    return this.#lost.signal
  }

  /** Starts reading. */
  begin(subscription: SubscriptionState, state: PartitionState, start: CommitPosition): void {
    this.state = state
    this.tracker = createTracker(subscription, state, start, () => {
      this.#processingEnded.notify()
      this.#onProcessingEnded?.(this)
    })
  }

  /** Resolves when none of its records is being processed. */
  async whenIdle(): Promise<void> {
    await this.hold
    while ((this.tracker?.processing.size ?? 0) > 0) await this.#processingEnded.wait()
  }

  signalRevocation(): void {
    this.revokedAtMs ??= performance.now()
    this.#revocation.abort()
  }

  markLost(): void {
    this.#revocation.abort()
    this.#lost.abort()
    for (const attempt of this.attempts) attempt.abort()
  }

  /**
   * Returns the position to commit; null if it is already committed.
   * @param ranges further offset ranges to count as processed; see OffsetTracker.positionWith.
   */
  uncommittedPosition(ranges: readonly OffsetRange[] = []): CommitPosition | null {
    const { state, tracker, committed } = this
    if (state === null || tracker === null) return null
    const position = ranges.length === 0 ? tracker.commitPosition(state) : tracker.positionWith(ranges)
    // No broker has confirmed a seek beyond the known end. If it were wrong, the group would skip the records up to it.
    if (state.lastEpoch < 0 && position.offset > state.bounds.highWatermark) return null
    if (committed === null || position.offset > committed.offset) return position
    // A lower offset is committed only if it has a later leader epoch. This happens when the log was truncated, and the
    // out-of-range policy has moved the consumer back to records that were written after the truncation.
    return position.offset < committed.offset && position.leaderEpoch > committed.leaderEpoch ? position : null
  }
}
