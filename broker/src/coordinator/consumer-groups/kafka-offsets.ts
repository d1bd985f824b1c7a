/** Offsets as Kafka clients commit and fetch them: any int64 and any leader epoch are stored and returned unchanged. */

import type { StratalogError } from '@stratalog/proto'
import type { TransactionId } from '../transactions/transaction-types.ts'
import type { Assignment } from './assignment.ts'
import type { Group } from './group.ts'
import { checkMetadata } from './group-limits.ts'
import type { CommittedOffset, OffsetCommit } from './group-types.ts'
import type { CommitCheck } from './offsets.ts'
import { fetch, setOffsets } from './offsets.ts'
import type { PendingRecords } from './pending-records.ts'
import { fetchStable, stage } from './staging.ts'

/** How long a group without members or offsets is kept. Kafka removes such groups at this interval. */
const EMPTY_GROUP_RETENTION_MS = 600_000

const checkKafkaCommit: CommitCheck = ({ metadata }) => checkMetadata(metadata)

/**
 * Keeps a group without offsets for a while, because Kafka's tools describe or delete a group after deleting its
 * offsets.
 */
export function retainGroup({ group, nowMs }: PendingRecords): void {
  if (!group.isUsed) group.retainedUntilMs = nowMs + EMPTY_GROUP_RETENTION_MS
}

/**
 * Commits a Kafka client's offsets; see {@link setOffsets}. An offset may be ±Infinity, which is how the Kafka codec
 * represents the limits of int64.
 */
export function setKafkaOffsets(
  pending: PendingRecords,
  commits: readonly OffsetCommit[],
  isMember: boolean,
): readonly CommittedOffset[] {
  return setOffsets(pending, commits.map(clamped), isMember, checkKafkaCommit)
}

/**
 * Stages a Kafka client's offsets, so that they take effect when the transaction commits; see {@link stage}. They
 * may be lower than the committed offsets.
 */
export function stageKafkaOffsets(
  pending: PendingRecords,
  memberId: string,
  transaction: TransactionId,
  commits: readonly OffsetCommit[],
): readonly CommittedOffset[] | StratalogError {
  return stage(pending, null, memberId, transaction, commits.map(clamped), checkKafkaCommit, true)
}

/** Returns committed offsets as the Kafka client sent them; see {@link fetch} and {@link fetchStable}. */
export function fetchKafkaOffsets(
  group: Group,
  partitions: Assignment | null,
  requiresStable: boolean,
): readonly CommittedOffset[] {
  return (requiresStable ? fetchStable(group, partitions) : fetch(group, partitions)).map((each) => {
    const stored = each.error === null ? group.offsets.get(each.topicId, each.partition) : undefined
    return stored === undefined ? each : { ...each, offset: kafkaOffsetOf(stored), leaderEpoch: stored.leaderEpoch }
  })
}

/** Returns the offset as the client committed it, by converting a clamped offset back to ±Infinity. */
export function kafkaOffsetOf({ offset, isClamped }: Pick<OffsetCommit, 'offset' | 'isClamped'>): number {
  return isClamped ? offset * Number.POSITIVE_INFINITY : offset
}

/** Replaces an infinite offset with the nearest safe integer, and marks it as clamped. */
function clamped(commit: OffsetCommit): OffsetCommit {
  if (Number.isSafeInteger(commit.offset)) return commit
  return { ...commit, offset: Math.sign(commit.offset) * Number.MAX_SAFE_INTEGER, isClamped: true }
}
