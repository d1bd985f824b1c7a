/** Summarizes how the transactions that a recovery interrupted have ended, and whether each is still atomic. */
import type { Participant } from '../../coordinator/transactions/transaction-types.ts'
import type { RecoveredOutcome } from './peer-requests.ts'
import type { ResolvedTransaction } from './recovery-types.ts'

export interface ReportContext {
  /** Returns `topic-partition` of a partition, or of the partition that stores a group. */
  readonly nameOf: (participant: Participant) => string
  /** Whether the partition of the transaction log that stores this producer was recovered. */
  readonly isCoordinatorRecovered: (producerId: number) => boolean
}

type Assessment = Pick<ResolvedTransaction, 'outcome' | 'isIncomplete' | 'reason'>

/** Returns one entry per transaction, sorted by producer id and epoch. */
export function reportTransactions(found: readonly RecoveredOutcome[], context: ReportContext): ResolvedTransaction[] {
  const sorted = [...found].sort(({ transaction: left }, { transaction: right }) => {
    return left.producerId - right.producerId || left.producerEpoch - right.producerEpoch
  })
  const byTransaction = new Map<string, RecoveredOutcome[]>()
  for (const each of sorted) {
    const key = `${each.transaction.producerId}/${each.transaction.producerEpoch}`
    const parts = byTransaction.get(key) ?? []
    byTransaction.set(key, parts)
    parts.push(each)
  }
  return Array.from(byTransaction.values(), (parts) => {
    const { transaction, known } = parts[0]!
    const { producerId } = transaction
    const partitions = [...new Set(parts.map(({ participant }) => context.nameOf(participant)))].sort()
    return { producerId, transactionalId: known.transactionalId, partitions, ...assess(parts, context) }
  })
}

function assess(parts: readonly RecoveredOutcome[], { nameOf, isCoordinatorRecovered }: ReportContext): Assessment {
  const { transaction, known } = parts[0]!
  const aborted = [...new Set(parts.filter(({ isCommit }) => !isCommit).map(({ participant }) => nameOf(participant)))]
  if (known.outcome === 'commit' || parts.some(({ isCommit }) => isCommit)) {
    const reason =
      aborted.length === 0
        ? 'it was committed, but its last writes to a recovered partition may be lost'
        : `it was committed, but is aborted in ${aborted.sort().join(', ')}, because its commit marker was lost`
    return { outcome: 'committed', isIncomplete: true, reason }
  }
  if (isCoordinatorRecovered(transaction.producerId)) {
    const reason = 'the recovered transaction log has no commit for it; if one was lost, it may be committed elsewhere'
    return { outcome: 'aborted', isIncomplete: true, reason }
  }
  if (known.outcome === null) {
    const reason = 'its marker was lost and its coordinator no longer has the outcome, so it may be committed elsewhere'
    return { outcome: 'aborted', isIncomplete: true, reason }
  }
  return { outcome: 'aborted', isIncomplete: false, reason: 'it had not been committed' }
}
