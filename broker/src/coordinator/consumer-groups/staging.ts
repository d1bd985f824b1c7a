/**
 * Transactional offset commits: a member stages offsets, and the transaction coordinator reports the outcome.
 *
 * ```
 *   commit with a transaction -> staged, invisible -> committed: ordinary committed offsets
 *                                                  -> aborted: discarded
 * ```
 * A transaction is identified by producer id and epoch. Its end marker carries the next epoch, and ends all
 * transactions of the producer with a lower epoch. Only the latest of them can have committed. The epoch in the marker
 * makes late and duplicate markers safe.
 *
 * Invariant: like other commits, a transaction never moves an offset back. Of two commits, the higher offset wins,
 * whichever comes first. The exception is a Kafka client's transaction (`mayRewind`): its offset replaces even a higher
 * one, if that one was committed before the transaction staged its offset.
 *
 * Staging the same offsets again after the transaction has ended is harmless, because the coordinator aborts them. An
 * offset reset or deletion overrides the staged offsets of that partition.
 */
import { StratalogError } from '@stratalog/proto'
import { atCapacity } from '../../runtime/capacities.ts'
import { checkTransaction } from '../transactions/transaction-limits.ts'
import type { Outcome, TransactionId } from '../transactions/transaction-types.ts'
import type { Assignment } from './assignment.ts'
import type { Group } from './group.ts'
import { STAGED_BYTES_MAX, STAGED_TRANSACTIONS_MAX, TRANSACTION_BYTES_MAX } from './group-limits.ts'
import type { StagedOffset, StagedValue } from './group-records.ts'
import type { CommittedOffset, OffsetCommit, StagedTransactionSummary } from './group-types.ts'
import type { Member } from './member.ts'
import { type CommitCheck, checkMemberCommit, committedOffsetResult, fetch, shouldWriteCommit } from './offsets.ts'
import { PartitionMap } from './partition-map.ts'
import type { PendingRecords } from './pending-records.ts'
import { estimatedBytesOf } from './record-bytes.ts'
import { stagedSinceMs, transactionKey } from './staged-offsets.ts'

/** The commit time of an offset that is not committed. */
const NOT_COMMITTED_MS = -1

/**
 * Stages offsets. Returns one result per offset, in request order: the offset that is now staged, or the one already
 * committed. A later offset for a partition replaces an earlier one of the same transaction.
 *
 * Errors: INVALID_REQUEST, PRODUCER_FENCED, OVERLOADED.
 * @param member null = a caller outside the group, or ownership is not checked.
 * @param memberId empty = a caller outside the group.
 * @param mayRewind whether the offsets may replace higher committed offsets.
 */
export function stage(
  pending: PendingRecords,
  member: Member | null,
  memberId: string,
  transaction: TransactionId,
  commits: readonly OffsetCommit[],
  check?: CommitCheck,
  mayRewind = false,
): readonly CommittedOffset[] | StratalogError {
  const { group, nowMs } = pending
  const { groupId, offsets: committed } = group
  const error = checkStaging(group, transaction)
  if (error !== null) return error
  const { producerId, producerEpoch } = transaction
  const staged = new PartitionMap<StagedOffset>()
  for (const each of group.staged?.get(producerId, producerEpoch)?.offsets ?? []) {
    staged.set(each.topicId, each.partition, each)
  }
  let isChanged = false
  const results = commits.map((each) => {
    const { topicId, partition, ...offsetFields } = each
    const commitError = checkMemberCommit(pending, member, each, check)
    if (commitError !== null)
      return committedOffsetResult(topicId, partition, committed.get(topicId, partition), commitError)
    const former = staged.get(topicId, partition)?.value
    const existing = former ?? committed.get(topicId, partition)
    if (mayRewind || existing === undefined || shouldWriteCommit(existing, each, member)) {
      const value = { ...offsetFields, committedAtMs: former?.committedAtMs ?? nowMs }
      staged.set(topicId, partition, { topicId, partition, value, ...(mayRewind && { mayRewind }) })
      isChanged = true
    } else if (former === undefined) {
      return committedOffsetResult(topicId, partition, existing)
    }
    return committedOffsetResult(topicId, partition, {
      ...staged.get(topicId, partition)!.value,
      committedAtMs: NOT_COMMITTED_MS,
    })
  })
  if (!isChanged) return results
  const offsets = Array.from(staged, ([, , each]) => each)
  const value = { offsets, memberId }
  const limitError = checkStagedLimits(group, transaction, value)
  if (limitError !== null) return limitError
  pending.put({ type: 'staged-offsets', groupId, producerId, producerEpoch, value })
  return results
}

/**
 * Ends the transaction of the epoch before `markerEpoch`, and aborts earlier ones. Later transactions are unaffected.
 *
 * The offsets are written before the record that removes the staged state. After a partial write the staged state
 * therefore still exists, and the retried end marker completes the work.
 */
export function endStaged(pending: PendingRecords, producerId: number, markerEpoch: number, outcome: Outcome): void {
  const { group, dateMs } = pending
  const { groupId } = group
  for (const { producerEpoch, offsets } of group.staged?.ofProducer(producerId) ?? []) {
    if (producerEpoch >= markerEpoch) continue
    if (outcome === 'commit' && producerEpoch === markerEpoch - 1) {
      for (const { topicId, partition, value, mayRewind } of offsets) {
        const former = group.offsets.get(topicId, partition)
        if (!mayRewind && former !== undefined && !shouldWriteCommit(former, value, null)) continue
        // Clear `mayRewind` in other open transactions, so that they cannot undo this commit. This producer is exempt,
        // because its next transaction staged its offsets after these.
        for (const record of group.staged?.rewindCancellations(topicId, partition, producerId) ?? [])
          pending.put(record)
        pending.putOffset(topicId, partition, { ...value, committedAtMs: dateMs })
      }
    }
    pending.put({ type: 'staged-offsets', groupId, producerId, producerEpoch, value: null })
  }
}

/** Like {@link fetch}, but offsets that a transaction may still change have the error UNSTABLE_OFFSET_COMMIT. */
export function fetchStable(group: Group, partitions: Assignment | null): readonly CommittedOffset[] {
  const { staged } = group
  const offsets = fetch(group, partitions)
  if (staged === null) return offsets
  if (partitions !== null)
    return offsets.map((each) => (staged.has(each.topicId, each.partition) ? unstableOffsetResult(group, each) : each))
  const stable = offsets.filter((each) => !staged.has(each.topicId, each.partition))
  return [
    ...stable,
    ...Array.from(staged.partitions(), ([topicId, partition]) => unstableOffsetResult(group, { topicId, partition })),
  ]
}

export function listStaged(
  { groupId, staged, members, classic }: Group,
  nowMs: number,
): readonly StagedTransactionSummary[] {
  return Array.from(staged ?? [], (transaction) => {
    const { producerId, producerEpoch, memberId } = transaction
    const isMember = members.get(memberId)?.current.away === false || classic?.members.has(memberId) === true
    return {
      groupId,
      producerId,
      producerEpoch,
      ageMs: Math.max(0, nowMs - stagedSinceMs(transaction)),
      isAbandoned: (memberId !== '' && !isMember) || staged!.abandoned.has(transactionKey(transaction)),
    }
  })
}

type TopicPartition = Pick<CommittedOffset, 'topicId' | 'partition'>

function unstableOffsetResult({ groupId }: Group, { topicId, partition }: TopicPartition): CommittedOffset {
  const text = `group ${groupId} has a pending transactional offset commit for partition ${partition}`
  return committedOffsetResult(
    topicId,
    partition,
    undefined,
    StratalogError.withoutStack('UNSTABLE_OFFSET_COMMIT', text, { partition }),
  )
}

/** Whether the transaction may stage anything in the group. Errors: INVALID_REQUEST, PRODUCER_FENCED. */
export function checkStaging(group: Group, transaction: TransactionId): StratalogError | null {
  return checkTransaction(transaction) ?? checkNewest(group, transaction)
}

/**
 * Rejects a delayed request of an older transaction. A producer starts a transaction only after the previous one is
 * decided.
 */
function checkNewest({ staged }: Group, { producerId, producerEpoch }: TransactionId): StratalogError | null {
  const newest = staged?.ofProducer(producerId).at(-1)?.producerEpoch ?? producerEpoch
  if (newest <= producerEpoch) return null
  const text = `producer ${producerId} has begun a later transaction: its epoch is ${newest}, not ${producerEpoch}`
  return new StratalogError('PRODUCER_FENCED', text)
}

/**
 * Checks the limits on staged state, per transaction and per group. Errors: INVALID_REQUEST, OVERLOADED.
 * @param value the transaction's staged state after the request.
 */
export function checkStagedLimits(
  { groupId, staged }: Group,
  { producerId, producerEpoch }: TransactionId,
  value: StagedValue,
): StratalogError | null {
  const transactionBytes = estimatedBytesOf.staged(groupId, value)
  if (transactionBytes > TRANSACTION_BYTES_MAX) {
    const text = `the transaction's offsets or jobs take ${transactionBytes} bytes; the limit is ${TRANSACTION_BYTES_MAX}`
    const metadata = { field: 'offsets', limit: String(TRANSACTION_BYTES_MAX) }
    return new StratalogError('INVALID_REQUEST', text, { metadata })
  }
  const former = staged?.get(producerId, producerEpoch)
  const count = (staged?.size ?? 0) + (former === undefined ? 1 : 0)
  const bytes =
    (staged?.stateBytes ?? 0) - (former === undefined ? 0 : estimatedBytesOf.staged(groupId, former)) + transactionBytes
  if (count <= STAGED_TRANSACTIONS_MAX && bytes <= STAGED_BYTES_MAX) return null
  const text = `group ${groupId} would have ${count} open transactions with ${bytes} bytes staged; the limits are ${STAGED_TRANSACTIONS_MAX} transactions and ${STAGED_BYTES_MAX} bytes`
  return atCapacity('staged-offsets', new StratalogError('OVERLOADED', text))
}
