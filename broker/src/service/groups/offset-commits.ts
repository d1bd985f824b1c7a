/** Converts offset commits from the clients' form, with topic names, to the coordinator's. */
import { StratalogError } from '@stratalog/proto'
import type { Interruption } from '../../coordinator/consumer-groups/group-records.ts'
import type { CommittedOffset, MemberIdentity, OffsetCommit } from '../../coordinator/consumer-groups/group-types.ts'
import { checkPartition, type TopicCatalog } from '../../coordinator/consumer-groups/topic-catalog.ts'
import type { TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import type { TopicsByAuthorization } from '../security/group-authorizer.ts'
import { failedOffset, findTopic, type OffsetResult, offsetResult } from './group-topics.ts'

/** An offset to be committed. */
export interface NamedOffset extends Omit<OffsetResult, 'committedAtMs' | 'interruption' | 'error'> {
  readonly interruption?: Interruption | null
}

/** Offsets of one group. */
export interface GroupCommit {
  readonly groupId: string
  /** Null for a commit from outside the group. Such a commit is allowed only while the group has no members. */
  readonly member: MemberIdentity | null
  readonly offsets: readonly NamedOffset[]
  /** The transaction that commits the offsets; null = commit immediately. */
  readonly transaction: TransactionId | null
}

interface PlannedCommits {
  /** The commits for topics and partitions that exist. */
  readonly commits: readonly OffsetCommit[]
  /**
   * Returns one result per offset, in order.
   * @param committed the results of `commits`.
   */
  resultsOf(committed: readonly CommittedOffset[]): OffsetResult[]
}

/**
 * Commits the offsets that the caller is authorized for.
 * The third parameter is the same offsets, separated into allowed and denied ones.
 * @returns one result per offset, in order.
 */
export async function commitAllowed(
  topics: TopicCatalog,
  offsets: readonly NamedOffset[],
  { allowed, refused }: TopicsByAuthorization<NamedOffset>,
  commit: (commits: readonly OffsetCommit[]) => Promise<readonly CommittedOffset[]>,
): Promise<readonly OffsetResult[]> {
  const { commits, resultsOf } = planCommits(topics, allowed)
  const results = resultsOf(await commit(commits))
  if (refused.size === 0) return results
  const inOrder = results.values()
  return offsets.map((each) => {
    const error = refused.get(each)
    return error === undefined ? inOrder.next().value! : failedOffset(each, each.partition, error)
  })
}

function planCommits(topics: TopicCatalog, offsets: readonly NamedOffset[]): PlannedCommits {
  const commits: OffsetCommit[] = []
  const results = offsets.map((named): OffsetResult | null => {
    const topic = findTopic(topics, named)
    if (topic instanceof StratalogError) return failedOffset(named, named.partition, topic)
    const error = checkPartition(topic, named.partition)
    if (error !== null) return failedOffset(named, named.partition, error)
    const { partition, offset, leaderEpoch, metadata, interruption } = named
    const commit = { topicId: topic.topicId, partition, offset, leaderEpoch, metadata }
    if (!interruption?.count) commits.push(commit)
    else {
      const { count, endOffset, underWay } = interruption
      commits.push({ ...commit, interruption: { count, endOffset, underWay } })
    }
    return null
  })
  return {
    commits,
    resultsOf: (committed) => {
      const remaining = committed.values()
      return results.map((result) => result ?? offsetResult(remaining.next().value!, topics))
    },
  }
}
