/**
 * Determines the start offsets of newly assigned partitions: the group's committed offset, or else the subscription's
 * `from`. `latest` means the partition's end at the time of `subscribe`, even if the partition is assigned much later.
 */
import {
  backoffDelayMs,
  type Client,
  type CommittedOffset,
  delay,
  isStratalogError,
  RETRY_BACKOFF,
  type TopicMetadata,
} from '@stratalog/client'
import { StratalogError } from '@stratalog/proto'
import { retrying } from '@stratalog/proto/waiting'
import type { OutOfRangePolicy } from '../options.ts'
import type { ResolvedPosition } from '../positions.ts'
import { LEADER_WAIT_MS, type OffsetLookup, type PlannedPartition, planStartSettled } from '../start-plan.ts'
import { isUnknownTopic, retryKind } from './group-commits.ts'
import type { GroupPartition } from './group-partition.ts'
import { byTopic, type MemberDriver } from './member-driver.ts'
import { type MemberPartition, partitionKey } from './member-effects.ts'
import type { CommitPosition } from './offset-tracker.ts'
import { CHECKPOINT_PREFIX } from './state/checkpoint.ts'
import type { ResolvedSubscribeOptions } from './subscribe-options.ts'

/**
 * How long to wait for leaders to report end offsets. A short wait is enough, because a partition without a leader
 * accepts no records, so its end does not change.
 */
const LEADERS_TIMEOUT_MS = 3_000

interface KnownTopic {
  readonly partitionCount: number
  /** The end offset that consumers can read up to, by partition number. Absent if the leader has not responded. */
  readonly ends: Map<number, number>
}

interface LeaderQuery {
  readonly topic: TopicMetadata
  readonly partition: number
}

export interface LocatedPartition {
  readonly partition: GroupPartition
  readonly start: CommitPosition
  /** The group's committed position; null = none. */
  readonly committed: CommitPosition | null
  /** The start position as resolved by the partition's leader; null if the leader was not queried. */
  readonly planned: PlannedPartition | null
  readonly error: StratalogError | null
}

/** The ends of partitions at the moment of `subscribe`. */
class LatestEnds {
  readonly #offsets: OffsetLookup
  readonly #topics = new Map<string, KnownTopic>()

  constructor(offsets: OffsetLookup) {
    this.#offsets = offsets
  }

  /**
   * Returns the partition's end at that moment. Returns 0 if the partition did not exist yet, and null if its leader
   * did not respond.
   */
  endOf({ topicId, partition }: Pick<MemberPartition, 'topicId' | 'partition'>): number | null {
    const topic = this.#topics.get(Buffer.from(topicId).toString('hex'))
    if (topic === undefined || partition >= topic.partitionCount) return 0
    return topic.ends.get(partition) ?? null
  }

  /** @param names empty = all topics. Errors: CANCELLED; network errors that last for `timeoutMs`. */
  async fetch(client: Client, names: readonly string[], timeoutMs: number, signal: AbortSignal): Promise<void> {
    const topics = await retrying(timeoutMs, signal, () => client.admin.listTopics({ signal, timeoutMs }))
    const nameSet = new Set(names)
    const wanted = names.length === 0 ? topics : topics.filter(({ name }) => nameSet.has(name))
    for (const { topicId, partitions } of wanted) {
      this.#topics.set(topicId.toString('hex'), { partitionCount: partitions.length, ends: new Map() })
    }
    const deadlineMs = performance.now() + Math.min(timeoutMs, LEADERS_TIMEOUT_MS)
    let pending = wanted.flatMap((topic) => topic.partitions.map(({ partition }) => ({ topic, partition })))
    for (let failureCount = 1; pending.length > 0; failureCount++) {
      pending = await this.#queryLeaders(pending, Math.max(1, deadlineMs - performance.now()), signal)
      const waitMs = backoffDelayMs(failureCount, RETRY_BACKOFF, Math.random)
      if (pending.length === 0 || performance.now() + waitMs >= deadlineMs) return
      await delay(waitMs, signal)
    }
  }

  /** Records the ends that the leaders report, and returns the queries that must be retried. */
  async #queryLeaders(pending: readonly LeaderQuery[], timeoutMs: number, signal: AbortSignal): Promise<LeaderQuery[]> {
    const queries = pending.map(({ topic, partition }) => ({
      topic: topic.name,
      partition,
      position: 'latest' as const,
    }))
    try {
      const options = { signal, timeoutMs: Math.ceil(timeoutMs), retryTimeoutMs: LEADER_WAIT_MS }
      const results = await this.#offsets.listOffsets(queries, options)
      return pending.filter(({ topic, partition }, index) => {
        const result = results[index]
        if (result === undefined || result.error !== null) return result?.error?.retriable === true
        this.#topics.get(topic.topicId.toString('hex'))?.ends.set(partition, result.visibleEnd)
        return false
      })
    } catch (error) {
      if (!isStratalogError(error) || !error.retriable) throw error
      return [...pending]
    }
  }
}

export class StartOffsets {
  readonly #member: MemberDriver
  readonly #offsets: OffsetLookup
  readonly #from: ResolvedPosition | null
  readonly #policy: OutOfRangePolicy
  readonly #topics: readonly string[]
  /** null unless the subscription begins at `latest`. */
  #ends: LatestEnds | null = null

  constructor(
    member: MemberDriver,
    options: ResolvedSubscribeOptions,
    policy: OutOfRangePolicy,
    offsets: OffsetLookup,
  ) {
    this.#member = member
    this.#offsets = offsets
    this.#from = options.from
    // With a pattern any topic may be assigned.
    this.#topics = options.topicPattern === '' ? options.topics : []
    this.#policy = policy
  }

  /**
   * Records the current end offsets if the subscription starts at `latest`. Must be called before the member joins.
   * Errors: CANCELLED; network errors that last for `timeoutMs`.
   */
  async begin(timeoutMs: number, signal: AbortSignal): Promise<void> {
    if (this.#from?.kind !== 'latest') return
    const ends = new LatestEnds(this.#offsets)
    await ends.fetch(this.#member.client, this.#topics, timeoutMs, signal)
    this.#ends = ends
  }

  /**
   * Resolves when every partition has its start offset or is being revoked.
   * @param onStart receives partitions as soon as their start offsets are known. It may be called several times.
   */
  async locate(
    partitions: readonly GroupPartition[],
    onStart: (located: readonly LocatedPartition[]) => void,
    signal: AbortSignal,
  ): Promise<void> {
    let pending = partitions
    for (let failureCount = 1; ; failureCount++) {
      pending = pending.filter(({ revocationSignal }) => !revocationSignal.aborted)
      if (pending.length === 0 || signal.aborted) return
      const retries: GroupPartition[] = []
      let located: LocatedPartition[] = []
      let needsHeartbeat = false
      const onError = (partition: GroupPartition, error: StratalogError, isRetriable: boolean): void => {
        needsHeartbeat ||= isUnknownTopic(error) || retryKind(error) === 'heartbeat'
        if (isRetriable || isUnknownTopic(error)) retries.push(partition)
        else located.push(failedStart(partition, error))
      }
      const withoutOffset: GroupPartition[] = []
      const results = await this.#fetchCommitted(pending, signal)
      for (const partition of pending) {
        const result = results instanceof StratalogError ? undefined : results.get(partition.key)
        const error = results instanceof StratalogError ? results : result?.error
        if (error) {
          onError(partition, error, retryKind(error) !== 'final')
        } else if (result === undefined || result.offset === null) {
          withoutOffset.push(partition)
        } else {
          partition.inheritedCrashRange = result.interruption
          if (result.metadata.startsWith(CHECKPOINT_PREFIX)) partition.metadata = result.metadata
          const start = { offset: result.offset, leaderEpoch: result.leaderEpoch ?? -1 }
          located.push({ partition, start, committed: start, planned: null, error: null })
        }
      }
      if (located.length > 0) onStart(located)
      located = []
      const plans = withoutOffset.length === 0 ? [] : await this.#plan(withoutOffset, signal)
      if (signal.aborted) return
      for (const [index, planned] of plans.entries()) {
        const partition = withoutOffset[index]!
        const start = { offset: planned instanceof StratalogError ? 0 : planned.offset, leaderEpoch: -1 }
        if (planned instanceof StratalogError) onError(partition, planned, planned.retriable)
        else located.push({ partition, start, committed: null, planned, error: null })
      }
      if (located.length > 0) onStart(located)
      if (retries.length === 0) return
      pending = retries
      if (needsHeartbeat) this.#member.heartbeatNow()
      await delay(backoffDelayMs(failureCount, RETRY_BACKOFF, Math.random))
    }
  }

  /**
   * Returns the `latest` start offset of a partition that is revoked before reading began. The caller must commit it,
   * because the next owner may have subscribed later and would skip records. Returns null if an offset is already
   * committed, or if the subscription does not start at `latest`.
   */
  async startOffsetToCommit(partition: GroupPartition, signal: AbortSignal): Promise<CommitPosition | null> {
    const offset = this.#ends?.endOf(partition.topicPartition) ?? null
    if (offset === null) return null
    const results = await this.#fetchCommitted([partition], signal)
    const result = results instanceof StratalogError ? undefined : results.get(partition.key)
    return result === undefined || result.error !== null || result.offset !== null ? null : { offset, leaderEpoch: -1 }
  }

  async #fetchCommitted(
    partitions: readonly GroupPartition[],
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, CommittedOffset> | StratalogError> {
    const { client, group, memberId, memberEpoch } = this.#member
    const selection = byTopic(partitions.map(({ topicPartition }) => topicPartition))
    try {
      const results = await client.groups.fetchOffsets(group, selection, { memberId, memberEpoch }, { signal })
      return new Map(results.map((result) => [partitionKey(result), result]))
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return error
    }
  }

  async #plan(
    partitions: readonly GroupPartition[],
    signal: AbortSignal,
  ): Promise<readonly (PlannedPartition | StratalogError)[]> {
    const start = this.#from
    if (start === null) {
      return partitions.map(({ topicAndPartition }) => {
        const text = `group ${this.#member.group} has no committed offset for ${topicAndPartition.topic}-${topicAndPartition.partition}`
        return new StratalogError('NO_COMMITTED_OFFSET', text, topicAndPartition)
      })
    }
    const requests = partitions.map(({ topicPartition, topicAndPartition }) => {
      const latestOffset = this.#ends?.endOf(topicPartition) ?? undefined
      return { ...topicAndPartition, start, latestOffset, end: null }
    })
    try {
      return await planStartSettled(this.#offsets, requests, this.#policy, signal)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return partitions.map(() => error)
    }
  }
}

function failedStart(partition: GroupPartition, cause: StratalogError): LocatedPartition {
  const { topic, partition: number } = partition.topicAndPartition
  const error =
    cause.topic !== null ? cause : new StratalogError(cause.code, cause.message, { cause, topic, partition: number })
  return { partition, start: { offset: 0, leaderEpoch: -1 }, committed: null, planned: null, error }
}
