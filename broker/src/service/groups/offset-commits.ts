/** Converts clients' offset commits, which may use topic names, to the coordinator's form, which uses topic ids. */
import { StratalogError } from '@stratalog/proto'
import type { CrashRange } from '../../coordinator/consumer-groups/group-records.ts'
import type { CommittedOffset, MemberIdentity, OffsetCommit } from '../../coordinator/consumer-groups/group-types.ts'
import { checkPartition, type TopicCatalog } from '../../coordinator/consumer-groups/topic-catalog.ts'
import type { TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import type { TopicsByAuthorization } from '../security/group-authorizer.ts'
import { failedOffset, findTopic, type OffsetResult, offsetResult } from './group-topics.ts'

/** An offset to be committed. */
export interface NamedOffset extends Omit<OffsetResult, 'committedAtMs' | 'interruption' | 'error'> {
  /** A range of records, starting at this offset, that may have crashed the members that processed it. */
  readonly interruption?: CrashRange | null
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
 * Commits the offsets that the caller is authorized for. `allowed` holds those offsets, and `denied` maps each of the
 * others to its authorization error.
 * @returns one result per offset, in order.
 */
export async function commitAuthorizedOffsets(
  topics: TopicCatalog,
  offsets: readonly NamedOffset[],
  { allowed, denied }: TopicsByAuthorization<NamedOffset>,
  commit: (commits: readonly OffsetCommit[]) => Promise<readonly CommittedOffset[]>,
): Promise<readonly OffsetResult[]> {
  const { commits, resultsOf } = planCommits(topics, allowed)
  const results = resultsOf(await commit(commits))
  if (denied.size === 0) return results
  const allowedResults = results.values()
  return offsets.map((each) => {
    const error = denied.get(each)
    return error === undefined ? allowedResults.next().value! : failedOffset(each, each.partition, error)
  })
}

function planCommits(topics: TopicCatalog, offsets: readonly NamedOffset[]): PlannedCommits {
  const commits: OffsetCommit[] = []
  const results = offsets.map((requested): OffsetResult | null => {
    const topic = findTopic(topics, requested)
    if (topic instanceof StratalogError) return failedOffset(requested, requested.partition, topic)
    const error = checkPartition(topic, requested.partition)
    if (error !== null) return failedOffset(requested, requested.partition, error)
    const { partition, offset, leaderEpoch, metadata, interruption } = requested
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
