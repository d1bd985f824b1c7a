/**
 * Commits the offsets of a consumer group member: periodically, on request, and when it starts to read a partition.
 */
import {
  backoffDelayMs,
  type CommittedOffset,
  delay,
  isStratalogError,
  lowerCommitError,
  type OffsetToCommit,
  RETRY_BACKOFF,
  type TransactionId,
} from '@stratalog/client'
import { checkOptions, type ErrorName, type OptionNames, StratalogError, type TopicPartition } from '@stratalog/proto'
import { ConsumerBatch } from '../consumer-batch.ts'
import { ConsumerRecord } from '../consumer-record.ts'
import { markProcessed, offsetsOf } from '../delivery-tracking.ts'
import { invalidRequestError } from '../positions.ts'
import type { EmitEvent, GroupSubscriptionEvents } from '../subscription-events.ts'
import type { GroupPartition } from './group-partition.ts'
import type { MemberDriver } from './member-driver.ts'
import { type MemberPartition, partitionKey } from './member-effects.ts'
import type { CommitPosition } from './offset-tracker.ts'

/** Timeout of a periodic commit. It can be short because the next periodic commit follows anyway. */
export const INTERVAL_COMMIT_TIMEOUT_MS = 5_000

/**
 * An argument of `commit`. A record or batch commits the offset after it, or the offset of the first unprocessed record
 * if that is lower. An explicit offset is the next offset to read.
 */
export type Committable<K = Buffer, V = Buffer> = ConsumerRecord<K, V> | ConsumerBatch<K, V> | OffsetToCommit

const OFFSET_FIELDS: OptionNames<OffsetToCommit> = {
  topic: true,
  partition: true,
  topicId: true,
  offset: true,
  leaderEpoch: true,
  metadata: true,
  interruption: true,
}

export interface PartitionCommit extends OffsetToCommit {
  readonly topicPartition: MemberPartition
  /** Whether the application has named the offset. A higher committed one is then an error. */
  readonly isExplicit?: true
}

/** The result for one offset. `error` is null if this offset, or a later one, is committed. */
export interface CommitOutcome {
  readonly commit: PartitionCommit
  readonly offset: number
  readonly error: StratalogError | null
}

/** Errors that mean the coordinator and this member disagree about the member epoch. A heartbeat resolves them. */
const STALE_EPOCH_ERRORS: ReadonlySet<ErrorName> = new Set([
  'FENCED_MEMBER_EPOCH',
  'STALE_MEMBER_EPOCH',
  'UNKNOWN_MEMBER_ID',
] as const)

/**
 * Maximum attempts to commit for an unknown topic. A new coordinator may not know the topic yet, so a few retries help.
 * If the topic was deleted, more retries would delay the commits of all other partitions.
 */
const UNKNOWN_TOPIC_ATTEMPTS_MAX = 7

export function isUnknownTopic(error: StratalogError | null): boolean {
  return error?.code === 'UNKNOWN_TOPIC_ID' || error?.code === 'UNKNOWN_TOPIC_OR_PARTITION'
}

/** Classifies the error of an offset request: `retry` after a backoff, retry after a `heartbeat`, or `final`. */
export function retryKind(error: StratalogError): 'retry' | 'heartbeat' | 'final' {
  if (STALE_EPOCH_ERRORS.has(error.code)) return 'heartbeat'
  return error.retriable || error.code === 'UNKNOWN_SERVER_ERROR' ? 'retry' : 'final'
}

export class GroupCommits {
  readonly #member: MemberDriver
  readonly #partitions: ReadonlyMap<string, GroupPartition>
  readonly #emit: EmitEvent<GroupSubscriptionEvents>
  /** The last commit in the chain. Commits are serialized, so that none overtakes an older one. */
  #lastCommit: Promise<unknown> = Promise.resolve()
  #timer: NodeJS.Timeout | null = null
  #isCommitting = false
  #isStopped = false

  /** @param partitions the member's partitions, by `partitionKey`. */
  constructor(
    member: MemberDriver,
    partitions: ReadonlyMap<string, GroupPartition>,
    emit: EmitEvent<GroupSubscriptionEvents>,
  ) {
    this.#member = member
    this.#partitions = partitions
    this.#emit = emit
  }

  start(intervalMs: number): void {
    this.#timer = setInterval(() => this.commitInBackground(), intervalMs)
  }

  stop(): void {
    this.#isStopped = true
    if (this.#timer !== null) clearInterval(this.#timer)
  }

  /** Commits the processed offsets, unless such a commit is in flight. Failures are reported as events. */
  commitInBackground(): void {
    if (this.#isCommitting || this.#isStopped) return
    const partitions = [...this.#partitions.values()]
    if (!partitions.some((partition) => partition.uncommittedPosition() !== null)) return
    this.#isCommitting = true
    void this.commitProcessed(partitions, INTERVAL_COMMIT_TIMEOUT_MS).finally(() => {
      this.#isCommitting = false
    })
  }

  /** Commits the processed offsets of these partitions. Never rejects. */
  commitProcessed(partitions: readonly GroupPartition[], timeoutMs: number): Promise<CommitOutcome[]> {
    return this.commit(() => partitions.flatMap(commitsForProcessed), timeoutMs)
  }

  /**
   * Commits the start offset of each partition that has no committed offset. Must be called before the partition's
   * first record is delivered.
   */
  commitStartOffsets(partitions: readonly GroupPartition[]): void {
    const starts = partitions.filter(({ committed }) => committed === null).flatMap(commitsForProcessed)
    if (starts.length > 0) void this.commit(() => starts, INTERVAL_COMMIT_TIMEOUT_MS)
  }

  /**
   * Commits `offset` and marks the records from there on as being processed, so that the next owner can identify a
   * poison record (one that crashes the process). The marked records are the search window of poison-record-search.ts.
   * @param previousPartition the partition of the previous window, if any. Its processed offsets are committed too.
   */
  async commitWindowStart(
    partition: GroupPartition,
    offset: number,
    previousPartition: GroupPartition | null,
    timeoutMs: number,
  ): Promise<void> {
    const { tracker, state } = partition
    if (tracker === null || state === null) return
    // Control batches of later leaders may lie between the last commit and this record. Use the later epoch, because an
    // earlier one would be mistaken for log truncation.
    const leaderEpoch = Math.max(tracker.commitPosition(state).leaderEpoch, tracker.find(offset)?.leaderEpoch ?? -1)
    const start = commitOf(partition, { offset, leaderEpoch })
    await this.commit(
      () => [...(previousPartition === null ? [] : commitsForProcessed(previousPartition)), start],
      timeoutMs,
    )
  }

  /**
   * Waits for earlier commits, then commits the offsets that `getCommits` returns. Never rejects; returns the outcomes
   * in order.
   * @param timeoutMs starts when the earlier commits have finished. Offsets not committed in time get an error.
   */
  commit(getCommits: () => readonly PartitionCommit[], timeoutMs: number): Promise<CommitOutcome[]> {
    const outcomes = this.#lastCommit.then(() => this.#commitNow(getCommits(), performance.now() + timeoutMs))
    this.#lastCommit = outcomes
    return outcomes
  }

  /**
   * Stages offsets in the group until the transaction ends; call {@link recordOutcomes} after it commits. Returns one
   * outcome per offset, in order.
   */
  stage(commits: readonly PartitionCommit[], transaction: TransactionId, timeoutMs: number): Promise<CommitOutcome[]> {
    return this.#send(commits, performance.now() + timeoutMs, transaction)
  }

  async #commitNow(commits: readonly PartitionCommit[], deadlineMs: number): Promise<CommitOutcome[]> {
    const outcomes = await this.#send(commits, deadlineMs)
    this.recordOutcomes(outcomes)
    return outcomes
  }

  /** Records the coordinator's responses. */
  recordOutcomes(outcomes: readonly CommitOutcome[]): void {
    const committed: (TopicPartition & { offset: number })[] = []
    for (const { commit, offset, error } of outcomes) {
      const { topic, partition, leaderEpoch = -1 } = commit
      if (error !== null) {
        this.#emit('commitFailed', { topic, partition, offset: commit.offset, error })
        continue
      }
      const owner = this.#partitions.get(partitionKey(commit.topicPartition))
      if (owner !== undefined) owner.committed = { offset, leaderEpoch }
      committed.push({ topic, partition, offset })
    }
    if (committed.length > 0) this.#emit('committed', committed)
  }

  /** During a search for a poison record, adds the range of records being processed to the commit as `interruption`. */
  #withInterruption(commit: PartitionCommit): PartitionCommit {
    const interruption = this.#partitions.get(partitionKey(commit.topicPartition))?.suspectRange ?? null
    return interruption === null ? commit : { ...commit, interruption }
  }

  /** Sends commits, retrying transient errors and stale member epochs for as long as the member owns the partition. */
  async #send(
    given: readonly PartitionCommit[],
    deadlineMs: number,
    transaction?: TransactionId,
  ): Promise<CommitOutcome[]> {
    const member = this.#member
    const commits = given.map((commit) => this.#withInterruption(commit))
    const outcomes = new Map<PartitionCommit, CommitOutcome>()
    const assignmentOf = ({ topicPartition }: PartitionCommit) => this.#partitions.get(partitionKey(topicPartition))
    const assignments = new Map(commits.map((commit) => [commit, assignmentOf(commit)]))
    let pending: readonly PartitionCommit[] = commits
    let unknownTopicCount = 0
    for (let failureCount = 1; pending.length > 0; failureCount++) {
      const sentEpoch = member.memberEpoch
      const results = await this.#sendOnce(pending, sentEpoch, deadlineMs, transaction)
      if (results.some(({ error }) => isUnknownTopic(error))) unknownTopicCount++
      let needsHeartbeat = false
      pending = pending.filter((commit, index) => {
        const { offset } = results[index]!
        const error = results[index]!.error ?? (commit.isExplicit ? lowerCommitError(commit, { offset }) : null)
        outcomes.set(commit, { commit, offset: offset ?? commit.offset, error })
        const isDeleted = isUnknownTopic(error) && unknownTopicCount >= UNKNOWN_TOPIC_ATTEMPTS_MAX
        const kind = error === null || isDeleted ? 'final' : retryKind(error)
        const shouldRetry = kind !== 'final' && member.isOwned(commit.topicPartition)
        needsHeartbeat ||= shouldRetry && kind === 'heartbeat'
        return shouldRetry
      })
      const waitMs = backoffDelayMs(failureCount, RETRY_BACKOFF, Math.random)
      if (pending.length === 0 || performance.now() + waitMs >= deadlineMs) break
      if (needsHeartbeat && member.memberEpoch === sentEpoch) member.heartbeatNow()
      await delay(waitMs)
      // A partition that was lost meanwhile keeps its error, even if it was assigned again: a recovery removes members
      // so that they cannot commit positions in a truncated log.
      pending = pending.filter(
        (each) => member.isOwned(each.topicPartition) && assignmentOf(each) === assignments.get(each),
      )
    }
    return commits.map((commit) => outcomes.get(commit)!)
  }

  async #sendOnce(
    commits: readonly PartitionCommit[],
    memberEpoch: number,
    deadlineMs: number,
    transaction: TransactionId | undefined,
  ): Promise<Pick<CommittedOffset, 'offset' | 'error'>[]> {
    const { client, group, memberId } = this.#member
    const fail = (error: StratalogError) => commits.map(() => ({ offset: null, error }))
    try {
      const timeoutMs = Math.max(1, Math.ceil(deadlineMs - performance.now()))
      const options = { timeoutMs, transaction }
      const results = await client.groups.commitOffsets(group, commits, { memberId, memberEpoch }, options)
      if (results.length === commits.length) return results
      const text = `the coordinator returned results for ${results.length} of ${commits.length} partitions`
      return fail(new StratalogError('UNKNOWN_SERVER_ERROR', text))
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return fail(error)
    }
  }
}

export function commitOf({ topicPartition, metadata }: GroupPartition, position: CommitPosition): PartitionCommit {
  return { ...topicPartition, ...position, topicPartition, ...(metadata !== undefined && { metadata }) }
}

/**
 * Returns the commit for an item that the application passed to `commit`; null if it is already committed. A record or
 * batch counts as processed from now on. Errors: INVALID_REQUEST; INVALID_CONFIG for an unknown field.
 */
export function toCommit<K, V>(partition: GroupPartition, item: Committable<K, V>): PartitionCommit | null {
  const { tracker, state, committed } = partition
  if (!(item instanceof ConsumerRecord) && !(item instanceof ConsumerBatch)) {
    const commit = explicitCommitOf(partition, item)
    tracker?.confirmBelow(item.offset)
    return commit
  }
  if (tracker === null || state === null) return null
  const { nextOffset } = offsetsOf(item)
  markProcessed(tracker, item)
  const processed = tracker.commitPosition(state)
  const position = processed.offset < nextOffset ? processed : { offset: nextOffset, leaderEpoch: item.leaderEpoch }
  return committed !== null && position.offset <= committed.offset ? null : commitOf(partition, position)
}

/** Converts an explicit offset from the application. Errors: INVALID_REQUEST; INVALID_CONFIG for an unknown field. */
export function explicitCommitOf({ topicPartition }: GroupPartition, offset: OffsetToCommit): PartitionCommit {
  checkOptions('an offset to commit', offset, OFFSET_FIELDS)
  if (!Number.isSafeInteger(offset.offset) || offset.offset < 0) {
    const name = `${offset.topic}-${offset.partition}`
    throw invalidRequestError(`offset of ${name} is ${offset.offset}; it must be an integer of 0..2^53-1`)
  }
  return { ...offset, topicId: topicPartition.topicId, topicPartition, isExplicit: true }
}

function commitsForProcessed(partition: GroupPartition): PartitionCommit[] {
  const position = partition.uncommittedPosition()
  return position === null ? [] : [commitOf(partition, position)]
}
