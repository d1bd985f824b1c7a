/**
 * Handles requests for the committed offsets of a group on its coordinator. An offset is "staged" while the transaction
 * that commits it is still open.
 */
import { StratalogError } from '@stratalog/proto'
import type { Outcome, TransactionId } from '../transactions/transaction-types.ts'
import type { Assignment } from './assignment.ts'
import { checkOffsetCount } from './group-limits.ts'
import type { GroupTable } from './group-table.ts'
import type { CommittedOffset, MemberIdentity, OffsetCommit, Result, StagedTransactionSummary } from './group-types.ts'
import { retainGroup } from './kafka-offsets.ts'
import { checkCallerEpoch, checkEmpty, commit, deleteOffsets, fetch, setOffsets } from './offsets.ts'
import { withoutRetained } from './retained-state.ts'
import { endStaged, fetchStable, listStaged, stage } from './staging.ts'

type Offsets = Result<readonly CommittedOffset[]>

export class OffsetRequests {
  readonly #table: GroupTable

  constructor(table: GroupTable) {
    this.#table = table
  }

  /**
   * Commits offsets, or stages them in a transaction.
   * @param caller null for a caller outside the group, which requires the group to be empty.
   * @param transaction the transaction that stages the offsets until it ends; null = commit immediately.
   */
  commit(
    groupId: string,
    caller: MemberIdentity | null,
    commits: readonly OffsetCommit[],
    nowMs: number,
    transaction: TransactionId | null = null,
  ): Offsets {
    const group = this.#table.getOrCreateConsumerGroup(groupId)
    if (group instanceof StratalogError) return group
    const member = checkCallerEpoch(group, caller)
    if (member instanceof StratalogError) return member
    const error =
      (member === null ? checkEmpty(group) : null) ?? checkOffsetCount(groupId, group.offsets.size + commits.length)
    if (error !== null) return error
    const pending = this.#table.createPendingRecords(group, nowMs)
    const committed =
      transaction === null
        ? commit(pending, member, commits)
        : stage(pending, member, member?.memberId ?? '', transaction, commits)
    return this.#table.finish(pending, committed)
  }

  /**
   * Returns committed offsets.
   * @param caller the requesting member, if any. As in Kafka, it is not checked in a classic group, whose members
   *   identify themselves by generation.
   * @param partitions null = all that have a committed offset.
   * @param requireStable whether offsets that a transaction may still change get the error UNSTABLE_OFFSET_COMMIT.
   */
  fetch(groupId: string, caller: MemberIdentity | null, partitions: Assignment | null, requireStable = false): Offsets {
    const group = this.#table.getOrCreateConsumerGroup(groupId, caller === null)
    if (group instanceof StratalogError) return group
    const member = checkCallerEpoch(group, group.classic === null ? caller : null)
    if (member instanceof StratalogError) return member
    const offsets = requireStable ? fetchStable(group, partitions) : fetch(group, partitions)
    const response = partitions === null ? withoutRetained(offsets, this.#table.context.topics) : offsets
    return { records: [], response, wakes: [], events: [] }
  }

  /**
   * Calls `listener` when a transaction with staged offsets in the group ends. The listener is never called if there is
   * no such transaction, or if leadership is lost. The listener must not call back into the coordinator's state.
   * @returns a function that unsubscribes.
   */
  onStagedEnd(groupId: string, listener: () => void): () => void {
    return this.#table.groups.get(groupId)?.staged?.onChange(listener) ?? (() => undefined)
  }

  /** Lists the transactions that still have staged offsets, so that their coordinators can be queried. O(result). */
  staged(nowMs: number): readonly StagedTransactionSummary[] {
    return Array.from(this.#table.groupsWithStagedOffsets, (group) => listStaged(group, nowMs)).flat()
  }

  /**
   * Applies a transaction's commit or abort marker: ends that transaction and aborts the producer's earlier ones.
   * Idempotent, and safe for a group in which the transaction staged nothing.
   * @param raisedEpoch the marker's producer epoch, which is one higher than the transaction's.
   */
  endStaged(groupId: string, producerId: number, raisedEpoch: number, outcome: Outcome, nowMs: number): Result<null> {
    const group = this.#table.groups.get(groupId)
    if (group === undefined) return { records: [], response: null, wakes: [], events: [] }
    const pending = this.#table.createPendingRecords(group, nowMs)
    endStaged(pending, producerId, raisedEpoch, outcome)
    return this.#table.finish(pending, null)
  }

  /**
   * Deletes the offsets of topics that no member subscribes to.
   * @param retainsGroup whether the group continues to exist for a while without offsets; see {@link retainGroup}.
   */
  delete(groupId: string, partitions: Assignment, nowMs: number, retainsGroup = false): Offsets {
    const group = this.#table.find(groupId)
    if (group instanceof StratalogError) return group
    const pending = this.#table.createPendingRecords(group, nowMs)
    const { isUsed } = group
    const deleted = deleteOffsets(pending, partitions)
    if (retainsGroup && isUsed) retainGroup(pending)
    return this.#table.finish(pending, deleted)
  }

  /** Returns null if the offsets can be reset: the group is empty, or does not exist yet and will be created. */
  checkResettable(groupId: string): StratalogError | null {
    const group = this.#table.getOrCreateConsumerGroup(groupId)
    return group instanceof StratalogError ? group : checkEmpty(group)
  }

  /** Sets committed offsets of a group without members, forward or back. */
  reset(groupId: string, resets: readonly OffsetCommit[], nowMs: number): Offsets {
    const group = this.#table.getOrCreateConsumerGroup(groupId)
    if (group instanceof StratalogError) return group
    const error = checkEmpty(group) ?? checkOffsetCount(groupId, group.offsets.size + resets.length)
    if (error !== null) return error
    const pending = this.#table.createPendingRecords(group, nowMs)
    return this.#table.finish(pending, setOffsets(pending, resets))
  }
}
