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

/**
 * Commits the offsets that the caller is authorized for. `denied` maps each of the others to its authorization error.
 * @returns one result per offset, in order.
 */
export async function commitAuthorizedOffsets(
  topics: TopicCatalog,
  offsets: readonly NamedOffset[],
  denied: TopicsByAuthorization<NamedOffset>['denied'],
  commit: (commits: readonly OffsetCommit[]) => Promise<readonly CommittedOffset[]>,
): Promise<readonly OffsetResult[]> {
  const commits: OffsetCommit[] = []
  const failures = offsets.map((requested): OffsetResult | null => {
    const denial = denied.get(requested)
    if (denial !== undefined) return failedOffset(requested, requested.partition, denial)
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
  const committed = (await commit(commits)).values()
  return failures.map((failure) => failure ?? offsetResult(committed.next().value!, topics))
}
